// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Checks

/// The table of checks, applied to a region's answers.
extension RegionView {
    /// The facts of the checks of the group. Nil if no peer answered.
    private var facts: Facts? {
        let producer = answers.first(where: \.status.production.canProduce)
        guard let first = producer ?? respondents.first?.report.answer else { return nil }
        return facts(of: first, survey: survey)
    }

    private func facts(of answer: PeerAnswer, survey: Facts.Survey = Facts.Survey()) -> Facts {
        // A peer that was removed and still runs proves nothing about the group.
        let others = answers.filter { $0.id != answer.id && !wasRemoved($0.id) }
        return Facts(answer.status, others: others.map(\.status), now: answer.at, survey: survey)
    }

    private var survey: Facts.Survey {
        var survey = Facts.Survey()
        survey.alarms = alarms
        if producers.count != 1 && state != .standby || !isCertain || leader?.isSelfDeclared != true {
            survey.production = [clause.text]
        }
        survey.localPeer = [localPeerConcern].compactMap { $0 }
        if !hasQuorum, let quorum { survey.quorum = ["fewer than the quorum of \(quorum) answer"] }
        if lacksVotes { survey.quorum = ["too few peers have kept their data and their vote"] }
        survey.silentPeers = missing
        survey.agreement = disagreements.map(\.sentence) + comparisons
        survey.regions = [openSwitch?.unended, readiness.flatMap { $0.isReady ? nil : $0.text }].compactMap { $0 }
        survey.hasOtherRegions = hasOtherRegions
        return survey
    }

    var groupResults: [CheckResult] { facts?.groupResults ?? [] }

    /// Empty if the peer did not answer.
    func results(of peer: PeerView) -> [CheckResult] {
        peer.report.answer.flatMap { wasRemoved($0.id) ? nil : facts(of: $0).peerResults } ?? []
    }

    /// Everything that `prodha doctor` finds, notes too: the group's findings, then each peer's.
    public var findings: [Finding] { groupResults.findings + peers.flatMap { results(of: $0).findings } }

    /// Why peers could not produce if the region became active.
    public var obstaclesToActivation: [Finding] {
        peers.flatMap { results(of: $0).findings }.filter { $0.check.severity >= .fault }
    }

    /// The findings that `status` lists one by one. It shows those of the survey, and maintenance, in its own way.
    var listedFindings: [Finding] {
        findings.filter { finding in
            let name = finding.check.name
            if name == Check.peerLinks.name, let id = finding.peer, areLinksToldByOthers(of: id) { return false }
            return finding.check.alert != nil && name != Check.maintenance.name || name == Check.blocksMade.name
        }
    }

    /// Both ends report a broken link. The one with the lower id is enough.
    private func areLinksToldByOthers(of id: Int) -> Bool {
        func unlinked(_ id: Int) -> [Int] {
            let links = answers.first { $0.id == id }?.status.peers ?? []
            return links.filter { link in !link.connected && answers.contains { $0.id == link.id } }.map(\.id)
        }
        return unlinked(id).allSatisfy { $0 < id && unlinked($0).contains(id) }
    }

    /// What would happen if a machine or a site were lost now.
    struct Loss: Hashable, Sendable {
        var peers: [Int]
        var site: String?
        /// Nil if the group would go on.
        var obstacle: String?

        /// "loss of peer 2: survives".
        var text: String {
            let what = site.map { "site \(printable($0, limit: 64))" } ?? peerNames(peers)
            return "loss of \(what): " + (obstacle.map { "stops, because \($0)" } ?? "survives")
        }
    }

    var losses: [Loss] {
        let machines = peers.compactMap(\.id).map { Loss(peers: [$0], obstacle: obstacle(toLosing: [$0])) }
        return machines + sites.map { Loss(peers: $0.peers, site: $0.name, obstacle: obstacle(toLosing: $0.peers)) }
    }

    func obstacle(toLosing lost: [Int]) -> String? {
        guard let answer = respondents.first?.report.answer else { return "no peer answers" }
        return facts(of: answer).obstacle(toLosing: Set(lost))
    }
}

extension [Finding] {
    /// One sentence for each finding; peers with the same one share it. The remedy is that of the first of them.
    var merged: [(sentence: String, finding: Finding)] {
        grouped { [$0.check.name, $0.text] }.map { _, same in
            (same[0].sentence(about: same.compactMap(\.peer)), same[0])
        }
    }
}
