// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import HTTP
import NIOCore
import NIOHTTP1
import Raft
import RegionRules
import ReplicatedState
import Vocabulary

/// The routes that commit, check, read and wait for blocks.
struct BlockAPI: APISection {
    let group: any Group
    let attachment: NodeosAttachment?
    let beacon: RegionBeacon?
    let head: CommittedHead
    let traffic: APITraffic
    var losses: LossKeeper?

    private static let longestBlockWaitMS: UInt64 = 60_000

    var routes: [ServedEndpoint] {
        [
            serve(Endpoints.commitBlock, by: commitBlock),
            serve(Endpoints.checkBlock, by: checkBlock),
            serve(Endpoints.block, by: block),
            serve(Endpoints.waitBlock, by: waitBlock),
        ]
    }

    private func commitBlock(_ request: Request) throws -> Answer<CommitBlockDocument> {
        let (block, bytes) = try parseBlock(request)
        traffic.hasProducerCalled = true
        let isNew = block.number > group.replica.state.head?.block.number ?? 0
        if isNew, group.isLeader, let attachment, !attachment.nodeosGuard.hasPassedSignatureGate(bytes) {
            throw rejection(CommitBlockReason.notSignedHere.error)
        }
        if let attachment, let ahead = attachment.nodeosGuard.secondsAhead(block.slot, attachment.facts) {
            throw Rejection(.malformedBlock, "the block is stamped \(ahead) s ahead of this machine's clock")
        }
        return group.commit(block, bytes: bytes).assumeIsolated().flatMap { result in
            guard case .compareWithEntry(let index, _) = result else {
                return group.eventLoop.makeSucceededFuture(result)
            }
            return group.readEntry(index).map { CommitAnswer(repeated: block, logged: $0) }
        }.map(response).nonisolated()
    }

    /// Accepts a packed block, either raw or as hex within JSON.
    private func parseBlock(_ request: Request) throws -> (BlockRef, bytes: [UInt8]) {
        let type = request.headers.first(name: "content-type")?.lowercased() ?? ""
        do {
            let bytes =
                type.hasPrefix("application/octet-stream")
                ? Array(request.body.readableBytesView)
                : try request.body.withUnsafeReadableBytes { try CommitBlockRequest(body: $0).block.bytes }
            guard bytes.count <= Endpoints.maxBlockBytes else {
                throw Rejection(
                    .bodyTooLarge, "the block has \(bytes.count) bytes, \(Endpoints.maxBlockBytes) are allowed")
            }
            return (BlockRef(try SignedBlock(checking: bytes).header), bytes)
        } catch {
            throw error as? Rejection ?? Rejection(.malformedBlock, "\(error)")
        }
    }

    private func response(to result: CommitAnswer) -> APIReply<CommitBlockDocument> {
        switch result {
        case .committed(let index, let term, let block):
            return .document(
                CommitBlockDocument(index: index, term: term, blockNum: block.number, blockID: block.id.hex))
        case .refused(let reason): return refused(reason)
        case .compareWithEntry: return refused(.stale)
        }
    }

    private func refused(_ reason: CommitBlockReason) -> APIReply<CommitBlockDocument> {
        var details: [String: JSONValue] = ["leader_id": .integer(group.replica.leaderID)]
        if reason == CommitBlockReason(.leaseWait), case .waiting(let rest) = group.replica.raft.lease(at: Clock.now())
        {
            details["lease_wait_ms"] = .number(rest.inMilliseconds)
        }
        if let head = group.replica.state.head {
            details["head_block_num"] = .integer(Int64(head.block.number))
            details["head_block_id"] = .string(head.block.id.hex)
        }
        return .error(reason.error, details: details)
    }

    private func checkBlock(_ request: Request) throws -> Answer<CheckBlockDocument> {
        @Sendable func verdict(_ refusal: CheckBlockReason?) -> APIReply<CheckBlockDocument> {
            .document(CheckBlockDocument(accept: refusal == nil, reason: refusal))
        }
        let check = try CheckBlockRequest(json: request.body.readableBytesView)
        guard let id = BlockID(hex: check.blockID) else { throw Rejection.malformed("block_id is not 64 hex digits") }
        guard id.blockNumber == check.blockNum else {
            throw Rejection.malformed("block_id is the id of block \(id.blockNumber), not of block \(check.blockNum)")
        }
        switch group.replica.state.verdict(number: check.blockNum, id: id, blocks: group.replica.blocks) {
        case .accept: return answer(verdict(nil))
        case .conflictsWithHead: return answer(verdict(.conflictsWithHead))
        case .notCommitted: return answer(verdict(.notCommitted))
        case .compareWithEntry(let index):
            return group.readEntry(index).map { entry in
                // The entry was compacted meanwhile, and heights below the log are accepted.
                guard let entry else { return verdict(nil) }
                guard let committed = entry.blockID else { return .error(.internalError) }
                return verdict(committed == id ? nil : .conflictsWithHead)
            }
        }
    }

    private func block(_ request: Request) throws -> Answer<BlockDocument> {
        let wanted = try request.query["id"].map { text in
            guard let id = BlockID(hex: text) else { throw Rejection.malformed("id is not 64 hex digits") }
            return id
        }
        guard let number = wanted?.blockNumber ?? request.query["num"].flatMap({ UInt32($0) }) else {
            throw Rejection.malformed("give num=, a block number, or id=, 64 hex digits")
        }
        let asBytes = request.headers.first(name: "accept")?.lowercased().contains("application/octet-stream") ?? false
        let ofOtherRegion = wanted.flatMap { beacon?.block($0) }
        // `loss` names orphaned blocks by their ids.
        let logged = wanted == nil ? group.committedBlock(number) : group.committedOrOrphanedBlock(number)
        let kept = wanted.flatMap { losses?.block($0) } ?? group.eventLoop.makeSucceededFuture(nil)
        return logged.and(kept).map { own, kept in
            let other = kept ?? ofOtherRegion
            guard let id = wanted ?? own?.block.id, let bytes = own?.block.id == id ? own?.bytes : other else {
                return .error(.blockNotFound)
            }
            if asBytes { return .other(.bytes(bytes)) }
            return .document(BlockDocument(blockNum: number, blockID: id.hex, block: HexBytes(bytes)))
        }
    }

    private func waitBlock(_ request: Request) throws -> Answer<WaitBlockDocument> {
        guard let text = request.query["num"], let number = UInt32(text) else {
            throw Rejection.malformed("give num=, a block number")
        }
        let timeout = TimeAmount(.milliseconds(min(try request.number("timeout_ms") ?? .max, Self.longestBlockWaitMS)))
        func isCommitted() -> Bool { group.replica.hasCommitted(height: number) }
        func committed() -> Answer<WaitBlockDocument> {
            group.committedBlock(number).map { found in
                guard let found else { return .error(.blockNotFound) }
                return .document(WaitBlockDocument(blockNum: number, blockID: found.block.id.hex))
            }
        }
        if isCommitted() { return committed() }
        guard !head.waiters.isFull else { throw Rejection(.overloaded) }
        return head.waiters.wait(on: group.eventLoop, atMost: timeout, fallback: false, isReady: isCommitted)
            .assumeIsolated().flatMap { $0 ? committed() : answer(.error(.waitTimeout)) }.nonisolated()
    }
}
