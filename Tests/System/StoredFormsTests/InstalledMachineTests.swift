// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Foundation
import Keys
import Operations
import Testing
import Vocabulary

@testable import Harness
@testable import Setup
@testable import StatusFixtures

/// A peer and a nodeos that do what they are asked.
private final class ObedientMachine: OwnPeer {
    var state: MachineFixture = MachineFixture()
    var nodeID: String?
    let isWritingSnapshot: Bool = false
    private(set) var restarts: [String] = []

    var nodeos: NodeosRestart.Sighting { NodeosRestart.Sighting(answers: true) }
    func member() -> ClusterMember { state.member }
    func nodeID(of member: ClusterMember) -> String? { nodeID }
    func chain(about producers: [String]) -> RunningNodeos { RunningNodeos(producers: Set(producers)) }
    func run(_ commands: [ShellCommand]) {}
    func stopNodeos(with commands: NodeosCommands) {}

    func setMaintenance(_ isOn: Bool, for purpose: MaintenancePurpose) {
        (state.isInMaintenance, state.maintenancePurpose, state.isRelieved) = (isOn, isOn ? purpose : nil, true)
    }

    func startNodeos(with commands: NodeosCommands, isStopped: Bool) {
        restarts += commands.start.map(\.description)
        nodeID = "restarted"
    }
}

@Suite struct InstalledMachineTests {
    /// `key-add.pending` names the nodeos that has not read the key. It is restarted with the recorded command.
    @Test(arguments: StoredForm.all(with: "key_add"), [true, false])
    func anInterruptedKeyAddIsFinished(_ form: StoredForm, hasFormerNodeos: Bool) async throws {
        let installed: StoredForm = StoredForm("a725956c/machine-unit")
        try await installed.withFiles { root in
            try await form.unpack(into: root)
            let folder: String = "\(root.path)/etc/prodha"
            for name in ["group.yaml", ServiceRecord.file, StartRecord.file] {
                // With addresses, no name is looked up.
                let text: String = try String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
                    .replacing("/etc/", with: "\(root.path)/etc/")
                    .replacing(/bp(\d)\.example\.net/) { "203.0.113.\($0.1)" }
                try text.write(toFile: "\(folder)/\(name)", atomically: false, encoding: .utf8)
            }
            let files: MachineFiles = try MachineFiles(group: "\(folder)/group.yaml", selfID: nil, nodeos: nil)
            let machine: ObedientMachine = ObedientMachine()
            machine.state.keys = files.providers.keys.map(\.text)
            machine.nodeID = hasFormerNodeos ? form.contents["key_add.formerNodeID"]?.string : "a later one"
            var options: MachineKeys.Options = MachineKeys.Options()
            options.wait = .zero

            let keys: MachineKeys = MachineKeys(files: files, peer: machine, options: options)
            #expect(try keys.add(AddedKey("\(folder)/bp.key")).isChanged)

            let start: JSON? = installed.contents["records"]?.members["etc/prodha/\(StartRecord.file)"]
            let restart: String = try #require(start?["restart"]?.string)
            #expect(machine.restarts == (hasFormerNodeos ? [restart] : []))
            #expect(!FileManager.default.fileExists(atPath: "\(folder)/key-add.pending"))
        }
    }
}
