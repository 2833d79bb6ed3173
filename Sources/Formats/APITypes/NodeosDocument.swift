// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

extension StatusDocument {
    /// The nodeos beside this peer, and the gates around it.
    public struct Nodeos: Codable, Hashable, Sendable {
        /// Its HTTP address.
        public var http: String
        public var reachable: Bool
        public var condition: NodeosCondition
        /// `unknown`, `pausing`, `paused` or `resumed`: nodeos's production state, as far as it is known.
        public var production: String
        /// This member and the following ones are null until nodeos has answered.
        @Nullable public var chainID: String?
        @Nullable public var head: BlockReference?
        @Nullable public var lastIrreversibleBlockNum: UInt32?
        /// The group's head minus nodeos's, in blocks; negative when nodeos is ahead.
        @Nullable public var distance: Int64?
        /// By how much nodeos's time of day is ahead of this machine's, as far as it is known.
        @Nullable public var clockOffsetMS: Milliseconds?
        /// What is wrong with nodeos at this moment, by name. Absent from peers of version 0.6.0.
        public var faults: [String]?
        /// A description of the first fault, or of the latest call that has failed.
        @Nullable public var problem: String?
        /// Null when no signature gate is configured.
        @Nullable public var signer: Signer?
        /// Null when no p2p gate is configured.
        @Nullable public var p2p: P2P?
        /// The keys that nodeos has voted with.
        public var finalizers: [Finalizer] = []
        /// Null unless `nodeos.finalizer` is configured.
        @Nullable public var finalizerActivation: FinalizerActivation?
        /// Whether one of `nodeos.producers` is in the active schedule. Null without that key, or if it is not known.
        @Nullable public var scheduled: Bool?
        /// How long ago it entered the schedule; null unless this peer saw that happen.
        @Nullable public var scheduledForMS: Milliseconds?
        /// A block of the last ten minutes that has the producer's signature and is part of the chain, although the
        /// group did not commit it.
        @Nullable public var signedElsewhere: BlockReference?
        /// The highest head that a node of `nodeos.p2p.peers` has announced lately, if nodeos is below it; among other
        /// producers, by more than three blocks.
        @Nullable public var announcedHead: AnnouncedBlock?
        /// Only present while the producer is scheduled and this region is not active.
        public var arrivals: Arrivals?
        /// Only present while blocks of the producer arrive that this peer's log lacks. The peer
        /// would then refuse to let its region begin.
        public var arrivingBlockNum: UInt32?
        /// Only present at the leader of a sole producer that does not start: the outside nodes that are silent, or the one
        /// whose blocks nodeos lacks.
        public var awaitedNodes: [String]?
        /// Only present at a leader that does not start because nodeos's chain ends before the producer's last turn.
        public var lacksLastTurn: Bool?
        /// The region that has continued without a block that is irreversible for this nodeos, whose condition is then `diverged`.
        /// Only present in that case.
        public var orphanedBy: String?

        public init(http: String, reachable: Bool, condition: NodeosCondition = .well, production: String = "unknown") {
            self.http = http
            self.reachable = reachable
            self.condition = condition
            self.production = production
        }
    }

    /// What the chain shows of the region that makes the producer's blocks.
    public struct Arrivals: Codable, Hashable, Sendable {
        /// The latest block of the producer that nodeos has accepted and this region has not made.
        @Nullable public var last: ArrivedBlock?
        /// How far the producer's last `ArrivedBlock.emptySlots` slots reach into the past.
        public var dueAgeMS: Milliseconds
        /// What that means for a forced switch to this region. Absent from peers of version 0.6.0.
        public var verdict: ArrivalVerdict?

        public init(last: ArrivedBlock?, dueAgeMS: Milliseconds, verdict: ArrivalVerdict?) {
            self.verdict = verdict
            self.last = last
            self.dueAgeMS = dueAgeMS
        }
    }

    /// A height that a node has named in a p2p handshake, or has sent. It proves no block.
    public struct AnnouncedBlock: Codable, Hashable, Sendable {
        public var blockNum: UInt32
        /// The node's p2p address.
        public var by: String

        public init(blockNum: UInt32, by: String) {
            self.blockNum = blockNum
            self.by = by
        }
    }

    /// The activation of the finalizer key that must be active on the chain while this peer leads.
    public struct FinalizerActivation: Codable, Hashable, Sendable {
        public struct State: Word {
            public let rawValue: String
            public init(rawValue: String) { self.rawValue = rawValue }

            /// This peer does not lead, or not for long enough yet.
            public static let waiting: Self = "waiting"
            public static let sent: Self = "sent"
            public static let active: Self = "active"
            public static let failed: Self = "failed"
        }

        public var finalizerKey: String
        public var state: State
        /// The latest activation transaction that was committed.
        @Nullable public var transactionID: String?
        /// Why the last attempt failed.
        @Nullable public var problem: String?

        public init(finalizerKey: String, state: State) {
            self.finalizerKey = finalizerKey
            self.state = state
        }
    }

    /// A finalizer key that a nodeos votes with.
    public struct Finalizer: Codable, Hashable, Sendable {
        /// `PUB_BLS_...`.
        public var publicKey: String
        /// The block that it voted for last, and how long ago.
        public var lastVoteBlockNum: UInt32
        public var lastVoteMS: Milliseconds
        /// Another nodeos voted with the same key within the last minute.
        public var shared: Bool

        public init(publicKey: String, lastVoteBlockNum: UInt32, lastVoteMS: Milliseconds, shared: Bool) {
            self.publicKey = publicKey
            self.lastVoteBlockNum = lastVoteBlockNum
            self.lastVoteMS = lastVoteMS
            self.shared = shared
        }
    }

    /// The signature gate. Its counters start with the process.
    public struct Signer: Codable, Hashable, Sendable {
        /// The first one of `publicKeys`.
        public var publicKey: String
        /// All keys that the gate signs for.
        public var publicKeys: [String]
        public var signed: UInt64 = 0
        /// Requests for a digest that was signed just before.
        public var repeated: UInt64 = 0
        /// Refused requests, by reason.
        public var refused: [String: UInt64] = [:]
        public var malformed: UInt64 = 0
        /// Signatures that were seen in no block of the local nodeos.
        public var unused: UInt64 = 0
        /// The gate has signed a block that is not committed yet.
        public var outstanding = false

        public init(publicKeys: [String]) {
            publicKey = publicKeys.first ?? ""
            self.publicKeys = publicKeys
        }
    }

    /// The p2p gate. Its counters start with the process.
    public struct P2P: Codable, Hashable, Sendable {
        public var links: [Link] = []
        public var peers: [Peer] = []
        /// Blocks that were held back, each id once, and blocks that were released.
        public var held: UInt64 = 0
        public var released: UInt64 = 0
        /// Blocks from nodeos that were dropped because the gate had already sent them over the link.
        public var duplicates: UInt64 = 0
        /// Blocks from outside that were dropped, by reason.
        public var dropped: [String: UInt64] = [:]
        /// Those on which the gate listens for other nodes. Nil from a peer of 0.6.0.
        public var ports: [Int]?

        public init() {}

        public struct Link: Codable, Hashable, Sendable {
            /// Links are numbered from 1 in the order of their creation.
            public var number: UInt64
            /// The other node's address.
            public var outside: String
            /// Who connected: the other node (`in`), the gate (`out`) or the local nodeos (`nodeos`).
            public var direction: String
            /// Both handshakes have passed.
            public var up = false
            /// The traffic includes released blocks, but no frames that were held back or dropped.
            public var bytesIn: UInt64 = 0
            public var bytesOut: UInt64 = 0
            public var held: UInt64 = 0
            public var released: UInt64 = 0
            public var queuedBytes = 0

            public init(number: UInt64, outside: String, direction: String) {
                self.number = number
                self.outside = outside
                self.direction = direction
            }
        }

        /// One of `nodeos.p2p.peers`.
        public struct Peer: Codable, Hashable, Sendable {
            public var address: String
            public var linked = false
            /// Attempts that failed in a row.
            public var failures = 0
            @Nullable public var lastFailure: String?

            public init(address: String) { self.address = address }
        }
    }
}

public struct NodeosCondition: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    public static let well: Self = "well"
    public static let unreachable: Self = "unreachable"
    public static let wrongChain: Self = "wrong_chain"
    public static let unsupported: Self = "unsupported"
    public static let behind: Self = "behind"
    public static let diverged: Self = "diverged"
}
