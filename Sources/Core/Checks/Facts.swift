// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// Everything that a check may look at.
public struct Facts: Hashable, Sendable {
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
    var otherRegions: [Facts] {
        (region?.surroundings.otherRegions ?? []).compactMap { statuses in
            statuses.first.map { Facts($0, others: Array(statuses.dropFirst()), now: now) }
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
    var ofEachPeer: [Facts] {
        all.map { own in Facts(own, others: all.filter { $0.peer.id != own.peer.id }, now: now, region: region) }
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
            return lag <= Margin.schedule
                && status.evidence.chain?.amongOthers == true
        }
    }
}

/// The margins of the checks.
public enum Margin {
    /// Entries that a peer may be behind: ten seconds of blocks. Peers do not answer at the same instant.
    public static let entries: UInt64 = 20
    /// Blocks that a nodeos may lack of the group's, even for a moment.
    static let blocks: Int64 = 6
    /// Blocks that a nodeos may lack of the others', for its schedule to count: a round of 21 producers.
    static let schedule: Int64 = 252
    /// nodeos stamps its blocks, and a slot lasts 500 ms.
    public static let clock = Milliseconds(clockTolerance)
    /// A commit needs a write and a round trip within a slot. Syncs of 300 ms have cost no block, and of 700 ms half of them.
    static let write: Milliseconds = Milliseconds(400)
    /// nodeos's time arrives with a delay, so a small difference means nothing, and a late clock even less.
    static let nodeosClock = -5000.0...1000.0
    public static let certificate = Milliseconds(14 * 86_400_000)
    /// For how long the alerts allow a nodeos to be busy with a snapshot. The largest chain's takes up to an hour to write.
    static let snapshotPause = Milliseconds(2 * 3_600_000)
    /// The timer runs at least twice in this time.
    static let snapshotRuns = Milliseconds(16 * 3_600_000)
    /// nodeos's default `chain-state-db-guard-size-mb`: it stops when less is free.
    static let stateGuardBytes: UInt64 = 128 << 20
    /// With this many links to nodes outside the group, one more may fail.
    static let outsideLinks = 2
    /// An older report of another region may no longer be true.
    public static let regionReport = Milliseconds(5000)
    /// Attempts in a row after which a p2p peer counts as down. The first one may only have met a restart.
    static let dials = 2
    /// The age of the newest head while every slot is the group's, and while three other producers may be absent.
    static let ownHead = Milliseconds(5000)
    static let sharedHead = Milliseconds(20_000)
    /// A nodeos with an older head is behind or cut off, or its chain has stopped. It may not know the present keys.
    package static let currentHead: Milliseconds = Milliseconds(30_000)
    /// For how long the irreversible block may stay the same. Before Savanna it moves once a turn, and absent producers
    /// delay it. It then takes two thirds of the producers twice, so under a new schedule it waits for up to two rounds.
    static func irreversible(on chain: StatusDocument.Chain) -> Milliseconds {
        // With Savanna it moves with every block, and a sole producer has no gaps between turns.
        if chain.finalizerPolicy != nil, !chain.amongOthers { return Milliseconds(15_000) }
        let hasSavanna = chain.activeFinalizers != nil
        return Milliseconds(max(60_000, hasSavanna ? 0 : 2 * (chain.roundMS?.value ?? 0)))
    }
    /// Spring's default `max-reversible-blocks`: it produces nothing further above its irreversible block.
    static let reversibleBlocks: UInt32 = 3600
    /// Blocks that a standby's nodeos may lack of the active region's: ten seconds, which it catches up on in less than one.
    public static let replication: UInt32 = 20
    /// A round of 21 producers with 12 blocks each takes 126 s.
    public static let quiet = Milliseconds(180_000)
    /// Blocks without a vote that the gate sees: 6 s, as in Spring's `production-pause-vote-timeout-ms`.
    static let votes: UInt32 = 12
    /// The same for votes that blocks record. A distant finalizer's vote often comes too late for that.
    static let recordedVotes: UInt32 = 120
    /// After its start, a peer has links and has seen the votes of its nodeos within this time.
    static let firstVote = Milliseconds(15_000)
}
