// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// The sentence above the status table: the state, and the root causes. To fit two lines of 80 columns it drops lesser
/// parts. It never cuts one short, so the last form may be longer.
private enum Detail: CaseIterable, Comparable {
    case sentences
    /// Without what is only a notice.
    case causes
    /// Each cause in two or three words.
    case labels
    /// The first cause alone, without the leader and the number of peers.
    case firstLabel
    /// Without who has paused a region, and without the peers of one that is unreachable.
    case states
    /// The first alarm alone, or else only the regions that are not healthy.
    case gravest

    static func fitting(_ headline: (Detail) -> String) -> String {
        allCases.first { wrapped(headline($0), width: 80).count <= 2 }.map(headline) ?? headline(.gravest)
    }

    func sentence(alarms: [String], _ states: [String]) -> String {
        let shown = alarms.prefix(self == .sentences ? alarms.count : 1).map { "ALARM: " + $0 }
        return (self == .gravest && !shown.isEmpty ? shown : shown + states).joined(separator: "; ")
    }
}

extension ClusterView {
    /// A summary of all regions in one sentence.
    public var headline: String { Detail.fitting(sentence) }

    /// The headline at any length, for messages that have no table below them.
    public var synopsis: String { sentence(.sentences) }

    private func sentence(_ detail: Detail) -> String {
        let open = regions.contains { $0.openSwitch != nil } ? ["a switch has not ended"] : []
        let idle = isAllStandby ? ["no region is active, so nothing produces"] : []
        let isCritical: (RegionView) -> Bool = { $0.findings.complaints.first?.impact == .critical }
        let ordered: [RegionView] = regions.filter(isCritical) + regions.filter { !isCritical($0) }
        let shown = ordered.filter { detail < .gravest || verdict == .well || $0.verdict != .well }
        return detail.sentence(
            alarms: alarms + regions.flatMap(\.alarms), shown.map { $0.summary(detail) } + open + idle)
    }
}

extension RegionView {
    /// "east is producing, peer 2 leads, 2 of 3 up, peer 1 unreachable (connection refused)".
    public var headline: String { Detail.fitting(sentence) }

    /// See `ClusterView.synopsis`.
    public var synopsis: String { sentence(.sentences) }

    private func sentence(_ detail: Detail) -> String {
        detail.sentence(alarms: alarms, [summary(detail)])
    }

    fileprivate func summary(_ detail: Detail) -> String {
        var causes = causes(detail)
        if detail >= .firstLabel, causes.count > 1 { causes = [causes[0], "and \(causes.count - 1) more"] }
        guard up > 0 else {
            let isPlain =
                detail >= .states && name != nil && !isDenied && stoppedLocalPeer == nil && outdatedVersion == nil
            if arrivingBlocks != nil, outdatedVersion == nil {
                return "\(label) produces, and only its API is unreachable"
            }
            return isPlain ? "\(label) is unreachable" : ([unreachableClause] + causes).joined(separator: ", ")
        }
        let (first, namesLeader) = detail >= .states && state == .paused ? ("\(label) is paused", false) : clause
        let numbers = detail >= .firstLabel ? [] : [namesLeader ? nil : leaderClause, upText].compactMap(\.self)
        return ([first] + numbers + causes).joined(separator: ", ")
    }

    private var unreachableClause: String {
        if stoppedLocalPeer != nil, hasUnaskedPeer { return "whether \(label) produces is unknown here" }
        let caveat = "so whether it produces is unknown"
        if isDenied { return "\(label) refuses the token, \(caveat)" }
        if let outdatedVersion { return "\(label) \(outdatedVersion), \(caveat) (\(OutdatedVersion.remedy))" }
        return name == nil ? "nothing is known" : "\(label) is unreachable, \(caveat)"
    }

    private func causes(_ detail: Detail) -> [String] {
        let roots = findings.rootCauses.filter { $0.severity >= .warning && !isInClause($0) }
        let silent = peers.filter { peer in
            roots.contains { $0.check == .peersAnswer && !$0.isExpected && $0.peer == peer.id }
        }
        var causes = roots.merged.flatMap { shared -> [String] in
            switch shared.first.check {
            case .peersAnswer where !shared.first.isExpected:
                missing(silent, detail)
            case .localPeer: ["this machine's \(peerNames(shared.peers)) does not run"]
            case .maintenance: ["\(peerNames(shared.peers)) in maintenance"]
            case .peersAgree where strays.isEmpty:
                ["they disagree about \(enumeration(disagreements.map(\.subject.text)))"]
            default: [detail <= .causes ? shared.sentence : shared.label]
            }
        }
        if up == 0, outdatedVersion == nil {
            causes += missing(peers.filter { stoppedLocalPeer == nil || $0.id != localPeer?.id }, detail)
        }
        return causes.uniqued()
    }

    /// Whether another part of the headline says it.
    private func isInClause(_ finding: Finding) -> Bool {
        switch finding.check {
        case .safety, .production, .blocksMade, .regionsAnswer: true
        case .regionSwitch: openSwitch != nil
        case .nodeosAnswers: finding.peer == leader?.id && state.reason == .nodeosUnreachable
        default: false
        }
    }

    private var leaderClause: String {
        guard let leader else { return "nobody leads" }
        return leader.isSelfDeclared ? "peer \(leader.id) leads" : "peer \(leader.id) leads, as others say"
    }

    var clause: (text: String, namesLeader: Bool) {
        guard case .producing(let id) = state else { return stateClause }
        let text: String = producingClause
        guard let leader else { return ("\(text) (peer \(id))", false) }
        return id == leader.id
            ? (text, false) : ("\(text): peer \(id) still may, though peer \(leader.id) leads now", true)
    }

    /// Distinguishes permission to produce from actual production.
    private var producingClause: String {
        if leaderStatus?.nodeos?.scheduled == false {
            return "\(label) may produce, but is not in the chain's schedule"
        }
        if isSeenProducing { return "\(label) is producing" }
        let hasFault = peers.contains { $0.isLeader && results(of: $0).obstacle != nil }
        let turns = lastTurns.sinceServiceBegan
        // Between two turns no block is due.
        if nextTurnIn != nil, !hasFault, quiet.map({ $0 <= Thresholds.quiet }) == true, turns.last?.made != 0 {
            return "\(label) \(turns.isEmpty ? "waits for its turn" : "is producing")"
        }
        return answers.allSatisfy { $0.status.production.head == nil }
            ? "\(label) may produce and has no block yet"
            : "\(label) may produce, but has committed no block for \(span(quiet?.value ?? 0))"
    }

    /// The peers that returned no status, grouped by reason.
    private func missing(_ peers: [PeerView], _ detail: Detail) -> [String] {
        func reason(_ peer: PeerView) -> String? {
            guard detail <= .causes else { return peer.report.failure?.adjective }
            let heard = peer.heardBy.isEmpty ? "" : ", though other peers hear it"
            // This text is the program's own, and says what to do.
            let limit = if case .cannotBeCalled = peer.report.failure { 200 } else { 80 }
            return peer.report.failure.map { "\($0.adjective) (\(printable($0.message, limit: limit))\(heard))" }
        }
        return peers.grouped(by: reason).compactMap { reason, peers in
            let ids = peers.compactMap(\.id)
            let names = ids.count == peers.count ? peerNames(ids) : enumeration(peers.map(\.name))
            return reason.map { "\(names) \($0)" }
        }
    }
}
