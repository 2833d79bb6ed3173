// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The answer of `history`: the most recent operator actions and leaders, oldest first.
public struct HistoryDocument: Document {
    /// A peer keeps this many leaders, other entries, and gaps.
    public static let kept = 100

    public var schemaVersion = SchemaVersion.current
    public var region: String
    public var entries: [HistoryEntry]
    /// Recent time slots in which the group failed to produce. Each entry has the index of the next block, and its
    /// `outcome` gives the cause. Null at a witness among other producers, which cannot count them.
    @Nullable public var missedSlots: [HistoryEntry]?

    public init(region: String, entries: [HistoryEntry], missedSlots: [HistoryEntry]? = nil) {
        self.region = region
        self.entries = entries
        self.missedSlots = missedSlots
    }

    /// Both lists, in log order.
    public var all: [HistoryEntry] { (entries + (missedSlots ?? [])).sorted { $0.index < $1.index } }

    /// How many slots were missed between the block of this entry and the group's block before it. Nil if the peer
    /// does not count them.
    public func missedSlots(before entry: LogEntryDocument) -> Int? {
        missedSlots?.filter { $0.ends(at: entry) }.compactMap(\.slots).reduce(0) { $0 + Int(UInt32(clamping: $1)) }
    }
}

public struct HistoryEntry: Codable, Hashable, Sendable {
    public var index: UInt64
    public var term: UInt64
    /// The region's epoch after the event.
    public var epoch: Epoch
    /// By the clock of the peer that wrote the entry. Null if the entry has no time.
    @Nullable public var at: UTCInstant?
    public var event: HistoryEvent
    /// The peer that the event concerns. Null for an event of the region.
    @Nullable public var peer: Int?
    /// The block from which the region continues, if the change named one or gave up another region.
    @Nullable public var base: UInt32?
    /// Set for a forced activation.
    @Nullable public var givenUp: GivenUpRegion?
    /// For a switch, a text like "east to west, planned". For `left_behind`, which region continued from which block.
    @Nullable public var about: String?
    /// For `missed_slots`, how many.
    @Nullable public var slots: Int?
    /// Null if no operator requested it.
    @Nullable public var act: OperatorAct?
    public var result: HistoryResult
    /// A short explanation of the result.
    @Nullable public var outcome: String?
    /// How long it took, by the clocks of the two peers that wrote its beginning and its end.
    @Nullable public var durationMS: Milliseconds?

    public init(
        index: UInt64, term: UInt64, epoch: Epoch, at: UTCInstant?, event: HistoryEvent, peer: Int? = nil,
        base: UInt32? = nil, givenUp: GivenUpRegion? = nil, about: String? = nil, slots: Int? = nil,
        act: OperatorAct? = nil,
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
        self.slots = slots
        self.act = act
        self.result = result
        self.outcome = outcome
        self.durationMS = durationMS
    }

    /// Whether the entry's block ended these missed slots. Dropped blocks may have the same index, but an earlier height.
    public func ends(at entry: LogEntryDocument) -> Bool {
        index == entry.index && base != nil && base == entry.block?.number
    }
}

/// The kind of a history entry.
public struct HistoryEvent: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// A peer leads a new term.
    public static let leads: Self = "leads"
    public static let transfer: Self = "transfer"
    /// Only in the log: a transfer ended, and the previous leader still leads.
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
    /// An operator confirmed that no other region is active.
    public static let confirm: Self = "confirm"
    /// A switch between regions, from its beginning to its end.
    public static let failover: Self = "failover"
    /// Another region continued without the last blocks of this one, which had stopped.
    public static let leftBehind: Self = "left_behind"
    /// A new member gets the log, and has no vote yet.
    public static let memberAdded: Self = "member_added"
    /// A new member has caught up and became a voter.
    public static let memberVotes: Self = "member_votes"
    /// A member's address, site or witness has changed.
    public static let memberChanged: Self = "member_changed"
    public static let memberRemoved: Self = "member_removed"
    /// A setting, a token, a region or a peer of another region has changed. `about` says how.
    public static let configuration: Self = "configuration"
    /// Only in the log: a removed peer may stop.
    public static let memberReleased: Self = "member_released"
}

public struct HistoryResult: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    public static let done: Self = "done"
    public static let failed: Self = "failed"
    /// Not known yet.
    public static let open: Self = "open"
}
