// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha history --loss`: the blocks that only one region has, because another region continued without it.
public struct RegionLoss: Hashable, Sendable {
    public var region: String?
    /// The id of the peer that supplied `document`.
    public var peerID: Int?
    public var document: LossDocument?
    /// Why `document` is missing.
    public var note: String?
    /// The peers rejected the token.
    public var isDenied = false
    /// Set if this region does not answer and another region was activated by force in its place.
    public var givenUp: GivenUp?
    /// The records that any of the peers keeps, oldest first.
    public var records: [RecordedLoss] = []
    var peerNotes: [String] = []

    /// Whether all that the region has was fetched.
    public var isComplete: Bool { document != nil && records.allSatisfy { $0.failure == nil } }

    /// The region was superseded, and no peer that answers has a record of that, perhaps because it was discarded.
    fileprivate var hasUnrecordedLoss: Bool {
        guard let epoch: Epoch = document?.superseded?.epoch else { return false }
        return !records.contains { $0.summary.superseded.epoch == epoch }
    }

    /// A forced activation, from the history of the activated region.
    public struct GivenUp: Hashable, Sendable {
        /// The activated region.
        public var by: String
        public var entry: HistoryEntry
        public var known: GivenUpRegion.Known? { entry.givenUp?.known }
    }
}

extension ClusterClient {
    /// - Parameters:
    ///   - regionName: nil selects all regions.
    ///   - isPacked: also fetch the packed transactions.
    public func losses(region regionName: String?, isPacked: Bool = false) throws(CommandError) -> [RegionLoss] {
        let view = clusterView()
        return losses(of: try view.regions(named: regionName), in: view, isPacked: isPacked)
    }

    func losses(of regions: [RegionView], in view: ClusterView, isPacked: Bool) -> [RegionLoss] {
        regions.map { region in
            let answers = lossDocuments(of: region)
            // A peer with a shorter log lists fewer blocks.
            let best = answers.max { $0.document.rank < $1.document.rank }
            let isFinal = region.facts?.finalBranch?.isAbandoned == true
            let isUndecided =
                region.facts?.hasOrphanedBranch == true && (isFinal || !view.regions.contains { $0.isActive == true })
            let caution =
                (isFinal ? "Finality has chosen the branch that was left" : "No region is known to be active")
                + ", so \(region.label) may still continue from its own branch, with all these "
                + "transactions. Sign none of them anew until a branch is chosen; see prodha status."
            return RegionLoss(
                region: region.name, peerID: best?.peer.id, document: best?.document,
                note: best == nil ? region.synopsis : nil, isDenied: region.isDenied,
                givenUp: best == nil ? givenUp(region, view.regions) : nil,
                records: records(in: answers, isPacked: isPacked),
                peerNotes: (isUndecided ? [caution] : [])
                    + answers.flatMap { peer, document in document.notes.map { "\(peer.name): \($0)" } })
        }
    }

    private func givenUp(_ region: RegionView, _ regions: [RegionView]) -> RegionLoss.GivenUp? {
        let histories = regions.filter { $0.name != region.name }.map { other in
            (by: other.label, entries: other.respondents.lazy.compactMap { self.history(of: $0) }.first?.entries ?? [])
        }
        return RegionLoss.GivenUp(region, histories, regions)
    }
}

extension RegionLoss.GivenUp {
    /// Finds the last forced activation that gave up `region`. Returns nil if the region has since stepped down or
    /// become active again.
    init?(_ region: RegionView, _ histories: [(by: String, entries: [HistoryEntry])], _ regions: [RegionView]) {
        let found = histories.flatMap { history in
            history.entries.filter { $0.givenUp?.region == region.label }.map { Self(by: history.by, entry: $0) }
        }
        guard let last = found.max(by: { $0.entry.epoch < $1.entry.epoch }) else { return nil }
        let known = last.entry.givenUp?.epoch ?? .unset
        let hasReturned = regions.flatMap(\.heardEverywhere).contains { heard in
            guard heard.name == region.name, let report = heard.report else { return false }
            return report.activatedEpoch > last.entry.epoch || report.state != .active && report.epoch > known
        }
        if hasReturned { return nil }
        self = last
    }
}

extension LossDocument {
    /// A peer that has compared its blocks with the chain lists fewer of them than one that has not.
    fileprivate var rank: (Epoch, Int, Int, Int) {
        let isExact = !truncated && records.last?.decided == true
        return (superseded?.epoch ?? .unset, isExact ? 1 : 0, forkKnown ? 1 : 0, blocks.count)
    }
}

extension Report<RegionLoss> {
    public func text(_ losses: [RegionLoss]) -> String {
        format.text(table: losses.map(table).joined(separator: "\n"), document: document(losses), tsv: tsv(losses))
    }

    private func table(_ loss: RegionLoss) -> String {
        var parts = loss.records.map { lines(of: $0, in: loss.region ?? "the group").printedLines }
        if parts.isEmpty || loss.hasUnrecordedLoss {
            let text: String = "\(printable(loss.region ?? "the group")): \(summary(loss))"
            parts.append(wrapped(text, width: width).map(style.bold).printedLines)
        }
        return parts.joined(separator: "\n") + loss.peerNotes.flatMap(problemLines).printedLines
    }

    private func summary(_ loss: RegionLoss) -> String {
        if let givenUp = loss.givenUp { return givenUp.text }
        guard let document = loss.document else { return loss.note ?? "no peer answered" }
        guard let superseded = document.superseded else { return "it has no record of a loss" }
        let base = superseded.base.map { " from block \($0.blockNum)" } ?? ""
        let before = "\(printable(superseded.by, limit: 64)) continued\(base), epoch \(superseded.epoch)"
        return "\(before); no peer that answers has a record of what was lost"
    }

    func document(_ losses: [RegionLoss]) -> Tree {
        let regions: [Tree] = losses.map {
            [
                "name": $0.region, "told_by": $0.peerID, "note": $0.note, "loss": Tree(encoding: $0.document),
                "given_up": $0.givenUp?.document, "records": $0.records,
            ]
        }
        return ["schema_version": 1, "regions": regions]
    }

    private func tsv(_ losses: [RegionLoss]) -> String {
        var rows: [TSVRow] = []
        for loss in losses {
            // A region that does not answer cannot list its blocks, so the last known one stands for them.
            if let givenUp = loss.givenUp {
                let last = givenUp.known?.block
                rows.append([
                    loss.region, givenUp.by, givenUp.entry.epoch, last?.blockNum, last?.blockID, nil, "last_known",
                ])
            }
            rows += loss.records.flatMap { $0.rows(in: loss.region) }
        }
        return tsvTable(["region", "superseded_by", "epoch", "block_num", "block_id", "transactions", "what"], rows)
    }
}

extension RegionLoss.GivenUp {
    /// The minimum number of blocks that are orphaned if the region does not return. Nil if unknown.
    public var orphanedCount: Int? {
        guard let base = entry.base, let known else { return nil }
        return max(0, Int(known.block.blockNum) - Int(base))
    }

    fileprivate var text: String {
        let time = entry.at.map { " at \($0)" } ?? ""
        let last = known.map { "its last known block was \($0.text)" } ?? "no block of it was known"
        let base = entry.base.map { "block \($0)" } ?? "its own last block"
        let count =
            switch orphanedCount {
            case nil: "how many blocks are lost if it does not return is not known"
            case 0?: "no block that was known is lost, and what it made after that is not known"
            case let lost?:
                "at least \(counted(lost, "block")) \(lost == 1 ? "is" : "are") lost if it does not return"
            }
        return "it has not answered; when it was given up\(time) \(last); \(printable(by, limit: 64)) continued from "
            + "\(base): \(count)"
    }

    fileprivate var document: Tree { ["by": by, "at_least": orphanedCount, "entry": Tree(encoding: entry)] }
}
