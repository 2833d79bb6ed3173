// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import POSIX
import ScratchFiles
import Testing

@testable import CommandKit

@Suite struct NewFileTests {
    private func names(_ folder: URL) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
    }

    @Test func aNewFileAppearsCompleteOrNotAtAll() throws {
        let folder = try temporaryFolder()
        defer { try? FileManager.default.removeItem(at: folder) }
        let path = folder.appending(path: "x.tar.gz").path
        struct Enough: Error {}
        #expect(throws: CommandError.self) {
            try NewFile.create(path) { descriptor throws(SystemError) in
                #expect(write(descriptor, "half", 4) == 4)
                let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
                #expect(names.count == 1 && names.first?.hasSuffix(".part") == true, "\(names)")
                throw SystemError(number: ENOSPC)
            }
        }
        #expect(try names(folder).isEmpty)
        try NewFile.write(path, Array("one two".utf8))
        #expect(try names(folder) == ["x.tar.gz"])
        #expect(try String(contentsOfFile: path, encoding: .utf8) == "one two")
        let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
        #expect(mode == 0o600)
    }

    /// This includes a file that appears during the write, and a dangling symbolic link.
    @Test func aNewFileNeverReplacesAnExistingOne() throws {
        let folder = try temporaryFolder()
        defer { try? FileManager.default.removeItem(at: folder) }
        let path = folder.appending(path: "x").path
        do throws(CommandError) {
            try NewFile.create(path) { _ throws(SystemError) in
                #expect(FileManager.default.createFile(atPath: path, contents: Data("other".utf8)))
            }
            Issue.record("it was written over")
        } catch {
            #expect("\(error)".contains("already exists"), "\(error)")
        }
        #expect(throws: CommandError.self) { try NewFile.check(path) }
        #expect(try names(folder) == ["x"] && String(contentsOfFile: path, encoding: .utf8) == "other")
        let dangling = folder.appending(path: "y").path
        try FileManager.default.createSymbolicLink(atPath: dangling, withDestinationPath: "/nowhere/z")
        #expect(throws: CommandError.self) { try NewFile.check(dangling) }
        #expect(throws: CommandError.self) { try NewFile.create(dangling) { _ throws(SystemError) in } }
        #expect(try names(folder) == ["x", "y"])
        do throws(CommandError) {
            try NewFile.create("/nowhere/x") { _ throws(SystemError) in }
        } catch {
            #expect("\(error)" == "cannot write /nowhere/x: No such file or directory")
        }
    }
}

@Suite struct ArchiveTests {
    /// Covers sizes at the boundaries of tar's blocks and zlib's buffers, incompressible bytes, and names of many
    /// lengths.
    @Test func tarAndGzipReadWhatIsWritten() async throws {
        var random = SystemRandomNumberGenerator()
        var bytes: [[UInt8]] = [0, 1, 511, 512, 513, 1024, 65_535, 65_536, 65_537, 300_000].map { size in
            (0..<size).map { _ in UInt8.random(in: 0...255, using: &random) }
        }
        bytes.append([UInt8](repeating: 0, count: 3_000_000))
        let folder = try temporaryFolder()
        defer { try? FileManager.default.removeItem(at: folder) }
        var entries: [Tar.Entry] = []
        var names: [String] = []
        for (number, one) in bytes.enumerated() {
            let name =
                "f/" + String(repeating: "d", count: number * 15) + "/" + String(repeating: "n", count: 40)
                + "\(number)"
            names.append(name)
            entries.append(Tar.Entry(name: name, bytes: one, access: .unpacker))
        }
        let path = folder.appending(path: "x.gz").path
        try NewFile.write(path, gzipping: Tar.archive(entries, modified: 1_790_000_000))
        #expect(try await run("gzip", "--test", "x.gz", in: folder).code == 0)
        let got = try await run("tar", "--extract", "--gzip", "--file", "x.gz", in: folder)
        #expect(got.code == 0 && got.output.isEmpty, "\(got.text)")
        for (name, one) in zip(names, bytes) {
            let read = try Data(contentsOf: folder.appending(path: name))
            #expect(Array(read) == one, "\(name)")
        }
        let list = try await run("tar", "--list", "--verbose", "--utc", "--gzip", "--file", "x.gz", in: folder)
        #expect(
            list.text.split(separator: "\n").allSatisfy {
                $0.hasPrefix("-rw------- 0/0 ") && $0.contains("2026-09-21")
            }, "\(list.text)")

        #expect(Tar.header(name: "", size: 0, modified: 0) == nil)
        #expect(Tar.header(name: String(repeating: "x", count: 101), size: 0, modified: 0) == nil)
        #expect(Tar.header(name: String(repeating: "x", count: 156) + "/y", size: 0, modified: 0) == nil)
        #expect(Tar.header(name: "x", size: 1 << 33, modified: 0) == nil)
        #expect(
            Tar.header(
                name: String(repeating: "x", count: 155) + "/" + String(repeating: "y", count: 100), size: 0,
                modified: 0)?.count == 512)
        #expect(Tar.header(name: String(repeating: "x", count: 100), size: 0, modified: 0)?.count == 512)
    }
}
