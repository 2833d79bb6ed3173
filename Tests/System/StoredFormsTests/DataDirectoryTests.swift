// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

/// The program runs on the data directories of each release.
@Suite(.serialized, .timeLimit(.minutes(5))) struct DataDirectoryTests {
    /// Each peer runs in a group of its own, so that no election adds to its data, and no leader repairs it.
    @Test(arguments: StoredForm.all(with: "peers"))
    func eachPeerAnswersAsItsReleaseDid(_ form: StoredForm) async throws {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            for id in form.peerIDs {
                tasks.addTask {
                    try await form.withGroup { cluster in
                        let peer: Peer = try cluster.peer(id)
                        try await peer.startAndServe()
                        try await Self.compare(peer, with: form.contents(ofPeer: id))
                        try await peer.kill()
                    }
                }
            }
            try await tasks.waitForAll()
        }
    }

    @Test(arguments: StoredForm.all.filter { $0.name.contains("/data") && $0.contents["peers"] != nil })
    func aGroupContinuesItsChain(_ form: StoredForm) async throws {
        try await form.withGroup { cluster in
            try await cluster.start()
            let leader: Peer = try await cluster.leader()
            let stored: JSON = form.contents(ofPeer: leader.id)
            let id: String = try #require(stored["answers.status.production.head.block_id"]?.string)
            var chain: Chain = try Chain(after: (try #require(Int(id.prefix(8), radix: 16)), id))
            try await cluster.commit(try chain.next(3))
        }
    }

    private static func compare(_ peer: Peer, with stored: JSON) async throws {
        func get(_ call: String) async throws -> JSON { try await peer.get("/v1/prodha/\(call)").document() }
        func download(_ call: String) async throws -> Response {
            try await peer.call("GET", "/v1/prodha/\(call)", headers: [("Accept", "application/octet-stream")])
        }
        // A group's only voter elects itself, and adds entries.
        let lastIndex: Int = try #require(stored["stored.last_index"]?.int)
        func entries(_ call: String) async throws -> [JSON] {
            try #require(try await get(call)["entries"]?.array).filter { $0["index"]?.int ?? 0 <= lastIndex }
        }
        // A further event of the same entry gets a plus sign.
        func byIndex(_ entries: [JSON]) -> JSON {
            var result: [String: JSON] = [:]
            for entry in entries {
                var key: String = entry["index"]?.line ?? ""
                while result[key] != nil { key += "+" }
                result[key] = entry
            }
            return .object(result)
        }
        try await eventually("peer \(peer.id) has applied its log") {
            let raft: JSON = try #require(try await peer.status()["raft"])
            return raft["applied_index"] == raft[raft["quorum_size"] == 1 ? "last_index" : "commit_index"]
        }

        var answers: [String: JSON] = [:]
        for call in stored["answers"]?.keys ?? [] { answers[call] = try await get(call) }
        var downloads: [String: JSON] = [:]
        for call in stored["downloads"]?.keys ?? [] {
            downloads[call] = .string(StoredForm.digest(try await download(call).body))
        }
        let log: [JSON] = try await entries("log?from=1&limit=1000")
        var blocks: [[UInt8]] = []
        for entry in log where entry["kind"] == "block" {
            let response: Response = try await download("block?id=\(try #require(entry["id"]?.string))")
            if response.status == 200 { blocks.append(response.body) }
        }
        let markers: [String] = ["superseded", "rejoin", "joins", "former/prodha.db"].filter {
            FileManager.default.fileExists(atPath: peer.dataDirectory.appending(path: $0).path)
        }
        let found: JSON = [
            "answers": .object(answers), "downloads": .object(downloads),
            "history": byIndex(try await entries("history")), "log": byIndex(log.filter { $0["kind"] != "block" }),
            "blocks": ["count": .int(blocks.count), "sha256": .string(StoredForm.digest(blocks.flatMap(\.self)))],
            "markers": .array(markers.map(JSON.string)),
        ]
        // DatabaseTests compares that member.
        var expected: JSON = stored
        expected["stored"] = nil
        #expect(found.differences(from: expected, at: "d\(peer.id)") == [])
        for list in ["history", "log"] { #expect(found[list]?.keys == stored[list]?.keys, "\(list) of d\(peer.id)") }
    }
}
