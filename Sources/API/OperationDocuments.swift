// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Who asks for a change, and why.
public struct RequestMetadata: Codable, Hashable, Sendable {
    /// Names the request. Null: the peer makes a name up.
    @Nullable public var operation: String?
    /// As callers call themselves: `alice@bp1`. Null: only the address is kept.
    @Nullable public var who: String?
    @Nullable public var reason: String?

    public init(operation: String? = nil, who: String? = nil, reason: String? = nil) {
        self.operation = operation
        self.who = who
        self.reason = reason
    }

    /// The JSON body that requests `change` with this metadata.
    public func body(requesting change: some DocumentPart) -> [UInt8] { OperatorRequest(change, self).json() }
}

/// The body of every call that changes something: the members of the change and those of the metadata, side by side.
public struct OperatorRequest<Change: DocumentPart>: Document {
    public var change: Change
    public var metadata: RequestMetadata

    public init(_ change: Change, _ metadata: RequestMetadata = RequestMetadata()) {
        self.change = change
        self.metadata = metadata
    }

    public init(from decoder: any Decoder) throws {
        change = try Change(from: decoder)
        metadata = try RequestMetadata(from: decoder)
    }

    public func encode(to encoder: any Encoder) throws {
        try change.encode(to: encoder)
        try metadata.encode(to: encoder)
    }
}

/// What `region/pause`, `resume`, `deactivate`, `activate`, `confirm` and `rebase` are asked for. Every field may be left out, and so
/// may the body.
public struct RegionRequest: Codable, Hashable, Sendable {
    /// The epoch that must stand, or nothing is done. Null: whichever stands.
    @Nullable public var expects: UInt64?
    /// The epoch to be set, above `expects`. Null: the next one.
    @Nullable public var epoch: UInt64?
    /// Of `deactivate`: what it becomes, standby or activating. Null: standby.
    @Nullable public var state: RegionStanding?
    /// The packed block that the region goes on from, in hex.
    @Nullable public var base: String?
    /// The switch that this is a step of: nothing is done unless that one is open in the region's log.
    @Nullable public var `switch`: String?
    /// True: the epoch grows although the state that is asked for stands, so that what was asked for with the epoch before
    /// is refused.
    @Nullable public var renew: Bool?
    /// Of `activate`: true, although another region is active or cannot be asked.
    @Nullable public var force: Bool?
    /// Of a forced `activate`: which region is given up, and what the caller knows of it. The peer adds what it knows.
    @Nullable public var givenUp: GivenUpDocument?

    public init(
        expects: UInt64? = nil, epoch: UInt64? = nil, state: RegionStanding? = nil, base: String? = nil,
        switch: String? = nil, renew: Bool? = nil, force: Bool? = nil, givenUp: GivenUpDocument? = nil
    ) {
        self.givenUp = givenUp
        self.expects = expects
        self.epoch = epoch
        self.state = state
        self.base = base
        self.switch = `switch`
        self.renew = renew
        self.force = force
    }
}

/// The answer of every call under `region/`: the region's state as it stands now, committed by the quorum.
public struct RegionDocument: Document {
    public var schemaVersion = SchemaVersion.current
    /// False: it was so already, and nothing was done.
    public var changed: Bool
    public var epoch: UInt64
    public var regionActive: Bool
    @Nullable public var state: RegionStanding?
    public var paused: Bool
    /// As in the region's report. Null from a peer that does not say.
    @Nullable public var activatedEpoch: UInt64?
    /// The entry that made it so; null when nothing was done.
    @Nullable public var index: UInt64?
    @Nullable public var head: BlockReference?
    @Nullable public var `switch`: SwitchDocument?

    public init(
        changed: Bool, epoch: UInt64, regionActive: Bool, state: RegionStanding? = nil, paused: Bool,
        activatedEpoch: UInt64? = nil, index: UInt64? = nil, head: BlockReference? = nil,
        switch: SwitchDocument? = nil
    ) {
        self.changed = changed
        self.epoch = epoch
        self.regionActive = regionActive
        self.state = state
        self.paused = paused
        self.activatedEpoch = activatedEpoch
        self.index = index
        self.head = head
        self.switch = `switch`
    }
}

/// What `maintenance` is asked for.
public struct MaintenanceRequest: Codable, Hashable, Sendable {
    public var peer: Int
    public var on: Bool

    public init(peer: Int, on: Bool) {
        self.peer = peer
        self.on = on
    }
}

/// The answer of `maintenance`: committed by the quorum.
public struct MaintenanceDocument: Document {
    public var schemaVersion = SchemaVersion.current
    /// False: it was so already, and nothing was done.
    public var changed: Bool
    public var peer: Int
    public var on: Bool
    @Nullable public var index: UInt64?
    /// Who leads afterwards, -1 when nobody is known to; a leader in maintenance hands over first.
    public var leaderID: Int

    public init(changed: Bool, peer: Int, on: Bool, index: UInt64? = nil, leaderID: Int) {
        self.changed = changed
        self.peer = peer
        self.on = on
        self.index = index
        self.leaderID = leaderID
    }
}

/// What `transfer` is asked for.
public struct TransferRequest: Codable, Hashable, Sendable {
    /// The id of the peer that is to lead. Null: the leader chooses the one that is closest behind and well.
    @Nullable public var to: Int?
    /// Left out: a peer of any site. Of several the leader chooses.
    public var site: String?

    public init(to: Int? = nil, site: String? = nil) {
        self.to = to
        self.site = site
    }
}

/// The answer of `transfer`: the other peer leads.
public struct TransferDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var leaderID: Int
    public var term: UInt64

    public init(leaderID: Int, term: UInt64) {
        self.leaderID = leaderID
        self.term = term
    }
}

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
