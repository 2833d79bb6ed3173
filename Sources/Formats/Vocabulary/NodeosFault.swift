// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Everything that the guard can find wrong with the local nodeos. `can_produce`, the hand-over, `nodeos.problem` and the
/// checks derive from this list, which the status publishes. Where one fault must stand for all, the first one does.
///
/// `NodeosFaultRules.swift` says when each fault holds, and `NodeosFaultChecks.swift` which check reports it.
public enum NodeosFault: String, CaseIterable, Sendable {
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

    /// The fault's one wording, which follows "its" or "peer 2's".
    public var text: String {
        switch self {
        case .otherProducers: "chain has other producers, but the group expects to make all blocks"
        case .unreachable, .cannotBeResumed: "nodeos does not answer"
        case .wrongChain: "nodeos is on another chain"
        case .unsupported: "nodeos cannot be guarded"
        case .behind, .lagging: "nodeos is behind"
        case .diverged, .orphaned: "nodeos is on another branch"
        case .clockOff: "clock is off"
        case .nodeosClockOff: "nodeos's clock is off"
        case .linkPastGate, .lastingLinkPastGate: "nodeos has a link past the gate"
        case .withoutVotes, .lacksVotes: "nodeos gets no finalizer votes"
        case .signerFailing: "signer fails"
        case .unsteady: "nodeos hangs or makes no block"
        }
    }

    /// The reason of `can_produce`. Nil if the peer may produce all the same.
    public var obstacle: CanProduceReason? {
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
}
