// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The answer of `history`: the latest operators' actions and leaders, as the log of the group tells them, oldest first.
public struct HistoryDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var region: String
    public var entries: [HistoryEntry]
    /// The latest time slots in which the group should have made a block and made none: each entry is that of the next block, and
    /// its `outcome` says what happened between. Null from a peer that does not say.
    @Nullable public var missedSlots: [HistoryEntry]?

    public init(region: String, entries: [HistoryEntry], missedSlots: [HistoryEntry]? = nil) {
        self.region = region
        self.entries = entries
        self.missedSlots = missedSlots
    }

    /// All of them, in the order of the log.
    public var all: [HistoryEntry] { (entries + (missedSlots ?? [])).sorted { $0.index < $1.index } }
}

public struct HistoryEntry: Codable, Hashable, Sendable {
    /// Of the log.
    public var index: UInt64
    public var term: UInt64
    /// The region's epoch after it.
    public var epoch: UInt64
    /// By the clock of the peer that wrote it; null when the entry does not say.
    @Nullable public var at: UTCInstant?
    public var event: HistoryEvent
    /// Whom it is about: who leads, who is to lead, who is in maintenance. Null for a region.
    @Nullable public var peer: Int?
    /// The block that the region goes on from, when a change named one or gave another region up.
    @Nullable public var base: UInt32?
    /// Of an activation by force.
    @Nullable public var givenUp: GivenUpDocument?
    /// Of a switch: from where to where, and of which kind: "east to west, planned". Of `left_behind`: who went on, and where.
    @Nullable public var about: String?
    /// Null where no operator asked for it.
    @Nullable public var act: ActDocument?
    public var result: HistoryResult
    /// The result in a few words, where there is more to say.
    @Nullable public var outcome: String?
    /// How long it took, by the clocks of the two peers that wrote its beginning and its end.
    @Nullable public var durationMS: Milliseconds?

    public init(
        index: UInt64, term: UInt64, epoch: UInt64, at: UTCInstant?, event: HistoryEvent, peer: Int? = nil,
        base: UInt32? = nil, givenUp: GivenUpDocument? = nil, about: String? = nil, act: ActDocument? = nil,
        result: HistoryResult = .done, outcome: String? = nil, durationMS: Milliseconds? = nil
    ) {
        self.givenUp = givenUp
        self.index = index
        self.term = term
        self.epoch = epoch
        self.at = at
        self.event = event
        self.peer = peer
        self.base = base
        self.about = about
        self.act = act
        self.result = result
        self.outcome = outcome
        self.durationMS = durationMS
    }
}

/// What happened.
public struct HistoryEvent: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// A peer leads a new term.
    public static let leads: Self = "leads"
    public static let transfer: Self = "transfer"
    /// In the log alone: the end of a transfer whose leader of before still leads.
    public static let transferFailed: Self = "transfer_failed"
    public static let maintenanceOn: Self = "maintenance_on"
    public static let maintenanceOff: Self = "maintenance_off"
    public static let pause: Self = "pause"
    public static let resume: Self = "resume"
    public static let active: Self = "active"
    public static let standby: Self = "standby"
    public static let activating: Self = "activating"
    /// Only in `missed_slots`.
    public static let missedSlots: Self = "missed_slots"
    /// An operator's word that no other region is active.
    public static let confirm: Self = "confirm"
    /// A switch between regions, from its beginning to its end.
    public static let failover: Self = "failover"
    /// Another region went on without the last blocks of this one, which had stopped.
    public static let leftBehind: Self = "left_behind"
    /// A new member gets the log, and has no vote yet.
    public static let memberAdded: Self = "member_added"
    /// It has caught up, and its vote counts.
    public static let memberVotes: Self = "member_votes"
    public static let memberRemoved: Self = "member_removed"
    /// Only in the log: a removed peer may stop.
    public static let memberReleased: Self = "member_released"
}

/// How it ended.
public struct HistoryResult: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    public static let done: Self = "done"
    public static let failed: Self = "failed"
    /// Not known yet.
    public static let open: Self = "open"
}
