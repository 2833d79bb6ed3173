// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Compares the irreversible blocks of a standby's nodeos with the chain of the active region, by their ids.
///
/// Rule "ids, not heights": a standby's nodeos has diverged if the active region has another block at a height that is irreversible
/// for it. Say west is cut off after block 20 and is forced, while north's nodeos follow east up to block 160. North's log has
/// neither branch, and its nodeos are higher than west's 40. Judged by that height, north would be ready, and a forced switch to
/// it would discard all of west's blocks.
///
/// Only a sole producer is compared. Among other producers, the active region's log can have blocks that the chain has dropped.
package struct BranchComparison {
    /// Which block a region has at a height. The answer counts only from a peer that is up to date in this activation.
    package struct Question: Hashable, Sendable {
        package let region: String
        package let activatedEpoch: Epoch
        package let height: UInt32
    }

    fileprivate struct Inquiry {
        let question: Question
        /// nodeos's last irreversible block when the inquiry began.
        let irreversible: BlockID
        /// Both branches have the blocks up to this height.
        let shared: UInt32
        /// The divergence is known, and only its first block is looked for.
        let isBisecting: Bool
        var own: BlockID?
        var theirs: BlockID?
    }

    /// The region that was activated last. A later activation may continue the other branch, so it voids all results.
    fileprivate var authority: (region: String, activatedEpoch: Epoch)?
    /// The lowest block that is known to be on the other branch. If a restored nodeos got it, it would follow that branch again.
    fileprivate(set) var firstOrphan: BlockID?
    /// nodeos's last irreversible block, when it was found to be on the other branch.
    fileprivate var orphanedEnd: BlockID?
    fileprivate var lastMatch: BlockID?
    fileprivate var lastIrreversible: BlockID?
    fileprivate var inquiry: Inquiry?
    fileprivate var backOff = RetryPause(first: .seconds(1), longest: .seconds(16))
    fileprivate var nextTry: Instant?

    /// nodeos has a block that this region has made itself. Both branches may have the earlier ones.
    fileprivate func hasMatched(_ region: RegionReport) -> Bool {
        authority?.activatedEpoch == region.activatedEpoch
            && lastMatch?.blockNumber ?? 0 > region.inherited?.blockNumber ?? 0
    }

    /// It may come back with other data.
    mutating func nodeosEnded() { (lastMatch, inquiry) = (nil, inquiry?.isBisecting == true ? inquiry : nil) }
}

extension NodeosGuard {
    /// The region whose chain contradicts what is irreversible for nodeos. This outlasts the loss of that region.
    func contradictingRegion(_ facts: Facts) -> String? {
        guard let end = comparison.orphanedEnd, facts.state.region.activity != .active, recentBlocks.contains(end),
            status.irreversible?.blockNumber ?? 0 >= end.blockNumber
        else { return nil }
        return comparison.authority?.region
    }

    /// Rule "compared before read": a sole producer's standby serves no chain read from a nodeos that has not been found on the
    /// branch of the region that was activated last. A block's arrival from outside does not show that. Say west is forced from block
    /// 20, while north's nodeos have followed east up to 160. Those blocks came from outside, and north's log knows of no loss, so
    /// north would confirm payments that the chain lacks.
    func isOnBranchOfActiveRegion(_ facts: Facts) -> Bool {
        guard facts.state.region.activity != .active, !isAmongOthers else { return true }
        let regions: RegionWatch = facts.replica.regions
        guard let latest = regions.activated(after: facts.state) else {
            return regions.others.allSatisfy { regions.heard[$0] != nil }
        }
        guard !isOrphaned(facts) else { return false }
        // After a planned switch from this region, its own last block serves, so that reads need not wait for a report.
        let isContinued: Bool = facts.state.region.superseded == nil && latest.inherited == facts.state.head?.block.id
        return comparison.hasMatched(latest)
            || blocksUpToHead.contains { $0 == latest.head || isContinued && $0 == latest.inherited }
    }

    /// Call this once a second.
    mutating func compareBranch(_ facts: Facts) {
        guard facts.state.region.activity != .active, !isAmongOthers,
            let latest = facts.replica.regions.activated(after: facts.state)
        else {
            comparison = BranchComparison()
            return
        }
        if comparison.authority?.activatedEpoch != latest.activatedEpoch {
            comparison = BranchComparison()
            comparison.authority = (latest.name, latest.activatedEpoch)
        }
        // A plain nodeos may have replaced the last block of a region that has stopped, and so may a region that is not heard.
        guard facts.replica.regions.saysItIsActive(latest.name, at: facts.now), let head = latest.head,
            status.isReachable, turns.active != nil,
            facts.replica.regions.heard[latest.name]?.chainID ?? status.chainID == status.chainID,
            let irreversible = status.irreversible
        else { return }
        let isAtRest = exchange(&comparison.lastIrreversible, with: irreversible) == irreversible
        guard !blocksUpToHead.contains(head) else {
            (comparison.orphanedEnd, comparison.inquiry, comparison.lastMatch) = (nil, nil, head)
            return
        }
        let isDue = comparison.nextTry.map { facts.now >= $0 } ?? true
        if let open = comparison.inquiry, open.isBisecting {
            if isDue { begin(open, at: facts.now) }
            return
        }
        // A nodeos that catches up will come to that head, so the region is asked only for the match that chain reads wait for.
        let inherited = latest.inherited?.blockNumber ?? 0
        let awaitsMatch: Bool =
            irreversible.blockNumber > inherited && comparison.orphanedEnd == nil && !comparison.hasMatched(latest)
        let isLower = irreversible.blockNumber < head.blockNumber
        let known = isLower ? irreversible : head
        guard !isLower || isAtRest || awaitsMatch, irreversible != comparison.orphanedEnd,
            known != comparison.lastMatch, isDue
        else { return }
        // A region that has taken a switch back has inherited its own blocks, so the fork can be lower.
        let question = BranchComparison.Question(
            region: latest.name, activatedEpoch: latest.activatedEpoch, height: known.blockNumber)
        begin(
            .init(
                question: question, irreversible: irreversible, shared: inherited < known.blockNumber ? inherited : 0,
                isBisecting: false, own: known.blockNumber == irreversible.blockNumber ? irreversible : nil,
                theirs: isLower ? nil : head), at: facts.now)
    }

    private mutating func begin(_ inquiry: BranchComparison.Inquiry, at now: Instant) {
        (comparison.inquiry, comparison.nextTry) = (inquiry, now + comparison.backOff.next())
        let height = inquiry.question.height
        if inquiry.own == nil { actions.append(.call(.comparison(height: height), .blockID(height))) }
        if inquiry.theirs == nil { actions.append(.askRegion(inquiry.question)) }
        concludeInquiry(at: now)
    }

    /// An inquiry that lacks an answer is repeated after a back-off.
    mutating func nodeosHas(_ result: Result<NodeosAnswer, NodeosFailure>, at height: UInt32, _ facts: Facts) {
        guard case .success(.blockID(let id?)) = result, comparison.inquiry?.question.height == height else { return }
        comparison.inquiry?.own = id
        concludeInquiry(at: facts.now)
    }

    mutating func regionHas(_ id: BlockID, answering question: BranchComparison.Question, _ facts: Facts) {
        guard comparison.inquiry?.question == question else { return }
        comparison.inquiry?.theirs = id
        concludeInquiry(at: facts.now)
    }

    private mutating func concludeInquiry(at now: Instant) {
        guard let inquiry = comparison.inquiry, let own = inquiry.own, let theirs = inquiry.theirs else { return }
        (comparison.inquiry, comparison.nextTry) = (nil, nil)
        comparison.backOff.reset()
        if !inquiry.isBisecting {
            guard own != theirs else {
                (comparison.orphanedEnd, comparison.lastMatch) = (nil, own)
                return
            }
            (comparison.orphanedEnd, comparison.lastMatch) = (inquiry.irreversible, nil)
            guard comparison.firstOrphan == nil else { return }
        }
        if own != theirs { comparison.firstOrphan = own }
        let shared = own == theirs ? own.blockNumber : inquiry.shared
        guard let orphan = comparison.firstOrphan?.blockNumber, shared < orphan, orphan - shared > 1 else { return }
        let question = BranchComparison.Question(
            region: inquiry.question.region, activatedEpoch: inquiry.question.activatedEpoch,
            height: shared + (orphan - shared) / 2)
        begin(.init(question: question, irreversible: inquiry.irreversible, shared: shared, isBisecting: true), at: now)
    }
}
