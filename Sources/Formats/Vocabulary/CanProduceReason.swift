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
    /// What Documentation/reference/api.md adds to the message for a reason that lasts, in Markdown.
    public let remedy: String?

    private init(
        _ rawValue: String, _ outlook: Outlook, clause: String? = nil, _ message: String, remedy: String? = nil
    ) {
        self.rawValue = rawValue
        self.outlook = outlook
        self.clause = clause ?? "but says \(rawValue)"
        self.message = message
        self.remedy = remedy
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

    public static let notLeader = Self("not_leader", .intended, "Another peer leads this group.")
    public static let noLeader = Self(
        "no_leader", .trouble, "The group has no leader; look for peers that are down or cut off.")
    public static let noQuorum = Self(
        "no_quorum", .trouble, clause: "but hears too few",
        "The leader cannot reach a quorum; start the missing peers or repair the network.",
        remedy: "See [Quorum lost](../runbooks/quorum-lost.md).")
    public static let leaseExpired = Self(
        "lease_expired", .trouble, clause: "but its lease has run out",
        "A quorum has not renewed the lease in time; look for slow peers, disks or links.",
        remedy: """
            A slow disk shows in `prodha_store_write_seconds_max`, and a slow link in `rtt_ms` of the status. If \
            you cannot fix it, raise `leadership_expiry_ms` and `election_timeout_lower_bound_ms` on all peers.
            """)
    public static let leaseWait = Self(
        "lease_wait", .passing, clause: "and waits for an earlier lease",
        "Production starts when an earlier leader's lease has expired.")
    public static let termNotApplied = Self(
        "term_not_applied", .passing, clause: "and has applied nothing of its term",
        "The new leader waits for its first commit; if this lasts, look for full disks.",
        remedy: "See [The disk is full](../runbooks/machine-down.md#the-disk-is-full).")
    public static let regionStandby = Self(
        "region_standby", .intended, "This region is standby; use failover to activate it.")
    public static let regionPaused = Self("region_paused", .intended, "An operator paused this region; use resume.")
    public static let regionUnconfirmed = Self(
        "region_unconfirmed", .trouble, clause: "but the other regions have not confirmed it",
        "This region was absent, and another one may have taken over. That one does not answer, or has had a survivor. Reach it; use confirm only if it has made no block since.",
        remedy: "[Confirm the region](regions.md#a-region-does-not-confirm).")
    public static let regionsInConflict = Self(
        "regions_in_conflict", .trouble, clause: "but two regions are active with the same epoch",
        "Two regions are active; if this lasts, choose one with failover --region NAME --accept-loss.",
        remedy: "[Choose one region](regions.md#two-regions-are-active).")
    public static let askingMembers = Self(
        "asking_members", .passing, clause: "and checks that nobody has continued the chain",
        "The group is back, and checks that nobody has continued the chain; if this lasts, prodha status says what it waits for.",
        remedy: "See [The group waits after an outage](../runbooks/power-failure.md#the-group-waits-after-an-outage).")
    public static let otherSigner: Self = Self(
        "other_signer", .trouble, clause: "but another nodeos signs the producer's blocks",
        "Another nodeos signs the producer's blocks; stop it, and the group continues after one empty turn.",
        remedy: "See [Another nodeos signs the blocks](../runbooks/troubleshooting.md#another-nodeos-signs-the-blocks)."
    )
    public static let groupSuperseded = Self(
        "group_superseded", .trouble, clause: "but a survivor has continued the group",
        "A survivor has continued the group without this peer; run prodha rejoin on this machine.",
        remedy: "See [Let the other machines return](../runbooks/quorum-lost.md#let-the-other-machines-return).")
    public static let nodeosUnreachable = Self(
        "nodeos_unreachable", .trouble, clause: "but its \(NodeosFault.unreachable.text)",
        "The local nodeos does not answer; check its process and its address.",
        remedy: """
            At the leader, it means that no peer has a running nodeos. [Start \
            them](../runbooks/nodeos-down.md).
            """)
    public static let nodeosBehind = Self(
        "nodeos_behind", .passing, clause: "and its \(NodeosFault.behind.text)",
        "The local nodeos is catching up; for many blocks it needs p2p links.",
        remedy: """
            Wait while its head rises. Otherwise check its p2p links, or restart it: Spring 1.2.2 can stop \
            applying blocks after its clock has jumped ahead. A new group needs a block that a quorum of its \
            nodeos have.
            """)
    public static let nodeosDiverged = Self(
        "nodeos_diverged", .trouble, clause: "but its \(NodeosFault.diverged.text)",
        "The local nodeos is on another branch; if this lasts and another nodeos works, restore it with prodha reinit.",
        remedy: """
            Among other producers, wait for the chain's next blocks. Otherwise run [`prodha \
            reinit`](../guides/restore.md) on its machine.
            """)
    public static let nodeosWrongChain = Self(
        "nodeos_wrong_chain", .trouble, clause: "but its \(NodeosFault.wrongChain.text)",
        "The local nodeos is on another chain; check nodeos.http.",
        remedy: """
            If `nodeos.http` is right, see [A test network was \
            reset](../guides/operations.md#a-test-network-was-reset).
            """)
    public static let nodeosClockOff = Self(
        "nodeos_clock_off", .trouble, clause: "but its \(NodeosFault.clockOff.text)",
        "The clock of this machine or its nodeos is off by seconds; set it.",
        remedy: "Run `timedatectl set-ntp true`.")
    public static let nodeosPaused = Self(
        "nodeos_paused", .passing, clause: "and its nodeos is being resumed",
        "The local nodeos has not resumed yet; if this lasts, read its log.")
    public static let nodeosSignerFailed = Self(
        "nodeos_signer_failed", .trouble, clause: "but no signature can be made",
        "The local nodeos asks for an unknown key, or keosd does not sign; unlock the wallet, or correct nodeos.signer.",
        remedy:
            "`prodha status` has keosd's answer and the command for it. For an unknown key, run `prodha validate --nodeos-config /etc/nodeos/config.ini`."
    )
    public static let nodeosUnsupported = Self(
        "nodeos_unsupported", .trouble, clause: "but its \(NodeosFault.unsupported.text)",
        "This version of nodeos is not supported; use Spring 1.x, or Leap 4 or 5.")
    public static let nodeosWithoutVotes = Self(
        "nodeos_without_votes", .trouble, clause: "but its \(NodeosFault.withoutVotes.text)",
        "The local nodeos gets no finalizer votes; check its p2p links, and that enough finalizers run.")
    public static let nodeosOtherProducers = Self(
        "nodeos_other_producers", .trouble, clause: "but the chain has other producers",
        "The group expects to make all blocks, but the chain has other producers; write nodeos.producers into every file.",
        remedy: """
            See [When the chain gets other \
            producers](../guides/private-chain.md#when-the-chain-gets-other-producers).
            """)
    public static let nodeosLinkPastGate = Self(
        "nodeos_link_past_gate", .trouble, clause: "but its \(NodeosFault.linkPastGate.text)",
        "The local nodeos has a p2p link past the gate; stop the node that connects to nodeos's own port.",
        remedy: "See [Links past the gate](nodeos.md#links-past-the-gate).")
    public static let witness = Self(
        "witness", .passing, clause: "but has no nodeos", "This peer has no nodeos, and hands leadership on.")
    public static let draining = Self(
        "draining", .intended, clause: "but is handing leadership over", "This peer is handing leadership over.")
    public static let shuttingDown = Self(
        "shutting_down", .intended, clause: "but is shutting down", "This peer is shutting down.")

    public static let known: [Self] = [
        .notLeader, .noLeader, .noQuorum, .leaseExpired, .leaseWait, .termNotApplied, .regionStandby, .regionPaused,
        .regionUnconfirmed, .regionsInConflict, .askingMembers, .otherSigner, .groupSuperseded, .nodeosUnreachable,
        .nodeosBehind,
        .nodeosDiverged,
        .nodeosWrongChain, .nodeosClockOff, .nodeosPaused, .nodeosSignerFailed, .nodeosUnsupported,
        .nodeosWithoutVotes, .nodeosOtherProducers, .nodeosLinkPastGate, .witness, .draining, .shuttingDown,
    ]
}
