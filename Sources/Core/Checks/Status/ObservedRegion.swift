// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// A region before the checks have run. They get this type, so no check can depend on a finding.
public typealias RegionStatus = ObservedRegion<Unjudged>

public struct Unjudged: Hashable, Sendable {}

/// The state of one region, derived from its peers' answers. It is either a `RegionStatus` or a `RegionView`.
public struct ObservedRegion<Judgement: Hashable & Sendable>: Hashable, Sendable {
    /// Nil if no peer has reported the name yet.
    public let name: String?
    public private(set) var peers: [PeerView] = []
    public let leader: RegionLeader?
    package let answers: [PeerAnswer]
    let quorumInFile: Int?
    /// Nil while the members are those of the configuration files.
    package let changedMembers: MembersDocument?
    package let localPeer: MachinePeer?
    var surroundings: Surroundings = Surroundings()
    let judgement: Judgement

    init(_ region: ObservedRegion<some Hashable & Sendable>, _ judgement: Judgement) {
        (name, peers, leader, answers) = (region.name, region.peers, region.leader, region.answers)
        (quorumInFile, changedMembers, localPeer) = (region.quorumInFile, region.changedMembers, region.localPeer)
        (surroundings, self.judgement) = (region.surroundings, judgement)
    }

    package init(name: String?, reports: [StatusReply], quorumInFile: Int? = nil, localPeer: MachinePeer? = nil)
    where Judgement == Unjudged {
        (self.name, self.quorumInFile, self.localPeer, judgement) = (name, quorumInFile, localPeer, Unjudged())
        answers = reports.compactMap(\.answer)
        changedMembers = reports.changedMembers
        leader = answers.map(\.status).leader
        // Every member is listed, even if it was not asked.
        let members = changedMembers?.members.map(\.id) ?? answers.flatMap(\.members)
        let unlisted = Set(members).subtracting(reports.compactMap(\.target.id)).sorted()
        let unasked = unlisted.prefix(ClusterView.maxReported).map { id in
            let target = PeerTarget(region: name, id: id, api: nil, origin: .derived)
            return StatusReply(target: target, outcome: .failure(.notListed))
        }
        peers = (reports + unasked).map { PeerView($0, in: self) }
    }

    // MARK: - Group

    public var label: String { name ?? "the group" }
    public var up: Int { answers.count }
    public var total: Int { peers.count }
    package var statuses: [StatusDocument] { answers.map(\.status) }
    public var quorum: Int? { answers.map(\.status.raft.quorumSize).mostFrequent ?? quorumInFile }
    /// No peer returned a status, and at least one rejected the token.
    public var isDenied: Bool { up == 0 && peers.contains { $0.report.failure?.isDenial == true } }
    package var hasUnaskedPeer: Bool {
        peers.contains { if case .cannotBeCalled = $0.report.failure { true } else { false } }
    }
    /// "2 of 3 up". Nil if a peer could not be asked or read, or if the fault may be this machine's, because the others may
    /// well be up.
    package var upText: String? {
        hasUnaskedPeer || unreadPeers > 0 || up == 0 && stoppedLocalPeer != nil ? nil : "\(up) of \(total) up"
    }
    /// Enough peers answer, but too many of them came without data to elect a leader.
    var lacksVotes: Bool {
        let voters = answers.filter(\.status.evidence.voter)
        let hasData = voters.contains { $0.status.production.epoch.isSet }
        return leader == nil && hasQuorum && hasData && voters.count < quorum ?? 0
    }
    /// That of a peer that is too old to give a status.
    package var outdatedVersion: OutdatedVersion? { peers.lazy.compactMap(\.report.failure?.outdatedVersion).first }
    var hasQuorum: Bool { quorum.map { up >= $0 } ?? false }
    public var leaseHolders: [Int] { answers.filter(\.status.raft.lease.held).map(\.id) }
    /// The peers that report that they may produce.
    public var producers: [Int] { answers.filter(\.status.production.canProduce).map(\.id) }

    package var leaderStatus: StatusDocument? { statuses.status(of: leader) }

    /// The answers that count if the leader does not answer: those of its followers, or all if there is no leader.
    private var followers: [PeerAnswer] {
        guard let leader else { return answers }
        return answers.filter { $0.leaderID == leader.id && $0.term == leader.term }
    }

    /// The commit index that lag is measured against. Answers from the leader's term are preferred, because a deposed
    /// leader may have answered at another moment than the others.
    public var bestCommitIndex: UInt64? {
        let current = answers.filter { $0.term == leader?.term }
        return (current.isEmpty ? answers : current).map(\.status.raft.commitIndex).max()
    }

    /// False if the peers that did not answer could form a quorum of their own, which would make `state` wrong.
    public var isCertain: Bool {
        guard let quorum, up > 0 else { return false }
        return peers.count { $0.status == nil && !$0.isDown } < quorum
    }

    /// The peers that answered: the leader first, then by descending commit index.
    package var respondents: [PeerView] {
        func rank(_ peer: PeerView) -> (Int, UInt64) { (peer.isLeader ? 1 : 0, peer.status?.raft.commitIndex ?? 0) }
        return peers.filter { $0.status != nil }.sorted { rank($0) > rank($1) }
    }

    package func wasRemoved(_ id: Int) -> Bool { changedMembers?.members.contains { $0.id == id } == false }

    package func target(of id: Int) -> PeerTarget? { peers.first { $0.id == id }?.report.target }

    // MARK: - Replicated state

    /// The status of the leader, or else of the peer that has applied the most entries.
    private var latest: StatusDocument? {
        leaderStatus ?? answers.map(\.status).max { $0.raft.appliedIndex < $1.raft.appliedIndex }
    }

    public var epoch: Epoch? { leaderStatus?.production.epoch ?? answers.map(\.status.production.epoch).max() }
    public var activatedEpoch: Epoch? { latest?.production.activatedEpoch }
    public var openSwitch: OpenSwitch? { latest?.production.switch }
    public var superseded: LossDocument.Superseded? { latest?.production.superseded }
    public var lastDrill: Drill? { latest?.production.lastDrill }
    public var pause: OperatorAct? { latest?.production.pause }
    public var maintenance: [StatusDocument.Maintenance] { latest?.maintenance ?? [] }

    /// Nil if the answers do not decide it.
    public var isActive: Bool? {
        if !producers.isEmpty { return true }
        if let leaderStatus { return leaderStatus.production.regionActive }
        guard isCertain || leader != nil else { return nil }
        return followers.contains(where: \.status.production.regionActive)
    }

    /// Nil if the answers do not decide it.
    public var standing: RegionActivity? {
        isActive == nil ? nil : latest?.production.state
    }

    /// The most recent report about each other region.
    public var heard: [HeardRegion] {
        heardEverywhere.grouped(by: \.name).compactMap { _, reports in
            reports.min { $0.age?.value ?? .infinity < $1.age?.value ?? .infinity }
        }
    }

    // MARK: - Production

    public var state: ProductionState {
        if answers.isEmpty { return .unreachable }
        if producers.count > 1 { return .severalMayProduce(producers) }
        if let producer = producers.first { return .producing(producer) }
        if let leaderStatus { return Self.state(of: leaderStatus) }
        let states = followers.map(\.status.production)
        if leader != nil || isCertain || hasQuorum, !states.isEmpty {
            if states.allSatisfy({ !$0.regionActive && $0.epoch.isSet }) { return .standby }
            if leader != nil, states.allSatisfy(\.paused) { return .paused }
        }
        if leader != nil || unreadPeers >= quorum ?? .max { return .unknown }
        return .stopped(hasQuorum ? .noLeader : .noQuorum)
    }

    /// The number of peers that refuse the token, or are too old to give a status.
    private var unreadPeers: Int {
        peers.compactMap(\.report.failure).count { $0.isDenial || $0.outdatedVersion != nil }
    }

    private static func state(of status: StatusDocument) -> ProductionState {
        let reason = status.production.reason ?? ""
        switch reason {
        case .regionStandby: return .standby
        case .regionPaused: return .paused
        case .leaseWait:
            let rest = status.raft.lease.held ? nil : status.raft.lease.remainingMS
            return .waiting(reason, remaining: rest.flatMap { $0 > 0 ? $0 : nil })
        default: return reason.outlook == .passing ? .waiting(reason, remaining: nil) : .stopped(reason)
        }
    }

    /// The time since the last committed block, or the producer's uptime if there is none. Nil without a producer.
    package var quiet: Milliseconds? {
        guard let producer = answers.first(where: { $0.status.production.canProduce }) else { return nil }
        let ages = answers.compactMap { answer in
            answer.status.production.head?.committedAt.map {
                Milliseconds(Double(max(0, answer.at.unixMilliseconds - $0.unixMilliseconds)))
            }
        }
        return ages.min() ?? producer.status.peer.uptimeMS
    }

    /// One peer may produce, and it has just committed a block.
    package var isSeenProducing: Bool {
        guard case .producing = state, let quiet, quiet <= ClusterView.recentHead else { return false }
        return answers.contains { $0.status.production.head?.committedAt != nil }
    }
}

/// What one peer last heard from another region.
public struct HeardRegion: Hashable, Sendable {
    package let region: StatusDocument.OtherRegion
    /// The id of the peer that reports this.
    package let by: Int

    package var name: String { region.name }
    package var age: Milliseconds? { region.ageMS }
    package var isRecent: Bool { region.isRecent }
    package var report: RegionReportDocument? { region.report }
    package var held: BlockReference? { region.held }
    package var contacts: [StatusDocument.OtherRegion.Contact]? { region.peers }
}
