// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// The requests with which operators change something, and their bodies and answers.

extension Endpoints {
    static let ofOperators: [any AnyEndpoint] = [
        transfer, maintenance, addMember, removeMember, setMember, survive, rejoin, pause, resume, deactivate, activate,
        rebase, confirm, beginSwitch, endSwitch, discardLoss, createSnapshot, reportReinit, checkSettings, setSettings,
        addToken, revokeToken, addRegion, removeRegion, requestOfMachine,
    ]

    public static let transfer = OperatorEndpoint<TransferRequest, TransferDocument>("transfer")
    public static let maintenance = OperatorEndpoint<MaintenanceRequest, MaintenanceDocument>("maintenance")

    public static let addMember = OperatorEndpoint<MemberAddRequest, MembersDocument>("member/add")
    public static let removeMember = OperatorEndpoint<MemberRemoveRequest, MembersDocument>("member/remove")
    public static let setMember = OperatorEndpoint<MemberSetRequest, MembersDocument>("member/set")
    public static let survive = OperatorEndpoint<OwnPeerRequest, MembersDocument>("survive")
    public static let rejoin = OperatorEndpoint<OwnPeerRequest, MembersDocument>("rejoin")

    /// Any peer answers, and changes nothing.
    public static let checkSettings: OperatorEndpoint<SettingsRequest, SettingsDocument> = .init("config/check")
    public static let setSettings: ConfigurationEndpoint<SettingsRequest> = .init("config/set")
    public static let addToken: ConfigurationEndpoint<TokenAddRequest> = .init("token/add")
    public static let revokeToken: ConfigurationEndpoint<TokenRevokeRequest> = .init("token/revoke")
    public static let addRegion: ConfigurationEndpoint<RegionAddRequest> = .init("region/add")
    public static let removeRegion: ConfigurationEndpoint<RegionRemoveRequest> = .init("region/remove")

    public static let pause = RegionEndpoint("region/pause")
    public static let resume = RegionEndpoint("region/resume")
    public static let deactivate = RegionEndpoint("region/deactivate")
    public static let activate = RegionEndpoint("region/activate", takesBlock: true)
    public static let rebase = RegionEndpoint("region/rebase", takesBlock: true)
    public static let confirm = RegionEndpoint("region/confirm")
    public static let beginSwitch = OperatorEndpoint<SwitchRecord, RegionDocument>("region/switch/begin")
    public static let endSwitch = OperatorEndpoint<SwitchEndRequest, RegionDocument>("region/switch/end")

    public static let discardLoss = OperatorEndpoint<LossDiscardRequest, LossDiscardDocument>("loss/discard")

    public static let requestOfMachine: OperatorEndpoint<MachineRequest, MachineDocument> = .init("machine/request")

    public static let createSnapshot = OperatorEndpoint<SnapshotRequest, SnapshotsDocument>("snapshots/create")
    public static let reportReinit = OperatorEndpoint<ReinitResult, ReinitResult>("reinit/report")
}

/// A request whose body has the members of `Change` and of `RequestMetadata`.
public typealias OperatorEndpoint<Change: DocumentPart, Answer> = Endpoint<OperatorRequest<Change>, Answer>
public typealias ConfigurationEndpoint<Change: DocumentPart> = OperatorEndpoint<Change, ConfigurationChangeDocument>
public typealias RegionEndpoint = OperatorEndpoint<RegionRequest, RegionDocument>

extension Endpoint {
    /// - Parameter name: the path below `/v1/prodha/`.
    fileprivate init<Change>(_ name: String, takesBlock: Bool = false) where Body == OperatorRequest<Change> {
        self.init([.post], "/v1/prodha/" + name, needs: .operating, takesBlock: takesBlock)
    }
}

/// A change, and the endpoint that takes it.
public struct OperatorCall: Sendable {
    public let endpoint: any AnyEndpoint
    private let change: any DocumentPart

    public init<Change, Answer>(_ endpoint: OperatorEndpoint<Change, Answer>, _ change: Change) {
        self.endpoint = endpoint
        self.change = change
    }

    public func body(with metadata: RequestMetadata) -> [UInt8] { metadata.body(requesting: change) }
}

/// Optional fields of every mutating request: who is asking, and why.
public struct RequestMetadata: Codable, Hashable, Sendable {
    /// The idempotency key. If null, the peer generates one.
    @Nullable public var operation: String?
    /// The name that the caller gives, such as `alice@bp1`. If null, only its address is recorded.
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

/// The body of a mutating request: one JSON object with the members of both the change and the metadata.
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

/// The body of `region/pause`, `resume`, `deactivate`, `activate`, `confirm` and `rebase`. All of it is optional.
public struct RegionRequest: Codable, Hashable, Sendable {
    /// If set, the request is refused unless this is the current epoch.
    @Nullable public var expects: Epoch?
    /// The new epoch. Defaults to the next one.
    @Nullable public var epoch: Epoch?
    /// For `deactivate`: standby, which is the default, or activating.
    @Nullable public var state: RegionActivity?
    /// The packed block from which the region continues, in hex.
    @Nullable public var base: String?
    /// If set, the request is refused unless this switch is open in the region.
    @Nullable public var `switch`: String?
    /// Raises the epoch even if the state stays the same, which fences off requests that expect the previous epoch.
    @Nullable public var renew: Bool?
    /// For `activate`: proceeds even if another region is active or unreachable.
    @Nullable public var force: Bool?
    /// For a forced `activate`: what the caller knows about the lost region. The peer adds what it knows.
    @Nullable public var givenUp: GivenUpRegion?
    /// For `activate`: the caller has seen the former producer end, so the chain's head need not stand still for long.
    public var producerEnded: Bool?
    /// With `producerEnded`: how long ago. Blocks that have been signed since count against the activation.
    public var producerEndedAgeMS: Milliseconds?
    /// For `activate` and `confirm`: the nodeos whose blocks have arrived in the producer's last turn has stopped since.
    public var producerStopped: Bool?
    /// For `activate` and `confirm`: a thief signs the producer's blocks, and the group is to sign beside it for a day.
    public var keyStolen: Bool?
    /// For `activate` and `confirm`: a sole producer gives up the blocks that only outside nodes have, or may have.
    public var acceptLoss: Bool?
    /// For a forced `activate`: the region continues from its own last block, even if another region has left that out.
    public var ownBranch: Bool?

    public init(
        expects: Epoch? = nil, epoch: Epoch? = nil, state: RegionActivity? = nil, base: String? = nil,
        switch: String? = nil, renew: Bool? = nil, force: Bool? = nil, givenUp: GivenUpRegion? = nil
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

/// The answer to every change below `region/`: the region's committed state.
public struct RegionDocument: Document {
    public var schemaVersion = SchemaVersion.current
    /// False if the requested state was already in effect.
    public var changed: Bool
    public var epoch: Epoch
    public var regionActive: Bool
    public var state: RegionActivity
    public var paused: Bool
    /// See `RegionReportDocument`.
    public var activatedEpoch: Epoch
    /// The entry that made the change. Null if nothing changed.
    @Nullable public var index: UInt64?
    @Nullable public var head: BlockReference?
    @Nullable public var `switch`: OpenSwitch?

    public init(
        changed: Bool, epoch: Epoch, state: RegionActivity, paused: Bool,
        activatedEpoch: Epoch, index: UInt64? = nil, head: BlockReference? = nil,
        switch: OpenSwitch? = nil
    ) {
        self.changed = changed
        self.epoch = epoch
        self.regionActive = state == .active
        self.state = state
        self.paused = paused
        self.activatedEpoch = activatedEpoch
        self.index = index
        self.head = head
        self.switch = `switch`
    }
}

/// The body of `maintenance`.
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
    /// False if the requested state was already in effect.
    public var changed: Bool
    public var peer: Int
    public var on: Bool
    @Nullable public var index: UInt64?
    /// The leader afterwards, or -1 if none is known. A leader that enters maintenance hands over before it answers.
    public var leaderID: Int

    public init(changed: Bool, peer: Int, on: Bool, index: UInt64? = nil, leaderID: Int) {
        self.changed = changed
        self.peer = peer
        self.on = on
        self.index = index
        self.leaderID = leaderID
    }
}

/// The body of `transfer`.
public struct TransferRequest: Codable, Hashable, Sendable {
    /// The id of the next leader. If null, the leader chooses the most up-to-date healthy peer.
    @Nullable public var to: Int?
    /// Restricts the leader's choice to the peers of this site.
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
