// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

extension NodeosFault {
    /// What a fault means for the choice of the leader.
    enum Impairment {
        /// The fault counts only once it has made nodeos unsteady, or a hand-over would not cure it.
        case harmless
        /// A healthy peer leads instead.
        case unhealthy
        /// Even a peer whose nodeos is only near the head leads instead.
        case broken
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
        case .clockOff, .nodeosClockOff, .withoutVotes: return "its \(fault.text)"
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
