// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Simulation

/// A model of Leap 4 and Spring 1.2: the fork database and p2p here, production in NodeosProduction, and the HTTP API in
/// NodeosAPI. It follows measurements of both, and Spring's `producer_plugin.cpp` and `fork_database.cpp`.
///
/// Syncing is simpler than nodeos's: a node that is asked sends just the blocks that the other one lacks.
final class Nodeos {
    enum Start: Sendable {
        case clean
        /// With `--replay-blockchain`, and without its reversible blocks.
        case afterKill
        case fromSnapshot
    }

    unowned let chain: Chain
    let timeline: Timeline
    /// Its place among all nodeos of the run.
    let number: Int
    let label: String
    /// Nil for a node that only relays.
    let producer: Name?
    /// Nil unless a peer guards it.
    weak var machine: Machine?
    var ports: [Port] = []
    var finalizer: Finalizer?
    var hasBlockLog = true
    var handicap: Handicap?
    /// False with `production-pause-vote-timeout-ms = 0`.
    var pausesForVotes = false
    /// Until then, the own producer's blocks reach this machine only from the network.
    var missesOwnBlocksUntil: Time = 0
    /// Until then, they pass its gate, and nodeos drops them. It asks for them after a later block or a handshake.
    var dropsOwnBlocksUntil: Time = 0

    private(set) var isRunning = true
    /// Counts the ends of the process. Work of an earlier one is dropped.
    private(set) var life = 0
    private(set) var head: Block
    /// The best block of the fork database. Spring applies it only while it does not produce.
    private(set) var best: Block
    /// The last irreversible block.
    private(set) var root: Block
    /// By serial number: the blocks that entered the fork database.
    private var known: [Bool] = []
    private var firstInBlockLog: UInt32
    /// The blocks that have a quorum's votes, and whether those are strong.
    private(set) var certified: [Int: Bool] = [:]
    /// With a `FinalizerPolicy`: the weights of the votes for each block.
    private var tallies: [Int: FinalizerPolicy.Tally] = [:]
    private var earlyVotes: [(vote: Vote, port: Port)] = []
    private var isApplyingSoon = false

    var production = Production()
    /// Transactions that nodeos executes again for each block, until they are in its chain or have expired.
    var pool: [Transaction] = []
    /// Requests for transactions that came while it was paused.
    var deferredRequests: [() -> Void] = []

    private var hang: (until: Time, isFrozen: Bool)?
    private var mainQueue: [() -> Void] = []

    init(_ label: String, producer: Name?, in chain: Chain) {
        (self.label, self.producer, self.chain) = (label, producer, chain)
        timeline = chain.timeline
        number = chain.nodes.count
        (head, best, root) = (chain.first, chain.first, chain.first)
        firstInBlockLog = chain.first.number
        chain.nodes.append(self)
    }

    var isSpring: Bool { chain.software == .spring }
    var clock: Time { timeline.time + (machine?.clockError ?? 0) }

    func note(_ text: () -> String) { timeline.note { "\(label) \(text())" } }

    // MARK: - The process

    func stop() {
        guard isRunning else { return }
        note { "ends" }
        isRunning = false
        life += 1
        let hadLinks = ports.contains { $0.isUp }
        for port in ports { port.close() }
        (hang, mainQueue, earlyVotes, pool, deferredRequests, isApplyingSoon) = (nil, [], [], [], [], false)
        machine?.nodeosEnded(hadLinks: hadLinks)
    }

    /// - Parameter snapshot: by default the latest one.
    func start(_ start: Start, snapshot: Block? = nil) {
        guard !isRunning else { return }
        if start == .fromSnapshot {
            root = snapshot ?? chain.latestSnapshot
            firstInBlockLog = root.number + 1
        }
        if start != .clean { (head, best, known, certified, tallies) = (root, root, [], [:], [:]) }
        note { "starts \(start) at \(head)" }
        isRunning = true
        beginProduction()
    }

    func hang(for length: Time, isFrozen: Bool) {
        guard isRunning, hang == nil else { return }
        note { "hangs" }
        hang = (timeline.time + length, isFrozen)
        after(length) { [self] in
            note { "continues" }
            hang = nil
            runMainQueue()
        }
    }

    var isHanging: Bool { hang != nil }
    var isFrozen: Bool { hang?.isFrozen == true }
    private var isMainThreadFree: Bool { hang == nil && production.signing == nil }
    var acceptsLinks: Bool { isRunning && hang == nil && machine.map { $0.peer?.acceptsLinks == true } ?? true }

    /// Runs `work` later, unless the process ends before.
    func after(_ delay: Time, _ work: @escaping () -> Void) {
        timeline.after(delay) { [self, life] in if self.life == life { work() } }
    }

    /// The main thread does nothing else while it waits for a signature.
    func onMainThread(_ work: @escaping () -> Void) {
        guard isRunning else { return }
        if isMainThreadFree, mainQueue.isEmpty { work() } else { mainQueue.append(work) }
    }

    /// The response to a signing request comes before all that waits.
    func whenNotHanging(_ work: @escaping () -> Void) {
        guard let hang else { return work() }
        after(hang.until - timeline.time + 1) { [self] in whenNotHanging(work) }
    }

    func runMainQueue() {
        while isMainThreadFree, !mainQueue.isEmpty { mainQueue.removeFirst()() }
    }

    // MARK: - The fork database

    func has(_ block: Block) -> Bool {
        block.number <= root.number ? root.descends(from: block) : block.serial < known.count && known[block.serial]
    }

    /// Whether the API and p2p can give the block. Without a block log, not even the last irreversible one.
    func canShow(_ block: Block) -> Bool {
        has(block) && (block.number > root.number || hasBlockLog && block.number >= firstInBlockLog)
    }

    private func isBetter(_ block: Block, than other: Block) -> Bool {
        chain.hasSavanna
            ? (block.claimedSlot, block.slot) > (other.claimedSlot, other.slot) : block.number > other.number
    }

    /// - Parameter port: where it came from; nil for an own block, and one from the gate's feed.
    func add(_ block: Block, from port: Port?, isOwn: Bool = false) {
        if known.count <= block.serial { known += [Bool](repeating: false, count: block.serial + 64 - known.count) }
        known[block.serial] = true
        if isBetter(block, than: best) { best = block }
        noteAccepted(block)
        // A vote goes out with its block, sometimes just before it.
        let votesFirst = isOwn && block.serial.isMultiple(of: 2)
        if votesFirst { vote(for: block) }
        for other in ports where other !== port && (isOwn || other.far?.nodeos.has(block) == false) {
            send(.block(block), over: other)
        }
        if isOwn { setHead(block) }
        // Spring also votes on a branch that is not its best, if it has applied the certified block (`consider_voting`).
        if chain.policy != nil, block.claim.map(head.descends) ?? true { vote(for: block) }
        let ready = earlyVotes.filter { $0.vote.block === block }
        earlyVotes.removeAll { $0.vote.block === block || $0.vote.block.number < root.number }
        for (vote, port) in ready { receive(vote, over: port) }
    }

    private func setHead(_ block: Block) {
        head = block
        if let irreversible = block.irreversible, irreversible.number > root.number { root = irreversible }
        if !best.descends(from: root) { best = head }
        vote(for: block)
    }

    /// Returns whether the head has changed.
    func applyBest() -> Bool {
        guard best !== head, isBetter(best, than: head) else { return false }
        if best.parent !== head { note { "goes from \(head) to \(best)" } }
        setHead(best)
        if head.slot.next.time >= clock { production.hasSeenRecentBlock = true }
        return true
    }

    // MARK: - p2p

    func send(_ message: P2PMessage, over port: Port) {
        guard port.isUp else { return }
        guard let machine else { return port.transmit(message) }
        machine.peer?.after(Machine.loopback) { if port.isUp { $0.passOut(message, over: port) } }
    }

    /// - Parameter port: nil for the gate's feed.
    func receive(_ message: P2PMessage, over port: Port?) {
        guard isRunning else { return }
        if isFrozen { return whenNotHanging { [self] in receive(message, over: port) } }
        switch message {
        case .block(let block): onMainThread { [self] in receive(block, over: port) }
        case .vote(let vote): if let port { receive(vote, over: port) }
        case .handshake(let head): if !has(head) { requestBlocks(over: port) }
        case .request: if let port { sendMissingBlocks(over: port) }
        case .transaction(let transaction): onMainThread { [self] in keep(transaction, from: port) }
        }
    }

    private func receive(_ block: Block, over port: Port?) {
        guard !has(block), block.number > root.number, let parent = block.parent else { return }
        guard timeline.time >= dropsOwnBlocksUntil || block.header.producer != ChainPlan.ownProducer else { return }
        // Leap drops every block that comes while it produces.
        guard isSpring || !production.isProducing else { return }
        guard has(parent) else { return requestBlocks(over: port) }
        guard block.isGenuine, block.descends(from: root), block.slot.time - clock < milliseconds(7000) else { return }
        add(block, from: port)
        guard isSpring else { return applyUnlessProducing() }
        guard !isApplyingSoon else { return }
        isApplyingSoon = true
        after(chain.applyTime) { [self] in
            isApplyingSoon = false
            onMainThread(applyUnlessProducing)
        }
    }

    private func applyUnlessProducing() {
        if !production.isProducing, applyBest() { startBlock() }
    }

    private func requestBlocks(over port: Port?) {
        guard let port, port.nextRequest <= timeline.time else { return }
        port.nextRequest = timeline.time + Port.requestInterval
        send(.request, over: port)
    }

    private func sendMissingBlocks(over port: Port) {
        guard let other = port.far?.nodeos else { return }
        let missing = Array(sequence(first: head) { $0.parent }.prefix { !other.has($0) })
        guard missing.last.map(canShow) == true else { return }
        for block in missing.reversed() { send(.block(block), over: port) }
    }

    /// nodeos repeats its handshake on links that have brought no block for some seconds.
    func repeatHandshakes() {
        guard isRunning, !isFrozen else { return }
        for port in ports { send(.handshake(head: head), over: port) }
    }

    // MARK: - Votes and transactions

    private func vote(for block: Block) {
        guard chain.hasSavanna, let key = finalizer?.key,
            chain.policy != nil || key == Vote.keyOfOthers || key == chain.activeFinalizer(at: block),
            let vote = finalizer?.vote(for: block)
        else { return }
        count(vote, from: nil)
    }

    private func receive(_ vote: Vote, over port: Port) {
        guard chain.hasSavanna, vote.isGenuine, vote.holders & 1 << UInt32(number) == 0 else { return }
        if has(vote.block) { count(vote, from: port) } else { earlyVotes.append((vote, port)) }
    }

    private func count(_ vote: Vote, from port: Port?) {
        vote.holders |= 1 << UInt32(number)
        if let policy = chain.policy {
            if let isStrong = policy.count(vote, in: &tallies[vote.block.serial, default: .init()]) {
                certified[vote.block.serial] = isStrong
            }
        } else if vote.key == Vote.keyOfOthers {
            certified[vote.block.serial] = vote.isStrong
        }
        production.votes.sawVote(isOwn: vote.key != Vote.keyOfOthers, at: clock)
        for other in ports where other !== port { send(.vote(vote), over: other) }
    }

    func keep(_ transaction: Transaction, from port: Port?) {
        guard !pool.contains(where: { $0 === transaction }), !transaction.hasExpired(at: head.slot) else { return }
        guard head.descends(from: transaction.reference) else { return }
        pool.append(transaction)
        guard !chain.isSole else { return }
        for other in ports where other !== port { send(.transaction(transaction), over: other) }
    }
}
