// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import NodeosFaults
import Simulation
import Transactions

// The calls that prodha makes to the model of nodeos.

extension Nodeos {
    static let chainID = Checksum256.sha256([1])

    /// Spring answers `get_info` and `get_block_header` also while its main thread is busy.
    func needsMainThread(for request: NodeosRequest) -> Bool {
        switch request {
        case .info, .header, .headerAt: !isSpring
        default: true
        }
    }

    /// Runs `work` in the thread that serves a call.
    func serve(onMainThread isForMainThread: Bool, _ work: @escaping () -> Void) {
        guard !isForMainThread else { return onMainThread(work) }
        if isFrozen { whenNotHanging(work) } else { work() }
    }

    func answer(_ request: NodeosRequest) -> Result<NodeosAnswer, NodeosFailure> {
        switch request {
        case .info:
            let info = NodeosInfo(
                chainID: Self.chainID, head: head.id, headTime: head.slot, headProducer: head.header.producer,
                bestBlock: highestShownBlock.id, irreversible: root.id)
            return .success(.info(info))
        case .isPaused: return .success(.isPaused(production.isPaused || isPausedForVotes))
        case .pause:
            // The block in progress is still finished.
            note { "is paused" }
            production.isPaused = true
        case .resume:
            note { "is resumed at \(head)" }
            resume()
        case .push(let block): if let block = chain.block(block.id) { receive(.block(block), over: nil) }
        case .blockID(let number): return .success(.blockID(shownBlock(at: number)?.id))
        case .header(let id):
            return .success(.header(chain.block(id).flatMap { canShow($0) ? $0.asNodeosHasIt : nil }))
        case .headerAt(let number): return .success(.header(shownBlock(at: number)?.asNodeosHasIt))
        case .rawBlock(let id):
            guard let block = chain.block(id), canShow(block), let found = try? FeedBlock(block.bytes) else {
                return .failure(.refused(status: 400, message: "unknown block"))
            }
            return .success(.rawBlock(found))
        }
        return .success(.done)
    }

    /// Spring shows a block as soon as it has checked the header, which is before it applies the block.
    var highestShownBlock: Block { best.descends(from: head) ? best : head }

    func shownBlock(at number: UInt32) -> Block? {
        let block = highestShownBlock.ancestor(at: number)
        return block.number == number && canShow(block) ? block : nil
    }

    /// `get_producer_schedule`. A change is announced during the turn before it.
    var schedule: ActiveSchedule {
        let turn = Turn(containing: head.slot)
        let (active, next) = (chain.plan.schedule(in: turn), chain.plan.schedule(in: turn + 1))
        let keys = Dictionary((active + next).map { ($0, Set([chain.plan.keyName(of: $0)])) }) { $1 }
        var schedule = ActiveSchedule(turns: ProducerSchedule(active), keys: keys)
        if next != active { schedule.upcoming = [ProducerSchedule(next)] }
        return schedule
    }

    /// `send_transaction`. A paused nodeos does not respond, and executes the transaction when it is resumed.
    func execute(_ transaction: Transaction, reply: @escaping (NodeosReply) -> Void) {
        guard !production.isPaused else {
            return deferredRequests.append { [unowned self] in execute(transaction, reply: reply) }
        }
        func error(_ code: Int) { reply(NodeosReply(status: 500, body: Array(#"{"error":{"code":\#(code)}}"#.utf8))) }
        if transaction.hasExpired(at: pendingSlot) { return error(3_040_005) }
        if pool.contains(where: { $0 === transaction }) || chain.branch(of: head, contains: transaction) {
            return error(3_040_008)
        }
        guard head.descends(from: transaction.reference) else { return error(3_040_007) }
        if transaction.isMarginal, chain.random.chance(1, in: 2) {
            return reply(NodeosReply(chain.random.pick(ErrorAnswer.refusals)))
        }
        keep(transaction, from: nil)
        let trace = #"{"block_num":\#(head.number + 1),"block_time":"\#(pendingSlot)","except":null}"#
        let text = #"{"transaction_id":"\#(transaction.id)","processed":\#(trace)}"#
        reply(NodeosReply(status: 202, body: Array(text.utf8)))
    }
}
