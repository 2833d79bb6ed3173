// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Everything that the guard can find wrong with the local nodeos. `can_produce`, the hand-over and `nodeos.problem` derive
/// from this list, and the status publishes it. Where one fault must stand for all, the first one does.
package enum NodeosFault: String, CaseIterable, Sendable {
    case otherProducers = "other_producers"
    case unreachable
    case wrongChain = "wrong_chain"
    case unsupported
    case behind
    case diverged
    /// A wrong clock, this machine's or nodeos's, would give blocks a wrong time.
    case clockOff = "clock_off"
    /// nodeos's answers show that its clock differs from this machine's.
    case nodeosClockOff = "nodeos_clock_off"
    case linkPastGate = "link_past_gate"
    /// Such a link returns although the guard closes it.
    case lastingLinkPastGate = "lasting_link_past_gate"
    /// nodeos has paused itself for lack of votes.
    case withoutVotes = "without_votes"
    /// nodeos would do so if it produced.
    case lacksVotes = "lacks_votes"
    case orphaned
    case signerFailing = "signer_failing"
    /// Another peer's nodeos has blocks that this one lacks.
    case lagging
    /// nodeos has been unwell for longer than a block explains.
    case unsteady
    /// A new leader's nodeos has missed a call. It owes no block yet, and a hand-over interrupts nothing.
    case cannotBeResumed = "cannot_be_resumed"

    /// What a fault means for the choice of the leader.
    enum Impairment {
        /// The fault counts only once it has made nodeos unsteady, or a hand-over would not cure it.
        case harmless
        /// A healthy peer leads instead.
        case unhealthy
        /// Even a peer whose nodeos is only near the head leads instead.
        case broken
    }

    /// The reason of `can_produce`. Nil if the peer may produce all the same.
    package var obstacle: CanProduceReason? {
        switch self {
        case .otherProducers: .nodeosOtherProducers
        case .unreachable: .nodeosUnreachable
        case .wrongChain: .nodeosWrongChain
        case .unsupported: .nodeosUnsupported
        case .behind: .nodeosBehind
        case .diverged: .nodeosDiverged
        case .clockOff, .nodeosClockOff: .nodeosClockOff
        case .linkPastGate: .nodeosLinkPastGate
        case .withoutVotes: .nodeosWithoutVotes
        case .lastingLinkPastGate, .lacksVotes, .orphaned, .signerFailing, .lagging, .unsteady, .cannotBeResumed: nil
        }
    }

    var impairment: Impairment {
        switch self {
        case .clockOff, .lastingLinkPastGate, .orphaned, .signerFailing: .broken
        case .lacksVotes, .lagging, .unsteady, .cannotBeResumed: .unhealthy
        case .otherProducers, .unreachable, .wrongChain, .unsupported, .behind, .diverged, .nodeosClockOff,
            .linkPastGate, .withoutVotes:
            .harmless
        }
    }

    // The guard asks for these several times for each block.
    static let obstacles: [Self] = allCases.filter { $0.obstacle != nil }
    static let impairing: [Self] = allCases.filter { $0.impairment != .harmless }
    static let breaking: [Self] = allCases.filter { $0.impairment == .broken }
}

extension NodeosGuard {
    package func faults(_ facts: Facts) -> [NodeosFault] { NodeosFault.allCases.filter { has($0, facts) } }

    func has(_ fault: NodeosFault, _ facts: Facts) -> Bool {
        switch fault {
        case .otherProducers: status.isReachable && !unexpectedProducers(facts).isEmpty
        case .unreachable: if case .unreachable = status.condition { true } else { false }
        case .wrongChain: if case .wrongChain = status.condition { true } else { false }
        case .unsupported: if case .unsupported = status.condition { true } else { false }
        case .behind: if case .behind = status.condition { true } else { false }
        case .diverged: if case .diverged = status.condition { true } else { false }
        case .clockOff: facts.isClockOff || isHeadStampedAhead(facts)
        case .nodeosClockOff: status.clockOffset != nil
        case .linkPastGate: linksPastGate.exist
        case .lastingLinkPastGate: linksPastGate.stay
        case .withoutVotes: status.isWithoutVotes
        case .lacksVotes: lacksVotes(facts)
        case .orphaned: isOrphaned(facts)
        case .signerFailing: isSignerFailing(at: facts.now)
        case .lagging: lag(facts) != nil
        case .unsteady: !isSteady(at: facts.now)
        case .cannotBeResumed: !status.isReachable && !overdue.hasStarted && facts.groupObstacle == nil
        }
    }

    /// The fault for `nodeos.problem`. Nil if it says no more than `nodeos.condition`, or than another fault.
    package func description(of fault: NodeosFault, _ facts: Facts) -> String? {
        switch fault {
        case .otherProducers: return unexpectedProducersText(facts)
        case .unreachable, .unsupported:
            return switch status.condition {
            case .unreachable(let why), .unsupported(let why): why
            case .wrongChain, .behind, .diverged, .well: nil
            }
        case .clockOff, .nodeosClockOff, .withoutVotes: return fault.obstacle?.message
        // The remedy depends on whether that switch was a mistake, which the check nodeos_branch allows for.
        case .orphaned:
            return orphaningRegion(facts).map {
                "\($0) continued without what is irreversible here, and nodeos never undoes that"
            }
        case .signerFailing:
            if case .signer(let why) = signer.trouble { return "no signature can be made: \(why)" }
            return CanProduceReason.nodeosSignerFailed.message
        case .lagging:
            return lag(facts).map {
                "it lacks \($0) blocks that another peer's nodeos has: see its p2p links and its load"
            }
        case .wrongChain, .behind, .diverged, .linkPastGate, .lastingLinkPastGate, .lacksVotes, .unsteady,
            .cannotBeResumed:
            return nil
        }
    }
}
