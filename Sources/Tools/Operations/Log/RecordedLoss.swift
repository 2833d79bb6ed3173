// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// One record of a loss, from the peer that knows most about it.
public struct RecordedLoss: Hashable, Sendable {
    var summary: LossRecordDocument
    /// The peers that have it on their disks.
    var keptBy: [Int]
    /// Oldest first.
    var blocks: [OrphanedBlocksDocument.Block] = []
    /// Why `blocks` is incomplete.
    var failure: String?

    fileprivate var transactions: [OrphanedTransaction] { blocks.flatMap(\.transactions) }
}

extension ClusterClient {
    typealias LossAnswer = (peer: PeerView, document: LossDocument)

    /// A peer waits for the first comparison of a new record, and reads a page from its disk.
    private var lossTimeoutMS: Int64 { max(timeoutMS, 30_000) }

    /// The answers of the peers that give one.
    func lossDocuments(of region: RegionView) -> [LossAnswer] {
        let requests = region.respondents.map {
            ($0, send(Endpoints.loss, to: $0.report.target, timeoutMS: lossTimeoutMS, maxBytes: Self.maxLossBytes))
        }
        return requests.compactMap { peer, request in
            (try? LossDocument(json: wait(for: request).successfulBody())).map { (peer, $0) }
        }
    }

    /// Each peer makes its own records, so one that was away or is new may lack some, or have a part only.
    func records(in answers: [LossAnswer], isPacked: Bool) -> [RecordedLoss] {
        let all = answers.flatMap { peer, document in document.records.map { (peer: peer, summary: $0) } }
        return Dictionary(grouping: all, by: \.summary.superseded.epoch).sorted { $0.key < $1.key }.map { _, copies in
            let copies = copies.sorted { $0.summary.rank > $1.summary.rank }
            let keptBy = copies.filter(\.summary.saved).compactMap(\.peer.id).sorted()
            var record = RecordedLoss(summary: copies[0].summary, keptBy: keptBy)
            for (peer, summary) in copies {
                do {
                    let blocks = try orphanedBlocks(atEpoch: summary.superseded.epoch, of: peer, isPacked: isPacked)
                    return RecordedLoss(summary: summary, keptBy: keptBy, blocks: blocks)
                } catch {
                    record.failure = "\(peer.name): \(error)"
                }
            }
            return record
        }
    }

    private func orphanedBlocks(atEpoch epoch: Epoch, of peer: PeerView, isPacked: Bool) throws
        -> [OrphanedBlocksDocument
        .Block]
    {
        var blocks: [OrphanedBlocksDocument.Block] = []
        var from: UInt32 = 0
        while true {
            let request = send(
                Endpoints.orphanedBlocks, query: "epoch=\(epoch)&from=\(from)&packed=\(isPacked)",
                to: peer.report.target,
                timeoutMS: lossTimeoutMS, maxBytes: Self.maxLossBytes)
            let page = try OrphanedBlocksDocument(json: wait(for: request).successfulBody())
            blocks += page.blocks
            guard let next = page.next else { return blocks }
            guard next > from else { throw PlainError("its pages do not advance") }
            from = next
        }
    }
}

extension LossRecordDocument {
    /// Of two truncated records the longer one is better. Of two whole ones, the shorter has been compared further.
    fileprivate var rank: (Int, Int, Int, UInt32) {
        (truncated ? 0 : 1, truncated ? blockCount : -blockCount, decided ? 1 : 0, searchedThrough ?? 0)
    }
}

extension RegionView {
    /// For the plan of a planned switch to this region: what becomes of the list of its orphaned blocks.
    var remarkOnEarlierLoss: String {
        guard let superseded else { return "" }
        let isKept = answers.contains { $0.status.production.keptLosses?.contains(superseded.epoch) == true }
        let command = shell("prodha history --loss")
        return isKept
            ? ". The record of the earlier loss stays (\(command))"
            : ". No peer of \(label) has saved a record of its earlier loss: save the output of \(command) first"
    }
}

// MARK: - Output

extension RecordedLoss: TreeValue {
    public var document: Tree {
        Tree(encoding: summary).updated(with: ["kept_by": keptBy, "failure": failure, "blocks": Tree(encoding: blocks)])
    }

    func rows(in region: String?) -> [TSVRow] {
        blocks.map { block in
            [
                region, summary.superseded.by, summary.superseded.epoch, block.blockNum, block.blockID,
                block.outstanding.map(\.id).joined(separator: " "), block.lost ? "lost" : "perhaps_lost",
            ]
        }
    }

    fileprivate var headline: String {
        let from = (summary.fork ?? (blocks.isEmpty ? nil : summary.superseded.base)).map {
            " from block \($0.blockNum)"
        }
        let before =
            "\(printable(summary.superseded.by, limit: 64)) continued\(from ?? ""), epoch \(summary.superseded.epoch)"
        func count(_ blocks: [OrphanedBlocksDocument.Block]) -> String {
            "\(counted(blocks.count, "block")) with \(counted(blocks.reduce(0) { $0 + $1.outstanding.count }, "transaction"))"
        }
        let (lost, open) = (blocks.filter(\.lost), blocks.filter { !$0.lost })
        var parts: [String] = []
        if !lost.isEmpty { parts.append("\(count(lost)) \(lost.count == 1 ? "exists" : "exist") only here") }
        if !open.isEmpty { parts.append("\(count(open)) may be lost") }
        let isEmpty = summary.truncated || failure != nil ? "what is lost is not known" : "no block exists only here"
        return "\(before); \(parts.isEmpty ? isEmpty : parts.joined(separator: ", and "))"
    }

    fileprivate func facts(in region: String) -> [String] {
        var times: [String] = []
        if let fork = summary.fork, let at = summary.continuedAt {
            times.append("The chain's block \(UInt64(fork.blockNum) + 1) is from \(at).")
        }
        if let at = summary.superseded.at { times.append("This region learned of the switch at \(at).") }
        var facts = times.isEmpty ? [] : [times.joined(separator: " ")]
        if blocks.contains(where: { !$0.lost }) {
            facts.append("A block that may be lost is decided once the chain shows a final block of its height.")
        }
        let states = Dictionary(grouping: transactions, by: \.state)
        let searched =
            summary.searchedThrough.map { "not in the chain up to block \($0)" } ?? "not looked for in the chain yet"
        let advice: [(OrphanedTransaction.State, String)] = [
            (.expired, "never executed, and must be signed anew"),
            (.invalid, "refers to a lost block, was never executed, and must be signed anew"),
            (.pending, "\(searched). Send the same bytes again, but do not sign anew yet"),
            (.deferred, "the chain schedules these itself"),
        ]
        for (state, text) in advice {
            if let count = states[state]?.count { facts.append("\(counted(count, "transaction")) \(state): \(text).") }
        }
        if let count = states[.inChain]?.count {
            facts.append("Not listed: \(counted(count, "transaction")) that the chain has in other blocks.")
        }
        guard !keptBy.isEmpty else { return facts }
        let command = shell("prodha discard-loss \(summary.superseded.epoch) --region \(region)")
        return facts + ["Kept by \(peerNames(keptBy)) until: \(command)"]
    }

    fileprivate var problems: [String] {
        let truncated = "older blocks may be lost, too: the record has reached its limit, or they had left the log"
        return (summary.truncated ? [truncated] : []) + summary.problems
            + (failure.map { ["its blocks could not be fetched: \($0)"] } ?? [])
    }
}

extension OrphanedBlocksDocument.Block {
    /// Its transactions without those that were found in the chain.
    fileprivate var outstanding: [OrphanedTransaction] { transactions.filter { $0.state != .inChain } }
}

extension OrphanedTransaction {
    /// Like `eosio.token::transfer by alice@active`.
    fileprivate var actionsText: String {
        let listed = actions.map {
            "\($0.account)::\($0.name)"
                + ($0.authorization.isEmpty ? "" : " by \($0.authorization.joined(separator: " "))")
        }
        return (listed + (moreActions > 0 ? ["and \(moreActions) more"] : [])).joined(separator: ", ")
    }
}

extension Report<RegionLoss> {
    func bullet(_ text: String) -> [String] { wrapped("- " + text, width: width, indent: 2) }
    func problemLines(_ text: String) -> [String] { warningLines(printable(text, limit: 600)) }

    func lines(of record: RecordedLoss, in region: String) -> [String] {
        var lines = wrapped("\(printable(region)): \(record.headline)", width: width).map(style.bold)
        lines += record.facts(in: region).flatMap(bullet) + record.problems.flatMap(problemLines)
        let blocks = record.blocks.map {
            [String($0.blockNum), printable($0.blockID, limit: 64), $0.lost ? "lost" : "maybe"]
        }
        let transactions = record.blocks.flatMap { block in
            block.outstanding.map {
                [
                    String(block.blockNum), printable($0.id, limit: 64), printable($0.state.rawValue, limit: 20),
                    $0.expiration?.description ?? "", printable($0.actionsText, limit: 1000),
                ]
            }
        }
        let tables = [
            (["block", "id", "state"], blocks),
            (["block", "transaction", "state", "expiration", "actions"], transactions),
        ]
        for (titles, rows) in tables where !rows.isEmpty {
            lines += Listing(titles: titles, numbers: [0], rows: rows, width: width, gaps: 1...2).lines(style)
        }
        return lines
    }
}
