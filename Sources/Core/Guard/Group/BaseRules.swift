// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

// May a region begin to produce, and from which block, its base? Every way to begin asks `Replica.verdict(on:)`. A base that is
// too low makes the region sign published heights again, and a start beside another signer makes both sign the same slots.
//
// The ways differ only in what the operator vouches for: `StartMode.rules` leaves out the rules that this replaces.

/// How a region comes to produce. The chain simulator's `StartTable` has the outcome of each.
package enum StartMode: Hashable, CaseIterable, Sendable {
    /// From the last block of the region that the switch has stopped.
    case plannedSwitch
    /// From its own last block, after a switch has stopped it.
    case rollback
    /// From a block that a call of the API names.
    case namedBase
    /// From the end of the chain as its nodeos or the logs show it: `prodha activate`, edited files, or a new group.
    case byHand
    /// The same, but the operator orphans the blocks of other regions: a forced switch, or the API's `force`.
    case forced
    /// From its own last block, and the operator orphans all that another region has made since.
    case ownBranch
    /// An active region was absent, and the operator answers in place of the other regions.
    case confirmation
    /// One peer continues without a quorum. An activation follows.
    case survival
    /// An active group has its quorum again, and no operator is involved.
    case groupReturn

    fileprivate var rules: [BaseRule] {
        switch self {
        case .plannedSwitch: [.ownBlocks, .provisionalBlock, .localNodeos, .lateBlock, .blocksBeyondSwitch]
        case .rollback: [.laterBlocks, .blocksFromElsewhere]
        case .namedBase:
            [
                .ownBlocks, .provisionalBlock, .localNodeos, .otherRegions, .laterBlocks, .blocksFromElsewhere,
                .chainIsSeen, .outsideHead, .outsideAnswer,
            ]
        case .byHand:
            [.ownBlocks, .otherRegions, .laterBlocks, .blocksAmongOthers, .chainIsSeen, .outsideHead, .outsideAnswer]
        case .forced: [.ownBlocks, .lostRegionsBlocks]
        case .ownBranch: [.blocksAmongOthers]
        case .confirmation: [.blocksFromElsewhere, .chainIsSeen, .outsideAnswer]
        case .survival: [.lastBlockIsKept, .blocksBesideSurvivor, .chainIsSeen, .outsideAnswer]
        case .groupReturn: [.lastTurnIsSeen, .laterBlocks, .outsideHead, .outsideAnswer]
        }
    }

    /// The region finds its base itself, so it can take its provisional block instead of refusing.
    var choosesBase: Bool { self == .byHand || self == .forced }
}

/// What the operator vouches for, in place of evidence.
package struct OperatorWord: Hashable, Sendable {
    package static let none: OperatorWord = OperatorWord()

    package var otherSigner: OtherSigner
    /// Blocks that only outside nodes have, or may have, are given up.
    package var acceptsLoss: Bool

    package init(_ otherSigner: OtherSigner = .unknown, acceptsLoss: Bool = false) {
        (self.otherSigner, self.acceptsLoss) = (otherSigner, acceptsLoss)
    }
}

/// What the operator says about a nodeos outside the group that has the producer's key.
package enum OtherSigner: Hashable, Sendable {
    case unknown
    /// It has stopped since its last blocks arrived.
    case stopped
    /// The command has seen its process end, so many milliseconds ago.
    case ended(agoMS: Double)
    /// It has stolen the key, and will not stop. The group signs beside it for `theftMS`.
    case thief

    /// A day: time to change the key. A word that never ended would leave the group without protection for good.
    static let theftMS: Int64 = 86_400_000

    var hasEnded: Bool { if case .ended = self { true } else { false } }

    /// An older block does not count. Somebody may have started an ended nodeos again while the command waited.
    var stoppedForMS: Double {
        switch self {
        case .unknown: .infinity
        case .stopped: ArrivedBlock.leadMS
        case .thief: -.infinity
        case .ended(let agoMS): max(ArrivedBlock.leadMS, agoMS - 2 * ArrivedBlock.leadMS)
        }
    }
}

private enum BaseRule {
    /// The base keeps the blocks that this region has committed.
    case ownBlocks
    /// It leaves no room for a rival of the provisional block.
    case provisionalBlock
    /// The leader's nodeos can make the block after it.
    case localNodeos
    /// It does not turn a late block into a committed one unasked.
    case lateBlock
    /// It keeps the blocks that other regions have committed.
    case otherRegions
    /// No node is known to have later blocks of a sole producer.
    case laterBlocks
    /// No blocks of the producer arrive from elsewhere.
    case blocksFromElsewhere
    /// The same, only among other producers. A sole producer's search has waited for the heads to rest, which proves more.
    /// With `--own-branch`, a sole producer gives up the other signer's branch, and finality may allow no other way.
    case blocksAmongOthers
    /// The same, except for the last blocks of the region that the switch has stopped, whose report may not say so yet.
    case blocksBeyondSwitch
    /// The same, and no head rises beside a peer that is cut off. A standby's survivor stays standby, so it is exempt.
    case blocksBesideSurvivor
    /// A region that is given up makes no blocks, and its last ones are not on their way.
    case lostRegionsBlocks
    /// nodeos's chain has come to the last turn that the producer had among the others, and so would show such blocks.
    case lastTurnIsSeen
    /// The same, and no listed node is far ahead of nodeos.
    case chainIsSeen
    /// No known outside node has named a higher head of a sole producer's chain.
    case outsideHead
    /// One of them has just answered, so it would have named such a head.
    case outsideAnswer
    /// nodeos has the base or a later block, because a survivor's log keeps no earlier one to give it.
    case lastBlockIsKept
}

/// A block from which a region might continue.
package struct BaseCandidate {
    package var id: BlockID
    /// Known only of a named base.
    package var previous: BlockID?
    /// Another producer made the block, or it came from outside.
    package var isFromOutside: Bool
    /// No further block has arrived for some slots.
    package var isAtRest: Bool

    package init(_ id: BlockID, previous: BlockID? = nil, isFromOutside: Bool = false, isAtRest: Bool = true) {
        (self.id, self.previous, self.isFromOutside, self.isAtRest) = (id, previous, isFromOutside, isAtRest)
    }
}

/// What a peer's guard knows of the chain's end.
package struct ChainEvidence {
    /// The local nodeos's head.
    package var head: BlockID?
    /// Its latest heads and irreversible blocks.
    package var recentBlocks: [BlockID]
    package var isAmongOthers: Bool
    /// A sign that a sole producer's chain has continued above a height.
    package var laterBlocks: (_ above: UInt32) -> BaseObjection?
    /// See `NodeosGuard.arrivingBlock`.
    package var arrivingBlock: (OtherSigner) -> UInt32? = { _ in nil }
    /// See `NodeosGuard.risingHeight`.
    package var risingHeight: () -> UInt32? = { nil }
    /// See `NodeosGuard.objectionToForce`.
    package var objectionToForce: (OtherSigner) -> BaseObjection? = { _ in nil }
    /// Why nodeos might not have got the producer's last turn among the others.
    package var blindness: () -> BaseObjection? = { nil }
    /// A listed node that is far ahead of nodeos on such a chain.
    package var headAmongOthers: () -> AnnouncedHead? = { nil }
    /// See `OutsideNodes`.
    package var outsideHead: (_ above: UInt32) -> AnnouncedHead? = { _ in nil }
    package var silentOutsideNodes: (OtherSigner) -> [String]? = { _ in nil }
    package var doesNodeosAnswer = true
    /// Another region has just reported that it is active.
    package var isOtherRegionActive = false

    package init(
        head: BlockID?, recentBlocks: [BlockID], isAmongOthers: Bool,
        laterBlocks: @escaping (_ above: UInt32) -> BaseObjection?
    ) {
        (self.head, self.recentBlocks) = (head, recentBlocks)
        (self.isAmongOthers, self.laterBlocks) = (isAmongOthers, laterBlocks)
    }
}

package enum BaseVerdict: Hashable {
    case accepted
    /// The region may start, but from its provisional block.
    case provisional(Head)
    /// Ask again later.
    case notYet
    case refused(BaseObjection)

    package var objection: BaseObjection? { if case .refused(let objection) = self { objection } else { nil } }
}

package enum BaseObjection: Hashable {
    /// The start would orphan this committed block of the region.
    case discardsOwnBlock(BlockID)
    /// The same for a block of another region.
    case discardsOtherRegionsBlock(BlockID)
    /// That region was active later and ended at this block, so the region's own last blocks are not on the chain.
    case overtaken(by: String, at: BlockID)
    /// The log's block of this height may have been published, and the base neither has it nor leads to it.
    case rivalsProvisionalBlock(height: UInt32)
    /// Any base would make the late block a committed one, and a switch has not asked whether the chain has it.
    case hasLateBlock
    case nodeosLacksBase
    case chainIsLonger(AnnouncedHead)
    /// A nodeos of the group has later blocks.
    case nodeosIsAhead(AnnouncedHead)
    /// nodeos has accepted the producer's block of this height from elsewhere, and such blocks have not stopped.
    case blocksArrive(height: UInt32)
    /// nodeos is at this height, and still gets blocks from before the loss of their region.
    case oldBlocksArrive(height: UInt32)
    /// nodeos's chain ends at this height, before the producer's last turn.
    case lacksLastTurn(height: UInt32)
    /// None of these known outside nodes has answered.
    case outsideIsSilent([String])
    /// See `RisingHead`.
    case headRises(height: UInt32)
    case nodeosIsSilent
    /// See `LastTurnSearch`.
    case readsLastTurn

    /// Another nodeos still seems to sign the producer's blocks.
    package var isOfOtherSigner: Bool {
        switch self {
        case .blocksArrive, .headRises: true
        default: false
        }
    }
}

extension Replica {
    /// - Parameters:
    ///   - chain: nil without a nodeos.
    ///   - wallClock: in milliseconds since 1970.
    package func verdict(
        on base: BaseCandidate, for mode: StartMode, word: OperatorWord = .none, chain: ChainEvidence?,
        wallClock: Int64
    ) -> BaseVerdict {
        let choice = mode.choosesBase ? choiceBesideProvisionalBlock(base, wallClock: wallClock) : .accepted
        var base = base
        switch choice {
        case .accepted: break
        case .provisional(let head): base.id = head.block.id
        case .notYet, .refused: return choice
        }
        for rule in mode.rules {
            if let objection = objection(by: rule, to: base, mode, word, chain) { return .refused(objection) }
        }
        return choice
    }

    /// The same for a start from the log's own head.
    package func objection(toContinuing mode: StartMode, word: OperatorWord = .none, chain: ChainEvidence?)
        -> BaseObjection?
    {
        let base = BaseCandidate(state.head?.block.id ?? .zero)
        return verdict(on: base, for: mode, word: word, chain: chain, wallClock: .max).objection
    }

    private func objection(
        by rule: BaseRule, to base: BaseCandidate, _ mode: StartMode, _ word: OperatorWord,
        _ chain: ChainEvidence?
    ) -> BaseObjection? {
        let otherSigner: OtherSigner = word.otherSigner
        var arriving: UInt32? { chain?.arrivingBlock(otherSigner) }
        switch rule {
        case .ownBlocks:
            // Rule "own blocks": the base is the region's last committed block, or a higher one. Force lifts this only
            // if another region has taken over, or if another block of that height has come from outside. Say the group
            // has committed and published 101b, while the leader's nodeos still has 101a, which it signed in an earlier
            // term. A forced start at that nodeos's head would orphan 101b for a block that nobody else has. A base is
            // also refused while a block's commit is pending (`Replica.proposeChange`). A planned switch has the one
            // exception below.
            guard let own = state.head?.block.id, base.discards(own) else { return nil }
            let isReplaced = wasOvertaken || base.isFromOutside && base.id.blockNumber == own.blockNumber
            if mode == .forced, isReplaced { return nil }
            // A failback among other producers. Say this region's block 57 was lost, and west has had no turn since it started
            // at 55. The chain is at 300, so the next block is far above both.
            let hasChainPassed = chain.map { $0.isAmongOthers && $0.head?.blockNumber ?? 0 > own.blockNumber } ?? false
            return mode == .plannedSwitch && wasOvertaken && hasChainPassed ? nil : .discardsOwnBlock(own)
        case .provisionalBlock:
            guard let last = state.provisional?.block, base.discards(last.id) else { return nil }
            return .rivalsProvisionalBlock(height: last.number)
        case .localNodeos:
            guard let chain, !chain.recentBlocks.contains(base.id) else { return nil }
            return mode == .plannedSwitch && chain.canContinue(from: base) ? nil : .nodeosLacksBase
        case .lateBlock: return state.hasLateBlock ? .hasLateBlock : nil
        case .otherRegions: return objectionOfOtherRegions(to: base)
        case .laterBlocks:
            let objection: BaseObjection? = chain?.laterBlocks(base.id.blockNumber)
            if case .chainIsLonger = objection, word.acceptsLoss { return nil }
            return objection
        case .outsideHead:
            return word.acceptsLoss ? nil : chain?.outsideHead(base.id.blockNumber).map(BaseObjection.chainIsLonger)
        case .outsideAnswer:
            // An unconfirmed region needs the confirmation first, and its return check asks afterwards.
            if mode == .confirmation, isRegionUnconfirmed { return nil }
            // A standby's survivor stays standby.
            guard !word.acceptsLoss, mode != .survival || state.region.activity == .active else { return nil }
            return chain?.silentOutsideNodes(otherSigner).map(BaseObjection.outsideIsSilent)
        case .lostRegionsBlocks: return chain?.objectionToForce(otherSigner)
        case .blocksFromElsewhere: return arriving.map(BaseObjection.blocksArrive)
        case .blocksAmongOthers: return chain?.isAmongOthers == true ? arriving.map(BaseObjection.blocksArrive) : nil
        case .blocksBeyondSwitch:
            guard let arriving, arriving > base.id.blockNumber + BlocksFromElsewhere.slotsInFlight else { return nil }
            return .blocksArrive(height: arriving)
        case .blocksBesideSurvivor:
            guard let chain, state.region.activity == .active || !chain.isOtherRegionActive else { return nil }
            let rising = otherSigner == .unknown ? chain.risingHeight() : nil
            return arriving.map(BaseObjection.blocksArrive) ?? rising.map(BaseObjection.headRises)
        case .lastTurnIsSeen: return chain?.blindness()
        case .chainIsSeen:
            guard let chain, otherSigner == .unknown else { return nil }
            let head: AnnouncedHead? = word.acceptsLoss ? nil : chain.headAmongOthers()
            return chain.blindness() ?? head.map(BaseObjection.chainIsLonger)
        case .lastBlockIsKept:
            guard let chain, state.head != nil else { return nil }
            let lacksBase = chain.head.map { BaseCandidate($0).discards(base.id) } ?? true
            return lacksBase || !chain.doesNodeosAnswer ? .nodeosLacksBase : nil
        }
    }

    /// Rule "no rival": the base never leaves room for a rival of the provisional block. A region that finds its base
    /// itself chooses so that the next block has neither the height nor the slot of the provisional one. A named base,
    /// or that of a planned switch, is refused instead (`BaseRule.provisionalBlock`).
    ///
    /// Say survivor 3 has the provisional block 41, and its nodeos is at 40. The lost leader may have published 41 to a
    /// node that is out of reach, so a start at 40 could sign a rival. The survivor starts from its block 41 instead.
    private func choiceBesideProvisionalBlock(_ end: BaseCandidate, wallClock: Int64) -> BaseVerdict {
        // The chain of a region that took over has decided about the block.
        guard let provisional = state.provisional, !wasOvertaken else { return .accepted }
        let block = provisional.block
        // nodeos takes the first slot after both its head and its clock (`calculate_pending_block_time`).
        let chainEnd: BaseVerdict = wallClock >= block.slot.unixMilliseconds ? .accepted : .notYet
        if end.id.blockNumber > block.number { return chainEnd }
        // Blocks that have replaced it may be on their way.
        guard end.isAtRest else { return .notYet }
        if end.id == block.id || end.id == block.previous { return .provisional(provisional) }
        // Any other block of that height may be one that this machine signed and then orphaned.
        let isReplaced = end.id.blockNumber == block.number && end.isFromOutside
        return isReplaced ? chainEnd : .refused(.rivalsProvisionalBlock(height: block.number))
    }

    /// Rule "other regions": the base is as high as the last block of every other region, whatever that region's epoch,
    /// unless a forced switch to this one has orphaned that block (`RegionWatch.bindingHead`). A region that has begun
    /// at this one's last block or later may have been rebuilt, and binds even then. A take-over that the log has
    /// recorded counts, too.
    ///
    /// Say east has stopped after block 80, and west's nodeos have only got to 78. If an operator activated west there,
    /// it would sign 79 and 80 again.
    private func objectionOfOtherRegions(to base: BaseCandidate) -> BaseObjection? {
        if let higher = regions.head(above: base.id.blockNumber, state) { return .discardsOtherRegionsBlock(higher) }
        let start: BlockID?
        switch regions.continuation(of: state) {
        case .overtaken(let region, let last):
            return base.id == state.head?.block.id ? .overtaken(by: region, at: last) : nil
        case .ownHead: start = nil
        case .block(let last): start = last
        }
        // A third region may have a higher block than the one that was active last.
        let height = (start ?? state.lastBlock?.block.id)?.blockNumber
        guard let last = height.flatMap({ regions.head(above: $0, state) }) ?? start else { return nil }
        return base.discards(last) ? .discardsOtherRegionsBlock(last) : nil
    }
}

extension BaseCandidate {
    fileprivate func discards(_ block: BlockID) -> Bool { id != block && id.blockNumber <= block.blockNumber }
}

extension ChainEvidence {
    /// Whether nodeos can make the block after the old region's last one, although it has not shown that block lately.
    ///
    /// With its parent, nodeos gets the block from the log. Among other producers it needs only a head that is as high, as in
    /// `NodeosStanding`: the old region's block 57 may be minutes old while the chain is at 300, and the chain may have dropped it.
    fileprivate func canContinue(from base: BaseCandidate) -> Bool {
        guard let head else { return false }
        return head == base.previous || isAmongOthers && head.blockNumber >= base.id.blockNumber
    }
}

extension NodeosGuard {
    package func chainEvidence(_ facts: Facts) -> ChainEvidence {
        let now = facts.now
        var chain = ChainEvidence(
            head: status.head, recentBlocks: recentBlocks.latestFirst, isAmongOthers: isAmongOthers
        ) {
            height in
            // Among other producers, the chain grows without the group, and a height says nothing about its blocks.
            guard !showsOtherProducers(facts) else { return nil }
            if let head = headInGroup(above: height, at: now) { return .nodeosIsAhead(head) }
            return announcedHead(above: height, at: now).map { .chainIsLonger($0) }
        }
        chain.arrivingBlock = { arrivingBlock(from: $0, facts) }
        chain.risingHeight = { risingHeight(facts) }
        chain.isOtherRegionActive = facts.replica.regions.isAnyActive(at: now)
        chain.objectionToForce = { objectionToForce(from: $0, facts) }
        chain.blindness = { blindness(facts) }
        chain.headAmongOthers = {
            announcedHeads(at: now).max().flatMap {
                isAmongOthers && isAhead($0, of: status.head?.blockNumber ?? 0) ? $0 : nil
            }
        }
        chain.outsideHead = { outsideHead(above: $0, facts) }
        chain.silentOutsideNodes = { silentOutsideNodes(after: $0, facts) }
        chain.doesNodeosAnswer = status.isReachable
        return chain
    }

    /// Rule "last turn": among other producers, a region begins only when nodeos's chain has come to the last turn of the producer
    /// that has ended, unless the group has made that turn, or the operator's word covers it.
    ///
    /// Say east returns at block 50, and its relay has no uplink, while west makes each turn. No block of west arrives, and east
    /// would sign the same slots on top of block 50. The relay would publish them when its uplink is back.
    private func blindness(_ facts: Facts) -> BaseObjection? {
        guard status.isReachable, let schedule = turns.schedule else {
            return producers == .all ? nil : .nodeosIsSilent
        }
        guard isAmongOthers else { return nil }
        if case .searching = lastTurnSearch { return .readsLastTurn }
        let turn: UInt32 = ProducerSchedule.turn
        guard let clock = BlockTimestamp(containingUnixMilliseconds: facts.wallClock), clock.slot >= turn,
            let last = schedule.earliest(
                ofLast: 1, slotsOf: producers.contains, upTo: BlockTimestamp(slot: clock.slot / turn * turn - 1))
        else { return nil }
        let seen: [BlockTimestamp?] = [status.headTime, facts.state.lastBlock?.block.slot, elsewhere.excusedUpTo]
        let isSeen: Bool = seen.contains { $0?.slot ?? 0 >= last.slot / turn * turn }
        return isSeen ? nil : .lacksLastTurn(height: status.head?.blockNumber ?? 0)
    }
}
