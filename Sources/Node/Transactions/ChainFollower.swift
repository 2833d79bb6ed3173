// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import HTTP
import NIOCore
import NodeosAPI
import Raft
import Transactions
import Vocabulary

/// Reads the other producers' blocks that the local nodeos has accepted. `IrreversibleBlocks` decides which. Only
/// nodeos names their ids; the bytes come from the p2p gate if the id proves them, and otherwise from nodeos. Runs on
/// the node's event loop, but parses on the thread of `Parser`, because a full block takes tens of milliseconds.
final class ChainFollower {
    /// What nodeos answered when it was asked for a block.
    private enum Reading: Sendable {
        case block(CommittedBlock)
        /// nodeos is busy, or did not answer.
        case later
        /// An error that may pass.
        case failed(String)
        /// Asking again would not help.
        case unavailable(String)
    }

    private static let timeout = TimeAmount.seconds(5)
    /// The pause after a call that brought no block.
    private static let retryPause = Duration.milliseconds(250)
    /// A nodeos whose head is older, in milliseconds, is catching up. Reading its blocks would only slow it down.
    private static let oldestHead: Int64 = 600_000

    private unowned let attachment: NodeosAttachment
    private let client: NodeosClient
    private let take: (IrreversibleBlocks.Step) -> Void
    private let parser: Parser
    private var blocks = IrreversibleBlocks()
    private var shelf = BlockShelf<SignedBlockView>()
    private let steps = EventQueue<[IrreversibleBlocks.Step]>()
    private var isFetching = false
    /// nodeos was lost while a block was being read, so the answer may come from a process that has not applied it.
    private var isFetchStale = false
    private var pausedUntil: Instant?
    private var isStopped = false
    private var warnings = OnceAMinute()

    init(_ attachment: NodeosAttachment, http: HTTPClient, take: @escaping (IrreversibleBlocks.Step) -> Void) {
        self.attachment = attachment
        client = attachment.client.api.using(http)
        self.take = take
        parser = attachment.group.workers.parser
    }

    func stop() { isStopped = true }

    /// The known blocks may not be part of the chain.
    func reset() { blocks = IrreversibleBlocks() }

    /// Takes a block of the group, so that the producing nodeos need not be asked for it.
    func add(_ block: CommittedBlock) { pass(blocks.add(block)) }

    /// Keeps a block from outside, in case nodeos accepts it.
    func offer(_ block: SignedBlockView) { shelf.put(block, id: block.id, size: block.size) }

    /// Must be called after anything that may have changed nodeos's status, and at least once a second.
    func follow() {
        let status = attachment.status
        guard isOnTheChain(status), let head = status.head, let irreversible = status.irreversible else {
            isFetchStale = true
            return blocks.nodeosLost()
        }
        pass(blocks.nodeosReported(head: head, irreversible: irreversible))
    }

    private func isOnTheChain(_ status: NodeosStatus) -> Bool {
        let isRightChain = attachment.group.replica.state.chainID.map { $0 == status.chainID } ?? true
        guard status.isReachable, isRightChain, !attachment.isOrphaned, let time = status.headTime else { return false }
        return Clock.unixMilliseconds() - time.unixMilliseconds < Self.oldestHead
    }

    private func pass(_ new: [IrreversibleBlocks.Step]) {
        guard !isStopped else { return }
        if !new.isEmpty { steps.process(new) { $0.forEach(take) } }
        guard !isFetching, let id = blocks.wanted, pausedUntil.map({ Clock.now() >= $0 }) ?? true else { return }
        (isFetching, isFetchStale) = (true, false)
        guard let offered = shelf.take(id) else { return fetch(id) }
        parser.inOrder { CommittedBlock(copy: offered.packed, of: id) }
            .assumeIsolated().whenSuccess { [weak self] block in
                if let block { self?.fetched(id, .block(block)) } else { self?.fetch(id) }
            }
    }

    private func fetch(_ id: BlockID) {
        let call = NodeosCall.rawBlock(id).within(Self.timeout).ifBlockIsKnown
        let reading = client.response(to: call).hop(to: attachment.group.eventLoop).flatMap { [parser] response in
            parser.inOrder { Self.read(response) }
        }.recover { error in
            if case NodeosFailure.garbage(let why) = error { .unavailable(why) } else { .later }
        }
        reading.assumeIsolated().whenSuccess { [weak self] reading in
            guard let self else { return }
            fetched(id, isFetchStale ? .later : reading)
        }
    }

    private static func read(_ response: NodeosResponse<FeedBlock?>) -> Reading {
        guard !response.isBusy else { return .later }
        do {
            guard let packed = try response.answer() else { return .unavailable("nodeos does not have it") }
            return CommittedBlock(packed: packed.bytes).map(Reading.block) ?? .unavailable("it is malformed")
        } catch {
            return response.isSuccess ? .unavailable("\(error)") : .failed("\(error)")
        }
    }

    private func fetched(_ id: BlockID, _ reading: Reading) {
        isFetching = false
        guard !isStopped else { return }
        switch reading {
        case .block(let block): add(block)
        case .later: pausedUntil = Clock.now() + Self.retryPause
        case .failed(let why):
            report(why, about: id)
            pausedUntil = Clock.now() + Self.retryPause
            pass(blocks.failed(id))
        case .unavailable(let why):
            report(why, about: id)
            pass(blocks.skip(id))
        }
    }

    private func report(_ why: String, about id: BlockID) {
        guard warnings.isDue(Clock.now()) else { return }
        attachment.group.logger.info(
            "cannot read block \(id.blockNumber) from nodeos, so waiting transactions may end as unknown: \(why)")
    }
}
