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
