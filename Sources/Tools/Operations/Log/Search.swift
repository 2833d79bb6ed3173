// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import CommandKit
import HTTP
import NIOHTTP1
import Vocabulary

/// What `prodha find` looks for.
public enum SearchTerm: Hashable, Sendable {
    /// Of a transaction or of a block: both are 64 hex digits.
    case id(BlockID)
    case blockNumber(UInt32)

    /// A number may have the `#` of the console's prompt.
    public init?(_ text: String) {
        if let id = BlockID(hex: text.lowercased()) {
            self = .id(id)
        } else if let number = UInt32(text.trimmingPrefix("#")), number > 0 {
            self = .blockNumber(number)
        } else {
            return nil
        }
    }

    /// A block's id begins with its number.
    fileprivate var blockNumber: UInt32 {
        switch self {
        case .id(let id): id.blockNumber
        case .blockNumber(let number): number
        }
    }
}

/// What the peers know about a transaction or a block.
public struct SearchResult: Hashable, Sendable {
    enum Kind: String { case transaction, block }

    /// The raw value is the name in JSON and TSV.
    enum State: String {
        /// A region's log or index has it. Among other producers, a fork can still drop such a block.
        case committed
        /// A nodeos has the block on its chain, or a transaction of an orphaned block was found there.
        case inChain = "in_chain"
        case waiting, expired, unknown
        /// The group made the block, and the chain has another one at its height.
        case dropped
        /// It is in the record of a loss.
        case lost
        case perhapsLost = "perhaps_lost"
    }

    /// Nil if nothing is known of an id.
    var kind: Kind?
    var state: State
    var id: String?
    var blockNum: UInt32?
    var blockID: String?
    var blockTime: UTCInstant?
    /// Whose answer this is.
    var source: PeerTarget?
    var text: String
    /// Why the answer may be incomplete.
    var warnings: [String] = []

    public var exitCode: Int32 { (state == .committed || state == .inChain ? OutcomeKind.done : .degraded).exitCode }
}

/// The part of nodeos's `get_block_info` that is shown.
private struct ChainBlock: Document {
    var id: String
    var producer: String
    var timestamp: String
}

/// What the nodeos say about one height.
private enum ChainAnswer {
    case block(ChainBlock, PeerTarget)
    case noBlock
    /// No nodeos could be asked, for this reason.
    case failed(String)
}

extension ClusterClient {
    private typealias TransactionAnswer = (peer: PeerTarget, document: TransactionDocument)

    /// Asks the peers' indexes and logs, their nodeos, and the records of losses.
    public func find(_ term: SearchTerm) throws(CommandError) -> SearchResult {
        let view = clusterView()
        if view.isDenied { throw .denied("\(view.synopsis); \(CredentialChoice.hint)") }
        let peers = view.currentPeers
        guard !peers.isEmpty else { throw .unreachable("no peer can be asked: \(view.synopsis)") }
        let hasNodeos = view.regions.flatMap(\.peers).contains { $0.status?.nodeos != nil }
        let chain = hasNodeos ? askChain(for: term.blockNumber, at: peers) : .noBlock
        var result: SearchResult
        switch term {
        case .blockNumber(let number):
            let found = block(number, nil, chain, at: peers)
            if found == nil, case .failed(let why) = chain {
                throw .unreachable("no log has block \(number), and no nodeos can be asked: \(why)")
            }
            result =
                found
                ?? SearchResult(
                    kind: .block, state: .unknown, blockNum: number, text: "no peer and no nodeos gives block \(number)"
                )
        case .id(let id): result = try find(id, chain, at: peers, view)
        }
        result.warnings = view.regions.filter { $0.up == 0 }.map {
            "\($0.label) does not answer. If it has produced meanwhile, this answer is out of date"
        }
        if result.kind != .transaction, case .failed(let why) = chain {
            result.warnings.append("No nodeos can be asked which block the chain has: \(why)")
        }
        return result
    }

    private func find(_ id: BlockID, _ chain: ChainAnswer, at peers: [PeerTarget], _ view: ClusterView)
        throws(CommandError) -> SearchResult
    {
        let requests = peers.map { ($0, send(Endpoints.transaction, query: "id=\(id.hex)", to: $0)) }
        let answers: [TransactionAnswer] = requests.compactMap { peer, request in
            (try? TransactionDocument(json: wait(for: request).successfulBody())).map { (peer, $0) }
        }
        func answer(_ state: TransactionState) -> SearchResult? {
            answers.first { $0.document.state == state }.map { SearchResult($0.document, from: $0.peer) }
        }
        if let found = answer(.committed) ?? block(id.blockNumber, id, chain, at: peers) { return found }
        if let found = loss(of: id.hex, view) ?? answer(.expired) ?? answer(.waiting) { return found }
        guard !answers.isEmpty else { throw .unreachable("no peer answers the look-up: \(view.synopsis)") }
        let ranges = answers.compactMap(\.document.notInBlocks).uniqued(by: \.from).map { "\($0.from) to \($0.to)" }
        let searched =
            ranges.isEmpty ? "the peers have searched no block" : "blocks \(enumeration(ranges)) do not have it"
        return SearchResult(
            state: .unknown, id: id.hex,
            text: "no block or transaction \(id.hex) is known: \(searched). A transaction may be older, or still arrive"
        )
    }

    /// - Parameter id: nil for whichever block has that height.
    private func block(_ number: UInt32, _ id: BlockID?, _ chain: ChainAnswer, at peers: [PeerTarget]) -> SearchResult?
    {
        func result(_ state: SearchResult.State, _ id: String, _ time: UTCInstant?, _ peer: PeerTarget, _ text: String)
            -> SearchResult
        {
            SearchResult(
                kind: .block, state: state, id: id, blockNum: number, blockID: id, blockTime: time, source: peer,
                text: "block \(number), \(printable(id, limit: 64)), \(text)")
        }
        if case .block(let block, let peer) = chain, id?.hex ?? block.id == block.id {
            let time = BlockTimestamp(block.timestamp)?.instant
            let origin = "made by \(printable(block.producer, limit: 13))" + (time.map { " for \($0)" } ?? "")
            return result(.inChain, block.id, time, peer, "is in the chain, \(origin)")
        }
        for peer in peers {
            guard
                let logged = try? document(
                    Endpoints.block, query: "num=\(number)", of: peer, maxBytes: Self.maxBlockBytes),
                let header = try? BlockHeader(parsingPrefixOf: logged.block.bytes), id ?? header.id == header.id
            else { continue }
            let (time, origin) = (header.timestamp.instant, "made by \(header.producer) for \(header.timestamp)")
            guard case .block(let other, _) = chain else {
                return result(.committed, header.id.hex, time, peer, "is committed, \(origin)")
            }
            return result(
                .dropped, header.id.hex, time, peer,
                "was \(origin), but the chain has \(printable(other.id, limit: 64)) at that height")
        }
        return nil
    }

    /// A peer passes the question on to a follower's nodeos, so one answer of each region is enough.
    private func askChain(for number: UInt32, at peers: [PeerTarget]) -> ChainAnswer {
        guard let endpoint = Endpoints.readChain(at: Endpoints.chainPrefix + "get_block_info") else { return .noBlock }
        var (answered, trouble): (Set<String?>, String?) = ([], nil)
        for peer in peers where !answered.contains(peer.region) {
            do {
                let answer = try wait(for: send(endpoint, to: peer, body: Array("{\"block_num\": \(number)}".utf8)))
                // Depending on its version, nodeos reports a block that it lacks with one of these.
                guard [400, 500].contains(answer.status.code) else {
                    return .block(try ChainBlock(json: answer.successfulBody()), peer)
                }
                answered.insert(peer.region)
            } catch {
                trouble = trouble ?? "\(peer.label): \(printable(PeerFailure(error, timeoutMS: timeoutMS).message))"
            }
        }
        return trouble.flatMap { answered.isEmpty ? .failed($0) : nil } ?? .noBlock
    }

    private func loss(of id: String, _ view: ClusterView) -> SearchResult? {
        for region in view.regions {
            for block in records(in: lossDocuments(of: region), isPacked: false).flatMap(\.blocks) {
                if let result = SearchResult(id, in: block, of: region.label) { return result }
            }
        }
        return nil
    }
}

extension ClusterView {
    /// The peers whose answers count, those of the active region first. Say west was forced at block 100, and east has just
    /// returned with blocks up to 110. Until a peer of east has applied that switch, it calls these blocks committed.
    var currentPeers: [PeerTarget] {
        let latest = regions.filter { $0.up > 0 }.compactMap(\.activatedEpoch).max()
        func isCurrent(_ peer: PeerView) -> Bool {
            guard let production = peer.status?.production, production.regionActive else { return true }
            return production.activatedEpoch == latest
        }
        return (regions.filter { $0.isActive == true } + regions.filter { $0.isActive != true })
            .flatMap(\.respondents).filter(isCurrent).map(\.report.target)
    }
}

extension SearchResult {
    fileprivate init(_ document: TransactionDocument, from peer: PeerTarget) {
        let (state, text): (State, String) =
            switch document.state {
            case .committed:
                (
                    .committed,
                    "is committed in block \(document.blockNum ?? 0), \(printable(document.blockID ?? "", limit: 64))"
                        + (document.receiptStatus.map { ", as \(printable($0, limit: 20))" } ?? "")
                )
            case .expired: (.expired, "has expired, and will never be in a block; its owner must sign it anew")
            default: (.waiting, "waits for a block; do not sign it anew")
            }
        self.init(
            kind: .transaction, state: state, id: document.transactionID, blockNum: document.blockNum,
            blockID: document.blockID, blockTime: document.blockTime, source: peer,
            text: "transaction \(printable(document.transactionID, limit: 64)) \(text)")
    }

    /// Nil unless the id is that of the block, or of one of its transactions.
    fileprivate init?(_ id: String, in block: OrphanedBlocksDocument.Block, of region: String) {
        let state: State = block.lost ? .lost : .perhapsLost
        let fate = "\(block.lost ? "was" : "may have been") lost in a forced switch"
        let list = shell("prodha history --loss --region \(region)")
        if block.blockID == id {
            self.init(
                kind: .block, state: state, id: id, blockNum: block.blockNum, blockID: id,
                text: "block \(block.blockNum), \(id), \(fate): \(list)")
            return
        }
        guard let transaction = block.transactions.first(where: { $0.id == id }) else { return nil }
        if transaction.state == .inChain {
            let place = transaction.inBlock.map { "block \($0)" } ?? "another block"
            self.init(
                kind: .transaction, state: .inChain, id: id, blockNum: transaction.inBlock,
                text: "transaction \(id) is in the chain, in \(place); its first block \(fate)")
            return
        }
        let advice = transaction.state.needsNewSignature ? "its owner must sign it anew" : "do not sign it anew yet"
        self.init(
            kind: .transaction, state: transaction.state.needsNewSignature ? .lost : .perhapsLost, id: id,
            blockNum: block.blockNum, blockID: block.blockID,
            text: "transaction \(id) was in block \(block.blockNum), which \(fate). It is "
                + "\(printable(transaction.state.rawValue, limit: 20)), so \(advice): \(list)")
    }
}

extension Report<SearchResult> {
    public func text(_ result: SearchResult) -> String {
        let source = result.source.map { "; answered by \($0.label)" } ?? ""
        let lines = wrapped(result.text + source, width: width, indent: 2) + result.warnings.flatMap(warningLines)
        let document: Tree = [
            "schema_version": 1, "kind": result.kind?.rawValue, "state": result.state.rawValue, "id": result.id,
            "block_num": result.blockNum, "block_id": result.blockID, "block_time": result.blockTime,
            "region": result.source?.region, "peer_id": result.source?.id, "message": result.text,
            "warnings": result.warnings,
        ]
        let row: TSVRow = [
            result.kind?.rawValue, result.state.rawValue, result.id, result.blockNum, result.blockID, result.blockTime,
            result.source?.region, result.source?.id,
        ]
        let names = ["kind", "state", "id", "block_num", "block_id", "block_time", "region", "peer_id"]
        return format.text(table: lines.printedLines, document: document, tsv: tsvTable(names, [row]))
    }
}
