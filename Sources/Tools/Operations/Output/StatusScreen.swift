// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// The human-readable output of `prodha status`: the headline and the chain, then each region with its peers and its problems.
public struct StatusScreen: Sendable {
    public var width: Int
    public var style: Style
    private let height: Int?

    /// What is shown besides the verdict and the findings.
    private enum Detail: CaseIterable {
        case all
        /// Without the remarks below the rows, and the lines of information.
        case tables
        case none
    }

    /// - Parameters:
    ///   - width: of the terminal, in characters; at least 20 are used.
    ///   - height: in trouble, details are left out to fit this many rows, so that no finding is off the screen.
    public init(width: Int, height: Int? = nil, style: Style = .plain) {
        self.height = height
        self.width = max(20, width)
        self.style = style
    }

    public func lines(_ view: ClusterView) -> [String] {
        guard let height, view.verdict == .degraded else { return lines(view, .all) }
        let forms = Detail.allCases.map { lines(view, $0) }
        return forms.first { Screen.height(of: $0, columns: width) <= height } ?? lines(view, .none)
    }

    private func lines(_ view: ClusterView, _ detail: Detail) -> [String] {
        let table = StatusTable(view.regions, width: width)
        var lines = wrapped(view.headline, width: width).map { style.verdict(view.verdict, $0) }
        lines += view.chainSummary.map { wrapped($0, width: width, indent: 2) } ?? []
        for alarm in view.alarms { lines += finding("ALARM: " + alarm, style.alarm) }
        if view.isAllStandby, view.regions.allSatisfy({ $0.openSwitch == nil }), let first = view.wayToStart {
            lines +=
                finding("no region is active, so nothing produces", style.yellow)
                + note("remedy", "choose one, for example: \(first)")
        }
        for region in view.regionsByUrgency {
            lines.append("")
            lines += wrapped(Self.title(region), width: width, indent: 2).map { style.bold($0) }
            if detail != .none { lines += [table.header(style)] + rows(region, table, isDetailed: detail == .all) }
            let causes = region.findings.rootCauses.filter { $0.severity >= .warning }
            lines += causes.merged.flatMap { paragraph($0, in: region) }
            if detail == .all {
                lines += region.notices.flatMap(bullet)
                if !table.showsVersions, let versions = region.versions { lines += bullet(versions) }
                for fact in facts(region, view) { lines += bullet(fact) }
            }
            if let readiness = region.readiness, readiness.refusals.isEmpty {
                lines += bullet(readiness.text)
                if readiness.kind == .planned, region.superseded != nil {
                    lines += bullet("to fail back: " + shell("prodha failover --region \(region.label)"))
                }
            }
        }
        if let runbook = view.runbook { lines += wrapped("runbook: \(runbook.path)", width: width, indent: 2) }
        guard detail != .all else { return lines }
        return lines + wrapped("The window is too low for the rest: prodha status --all", width: width).map(style.dim)
    }

    /// A root cause, its remedy, and one line for what follows from it.
    private func paragraph(_ cause: SharedFinding, in region: RegionView) -> [String] {
        let first = cause.first
        var sentence = cause.sentence
        if first.check == .maintenance {
            sentence += ", " + enumeration(region.maintenance.map { $0.act.attribution() })
        }
        var lines =
            first.check == .safety
            ? finding("ALARM: " + sentence, style.alarm)
            : first.isExpected ? bullet(sentence) : finding(sentence, style.yellow)
        let effects = cause.all.flatMap(region.findings.consequences).map(\.label).uniqued().filter {
            $0 != first.label
        }
        if !effects.isEmpty, !first.isExpected { lines.append(style.dim(line(ofEffects: effects))) }
        lines += note(first.isExpected ? "next" : "remedy", first.remedy)
        for other in cause.otherRemedies { lines += note(other.label, other.text) }
        return lines
    }

    private func line(ofEffects effects: [String]) -> String {
        let forms = (0...effects.count).reversed().map { shown in
            "  effects: "
                + (effects.prefix(shown) + (shown < effects.count ? ["\(effects.count - shown) more"] : [])).joined(
                    separator: ", ")
        }
        return forms.first { $0.count <= width } ?? ""
    }

    /// The peers' rows, grouped by site.
    private func rows(_ region: RegionView, _ table: StatusTable, isDetailed: Bool) -> [String] {
        func rows(_ site: String?) -> [String] {
            region.peers.filter { $0.site == site }.flatMap { table.lines($0, region, style, isDetailed: isDetailed) }
        }
        let sites = region.sites.flatMap { site in
            wrapped(site.text, width: width, indent: 2).map(site.isExpendable == false ? style.yellow : style.dim)
                + rows(site.name)
        }
        return sites + rows(nil)
    }

    private static func title(_ region: RegionView) -> String {
        var parts = [region.isActive == nil ? "state unknown" : region.standingText]
        if let epoch = region.epoch { parts.append("epoch \(epoch)") }
        if let term = region.leader?.term { parts.append("term \(term)") }
        if let quorum = region.quorum { parts.append("quorum \(quorum) of \(region.total)") }
        if let up = region.upText { parts.append(up) }
        return "\(printable(region.label)): \(parts.joined(separator: ", "))"
    }

    private func facts(_ region: RegionView, _ view: ClusterView) -> [String] {
        var facts: [String] = []
        if let superseded = region.superseded { facts.append(superseded.text) }
        if let lag = region.facts?.replicationLag { facts.append("replication lag: \(lag.text)") }
        // A dependency on the other region is a finding.
        if region.isActive == false, !region.findings.contains(where: { $0.check == .regionLoss }) {
            facts += region.regionLosses.filter {
                $0.survival != .survives && region.readiness?.refusals.isEmpty == true
            }.map(\.text)
        }
        if let missed = region.missedSlots { facts.append(missed) }
        let answering = view.regions.filter { $0.up > 0 }.map(\.name)
        for other in region.heard where !answering.contains(other.name) { facts.append(other.text) }
        return facts
    }

    private func bullet(_ text: String) -> [String] { wrapped("- " + text, width: width, indent: 2) }

    private func note(_ title: String, _ text: String) -> [String] {
        hanging("  ", wrapped("\(title): \(text)", width: width - 2, indent: 2), within: width)
    }

    private func finding(_ text: String, _ paint: (String) -> String) -> [String] {
        wrapped("! " + text, width: width, indent: 2).map(paint)
    }
}

extension ClusterView {
    /// The operator begins with the first finding on the screen, so the region with the most urgent one comes first.
    fileprivate var regionsByUrgency: [RegionView] {
        regions.sorted { one, other in
            guard let own = one.findings.complaints.first else { return false }
            return other.findings.complaints.first.map(own.isMoreUrgent) ?? true
        }
    }
}

extension RegionView {
    /// Which build of prodha the answering peers run.
    fileprivate var versions: String? {
        let answers = peers.compactMap { peer in peer.report.answer.map { (peer.id ?? 0, $0) } }
        return versionDifference(answers) { peerNames($0) }
            ?? answers.first.map { "prodha \(printable($0.1.status.peer.version, limit: 30))" }
    }

    fileprivate var missedSlots: String? {
        let counter = peers.first { $0.isLeader && $0.status != nil } ?? peers.first { $0.status?.nodeos != nil }
        guard let counter, let status = counter.status else { return nil }
        let count = status.production.missedSlots.values.reduce(0, &+)
        let unconfirmed: Int = status.production.unconfirmedSlots ?? 0
        guard count > 0 || unconfirmed > 0 else { return nil }
        let further: String =
            unconfirmed > 0 ? ", and no block has reached it for \(grouped(Int64(unconfirmed))) more" : ""
        return "\(counted(Int(clamping: count), "time slot")) went without a block since \(counter.name) started, "
            + "\(span(status.peer.uptimeMS.value)) ago\(further); prodha history has the reasons"
    }

    /// "active", "standby" or "activating".
    public var standingText: String {
        standing.map { printable($0.rawValue, limit: 20) } ?? (isActive == true ? "active" : "standby")
    }
}

extension LossDocument.Superseded {
    fileprivate var text: String {
        let base = base.map { " and continued from block \($0.blockNum)" } ?? ""
        let head = head.map { " its own last one is block \($0.blockNum);" } ?? ""
        return "it was superseded: \(printable(by, limit: 64)) became active at epoch \(epoch)\(base);\(head) "
            + "to list the blocks that only this region has: prodha history --loss"
    }
}

extension HeardRegion {
    /// "peer 2 heard west 312 ms ago: active, epoch 5, block 1034".
    fileprivate var text: String {
        let name = printable(name, limit: 64)
        guard let age, let report else { return "no peer has heard \(name) yet" }
        let head = report.head.map { ", block \($0.blockNum)" } ?? ""
        let state = printable(report.state.rawValue, limit: 20) + (report.paused ? " and paused" : "")
        return "peer \(by) heard \(name) \(span(age.value)) ago: \(state), epoch \(report.epoch)\(head)"
    }
}
