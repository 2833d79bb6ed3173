// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Simulation

extension Nodeos {
    /// The state of `producer_plugin`. A restart loses it.
    struct Production {
        var isPaused = false
        var hasSeenRecentBlock = false
        /// The pending block is one to sign, not a speculative one.
        var isProducing = false
        /// Only the latest timer counts.
        var timer = 0
        /// The number of the signing request for which the main thread waits.
        var signing: Int?
        /// Before Savanna: the greatest height and slot of this producer's blocks.
        var watermark: (number: UInt32, slot: BlockTimestamp)?
        var votes = VoteTimeout()
        /// The kept-alive connection to the signer.
        var connection: UInt64?
    }

    /// Spring stops producing if a block has had no vote of its own producer, or none of the others, for 6 s.
    struct VoteTimeout {
        private var (ownVote, otherVote) = (Time.min / 2, Time.min / 2)
        /// The first block after each of these votes.
        private var (afterOwn, afterOther) = (Time?.none, Time?.none)

        mutating func sawVote(isOwn: Bool, at time: Time) {
            if isOwn { (ownVote, afterOwn) = (time, nil) } else { (otherVote, afterOther) = (time, nil) }
        }

        mutating func sawBlock(at time: Time) {
            let tolerance = milliseconds(250)
            if time - tolerance > ownVote { afterOwn = afterOwn ?? time }
            if time - tolerance > otherVote { afterOther = afterOther ?? time }
        }

        mutating func resume() { (afterOwn, afterOther) = (nil, nil) }

        func isOver(at time: Time) -> Bool { time - min(afterOwn ?? time, afterOther ?? time) > milliseconds(6000) }
    }

    /// Between two signing requests of Leap after a refusal.
    private static let retryTime = milliseconds(25)
    /// How long a block takes that transactions fill at once.
    private static let fillingTime = milliseconds(40)

    func beginProduction() {
        production = Production(isPaused: machine != nil, hasSeenRecentBlock: chain.producesOnStaleHead)
        startBlock()
    }

    var isPausedForVotes: Bool {
        chain.hasSavanna && !chain.isSole && pausesForVotes && production.votes.isOver(at: clock)
    }

    func noteAccepted(_ block: Block) {
        if chain.hasSavanna {
            production.votes.sawBlock(at: min(clock, block.slot.time))
        } else if block.header.producer == producer {
            let old = production.watermark ?? (block.number, block.slot)
            production.watermark = (max(old.number, block.number), max(old.slot, block.slot))
        }
    }

    func resume() {
        production.isPaused = false
        production.votes.resume()
        if !production.isProducing { startBlock() }
        let requests = deferredRequests
        deferredRequests = []
        for request in requests { request() }
    }

    var pendingSlot: BlockTimestamp { max(BlockTimestamp(at: clock), head.slot).next }

    /// It has seen no new block since its start, so only another nodeos can make this turn.
    var skipsOwnTurnAsStale: Bool {
        !production.hasSeenRecentBlock && chain.plan.producer(in: Turn(containing: pendingSlot)) == producer
    }

    /// Before Savanna, nodeos then leaves the slot empty, even if that block was dropped.
    func knowsOwnBlock(from slot: BlockTimestamp) -> Bool { production.watermark.map { $0.slot >= slot } ?? false }

    private func mayProduce(_ slot: BlockTimestamp) -> Bool {
        let turn = Turn(containing: slot)
        guard !production.isPaused, production.hasSeenRecentBlock, chain.plan.producer(in: turn) == producer,
            !chain.absentTurns.contains(turn), !isPausedForVotes, handicap != .asksForNoSignature
        else { return false }
        return !knowsOwnBlock(from: slot) && production.watermark?.number ?? 0 <= head.number
    }

    /// `start_block`: begins the next block, to be signed or a speculative one.
    func startBlock() {
        guard producer != nil else { return }
        if !mayProduce(pendingSlot) { _ = applyBest() }
        let slot = pendingSlot
        production.isProducing = mayProduce(slot)
        guard production.isProducing else { return setTimer(for: BlockTimestamp(at: clock).next.time, startBlock) }
        let (turn, index) = (Turn(containing: slot), Int(slot.slot) % Turn.slots)
        guard index > 0 || clock >= turn.start else {
            // Leap takes blocks while it waits for its turn.
            production.isProducing = isSpring
            return setTimer(for: turn.start, startBlock)
        }
        var deadline = turn.start + chain.plan.signingTime(ofBlock: index)
        if chain.backlogTurns.contains(turn) { deadline = min(deadline, clock + Self.fillingTime) }
        setTimer(for: max(deadline, clock + milliseconds(2))) { [self] in finishBlock(slot) }
    }

    private func setTimer(for time: Time, _ work: @escaping () -> Void) {
        production.timer += 1
        after(time - clock) { [self, timer = production.timer] in
            onMainThread { [self] in if production.timer == timer { work() } }
        }
    }

    private func finishBlock(_ slot: BlockTimestamp) {
        pool.removeAll { $0.hasExpired(at: root.slot) || chain.branch(of: root, contains: $0) }
        let transactions = pool.filter { !$0.hasExpired(at: slot) && !chain.branch(of: head, contains: $0) }
        let block = chain.makeBlock(by: self, slot: slot, transactions: transactions, finality: finalityOfNextBlock)
        // With Savanna the digest is the id, and before it another hash.
        let digest = chain.hasSavanna ? block.id.checksum : BlockID(number: 0, digest: block.id.checksum).checksum
        requestSignatures(for: block, digest: digest, keys: chain.plan.keys(in: Turn(containing: slot))[...])
    }

    var finalityOfNextBlock: Block.Finality {
        guard chain.hasSavanna else {
            // With 21 producers, a block becomes irreversible after more than a round.
            let lag = chain.isSole ? 0 : UInt32(16 * (chain.plan.otherProducers.count + 1))
            return .init(irreversible: head.ancestor(at: head.number - lag))
        }
        guard !chain.isSole || chain.policy != nil else { return .init(claim: head, irreversible: head.claim) }
        let unclaimed = sequence(first: head) { $0.parent }.prefix { [head] in $0 !== head.claim }
        guard let claim = unclaimed.first(where: { certified[$0.serial] != nil }) else {
            return .init(claim: head.claim, irreversible: head.irreversible)
        }
        return .init(claim: claim, irreversible: certified[claim.serial] == true ? claim.claim : head.irreversible)
    }

    /// Asks for one signature after the other. The block carries the first.
    private func requestSignatures(
        for block: Block, digest: Checksum256, keys: ArraySlice<Int>, first: Signature? = nil
    ) {
        guard let key = keys.first else { return accept(own: block, signature: first ?? .zero) }
        guard let machine else { return accept(own: block, signature: Signature(of: digest, key: key)) }
        let request = machine.requestSignature(of: digest, key: key) { [self] request, signature in
            whenNotHanging { [self] in
                guard isRunning, production.signing == request else { return }
                production.signing = nil
                if let signature, handicap != .ignoresSignatures {
                    requestSignatures(for: block, digest: digest, keys: keys.dropFirst(), first: first ?? signature)
                } else {
                    signingFailed(for: block)
                }
                runMainQueue()
            }
        }
        production.signing = request
    }

    private func accept(own block: Block, signature: Signature) {
        let block = chain.register(block, signature: signature)
        machine?.region?.made(block)
        if machine == nil { block.signers.otherNodeos = true } else { block.signers.gate = true }
        if machine == nil, producer == ChainPlan.ownProducer { chain.lastBlockOfPlainNodeos = block }
        note { "makes \(block) on \(head)" }
        if handicap == .endsTurnsLate, Int(block.slot.slot) % Turn.slots == Turn.slots - 3 {
            for (_, port) in chain.own { port.stalledUntil = Turn(containing: block.slot).end + milliseconds(2500) }
        }
        add(block, from: nil, isOwn: true)
        if timeline.time < chain.overloadedUntil, producer == ChainPlan.ownProducer, block.slot.slot % 4 == 0 {
            after(milliseconds(50)) { [self] in hang(for: milliseconds(1050), isFrozen: false) }
        }
        startBlock()
    }

    private func signingFailed(for block: Block) {
        // nodeos forgets the transactions of a block that it could not sign.
        pool.removeAll { kept in block.transactions.contains { $0 === kept } }
        // Leap asks again at once. Spring waits for the next slot.
        setTimer(for: isSpring ? pendingSlot.time : clock + Self.retryTime, startBlock)
    }
}
