// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Guard
import Logging
import NIOCore
import Networking
import Raft
import Transactions
import Vocabulary

/// Carries out the actions of `ChainReader`. Runs on the node's event loop, but parses on the thread of `Parser`, because a
/// full block takes tens of milliseconds.
final class ChainFollower {
    private typealias Reader = ChainReader<SignedBlockView>

    private unowned let attachment: NodeosAttachment
    private let blocks: BlockFetcher
    private let take: (IrreversibleBlocks.Step) -> Void
    private let parser: Parser
    /// Lets the loop read its sockets between two blocks.
    private let pauses: Lane
    private var reader = Reader()
    private let events = EventQueue<Reader.Event>()
    private var isStopped = false
    private var warnings = OnceAMinute()

    init(_ attachment: NodeosAttachment, blocks: BlockFetcher, take: @escaping (IrreversibleBlocks.Step) -> Void) {
        self.attachment = attachment
        self.blocks = blocks
        self.take = take
        parser = attachment.group.workers.parser
        pauses = attachment.group.workers.queue.lane(Lane.Limits())
    }

    var lastRead: BlockID? { reader.lastRead }

    func stop() { isStopped = true }

    func reset() { handle(.reset) }

    func add(_ block: CommittedBlock) { handle(.committed(block)) }

    func offer(_ block: SignedBlockView) { handle(.offered(block, id: block.id, size: block.size)) }

    /// Must be called after anything that may have changed nodeos's status, and at least once a second.
    func follow() {
        let status = attachment.status
        let chain = NodeosChain(
            isTrusted: attachment.hasFinalBlocks, head: status.head,
            headTime: status.headTime, irreversible: status.irreversible, wallClock: Clock.unixMilliseconds())
        handle(.nodeos(chain))
    }

    private func handle(_ event: Reader.Event) {
        guard !isStopped else { return }
        events.process(event) { reader.step($0, at: Clock.now()).forEach(carryOut) }
    }

    private func carryOut(_ action: Reader.Action) {
        switch action {
        case .pass(let step): take(step)
        case .pause:
            let follower = NIOLoopBound(self, eventLoop: pauses.eventLoop)
            pauses.add(run: { follower.value.handle(.resumed) })
        case .check(let offered, let id):
            parser.inOrder { CommittedBlock(copy: offered.packed, of: id) }
                .assumeIsolated().whenSuccess { [weak self] in self?.handle(.checked(id, $0)) }
        case .fetch(let id):
            blocks.fetch(id).assumeIsolated().whenSuccess { [weak self] in self?.handle(.fetched(id, $0)) }
        case .cannotRead(let id, let why): report(why, about: id)
        }
    }

    private func report(_ why: String, about id: BlockID) {
        guard warnings.isDue(Clock.now()) else { return }
        attachment.group.logger.info(
            "cannot read block \(id.blockNumber) from nodeos, so waiting transactions may end as unknown: \(why)")
    }
}
