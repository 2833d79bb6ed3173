// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Raft
import ReplicatedState
import Vocabulary

// A forced switch, and any start among other producers, begins from the highest block that any usable nodeos of the region has,
// or can fetch. One nodeos is enough, as for a plain backup: the quorum that protects the block is that of the log, in which the
// activation commits it.
//
// Say east is lost after block 20, which has reached only the nodeos of west's peer 5. A start at 19, which a quorum has, would
// sign height 20 again and lose its transactions for nothing. So the leader, peer 4, waits for the block. It may never come: a
// restarted gate cannot prove that the block is public, and withholds it. Then peer 5 gets the lead, and starts there.

/// Since when the leader's nodeos has been unusable, or has lacked a block that another nodeos of the group has.
struct LeadersLag {
    private var first: (block: BlockID, since: Instant)?

    /// - Parameters:
    ///   - block: the best head of the group, unless the leader has it.
    ///   - hasReached: whether the leader has that block by now, or a later one.
    mutating func observe(behind block: BlockID?, hasReached: (BlockID) -> Bool, at now: Instant) {
        if let known = first?.block, block != nil, !hasReached(known) { return }
        first = block.map { ($0, now) }
    }

    /// From then on, nodeos has had the time to catch up by itself.
    var lastsFrom: Instant? { first.map { $0.since + BlockFetch.catchUpTime } }
}

extension NodeosGuard {
    private struct UsableNodeos {
        var peer: PeerID
        var head: BlockID
        var recentBlocks: [BlockID]
    }

    /// The nodeos of the group that answer, and are on the chain as far as the log can tell. The local one comes first.
    private func usableNodeos(_ facts: Facts) -> [UsableNodeos] {
        let chainID = facts.state.chainID ?? status.chainID
        let own = chainHead(facts).flatMap { _ in ownNodeosReport(facts) }.map { (facts.id, $0) }
        let others = peers.sorted { $0.key < $1.key }.compactMap { peer, report in
            report.chain?.head == nil ? nil : report.nodeos.map { (peer, $0) }
        }
        return ([own].compactMap(\.self) + others).compactMap { peer, nodeos in
            guard nodeos.chainID == chainID ?? nodeos.chainID, let head = nodeos.head,
                !endsInOrphanedBlocks(nodeos, facts)
            else { return nil }
            return UsableNodeos(peer: peer, head: head, recentBlocks: nodeos.recentBlocks)
        }
    }

    /// Of two heads of one height, one may be a block that its nodeos signed and then orphaned. So the one wins that
    /// another region has reported as committed, then the one that more nodeos have, and then the first.
    private func bestHead(of all: [UsableNodeos], _ facts: Facts) -> BlockID? {
        let reported = facts.replica.regions.heard.values.compactMap(\.report.head)
        func rank(_ head: BlockID) -> (UInt32, Int, Int) {
            (head.blockNumber, reported.contains(head) ? 1 : 0, all.count { $0.recentBlocks.contains(head) })
        }
        return all.map(\.head).max { rank($0) < rank($1) }
    }

    // MARK: - The search

    mutating func findHighestBlock(on chainID: Checksum256, _ facts: Facts) -> BaseCandidate? {
        guard let head = status.head, observe(Set(usableNodeos(facts).map(\.head) + [head]), facts) else { return nil }
        if baseSearch.isForced, awaitsHeads(facts) { return wait(for: .awaitsReports, facts) }
        // A new group keeps its chain for good, and the leader's nodeos may be the one that lacks its genesis file.
        if facts.state.chainID == nil {
            let majority = (1 + peers.values.count { $0.nodeos != nil }) / 2 + 1
            let needed = head.blockNumber > 1 ? majority : facts.quorum
            guard hasReports(of: otherNodeos(on: chainID).count + 1, needing: needed, facts) else { return nil }
        }
        return awaitsBlocks(beyond: head, facts) ? nil : candidate(head, facts)
    }

    /// Whether a better base than this one may still be had.
    mutating func awaitsBlocks(beyond base: BlockID, _ facts: Facts) -> Bool {
        let usable = usableNodeos(facts)
        let best = bestHead(of: usable, facts) ?? base
        let isOnOrphanedBranch = !usable.isEmpty && !usable.contains { $0.peer == facts.id }
        if isOnOrphanedBranch || !peersWithBetterNodeos(facts).isEmpty {
            baseSearch.wait(for: .leaderLacksBlock(height: best.blockNumber), isLasting: true, at: facts.now)
            return true
        }
        let inGroup = usable.first { $0.head == best && best != base }.map {
            AnnouncedHead(height: best.blockNumber, by: "the nodeos of peer \($0.peer)")
        }
        // In a forced switch among other producers, too, the missing blocks may be the lost region's: west would continue east's
        // turn at block 56, which the node that has announced 57 already has.
        let announced = announcedHeads(at: facts.now).filter { $0.height > base.blockNumber }
        guard let goal = (announced + [inGroup].compactMap(\.self)).max(by: { $0.height < $1.height }),
            baseSearch.isForced || isAhead(goal, of: base.blockNumber),
            fetchBlocks(upTo: goal.height, having: max(base.blockNumber, best.blockNumber), facts)
        else { return false }
        baseSearch.wait(for: .fetchesBlocks(goal), isLasting: true, at: facts.now)
        return true
    }

    /// Only this follower's gate may reach the node that has the last blocks.
    /// - Returns: whether its nodeos lacks any.
    mutating func fetchAnnouncedBlocksForLeader(_ facts: Facts) -> Bool {
        guard !facts.isLeader, facts.switchToThisRegion?.kind == .forced, isKnownPaused,
            let height = status.head?.blockNumber, let goal = ownAnnouncedHead(at: facts.now), isAhead(goal, of: height)
        else { return false }
        _ = fetchBlocks(upTo: goal.height, having: height, facts)
        return true
    }

    /// - Returns: whether the wait for the blocks continues.
    private mutating func fetchBlocks(upTo goal: UInt32, having height: UInt32, _ facts: Facts) -> Bool {
        let step = baseSearch.progress.fetch.step(
            upTo: goal, having: height, delay: BlockFetch.catchUpTime, timeout: BootstrapProgress.fetchTime,
            at: facts.now)
        baseSearch.resumesAt = baseSearch.progress.fetch.nextWake
        return carryOut(step)
    }

    // MARK: - The leader

    /// This also runs before a switch, so that a leader whose nodeos has long been down hands over at once.
    mutating func watchLeadersLag(_ facts: Facts) {
        let usable = facts.isLeader && facts.state.region.activity != .active ? usableNodeos(facts) : []
        let own = usable.first { $0.peer == facts.id }
        let best = bestHead(of: usable, facts)
        baseSearch.leadersLag.observe(
            behind: best == own?.head ? nil : best,
            hasReached: { block in own.map { $0.head == block || $0.head.blockNumber > block.blockNumber } ?? false },
            at: facts.now)
    }

    /// The peers that should lead instead, because the region is about to start and the local nodeos cannot do that, or only
    /// with fewer blocks. A standby's leader needs no nodeos otherwise.
    func peersWithBetterNodeos(_ facts: Facts) -> Set<PeerID> {
        // A sole producer's leader waits for the common block, unless it has no usable nodeos at all.
        let isStarting = baseSearch.activation != nil && (!needsCommonBlock || status.condition != .well)
        guard facts.switchToThisRegion != nil || isStarting, let lastsFrom = baseSearch.leadersLag.lastsFrom,
            facts.now >= lastsFrom
        else { return [] }
        let able = usableNodeos(facts).filter {
            facts.replica.obstacleToLeading($0.peer, hasNodeos: false) == nil
        }
        let best = bestHead(of: able, facts)
        let holders = Set(able.filter { $0.head == best }.map(\.peer))
        return holders.contains(facts.id) ? [] : holders
    }
}

extension NodeosGuard.Facts {
    /// The open switch, while it has neither activated this region nor fenced it.
    var switchToThisRegion: SwitchRecord? {
        let region = state.region
        guard let record = region.openSwitch?.record, region.activity != .active, region.epoch == record.toExpects,
            !replica.regions.others.contains(record.to)
        else { return nil }
        return record
    }
}
