// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// Files, paths and ways to start the program, as production sites have them.
    @Suite struct SiteHabitTests {
        private static let loader = ["/lib64/ld-linux-x86-64.so.2", "/lib/ld-linux-aarch64.so.1"]
            .first { FileManager.default.fileExists(atPath: $0) }

        private func write(_ text: String, to file: URL, mode: Int = 0o600) throws {
            try Data(text.utf8).write(to: file)
            try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: file.path)
        }

        @Test(
            .enabled(if: loader != nil, "the dynamic loader is not at a usual place"),
            arguments: [[], ["--inhibit-cache"]])
        func theProgramStartsThroughTheDynamicLoader(options: [String]) async throws {
            let command = [try #require(Self.loader)] + options + [try Program.path(), "--version"]
            let result = try await Finished.running(command, in: URL(filePath: "/"))
            #expect(result.ending == .exit(0) && result.output.hasPrefix("prodha "), "\(result)")
        }

        @Test(
            arguments: [
                ("data_dir", "file", 78), ("data_dir", "file/data", 78), ("unix_socket", "file", 78),
                ("unix_socket", "missing/socket", 0),
            ] as [(String, String, Int32)])
        func validateNamesAPathAtWhichRunFails(key: String, path: String, code: Int32) async throws {
            try await withCluster { cluster in
                let peer = cluster.peers[0]
                try write("text", to: peer.directory.appending(path: "file"))
                let value = JSON.string(peer.directory.appending(path: path).path)
                try peer.edit { document in
                    if key == "data_dir" {
                        document[key] = value
                    } else {
                        try Cluster.changeAPI(&document) { $0[key] = value }
                    }
                }
                let result = try await Program.run(["validate", peer.configurationFile.path], in: peer.directory)
                #expect(result.ending == .exit(code) && result.output.contains(key), "\(result)")
                try await peer.start()
                #expect(try await peer.end() != .exit(0))
            }
        }

        @Test func reloadRefusesABadTokenFileAndTakesOneThatWindowsHasSaved() async throws {
            try await withCluster { cluster in
                let peer = cluster.peers[0]
                let file = peer.directory.appending(path: "token")
                try write("first-token-0123456789\n", to: file)
                try peer.edit { try Cluster.changeAPI(&$0) { $0["token_file"] = .string(file.path) } }
                try await peer.startAndServe()
                let reload = ["reload", "\(try #require(peer.pid))"]
                try write("short\n", to: file)
                let refused = try await Program.run(reload, in: peer.directory)
                #expect(refused.ending == .exit(78) && refused.errors.contains("line 1 is no token"), "\(refused)")
                try write("\u{FEFF}second-token-0123456789\r\n", to: file)
                #expect(try await Program.run(reload, in: peer.directory).ending == .exit(0))
                try await eventually("the new token is valid") {
                    let token = ("Authorization", "Bearer second-token-0123456789")
                    return try await peer.call("GET", "/v1/prodha/status", headers: [token]).status == 200
                }
                try await peer.kill()
            }
        }

        @Test func aHookWithLineEndsOfWindowsIsExplained() async throws {
            try await withCluster(.calm) { cluster in
                let hook = cluster.directory.appending(path: "hook")
                try write("#!/bin/sh\r\ntrue\r\n", to: hook, mode: 0o700)
                try cluster.peers[0].edit { $0["on_change"] = [.string(hook.path)] }
                try await cluster.start()
                try await cluster.peers[0].says("cannot run .*ends with a carriage return")
            }
        }
    }
}
