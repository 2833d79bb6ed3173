// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import Setup
import Vocabulary

/// Where the snapshot comes from, and which of nodeos's files stay. It is refused if the restore could cost a block.
struct RestorePlan: Equatable {
    struct Consent {
        /// A healthy nodeos is restored, too.
        var isForced = false
        var allowsLeader = false
        /// The block log is moved aside even if it fits, or has history that no other nodeos has.
        var replacesBlockLog = false
        /// Nobody has seen the plan.
        var isAutomatic: Bool = false
    }

    enum Source: Hashable {
        case existing(RestoreFacts.Offer)
        case new(RestoreFacts.Maker)
    }

    enum Fate: Equatable {
        case absent
        case kept
        case replaced(because: String)
    }

    /// In milliseconds. Catching up from an older snapshot takes longer than making a new one.
    private static let oldestPreferred: Int64 = 2 * 86_400_000

    var source: Source
    var blockLog: Fate
    var history: Fate
    var traces: Fate
    var state = RestoreRoom.StateFate.movedAside
    /// The replaced block log has needed consent, because it may be the only one with its blocks. Its deletion is never suggested.
    var retainsLog = false
    var warnings: [String] = []

    /// Nil if there is nothing to do.
    static func decide(_ facts: RestoreFacts, _ consent: Consent) throws(RestoreRefusal) -> RestorePlan? {
        guard try isNeeded(facts, consent) else { return nil }
        // The operator has forced the west by mistake, and has deactivated it. The clients' confirmations are on this branch.
        if facts.isBranchUndecided, facts.doubtAboutDerivedFiles != nil, !consent.isForced {
            throw .branchUndecided
        }
        var chosen = try choose(facts, consent)
        try chosen.requireOtherCopies(facts, consent)
        if case .replaced = chosen.blockLog { chosen.retainsLog = consent.replacesBlockLog }
        return chosen
    }

    /// The part of the decision that needs no snapshot.
    static func isNeeded(_ facts: RestoreFacts, _ consent: Consent) throws(RestoreRefusal) -> Bool {
        // The copy of a snapshot takes minutes, in which the operator may have started a replay. This is asked again before
        // nodeos is stopped.
        if consent.isAutomatic, !facts.cannotStart || facts.isInMaintenance { throw .operatorIsAtWork }
        switch facts.nodeos {
        case .producing: throw .producing
        case .writingSnapshot where !consent.isForced: throw .writingSnapshot
        case .healthy where !consent.isForced: return false
        case .healthy: if let risk = facts.risk { throw .neededByGroup(risk: risk) }
        case .writingSnapshot, .faulty, .ended: break
        }
        if let final = facts.abandonedFinalBranch {
            throw .finalBranch(final, isDirty: facts.nodeos == .ended(.dirty))
        }
        // The active region is lost after block 500, which only this standby nodeos has received. A forced switch takes
        // the block from here. After a restore the chain would continue from 499.
        guard !facts.hasLastBlocks else {
            throw .hasLastBlocks
        }
        return true
    }

    // MARK: - The source

    private static func choose(_ facts: RestoreFacts, _ consent: Consent) throws(RestoreRefusal) -> RestorePlan {
        var objections: [UInt32: SnapshotObjection] = [:]
        var usable: [(plan: RestorePlan, offer: RestoreFacts.Offer, leadsOn: Bool)] = []
        for offer in facts.offers {
            if let objection = facts.objection(to: offer) {
                objections[offer.block.blockNumber] = objection
                continue
            }
            let plan = RestorePlan(.existing(offer), facts, consent)
            let end = plan.blockLog == .kept ? facts.blockLog.blocks?.last ?? offer.block : offer.block
            usable.append((plan, offer, facts.hasBlocks(after: end.blockNumber)))
        }
        let best = usable.max { first, second in
            func rank(_ plan: RestorePlan, _ offer: RestoreFacts.Offer, _ leadsOn: Bool) -> [Int64] {
                [!offer.wasRefused, leadsOn, plan.blockLog == .kept, plan.history == .kept].map { $0 ? 1 : 0 }
                    + [-offer.expectedSeconds(at: facts.now), offer.time.unixMilliseconds]
            }
            return rank(first.plan, first.offer, first.leadsOn)
                .lexicographicallyPrecedes(rank(second.plan, second.offer, second.leadsOn))
        }
        let spare = facts.makers.filter { !$0.isProducer }.min {
            ($0.risk == nil ? 0 : 1, $0.peer.distance) < ($1.risk == nil ? 0 : 1, $1.peer.distance)
        }
        if let best, best.leadsOn {
            let isRecent = facts.now.unixMilliseconds - best.offer.time.unixMilliseconds < oldestPreferred
            let isSpareFree = spare.map { $0.risk == nil } ?? false
            if isRecent || best.offer.isCopied || best.plan.blockLog == .kept || best.plan.history == .kept
                || !isSpareFree
            {
                return best.plan
            }
        }
        let leader = facts.makers.first(where: \.isProducer)
        if let maker = spare ?? (consent.allowsLeader ? leader : nil) {
            var plan = RestorePlan(.new(maker), facts, consent)
            plan.warnings = [cost(of: maker)].compactMap(\.self)
            return plan
        }
        if var plan = best?.plan {
            plan.warnings = ["no peer has the blocks that come next, so nodeos must get them from a node outside"]
            return plan
        }
        if let leader, let cost = cost(of: leader) { throw .noSnapshot(objections, .onlyLeader(cost: cost)) }
        guard facts.obstacles.isEmpty else { throw .noSnapshot(objections, .obstacles(facts.obstacles.uniqued())) }
        throw .noSnapshot(objections, facts.isSourceNamed ? .sourceIsNamed : .noHealthyNodeos)
    }

    static func cost(of maker: RestoreFacts.Maker) -> String? {
        let busy = "while the nodeos of \(maker.peer.name) writes a snapshot, which takes minutes on a large chain"
        if maker.isProducer {
            return "\(busy), it makes no blocks, and they are lost unless another peer can take over"
        }
        return maker.risk.map { "\(busy), \($0)" }
    }

    // MARK: - What stays

    private init(_ source: Source, _ facts: RestoreFacts, _ consent: Consent) {
        self.source = source
        let snapshot: BlockID? = if case .existing(let offer) = source { offer.block } else { nil }
        blockLog = Self.fate(of: facts.blockLog, beside: snapshot)
        switch facts.localBranch {
        // nodeos would replay the orphaned blocks, and hold them as irreversible again.
        case .orphaned(let height): blockLog = .replaced(because: "its block \(height) is not on the chain")
        case .unknown(let proved):
            blockLog = .replaced(because: "its blocks\(proved > 0 ? " after \(proved)" : "") may be orphaned")
        case .absent, .proved, .unchallenged:
            if consent.replacesBlockLog, blockLog == .kept {
                blockLog = .replaced(because: "--replace-block-log is given")
            }
        }
        let fates = facts.history.map { Self.fate(of: $0, beside: snapshot) }.filter { $0 != .absent }
        history = fates.first { $0 != .kept } ?? fates.first ?? .absent
        traces = facts.hasTraces ? .kept : .absent
        // The trace API serves the first block that became irreversible at each height, for good.
        guard let doubt = facts.doubtAboutDerivedFiles else { return }
        if history == .kept { history = .replaced(because: doubt) }
        if traces == .kept { traces = .replaced(because: doubt) }
    }

    /// nodeos accepts a log only if it has no gap to the snapshot.
    /// - Parameter snapshot: nil for one that is yet to be made.
    private static func fate(of log: RestoreFacts.Log, beside snapshot: BlockID?) -> Fate {
        switch log {
        case .empty: return .absent
        case .damaged(let problem): return .replaced(because: problem)
        case .blocks(let blocks):
            let range = "it has blocks \(blocks.first) to \(blocks.last.blockNumber)"
            guard let snapshot else { return .replaced(because: "\(range), and no usable snapshot is of one of them") }
            // A log that began with this very snapshot starts after it.
            if blocks.id(snapshot.blockNumber) == snapshot || blocks.first == snapshot.blockNumber &+ 1 { return .kept }
            return .replaced(because: "\(range), without the snapshot's block \(snapshot.blockNumber)")
        }
    }

    /// A sole producer's blocks may exist nowhere else. Other producers have the chain, but only an operator may give up the
    /// group's last log with its history.
    private func requireOtherCopies(_ facts: RestoreFacts, _ consent: Consent) throws(RestoreRefusal) {
        guard case .replaced(let reason) = blockLog, !facts.isAmongOthers || consent.isAutomatic else { return }
        guard let blocks = facts.blockLog.blocks else {
            if consent.replacesBlockLog { return }
            throw .onlyCopy(of: .unknown, replacedBecause: reason)
        }
        // All machines have lost power at block 900, and the peers' logs begin at 800. From a snapshot of block 100,
        // only a block log leads there.
        if !facts.isAmongOthers, case .existing(let offer) = source, offer.block.blockNumber < blocks.last.blockNumber {
            let needed = [max(blocks.first, offer.block.blockNumber + 1), blocks.last.blockNumber]
            if !facts.localBranch.isForeign, let number = needed.first(where: { facts.testimonies($0).isEmpty }) {
                throw .onlyCopy(of: .needed(number), replacedBecause: reason)
            }
        }
        guard !consent.replacesBlockLog, !facts.hasCopyOfOldestBlock else { return }
        throw .onlyCopy(of: .history(from: blocks.oldest), replacedBecause: reason)
    }
}

extension RestoreFacts.Blocks {
    /// Block 1 is in no p2p message, so few logs have it.
    fileprivate var oldest: UInt32 { min(max(first, 2), last.blockNumber) }
}

extension LocalBranch {
    /// The continued chain is known, and does not need the log's last blocks.
    fileprivate var isForeign: Bool {
        switch self {
        case .orphaned: true
        case .unknown(let proved): proved > 0
        case .absent, .proved, .unchallenged: false
        }
    }
}

extension RestoreFacts.Log {
    var blocks: RestoreFacts.Blocks? { if case .blocks(let blocks) = self { blocks } else { nil } }
}

extension RestoreFacts.Offer {
    /// By the distance of the peer: the seconds for a copy to begin and for its risk, and the bytes in a second.
    private static let copyCosts: [(seconds: Int64, rate: UInt64)] = [(1, 200 << 20), (10, 100 << 20), (60, 10 << 20)]
    /// How many times faster than the chain nodeos catches up.
    private static let replaySpeed: Int64 = 10

    var peer: RestoreFacts.Peer? { if case .peer(let peer) = place { peer } else { nil } }
    var isCopied: Bool { copiedBytes >= bytes }

    /// For the rest of the copy, and for catching up from it. Only the comparison of two offers counts.
    fileprivate func expectedSeconds(at now: UTCInstant) -> Int64 {
        let cost = Self.copyCosts[peer?.distance ?? 0]
        let replay = (now.unixMilliseconds - time.unixMilliseconds) / 1000 / Self.replaySpeed
        // The newer one of two small snapshots must not undo a copy.
        let saved: Int64 = copiedBytes > 0 ? 3600 : 0
        return replay - saved + (isCopied ? 0 : cost.seconds + Int64((bytes - copiedBytes) / cost.rate))
    }
}

extension RestoreFacts {
    fileprivate var cannotStart: Bool {
        if case .ended(let state) = nodeos { state != .clean && state != .inUse } else { false }
    }

    fileprivate func hasBlocks(after number: UInt32) -> Bool {
        isAmongOthers || number >= chainHeight || !testimonies(number + 1).isEmpty
    }

    /// Or nobody needs it: the log is pruned anyway, has only what the genesis gives, or is of another chain from its beginning.
    fileprivate var hasCopyOfOldestBlock: Bool {
        guard let blocks = blockLog.blocks else { return false }
        guard !blocks.isPruned, blocks.last.blockNumber > 1 else { return true }
        guard let id = blocks.id(blocks.oldest) else { return false }
        return isOnChain(id) == false || testimonies(blocks.oldest).contains { $0.isFromNodeos && $0.id == id }
    }
}
