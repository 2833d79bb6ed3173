// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NodeosFaults
import Simulation
import Transactions

// What clients, unlisted nodes and nodeos do to make an answer about a transaction wrong. None of it concerns blocks or
// leadership, so it happens in every run, and needs no plan.

/// Bytes that claim to be a block.
final class BlockCopy {
    private let bytes: [UInt8]
    private let id: BlockID
    /// Computed once for all peers.
    private(set) lazy var proved = CommittedBlock(copy: bytes, of: id)

    init(_ bytes: [UInt8], of id: BlockID) { (self.bytes, self.id) = (bytes, id) }

    var size: Int { bytes.count }
}

extension Chain {
    /// Most clients refer to the last irreversible block. Some keep an old one, which a restarted peer does not know.
    func referenceBlock() -> Block { random.chance(1, in: 4) ? first : network.root }
}

extension GuardedRun {
    /// The first copy of a block that reaches a gate. An unlisted node may be nearer to the producer than the gate's links.
    func firstCopy(of block: Block) -> BlockCopy {
        guard !block.transactions.isEmpty, chain.random.chance(1, in: 2),
            let bytes = chain.random.pick(Alteration.allCases).apply(to: block.bytes)
        else { return block.copy }
        checkers.count("altered copies")
        return BlockCopy(bytes, of: block.id)
    }

    /// Some clients lose the answer that their transaction is committed, and send it again to any peer.
    func perhapsRepeat(_ transaction: Transaction) {
        guard !transaction.isRepeated, chain.random.chance(1, in: 2) else { return }
        transaction.isRepeated = true
        checkers.count("transactions repeated")
        timeline.after(chain.random.milliseconds(0...8000)) { [self] in
            chain.random.pick(region?.machinesForRepeats ?? machines)?.peer?.whenRunning { $0.handIn(transaction) }
        }
    }

    /// Gives a transaction to a nodeos, whose answer may be an error that comes before or after the effect.
    func execute(_ transaction: Transaction, at nodeos: Nodeos, reply: @escaping (NodeosReply) -> Void) {
        guard transaction.onAnswer == nil, !transaction.isQueued, chain.random.chance(1, in: 5) else {
            return nodeos.execute(transaction, reply: reply)
        }
        transaction.metError = true
        let error = NodeosReply(chain.random.pick(ErrorAnswer.ambiguous))
        guard chain.random.chance(2, in: 3) else { return reply(error) }
        checkers.count("errors after the effect")
        nodeos.execute(transaction) { _ in reply(error) }
    }
}

extension NodeosReply {
    init(_ error: ErrorAnswer) { self.init(status: error.status, body: error.body) }
}
