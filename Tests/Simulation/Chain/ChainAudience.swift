// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Transactions

/// The nodes and clients outside the group. They judge the guarantees by what they are sent and told, and know nothing of
/// a peer's log, lease or guard.
final class ChainAudience {
    /// How a block became known outside.
    enum Sighting: String {
        case sent = "was sent"
        case vote = "was voted for"
        case shown = "was shown by the API"
        case reply = "was built on by a reply"
        case confirmation = "was named in a confirmation"
    }

    /// A final answer to a client.
    enum Answer: Equatable {
        case committed(in: BlockID)
        /// Refused or expired.
        case inNoBlock
    }

    private typealias Sighted = (block: Block, how: Sighting)

    private(set) var broken: (checker: String, facts: String)?
    private var bySlot: [BlockTimestamp: Sighted] = [:]
    private var byHeight: [UInt32: Sighted] = [:]
    /// The highest block that was sent.
    private var highest: Block?
    private var answers: [(transaction: Transaction, answer: Answer)] = []

    /// A plain nodeos with the producer's key is outside, too, and knows the blocks that it has made itself.
    func see(_ block: Block, _ how: Sighting) {
        guard block.isGenuine, !block.isOrphaned else { return }
        if how == .sent, highest.map({ $0.isOrphaned || block.number > $0.number }) ?? true { highest = block }
        guard block.header.producer == ChainPlan.ownProducer, !block.signers.otherNodeos else { return }
        for case let other? in [bySlot[block.slot], byHeight[block.number]] where !other.block.isOrphaned {
            check(
                other.block === block, "one public block",
                "\(block) \(how.rawValue), and \(other.block) \(other.how.rawValue)")
        }
        (bySlot[block.slot], byHeight[block.number]) = ((block, how), (block, how))
    }

    func hear(_ answer: Answer, about transaction: Transaction) { answers.append((transaction, answer)) }

    func isConfirmed(_ transaction: Transaction) -> Bool {
        answers.contains { $0.transaction === transaction && $0.answer != .inNoBlock }
    }

    /// Call this at the end of the run.
    /// - Parameter hasOneBranch: a sole producer's chain ends at the highest block that was sent. The network can lack it:
    ///   the block may be under way, or follow one that nobody can send again.
    /// - Returns: how many confirmed transactions a forced switch has orphaned.
    @discardableResult
    func checkAnswers(on chain: Chain, hasOneBranch: Bool) -> Int {
        let networkHead = chain.network.head
        let end = highest.flatMap { hasOneBranch && $0.descends(from: networkHead) ? $0 : nil } ?? networkHead
        var places: [TransactionID: Block] = [:]
        for block in sequence(first: end, next: \.parent) {
            for transaction in block.transactions { places[transaction.id] = block }
        }
        var orphaned = 0
        for (transaction, answer) in answers {
            let block = places[transaction.id]
            if case .committed(let id) = answer, block?.id != id, chain.block(id)?.isOrphaned == true {
                orphaned += 1
                continue
            }
            check(
                answer == block.map { .committed(in: $0.id) } ?? .inNoBlock,
                answer == .inNoBlock ? "refused is never committed" : "committed stays committed",
                "transaction \(transaction.number) is in \(block?.description ?? "no block")")
        }
        return orphaned
    }

    private func check(_ holds: Bool, _ checker: String, _ facts: @autoclosure () -> String) {
        if !holds, broken == nil { broken = (checker, facts()) }
    }
}

extension P2PMessage {
    /// The block that becomes known when this message leaves a gate. Any link could end at an outside node.
    var sighting: (Block, ChainAudience.Sighting)? {
        switch self {
        case .block(let block): (block, .sent)
        case .vote(let vote): (vote.block, .vote)
        case .handshake, .request, .transaction: nil
        }
    }
}
