// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Configuration

@Suite final class DataDirectoryTests {
    private let root = FileManager.default.temporaryDirectory.resolvingSymlinksInPath().path + "/prodha-\(UUID())"

    init() throws { try make("files", "first", "second") }
    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func make(_ folders: String...) throws {
        for folder in folders {
            try FileManager.default.createDirectory(atPath: "\(root)/\(folder)", withIntermediateDirectories: true)
        }
    }

    private func folders(from current: String, file: String = "../files/group.json") -> DefaultDataDirectory {
        DefaultDataDirectory(named: "east-1", file: file, workingDirectory: "\(root)/\(current)")
    }

    @Test func theDefaultIsBesideTheFileFromEveryFolder() {
        let starts = [
            folders(from: "first"), folders(from: "second", file: "\(root)/files/group.json"),
            folders(from: "files", file: "group.json"),
        ]
        for start in starts { #expect(start.usual == "\(root)/files/data/east-1" && start.existing.isEmpty) }
    }

    @Test(arguments: ["/etc/prodha/group.yaml", "/etc/group.json", "/dev/stdin", "/dev/fd/63", "/run/secrets/group"])
    func aFileOfTheSystemHasItsDataWhereTheServiceHasIt(file: String) {
        #expect(folders(from: "first", file: file).usual == "/var/lib/prodha/east-1")
    }

    @Test func onlyThisPeersDataInTheWorkingDirectoryIsFound() throws {
        try make("first/data/east-1", "second/data/east-2")
        #expect(folders(from: "first").existing == ["\(root)/first/data/east-1"])
        #expect(folders(from: "second").existing.isEmpty)
    }

    @Test func aLinkToTheDataIsNoSecondFolderAndIsMissedWhenItBreaks() throws {
        try make("first/data/east-1", "files/data")
        let (data, link) = ("\(root)/first/data/east-1", "\(root)/files/data/east-1")
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: data)
        #expect(folders(from: "first").existing == [data])
        #expect(folders(from: "second").existing == [link] && !folders(from: "second").isLinkBroken)
        try FileManager.default.removeItem(atPath: data)
        #expect(folders(from: "second").isLinkBroken)
        let errors = load(Samples.extended(""), "\(root)/files/group.json").errors
        #expect(errors.map(\.key) == ["data_dir"])
    }

    @Test func twoFoldersAreBothNamed() throws {
        try make("first/data/east-1", "files/data/east-1")
        #expect(folders(from: "first").existing == ["\(root)/first/data/east-1", "\(root)/files/data/east-1"])
    }
}
