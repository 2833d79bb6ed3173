// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The answer of `/v1/prodha/region`: the state that a region reports to other regions.
public struct RegionReportDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var region: String
    /// The reporting peer. In a second-hand report, the peer that reported the head, or -1.
    public var peer: Int
    /// Increases with every change of the region's state.
    public var epoch: Epoch
    public var state: RegionActivity
    public var paused: Bool
    /// The epoch of the last activation, or 0. Of two active regions, the one with the higher value wins.
    public var activatedEpoch: Epoch
    /// True if the report is up to date: the peer holds the lease or has just heard from the leader, and it has applied
    /// everything that was committed before that leader's term.
    public var current: Bool
    /// -1 if no leader is known.
    public var leaderID: Int
    public var term: UInt64
    @Nullable public var head: BlockReference?
    /// The block from which the last activation or rebase continued. Null in a second-hand report.
    @Nullable public var base: BlockReference?
    /// The last block that came from another region, if known. This region produced all later ones.
    @Nullable public var inherited: BlockReference?
    @Nullable public var `switch`: OpenSwitch?
    /// Only present, and true, at an active region's leader that has not made sure that no other region took over.
    public var unconfirmed: Bool?
    /// Only present if a survivor has continued the group: when it last did.
    public var survivedAt: UTCInstant?
    /// The chain in the region's log. Absent without nodeos.
    public var chainID: String?
    /// Only present once the peer knows of a change to the shared configuration: see `SharedState.digest`.
    public var configurationDigest: String?
    /// The port at which the peers of all regions reach this peer's p2p gate. Absent without one, and in a second-hand report.
    public var gatePort: Int?

    public init(
        region: String, peer: Int, epoch: Epoch, state: RegionActivity, paused: Bool, activatedEpoch: Epoch,
        current: Bool, leaderID: Int, term: UInt64, head: BlockReference? = nil, base: BlockReference? = nil,
        inherited: BlockReference? = nil, switch: OpenSwitch? = nil
    ) {
        self.region = region
        self.peer = peer
        self.epoch = epoch
        self.state = state
        self.paused = paused
        self.activatedEpoch = activatedEpoch
        self.current = current
        self.leaderID = leaderID
        self.term = term
        self.head = head
        self.base = base
        self.inherited = inherited
        self.switch = `switch`
    }
}

/// The body of `region/switch/end`. That of `region/switch/begin` is a `SwitchRecord`.
public struct SwitchEndRequest: Codable, Hashable, Sendable {
    public var id: String
    public var result: SwitchResult
    /// A description of the result, at most 512 bytes long.
    public var words: String
    /// From the old region's last block to the new one's first, by the blocks' times, in milliseconds.
    @Nullable public var gapMS: Int64?

    public init(id: String, result: SwitchResult, words: String, gapMS: Int64? = nil) {
        self.id = id
        self.result = result
        self.words = words
        self.gapMS = gapMS
    }
}
