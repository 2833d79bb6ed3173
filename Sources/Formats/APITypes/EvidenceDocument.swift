// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

extension StatusDocument {
    /// What the checks need beyond the rest of the status. A member is null if the peer could not find it out.
    public struct Evidence: Codable, Hashable, Sendable {
        /// The systemd unit of this peer, for remedies.
        public var service: String
        /// `restart`, `reinit` and `snapshot` work with this peer's name. Absent unless it runs under the package's unit.
        public var takesRequests: Bool?
        public var voter = true
        /// The peer follows a leader, or leads and hears a quorum.
        public var inQuorum = true
        public var shuttingDown = false
        /// The region is active, and this peer's file says `is_active_raft_cluster: false`.
        public var forbiddenByFile = false
        /// The store takes no writes: its disk is full or hangs.
        public var diskBlocked = false
        /// The median time of the store's last writes. Absent unless it has lately made enough of them.
        public var writeMS: Milliseconds?
        /// The peers that run with the data of another group than this peer's.
        public var peersOfOtherGroups: [Int] = []
        @Nullable public var disk: Disk?
        /// The disks of `nodeos.data_dirs`. One that cannot be measured has the size 0.
        @Nullable public var nodeosDisks: [Disk]?
        /// `nodeos.disk_threshold`, in percent.
        @Nullable public var diskThreshold: Int?
        /// `nodeos.disk_reserve_gb`. Absent unless it is set.
        public var diskReserveGibibytes: Int?
        /// Absent unless a system unit with such a limit runs nodeos.
        public var stopLimit: StopLimit?
        /// Absent unless the state lies in a folder of `nodeos.data_dirs` that the peer can see.
        public var stateFile: StateFile?
        /// Absent while nodeos answers, and if nothing shows why it does not.
        public var outage: NodeosOutage?
        /// The path of the configuration file, for remedies.
        @Nullable public var file: String?
        public var links: [PeerLink] = []
        /// The programs that this peer calls at another address than loopback.
        public var services: [Service] = []
        /// Where the names of the members and of `services` lead. Absent if there are none.
        public var hosts: [Host]?
        /// By how much this machine's clock is ahead of most peers' clocks, at least.
        @Nullable public var clockOffsetMS: Milliseconds?
        /// The authorities that have issued this peer's certificates.
        public var authorities: [Certificate] = []
        @Nullable public var files: Files?
        /// Null when no nodeos is attached.
        @Nullable public var snapshots: Snapshots?
        /// Null when no nodeos is attached.
        @Nullable public var chain: Chain?
        /// Null unless this peer leads although its nodeos fails.
        @Nullable public var stay: Stay?
        /// Why prodha itself has made the region standby, with the way out. Absent if an operator has.
        public var standbyReason: String?
        /// The file that lets unattended-upgrades reboot the machine. Absent if none does.
        public var automaticReboot: String?
        /// Absent if the peer may read all that the checks need.
        public var unreadable: Unreadable?

        public init(service: String) { self.service = service }
    }

    /// For each subject of a check, the first path that the peer may not read.
    public struct Unreadable: Codable, Hashable, Sendable {
        /// nodeos's data directory, in which a link or a mount point may lead to another disk.
        public var nodeosData: String?
        /// Of nodeos's unit, its drop-ins, or systemd's defaults.
        public var unit: String?
        public var apt: String?
        public var snapshots: String?

        public init() {}
    }

    /// Why a leader does not hand over.
    public struct Stay: Codable, Hashable, Sendable {
        /// Besides the two below: `all_are_slow`, `awaits_results`, `awaits_own_nodeos`, `others_were_tried`,
        /// `no_peer_gets_votes` or `backs_off`.
        public struct Reason: Word {
            public let rawValue: String
            public init(rawValue: String) { self.rawValue = rawValue }

            public static let noSuccessor: Self = "no_successor"
            public static let noneIsBetter: Self = "none_is_better"
        }

        public var reason: Reason
        /// The rest of a sentence about the peer.
        public var text: String
        public var remedy: String

        public init(reason: Reason, text: String, remedy: String) {
            self.reason = reason
            self.text = text
            self.remedy = remedy
        }
    }

    /// What a peer has seen on the peers' port of one other peer.
    public struct PeerLink: Codable, Hashable, Sendable {
        public var peer: Int
        /// The other end of the link; null without a link.
        @Nullable public var address: String?
        /// Why there is no link.
        @Nullable public var problem: String?
        /// The addresses of two processes that both run as that peer; usually empty.
        public var copies: [String]
        /// Only present if that peer's version is too old for a link: the rest of a sentence about it.
        public var outdated: String?

        public init(peer: Int, address: String? = nil, problem: String? = nil, copies: [String] = []) {
            self.peer = peer
            self.address = address
            self.problem = problem
            self.copies = copies
        }
    }

    public struct Service: Codable, Hashable, Sendable {
        public struct Kind: Word {
            public let rawValue: String
            public init(rawValue: String) { self.rawValue = rawValue }

            public static let nodeos: Self = "nodeos"
            public static let keosd: Self = "keosd"
            public static let broker: Self = "broker"
        }

        public var kind: Kind
        public var address: String

        public init(_ kind: Kind, at address: String) {
            self.kind = kind
            self.address = address
        }
    }

    public struct Host: Codable, Hashable, Sendable {
        /// In lower case.
        public var name: String
        /// Without loopback, which every machine has.
        public var addresses: [String]

        public init(_ name: String, addresses: [String]) {
            self.name = name
            self.addresses = addresses
        }
    }

    /// The other end of a p2p link that carries blocks.
    public struct LinkedNode: Codable, Hashable, Sendable {
        /// A status lists this many at most.
        public static let limit = 24

        /// The part of a node's id that is the same on all its links. The gate overwrites the rest if an unlisted node
        /// dials in.
        public static func identity(_ nodeID: String) -> Substring { nodeID.prefix(8) }

        public var nodeID: String
        public var address: String

        public init(nodeID: String, address: String) {
            self.nodeID = nodeID
            self.address = address
        }
    }

    /// The chain's active finalizer policy.
    public struct FinalizerPolicy: Codable, Hashable, Sendable {
        public struct Entry: Codable, Hashable, Sendable {
            /// The start of the key, which keeps the status small.
            public var keyStart: String
            public var weight: UInt64
            /// By how many blocks the last vote of this key that the chain has recorded is older than the newest of any key.
            /// The largest number if it has none; absent if nodeos knows no votes.
            public var voteLagBlocks: UInt32?

            public init(publicKey: String, weight: UInt64, voteLagBlocks: UInt32? = nil) {
                keyStart = String(publicKey.prefix(24))
                self.voteLagBlocks = voteLagBlocks
                self.weight = weight
            }
        }

        public var threshold: UInt64
        public var finalizers: [Entry]
        /// The latest block for which nodeos has seen a quorum certificate since its start.
        public var certifiedBlockNum: UInt32?

        public init(threshold: UInt64, finalizers: [Entry], certifiedBlockNum: UInt32? = nil) {
            self.certifiedBlockNum = certifiedBlockNum
            self.threshold = threshold
            self.finalizers = finalizers
        }
    }

    /// The room in a file system, or in nodeos's state database.
    public struct Disk: Codable, Hashable, Sendable {
        public var freeBytes: UInt64
        public var totalBytes: UInt64
        /// The directory that was measured.
        @Nullable public var path: String?

        public init(freeBytes: UInt64, totalBytes: UInt64, path: String? = nil) {
            self.path = path
            self.freeBytes = freeBytes
            self.totalBytes = totalBytes
        }
    }

    /// nodeos's `shared_memory.bin`.
    public struct StateFile: Codable, Hashable, Sendable {
        /// What it takes of its disk, which is less than its size.
        public var bytes: UInt64
        /// It lies on a tmpfs, so nodeos has nothing to write when it ends.
        public var inMemory: Bool

        public init(bytes: UInt64, inMemory: Bool) { (self.bytes, self.inMemory) = (bytes, inMemory) }
    }

    /// How the files on the disk differ from what the peer runs with.
    public struct Files: Codable, Hashable, Sendable {
        /// Why the peer would not start with them.
        @Nullable public var problem: String?
        /// The keys whose values differ, or whose files have another content.
        public var changed: [String] = []
        /// A reload would not apply all of them.
        public var needsRestart = false

        public init() {}
    }

    /// The chain as the local nodeos sees it, and what that nodeos could do on it.
    public struct Chain: Codable, Hashable, Sendable {
        /// False once nodeos has been hung, behind or diverged for longer than a block explains.
        public var steady = true
        /// Only present until the peer has read nodeos's tables once, and has tested each key of its signer.
        public var awaitsFirstChecks: Bool?
        /// Why nodeos could not produce if this peer led.
        @Nullable public var obstacle: CanProduceReason?
        @Nullable public var version: String?
        @Nullable public var headAgeMS: Milliseconds?
        /// For how long the irreversible block has been the same.
        @Nullable public var irreversibleAgeMS: Milliseconds?
        /// How many blocks another peer's nodeos is further; null unless this one lags.
        @Nullable public var lagBlocks: UInt32?
        /// The schedule has producers that are not the group's.
        public var amongOthers = false
        /// 0 during a turn. Null outside the schedule, and if all turns are the group's.
        @Nullable public var nextTurnInMS: Milliseconds?
        /// The last turns that have ended since this peer started, oldest first.
        public var turns: [Turn] = []
        /// The start of nodeos's p2p node id, and of those at the other end of the gate's links that carry blocks.
        @Nullable public var nodeID: String?
        public var linkedNodes: [String] = []
        @Nullable public var linkedAddresses: [LinkedNode]?
        /// Those of `nodeos.p2p.peers` whose last attempt to link ended because the chain ids differ.
        @Nullable public var peersOfOtherChains: [String]?
        /// Only present if a link has lately ended because of a fork: entries of `nodeos.p2p.peers`, and hosts that dialled in.
        public var forkedNodes: [String]?
        /// Only present while nodeos closes each link that brings the block after its head.
        public var rejectedBlockNum: UInt32?
        /// The oldest block that nodeos has.
        public var earliestBlockNum: UInt32?
        /// `nodeos.p2p.node`, while the gate cannot connect to it.
        @Nullable public var unreachedNode: String?
        /// Null unless nodeos has `db_size_api_plugin`. The last value stays while nodeos is down.
        @Nullable public var stateDatabase: Disk?
        @Nullable public var finalizerPolicy: FinalizerPolicy?
        /// The gate listens for other nodes, or dials some.
        public var expectsLinks = false
        /// Those that the peer could not close. Null unless nodeos has `net_api_plugin`.
        @Nullable public var linksPastGate: [String]?
        /// Those that it has closed since nodeos started; absent if there are none.
        public var closedLinksPastGate: [String]?
        @Nullable public var signerTest: SignerTest?
        /// Null unless this peer leads, and its nodeos has left the latest slots empty.
        @Nullable public var emptySlots: EmptySlots?
        @Nullable public var productionTest: ProductionTest?
        @Nullable public var authorities: [Authority]?
        /// Those of `nodeos.producers` that the system contract does not list as active.
        @Nullable public var unregistered: [String]?
        /// Whether the system contract has `nodeos.finalizer.finalizer_key`.
        @Nullable public var finalizerRegistered: Bool?
        /// Absent without `nodeos.finalizer`, and until nodeos has answered.
        public var activationTest: ActivationTest?
        /// One for each of the group's scheduled producers. Null without Savanna.
        @Nullable public var activeFinalizers: [ActiveFinalizer]?
        /// Blocks since nodeos passed on another producer's vote; null where that cannot be seen.
        @Nullable public var blocksWithoutVotes: UInt32?
        /// A digest of nodeos's whitelists and blacklists.
        @Nullable public var blockLists: String?
        /// The time in which each scheduled producer has one turn.
        @Nullable public var roundMS: Milliseconds?

        public init() {}
    }

    /// Twelve slots of the group's producer.
    public struct Turn: Codable, Hashable, Sendable {
        public var at: UTCInstant
        /// Fewer than twelve if the peer started during the turn, or could not judge all of it.
        public var slots: Int
        public var made: Int
        /// Null until nodeos has said which blocks the chain has.
        @Nullable public var kept: Int?
        /// Only present if this peer's region was paused or standby in one of the slots.
        public var outOfService: Bool?

        public init(at: UTCInstant, slots: Int, made: Int, kept: Int?) {
            self.at = at
            self.slots = slots
            self.made = made
            self.kept = kept
        }
    }

    /// What the signature gate saw while slots stayed empty.
    public struct EmptySlots: Codable, Hashable, Sendable {
        public struct Requests: Word {
            public let rawValue: String
            public init(rawValue: String) { self.rawValue = rawValue }

            public static let missing: Self = "missing"
            public static let unknownKey: Self = "unknown_key"
            public static let refused: Self = "refused"
            /// nodeos did not wait for the response.
            public static let abandoned: Self = "abandoned"
            /// nodeos signed without the gate.
            public static let ownKey: Self = "own_key"
            /// The gate signed, and no block followed.
            public static let unused: Self = "unused"
        }

        public var requests: Requests
        /// The key that nodeos asked for.
        @Nullable public var key: String?

        public init(requests: Requests, key: String?) {
            self.requests = requests
            self.key = key
        }
    }

    public struct SignerTest: Codable, Hashable, Sendable {
        /// Null if every key has signed.
        @Nullable public var problem: String?
        /// Only present if a keosd has the key that failed: its `host:port`, and the HTTP status if it has answered.
        public var keosd: String?
        public var httpStatus: Int?

        public init(problem: String?, keosd: String? = nil, httpStatus: Int? = nil) {
            (self.problem, self.keosd, self.httpStatus) = (problem, keosd, httpStatus)
        }
    }

    /// A producer's block signing authority, and how much of it the signature gate has.
    public struct Authority: Codable, Hashable, Sendable {
        public var producer: String
        /// `active`, `pending` or `proposed` for a schedule; `registered` for the system contract's table.
        public var stage: String
        public var threshold: UInt32
        /// The weight of the gate's keys.
        public var weight: UInt32
        public var missingKeys: [String]

        public init(producer: String, stage: String, threshold: UInt32, weight: UInt32, missingKeys: [String]) {
            self.producer = producer
            self.stage = stage
            self.threshold = threshold
            self.weight = weight
            self.missingKeys = missingKeys
        }
    }

    /// A producer's entry in the chain's active finalizer policy.
    public struct ActiveFinalizer: Codable, Hashable, Sendable {
        public var producer: String
        /// Null if the policy lacks the producer.
        @Nullable public var publicKey: String?
        /// How many blocks ago the chain last recorded its vote; null if it has none.
        @Nullable public var blocksSinceVote: UInt32?

        public init(producer: String, publicKey: String?, blocksSinceVote: UInt32?) {
            self.producer = producer
            self.publicKey = publicKey
            self.blocksSinceVote = blocksSinceVote
        }
    }
}
