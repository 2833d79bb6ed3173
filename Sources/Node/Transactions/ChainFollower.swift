// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import HTTP
import Keys
import NIOCore
import Raft
import Transactions
import Vocabulary

/// Reads the other producers' blocks that the local nodeos has accepted. `IrreversibleBlocks` decides which. Only
/// nodeos names their ids; the bytes come from the p2p gate if they fit the id, and otherwise from nodeos. Runs on the
/// node's event loop, but parses on the thread of `Parser`, because a full block takes tens of milliseconds.
final class ChainFollower {
    struct Block: Sendable {
        let block: CommittedBlock
        let previous: BlockID

        init?(packed bytes: [UInt8]) {
            guard let block = CommittedBlock(packed: bytes), let header = try? BlockHeader(parsingPrefixOf: bytes)
            else {
                return nil
            }
            self.block = block
            previous = header.previous
        }

        /// Nil if the transactions are not those of the header, which alone the id covers.
        init?(checking bytes: [UInt8]) {
            guard (try? SignedBlock(checking: bytes)) != nil else { return nil }
            self.init(packed: bytes)
        }
    }

    private static let timeout = TimeAmount.seconds(5)
    /// The pause after a call that nodeos did not answer.
    private static let retryPause = Duration.milliseconds(250)
    /// A nodeos whose head is older, in milliseconds, is catching up. Reading its blocks would only slow it down.
    private static let oldestHead: Int64 = 600_000

    private unowned let attachment: NodeosAttachment
    private let http: HTTPClient
    private let take: (IrreversibleBlocks.Step) -> Void
    private let parser: Parser
    private var blocks = IrreversibleBlocks()
    private var shelf = BlockShelf<SignedBlockView>()
    private let steps = EventQueue<[IrreversibleBlocks.Step]>()
    private var isFetching = false
    private var pausedUntil: Instant?
    private var isStopped = false
    private var warnings = OnceAMinute()

    init(_ attachment: NodeosAttachment, http: HTTPClient, take: @escaping (IrreversibleBlocks.Step) -> Void) {
        self.attachment = attachment
        self.http = http
        self.take = take
        parser = attachment.group.workers.parser
    }

    func stop() { isStopped = true }

    /// The known blocks may not be part of the chain.
    func reset() { blocks = IrreversibleBlocks() }

    /// Takes a block of the group, so that the producing nodeos need not be asked for it.
    func add(_ found: Block) { pass(blocks.add(found.block, previous: found.previous)) }

    /// Keeps a block from outside, in case nodeos accepts it.
    func offer(_ block: SignedBlockView) { shelf.put(block, id: block.id, size: block.size) }

    /// Must be called after anything that may have changed nodeos's status, and at least once a second.
    func follow() {
        let status = attachment.driver.status
        guard isOnTheChain(status), let head = status.head, let irreversible = status.irreversible else { return }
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
        isFetching = true
        guard let offered = shelf.take(id) else { return fetch(id) }
        parser.inOrder { Block(checking: offered.packed) }
            .assumeIsolated().whenSuccess { [weak self] found in
                found == nil ? self?.fetch(id) : self?.fetched(id, .success(found))
            }
    }

    private func fetch(_ id: BlockID) {
        let call = HTTPCall(
            .POST, attachment.settings.http.appending("/v1/chain/get_raw_block"),
            headers: ["content-type": "application/json"],
            body: ByteBuffer(string: #"{"block_num_or_id":"\#(id.hex)"}"#),
            timeout: Self.timeout, maxAnswerBytes: SignedBlock.longestJSON, repetition: .harmless)
        let block = http.send(call).flatMap { [parser] answer in
            parser.inOrder { try Self.read(answer, id) }
        }
        block.assumeIsolated().whenComplete { [weak self] result in self?.fetched(id, result) }
    }

    /// Nil: nodeos is busy. Throws if asking again would not help.
    private static func read(_ answer: HTTPAnswer, _ id: BlockID) throws -> Block? {
        if answer.status == .tooManyRequests || answer.status == .serviceUnavailable { return nil }
        let body = Array(answer.body.readableBytesView)
        guard answer.status == .ok else { throw PlainError(NodeosFailure.text(of: body)) }
        guard let found = Block(packed: try SignedBlock(json: body).bytes), found.block.reference.id == id else {
            throw PlainError("nodeos sent another block")
        }
        return found
    }

    private func fetched(_ id: BlockID, _ result: Result<Block?, any Error>) {
        isFetching = false
        guard !isStopped else { return }
        switch result {
        case .success(let found?): add(found)
        case .failure(let error) where !Self.mayPass(error):
            if warnings.isDue(Clock.now()) {
                attachment.group.logger.info(
                    "cannot read block \(id.blockNumber) from nodeos, so waiting transactions may end as unknown: \(error)"
                )
            }
            pass(blocks.skip(id))
        case .success(nil), .failure: pausedUntil = Clock.now() + Self.retryPause
        }
    }

    private static func mayPass(_ error: any Error) -> Bool {
        if case HTTPClientError.answerTooLarge = error { return false }
        return error is HTTPClientError
    }
}
