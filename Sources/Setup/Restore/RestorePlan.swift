// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import ChainFiles
import Operations
import Vocabulary

/// Where the snapshot comes from, and which of nodeos's files stay. It is refused if the restore could cost a block.
struct RestorePlan: Equatable {
    struct Consent {
        /// A healthy nodeos is restored, too.
        var isForced = false
        var allowsLeader = false
        /// The block log is moved aside even if it fits, or has history that no other nodeos has.
        var replacesBlockLog = false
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
    var warnings: [String] = []

    /// Nil if there is nothing to do.
    static func decide(_ facts: RestoreFacts, _ consent: Consent) throws(CommandError) -> RestorePlan? {
        switch facts.nodeos {
        case .producing:
            throw .refused("this nodeos produces. Let another peer lead first: prodha transfer")
        case .healthy where !consent.isForced: return nil
        case .healthy: if let risk = facts.risk { throw .refused("the group needs this nodeos: \(risk)") }
        case .faulty, .ended: break
        }
        // The active region is lost after block 500, which only this standby nodeos has received. A forced switch takes
        // the block from here. After a restore the chain would continue from 499.
        guard !facts.hasLastBlocks else {
            throw .refused("no other nodeos has this one's last blocks; link the others to it, or switch regions first")
        }
        let chosen = try choose(facts, consent)
        try chosen.requireOtherCopies(facts, consent)
        return chosen
    }

    // MARK: - The source

    private static func choose(_ facts: RestoreFacts, _ consent: Consent) throws(CommandError) -> RestorePlan {
        var objections: [String] = []
        var usable: [(plan: RestorePlan, offer: RestoreFacts.Offer, leadsOn: Bool)] = []
        for offer in facts.offers {
            if let objection = facts.objection(to: offer) {
                objections.append("the snapshot of block \(offer.block.blockNumber) \(objection)")
                continue
            }
            let plan = RestorePlan(.existing(offer), facts, consent)
            let end = plan.blockLog == .kept ? facts.blockLog.blocks?.last ?? offer.block : offer.block
            usable.append((plan, offer, facts.hasBlocks(after: end.blockNumber)))
        }
        let best = usable.max { first, second in
            func rank(_ plan: RestorePlan, _ offer: RestoreFacts.Offer, _ leadsOn: Bool) -> [Int64] {
                [leadsOn, plan.blockLog == .kept, plan.history == .kept].map { $0 ? 1 : 0 }
                    + [offer.time.unixMilliseconds, -Int64(offer.peer?.distance ?? 0)]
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
            if isRecent || best.plan.blockLog == .kept || best.plan.history == .kept || !isSpareFree {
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
        if let leader, let cost = cost(of: leader) {
            objections.append("only the leader could make one: \(cost). To accept that, give --allow-leader")
        } else if facts.isSourceNamed {
            objections.append("--from allows no other source. Leave it out to use any peer")
        } else {
            objections.append("no healthy nodeos answers that could make one. Give --from a snapshot file")
        }
        throw .refused("there is no snapshot to use: \(objections.uniqued().joined(separator: "; "))")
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
        // nodeos would replay the orphaned blocks, and hold them as irreversible again.
        if let last = facts.blockLog.blocks?.last, facts.isOnChain(last) == false {
            blockLog = .replaced(because: "its last block, \(last.blockNumber), is not on the chain")
        } else if consent.replacesBlockLog, blockLog == .kept {
            blockLog = .replaced(because: "--replace-block-log is given")
        }
        // nodeos itself rewrites the history of a fork, so only its beginning must fit.
        let fates = facts.history.map { Self.fate(of: $0, beside: snapshot) }.filter { $0 != .absent }
        history = fates.first { $0 != .kept } ?? fates.first ?? .absent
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

    /// A sole producer's blocks may exist nowhere else, and the operator is about to be told how to delete the old log.
    private func requireOtherCopies(_ facts: RestoreFacts, _ consent: Consent) throws(CommandError) {
        guard case .replaced(let reason) = blockLog, !facts.isAmongOthers else { return }
        func refusal(_ what: String, _ remedy: String) -> CommandError {
            .refused("the block log cannot stay (\(reason)), and it may be the only copy of \(what). \(remedy)")
        }
        let remedy = "Restore or start another nodeos first, or give --nodeos-url a node that has"
        let consentRemedy = "\(remedy) the history; to move the log aside all the same, give --replace-block-log"
        guard let blocks = facts.blockLog.blocks else {
            if consent.replacesBlockLog { return }
            throw refusal("its blocks", "To move it aside all the same, give --replace-block-log")
        }
        // All machines have lost power at block 900, and the peers' logs begin at 800. From a snapshot of block 100,
        // only a block log leads there.
        if case .existing(let offer) = source, offer.block.blockNumber < blocks.last.blockNumber {
            let needed = [max(blocks.first, offer.block.blockNumber + 1), blocks.last.blockNumber]
            if let number = needed.first(where: { facts.testimonies($0).isEmpty }),
                facts.isOnChain(blocks.last) != false
            {
                throw refusal("block \(number)", "\(remedy) it")
            }
        }
        // Block 1 is in no p2p message, so few logs have it.
        let oldest = min(max(blocks.first, 2), blocks.last.blockNumber)
        guard !consent.replacesBlockLog, !blocks.isPruned, let id = blocks.id(oldest), facts.isOnChain(id) != false,
            !facts.testimonies(oldest).contains(where: { $0.isFromNodeos && $0.id == id })
        else { return }
        throw refusal("the blocks from \(oldest) on", consentRemedy)
    }
}

extension RestoreFacts.Log {
    var blocks: RestoreFacts.Blocks? { if case .blocks(let blocks) = self { blocks } else { nil } }
}

extension RestoreFacts.Offer {
    var peer: RestoreFacts.Peer? { if case .peer(let peer) = place { peer } else { nil } }
}

extension RestoreFacts {
    /// Nil if nobody knows.
    fileprivate func isOnChain(_ block: BlockID) -> Bool? {
        let ids = testimonies(block.blockNumber).filter(\.isAuthority).map(\.id)
        return ids.isEmpty ? nil : ids.allSatisfy { $0 == block }
    }

    fileprivate func hasBlocks(after number: UInt32) -> Bool {
        isAmongOthers || number >= chainHeight || !testimonies(number + 1).isEmpty
    }

    /// A sole producer's irreversible block proves nothing: the east keeps a snapshot of block 510, is lost, and the west
    /// continues from block 500.
    fileprivate func objection(to offer: Offer) -> String? {
        if let newestFormat, offer.format > newestFormat { return "is from a later nodeos than this one" }
        if let isOnChain = isOnChain(offer.block) { return isOnChain ? nil : "is not on the continued chain" }
        if offer.isFinal { return nil }
        // Each block names the one before it, so a block on the chain proves all below it in the log.
        if let blocks = blockLog.blocks, blocks.id(offer.block.blockNumber) == offer.block,
            isOnChain(blocks.last) == true
        {
            return nil
        }
        return "cannot be verified, because no peer has that block (--nodeos-url names a node to ask)"
    }
}

/// The room that a restore needs. Nothing is deleted, so all of it comes on top of what is there.
enum RestoreRoom {
    /// - Parameters:
    ///   - needs: the bytes that will be written to each folder, and its disk.
    ///   - threshold: see `DiskRoom.usableBytes`.
    static func require(_ needs: [(folder: String, bytes: UInt64, disk: DiskRoom)], threshold: Int) throws(CommandError)
    {
        for need in needs {
            let total = needs.filter { $0.disk.device == need.disk.device }.map(\.bytes).reduce(0, +)
            let usable = need.disk.usableBytes(threshold: threshold)
            guard total <= usable else {
                throw .refused(
                    "the snapshot and the new state need about \(sizeText(total)) on the disk of \(need.folder), and only "
                        + "\(sizeText(usable)) of the \(sizeText(need.disk.freeBytes)) that are free can be used, because nodeos stops when the disk is "
                        + "\(threshold) % full; free some space, for example by deleting a dirty shared_memory.bin"
                )
            }
        }
    }
}
