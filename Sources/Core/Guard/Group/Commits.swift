// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Raft
import ReplicatedState
import Vocabulary

// The way of nodeos's blocks into the group's log, and of committed blocks out of it.

extension NodeosGuard {
    // MARK: - Proposals

    /// The gate has signed this packed block, which is not committed yet.
    package func hasPassedSignatureGate(_ bytes: [UInt8]) -> Bool {
        (try? FeedBlock(bytes))?.signature.map(isOutstanding) == true
    }

    /// The p2p gate has held this block back. Blocks that were signed before this process started, or elsewhere, are left
    /// to `NodeosControl`, which proposes them if they fit.
    mutating func proposeHeld(_ bytes: [UInt8], _ facts: Facts) {
        guard facts.isLeader, hasPassedSignatureGate(bytes), let block = try? FeedBlock(bytes) else { return }
        guard let whole = try? SignedBlock(parsing: bytes) else { return tell(.unreadableBlock(height: block.number)) }
        // So the control need not read that block over HTTP.
        driveControl(.proposed(block.id), facts)
        propose(BlockRef(whole.header), bytes, facts)
    }

    /// `NodeosControl` has found nodeos's own block on top of the group's head.
    mutating func proposeFetched(_ block: FeedBlock, _ facts: Facts) {
        if let signature = block.signature { signer.sawInBlock(signature) }
        // The block came as JSON. It must be identical to the one that nodeos has.
        guard let header = try? SignedBlock(checking: block.bytes).header else {
            return tell(.unreadableBlock(height: block.number))
        }
        // Its signature may show that another producer made it.
        publicBlocks.nodeosHas(
            NodeosHeader(header, signature: block.signature), isGuarded: producers.contains(header.producer))
        guard unexpectedProducers(facts).isEmpty else { return followGroup(facts) }
        propose(BlockRef(header), block.bytes, facts)
    }

    mutating func propose(_ block: BlockRef, _ bytes: [UInt8], _ facts: Facts) {
        guard let ahead = secondsAhead(block.slot, facts) else { return actions.append(.propose(block, bytes)) }
        if stampedAhead?.id != block.id { tell(.stampedAhead(height: block.number, seconds: ahead)) }
        stampedAhead = block
    }

    mutating func proposalWasRefused(_ id: BlockID, _ reason: CommitBlockReason, _ facts: Facts) {
        driveControl(.notCommitted(id), facts)
        if lastRefused != id { tell(.notCommitted(height: id.blockNumber, reason)) }
        lastRefused = id
    }

    // MARK: - The log

    /// The facts may already include later entries, so only the action says what was committed.
    mutating func follow(_ action: ReplicatedState.Action, _ facts: Facts) {
        switch action {
        case .applied(let entry, .accepted, let block):
            if let change = entry.branchChange { applied(change, facts) }
            if entry.kind == .block, let block { committed(block, entry.payload, facts) }
        case .released(let head): committed(head.block, head.bytes, facts)
        case .passedOver(let id): committedIDs.insert(id)
        case .restored: restored(facts)
        case .notice(.transferEnded(_, let outcome)): transferEnded(outcome, facts)
        case .applied, .notice, .write, .send, .load, .answer, .ping, .closeLink, .droppedBlocks: break
        }
    }

    private mutating func applied(_ change: BranchChange, _ facts: Facts) {
        committedIDs.follow(change)
        // The region continues at this block, which somebody else may have made.
        guard let base = change.base, let header = try? BlockHeader(parsingPrefixOf: base) else { return }
        // Rule "new base": each base makes the gate forget which blocks it has received from outside, and which are
        // ancestors of those. Say a standby with the base 50 has received 51 to 55, and an operator rebases it onto 50
        // to orphan them. With its old proofs, the gate would keep sending them. A peer also stores at once that a base
        // or a loss is committed (`Replica.drive`), because a restart would otherwise undo it.
        publicBlocks.forgetProofs()
        elsewhere.logJumped(to: header.number)
        publish(BlockRef(header), base, facts)
    }

    private mutating func committed(_ block: BlockRef, _ bytes: [UInt8], _ facts: Facts) {
        soleCheck.ownNames.insert(block.producer)
        // A leader is resumed only after it has applied all blocks of earlier leaders.
        record.blockWasCommitted(isOwn: overdue.hasStarted)
        overdue.sawCommittedBlock(bytes: bytes.count, at: facts.now)
        blockRun.blockWasCommitted(in: block.slot, term: facts.state.term)
        publish(block, bytes, facts)
    }

    private mutating func publish(_ block: BlockRef, _ bytes: [UInt8], _ facts: Facts) {
        committedIDs.insert(block.id)
        votes.sawBlock(votes: facts.latestVotes, now: facts.now)
        actions.append(.release(block, bytes, isFirstSender: facts.isLeader))
        if let signature = (try? FeedBlock(bytes))?.signature {
            if isOutstanding(signature) {
                productionTest.madeBlock(of: block.producer, at: facts.now, wallClock: facts.wallClock)
                mayHaveLastSignedBlock = false
                tell(.ownBlockCommitted)
            }
            signer.committed(signature, at: facts.now)
        }
        // The votes that waited for the block follow it.
        advanceProofs(facts)
        drain.sawBlock(asLeader: facts.isLeader, at: facts.now)
        advanceDrain(facts)
    }

    private mutating func restored(_ facts: Facts) {
        committedIDs.removeAll()
        // A base may lie in between.
        if facts.state.region.mayHaveOrphanedBlocks { publicBlocks.forgetProofs() }
        elsewhere.logJumped(to: facts.state.head?.block.number ?? 0)
        noteHeadOfState(facts)
        guard let head = facts.state.head, let signature = (try? FeedBlock(head.bytes))?.signature else { return }
        signer.committed(signature, at: facts.now)
    }

    /// Records the committed ids that the state shows without the log.
    mutating func noteHeadOfState(_ facts: Facts) {
        committedIDs.branch.orphanedFrom = facts.state.region.superseded?.orphanedFrom
        if let head = facts.state.head { committedIDs.insert(head.block.id) }
    }

    mutating func noteStored(_ entry: Entry, _ facts: Facts) {
        // Blocks that were refused or replaced are not in the index.
        guard let id = entry.blockID, facts.replica.blocks.index(ofHeight: id.blockNumber) == entry.index else {
            return
        }
        // A provisional block is added when it is released.
        if entry.index <= facts.state.lastShownIndex { committedIDs.insert(id) }
        guard entry.kind == .block, let header = try? BlockHeader(parsingPrefixOf: entry.payload) else { return }
        soleCheck.ownNames.insert(header.producer)
    }
}

extension Action {
    /// Most actions are messages and writes, for which the guard's facts need not be gathered.
    package var concernsGuard: Bool {
        switch self {
        case .applied, .released, .passedOver, .restored, .notice: true
        case .write, .send, .load, .answer, .ping, .closeLink, .droppedBlocks: false
        }
    }
}
