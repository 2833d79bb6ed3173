// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Why a peer may not produce, with all the texts that the API, the commands and the log show for it. To add a reason,
/// declare it here, list it in `known`, and return it where it arises.
public struct CanProduceReason: Word {
    /// Whether an operator has to act.
    public enum Outlook: Sendable {
        /// An operator chose this state, or another peer produces.
        case intended
        /// The condition should clear by itself within moments.
        case passing
        case trouble
    }

    public let rawValue: String
    public let outlook: Outlook
    /// Continues the sentence "east cannot produce: peer 2 leads".
    public let clause: String
    /// What is wrong and what to do, for the operator.
    public let message: String

    private init(_ rawValue: String, _ outlook: Outlook, clause: String? = nil, _ message: String) {
        self.rawValue = rawValue
        self.outlook = outlook
        self.clause = clause ?? "but says \(rawValue)"
        self.message = message
    }

    /// A name that is not in `known` comes from a later version.
    public init(rawValue: String) {
        self =
            Self.known.first { $0.rawValue == rawValue }
            ?? Self(
                rawValue, .trouble, clause: rawValue.isEmpty ? "but gives no reason" : nil,
                "The peer gives a reason that this version does not know, \(rawValue); ask a tool of its version.")
    }

    /// True if the group allows the peer to produce, but its nodeos cannot.
    public var isOfNodeos: Bool { rawValue.hasPrefix("nodeos_") }

    public static let notLeader = Self(
        "not_leader", .intended,
        "Another peer leads this group and produces, or may; nothing is to be done here.")
    public static let noLeader = Self(
        "no_leader", .trouble,
        "The group has no leader yet; if this lasts, see which peers are down or cannot reach each other.")
    public static let noQuorum = Self(
        "no_quorum", .trouble, clause: "but hears too few",
        "This peer leads but cannot reach a quorum; start the peers that are down or repair the network between them.")
    public static let leaseExpired = Self(
        "lease_expired", .trouble, clause: "but its lease has run out",
        "This peer leads, but a quorum has not confirmed its lease in time; if this lasts, look for slow peers, "
            + "disks or links.")
    public static let leaseWait = Self(
        "lease_wait", .passing, clause: "and waits for an earlier lease",
        "An earlier leader's lease may still run; production starts by itself when it has passed.")
    public static let termNotApplied = Self(
        "term_not_applied", .passing, clause: "and has applied nothing of its term",
        "This peer has just been elected and has not applied an entry of its own term; it does so by itself "
            + "once a quorum answers.")
    public static let regionStandby = Self(
        "region_standby", .intended,
        "This region is standby, so none of its peers produces; use failover to switch to it.")
    public static let regionPaused = Self(
        "region_paused", .intended,
        "An operator paused this region; use resume to let it produce again.")
    public static let regionUnconfirmed = Self(
        "region_unconfirmed", .trouble, clause: "but the other regions have not confirmed it",
        "This region was silent for long and another region does not say that it is not active; reach that "
            + "region or confirm this one by hand.")
    public static let regionsInConflict = Self(
        "regions_in_conflict", .trouble, clause: "but two regions are active with the same epoch",
        "Another region became active later, and this one is about to become standby; or two did with the same epoch "
            + "and both have stopped, then failover --region NAME --accept-loss says which one goes on.")
    public static let nodeosUnreachable = Self(
        "nodeos_unreachable", .trouble, clause: "but its nodeos does not answer",
        "The local nodeos does not answer; check that it runs and that its address is right.")
    public static let nodeosBehind = Self(
        "nodeos_behind", .passing, clause: "and its nodeos is behind",
        "The local nodeos has not reached the committed head yet; it is being fed and needs time.")
    public static let nodeosDiverged = Self(
        "nodeos_diverged", .trouble, clause: "but its nodeos is on another branch",
        "The local nodeos is on another branch than the committed head; it is being given the committed blocks, "
            + "and if this lasts, resynchronise it.")
    public static let nodeosWrongChain = Self(
        "nodeos_wrong_chain", .trouble, clause: "but its nodeos is on another chain",
        "The local nodeos is on another chain than this group; point it or the group at the right one.")
    public static let nodeosClockOff = Self(
        "nodeos_clock_off", .trouble, clause: "but its clock is off",
        "The clock of this machine, or of its nodeos, differs by seconds from those of the others; set it right, "
            + "since nodeos writes its time into the blocks.")
    public static let nodeosPaused = Self(
        "nodeos_paused", .passing, clause: "and its nodeos is being resumed",
        "The local nodeos is being told to produce and has not said yes; if this lasts, see what its log says.")
    public static let nodeosSignerFailed = Self(
        "nodeos_signer_failed", .trouble, clause: "but no signature can be made",
        "No signature can be made: nodeos asks for another key, or the keosd does not sign; see what the status of "
            + "nodeos says.")
    public static let nodeosUnsupported = Self(
        "nodeos_unsupported", .trouble, clause: "but its nodeos cannot be guarded",
        "The local nodeos is of a version that prodha cannot guard; use Spring 1.x, or Leap 4 or 5.")
    public static let nodeosWithoutVotes = Self(
        "nodeos_without_votes", .trouble, clause: "but its nodeos gets no finalizers' votes",
        "The local nodeos has stopped producing since no finalizers' votes come in; check that it has p2p links to the "
            + "chain. It goes on by itself once they come.")
    public static let witness = Self(
        "witness", .passing, clause: "but has no nodeos",
        "This peer is a witness, which has no nodeos; it hands leadership to another peer as soon as one can take it.")
    public static let draining = Self(
        "draining", .intended, clause: "but is handing leadership over",
        "This peer is handing leadership over and signs nothing more; another peer takes over by itself.")
    public static let shuttingDown = Self(
        "shutting_down", .intended, clause: "but is shutting down",
        "This peer is shutting down; another peer takes over by itself.")

    public static let known: [Self] = [
        .notLeader, .noLeader, .noQuorum, .leaseExpired, .leaseWait, .termNotApplied, .regionStandby, .regionPaused,
        .regionUnconfirmed, .regionsInConflict, .nodeosUnreachable, .nodeosBehind, .nodeosDiverged,
        .nodeosWrongChain, .nodeosClockOff, .nodeosPaused, .nodeosSignerFailed, .nodeosUnsupported,
        .nodeosWithoutVotes, .witness, .draining, .shuttingDown,
    ]
}
