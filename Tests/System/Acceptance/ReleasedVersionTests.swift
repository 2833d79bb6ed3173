// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

/// A released program, and the data that a group of it has left.
struct Release: CustomTestStringConvertible {
    let program: String
    /// Has a data directory for each peer: `d1`, `d2` and so on.
    let data: URL

    /// `PRODHA_RELEASED` names a folder with one folder for each release, which holds `prodha` and folders of data.
    static let folder = ProcessInfo.processInfo.environment["PRODHA_RELEASED"].map { URL(fileURLWithPath: $0) }
    static let all = entries(of: folder).flatMap { release in
        entries(of: release).filter { $0.lastPathComponent.hasPrefix("data") }
            .map { Release(program: release.appending(path: "prodha").path, data: $0) }
    }
    /// One for each program, with the data of its first three peers.
    static let programs = all.filter { $0.ids.count == 3 }

    private static func entries(of folder: URL?) -> [URL] {
        guard let folder, let names = try? FileManager.default.contentsOfDirectory(atPath: folder.path) else {
            return []
        }
        return names.sorted().map { folder.appending(path: $0) }
    }

    var ids: [Int] { Self.entries(of: data).compactMap { Int($0.lastPathComponent.dropFirst()) } }
    var testDescription: String { data.pathComponents.suffix(2).joined(separator: "/") }

    /// The oldest program does not know the key.
    static var settings: GroupSettings {
        var settings = GroupSettings.calm
        settings.keys["external_producer_control"] = .null
        return settings
    }

    /// A group with this data, and spare machines that it does not list.
    func withGroup(spares: Int = 0, _ test: (Cluster, _ members: [Peer]) async throws -> Void) async throws {
        var settings = Self.settings
        settings.keys.merge(["region": "east", "snapshot_distance": 40]) { $1 }
        settings.ids = Array(1...ids.count + spares)
        settings.quorum = ids.count / 2 + 1
        try await withCluster(settings) { cluster in
            let members = Array(cluster.peers.prefix(ids.count))
            for peer in members {
                try peer.edit { $0["peers"] = .array(Array(try #require($0["peers"]?.array).prefix(ids.count))) }
                try FileManager.default.copyItem(at: data.appending(path: "d\(peer.id)"), to: peer.dataDirectory)
            }
            try await test(cluster, members)
        }
    }

    func start(_ peers: [Peer]) async throws {
        for peer in peers { try await peer.start(program: program) }
        for peer in peers { try await peer.serves() }
    }
}

extension Acceptance {
    /// Every release can be upgraded to this version.
    @Suite(.enabled(if: Release.folder != nil, "PRODHA_RELEASED is not set")) struct ReleasedVersionTests {
        /// A test with an empty list of arguments would pass.
        @Test func theFolderHasReleasesWithData() {
            #expect(!Release.programs.isEmpty)
            #expect(Set(Release.programs.map(\.program)) == Set(Release.all.map(\.program)))
        }

        @Test(arguments: Release.programs) func benchComparesThisVersionWithARelease(_ release: Release) async throws {
            let options = "bench --only commits --rounds 1 --seconds 1 --sizes 256 --clients 1 --entries 0 --beside"
            let done = try await Program.run(
                options.components(separatedBy: " ") + [release.program], in: FileManager.default.temporaryDirectory)
            #expect(done.ending == .exit(0) && done.output.contains("other 256 B"), "\(done)")
        }

        @Test(arguments: Release.programs, LargeLog.all.prefix(1))
        func commandsOfEitherVersionReadAllLargeBlocksOfTheOther(_ release: Release, _ log: LargeLog) async throws {
            try await log.checkCommands(of: try Program.path(), against: release.program)
            try await log.checkCommands(of: release.program, against: try Program.path())
        }

        /// The released program, on another copy of the data, says what the data holds.
        @Test(arguments: Release.all) func aReleasesDataOpensWithTheSameContents(_ release: Release) async throws {
            var found: [[JSON?]] = []
            for program in [release.program, try Program.path()] {
                try await release.withGroup { cluster, members in
                    for peer in members { try await peer.start(program: program) }
                    let leader = try await cluster.leader()
                    try await eventually("the leader has applied its log") {
                        let status = try await leader.status()
                        return status["raft.applied_index"] == status["raft.last_index"]
                    }
                    let status = try await leader.status()
                    let history = try await leader.get("/v1/prodha/history").document()["entries"]?.array ?? []
                    let acts = history.compactMap { $0["act"] }.filter { $0 != .null }
                    let height = try await leader.committedHeight()
                    var blocks: [JSON] = []
                    for number in height - 30...height {
                        blocks.append(.string(try #require(try await leader.block(number)).hex))
                    }
                    try #require(acts.count >= 4 && status["maintenance"]?.array?.count == 1)
                    found.append(
                        ["production.head.block_id", "production.epoch", "maintenance", "raft.quorum_size"].map {
                            status[$0]
                        }
                            + [.array(acts), .array(blocks), status["peers"]?.array.map { .int($0.count) }])
                    for peer in members { try await peer.serves() }
                }
            }
            #expect(found[0] == found[1])
        }

        /// Peer by peer, the leader last, on data that this group did not write itself.
        @Test(arguments: Release.all) func aReleasedGroupServesWhileItIsUpgraded(_ release: Release) async throws {
            try await release.withGroup(spares: 1) { cluster, members in
                let new = try #require(cluster.peers.last)
                try new.edit {
                    $0["joins"] = true
                    $0["leader_election_quorum_size"] = 3
                }
                try await release.start(members)
                let knowsMembers = try await members[0].get("/v1/prodha/members").status == 200
                try await cluster.underLoad { load in
                    let leader = try await cluster.leader()
                    let before = try await leader.committedHeight()
                    for peer in members.filter({ $0 !== leader }) + [leader] {
                        try #require(try await peer.terminate() == .exit(0))
                        try await load.advances(by: 20)
                        try await peer.startAndServe()
                        try await peer.reaches(before + 20)
                        guard !knowsMembers, peer !== leader else { continue }
                        let early = try await cluster.leader().post("/v1/prodha/member/add", Self.member(new))
                        #expect(early.status != 200, "\(early)")
                    }
                    try await load.advances(by: 20)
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
                try await members[0].says("file is older than the members of the group")
                #expect(try await members[0].status()["raft.outdated_file"]?.string?.contains("and \(new.id)") == true)
                guard !knowsMembers else { return }
                // This release would count quorums among the three peers of its file.
                try #require(try await members[0].terminate() == .exit(0))
                try await members[0].start(program: release.program)
                #expect(try await members[0].end() == .exit(78))
                #expect(members[0].log.contains("has format 4"))
            }
        }

        /// The files have activated the region, and the history has dropped that, so the state needs snapshot version 6.
        @Test(arguments: Release.programs) func aReleasedPeerAcceptsASnapshotFromThisVersion(_ release: Release)
            async throws
        {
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
                try await release.start([old])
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
