// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Leadership
import Raft
import ReplicatedState
import Vocabulary

// What holds between two steps of the guard, whatever has happened. The simulator checks it after each step.

extension NodeosGuard {
    /// Nil if all hold.
    /// - Parameter facts: those of the last step.
    package func brokenInvariant(after event: Event, _ facts: Facts) -> String? {
        let mayProduce = orders.mayProduce
        if !actions.isEmpty || !controlEvents.isEmpty { return "a step leaves no work behind" }
        if (nextWake == nil) != hasStopped { return "a guard that runs has a time to wake" }
        if orders != control.orders { return "the control has the guard's orders" }
        if drain.isDraining, mayProduce { return "nodeos is not told to produce during a drain" }
        if status.isReadyToProduce, !mayProduce || control.production != .resumed {
            return "only a nodeos that is told to produce and has confirmed it is ready"
        }
        if !mayProduce, overdue.hasStarted || record.emptySlots != nil {
            return "only a nodeos that is told to produce owes blocks"
        }
        if isTestingProduction, status.isReadyToProduce { return "a producing nodeos is in no test" }
        if status.pausedAt != nil, !isKnownPaused { return "only a paused nodeos confirms the group's head" }
        if headInquiry.isOpen, headInquiry.occasion == nil { return "an inquiry has an occasion" }
        if peers[facts.id] != nil { return "a peer keeps no report of itself" }
        switch event {
        case .group(.stepEnded):
            if mayProduce, !facts.isLeader || facts.state.region.activity != .active || facts.state.region.isPaused {
                return "only the leader of an active region tells its nodeos to produce"
            }
        case .tick: if nextWake ?? facts.now < facts.now { return "a tick does all that is due" }
        default: break
        }
        return nil
    }
}
