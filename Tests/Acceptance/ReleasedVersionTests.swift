// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

/// The last release: a folder with its program, `prodha`, and with the data that a group of its peers 1 to 3 left, `d1` to
/// `d3`. `PRODHA_RELEASED` names the folder.
private let released = ProcessInfo.processInfo.environment["PRODHA_RELEASED"].map { URL(fileURLWithPath: $0) }

extension Acceptance {
    /// What is in service can be upgraded to this version.
    @Suite(.enabled(if: released != nil, "PRODHA_RELEASED is not set")) struct ReleasedVersionTests {
        private static let settings = GroupSettings(
            keys: [
                "region": "east", "snapshot_distance": 40, "election_timeout_lower_bound_ms": 1500,
                "election_timeout_upper_bound_ms": 2500,
            ])

        @Test func benchMeasuresBesideTheReleasedVersion() async throws {
            let program = try #require(released).appending(path: "prodha").path
            let options = "bench --only commits --rounds 1 --seconds 1 --sizes 256 --clients 1 --entries 0 --beside"
            let done = try await Program.run(
                options.components(separatedBy: " ") + [program], in: FileManager.default.temporaryDirectory)
            #expect(done.ending == .exit(0) && done.output.contains("other 256 B"), "\(done)")
        }

        /// Peer by peer, the leader last, on data that this group did not write itself.
        @Test func aGroupOfTheReleasedVersionServesWhileItIsUpgraded() async throws {
            let released = try #require(released)
            let program = released.appending(path: "prodha").path
            var settings = Self.settings
            settings.ids = [1, 2, 3, 4]
            try await withCluster(settings) { cluster in
                let founders = Array(cluster.peers.prefix(3))
                let new = try cluster.peer(4)
                try new.edit {
                    $0["joins"] = true
                    $0["leader_election_quorum_size"] = 3
                }
                for peer in founders {
                    try peer.edit {
                        $0["peers"] = .array(Array(try #require($0["peers"]?.array).prefix(3)))
                        $0["leader_election_quorum_size"] = 2
                    }
                    try FileManager.default.copyItem(
                        at: released.appending(path: "d\(peer.id)"), to: peer.dataDirectory)
                    try await peer.start(program: program)
                }
                for peer in founders { try await peer.serves() }
                try await cluster.underLoad { load in
                    let leader = try await cluster.leader()
                    let before = try await leader.committedHeight()
                    for (index, peer) in (founders.filter { $0 !== leader } + [leader]).enumerated() {
                        try #require(try await peer.terminate() == .exit(0))
                        try await load.advances(by: 20)
                        try await peer.start()
                        try await peer.serves()
                        try await peer.reaches(before + 20)
                        guard index < 2 else { continue }
                        let early = try await cluster.leader().post("/v1/prodha/member/add", Self.member(new))
                        #expect(early.status != 200, "\(early)")
                    }
                    try await load.advances(by: 20)
                    // Now all know what a change of members is.
                    let added = try await cluster.leader().post("/v1/prodha/member/add", Self.member(new))
                    try #require(added.status == 200, "\(added)")
                    try await new.startAndServe()
                    try await eventually("it has its vote") {
                        let members = try await cluster.leader().get("/v1/prodha/members").document()["members"]?.array
                        return members?.last?["id"]?.int == 4 && members?.last?["voter"]?.bool == true
                    }
                    try await load.advances(by: 20)
                }
                // The released version would count quorums among the three peers of its file.
                try #require(try await founders[0].terminate() == .exit(0))
                try await founders[0].start(program: program)
                #expect(try await founders[0].end() == .exit(78))
                #expect(founders[0].log.contains("has format 4"))
            }
        }

        private static func member(_ peer: Peer) -> JSON {
            [
                "id": .int(peer.id), "address": .string("localhost:\(peer.peerPort)"),
                "api": .string("127.0.0.1:\(peer.apiPort)"),
            ]
        }
    }
}
