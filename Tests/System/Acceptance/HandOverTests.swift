// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// Leadership moves on request, and a refused request changes nothing.
    @Suite struct HandOverTests {
        @Test func aFollowerTakesLeadershipOnRequest() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                try await cluster.underLoad { load in
                    for method in ["GET", "POST"] {
                        let follower = try #require(try await cluster.followers().first)
                        let answer = try await follower.call(
                            method, "/v1/producer_ha/take_leadership", body: method == "POST" ? [] : nil)
                        try #require(answer.status == 201, "\(answer)")
                        try #require(answer.json?.keys == ["success", "info"], "\(answer)")
                        try #require(answer.json?["success"]?.bool == true, "\(answer)")
                        try #require(answer.json?["info"]?.string != nil, "\(answer)")
                        try #require(try await follower.status()["raft.role"]?.string == "leader")
                        try #require(try await cluster.leader() === follower)
                        // The history records who asked, and the result.
                        try await eventually("the history shows the hand-over") {
                            let entries =
                                try await follower.get("/v1/prodha/history").document()["entries"]?.array ?? []
                            let last = entries.last { $0["event"]?.string == "transfer" }
                            return last?["peer"]?.int == follower.id && last?["result"]?.string == "done"
                                && last?["act.from"]?.string == "127.0.0.1 (uid \(geteuid()))"
                        }
                        try await load.advances()
                    }
                    // A peer in maintenance refuses.
                    let idle = try #require(try await cluster.followers().last)
                    let served = try await cluster.leader().post(
                        "/v1/prodha/maintenance", ["peer": .int(idle.id), "on": true])
                    try #require(served.status == 200, "\(served)")
                    let refused = try await idle.get("/v1/producer_ha/take_leadership")
                    try #require(refused.json?["success"]?.bool == false, "\(refused)")
                    // The leader itself answers the request too.
                    let leader = try await cluster.leader()
                    let answer = try await leader.get("/v1/producer_ha/take_leadership")
                    try #require(answer.status == 201 && answer.json?.keys == ["success", "info"], "\(answer)")
                    try #require(answer.json?["success"]?.bool != nil, "\(answer)")
                    try await load.advances()
                }
            }
        }

        @Test func aPeerWithoutAQuorumCannotTakeLeadership() async throws {
            try await withCluster { cluster in
                try await cluster.start()
                try await cluster.commit(try Chain().growing { try $0.next(2) })
                let survivor = cluster.peers[0]
                for peer in cluster.others(than: survivor) {
                    try await peer.kill()
                }
                try await eventually("peer 1 knows of no leader") { try await survivor.leaderID() == -1 }
                let answer = try await survivor.get("/v1/producer_ha/take_leadership", within: Bound.outcome)
                try #require(answer.status == 201, "\(answer)")
                try #require(answer.json?["success"]?.bool == false, "\(answer)")
                try #require(answer.json?["info"]?.string?.isEmpty == false, "\(answer)")
                try #require(try await survivor.leaderID() == -1)
            }
        }

        @Test func theLeaderGivesLeadershipToTheNamedPeer() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                try await cluster.underLoad { load in
                    for _ in 0..<rounds {
                        let leader = try await cluster.leader()
                        for target in cluster.others(than: leader) {
                            let leader = try await cluster.leader()
                            let answer = try await leader.post("/v1/prodha/transfer", ["to": .int(target.id)])
                            _ = try answer.document()
                            try #require(try await target.status()["raft.role"]?.string == "leader")
                            try await load.advances()
                            try #require(try await cluster.leader() === target)
                        }
                    }
                }
            }
        }

        @Test func invalidTransfersAreRefused() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                let target = "/v1/prodha/transfer"
                try await cluster.underLoad { load in
                    let leader = try await cluster.leader()
                    let others = cluster.others(than: leader)
                    // Unknown targets, and malformed requests.
                    let unknown = try await leader.post(target, ["to": 99])
                    try unknown.error(409, "unknown_peer")
                    try await leader.post(target, ["to": -1]).error(409, "unknown_peer")
                    for body: JSON in [["to": "x"], [], ["to": .number(1.5)], ["to": 1, "reason": 2]] {
                        let answer = try await leader.post(target, body)
                        try answer.error(400, "malformed_request")
                    }
                    // A request to a peer that is not the leader.
                    let details = try await others[0].post(target, ["to": .int(others[1].id)]).error(409, "not_leader")
                    #expect(details["leader_id"]?.int == leader.id)
                    // A transfer to the leader itself succeeds, and it stays the leader.
                    let own = try await leader.post(target, ["to": .int(leader.id)])
                    try #require(own.status == 200, "\(own)")
                    try await load.advances()
                    try #require(try await cluster.leader() === leader)

                    // A transfer to a dead peer fails with a reason, and the group continues.
                    try await others[0].kill()
                    let dead = try await leader.post(target, ["to": .int(others[0].id)], within: Bound.outcome)
                    try dead.error(409, nil)
                    try await load.advances()
                    try await others[0].startAndServe()
                    try await load.advances()
                }
            }
        }
    }
}

extension Chain {
    /// Runs `body` on a copy of this chain, and returns its result.
    func growing<Result>(_ body: (inout Chain) throws -> Result) rethrows -> Result {
        var chain = self
        return try body(&chain)
    }
}
