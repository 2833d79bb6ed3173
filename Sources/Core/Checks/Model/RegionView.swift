// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// A region with the results of all checks.
public typealias RegionView = ObservedRegion<RegionFindings>

/// What the checks have made of a `RegionStatus`.
public struct RegionFindings: Hashable, Sendable {
    /// The facts and the assessment are nil if no peer has answered.
    fileprivate let facts: CheckInput?
    fileprivate let assessment: Assessment?
    fileprivate let findings: [Finding]
    fileprivate var readiness: SwitchReadiness?
}

/// What would happen if a machine, a site or another region were lost now.
package struct AssumedLoss: Hashable, Sendable {
    package var peers: [Int] = []
    package var site: String?
    package var region: String?
    package var survival: Survival
    package var keepsAllReads = true

    /// "loss of peer 2: survives".
    package var text: String {
        let place = site.map { "site \($0)" } ?? region.map { "region \($0)" }
        let reads = keepsAllReads ? "" : "; of the reads, only get_info and blocks are served"
        return "loss of \(place.map { printable($0, limit: 80) } ?? peerNames(peers)): \(survival.text)\(reads)"
    }

    /// Blocks, or something else that the chain's users need, are known to stop.
    var isHarmful: Bool { survival.isSurvived == false }
}

extension RegionView {
    package init(checking region: RegionStatus) {
        let facts: CheckInput? = CheckInput(region)
        let assessment: Assessment? = facts.map(Assessment.init)
        let local: Finding? = region.stoppedLocalPeer.map {
            var whereabouts: Whereabouts = Whereabouts(peer: "\($0.id)", service: $0.service)
            whereabouts.hasOtherFile = !Whereabouts.isUsual($0.file)
            return Finding(.localPeer, $0.symptom, at: whereabouts)
        }
        let findings: [Finding] = assessment?.findings ?? [local].compactMap(\.self)
        self.init(region, RegionFindings(facts: facts, assessment: assessment, findings: findings))
    }

    /// A switch is judged by the findings of both regions, so its refusal is the last finding to be added.
    func adding(_ readiness: SwitchReadiness?) -> RegionView {
        guard let readiness, let facts, var assessment else { return self }
        if let symptom = symptom(of: readiness) {
            let result: CheckResult = CheckResult(.regionSwitch, facts, isOfPeer: false, outcome: .failed(symptom))
            assessment = assessment.replacing(result, facts)
        }
        return RegionView(
            self,
            RegionFindings(facts: facts, assessment: assessment, findings: assessment.findings, readiness: readiness))
    }

    private func symptom(of readiness: SwitchReadiness) -> Symptom? {
        // Peers that this command cannot read have a finding of their own, and may well be ready.
        let refusals: [Finding] = readiness.refusals.filter { ![.denied, .outdated].contains($0.check) }
        // An open switch is a finding already, and so is a silent region that produces.
        guard openSwitch == nil, !refusals.isEmpty else { return nil }
        if !surroundings.silentRegions.isEmpty, refusals.allSatisfy({ $0.check == .blocksArrive }) { return nil }
        return Symptom(
            readiness.text, remedy: refusals.map(\.remedy).uniqued().joined(separator: "; "),
            involving: refusals.allSatisfy { $0.region == name } ? ids : [])
    }

    /// Nil if no peer has answered, as is `assessment`.
    package var facts: CheckInput? { judgement.facts }
    public var assessment: Assessment? { judgement.assessment }
    /// Everything that `prodha doctor` finds, notes too: the root causes, then their consequences.
    public var findings: [Finding] { judgement.findings }
    /// Whether the region could take over now. Nil unless it is standby, answers, and other regions were asked too.
    public var readiness: SwitchReadiness? { judgement.readiness }

    public var verdict: ClusterView.Verdict {
        if up == 0 { return .unreachable }
        return findings.contains { $0.severity >= .warning } ? .degraded : .well
    }

    /// Nil without an answer, and for a peer that is no longer a member.
    package func isReady(_ peer: PeerView) -> Bool? {
        guard let status = peer.status, !wasRemoved(status.peer.id) else { return nil }
        return results(of: peer).obstacle == nil
    }

    /// Why the peer could not lead now, by the checks of `status`. The leader decides when it gets the request.
    package func obstacleToLeading(_ peer: PeerView) -> String? {
        if peer.isWitness == true { return "it is a witness" }
        guard peer.status != nil else { return "it gives no status" }
        // If no peer is ready, the leader also accepts one that only reports a failed check.
        let isAnyReady = peers.contains {
            $0.status != nil && $0.isWitness != true && results(of: $0).obstacleToLeading == nil
        }
        return results(of: peer).filter { isAnyReady || $0.check.bearing == .observed }.obstacleToLeading?.text
    }

    package var groupResults: [CheckResult] { assessment?.results.filter { $0.peer == nil } ?? [] }

    /// Empty if the peer did not answer.
    package func results(of peer: PeerView) -> [CheckResult] {
        guard let id = peer.status?.peer.id, !wasRemoved(id) else { return [] }
        return assessment?.results.filter { $0.peer == id } ?? []
    }

    package func rootCause(of finding: Finding) -> Finding {
        findings.first { $0.id == finding.cause && $0.cause == nil } ?? finding
    }

    /// The root causes of the faults with which peers could not produce. `activate` and `failover` refuse on them.
    /// - Parameter excused: the checks whose failure is part of the plan.
    public func obstaclesToActivation(excusing excused: [Check] = []) -> [Finding] {
        peers.flatMap(results).findings.filter { $0.severity >= .fault && !excused.contains($0.check) }.map(rootCause)
            .uniqued()
    }

    /// The assumed losses of the region's own machines and sites.
    package var losses: [AssumedLoss] {
        func loss(of lost: [Int], site: String? = nil) -> AssumedLoss {
            let survival = survival(ofLosing: lost)
            let stops = if case .stops = survival { true } else { false }
            return AssumedLoss(
                peers: lost, site: site, survival: survival,
                keepsAllReads: stops || facts?.keepsAllReads(losing: Set(lost)) != false)
        }
        return peers.compactMap(\.id).map { loss(of: [$0]) } + sites.map { loss(of: $0.peers, site: $0.name) }
    }

    /// The assumed losses of the other regions that answer.
    package var regionLosses: [AssumedLoss] {
        guard let facts else { return [] }
        return facts.regionsThatMatter.map {
            AssumedLoss(region: $0.status.peer.region, survival: facts.survival(ofLosing: $0))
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

    package func survival(ofLosing lost: [Int]) -> Survival {
        facts?.survival(ofLosing: Set(lost)) ?? .unknown(because: "no peer answers")
    }
}

extension Survival {
    /// Nil if the consequence of the loss is unknown.
    package var isSurvived: Bool? { if case .unknown = self { nil } else { self == .survives } }

    package var obstacle: String? {
        switch self {
        case .survives: nil
        case .stops(let reason), .impaired(_, let reason), .unknown(let reason): reason
        }
    }

    /// What would stop, for JSON.
    package var stopped: [String] {
        switch self {
        case .survives, .unknown: []
        case .stops: ["blocks"]
        case .impaired(let duties, _): duties.uniqued().map(\.rawValue)
        }
    }
}

/// Findings that differ only in their peer, and share a sentence.
package struct SharedFinding {
    package let first: Finding
    package var others: [Finding] = []

    package init(first: Finding) { self.first = first }

    package var all: [Finding] { [first] + others }
    /// What to put into the first remedy for each further peer, where that differs.
    package var otherRemedies: [(label: String, text: String)] {
        others.filter { $0.remedy != first.remedy }.map {
            ("likewise for \(peerNames([$0.peer ?? 0]))", $0.differences(from: first).joined(separator: ", "))
        }
    }
    package var peers: [Int] { all.compactMap(\.peer).sorted() }
    package var sentence: String { first.sentence(about: peers) }
    /// "clock off (peer 2)".
    package var label: String { first.label + (peers.isEmpty ? "" : " (\(peerNames(peers)))") }
}

extension [Finding] {
    package var merged: [SharedFinding] {
        reduce(into: []) { merged, finding in
            guard let index = merged.firstIndex(where: { $0.first.isLike(finding) }) else {
                return merged.append(SharedFinding(first: finding))
            }
            merged[index].others.append(finding)
        }
    }
}
