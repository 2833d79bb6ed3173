// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// The table of checks, applied to a region's answers.
extension RegionView {
    mutating func assess() {
        assessment = facts.map(Assessment.init)
        let local = stoppedLocalPeer.map {
            Finding(.localPeer, $0.symptom, at: Whereabouts(peer: "\($0.id)", service: $0.service))
        }
        findings = assessment?.findings ?? [local].compactMap(\.self)
    }

    /// Nil if no peer answered.
    package var facts: Facts? {
        let producer = answers.first(where: \.status.production.canProduce)
        guard let first = producer ?? respondents.first?.report.answer else { return nil }
        // A peer that was removed and still runs proves nothing about the group.
        let others = answers.filter { $0.id != first.id && !wasRemoved($0.id) }
        return Facts(first.status, others: others.map(\.status), now: first.at, survey: survey)
    }

    var groupResults: [CheckResult] { assessment?.results.filter { $0.peer == nil } ?? [] }

    /// Empty if the peer did not answer.
    func results(of peer: PeerView) -> [CheckResult] {
        guard let id = peer.status?.peer.id, !wasRemoved(id) else { return [] }
        return assessment?.results.filter { $0.peer == id } ?? []
    }

    func rootCause(of finding: Finding) -> Finding {
        findings.first { $0.id == finding.cause && $0.cause == nil } ?? finding
    }

    /// The root causes of the faults with which peers could not produce. `activate` and `failover` refuse on them.
    /// - Parameter excused: the checks whose failure is part of the plan.
    public func obstaclesToActivation(excusing excused: [Check] = []) -> [Finding] {
        peers.flatMap(results).findings.filter { $0.severity >= .fault && !excused.contains($0.check) }.map(rootCause)
            .uniqued()
    }

    /// What would happen if a machine, a site or another region were lost now.
    struct Loss: Hashable, Sendable {
        var peers: [Int] = []
        var site: String?
        var region: String?
        var survival: Survival
        var keepsAllReads = true

        /// "loss of peer 2: survives".
        var text: String {
            let place = site.map { "site \($0)" } ?? region.map { "region \($0)" }
            let reads = keepsAllReads ? "" : "; of the reads, only get_info and blocks are served"
            return "loss of \(place.map { printable($0, limit: 80) } ?? peerNames(peers)): \(survival.text)\(reads)"
        }

        /// Blocks, or something else that the chain's users need, are known to stop.
        var isHarmful: Bool { survival.isSurvived == false }
    }

    /// Those of its own machines and sites.
    var losses: [Loss] {
        func loss(of lost: [Int], site: String? = nil) -> Loss {
            let survival = survival(ofLosing: lost)
            let stops = if case .stops = survival { true } else { false }
            return Loss(
                peers: lost, site: site, survival: survival,
                keepsAllReads: stops || facts?.keepsAllReads(losing: Set(lost)) != false)
        }
        return peers.compactMap(\.id).map { loss(of: [$0]) } + sites.map { loss(of: $0.peers, site: $0.name) }
    }

    /// Those of the other regions that answer.
    var regionLosses: [Loss] {
        guard let facts else { return [] }
        return facts.regionsThatMatter.map {
            Loss(region: $0.status.peer.region, survival: facts.survival(ofLosing: $0))
        }
    }

    /// Why blocks or votes could be lost while this peer's nodeos restarts.
    package func risk(ofRestartingNodeosOf peer: Int) -> String? {
        guard isActive != false else { return nil }
        let survival = facts?.survival(ofRestartingNodeosOf: peer) ?? .unknown(because: "no peer answers")
        return if case .impaired = survival { survival.text } else { survival.obstacle }
    }

    /// Why the region cannot do without this peer and its nodeos for a while. A standby must stay able to take over.
    package func risk(ofRestarting peer: Int) -> String? {
        if let openSwitch { return openSwitch.unended }
        if isActive != false, hasNodeos { return risk(ofRestartingNodeosOf: peer) }
        return if case .stops(let reason) = facts?.survival(ofRestartingNodeosOf: peer) { reason } else { nil }
    }

    /// Whether the production test of another peer waits only for its slot.
    package func expectsProductionTest(besides peer: Int) -> Bool {
        guard maintenance.isEmpty, !findings.contains(where: { $0.severity >= .fault }) else { return false }
        return peers.filter { $0.id != peer }.compactMap(\.status?.liveChain?.productionTest).contains {
            !$0.proved && ($0.hindrance == nil || $0.hindrance == .groupUnsettled)
        }
    }

    func survival(ofLosing lost: [Int]) -> Survival {
        facts?.survival(ofLosing: Set(lost)) ?? .unknown(because: "no peer answers")
    }
}

extension Survival {
    /// Nil if it is unknown.
    var isSurvived: Bool? { if case .unknown = self { nil } else { self == .survives } }

    var obstacle: String? {
        switch self {
        case .survives: nil
        case .stops(let reason), .impaired(_, let reason), .unknown(let reason): reason
        }
    }

    /// What would stop, for JSON.
    var stopped: [String] {
        switch self {
        case .survives, .unknown: []
        case .stops: ["blocks"]
        case .impaired(let duties, _): duties.uniqued().map(\.rawValue)
        }
    }
}

/// Findings that differ only in their peer, and share a sentence.
struct SharedFinding {
    let first: Finding
    var others: [Finding] = []

    var all: [Finding] { [first] + others }
    var peers: [Int] { all.compactMap(\.peer).sorted() }
    var sentence: String { first.sentence(about: peers) }
    /// "clock off (peer 2)".
    var label: String { first.label + (peers.isEmpty ? "" : " (\(peerNames(peers)))") }
}

extension [Finding] {
    var merged: [SharedFinding] {
        reduce(into: []) { merged, finding in
            guard let index = merged.firstIndex(where: { $0.first.isLike(finding) }) else {
                return merged.append(SharedFinding(first: finding))
            }
            merged[index].others.append(finding)
        }
    }
}
