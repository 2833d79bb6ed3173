// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import HTTP
import NIOCore
import NIOHTTP1
import Vocabulary

/// A block that `BlockProducer` has built.
struct MadeBlock: Hashable, Sendable {
    var bytes: [UInt8]
    var id: BlockID
    var timestamp: BlockTimestamp
    /// The slot on `DemoClock`'s grid.
    var slot: Int

    var number: UInt32 { id.blockNumber }
}

/// Stands in for nodeos in one region: builds a block for each slot in which the region may produce, and submits it to
/// the current leader.
struct BlockProducer: Sendable {
    enum Report: Sendable {
        case committed(MadeBlock, by: Int, term: UInt64, at: Duration)
        /// Another block was committed at this height.
        case orphaned(MadeBlock, at: Duration)
    }

    /// The result of one attempt to submit a block.
    private enum Outcome {
        case committed(term: UInt64)
        case refused(CommitBlockReason, leader: Int?, head: BlockID?)
        /// No connection was made.
        case notSent
        case unknown
    }

    /// The timeout of one call. It matters for a peer that hangs; the connection to a dead peer breaks at once.
    private static let timeout = TimeAmount.milliseconds(500)
    private static let retryPause = Duration.milliseconds(5)
    private static let pollInterval = Duration.milliseconds(20)

    let peers: [Int: PeerAPI]
    let clock: DemoClock
    let report: @Sendable (Report) async -> Void

    /// Runs until the task is cancelled. A block that is under way then is not reported.
    func run() async throws {
        while let start = await awaitProducer() {
            var (target, head, last) = start
            var slot = clock.grid.slot(at: clock.now())
            // The last block of the other region may have the time of this slot.
            if let last, clock.grid.followsWallClock {
                slot = max(slot, clock.grid.slot(atUnixMilliseconds: last.unixMilliseconds) + 1)
            }
            while await clock.sleep(until: clock.grid.start(of: slot)) {
                guard let block = try await commitOne(after: head, last, slot: slot, &target) else { break }
                (head, last) = (block.id, block.timestamp)
                slot = max(block.slot + 1, clock.grid.slot(at: clock.now()))
            }
        }
    }

    /// Waits for a peer that may produce, and gets the block from which it continues. Nil when the task is cancelled.
    private func awaitProducer() async -> (peer: Int, head: BlockID?, last: BlockTimestamp?)? {
        while !Task.isCancelled {
            for (id, peer) in peers.sorted(by: { $0.key < $1.key }) {
                guard let answer = await canProduce(peer), answer.canProduce else { continue }
                guard let head = answer.head?.blockID else { return (id, nil, nil) }
                let query = "id=\(head)"
                if let document = await peer.get(Endpoints.block, query: query, timeout: Self.timeout),
                    let header = try? BlockHeader(parsingPrefixOf: document.block.bytes)
                {
                    return (id, header.id, header.timestamp)
                }
            }
            try? await Task.sleep(for: Self.pollInterval)
        }
        return nil
    }

    private func canProduce(_ peer: PeerAPI?) async -> CanProduceDocument? {
        await peer?.get(Endpoints.canProduce, timeout: Self.timeout)
    }

    /// Submits a block until the group commits one. Returns nil if the task is cancelled or the region becomes standby.
    ///
    /// As long as a peer may have the block, the same block is retried, because another one at its height could fork
    /// the chain. A block that no peer can have is replaced when its slot is over, as nodeos does.
    private func commitOne(
        after head: BlockID?, _ last: BlockTimestamp?, slot: Int, _ target: inout Int
    ) async throws -> MadeBlock? {
        var (head, slot) = (head, slot)
        var block = try make(after: head, last, slot: slot)
        var isUndecided = false
        while !Task.isCancelled {
            let outcome = await submit(block, to: peers[target])
            switch outcome {
            case .committed(let term):
                await report(.committed(block, by: target, term: term, at: clock.now()))
                return block
            case .notSent: advance(&target)
            case .unknown:
                isUndecided = true
                advance(&target)
            case .refused(.regionStandby, _, _): return nil
            case .refused(let reason, let leader, var committed):
                if !reason.isFinal { isUndecided = true }
                switch reason {
                case .conflictsWithHead, .unlinkable, .stale:
                    if committed == nil, let answer = await canProduce(peers[target]), answer.canProduce {
                        committed = answer.head.flatMap { BlockID(hex: $0.blockID) }
                    }
                    // Retry if the head is this block, whose success is reported again, or its parent, in which case
                    // another block is still in flight.
                    if let committed, committed != block.id, committed != head {
                        await report(.orphaned(block, at: clock.now()))
                        (head, isUndecided) = (committed, false)
                        block = try make(after: head, last, slot: slot)
                        continue
                    }
                case .noQuorum, .leaseExpired, .leaseWait, .termNotApplied, .regionPaused, .regionUnconfirmed,
                    .regionsInConflict, .overloaded, .notSignedHere:
                    break
                default:
                    if let leader, leader != target, peers[leader] != nil { target = leader } else { advance(&target) }
                }
            }
            try? await Task.sleep(for: Self.retryPause)
            slot = max(slot, clock.grid.slot(at: clock.now()))
            if !isUndecided, block.slot < slot { block = try make(after: head, last, slot: slot) }
        }
        return nil
    }

    private func advance(_ target: inout Int) {
        let ids = peers.keys.sorted()
        target = ids.first { $0 > target } ?? ids[0]
    }

    func make(after head: BlockID?, _ last: BlockTimestamp?, slot: Int) throws -> MadeBlock {
        var timestamp = clock.grid.timestamp(of: slot) ?? BlockTimestamp(slot: 0)
        // Timestamps must grow, also where blocks come faster than the chain has slots.
        if let last, timestamp <= last { timestamp = BlockTimestamp(slot: last.slot + 1) }
        let builder = BlockBuilder(previous: head ?? .genesis, timestamp: timestamp, producer: try Name("prodhademo"))
        let bytes = try builder.build()
        return MadeBlock(bytes: bytes, id: try BlockHeader(parsingPrefixOf: bytes).id, timestamp: timestamp, slot: slot)
    }

    private func submit(_ block: MadeBlock, to peer: PeerAPI?) async -> Outcome {
        guard let peer else { return .notSent }
        do throws(HTTPClientError) {
            let answer = try await peer.post(
                Endpoints.commitBlock.path, type: "application/octet-stream", body: ByteBuffer(bytes: block.bytes),
                timeout: Self.timeout)
            let body = answer.body.readableBytesView
            if answer.status == .ok, let document = try? CommitBlockDocument(json: body),
                document.blockID == block.id.hex
            {
                return .committed(term: document.term)
            }
            guard answer.status == .conflict, let error = (try? ErrorDocument(json: body))?.error else {
                return .unknown
            }
            var leader: Int?
            if case .integer(let id) = error.details["leader_id"], id >= 0 { leader = Int(id) }
            let head = error.details["head_block_id"]?.blockID
            return .refused(CommitBlockReason(rawValue: error.name), leader: leader, head: head)
        } catch {
            return error.conclusion == .nothingWasSent ? .notSent : .unknown
        }
    }
}

extension BlockID {
    /// Stands for block 1, on which a synthetic chain is built.
    static let genesis = BlockID(number: 1, digest: .zero)
}
