// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Raft
import ReplicatedState
import Vocabulary

// Gives `NodeosControl` its orders, and passes what it learns to the other parts of the guard.

extension NodeosGuard {
    /// Must be called after anything that may have changed what the group wants.
    mutating func followGroup(_ facts: Facts) {
        let new = revisedOrders(facts)
        if !new.mayProduce || new.lacksVotes {
            overdue.stop()
            record.stoppedProducing()
        }
        followPublicBlocks(facts)
        if new != orders {
            orders = new
            driveControl(.orders(new), facts)
        }
        advanceProofs(facts)
        if orders.mayProduce { readSchedule(at: facts.now) }
        if leaseEndsAt == nil, case .held(let rest) = facts.replica.raft.lease(at: facts.now) {
            leaseEndsAt = facts.now + rest + .milliseconds(1)
        }
        finalizer?.follow(leadingTerm: facts.isLeader ? facts.replica.raft.term : nil, at: facts.now)
    }

    private func revisedOrders(_ facts: Facts) -> NodeosOrders {
        let region = facts.state.region
        var new = NodeosOrders()
        switch drain.isDraining ? .draining : facts.groupObstacle {
        case nil: new.mayProduce = !facts.isClockOff && unexpectedProducers(facts).isEmpty && !linksPastGate.stay
        // The lease is some milliseconds late: refusing signatures is enough. If it does not return, another reason
        // takes its place.
        case .leaseExpired: new.mayProduce = orders.mayProduce
        default: break
        }
        // The last blocks of a superseded region are not part of the chain.
        if region.superseded == nil, let head = facts.state.head?.block {
            (new.committed, new.committedSlot) = (head.id, head.slot)
        }
        new.isAloneAtBase = !isAmongOthers && new.committed != nil && new.committed == region.base
        new.chainID = facts.state.chainID
        // A nodeos that has a provisional block is ahead of the group's head, and has not diverged.
        new.isStandby = region.epoch.isSet && region.activity != .active || facts.state.provisional != nil
        new.lacksVotes = lacksVotes(facts)
        new.lacksOnlyOwnVotes = lacksOnlyOwnVotes(facts)
        return new
    }

    /// An event that another one causes waits for its turn, so that statuses are seen in their order.
    mutating func driveControl(_ event: NodeosControl.Event, _ facts: Facts) {
        controlEvents.append(event)
        guard controlEvents.count == 1 else { return }
        while let event = controlEvents.first {
            for action in control.step(event, at: facts.now) { follow(action, facts) }
            controlEvents.removeFirst()
        }
    }

    private mutating func follow(_ action: NodeosControl.Action, _ facts: Facts) {
        switch action {
        case .call(let id, let request): actions.append(.call(.control(id), request))
        case .load(let height): actions.append(.load(height: height))
        case .confirmed(let question, let head):
            signer.answered(question, head: head, committed: facts.state.head?.block.id, at: facts.now)
        case .propose(let block): proposeFetched(block, facts)
        case .foundPaused: tell(.foundPaused)
        case .trialResumed: productionTest.nodeosWasResumed(at: facts.now)
        case .trialEnded(let isComplete): productionTestEnded(isComplete: isComplete, facts)
        case .statusChanged(let status):
            noteStatus(status, facts)
            followWithPermit(status, facts)
            advanceProofs(facts)
            readSchedule(at: facts.now)
            tell(.statusChanged(status))
            reportWhatCannotWait(facts)
            searchForBase(facts)
            reviewLeadership(facts)
            testProductionIfDue(facts)
        }
    }

    mutating func noteStatus(_ status: NodeosStatus, _ facts: Facts) {
        if let head = status.head {
            recentBlocks.insert(head)
            let highest = max(head.blockNumber, control.info?.unapplied?.blockNumber ?? 0)
            if control.hasHeadOfPause { firstHeight = firstHeight ?? highest }
            if head != stampedAhead?.id { stampedAhead = nil }
        }
        if let irreversible = status.irreversible {
            recentBlocks.insert(irreversible)
            votes.sawIrreversible(irreversible.blockNumber, now: facts.now)
        }
        if status.isPortClosed { nodeosEnded() }
        if status.isPortClosed { linksPastGate.nodeosPortIsClosed() }
        if !status.isReachable { linksPastGate.nodeosMayHaveRestarted() }
        publicBlocks.nodeosChanged()
        proofs.nodeosChanged()
        followPublicBlocks(facts)
        if status.isReadyToProduce { overdue.start(at: facts.now) }
    }

    mutating func followPublicBlocks(_ facts: Facts) {
        let status = status
        publicBlocks.follow(facts.state, nodeos: status, ids: committedIDs)
        let isOthers = status.hasHead(ofOtherThan: producers)
        let ancestors = publicBlocks.followHead(of: status, isOfOtherProducer: isOthers, ids: committedIDs)
        noteBlocksFromElsewhere(ancestors, facts)
    }
}
