// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// Everything that a check may look at.
public struct CheckInput: Hashable, Sendable {
    /// The peer that is checked. For a check of the group, the leader if there is one.
    public var status: StatusDocument
    /// The other peers of the region, as far as they answer.
    public var others: [StatusDocument]
    public var now: UTCInstant
    /// What only a command knows, because it has asked all peers at the same time. Nil in a peer's own checks.
    let region: RegionStatus?

    public init(_ status: StatusDocument, others: [StatusDocument], now: UTCInstant, region: RegionStatus? = nil) {
        self.status = status
        self.others = others
        self.now = now
        self.region = region
    }

    /// Nil if no peer has answered.
    init?(_ region: RegionStatus) {
        let producer: PeerAnswer? = region.answers.first(where: \.status.production.canProduce)
        guard let first = producer ?? region.respondents.first?.report.answer else { return nil }
        // A peer that was removed and still runs proves nothing about the group.
        let others: [PeerAnswer] = region.answers.filter { $0.id != first.id && !region.wasRemoved($0.id) }
        self.init(first.status, others: others.map(\.status), now: first.at, region: region)
    }

    /// The other regions that have given a status.
    var otherRegions: [CheckInput] {
        (region?.surroundings.otherRegions ?? []).compactMap { statuses in
            statuses.first.map { CheckInput($0, others: Array(statuses.dropFirst()), now: now) }
        }
    }

    var silentRegions: [SilentRegion] { region?.surroundings.silentRegions ?? [] }
    var hasAskedOtherRegions: Bool { region?.surroundings.hasOtherRegions == true }

    public var peerResults: [CheckResult] { Check.ofPeer.map { CheckResult($0, self, isOfPeer: true) } }
    public var groupResults: [CheckResult] { Check.ofGroup.map { CheckResult($0, self, isOfPeer: false) } }

    /// The fault that this peer reports to its guard and to the other peers. See `Check.Bearing`.
    public var reportedFault: Finding? {
        Check.ofPeer.filter { $0.severity >= .fault && $0.bearing != .observed }.map {
            CheckResult($0, self, isOfPeer: true)
        }.obstacleToLeading
    }

    /// Those of the group and of every peer, with their causes.
    public var findings: [Finding] { Assessment(self).findings }

    var all: [StatusDocument] { [status] + others }

    /// The same facts, about each peer in turn.
    var ofEachPeer: [CheckInput] {
        all.map { own in CheckInput(own, others: all.filter { $0.peer.id != own.peer.id }, now: now, region: region) }
    }

    /// The region is meant to make blocks now.
    var isInService: Bool { status.production.regionActive && !status.production.paused }

    /// The group is being set up: neither it nor another region has been active yet.
    var isNew: Bool {
        !status.production.regionActive && status.production.activatedEpoch == .unset
            && status.regions.allSatisfy { $0.report?.activatedEpoch ?? .unset == 0 }
    }

    var isAmongOthers: Bool { all.isAmongOthers }

    func isInMaintenance(_ peer: Int) -> Bool { status.maintenance.contains { $0.peer == peer } }

    // MARK: - Preconditions of checks. Each skips the check if its facts are missing.

    /// A nodeos that is down fails one check, and not all that depend on it.
    func withNodeos(_ check: (StatusDocument.Nodeos) -> Check.Outcome) -> Check.Outcome {
        guard let nodeos = status.nodeos else { return .skipped("no nodeos is attached") }
        return nodeos.reachable ? check(nodeos) : .skipped("nodeos does not answer")
    }

    func withChain(_ check: (StatusDocument.Nodeos, StatusDocument.Chain) -> Check.Outcome) -> Check.Outcome {
        withNodeos { nodeos in status.evidence.chain.map { check(nodeos, $0) } ?? .skipped("not known yet") }
    }

    func withRegion(_ symptoms: (RegionStatus) -> [Symptom?]) -> Check.Outcome {
        region.map { Check.Outcome(symptoms($0).compactMap(\.self)) } ?? .skipped("only a command can check it")
    }
}

extension StatusDocument {
    /// Nil unless nodeos answers, because the values would be old.
    public var liveChain: Chain? { nodeos?.reachable == true ? evidence.chain : nil }
}

extension [StatusDocument] {
    /// Whether the chain has shown other producers. If not, the rules of a sole producer apply.
    ///
    /// A nodeos that is far behind has an old schedule, so only the furthest ones count. If none answers, the peers' logs do.
    public var isAmongOthers: Bool {
        let highest = compactMap(\.nodeos?.usableHead?.blockNum).max()
        return contains { status in
            let lag = highest.map { Int64($0) - Int64(status.nodeos?.usableHead?.blockNum ?? 0) } ?? 0
            return lag <= Thresholds.schedule
                && status.evidence.chain?.amongOthers == true
        }
    }
}
