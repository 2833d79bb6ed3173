// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// Operators' commands change the members of a group while it commits blocks.
    @Suite struct MemberCommandTests {
        private func member(_ cluster: Cluster, _ arguments: String...) async throws -> Finished {
            try await run(cluster, ["member"] + arguments)
        }

        /// Runs a command with the file of peer 3, which the tests never change.
        private func run(_ cluster: Cluster, _ arguments: [String]) async throws -> Finished {
            try await Program.run(
                arguments + ["--config", try cluster.peer(3).configurationFile.path, "--timeout", "1s"],
                in: cluster.directory, within: .seconds(90))
        }

        private func place(_ peer: Peer) -> [String] {
            ["\(peer.id)", "localhost:\(peer.peerPort)", "--api", "127.0.0.1:\(peer.apiPort)"]
        }

        /// Copies the configuration lines that the command printed into the peer's file.
        private func join(_ peer: Peer, _ finished: Finished) throws {
            let lines = finished.output.split(separator: "\n").filter { $0.hasPrefix("  ") }.joined()
            let new = try JSON(parsing: Array("{\(lines.dropLast())}".utf8))
            try peer.edit { document in
                for key in ["joins", "self", "peers", "leader_election_quorum_size"] {
                    let value: JSON = try #require(new[key], "\(finished)")
                    document[key] = value
                }
            }
        }

        /// Six machines, of which the first three run as a group.
        private func withSpares(_ test: (Cluster) async throws -> Void) async throws {
            var settings = GroupSettings.calm
            settings.ids = [1, 2, 3, 4, 5, 6]
            try await withCluster(settings) { cluster in
                for peer in cluster.peers {
                    try peer.edit { $0["peers"] = .array(Array(try #require($0["peers"]?.array).prefix(3))) }
                }
                try await cluster.start(Array(cluster.peers.prefix(3)))
                try await test(cluster)
            }
        }

        private func add(_ id: Int, to cluster: Cluster) async throws {
            let peer = try cluster.peer(id)
            try join(peer, try await run(cluster, ["member", "add"] + place(peer) + ["--wait", "10ms"]))
            try await peer.startAndServe()
            let added = try await run(cluster, ["member", "add"] + place(peer))
            try #require(added.ending == .exit(0) && added.output.contains("has its vote"), "\(added)")
        }

        /// The first changes that peer 6 replays do not name its leader, and more than one message follows them.
        @Test func aNewPeerCatchesUpFromALeaderThatJoinedLate() async throws {
            try await withSpares { cluster in
                var chain = try Chain()
                try await add(4, to: cluster)
                try await cluster.commit((0..<24).map { _ in try chain.next(size: 262_144) })
                try await add(5, to: cluster)
                try #require(try await run(cluster, ["transfer", "--to", "5"]).ending == .exit(0))
                try await add(6, to: cluster)
                try await cluster.allReach(try #require(chain.head).number)
            }
        }

        @Test func aPeerThatWasRemovedWhileItWasDownStops() async throws {
            try await withSpares { cluster in
                try await add(4, to: cluster)
                let one = try cluster.peer(1)
                try #require(try await one.terminate() == .exit(0))
                let removed = try await member(cluster, "remove", "1")
                try #require(removed.ending == .exit(0), "\(removed)")
                try await one.start()
                try await one.says("was removed from the group")
                #expect(try await one.end() == .exit(78))
            }
        }

        @Test func aGroupMovesToOtherMachinesWhileItCommits() async throws {
            try await withSpares { cluster in
                try await cluster.underLoad { load in
                    // It does not run yet: the command gives up waiting, and undoes nothing.
                    let four = try cluster.peer(4)
                    let early = try await run(cluster, ["member", "add"] + place(four) + ["--wait", "500ms"])
                    try #require(
                        early.ending == .exit(0) && early.output.contains("gets its vote by itself"), "\(early)")
                    try join(four, early)
                    let status = try await run(cluster, ["status"])
                    try #require(status.output.contains("joining"), "\(status)")
                    try await load.advances()
                    try await four.startAndServe()
                    let added = try await run(cluster, ["member", "add"] + place(four))
                    try #require(added.ending == .exit(0) && added.output.contains("has its vote"), "\(added)")

                    // A machine that starts while the command waits.
                    let five = try cluster.peer(5)
                    let short = try await run(cluster, ["member", "add"] + place(five) + ["--wait", "10ms"])
                    try join(five, short)
                    async let second = run(cluster, ["member", "add"] + place(five))
                    try await five.startAndServe()
                    let fifth = try await second
                    try #require(fifth.ending == .exit(0) && fifth.output.contains("has its vote"), "\(fifth)")

                    // The removed peer is the leader, so it hands over first.
                    let one = try cluster.peer(1)
                    _ = try await run(cluster, ["transfer", "--to", "1"])
                    let removed = try await member(cluster, "remove", "1", "--reason", "sold")
                    try #require(removed.ending == .exit(0), "\(removed)")
                    try #require(try await one.end() == .exit(78))
                    try await load.advances()

                    let six = try cluster.peer(6)
                    let stays = try await run(cluster, ["member", "replace", "2"] + place(six) + ["--wait", "10ms"])
                    try #require(stays.ending == .exit(1) && stays.errors.contains("Peer 2 stays"), "\(stays)")
                    try join(six, stays)
                    try await six.startAndServe()
                    let replaced = try await run(cluster, ["member", "replace", "2"] + place(six))
                    try #require(replaced.ending == .exit(0), "\(replaced)")
                    try #require(try await cluster.peer(2).end() == .exit(78))
                    try await load.advances()
                }
                // The removed peer refuses to start with its old data.
                let one = try cluster.peer(1)
                try await one.start()
                try #require(try await one.end() == .exit(78))
                try #require(one.log.contains("disable this service"))

                let list = try await member(cluster, "list", "--output", "tsv")
                let ids = list.output.split(separator: "\n").dropFirst().map { $0.split(separator: "\t")[1] }
                try #require(ids == ["3", "4", "5", "6"], "\(list)")
                let check = try await Program.run(
                    ["validate", "--live", try cluster.peer(3).configurationFile.path], in: cluster.directory)
                // The file's list is only where a peer starts, so it needs no edit.
                try #require(check.ending == .exit(0) && !check.output.contains("quorum_size"), "\(check)")
                try await eventually("the group is healthy") { try await run(cluster, ["status"]).ending == .exit(0) }
                let head = try #require(try await cluster.leader().head())
                try await cluster.allReach(head.number)
            }
        }
    }
}
