// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Vocabulary

// Computes the `Provenance` of a block. The callers differ only in how much they know of the block besides its id.

extension NodeosGuard {
    /// How far a block's time can be ahead of its signature, in milliseconds. With a backlog, nodeos ends a turn up to
    /// six seconds early.
    static let maxLeadOfBlocks: Int64 = 10_000

    /// Of a block that the local nodeos has sent.
    func provenance(of block: NodeosHeader, _ facts: Facts) -> Provenance {
        var found = provenance(of: block.id, isForeign: !producers.contains(block.producer), facts)
        found.isReceived = publicBlocks.cameFromOutside(block)
        found.isJustSigned = block.signature.map(isOutstanding) ?? false
        return found
    }

    /// Of a block that a vote or a notice of the local nodeos names.
    func provenance(ofNamed id: BlockID, _ facts: Facts) -> Provenance {
        provenance(of: id, isForeign: publicBlocks.isOfOtherProducer(id), facts)
    }

    /// Of a block that nodeos's API has reported. The producer and the slot are nil if they are not known.
    func provenance(ofReported id: BlockID, madeBy producer: Name?, at slot: BlockTimestamp?, _ facts: Facts)
        -> Provenance
    {
        // The first block of a chain has no producer.
        let isForeign = id.blockNumber == 1 || producer.map { !producers.contains($0) } == true
        return provenance(of: id, isForeign: isForeign, at: slot, facts)
    }

    func provenance(of id: BlockID, isForeign: Bool, at slot: BlockTimestamp? = nil, _ facts: Facts) -> Provenance {
        var found = Provenance(record(of: id, facts))
        found.isForeign = isForeign
        found.isInPublicChain = publicBlocks.isInChain(id)
        found.isReceived = publicBlocks.cameFromOutside(id)
        // With Savanna, the signed digest is the block's id.
        found.isJustSigned = id.checksum == outstandingDigest
        found.mayBeOrphaned = mayBeOrphaned(id, found.record, facts)
        let last = facts.state.lastBlock?.block.number ?? 0
        found.isTooHigh = producers == .all && id.blockNumber > Provenance.highestOwnHeight(above: last)
        found.signOfOtherRegion = signOfOtherRegion(id, at: slot, isTooHigh: found.isTooHigh, facts)
        return found
    }

    /// Whether nodeos's head, a block of a guarded producer, cannot be the group's. Blocks that were committed since a
    /// peer returned are above its height at the return, but are no sign of a survivor.
    func isMadeElsewhere(_ head: BlockID, _ facts: Facts) -> Bool {
        let block = provenance(of: head, isForeign: false, facts)
        return block.record != .committed && (block.isTooHigh || block.isReceived)
    }

    // MARK: - The log

    func record(of id: BlockID, _ facts: Facts) -> Provenance.Record {
        if id == comparison.firstOrphan, facts.state.region.activity != .active { return .orphaned }
        return .of(id, in: committedIDs, facts.state, ofAllProducers: !isAmongOthers, shared: sharedBlock(facts))
    }

    /// A later activation can return to this region's branch, and the log records no new loss then. Say west is forced from block 3,
    /// and is stopped. Its nodeos change to east's branch, and a second force continues from east's last block, 39. If 39 still
    /// counted as orphaned, a nodeos of east that is at 38 could never follow the chain.
    private func sharedBlock(_ facts: Facts) -> SharedBlock? {
        guard let loss = facts.state.region.superseded?.by,
            let latest = facts.replica.regions.activated(after: facts.state),
            latest.activatedEpoch > loss.activatedEpoch, let base = latest.inherited, base == facts.state.head?.block.id
        else { return lastSharedBlock }
        return SharedBlock(base, inChainOf: loss.activatedEpoch)
    }

    /// Rule "may be orphaned": a block's arrival from outside is no proof if the region may have orphaned that block,
    /// because the nodes that followed the region still have it. The log forgets a loss at the next base, so the rule
    /// holds once the epoch is above 1, for which a pause suffices. It covers the blocks below the log's head, and a
    /// head that may be orphaned, unless nodeos's schedule has other producers. While a loss is recorded, the fork
    /// point and the rivals of the ids that the log still has are exempt. Only the log or a later block can prove any
    /// other. For the same reason, a chain read at a nodeos below the log's head checks nodeos's head both before and
    /// after the read.
    ///
    /// Say east committed 51e and 52e, which an API node has, and west was forced from 50. After the failback, east's
    /// log is at 90, and a nodeos of east is restored at 50. The API node, which never left its fork, sends it 51e.
    /// That block has come from outside with a valid signature, but if that counted as a proof, the gate would spread
    /// an orphaned block.
    private func mayBeOrphaned(_ id: BlockID, _ record: Provenance.Record, _ facts: Facts) -> Bool {
        if record == .maybeOrphaned { return true }
        guard record != .committed, mayGetOrphanedBlocks(above: id, facts) else { return false }
        // While the loss is recorded, the log still tells the other region's blocks from its own.
        guard let superseded = facts.state.region.superseded else { return true }
        return id != superseded.by.inherited && committedIDs[id.blockNumber] ?? id == id
    }

    /// A nodeos with this head can get blocks through the gate that must not be shown.
    package func mayGetOrphanedBlocks(above head: BlockID, _ facts: Facts) -> Bool {
        !isAmongOthers && facts.state.region.mayHaveOrphanedBlocks
            && head.blockNumber < facts.state.head?.block.number ?? 0
    }

    // MARK: - This peer's signatures

    /// Rule "other region's head": on standby, the API also shows a head that is too high or too late to have come
    /// through this peer's signature gate. Without other producers, that head must be above the log. Unlike the p2p
    /// gate, the API cannot let a client wait for a proof, and nothing else tells another region's blocks from this
    /// one's uncommitted ones.
    ///
    /// Say west's log ends at 50, and its nodeos follow east to block 900. The signature gate would have signed at most
    /// block 51, so 900 is east's. Without this rule, west could answer no chain read until it had proved each new
    /// head.
    private func signOfOtherRegion(_ id: BlockID, at slot: BlockTimestamp?, isTooHigh: Bool, _ facts: Facts)
        -> Provenance.SignOfOtherRegion?
    {
        let state = facts.state
        guard state.region.epoch.isSet, state.region.activity != .active else { return nil }
        // Rule "past the gate": no head counts as another region's if nodeos may have signed it past the signature
        // gate. That is assumed after each production test without a signing request, until a later test or block
        // brings one. Say peer 5's nodeos has a private key of its own, and signs 901w in a test while east makes 901e.
        // Block 901w is too high to have come through the gate, so the API would show it as east's.
        guard !productionTest.mayBeRival(in: slot) else { return nil }
        // Rule "first head": a block up to the highest one that this process first saw after nodeos's pause counts as
        // another region's only if another peer's nodeos has it, too. An earlier process may have signed it by a wrong
        // clock, or under a longer log that `rejoin` has replaced. Say peer 1 signed 61 under a log that ended at 60,
        // and rejoins a survivor whose log ends at 58. Its nodeos's head, 61, is now too high to be its own, but it was
        // never committed.
        let isAfterFirstHead = firstHeight.map { id.blockNumber > $0 } ?? false
        guard isAfterFirstHead || isAtOtherPeer(id) else { return nil }
        guard let last = state.lastBlock?.block else { return .emptyLog }
        // Another peer may have signed it, on an orphaned branch of the region.
        guard isAmongOthers || id.blockNumber > last.number else { return nil }
        if isTooHigh { return .tooHigh }
        // Rule "fast clock": after a signature that was not committed, a head that is only too late counts as another
        // region's only if another peer's nodeos has it, too. This lasts until such a head has reached another peer or
        // has come from outside. Say the clock of peer 1's nodeos is a minute ahead. It signs 61, and the region
        // becomes standby before the commit. The block's time is long after the signature, so the API would show it as
        // another region's.
        guard let slot, !mayHaveLastSignedBlock || isAtOtherPeer(id) else { return nil }
        return isLongAfterLastSignature(slot) ? .tooLate : nil
    }

    /// Call this when a peer has reported its nodeos's blocks.
    mutating func noteIfLastSignedBlockIsLeft() {
        guard mayHaveLastSignedBlock, control.hasHeadOfPause, let head = status.head, let slot = status.headTime else {
            return
        }
        // An earlier head may be the signed block's parent.
        guard isLongAfterLastSignature(slot), isAtOtherPeer(head) || publicBlocks.isInChain(head) else { return }
        mayHaveLastSignedBlock = false
    }

    private func isLongAfterLastSignature(_ slot: BlockTimestamp) -> Bool {
        slot.unixMilliseconds > lastSignedAt + Self.maxLeadOfBlocks
    }

    /// An uncommitted block never leaves the nodeos that has made it.
    private func isAtOtherPeer(_ id: BlockID) -> Bool {
        peers.values.contains { $0.nodeos?.recentBlocks.contains(id) == true }
    }
}

extension Provenance.Record {
    /// - Parameter ofAllProducers: the log contains every block of the chain.
    package static func of(
        _ id: BlockID, in log: CommittedIDs, _ state: GroupState, ofAllProducers: Bool, shared: SharedBlock?
    ) -> Self {
        let number = id.blockNumber
        guard let head = state.head?.block, number <= head.number else { return .aboveTheHead }
        if let superseded = state.region.superseded {
            // The log must prove the blocks that both regions have, because a nodeos with orphaned blocks cannot.
            let logHas = { (block: BlockID) in log[block.blockNumber] == block }
            let lastShared = shared.flatMap { $0.epoch == superseded.by.activatedEpoch && logHas($0.id) ? $0.id : nil }
            guard number > lastShared?.blockNumber ?? 0, superseded.mayCover(height: number, logHas: logHas) else {
                return log[number] == id ? .committed : .unknown
            }
            // With several producers, the chain may contain blocks that only this region had.
            guard ofAllProducers, id != superseded.by.inherited else { return .unknown }
            guard let own = log[number] else { return .maybeOrphaned }
            guard own == id else { return .unknown }
            // A region that continued from above this one's blocks may have all of them.
            let isForkAbove = superseded.by.inherited?.blockNumber ?? 0 > head.number
            return isForkAbove ? .maybeOrphaned : .orphaned
        }
        if number == head.number { return head.id == id ? .committed : .rivalCommitted }
        guard let own = log[number] else { return .unknown }
        if own == id { return .committed }
        // Rule "old log": a block of the log from before the region's last base bars no other block, because another
        // region may have replaced it. Say east committed 51e, west was forced from 50, and production fails back at
        // block 90. If the log's 51e barred its rival, east's gates would never pass 51w, which is the chain's block.
        // Likewise, a standby's log bars no public block: see `doesLogDecide` in `P2PGateRule.standing`.
        let isBelowBase = number < state.region.base?.blockNumber ?? 0 && state.region.activatedEpoch > .first
        return isBelowBase ? .unknown : .rivalCommitted
    }
}
