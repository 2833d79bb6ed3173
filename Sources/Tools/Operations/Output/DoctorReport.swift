// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// The width of the column with the checks' names.
private let nameWidth = Check.all.map(\.name.count).max() ?? 0

/// The result of `prodha doctor`: every check for every peer, and what the loss of each machine, site and region would mean.
public struct Examination: TreeValue, Sendable {
    public struct Layout: Sendable {
        /// Every check, and then the verdicts.
        public static let complete = Self(listsAll: true, beginsWithVerdicts: false)

        var listsAll: Bool
        var beginsWithVerdicts: Bool

        /// - Parameters:
        ///   - listsAll: also the checks that pass or do not apply.
        ///   - beginsWithVerdicts: for a terminal. Programs expect them in the last lines.
        public init(listsAll: Bool, beginsWithVerdicts: Bool) {
            (self.listsAll, self.beginsWithVerdicts) = (listsAll, beginsWithVerdicts)
        }
    }

    let view: ClusterView

    public init(_ view: ClusterView) { self.view = view }

    /// That of `prodha status`.
    public var exitCode: Int32 { view.exitCode }

    public var document: Tree {
        let regions: [Tree] = view.regions.map { region in
            let peers: [Tree] = region.peers.map { peer in
                [
                    "id": peer.id, "answered": peer.status != nil, "ready": region.isReady(peer),
                    "error": peer.report.failure, "checks": region.results(of: peer),
                    "last_test_passed_at": peer.productionTest?.lastPassAt,
                    "last_block_at": peer.productionTest?.lastBlockAt,
                ]
            }
            return [
                "name": region.name, "verdict": region.verdict.rawValue, "chain": region.chainDocument,
                "checks": region.groupResults, "peers": peers, "losses": region.up == 0 ? [] : region.losses,
                "region_losses": region.regionLosses,
            ]
        }
        return [
            "schema_version": 1, "verdict": view.verdict.rawValue, "headline": view.headline, "alarms": view.alarms,
            "concerns": view.concerns, "regions": regions,
        ]
    }
}

extension Report<Examination> {
    /// - Parameter layout: of the table.
    public func text(_ examination: Examination, layout: Examination.Layout = .complete) -> String {
        format.text(
            table: table(examination.view, layout).printedLines, document: examination.document,
            tsv: tsv(examination.view))
    }

    private func table(_ view: ClusterView, _ layout: Examination.Layout) -> [String] {
        let width = max(20, width)
        let chain = view.chainSummary.map { wrapped($0, width: width, indent: 2) } ?? []
        let regions = view.regions.filter { $0.up > 0 }
        let headline = wrapped(view.headline, width: width).map { style.verdict(view.verdict, $0) }
        let losses = regions.flatMap { region in
            let prefix = view.regions.count > 1 ? "\(printable(region.label)), " : ""
            return (region.losses + region.regionLosses).flatMap { loss in
                wrapped(prefix + loss.text, width: width, indent: 2).map {
                    loss.survival == .survives ? $0 : style.yellow($0)
                }
            }
        }
        var sections = regions.flatMap { self.sections(of: $0, listsAll: layout.listsAll, width: width) }
        if !layout.listsAll, !regions.isEmpty {
            let results = regions.flatMap { $0.groupResults + $0.peers.flatMap($0.results) }
            let passed = results.count { $0.outcome == .passed }
            let skipped = results.count(where: \.findings.isEmpty) - passed
            sections.append(
                wrapped(
                    "\(passed) checks pass, and \(skipped) do not apply. To list them: prodha doctor --all",
                    width: width))
        }
        guard layout.beginsWithVerdicts else {
            return ([chain].filter { !$0.isEmpty } + sections).flatMap { $0 + [""] } + headline + losses
        }
        return headline + chain + losses + sections.flatMap { [""] + $0 }
    }

    /// The checks of the group, and those of each peer.
    private func sections(of region: RegionView, listsAll: Bool, width: Int) -> [[String]] {
        func section(_ title: String, _ results: [CheckResult], facts: [String] = []) -> [String]? {
            let shown = results.filter { listsAll || !$0.findings.isEmpty }
            guard listsAll || !shown.isEmpty else { return nil }
            return wrapped(title, width: width, indent: 2).map(style.bold)
                + facts.flatMap { wrapped($0, width: width - 2) }.map { spaces(2) + $0 } + shown.flatMap(rows)
        }
        let peers = region.peers.map { peer in
            let state = peer.status == nil ? peer.failureText : region.readinessText(of: peer)
            return section(
                "\(printable(region.label)), \(peer.name): \(state)", region.results(of: peer),
                facts: listsAll ? peer.lastProofs + peer.p2pLinks : [])
        }
        return ([section(printable(region.label), region.groupResults)] + peers).compactMap(\.self)
    }

    private func rows(_ result: CheckResult) -> [String] {
        let (mark, name) = (
            result.outcome == .passed ? "ok" : result.finding?.severity.rawValue ?? "-", result.check.name
        )
        let head = "  \(mark)\(spaces(9 - mark.count))\(name)\(spaces(nameWidth + 1 - name.count))"
        let found = result.findings.flatMap { finding in
            [
                result.text(of: finding),
                finding.cause.map { "follows from: \($0.text)" }
                    ?? "\(finding.isExpected ? "next" : "remedy"): \(finding.remedy)",
            ]
        }
        let texts = found.isEmpty ? [result.text] : found
        // A narrow terminal has no room beside the names.
        let lines =
            width - head.count >= 30
            ? hanging(head, texts.flatMap { wrapped($0, width: width - head.count) }, within: width)
            : ["  \(mark) \(name)"]
                + hanging(spaces(4), texts.flatMap { wrapped($0, width: max(16, width - 4)) }, within: width)
        guard let severity = result.finding?.severity else {
            return result.outcome == .passed ? lines : lines.map(style.dim)
        }
        return severity == .note ? lines : lines.map(severity == .warning ? style.yellow : style.red)
    }

    private func tsv(_ view: ClusterView) -> String {
        let rows = view.regions.flatMap { region in
            (region.groupResults + region.peers.flatMap(region.results)).map { result -> TSVRow in
                [
                    region.name, result.peer, result.check.name, result.severity.rawValue, result.state,
                    result.text,
                    result.remedy, result.cause?.check, result.cause?.peer,
                ]
            }
        }
        return tsvTable(
            ["region", "peer", "check", "severity", "state", "text", "remedy", "cause", "cause_peer"], rows)
    }
}

extension PeerView {
    fileprivate var productionTest: StatusDocument.ProductionTest? { status?.evidence.chain?.productionTest }

    /// One line for each link that carries blocks, and one for each listed node that the gate fails to reach.
    fileprivate var p2pLinks: [String] {
        guard let listed = status?.nodeos?.p2p?.peers, let links = status?.liveChain?.linkedAddresses else { return [] }
        let working: [String] = links.map { link in
            let direction: String = listed.contains { $0.address == link.address } ? "to" : "from"
            return "p2p link \(direction) \(printable(link.address)), node \(printable(link.nodeID, limit: 16))"
        }
        let failing: [String] = listed.filter { !$0.linked && $0.failures > 0 }.map { node in
            "no p2p link to \(printable(node.address))" + (node.lastFailure.map { ": \(printable($0))" } ?? "")
        }
        return working.sorted() + failing
    }

    fileprivate var lastProofs: [String] {
        guard let test = productionTest else { return [] }
        return [("last passed test", test.lastPassAt), ("last real block", test.lastBlockAt)].map { what, time in
            "\(what): \(time.map { "\($0)" } ?? "none since the peer started")"
        }
    }
}

extension CheckResult: TreeValue {
    fileprivate var state: String {
        switch outcome {
        case .passed: "passed"
        case .skipped: "skipped"
        case .found: "failed"
        }
    }

    fileprivate var text: String {
        if case .skipped(let why) = outcome { return why }
        return findings.isEmpty ? check.promise : findings.map(text(of:)).joined(separator: "; ")
    }

    /// A check of the group must name the peer.
    fileprivate func text(of finding: Finding) -> String { peer == nil ? finding.sentence : finding.text }

    fileprivate var severity: Check.Severity { finding?.severity ?? check.severity }
    fileprivate var remedy: String? {
        findings.isEmpty ? nil : findings.map(\.remedy).uniqued().joined(separator: "; ")
    }
    /// Nil if one of the findings is a root cause.
    fileprivate var cause: Finding.ID? { findings.contains { $0.cause == nil } ? nil : finding?.cause }

    public var document: Tree {
        [
            "check": check.name, "severity": severity.rawValue, "state": state, "text": text,
            "remedy": remedy, "cause": cause,
        ]
    }
}

extension Finding: TreeValue {
    public var document: Tree {
        [
            "check": check.name, "severity": severity.rawValue, "peer": peer, "text": text, "remedy": remedy,
            "cause": cause, "expected": isExpected,
        ]
    }
}

extension Finding.ID: TreeValue {
    fileprivate var text: String { check + (peer.map { " of peer \($0)" } ?? "") }

    public var document: Tree { ["check": check, "peer": peer] }
}

extension AssumedLoss: TreeValue {
    package var document: Tree {
        [
            "peers": peers, "site": site, "survives": survival == .survives, "obstacle": survival.obstacle,
            "stops": survival.stopped, "certain": survival.isSurvived != nil, "region": region,
            "all_reads": keepsAllReads,
        ]
    }
}

extension RegionView {
    /// "ready", or the one reason why not.
    func readinessText(of peer: PeerView) -> String {
        if let obstacle = results(of: peer).obstacle {
            let causes = results(of: peer).findings.filter { $0.severity >= .fault }.map(rootCause)
            if let own = causes.first(where: { $0.peer == peer.id }) { return own.label }
            return rootCause(of: obstacle).peer.map { "needs peer \($0)" } ?? obstacle.label
        }
        // With these warnings the peer may lead, but does not do all that a leader must.
        let shortcomings: [Check] = [.producerGuarded, .finalizerActivation]
        if let finding = results(of: peer).findings.first(where: { shortcomings.contains($0.check) }) {
            return finding.check.label
        }
        return isReady(peer) == nil ? "-" : peer.isWitness == true ? "witness" : "ready"
    }
}
