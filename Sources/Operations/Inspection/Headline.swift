// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Checks

/// The sentence above the status table. It names every problem of the group, and the gravest of each peer.
extension RegionView {
    /// "east is producing, peer 2 leads, 2 of 3 up, peer 1 unreachable (connection refused)".
    public var headline: String {
        if up == 0 {
            let caveat = "so whether it produces is unknown"
            let summary =
                isDenied
                ? "\(label) refuses the token, \(caveat)"
                : name == nil ? "nothing is known" : "\(label) is unreachable, \(caveat)"
            guard let localPeerConcern else { return ([summary] + missing).joined(separator: ", ") }
            let state = hasUnaskedPeer ? "whether \(label) produces is unknown here" : summary
            return ([state, localPeerConcern] + missing).joined(separator: ", ")
        }
        let (first, namesLeader) = clause
        var parts = [first]
        if !namesLeader { parts.append(leaderClause) }
        if let upText { parts.append(upText) }
        if !maintenance.isEmpty { parts.append("\(peerNames(maintenance.map(\.peer))) in maintenance") }
        parts += missing
        // The first clause may already say that there are no blocks.
        parts += concerns(with: gravestFindings).filter { !($0.hasPrefix("no block for") && first.contains($0)) }
        let disputed = disagreements.map(\.subject.text)
        if !disputed.isEmpty { parts.append("they disagree about \(enumeration(disputed))") }
        if let readiness, !readiness.isReady { parts.append(readiness.text) }
        if !uncontrolled.isEmpty { parts.append("no nodeos is attached to \(peerNames(uncontrolled))") }
        return (alarms.map { "ALARM: \($0)" } + [parts.joined(separator: ", ")]).joined(separator: "; ")
    }

    private var gravestFindings: [Finding] {
        let all = listedFindings.filter { $0.check.severity >= .warning }
        // The first clause already gives the reason why the leader cannot produce.
        let isTold = { (finding: Finding) in
            finding.peer == leader?.id && state.reason == .nodeosUnreachable
                && finding.check.name == Check.nodeosAnswers.name
        }
        let ofPeers = all.filter { $0.peer != nil }.grouped(by: \.peer).map { $0.elements[0] }
        return ofPeers.filter { !isTold($0) } + all.filter { $0.peer == nil }
    }

    private var leaderClause: String {
        guard let leader else { return "nobody leads" }
        return leader.isSelfDeclared ? "peer \(leader.id) leads" : "peer \(leader.id) leads, as others say"
    }

    var clause: (text: String, namesLeader: Bool) {
        let cannot = isCertain ? "\(label) cannot produce" : "\(label) cannot produce, as far as can be seen from here"
        let leads = leader.map { "peer \($0.id) leads" } ?? "nobody leads"
        switch state {
        case .producing(let id):
            let text = producingClause
            guard let leader else { return ("\(text) (peer \(id))", false) }
            return id == leader.id ? (text, false) : ("\(text): peer \(id) still may, though \(leads) now", true)
        case .severalMayProduce: return ("\(label) may fork", false)
        case .standby where standing == .activating:
            return ("\(label) has stopped, so that another region can start", false)
        case .standby: return (isCertain ? "\(label) is standby" : "\(label) is standby, as its peers here say", false)
        case .paused: return ("\(label) is paused \(pause?.attribution() ?? "by an operator")", false)
        case .waiting(.leaseWait, let rest):
            let time = rest.map { " \(span($0.value))" } ?? ""
            return ("\(cannot) yet: \(leads) and waits\(time) for an earlier lease", true)
        case .waiting(let reason, _): return ("\(cannot) yet: \(leads) \(reason.clause)", true)
        case .stopped(.noQuorum):
            return ("\(cannot): no quorum" + (leader == nil ? "" : ", \(leads) but hears too few"), true)
        case .stopped(.noLeader), .stopped(.notLeader): return ("\(cannot): no leader", true)
        case .stopped(let reason): return ("\(cannot): \(leads) \(printable(reason.clause, limit: 60))", true)
        case .unknown:
            let follows = leader.map { "peer \($0.id) leads, as others say, but does not answer itself" }
            return ("whether \(label) produces is unknown: \(follows ?? "nobody can tell")", true)
        case .unreachable: return ("\(label) is unreachable", true)
        }
    }

    /// Distinguishes permission to produce from actual production.
    private var producingClause: String {
        if leaderStatus?.nodeos?.scheduled == false {
            return "\(label) may produce, but is not in the chain's schedule"
        }
        if isSeenProducing { return "\(label) is producing" }
        // The group's findings quote this clause, so only the leader's own can be used here.
        let leadersFindings = peers.filter { $0.id == leader?.id }.flatMap { results(of: $0).findings }
        let hasFault = leadersFindings.contains { $0.check.severity >= .fault }
        // Between two turns no block is due.
        if nextTurnIn != nil, !hasFault, quiet.map({ $0 <= Margin.quiet }) == true, lastTurns.last?.made != 0 {
            return "\(label) \(lastTurns.isEmpty ? "waits for its turn" : "is producing")"
        }
        return answers.allSatisfy { $0.status.production.head == nil }
            ? "\(label) may produce and has no block yet"
            : "\(label) may produce, but has committed no block for \(span(quiet?.value ?? 0))"
    }

    /// The peers that returned no status, grouped by reason.
    var missing: [String] {
        func reason(_ peer: PeerView) -> String? {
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
