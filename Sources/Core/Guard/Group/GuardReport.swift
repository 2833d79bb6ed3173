// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft
import ReplicatedState
import Vocabulary

/// What a peer tells the others about its nodeos and its region, once a second.
package struct GuardReport: Hashable, Sendable {
    package struct Nodeos: Hashable, Sendable {
        package static let mostBlocks = 16

        package var fitness: NodeosFitness
        package var chainID: Checksum256
        /// The number of its last irreversible block.
        package var irreversible: UInt32
        /// Its head, and then its recent heads and irreversible blocks below that, latest first.
        package var recentBlocks: [BlockID]

        var head: BlockID? { recentBlocks.first }
        package var isHealthy: Bool { fitness == .healthy }

        package init(fitness: NodeosFitness, chainID: Checksum256, irreversible: UInt32, recentBlocks: [BlockID]) {
            (self.fitness, self.chainID) = (fitness, chainID)
            (self.irreversible, self.recentBlocks) = (irreversible, recentBlocks)
        }
    }

    /// What the other peers need among other producers.
    package struct Chain: Hashable, Sendable {
        package static let mostKeys = 16

        /// The peer would follow a log that takes the blocks of some producers only.
        package var acceptsOtherProducers: Bool
        /// nil unless nodeos could produce on its head.
        package var head: ChainHead?
        /// The finalizer keys of nodeos, as long as it answers.
        package var finalizerKeys: [FinalizerKey.Fingerprint]

        package init(
            acceptsOtherProducers: Bool, head: ChainHead? = nil, finalizerKeys: [FinalizerKey.Fingerprint] = []
        ) {
            (self.acceptsOtherProducers, self.head, self.finalizerKeys) = (acceptsOtherProducers, head, finalizerKeys)
        }
    }

    /// What the leader needs to decide whether the group may sign.
    package struct Start: Hashable, Sendable {
        package struct Accepted: Hashable, Sendable {
            package let block: Sighting
            /// The time since a nodeos accepted it.
            package let age: Duration

            package init(_ block: Sighting, age: Duration) { (self.block, self.age) = (block, age) }
        }

        /// See `Replica.hasBeenPresent`.
        package var hasBeenPresent: Bool = false
        // See `BlocksFromElsewhere`.
        package var latest: Accepted?
        package var rival: Sighting?
        package var excusedUpTo: BlockTimestamp?
        // See `OutsideNodes`.
        package var links: [NodeLink] = []
        package var knownNodes: [String] = []

        package init() {}
    }

    /// nil until an attached nodeos has answered.
    package var nodeos: Nodeos?
    package var chain: Chain?
    package var record = LeadingRecord()
    /// See `AnnouncedHead`.
    package var announcedHeight: UInt32?
    /// See `StallDetector`.
    package var isStalling = false
    /// Blocks may wait in its p2p gate, and later ones unread behind them: see `DeferredBlocks.swift`.
    package var defersBlocks = false
    /// See `HeadInquiry`.
    package var isAskingForHeads = false
    /// See `Replica.confirmedActivation`.
    package var confirmedActivation: Epoch?
    /// See `GroupState.mayChangeChain`. Only sent: a leader of version 0.6.0 waits for it.
    package var mayChangeChain = false
    package var start: Start = Start()

    package init(
        nodeos: Nodeos?, chain: Chain?, record: LeadingRecord, announcedHeight: UInt32?, isStalling: Bool,
        defersBlocks: Bool, isAskingForHeads: Bool, confirmedActivation: Epoch?, mayChangeChain: Bool, start: Start
    ) {
        self.start = start
        (self.isAskingForHeads, self.mayChangeChain) = (isAskingForHeads, mayChangeChain)
        (self.isStalling, self.defersBlocks, self.confirmedActivation) = (isStalling, defersBlocks, confirmedActivation)
        (self.nodeos, self.chain, self.record, self.announcedHeight) = (nodeos, chain, record, announcedHeight)
    }

    package init(withoutNodeos replica: Replica, at now: Instant) {
        confirmedActivation = replica.confirmedActivation(at: now)
        mayChangeChain = replica.state.mayChangeChain
        start.hasBeenPresent = replica.hasBeenPresent(at: now)
        chain = Chain(acceptsOtherProducers: replica.options.producers == .several || replica.isWitness)
    }
}

/// What the other peers have been told of the things that cannot wait for the next report.
struct ReportedState {
    fileprivate var fitness = NodeosFitness.unusable
    fileprivate var isStalling = false
    fileprivate var head: BlockID?
}

extension NodeosGuard {
    /// - Parameter votingKeys: the finalizer keys with which the p2p gate has seen nodeos vote.
    package func report(votingKeys: [FinalizerKey], _ facts: Facts) -> GuardReport {
        var report = GuardReport(withoutNodeos: facts.replica, at: facts.now)
        report.record = record.forOthers
        report.isStalling = isStalling(at: facts.now)
        report.defersBlocks = deferralEndsAt != nil
        report.isAskingForHeads = headInquiry.isOpen
        report.announcedHeight = ownAnnouncedHead(at: facts.now)?.height
        report.nodeos = ownNodeosReport(facts)
        // The next leader must not ask again for what the operator has given up.
        if isReturnVouched(facts), facts.replica.knowsPresentState(at: facts.now) { report.start.hasBeenPresent = true }
        report.start.latest = elsewhere.latest.map { .init($0.block, age: facts.now - $0.at) }
        (report.start.rival, report.start.excusedUpTo) = (elsewhere.rivals.decisive, elsewhere.excusedUpTo)
        (report.start.links, report.start.knownNodes) = (linksThatCount(facts), outsideNodes.known)
        guard status.isReachable else { return report }
        report.chain?.head = chainHead(facts)
        report.chain?.finalizerKeys = ((finalizer.map { [$0.settings.key] } ?? []) + votingKeys).map(\.fingerprint)
        return report
    }

    func ownNodeosReport(_ facts: Facts) -> GuardReport.Nodeos? {
        status.chainID.map {
            GuardReport.Nodeos(
                fitness: fitness(facts), chainID: $0,
                irreversible: status.irreversible?.blockNumber ?? 0, recentBlocks: blocksUpToHead)
        }
    }

    /// The head, and the recent blocks below it. A nodeos that was restored no longer has the others.
    var blocksUpToHead: [BlockID] {
        let blocks = recentBlocks.latestFirst
        guard let head = status.head else { return blocks }
        return blocks.filter { $0 == head } + blocks.filter { $0.blockNumber < head.blockNumber }
    }

    mutating func noteReportToAll(_ facts: Facts) {
        (reported.fitness, reported.isStalling) = (fitness(facts), isStalling(at: facts.now))
    }

    /// No status of nodeos shows that a call is late.
    mutating func reportChangeOfStalls(at now: Instant) {
        if isStalling(at: now) != reported.isStalling { actions.append(.sendReport(to: nil)) }
    }

    mutating func reportWhatCannotWait(_ facts: Facts) {
        // Otherwise, for up to a second, leadership could go to a peer whose nodeos has just ended.
        if fitness(facts) != reported.fitness { actions.append(.sendReport(to: nil)) }
        guard let leader = facts.replica.raft.leader, leader != facts.id, status.head != reported.head else { return }
        // An activation needs the heads of a quorum, and each second that it waits costs a sole producer two blocks.
        guard facts.state.region.activity != .active || isHeadUrgent(facts) else { return }
        reported.head = status.head
        actions.append(.sendReport(to: leader))
    }

    mutating func keep(_ report: GuardReport?, of peer: PeerID) {
        let hasOtherKeys = report?.chain?.finalizerKeys != peers[peer]?.chain?.finalizerKeys
        peers[peer] = report
        noteIfLastSignedBlockIsLeft()
        guard hasOtherKeys else { return }
        actions.append(.setPeerFinalizerKeys(Set(peers.values.flatMap { $0.chain?.finalizerKeys ?? [] })))
    }
}

extension Replica {
    /// Keeps what the choice of a successor and the return gate need. A witness has no guard, and takes part in both.
    /// - Parameter report: nil if the link to that peer is down.
    package mutating func keep(_ report: GuardReport?, of peer: PeerID, at now: Instant) {
        hear(confirmedActivation: report?.confirmedActivation, from: peer, at: now)
        if report?.start.hasBeenPresent == true { hearOfPresence(of: peer, at: now) }
        leadingRecords[peer] = report?.record
        nodeosFitness[peer] = report?.nodeos?.fitness
        noteBlocks(of: report?.nodeos, at: peer)
    }

    /// Tells `LogRetention` of a peer's nodeos, which may be this peer's own. The height of one that does not answer, or is
    /// far from the group's head, proves nothing: it may be of another chain or branch.
    package mutating func noteBlocks(of nodeos: GuardReport.Nodeos?, at peer: PeerID) {
        retention.irreversibleHeights[peer] = nodeos.flatMap { $0.fitness >= .degraded ? $0.irreversible : nil }
    }
}
