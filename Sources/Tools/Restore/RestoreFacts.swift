// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import Operations
import Vocabulary

/// Everything from which `RestorePlan` is decided.
struct RestoreFacts {
    enum Nodeos: Equatable {
        case producing
        case healthy
        case writingSnapshot
        /// It runs, with this finding.
        case faulty(String)
        case ended(StateDatabase)
    }

    struct Blocks {
        var first: UInt32
        var last: BlockID
        var isPruned = false
        var id: (UInt32) -> BlockID?
    }

    /// A block log, or one log of the state history.
    enum Log {
        case empty
        case damaged(String)
        case blocks(Blocks)
    }

    struct Peer: Hashable {
        var target: PeerTarget
        /// With its region, if there are several.
        var name: String
        /// 0 for this machine's, 1 in its region, 2 in another.
        var distance: Int
    }

    /// A snapshot that exists.
    struct Offer: Hashable {
        enum Place: Hashable {
            case peer(Peer)
            case file(String)
        }

        var place: Place
        var block: BlockID
        var time: UTCInstant
        var bytes: UInt64
        var format: UInt32
        /// Nil for a file without a record.
        var sha256: String?
        /// A peer has kept it, whose region has no orphaned block of that height.
        var isFinal = false
        /// Where it came from, if it is the copy of an earlier run.
        var origin: String?
        /// What an earlier run has copied of it.
        var copiedBytes: UInt64 = 0
        /// nodeos has refused to load it with the present options.
        var wasRefused = false
    }

    /// A peer whose healthy nodeos could make a snapshot.
    struct Maker: Hashable {
        var peer: Peer
        /// It leads the active region.
        var isProducer = false
        /// What else the group would lose while that nodeos is busy.
        var risk: String?
    }

    /// What a peer or another nodeos says about one height.
    struct Testimony {
        var id: BlockID
        /// Otherwise from a peer's log, which is trimmed after some hours.
        var isFromNodeos: Bool
        /// It comes from the region that has continued the chain, or from a nodeos that the operator has named.
        var isAuthority = true
    }

    var nodeos: Nodeos
    var isInMaintenance: Bool = false
    /// What the group would lose without this nodeos.
    var risk: String?
    /// The region is standby, nobody produces, and this running nodeos has later blocks than any other.
    var hasLastBlocks = false
    /// The chain has shown other producers. The file's `nodeos.producers` only allows them.
    var isAmongOthers = false
    /// Neither an active region, nor another healthy nodeos, nor a node outside answers.
    var isAlone = false
    /// The peer has seen that this nodeos is not on the chain, or its region has been superseded since it last was active.
    var isSuspect = false
    /// A forced switch has superseded this region, and no region is known to be active.
    var isBranchUndecided = false
    /// Nil unless finality has chosen this region's branch, which the latest activation has left.
    var abandonedFinalBranch: FinalBranch?
    /// Those of this machine's region.
    var orphanedHeights = OrphanedHeights()
    /// The highest block that the continued chain is known to have.
    var chainHeight: UInt32 = 0
    /// The highest one for which another nodeos vouches.
    var irreversibleHeight: UInt32 = 0
    /// Nil if this nodeos reads every format.
    var newestFormat: UInt32?
    var blockLog = Log.empty
    var history: [Log] = []
    var hasTraces = false
    var offers: [Offer] = []
    var makers: [Maker] = []
    /// Why the other nodeos that answer cannot make a snapshot.
    var obstacles: [String] = []
    /// The operator has limited the offers and makers to one file or peer.
    var isSourceNamed = false
    var now: UTCInstant
    /// This machine's nodeos is never asked.
    var testimonies: (UInt32) -> [Testimony]
}

extension ClusterMember {
    /// A member as the source of a snapshot for this one.
    func source(_ member: ClusterMember) -> RestoreFacts.Peer {
        let distance: Int = !sharesRegion(with: member) ? 2 : member.id != id ? 1 : 0
        return RestoreFacts.Peer(target: member.target, name: member.name, distance: distance)
    }

    /// Nil if that member's nodeos could not make a snapshot.
    func maker(_ member: ClusterMember) -> RestoreFacts.Maker? {
        guard member.obstacleToSnapshot == nil else { return nil }
        return RestoreFacts.Maker(
            peer: source(member),
            isProducer: member.status.raft.role == .leader && member.status.production.regionActive,
            risk: member.region.risk(ofRestartingNodeosOf: member.id))
    }
}

/// The heights at which forced switches may have orphaned blocks of a region.
struct OrphanedHeights: Equatable {
    var ranges: [ClosedRange<UInt32>] = []

    func contains(_ height: UInt32) -> Bool { ranges.contains { $0.contains(height) } }
}

extension OrphanedHeights {
    /// - Parameter records: nil if the peer has had a loss, and does not say more.
    init(_ records: [LossRecordDocument]?) {
        guard let records, !records.isEmpty else {
            self.init(ranges: [0 ... .max])
            return
        }
        self.init(
            ranges: records.filter { $0.blockCount > 0 || $0.truncated || !$0.decided }.map { record in
                let last = record.superseded.head?.blockNum ?? .max
                return min(record.truncated ? 0 : record.fork.map { $0.blockNum &+ 1 } ?? 0, last)...last
            })
    }
}
