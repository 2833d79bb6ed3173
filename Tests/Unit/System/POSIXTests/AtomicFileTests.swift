// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import ScratchFiles
import Testing

@testable import POSIX

@Suite struct AtomicFileTests {
    private let scratch: Scratch
    private let path: String
    private let new = Array("new".utf8)

    init() throws {
        scratch = try Scratch()
        path = try scratch.write("file", "old")
    }

    private func names() throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: scratch.path).sorted()
    }

    /// The last part of the path of an open file.
    private func name(of descriptor: Int32) -> String? {
        let target = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(descriptor)")
        return target.map { URL(filePath: $0).lastPathComponent }
    }

    private func file(failingSyncOf failing: String, with number: Int32) -> AtomicFile {
        var file = AtomicFile(path)
        file.sync = { descriptor in
            guard name(of: descriptor) == failing else { return 0 }
            errno = number
            return -1
        }
        return file
    }

    private var folderName: String { URL(filePath: scratch.path).lastPathComponent }

    @Test(arguments: [true, false])
    func theFileIsSyncedBeforeItGetsItsNameAndItsFolderAfterwards(replaces: Bool) throws {
        if !replaces { unlink(path) }
        var file = AtomicFile(path, replaces: replaces)
        var synced: [String] = []
        file.sync = { descriptor in
            synced.append("\(name(of: descriptor) ?? "?") with \((try? scratch.read("file")) ?? "none")")
            return 0
        }
        try file.write(new)
        #expect(synced == ["file.new with \(replaces ? "old" : "none")", "\(folderName) with new"])
        #expect(try names() == ["file"])
    }

    @Test func onlyADurableFileAsksTheKernelForASync() {
        #expect(AtomicFile(path).sync(-1) == -1 && AtomicFile(path, isDurable: false).sync(-1) == 0)
    }

    @Test func aFailedWriteOrSyncLeavesOnlyTheFormerFile() throws {
        let full = #expect(throws: AtomicFile.Failure.self) {
            try AtomicFile(path).write { _ throws(SystemError) in throw SystemError(number: ENOSPC) }
        }
        #expect(full?.step == .write && full?.cause.number == ENOSPC)
        #expect(try names() == ["file"])
        let broken = #expect(throws: AtomicFile.Failure.self) {
            try file(failingSyncOf: "file.new", with: EIO).write(new)
        }
        #expect(broken?.step == .write && broken?.cause.number == EIO)
        #expect(try names() == ["file"] && scratch.read("file") == "old")
    }

    @Test func aFailedRenameLeavesNoTemporaryFile() throws {
        try scratch.write("folder/file", "")
        let failure = #expect(throws: AtomicFile.Failure.self) { try AtomicFile("\(scratch.path)/folder").write(new) }
        #expect(failure?.step == .publish && failure?.cause.number == EISDIR)
        #expect(try names() == ["file", "folder"])
    }

    @Test func anExistingFileStaysIfItMustNotBeReplaced() throws {
        let failure = #expect(throws: AtomicFile.Failure.self) { try AtomicFile(path, replaces: false).write(new) }
        #expect(failure?.step == .publish && failure?.cause.number == EEXIST)
        #expect(try names() == ["file"] && scratch.read("file") == "old")
    }

    @Test func aFailedSyncOfTheFolderIsAnErrorUnlessTheFileSystemHasNone() throws {
        let failure = #expect(throws: AtomicFile.Failure.self) {
            try file(failingSyncOf: folderName, with: EIO).write(new)
        }
        #expect(failure?.step == .syncFolder)
        try file(failingSyncOf: folderName, with: EINVAL).write(new)
    }

    @Test func aLeftoverTemporaryFileGivesNeitherContentNorMode() throws {
        try AtomicFile(path, temporary: scratch.write("draft", "longer than the new one")).write(new)
        #expect(try names() == ["file"] && scratch.read("file") == "new")
        #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o600)
    }
}
