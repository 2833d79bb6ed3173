// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

/// Version 0.6.0, the only release that can run beside this version.
enum Release {
    /// `Tests/System/Released/prepare` prints this path.
    static let path: String? = ProcessInfo.processInfo.environment["PRODHA_RELEASED"]
    static let data: [StoredForm] = [3, 4].map { StoredForm("a725956c/data-format-\($0)") }
    static let settings: GroupSettings = .calm

    static func program() throws -> String { try #require(path) }

    static func start(_ peers: [Peer]) async throws {
        for peer in peers { try await peer.start(program: try program()) }
        for peer in peers { try await peer.serves() }
    }
}

extension Acceptance {
    @Suite(.enabled(if: Release.path != nil, "PRODHA_RELEASED is not set")) struct ReleasedVersionTests {
        @Test func benchComparesThisVersionWithTheRelease() async throws {
            let options = "bench --only commits --rounds 1 --seconds 1 --sizes 256 --clients 1 --entries 0 --beside"
            let done = try await Program.run(
                options.components(separatedBy: " ") + [try Release.program()],
                in: FileManager.default.temporaryDirectory)
            #expect(done.ending == .exit(0) && done.output.contains("other 256 B"), "\(done)")
        }

        @Test(arguments: LargeLog.all.prefix(1))
        func commandsOfEitherVersionReadAllLargeBlocksOfTheOther(_ log: LargeLog) async throws {
            try await log.checkCommands(of: try Program.path(), against: try Release.program(), lacking: "events.jsonl")
            try await log.checkCommands(of: try Release.program(), against: try Program.path())
        }

        /// Peer by peer, the leader last, on data that this group did not write itself.
        @Test(arguments: Release.data)
        func aReleasedGroupServesWhileItIsUpgradedAndGoesBack(_ form: StoredForm) async throws {
            var settings: GroupSettings = Release.settings
            settings.keys["snapshot_distance"] = 40
            try await form.withGroup(settings, spares: 1) { cluster in
                let (members, new) = (Array(cluster.peers.dropLast()), try #require(cluster.peers.last))
                try new.edit {
                    $0["joins"] = true
                    $0["leader_election_quorum_size"] = 3
                }
                try await Release.start(members)
                try await cluster.underLoad { load in
                    for program in [try Program.path(), try Release.program(), try Program.path()] {
                        let leader: Peer = try await cluster.leader()
                        for peer in members.filter({ $0 !== leader }) + [leader] {
                            let before: Int = try await peer.committedHeight()
                            try #require(try await peer.terminate() == .exit(0))
                            try await load.advances(by: 20)
                            try await peer.start(program: program)
                            try await peer.serves()
                            try await peer.reaches(before + 20)
                        }
                        try await load.advances(by: 20)
                    }
                    try await eventually("the upgraded group takes a new member") {
                        let added = try await cluster.leader().post("/v1/prodha/member/add", Self.member(new))
                        guard added.status == 200 else { throw TimedOut(description: "\(added)") }
                        return true
                    }
                    try await new.startAndServe()
                    try await eventually("it has its vote") {
                        let members = try await cluster.leader().get("/v1/prodha/members").document()["members"]?.array
                        return members?.last?["id"]?.int == new.id && members?.last?["voter"]?.bool == true
                    }
                    try await load.advances(by: 20)
                }
                // The group now has a shared configuration, which the released program would ignore.
                let returning: Peer = try #require(try await cluster.followers().first { $0 !== new })
                try #require(try await returning.terminate() == .exit(0))
                try returning.wipe()
                try await Release.start([returning])
                try await returning.says("runs a version without the shared configuration: upgrade prodha")
                try #require(try await returning.terminate() == .exit(0))
                try await returning.startAndServe()
            }
        }

        /// The files have activated the region, and the history has dropped that, so the state needs snapshot version 6.
        @Test func aReleasedPeerAcceptsASnapshotFromThisVersion() async throws {
            var settings = Release.settings
            settings.active = false
            settings.keys["snapshot_distance"] = 40
            try await withCluster(settings) { cluster in
                let (upgraded, old) = (Array(cluster.peers.prefix(2)), cluster.peers[2])
                try await cluster.start(upgraded)
                try await cluster.leader()
                for peer in upgraded {
                    try await eventually("the group has begun") {
                        try await peer.status()["production.epoch"]?.int == 1
                    }
                }
                for peer in upgraded {
                    try peer.edit { $0["is_active_raft_cluster"] = true }
                    peer.send(SIGHUP)
                }
                let leader = try await cluster.leader(among: upgraded)
                for count in 0..<102 {
                    let done = try await leader.post(
                        "/v1/prodha/maintenance", ["peer": 3, "on": .bool(count.isMultiple(of: 2))])
                    try #require(done.status == 200, "\(done)")
                }
                var chain = try Chain()
                try await cluster.commit(try chain.next(5))
                try old.edit { $0["is_active_raft_cluster"] = true }
                try await Release.start([old])
                try await old.says("took over the leader's snapshot")
                try await cluster.commit(try chain.next(5))
                try await cluster.allReach(try #require(chain.head).number)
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
