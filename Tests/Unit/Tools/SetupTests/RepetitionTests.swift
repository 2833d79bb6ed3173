// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Foundation
import Operations
import ScratchFiles
import Testing

@testable import Setup

/// Configuration management runs every step again and again.
@Suite struct RepetitionTests {
    private let scratch: Scratch
    private let folder: SetupFolder

    /// The hosts are addresses, because an installation would look up names.
    private static func request(_ ini: String = producer, script: String = "/n/start.sh", lastHost: Int = 3) throws
        -> SetupRequest
    {
        var choices = GroupSetup.Choices()
        choices.scripts = [script]
        return SetupRequest(
            try GroupPlan(["east=203.0.113.1,203.0.113.2,203.0.113.\(lastHost)"], name: "wax"),
            files: [InputFile(name: "config.ini", text: ini)],
            choices: choices)
    }

    init() throws {
        scratch = try Scratch()
        folder = SetupFolder("\(scratch.path)/group/")
        try folder.create(GroupSetup(Self.request()))
    }

    @Test func theSameSetupChangesNothingAlsoAfterItsInstallation() throws {
        let installed = try #require(MachineArchive(reading: "\(folder.path)/east-1.tar").nodeosText)
        for request in [
            try Self.request(), try Self.request(installed), try Self.request(installed + "agent-name = a\n"),
        ] {
            let report = try #require(try folder.repetition(of: request))
            #expect(!report.isChanged && report.text.contains("--install east-3.tar"))
            #expect(try !(report.document.json() + scratch.read("group/setup.json")).contains(privateKey))
        }
    }

    @Test func anotherSetupIsRefusedWithWhatDiffers() throws {
        let others = [
            "--nodeos-config": try Self.request(producer + chainAPI),
            "--nodeos-script": try Self.request(script: "/n/other.sh"),
            "the machines": try Self.request(lastHost: 4),
        ]
        let before = try scratch.state()
        for (name, request) in others {
            let error = #expect(throws: CommandError.self) { try folder.repetition(of: request) }
            #expect(error?.description.contains("values of \(name);") == true)
            #expect(throws: CommandError.self) { try folder.create(GroupSetup(request)) }
        }
        #expect(try scratch.state() == before)
    }

    @Test func theSameChangeOfMembersWritesNothing() throws {
        let changes: [(inout FolderChange) throws -> Void] = [
            { try $0.addPeer("d", witnesses: []) }, { try $0.addRegion("west=e,f,g", witnesses: ["g"]) },
            { try $0.addPeer("h", witnesses: [], replacing: "east-2") },
        ]
        for body in changes {
            for isFirst in [true, false] {
                let before = try scratch.state()
                var change = try FolderChange(folder)
                try body(&change)
                #expect(try change.write().isChanged == isFirst && (scratch.state() != before) == isFirst)
            }
        }
    }

    @Test func anInstallationCanBeRepeatedAfterTheGroupHasChanged() throws {
        _ = try ArchiveInstallation.run("\(folder.path)/east-1.tar", in: scratch.path)
        try scratch.write("wax/operator.token", "operator 0123456789abcdef\n")
        var change: FolderChange = try FolderChange(folder)
        try change.addPeer("203.0.113.4", witnesses: [], replacing: "east-3")
        try change.write()
        let before: String = try scratch.state()
        let report: SetupReport = try ArchiveInstallation.run("\(folder.path)/east-1.tar", in: scratch.path)
        #expect(try !report.isChanged && scratch.state() == before && report.text.contains("kept "))
    }

    @Test func anInstallationCompletesItselfAndMixesNoMachines() throws {
        func install(_ id: Int, isDryRun: Bool = false) throws -> Bool {
            try ArchiveInstallation.run("\(folder.path)/east-\(id).tar", in: scratch.path, isDryRun: isDryRun).isChanged
        }
        #expect(try install(2, isDryRun: true) && install(1))
        let before = try scratch.state()
        #expect(before.contains(/bp.key \d+ 600/) && before.contains(/group.yaml \d+ 644/))
        #expect(try !install(1) && scratch.state() == before)
        unlink("\(scratch.path)/wax/signer.secret")
        #expect(throws: CommandError.self) { try install(2) }
        #expect(try install(1) && scratch.read("wax/nodeos.ini").contains(scratch.read("wax/signer.secret")))
    }
}
