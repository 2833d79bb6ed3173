// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Simulation

/// A chain: its blocks, its nodes and its faults. All producers are linked to one node, the network, whose branch is the
/// one that counts, and which votes for the finalizers of all other producers.
final class Chain {
    private static let dialInterval = milliseconds(200)
    private static let handshakeInterval = milliseconds(5000)

    let plan: ChainPlan
    let timeline: Timeline
    /// Only for transactions and unlisted nodes. Nothing that both runs of a seed have in common is random.
    var random: SplitMix64
    let first: Block
    var nodes: [Nodeos] = []
    /// The nodeos of the own producer, each with its end of the link to the network.
    private(set) var own: [(nodeos: Nodeos, port: Port)] = []
    private var others: [Name: Port] = [:]
    private var blocks: [Block]
    private var blocksByID: [BlockID: Block]
    /// By number.
    private(set) var transactions: [Transaction] = []
    private(set) var transactionsByBody: [[UInt8]: Transaction] = [:]
    var finalizerActions: [(transaction: Transaction, key: UInt8)] = []
    /// Without one, a sole producer's blocks need no votes.
    var policy: FinalizerPolicy?
    /// The own producer's latest block that no gate has signed.
    var lastBlockOfPlainNodeos: Block?
    private(set) var absentTurns: Set<Turn> = []
    private(set) var backlogTurns: Set<Turn> = []
    private(set) var overloadedUntil: Time = 0

    init(_ plan: ChainPlan, on timeline: Timeline) {
        self.plan = plan
        self.timeline = timeline
        random = SplitMix64(seed: plan.seed ^ 0x6A09_E667_F3BC_C908)
        let builder = BlockBuilder(
            previous: BlockID(number: 999, digest: .zero), timestamp: BlockTimestamp(at: 0),
            producer: plan.isSole || plan.expectsAllBlocks ? ChainPlan.ownProducer : plan.otherProducers[0])
        // The first block is irreversible from the start. Only the second can be shown without a block log.
        first = Block(serial: 0, builder, parent: nil, transactions: [], finality: .init())
        (blocks, blocksByID) = ([first], [first.id: first])
        let network = Nodeos("network", producer: nil, in: self)
        if !isSole { network.finalizer = Finalizer(key: Vote.keyOfOthers) }
        for (index, name) in plan.otherProducers.enumerated() {
            let nodeos = Nodeos("producer \(index + 1)", producer: name, in: self)
            others[name] = Port.link(nodeos, network, delay: plan.distance)
        }
    }

    var network: Nodeos { nodes[0] }
    var software: ChainPlan.Software { plan.software }
    var hasSavanna: Bool { plan.hasSavanna }
    var isSole: Bool { plan.isSole }
    var applyTime: Time { plan.applyTime }
    var producesOnStaleHead: Bool { plan.producesOnStaleHead }

    /// The first of them has the producer's active finalizer key.
    @discardableResult
    func addOwnNodeos(_ label: String) -> Nodeos {
        let nodeos = Nodeos(label, producer: ChainPlan.ownProducer, in: self)
        (nodeos.hasBlockLog, nodeos.pausesForVotes) = (plan.hasBlockLog, true)
        if own.isEmpty { nodeos.finalizer = Finalizer(key: 1) }
        own.append((nodeos, Port.link(nodeos, network, delay: plan.distance)))
        return nodeos
    }

    func begin() {
        // A group can begin only at a block that its nodeos can show.
        let second = makeBlock(by: network, slot: first.slot.next, transactions: [], finality: .init())
        _ = register(second, signature: .zero)
        for nodeos in nodes {
            nodeos.add(second, from: nil, isOwn: true)
            nodeos.beginProduction()
            nodeos.production.hasSeenRecentBlock = true
        }
        repeatedly(every: Self.dialInterval) { [unowned self] in
            for nodeos in nodes { for port in nodeos.ports { port.dial() } }
        }
        repeatedly(every: Self.handshakeInterval) { [unowned self] in for nodeos in nodes { nodeos.repeatHandshakes() }
        }
        for planned in plan.faults {
            guard case .chain(let fault) = planned.kind else { continue }
            timeline.after(planned.at) { [unowned self] in
                timeline.note { "fault: \(planned)" }
                inject(fault)
            }
        }
    }

    /// Drops all that waits, which refers to the nodes.
    func end() {
        for nodeos in nodes { nodeos.stop() }
        timeline.clear()
    }

    func repeatedly(every interval: Time, _ work: @escaping () -> Void) {
        work()
        timeline.after(interval) { [unowned self] in repeatedly(every: interval, work) }
    }

    func makeTransaction(expiration: UInt32, isMarginal: Bool, reference: Block) -> Transaction {
        let transaction = Transaction(
            number: transactions.count, expiration: expiration, isMarginal: isMarginal, reference: reference)
        transactions.append(transaction)
        transactionsByBody[transaction.body] = transaction
        return transaction
    }

    // MARK: - Blocks

    /// An unsigned block on the head of this nodeos.
    func makeBlock(by nodeos: Nodeos, slot: BlockTimestamp, transactions: [Transaction], finality: Block.Finality)
        -> Block
    {
        var builder = BlockBuilder(
            previous: nodeos.head.id, timestamp: slot, producer: nodeos.producer ?? first.header.producer)
        builder.confirmed = plan.blocksDiffer ? UInt16(nodeos.number) : 0
        builder.scheduleVersion = finality.claim?.slot.slot ?? 0
        builder.transactions = transactions.map(\.packed)
        // Keeps the serial number until the block is signed.
        blocks.append(first)
        return Block(
            serial: blocks.count - 1, builder, parent: nodeos.head, transactions: transactions, finality: finality)
    }

    /// Signs the block. Returns it, or an earlier one with the same id.
    func register(_ block: Block, signature: Signature) -> Block {
        if let same = blocksByID[block.id] { return same }
        block.sign(with: signature)
        (blocks[block.serial], blocksByID[block.id]) = (block, block)
        for transaction in block.transactions { transaction.blocks.append(block.serial) }
        return block
    }

    func block(_ id: BlockID) -> Block? { blocksByID[id] }

    func blocks(with transaction: Transaction) -> [Block] { transaction.blocks.map { blocks[$0] } }

    func branch(of head: Block, contains transaction: Transaction) -> Bool {
        transaction.blocks.contains { head.descends(from: blocks[$0]) }
    }

    /// The blocks of the own producer in the network's branch.
    var keptBlocks: [Block] {
        sequence(first: network.head) { $0.parent }.filter { $0.header.producer == ChainPlan.ownProducer }
    }

    /// A sole producer's blocks are irreversible at once. Without a block log nobody can send one again, so a network
    /// that has missed one never follows again.
    var isNetworkLeftBehind: Bool {
        isSole && !plan.hasBlockLog && network.head.slot.time < timeline.time - Turn.length
    }

    /// Operators take it from the network, unless that no longer follows the chain.
    var latestSnapshot: Block {
        let sources = isNetworkLeftBehind ? nodes : [network]
        return sources.map(\.root).max { $0.number < $1.number } ?? first
    }

    var committedBlocks: [Block] { blocks.filter(\.isCommitted) }

    /// Whether the producer had signed another block for the same slot before. A plain Spring does so when it changes
    /// to another branch at the end of its turn.
    func isSecondOfItsSlot(_ block: Block) -> Bool {
        blocks[..<block.serial].contains { $0.slot == block.slot && $0.header.producer == block.header.producer }
    }

    /// Whether the network has got another block of the producer for the same slot, or of a sole producer for the same height.
    func hasPublishedRival(of block: Block) -> Bool {
        blocks.contains {
            $0 !== block && $0.header.producer == block.header.producer && network.has($0)
                && ($0.slot == block.slot || isSole && $0.number == block.number)
        }
    }

    // MARK: - Faults

    private func inject(_ fault: ChainFault) {
        let now = timeline.time
        switch fault {
        case .lateBlocks(let turn, _):
            let ports = others[plan.producer(in: turn)].map { [$0] } ?? own.map(\.port)
            for port in ports { port.stalledUntil = turn.end + milliseconds(1150) }
        case .absentProducer(let turn): if plan.producer(in: turn) != ChainPlan.ownProducer { absentTurns.insert(turn) }
        case .backlog(let turn): backlogTurns.insert(turn)
        case .cutOff(let length):
            for (_, port) in own {
                port.close()
                port.cutUntil = now + length
            }
        case .allLag(let length): for (_, port) in own { port.far?.stalledUntil = now + length }
        case .allNodeosStall(let length):
            for (nodeos, _) in own { nodeos.hang(for: length + random.milliseconds(0...20), isFrozen: true) }
        case .overload(let length): overloadedUntil = now + length
        case .allNodeosRestart(let fromSnapshot):
            for (nodeos, _) in own where nodeos.isRunning {
                nodeos.stop()
                timeline.after(milliseconds(1000)) { nodeos.start(fromSnapshot ? .fromSnapshot : .clean) }
            }
        // A plain nodeos ignores them. `GuardedRun` sends their messages.
        case .unlistedNodes: break
        }
    }
}
