// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

@testable import Antelope
@testable import Queue
@testable import Transactions

/// A transaction without actions, identified by its number.
struct Sample {
    let number: UInt16

    init(_ number: UInt16) { self.number = number }

    /// The first slot after the expiration of every sample.
    static let lateSlot = UInt32((0x7000_0000 - BlockTimestamp.epochUnixMilliseconds / 1000) * 2 + 1)

    /// The transaction in its packed form.
    var packed: [UInt8] {
        [0, 0, 0, 0x70, UInt8(truncatingIfNeeded: number), UInt8(number >> 8), 1, 2, 3, 4, 0, 0, 0, 0, 0, 0]
    }

    var id: TransactionID { TransactionID.sha256(packed) }

    /// A message of kind 0, without signatures or context-free data.
    var message: [UInt8] { [0, 0, 0, 0, UInt8(packed.count)] + packed }

    var body: [UInt8] {
        let hex = packed.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        return Array(
            #"{"signatures":[],"compression":"none","packed_context_free_data":"","packed_trx":"\#(hex)"}"#.utf8)
    }

    var execution: OrderedQueue.Action? { (try? QueueMessage(message)).map { .execute($0, id: id) } }

    var executed: TransactionTracker.Outcome {
        .answered(
            NodeosReply(status: 202, body: Array(#"{"transaction_id":"\#(id)","processed":{"id":"\#(id)"}}"#.utf8)))
    }

    func executed(in slot: UInt32) -> TransactionTracker.Outcome {
        let time = BlockTimestamp(slot: slot).description.dropLast()
        let text = #"{"transaction_id":"\#(id)","processed":{"id":"\#(id)","block_time":"\#(time)"}}"#
        return .answered(NodeosReply(status: 202, body: Array(text.utf8)))
    }

    static func error(_ code: Int) -> NodeosReply {
        NodeosReply(status: 500, body: Array(#"{"code":500,"error":{"code":\#(code),"what":"x"}}"#.utf8))
    }

    static let duplicate = TransactionTracker.Outcome.answered(error(3_040_008))
    static let expired = TransactionTracker.Outcome.answered(error(3_040_005))
    static let refused = TransactionTracker.Outcome.answered(error(3_050_003))
}

func block(_ number: UInt32, _ samples: [Sample] = [], isWhole: Bool = true) throws -> CommittedBlock {
    CommittedBlock(
        reference: try reference(number), previous: try reference(number - 1).id,
        receipts: samples.map { receipt($0) }, isWhole: isWhole)
}

func reference(_ number: UInt32) throws -> CommittedBlock.Reference {
    var bytes = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: 32)
    for place in 0..<4 { bytes[place] = UInt8(truncatingIfNeeded: number >> (24 - 8 * place)) }
    let hex = bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    guard let id = BlockID(hex: hex) else { throw NoBlock() }
    return .init(number: number, id: id, slot: BlockTimestamp(slot: number))
}

struct NoBlock: Error {}

func receipt(_ sample: Sample) -> CommittedBlock.Receipt {
    .init(id: sample.id, status: .executed, cpuUsage: 100, netUsage: 12)
}

/// Drives a queue, and records its acknowledgements, its replies and the committed transactions.
final class Stage {
    private(set) var queue: OrderedQueue
    /// Given to nodeos, in order.
    private(set) var executed: [[UInt8]] = []
    private(set) var sought: [TransactionID] = []
    private(set) var acknowledged: [UInt64] = []
    private(set) var rejected: [UInt64] = []
    private(set) var replies: [QueueReply] = []
    /// Acknowledgements and replies in their order: `ack 1`, `reply q`.
    private(set) var order: [String] = []
    private(set) var ended: String?
    /// Entries that are on their way into the log.
    private(set) var proposed: [RefusedMessages] = []
    var refusals = RefusedMessages()
    var inherited = RefusedMessages()
    var known: [TransactionID: CommittedTransaction] = [:]
    var (mayExecute, covers) = (true, false)
    /// A committed block is later than the samples' expiration.
    var isPast = false
    var now = Instant(nanoseconds: 0)

    init(_ mode: AckMode = .inBlock, limit: Int = 1000) { queue = OrderedQueue(mode: mode, limit: limit) }

    func step(_ event: OrderedQueue.Event) {
        if case .committed(let block) = event {
            for receipt in block.receipts { known[receipt.id] = .init(block: block.reference, receipt: receipt) }
        }
        var facts = OrderedQueue.Facts { self.known[$0] }
        facts.refusal = { self.refusals[$0] }
        facts.inheritedRefusal = { self.inherited[$0] }
        facts.mayExecute = mayExecute
        facts.isPast = { _ in self.isPast }
        facts.isInNoBlock = { self.covers && self.known[$0.id] == nil }
        for action in queue.step(event, at: now, facts: facts) {
            switch action {
            case .execute(let message, _): executed.append(message.body)
            case .publish(let reply):
                replies.append(reply)
                order.append("reply \(reply.queue)")
            case .record(let entry):
                proposed.append(entry)
                order.append("record \(entry.count)")
            case .acknowledge(let tag):
                acknowledged.append(tag)
                order.append("ack \(tag)")
            case .reject(let tag, _): rejected.append(tag)
            case .end(let why): ended = why
            case .search(let transaction): sought.append(transaction.id)
            case .done, .notExecuted, .setAside: break
            }
        }
    }

    func endRecord(isCommitted: Bool = true) {
        guard let entry = proposed.popLast() else { return }
        if isCommitted { refusals.add(entry) }
        step(.recorded(isCommitted: isCommitted))
    }

    func deliver(
        _ tag: UInt64, _ sample: Sample, replyTo: String? = nil, blockQueue: String? = nil, redelivered: Bool = false,
        returns: Int64 = 0
    ) {
        step(
            .delivered(
                .init(
                    tag: tag, body: sample.message, isRedelivered: redelivered, replyTo: replyTo,
                    correlationID: replyTo.map { "c\(tag) of \($0)" }, blockQueue: blockQueue, returns: returns)))
    }
}

extension QueueReply {
    var text: String { String(decoding: body, as: UTF8.self) }
}

extension OrderedQueue.ParsedDelivery {
    init(
        tag: UInt64, body: [UInt8]?, isRedelivered: Bool = false, replyTo: String? = nil,
        correlationID: String? = nil, blockQueue: String? = nil, returns: Int64 = 0
    ) {
        var delivery = OrderedQueue.Delivery(tag: tag, isRedelivered: isRedelivered)
        delivery.body = body
        delivery.returns = returns
        delivery.replyTo = replyTo
        delivery.correlationID = correlationID
        delivery.blockQueue = blockQueue
        self.init(delivery)
    }
}
