// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import ReplicaFixtures

/// Peer 2 has no nodeos.
@Suite struct WitnessTests {
    private let witness = PeerID(2)

    /// Only the leader and the witness have the last block, and the leader dies. The third peer lacks the block, but
    /// must become the leader.
    @Test func aWitnessLeadsUntilAnotherPeerHasTheLastBlock() throws {
        let trio = try Trio.serving(witnesses: [witness])
        let block = try trio.loseLeader(withBlockUnknownTo: 1)
        let start = trio.now
        var hasWitnessLed = false
        while trio.replicas[1].raft.role != .leader, trio.now - start < .seconds(120) {
            trio.now = trio.now + .milliseconds(100)
            for id in 1...2 { trio.step(id, .tick) }
            trio.deliver {
                if trio.replicas[2].raft.role == .leader {
                    hasWitnessLed = true
                    #expect(trio.obstacle(2) == .witness)
                }
                return false
            }
        }
        #expect(hasWitnessLed && trio.replicas[1].raft.role == .leader)
        // The limit allows two election timeouts. With the timeouts of low priority it would take four more.
        #expect(trio.now - start < .seconds(12), "\(trio.now - start)")
        trio.lead(for: .milliseconds(1500))
        #expect(trio.replicas[1].state.head?.block == block)
        #expect(trio.obstacle(1) == nil)
    }

    @Test func aWitnessIsNeverChosenAsSuccessor() throws {
        let trio = try Trio.serving(witnesses: [witness])
        trio.step(0, .transfer(to: witness))
        #expect(trio.transfers.last?.2 == .targetIsWitness)
        trio.step(2, .requestLeadership)
        trio.deliver()
        #expect(trio.replicas[0].raft.role == .leader && trio.replicas[0].raft.transfer == nil)
        trio.shutDown(0)
        trio.deliver()
        #expect(trio.replicas[1].raft.role == .leader)
    }

    /// Production goes on while there is a nodeos.
    @Test func aWitnessHandsOverToAPeerInMaintenanceIfThereIsNoOther() throws {
        let trio = try Trio.serving(witnesses: [witness])
        _ = trio.answer(to: .record(.maintenance(PeerID(1), isOn: true, Self.act)), at: 0)
        trio.lead(for: .milliseconds(300))
        trio.cut = [0]
        // Only its election timer expires, so it is elected.
        while trio.replicas[1].raft.role != .leader, trio.now.nanoseconds < 200_000_000_000 {
            trio.now = trio.now + .milliseconds(500)
            trio.step(2, .tick)
            trio.deliver()
        }
        trio.lead(for: .milliseconds(1500))
        #expect(trio.replicas[1].isInMaintenance(PeerID(1)) && trio.obstacle(1) == nil)
    }

    private static let act = OperatorAct(operation: "x", who: "alice", from: "", reason: "", at: 0)
}
