// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// When nodeos last advanced to a block that was already old.
struct LateHeads {
    /// A block that is older when it becomes the head has come over a lagging path.
    private static let lateMS: Int64 = 1500

    private var height: UInt32?
    private var lateAt: Instant?

    mutating func note(_ head: BlockID, ageMS: Int64, at now: Instant) {
        guard let known = exchange(&height, with: head.blockNumber), head.blockNumber > known else { return }
        lateAt = ageMS > Self.lateMS ? now : nil
    }

    /// - Parameter goal: the last block that the lost region has reported. It may have made two or three more.
    func areArriving(below goal: UInt32?, at now: Instant) -> Bool {
        let gap: Duration = height ?? 0 < goal ?? 0 ? BootstrapProgress.fetchTime : BootstrapProgress.longestGap
        return lateAt.map { now - $0 < gap } ?? false
    }
}

extension NodeosGuard {
    /// A region can have lived for so long after the last poll that it answered: until the next one has reached it.
    private static let pollMS: Double = 1500

    /// What this peer's nodeos shows of the region that a force would give up. Nil unless this region is standby beside one that
    /// may be active, and the producer has slots.
    ///
    /// Rule "force waits": a force is refused while that region makes blocks, and waits while its earlier ones still arrive.
    ///
    /// Say a firewall blocks only the API port. East is silent, but west's nodeos accept its blocks 51, 52 and 53. A force would
    /// make both regions sign block 54, and neither would hear of the other. Or say east dies at block 103, while west's only relay
    /// is 20 s behind and brings block 84. A force would sign 19 heights again that will be there within seconds.
    package func lostRegionsBlocks(from signer: OtherSigner = .unknown, _ facts: Facts) -> ArrivalVerdict? {
        let regions: RegionWatch = facts.replica.regions
        guard facts.followsOtherRegion, let (last, due) = arrivals(facts) else { return nil }
        // The blocks are taken for those of the region that was activated last.
        let lost: RegionWatch.Heard? = regions.heard.values.max {
            ($0.report.activatedEpoch, $0.report.name) < ($1.report.activatedEpoch, $1.report.name)
        }
        let unheard: Milliseconds = Milliseconds(facts.now - (lost?.currentAt ?? startedAt))
        let silentMS: Double = unheard.value - Self.pollMS
        let afterContactMS: Double = min(silentMS - ArrivedBlock.leadMS, signer.stoppedForMS)
        // As in `arrivingBlock`, only the chain shows that a signer among other producers has stopped.
        if isAmongOthers, let block = elsewhere.latest?.block, last?.isYounger(thanMS: afterContactMS) == true,
            !hasChainPassedTurn(after: block)
        {
            return .continues
        }
        // A producer that still answers can leave a gap of a second, at the end of a turn or at a change of leader.
        if !isAmongOthers, signer == .unknown, silentMS < 0, last?.isOfLastSlots(dueAgeMS: due) == true,
            last?.isYounger(thanMS: due.value) == true
        {
            return .unsettled
        }
        let verdict = ArrivalVerdict(last, dueAgeMS: due, unheardMS: unheard, silentMS: afterContactMS)
        guard verdict != .continues,
            elsewhere.lateHeads.areArriving(below: lost?.report.head?.blockNumber, at: facts.now),
            let slot = status.headTime,
            Double(facts.wallClock - slot.unixMilliseconds) > silentMS
        else { return verdict }
        return .lagging
    }

    /// Why the blocks that arrive stand against a force.
    func objectionToForce(from signer: OtherSigner, _ facts: Facts) -> BaseObjection? {
        guard facts.state.region.activity != .active else { return nil }
        let verdict: ArrivalVerdict? = lostRegionsBlocks(from: signer, facts)
        if verdict == .lagging { return .oldBlocksArrive(height: status.head?.blockNumber ?? 0) }
        // If no other region can be the signer, the operator has given up none that explains the blocks.
        if facts.replica.regions.areAllStopped(at: facts.now) {
            return arrivingBlock(from: signer, facts).map(BaseObjection.blocksArrive)
        }
        guard signer != .thief, [.continues, .unsettled].contains(verdict) else { return nil }
        return elsewhere.latest.map { .blocksArrive(height: $0.block.height) }
    }
}
