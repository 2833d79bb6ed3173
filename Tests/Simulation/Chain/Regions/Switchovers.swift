// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Operations
import Raft
import ReplicatedState
import Simulation

// The episodes in which both regions are healthy: switchovers and drills.

extension TwoRegionRun {
    func play(_ switchover: TwoRegionPlan.Switchover) {
        if switchover.droppedBlocks > 0 { dropLastBlocks(before: switchover) }
        switchOver(.planned, isImmediate: switchover.isImmediate)
        guard switchover.isDrill else { return }
        if !switchover.isImmediate, !chain.isSole { watchNextTurn(within: Self.longestWaitForTurn) }
        expectHealth()
        switchOver(.drill, isImmediate: switchover.isImmediate)
        script.then { [self] in checkers.count("drills") }
    }

    /// The next producer gets the end of the own turn only when its own branch is the better one.
    private func dropLastBlocks(before switchover: TwoRegionPlan.Switchover) {
        let turn = nextOwnTurn
        let start = turn.start + plan.chain.signingTime(ofBlock: Turn.slots - switchover.droppedBlocks)
        let end = turn.end + milliseconds(500) * Time(switchover.droppedBlocks + 2)
        script.sleep(until: start - milliseconds(200))
        script.then { [self] in
            let standby = switchover.doesStandbyMissThem ? active.other.machines.map(\.nodeos) : []
            for nodeos in standby + [chain.network] { nodeos.missesOwnBlocksUntil = end }
            demand.excuse(switchover.droppedBlocks, during: now..<turn.end, for: "late blocks")
        }
        script.sleep(until: end + random.milliseconds(0...8000))
        expectHealth()
    }

    /// A planned switch to the standby region. Both regions must be healthy.
    func switchOver(_ purpose: FailoverRequest.Purpose, isImmediate: Bool) {
        script.then { [self] in
            let start = now
            countSwitchover()
            command(
                FailoverRequest(purpose, region: active.other.name, isNow: isImmediate), to: active.other,
                checker: "a switchover succeeds")
            script.then { [self] in
                // Only a switch that interrupts a turn may cost a slot.
                demand.excuse(chain.isSole || isImmediate ? 1 : 0, during: start..<now, for: "a switchover")
            }
            expectProduction()
        }
    }

    private func countSwitchover() {
        checkers.count("switchovers")
        guard !chain.isSole, let head = active.leader?.replica.state.head, let last = chain.block(head.block.id) else {
            return
        }
        if !chain.network.head.descends(from: last) { checkers.count("switchovers after a dropped block") }
        if now - last.slot.time > TwoRegionPlan.returnGate { checkers.count("switchovers long after the own turn") }
        if plan.chain.producer(in: Turn(containing: BlockTimestamp(at: now).next)) == ChainPlan.ownProducer {
            checkers.count("switchovers in the own turn")
        }
    }
}
