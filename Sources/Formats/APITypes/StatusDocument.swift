// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// A peer's report about itself, its group and its region.
public struct StatusDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var peer: Peer
    public var raft: Raft
    public var peers: [OtherPeer]
    public var production: Production
    /// Peers that lead only if no other can.
    public var maintenance: [Maintenance]
    /// The other regions, as this peer heard of them last.
    public var regions: [OtherRegion]
    /// Null when no nodeos is attached.
    @Nullable public var nodeos: Nodeos?
    @Nullable public var transactions: Transactions?
    public var evidence: Evidence
    /// Only present once this peer knows of a change to the shared configuration.
    public var shared: SharedState?
    /// The last known status of the other peers. Null unless requested with `group=true`.
    @Nullable public var group: [KnownStatus]?

    public init(
        peer: Peer, raft: Raft, peers: [OtherPeer], production: Production, maintenance: [Maintenance] = [],
        regions: [OtherRegion] = [], nodeos: Nodeos? = nil, transactions: Transactions? = nil,
        evidence: Evidence, group: [KnownStatus]? = nil
    ) {
        self.evidence = evidence
        self.group = group
        self.maintenance = maintenance
        self.regions = regions
        self.peer = peer
        self.raft = raft
        self.peers = peers
        self.production = production
        self.nodeos = nodeos
        self.transactions = transactions
    }

    /// The peer that answers.
    public struct Peer: Codable, Hashable, Sendable {
        public var id: Int
        public var region: String
        /// Where other peers reach it.
        public var address: String
        /// Where its HTTP API is reached.
        public var api: String
        public var version: String
        public var uptimeMS: Milliseconds
        public var time: UTCInstant
        /// Empty without TLS.
        public var certificates: [Certificate]
        @Nullable public var site: String?
        /// A witness votes and stores, and has no nodeos. Null while the peer is not a member.
        @Nullable public var witness: Bool?
        public var isWitness: Bool { witness == true }
        /// The peer is new and has no vote yet.
        public var joining: Bool

        public init(
            id: Int, region: String, address: String, api: String, version: String, uptimeMS: Milliseconds,
            time: UTCInstant, certificates: [Certificate] = [], site: String? = nil, witness: Bool? = false,
            joining: Bool = false
        ) {
            self.joining = joining
            self.site = site
            self.witness = witness
            self.time = time
            self.certificates = certificates
            self.id = id
            self.region = region
            self.address = address
            self.api = api
            self.version = version
            self.uptimeMS = uptimeMS
        }
    }

    public struct Certificate: Codable, Hashable, Sendable {
        /// `peers`, `api` or `broker`.
        public var use: String
        public var subject: String
        public var expiresAt: UTCInstant

        public init(use: String, subject: String, expiresAt: UTCInstant) {
            self.use = use
            self.subject = subject
            self.expiresAt = expiresAt
        }
    }

    public struct Raft: Codable, Hashable, Sendable {
        public var role: RaftRole
        public var term: UInt64
        /// -1 if no leader is known.
        public var leaderID: Int
        public var commitIndex: UInt64
        public var appliedIndex: UInt64
        public var lastIndex: UInt64
        /// 0 when there is no snapshot.
        public var snapshotIndex: UInt64
        public var quorumSize: Int
        public var lease: Lease
        /// The site to which leadership returns by itself; null without one.
        @Nullable public var preferredSite: String?
        /// The entry that changed the members last; 0: they are still those of the files.
        public var membersIndex: UInt64

        public init(
            role: RaftRole, term: UInt64, leaderID: Int, commitIndex: UInt64, appliedIndex: UInt64,
            lastIndex: UInt64, snapshotIndex: UInt64, quorumSize: Int, lease: Lease, preferredSite: String? = nil,
            membersIndex: UInt64 = 0
        ) {
            self.membersIndex = membersIndex
            self.preferredSite = preferredSite
            self.role = role
            self.term = term
            self.leaderID = leaderID
            self.commitIndex = commitIndex
            self.appliedIndex = appliedIndex
            self.lastIndex = lastIndex
            self.snapshotIndex = snapshotIndex
            self.quorumSize = quorumSize
            self.lease = lease
        }
    }

    /// The leader's lease, if this peer holds it.
    public struct Lease: Codable, Hashable, Sendable {
        public var held: Bool
        /// The rest of the lease if it is held; otherwise the rest of the wait for an earlier leader's lease.
        public var remainingMS: Milliseconds
        /// The configured length.
        public var expiryMS: Milliseconds

        public init(held: Bool, remainingMS: Milliseconds, expiryMS: Milliseconds) {
            self.held = held
            self.remainingMS = remainingMS
            self.expiryMS = expiryMS
        }
    }

    /// Another peer of the group, as seen from this one.
    public struct OtherPeer: Codable, Hashable, Sendable {
        public var id: Int
        public var address: String
        /// Where its HTTP API is reached, so that tools that know one peer find the others.
        @Nullable public var api: String?
        public var connected: Bool
        /// Null before the first contact.
        @Nullable public var lastContactMS: Milliseconds?
        /// Null unless this peer leads.
        @Nullable public var matchIndex: UInt64?
        /// Null before it was measured.
        @Nullable public var rttMS: Milliseconds?
        public var state: PeerLinkState
        @Nullable public var site: String?
        public var witness: Bool
        public var joining: Bool

        public init(
            id: Int, address: String, api: String? = nil, connected: Bool, lastContactMS: Milliseconds? = nil,
            matchIndex: UInt64? = nil, rttMS: Milliseconds? = nil, state: PeerLinkState, site: String? = nil,
            witness: Bool = false, joining: Bool = false
        ) {
            self.joining = joining
            self.site = site
            self.witness = witness
            self.id = id
            self.address = address
            self.api = api
            self.connected = connected
            self.lastContactMS = lastContactMS
            self.matchIndex = matchIndex
            self.rttMS = rttMS
            self.state = state
        }
    }

    /// Another region, as this peer heard of it last.
    public struct OtherRegion: Codable, Hashable, Sendable {
        public var name: String
        /// The age of the report. Both are null until the first one arrives.
        @Nullable public var ageMS: Milliseconds?
        @Nullable public var report: RegionReportDocument?
        /// The age of the last up-to-date report that this peer has fetched itself. Only present if it has had one.
        public var currentAgeMS: Milliseconds?
        /// Only present, and true, if a nodeos of that region runs on a fork that has shown only since the last report.
        public var forked: Bool?
        /// That region's last block, if this peer has fetched it to continue from it. Null with an attached nodeos.
        @Nullable public var held: BlockReference?
        public var peers: [Contact]

        /// The result of polling a peer of another region.
        public struct Contact: Codable, Hashable, Sendable {
            public var id: Int
            /// The age of its last answer; null if there was none since this peer started.
            @Nullable public var ageMS: Milliseconds?
            /// Why the last request failed, if it did.
            @Nullable public var trouble: String?

            public init(id: Int, ageMS: Milliseconds? = nil, trouble: String? = nil) {
                self.id = id
                self.ageMS = ageMS
                self.trouble = trouble
            }
        }

        public init(
            name: String, ageMS: Milliseconds? = nil, report: RegionReportDocument? = nil,
            held: BlockReference? = nil, peers: [Contact] = []
        ) {
            self.name = name
            self.ageMS = ageMS
            self.report = report
            self.held = held
            self.peers = peers
        }
    }

    /// Whether this peer may produce, and the state of its region.
    public struct Production: Codable, Hashable, Sendable {
        public var regionActive: Bool
        public var state: RegionActivity
        /// The epoch at which the region last became active.
        public var activatedEpoch: Epoch
        /// A switch that has begun and not ended.
        @Nullable public var `switch`: OpenSwitch?
        @Nullable public var lastDrill: Drill?
        /// Another region went on without this one, and this region has not been active since.
        @Nullable public var superseded: LossDocument.Superseded?
        /// The epochs of the losses of which this peer has a record on its disk. Only present if it has any.
        public var keptLosses: [Epoch]?
        /// One for each record of a loss that this peer has compared with the chain. Only present if there is any.
        public var lostTransactions: [LostTransactions]?
        /// Grows with each change of the region's state.
        public var epoch: Epoch
        public var paused: Bool
        /// Who paused it and why; null while it is not paused, and where nobody said.
        @Nullable public var pause: OperatorAct?
        public var canProduce: Bool
        /// Null when it may produce.
        @Nullable public var reason: CanProduceReason?
        /// The committed head; null before the first block.
        @Nullable public var head: Head?
        public var control: ProducerControl
        /// The group's time slots without a block since this peer started, by cause.
        public var missedSlots: [String: UInt64]
        /// The slots for which this peer has no block, and cannot tell yet whether the chain has one. Absent if there are none.
        public var unconfirmedSlots: Int?
        /// On a chain with several producers: how long the leader must wait to hand over without an empty time slot; 0
        /// between its producer's turns. Null where no wait applies.
        @Nullable public var turnEndsInMS: Milliseconds?
        /// This peer leads a region that has returned, and has not ruled out that somebody continued the chain without it.
        public var looksForSurvivor: Bool = false
        /// The group makes all blocks, and this peer could make the one after `head`, even if another region has left that out.
        public var holdsLastBlock: Bool = false
        /// The height of the last block that the region has taken over from another one. Absent if there is none.
        public var inheritedBlockNum: UInt32?
        /// The chain in the group's log. Absent without nodeos.
        public var chainID: String?

        public init(
            state: RegionActivity, activatedEpoch: Epoch,
            switch: OpenSwitch? = nil, lastDrill: Drill? = nil, superseded: LossDocument.Superseded? = nil,
            epoch: Epoch, paused: Bool, pause: OperatorAct? = nil, canProduce: Bool,
            reason: CanProduceReason? = nil, head: Head? = nil, control: ProducerControl = .nobody,
            missedSlots: [String: UInt64] = [:], turnEndsInMS: Milliseconds? = nil, keptLosses: [Epoch]? = nil
        ) {
            self.keptLosses = keptLosses
            self.turnEndsInMS = turnEndsInMS
            self.missedSlots = missedSlots
            self.control = control
            self.state = state
            self.activatedEpoch = activatedEpoch
            self.switch = `switch`
            self.lastDrill = lastDrill
            self.superseded = superseded
            self.pause = pause
            self.regionActive = state == .active
            self.epoch = epoch
            self.paused = paused
            self.canProduce = canProduce
            self.reason = reason
            self.head = head
        }
    }

    /// A peer in maintenance, and who wanted that.
    public struct Maintenance: Codable, Hashable, Sendable {
        public var peer: Int
        public var act: OperatorAct

        public init(peer: Int, act: OperatorAct) {
            self.peer = peer
            self.act = act
        }
    }

    public struct Head: Codable, Hashable, Sendable {
        public var blockNum: UInt32
        public var blockID: String
        /// When this peer applied it; null when it came with a snapshot or before a restart.
        @Nullable public var committedAt: UTCInstant?

        public init(blockNum: UInt32, blockID: String, committedAt: UTCInstant? = nil) {
            self.blockNum = blockNum
            self.blockID = blockID
            self.committedAt = committedAt
        }
    }
}

extension StatusDocument {
    /// The members that `prodha status` shows. Add new ones at the end, because scripts count the fields of the TSV.
    public static let columns: [StatusColumn<Self>] = [
        .init("term", title: "term", isNumber: true, dropOrder: 7) { $0.raft.term },
        .init("leader_id") { $0.raft.leaderID },
        .init("lease_held") { $0.raft.lease.held },
        .init(
            "lease_remaining_ms", title: "lease", isNumber: true, dropOrder: 4,
            cell: { $0.raft.lease.held ? $0.raft.lease.remainingMS : nil }, value: { $0.raft.lease.remainingMS }),
        .init("commit_index", title: "commit", isNumber: true, dropOrder: 5) { $0.raft.commitIndex },
        .init("applied_index") { $0.raft.appliedIndex },
        .init("head_block_num", title: "head", isNumber: true, dropOrder: 6) { $0.production.head?.blockNum },
        .init("head_block_id") { $0.production.head?.blockID },
        .init("can_produce") { $0.production.canProduce },
        .init("reason") { $0.production.reason },
        .init("region_active") { $0.production.regionActive },
        .init("epoch") { $0.production.epoch },
        .init("paused") { $0.production.paused },
        .init(
            "version", title: "version", dropOrder: 1, cell: { printable($0.peer.version, limit: 24) },
            value: { $0.peer.version }),
        .init("uptime_ms", title: "uptime", isNumber: true, dropOrder: 2) { $0.peer.uptimeMS },
        .init("nodeos") { $0.nodeos?.condition },
        .init(
            "nodeos_head_block_num", title: "nodeos", isNumber: true,
            cell: { $0.nodeos.map { $0.head.map { "\($0.blockNum)" } ?? "-" } ?? "" },
            value: { $0.nodeos?.head?.blockNum }),
        .init("region_state") { $0.production.state },
        .init("activated_epoch") { $0.production.activatedEpoch },
        .init("switch") { $0.production.switch?.id },
    ]

    public var produceText: String {
        production.canProduce ? "yes" : production.reason.map { printable($0.rawValue, limit: 40) } ?? "no"
    }
}

/// What stops the block producer while its peer may not produce.
public struct ProducerControl: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// The peer itself, which has a nodeos attached.
    public static let nodeos: Self = "nodeos"
    /// Another program asks `can_produce`, as the operator has confirmed or a call has shown.
    public static let external: Self = "external"
    /// Nobody, as far as the peer knows.
    public static let nobody: Self = "none"
}

/// A peer's role in its group.
public struct RaftRole: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    public static let leader: Self = "leader"
    public static let follower: Self = "follower"
    public static let candidate: Self = "candidate"
}

/// The state of replication to another peer.
public struct PeerLinkState: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    public static let replicating: Self = "replicating"
    public static let probing: Self = "probing"
    public static let snapshot: Self = "snapshot"
    public static let unreachable: Self = "unreachable"
}
