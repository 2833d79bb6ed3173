// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA
import Raft
import Testing

@testable import Guard
@testable import Node

@Suite struct NodeosGuardTests {
    @Test func aShortOutageRulesOutASuccessorButIsNoReasonToHandOver() throws {
        let peer = try FakeGuard()
        #expect(peer.couldTakeOver)
        peer.nodeosStatus.condition = .unreachable("no answer in time")
        peer.overdue.start(at: peer.now)
        #expect(peer.isHealthy && !peer.couldTakeOver)
    }

    @Test(arguments: [CanProduceReason.noLeader, .notLeader])
    func aFormerLeaderIsNoSuccessorUntilItsNodeosHasConfirmedThePause(obstacle: CanProduceReason) throws {
        let peer = try FakeGuard()
        (peer.groupObstacle, peer.nodeosStatus.production) = (obstacle, .resumed)
        #expect(!peer.couldTakeOver)
        peer.nodeosStatus.production = .pausing
        #expect(peer.couldTakeOver)
    }

    @Test(arguments: [(12, true), (13, false)] as [(UInt32, Bool)])
    func aNodeosThatLacksMoreThanATurnIsNoSuccessor(missing: UInt32, couldTakeOver: Bool) throws {
        let peer = try FakeGuard()
        peer.nodeosStatus.condition = .behind(by: missing)
        #expect(peer.couldTakeOver == couldTakeOver)
    }

    @Test func aShortOutageBeforeNodeosIsResumedIsAReasonToHandOver() throws {
        let peer = try FakeGuard()
        peer.nodeosStatus.condition = .unreachable("no answer in time")
        #expect(!peer.isHealthy)
    }
}
