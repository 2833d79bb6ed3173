// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// Findings that explain the failure of a check. Checks are given by name, because their rows refer to each other.
struct Cause: Sendable {
    enum Scope: Sendable {
        /// The peer that has the symptom.
        case own
        case leader
        /// The group, or any peer.
        case anywhere
        /// One of the peers that the symptom involves, or each of them.
        case oneInvolved, eachInvolved
        /// The machines of all the symptom's sources.
        case hostsOfSources
    }

    let scope: Scope
    /// Nil stands for every fault.
    let checks: [String]?
    var applies: @Sendable (CheckInput) -> Bool = { _ in true }

    static func own(_ checks: String...) -> Cause { Cause(scope: .own, checks: checks) }
    static func anywhere(_ checks: String...) -> Cause { Cause(scope: .anywhere, checks: checks) }
    static func oneInvolved(_ checks: String...) -> Cause { Cause(scope: .oneInvolved, checks: checks) }
    static func eachInvolved(_ checks: String...) -> Cause { Cause(scope: .eachInvolved, checks: checks) }

    func when(_ condition: @escaping @Sendable (CheckInput) -> Bool) -> Cause {
        Cause(scope: scope, checks: checks, applies: condition)
    }

    /// The faults with which a leader loses blocks.
    static let obstacles: [String] = Check.ofPeer.filter { $0.severity >= .fault && $0.subject.costsLeaderBlocks }
        .map(\.name)

    /// The peers are no longer one group with one process each.
    static let split = anywhere("group_current", "one_group", "one_process")

    static let silentActiveRegion = anywhere("regions_answer").when { $0.lacksActiveRegion }

    static let twoBranches = anywhere("region_active").when { $0.choiceOfBranch != nil }

    static let slowQuorum: Cause = anywhere("disk_speed").when { !$0.slowPeersInQuorum(without: []).isEmpty }
    static let ofLostBlocks = [anywhere("production", "quorum"), Cause(scope: .leader, checks: obstacles), slowQuorum]
}

/// The results of all checks of a region, in which each finding names its root cause.
public struct Assessment: Hashable, Sendable {
    /// The group's, then each peer's.
    public private(set) var results: [CheckResult]

    /// They are the view of a peer that reaches no quorum.
    let isCutOff: Bool

    public init(_ facts: CheckInput) {
        let ofPeers: [CheckResult] = facts.ofEachPeer.sorted { $0.status.peer.id < $1.status.peer.id }
            .flatMap(\.peerResults)
        self.init(facts.groupResults + ofPeers, facts)
    }

    /// The same, with another result of one check of the group. No check runs again, but the causes are traced anew.
    func replacing(_ result: CheckResult, _ facts: CheckInput) -> Assessment {
        Assessment(results.map { $0.check == result.check ? result : $0 }, facts)
    }

    private init(_ results: [CheckResult], _ facts: CheckInput) {
        isCutOff = facts.region == nil && facts.lacksQuorum
        self.results = results
        var traced = CauseSearch(results.flatMap(\.findings).map(\.untraced), facts).traced[...]
        for index in results.indices {
            self.results[index].findings = results[index].findings.compactMap { _ in traced.popFirst() }
        }
    }

    /// The root causes, the most urgent first, and then their consequences.
    public var findings: [Finding] {
        let all = results.findings
        return all.rootCauses + all.filter { $0.cause != nil }
    }
}

/// Links each finding to the one that explains it. The links form no circle, so a finding is either a root cause or
/// leads to one.
private struct CauseSearch {
    private let findings: [Finding]
    private let facts: CheckInput
    /// The findings that explain each one together, as two dead peers do a lost quorum. The first is named as its cause.
    private var parents: [Int: [Int]] = [:]

    init(_ findings: [Finding], _ facts: CheckInput) {
        self.findings = findings
        self.facts = facts
        for (index, finding) in findings.enumerated() where finding.symptom.relation != .unrelated {
            let matches = finding.check.causes.filter { $0.applies(facts) }.map { match($0, for: index) }
            parents[index] = matches.first { !$0.isEmpty }
        }
    }

    var traced: [Finding] {
        var traced = findings
        for (index, causes) in parents {
            traced[index].cause = findings[root(of: index)].id
            for root in causes.map(root(of:)) {
                traced[root].impact = max(traced[root].impact, findings[index].severity)
                // Planned work must not cost blocks.
                if traced[root].impact == .critical, traced[root].severity < .critical {
                    traced[root].isExpected = false
                }
            }
        }
        for index in parents.keys { traced[index].isExpected = traced[root(of: index)].isExpected }
        return traced
    }

    private func root(of index: Int) -> Int { parents[index]?.first.map(root) ?? index }

    private func match(_ cause: Cause, for index: Int) -> [Int] {
        let effect = findings[index]
        let usable = findings.indices.filter { root(of: $0) != index && findings[$0].mayExplain(effect) }
        let candidates =
            cause.checks?.flatMap { name in usable.filter { findings[$0].check.name == name } }
            ?? usable.filter { findings[$0].severity >= .fault }
        func found(at peers: [Int?]) -> [Int] { candidates.filter { peers.contains(findings[$0].peer) } }
        let involved = effect.symptom.involved
        return switch cause.scope {
        case .own: found(at: [effect.peer])
        case .leader: found(at: [facts.status.raft.leaderID])
        case .anywhere: candidates
        case .oneInvolved: found(at: involved)
        case .eachInvolved: involved.contains { found(at: [$0]).isEmpty } ? [] : found(at: involved)
        case .hostsOfSources:
            candidates.filter {
                !effect.sources.isEmpty && findings[$0].sources.isSuperset(of: effect.sources.map(host))
            }
        }
    }
}

extension Finding {
    fileprivate var untraced: Finding {
        var finding: Finding = self
        (finding.cause, finding.impact, finding.isExpected) = (nil, severity, symptom.isExpected)
        return finding
    }

    fileprivate func mayExplain(_ effect: Finding) -> Bool {
        guard severity > .note, symptom.relation == .usual else { return false }
        guard check == effect.check else { return true }
        // Both ends report a broken link. The cause is at the end that has lost more links, or else at the lower id.
        let (lost, lostThere) = (symptom.involved.count, effect.symptom.involved.count)
        return lost > lostThere || lost == lostThere && peer ?? 0 < effect.peer ?? 0
    }

    /// Complaints come before planned work and notes. Of two with the same impact, the one that cannot be a mere
    /// consequence comes first, or one with a deadline. A broken p2p link often has its cause at the other end.
    private var urgency: (Int, Check.Severity, Int) {
        let ofPeer: Int = Check.p2p.contains(check) ? 1 : 2
        return (
            isComplaint ? 1 : 0, impact, check.causes.isEmpty || check == .chainFinal ? 3 : peer == nil ? 0 : ofPeer
        )
    }

    public func isMoreUrgent(than other: Finding) -> Bool { urgency > other.urgency }

    /// A root cause that somebody should mend.
    public var isComplaint: Bool { cause == nil && severity >= .warning && !isExpected }
}

extension [Finding] {
    /// The findings that no other explains, the most urgent first.
    public var rootCauses: [Finding] { filter { $0.cause == nil }.sorted { $0.isMoreUrgent(than: $1) } }

    public var complaints: [Finding] { rootCauses.filter(\.isComplaint) }

    public func consequences(of root: Finding) -> [Finding] { filter { $0.cause == root.id } }
}
