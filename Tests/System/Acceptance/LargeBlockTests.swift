// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

/// A log of large blocks. It has more than 4 MiB, which is where the store ends a page.
struct LargeLog: Sendable, CustomTestStringConvertible {
    let blockSize: Int
    let blocks: Int

    static let all = [LargeLog(blockSize: 40_000, blocks: 250), LargeLog(blockSize: 1_000_000, blocks: 70)]

    var testDescription: String { "\(blocks) blocks of \(blockSize) bytes" }

    /// The peers are started with one program, and `log` and `bundle` are those of another.
    /// - Parameter lacking: the file of the bundle that these peers cannot supply.
    func checkCommands(of program: String, against peerProgram: String, lacking: String? = nil) async throws {
        var settings = Release.settings
        settings.keys.merge(["region": "east"]) { $1 }
        try await withCluster(settings) { cluster in
            for peer in cluster.peers { try await peer.start(program: peerProgram) }
            for peer in cluster.peers { try await peer.serves() }
            var chain = try Chain()
            var ids: [String] = []
            func run(_ command: [String], exit code: Int32 = 0) async throws -> String {
                let done = try await Finished.running(command, in: cluster.directory, within: .seconds(180))
                try #require(done.ending == .exit(code), "\(command): \(done)")
                return done.output
            }
            func blockIDs(_ lines: String) throws -> [String] {
                try lines.split(separator: "\n").compactMap { try JSON(parsing: Array($0.utf8))["id"]?.string }
            }
            let target = ["--config", cluster.peers[0].configurationFile.path, "--timeout", "30s"]
            for _ in 0..<blocks {
                let block = try chain.next(size: blockSize)
                try await cluster.commit([block])
                ids.append(block.id)
            }
            try await cluster.allReach(999 + blocks)

            for selection in [["--from", "1"], ["-n", "900"], ["-n", "2000"]] {
                #expect(try blockIDs(await run([program, "log", "-o", "json"] + selection + target)) == ids)
            }

            let listing = try await run(
                [program, "bundle", "--file", "b.tar.gz"] + target, exit: lacking == nil ? 0 : 2)
            let missing = listing.matches(of: /\n! east\/peer-\d\/(\S+):/).map { String($0.1) }
            #expect(missing == cluster.peers.compactMap { _ in lacking }, "\(listing)")
            for peer in cluster.peers {
                let file = "*/peer-\(peer.id)/log.jsonl"
                #expect(
                    try blockIDs(await run(["/usr/bin/env", "tar", "-xOf", "b.tar.gz", "--wildcards", file])) == ids)
            }

            // A peer that has restarted shows the same, and so does its data.
            let follower = try await cluster.followers()[0]
            try #require(try await follower.terminate() == .exit(0))
            let offline = [program, "log", "-o", "json", "--from", "1", "--data-dir", follower.dataDirectory.path]
            let stored = try blockIDs(await run(offline))
            #expect(stored == ids)
            try await follower.start(program: peerProgram)
            try await follower.serves()
            try await follower.reaches(999 + blocks)
            let shown = try await run([program, "log", "-o", "json", "--from", "1", "--of", "\(follower.id)"] + target)
            #expect(try blockIDs(shown) == ids)
        }
    }
}

extension Acceptance {
    /// The commands that read the log get all of it, whatever the size of its blocks.
    @Suite struct LargeBlockTests {
        @Test(arguments: LargeLog.all) func commandsShowEveryBlock(_ log: LargeLog) async throws {
            try await log.checkCommands(of: try Program.path(), against: try Program.path())
        }
    }
}
