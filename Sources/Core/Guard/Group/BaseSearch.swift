// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// A region that becomes active once the chain's head is known.
package struct Activation {
    /// How long a region may search for the chain's head: longer than the heads must stand still and peers are waited
    /// for.
    package static let usualLimit = Duration.seconds(8)

    /// Requests with the same epochs are one activation.
    package struct ID: Hashable {
        fileprivate var expects: Epoch
        fileprivate var epoch: Epoch
    }

    package enum Outcome {
        /// Propose this change, which has the base now.
        case found(RegionChange)
        case refused(ChangeRefusal)
    }

    var change: RegionChange
    var isForced: Bool
    var hasProducerEnded: Bool
    var deadline: Instant?

    /// - Parameters:
    ///   - isForced: the heads need not stand still, because another region that cannot be asked may still make blocks.
    ///   - hasProducerEnded: the former producer is known to have ended, so heads that agree need only a short rest.
    ///   - deadline: nil if the configuration files ask for it. It then lasts as long as they do.
    package init(_ change: RegionChange, isForced: Bool, hasProducerEnded: Bool, deadline: Instant?) {
        (self.change, self.isForced) = (change, isForced)
        (self.hasProducerEnded, self.deadline) = (hasProducerEnded, deadline)
    }

    package var id: ID { ID(expects: change.expects, epoch: change.epoch) }
    var isByFiles: Bool { deadline == nil }
}

/// Finds the base: the block at which a new group, or a region that becomes active, continues the chain. It is the highest
/// one that a quorum's nodeos have; `ForcedBase.swift` has the search of a forced switch. `BaseRules.swift` judges it.
package struct BaseSearch {
    package enum Hindrance: Hashable {
        case otherNodeosProduces
        /// Other nodeos of the group have the block of this height.
        case leaderLacksBlock(height: UInt32)
        /// A forced switch waits for these blocks. Only this hindrance ends without an operator.
        case fetchesBlocks(AnnouncedHead)
        case refused(BaseObjection, chainEnd: BlockID)
    }

    package fileprivate(set) var activation: Activation?
    package internal(set) var hindrance: Hindrance?
    /// When a wait of the search ends.
    var resumesAt: Instant?
    var progress = BootstrapProgress()
    var leadersLag = LeadersLag()
    fileprivate var fetching: (end: BaseCandidate, chainID: Checksum256)?

    var isForced: Bool { activation?.isForced == true }

    /// Rule "heads at rest": a sole producer starts only when the heads have stood still for 2 s, or for 1 s if they
    /// agree and the former producer is known to have ended. The leader also waits while a quorum of the other nodeos,
    /// and at least two, have a higher block than the common one (`isBelowQuorum`). It checks both again after it has
    /// fetched the base.
    ///
    /// All nodeos of the group are paused. If heads still move, somebody else makes blocks, or they are still on their
    /// way. Say the former producer ends after block 502, while the group's nodeos have only got to 500. A start at
    /// that moment would sign 501 and 502 again.
    fileprivate mutating func isChainAtRest(heads: Set<BlockID>, at now: Instant) -> Bool {
        let awaitsLastBlocks = activation?.hasProducerEnded == true && heads.count == 1
        resumesAt = progress.endOfRest(isShort: awaitsLastBlocks, at: now)
        return resumesAt == nil
    }
}

extension NodeosGuard {
    /// The group or the region must start, but the first block is not known yet.
    package func isSearchingForBase(_ facts: Facts) -> Bool { facts.needsChain || baseSearch.activation != nil }

    mutating func begin(_ activation: Activation, _ facts: Facts) {
        guard activation.id != baseSearch.activation?.id else { return }
        endActivation(.refused(.busy))
        baseSearch.activation = activation
        baseSearch.progress.forgetLag()
        headInquiry.forgetOldAnswers(at: facts.now)
        searchForBase(facts)
    }

    mutating func endActivation(_ outcome: Activation.Outcome) {
        if let ended = baseSearch.activation.take() { actions.append(.activationEnded(ended.id, outcome)) }
    }

    /// Call this after anything that may have changed a nodeos's head, and once a second.
    mutating func searchForBase(_ facts: Facts) {
        endActivationIfObsolete(facts)
        (baseSearch.hindrance, baseSearch.resumesAt) = (nil, nil)
        watchLeadersLag(facts)
        guard isSearchingForBase(facts), status.condition == .well, let chainID = status.chainID else {
            if !fetchAnnouncedBlocksForLeader(facts) { baseSearch.progress = BootstrapProgress() }
            return
        }
        if facts.replica.need == .chain {
            return actions.append(.perform(.bootstrap(.init(chainID: chainID, base: nil))))
        }
        guard let end = baseSearch.isForced ? findHighestBlock(facts) : findChainEnd(on: chainID, facts) else { return }
        switch judge(end, facts) {
        case .accepted where baseSearch.fetching == nil:
            baseSearch.fetching = (end, chainID)
            actions.append(.call(.base, .rawBlock(end.id)))
        case .provisional(let head): start(at: head.block.id, head.bytes, chainID: chainID, facts)
        case .accepted, .notYet, .refused: break
        }
    }

    private mutating func endActivationIfObsolete(_ facts: Facts) {
        guard let expected = baseSearch.activation?.change.expects else { return }
        let epoch = facts.state.region.epoch
        if !facts.isLeader {
            endActivation(.refused(.notLeader))
        } else if expected != epoch {
            endActivation(.refused(.doesNotFit(.epochChanged(epoch))))
        }
    }

    private mutating func findChainEnd(on chainID: Checksum256, _ facts: Facts) -> BaseCandidate? {
        let now = facts.now
        let others = otherNodeos(on: chainID)
        let heads = Set(others.compactMap(\.head) + [status.head].compactMap { $0 })
        guard observe(heads, facts) else { return nil }
        // A sole producer must start at the very end of the chain.
        let needsChainAtRest = producers == .all
        // Among other producers, the own empty turn looks like a chain at rest.
        if needsChainAtRest, !unexpectedProducers(facts).isEmpty { return nil }
        if needsChainAtRest, !baseSearch.isChainAtRest(heads: heads, at: now) {
            if baseSearch.progress.takesLong(now) { baseSearch.hindrance = .otherNodeosProduces }
            return nil
        }
        let common = highestCommonBlock(with: others, quorum: facts.quorum)
        // A sole producer that activates below the chain head would double-sign published heights. Among other
        // producers, it would only lag.
        let isBehind = producers == .all && isBelowQuorum(common ?? status.head, on: chainID, facts)
        if producers == .all, isBehind || awaitsBlock(above: common, facts) {
            if baseSearch.progress.shouldRelink(now) { actions.append(.relink) }
            return nil
        }
        guard hasEnoughReports(others, facts), let id = common else { return nil }
        return candidate(id, facts)
    }

    /// - Returns: whether the local nodeos's head can be trusted to be the last one that it will get by itself.
    mutating func observe(_ heads: Set<BlockID>, _ facts: Facts) -> Bool {
        baseSearch.progress.observe(heads, isDeferred: doesAnyGateDefer, at: facts.now)
        return isKnownPaused && !awaitsLostBlocks(at: facts.now)
    }

    func candidate(_ id: BlockID, _ facts: Facts) -> BaseCandidate {
        let isOfOtherProducer = status.head == id && status.hasHead(ofOtherThan: producers)
        return BaseCandidate(
            id, isFromOutside: isOfOtherProducer || isMadeElsewhere(id, facts),
            isAtRest: baseSearch.progress.areHeadsStable(facts.now))
    }

    private func otherNodeos(on chainID: Checksum256) -> [GuardReport.Nodeos] {
        peers.values.compactMap(\.nodeos).filter { $0.chainID == chainID }
    }

    /// Whether a quorum of the other nodeos has a block above this base. The leader's head may be a rival of that block.
    private mutating func isBelowQuorum(_ base: BlockID?, on chainID: Checksum256, _ facts: Facts) -> Bool {
        let (own, blocks) = (base?.blockNumber ?? 0, otherNodeos(on: chainID).map(\.recentBlocks))
        guard let height = BootstrapProgress.quorumHeight(above: own, others: blocks, quorum: facts.quorum) else {
            return false
        }
        if baseSearch.progress.lagLasts(facts.now) { baseSearch.hindrance = .leaderLacksBlock(height: height) }
        return true
    }

    /// Rule "time to spread": once the heads are at rest, a sole producer waits 3 s more for a higher block that fewer
    /// than a quorum's nodeos have, or that a dialled node has announced. The leader makes its p2p links anew
    /// meanwhile. It does not wait for a block that is at most one above the log's last one.
    ///
    /// Say the former producer's last block, 501, has reached an API node and peer 3's nodeos, but not those of peers 1
    /// and 2. The common block is 500, and a start there would give the API node a second block 501.
    private mutating func awaitsBlock(above common: BlockID?, _ facts: Facts) -> Bool {
        guard let common else { return false }
        // The block after the log's last one may be the group's own, which never leaves its nodeos.
        let highestOwn = Provenance.highestOwnHeight(above: facts.state.lastBlock?.block.number ?? 0)
        let settled = max(common.blockNumber, highestOwn)
        // A higher announcement hinders the start anyway.
        let announced = announcedHeads(at: facts.now).map(\.height).first { $0 == common.blockNumber + 1 }
        return baseSearch.progress.awaitsBlock(above: settled, announced: announced, at: facts.now)
    }

    /// A peer that has not reported yet may have a higher block, so linked peers are waited for.
    private func hasEnoughReports(_ others: [GuardReport.Nodeos], _ facts: Facts) -> Bool {
        let isQuorum = others.count + 1 >= facts.quorum
        let expected = facts.links.count { !facts.replica.groupMembers.isWitness($0.peer) }
        let isWaitOver = others.count >= expected || baseSearch.progress.isReportWaitOver(facts.now)
        return isQuorum && isWaitOver
    }

    /// Rule "common block": the base is the highest block that a quorum's nodeos, including the leader's, have among
    /// their last 16 heads and irreversible blocks. It is below no irreversible block that any of them has reported.
    ///
    /// Say the leader's nodeos has 501a, which no other node has got, and those of peers 2 and 3 are at 500. If the
    /// group started from the leader's head, its blocks would follow one that may never have been published. And if
    /// peer 3 reports 503 as irreversible, a start at 500 would leave that nodeos on another branch for good.
    private func highestCommonBlock(with others: [GuardReport.Nodeos], quorum: Int) -> BlockID? {
        let irreversible = others.map(\.irreversible).reduce(status.irreversible?.blockNumber ?? 0, max)
        return blocksUpToHead.filter { id in
            id.blockNumber >= irreversible && others.count { $0.recentBlocks.contains(id) } + 1 >= quorum
        }.max { $0.blockNumber < $1.blockNumber }
    }

    private mutating func judge(_ end: BaseCandidate, _ facts: Facts) -> BaseVerdict {
        let verdict = facts.replica.verdict(
            on: end, for: baseSearch.isForced ? .forced : .byHand, chain: chainEvidence(facts),
            wallClock: facts.wallClock)
        // While heads move, the blocks may still come.
        if case .refused(let objection) = verdict, end.isAtRest {
            baseSearch.hindrance = .refused(objection, chainEnd: end.id)
        }
        return verdict
    }

    mutating func baseWasFetched(_ result: Result<NodeosAnswer, NodeosFailure>, _ facts: Facts) {
        // A block may have been committed meanwhile, here or in another region.
        guard let (end, chainID) = baseSearch.fetching.take(), judge(end, facts) == .accepted else { return }
        // The search that a newer head has caused could not fetch it.
        guard isStillChainEnd(end.id, on: chainID, facts) else { return searchForBase(facts) }
        switch result {
        case .success(.rawBlock(let block)): start(at: end.id, block.bytes, chainID: chainID, facts)
        case .success: break
        case .failure(let failure): tell(.cannotStartAt(height: end.id.blockNumber, failure))
        }
    }

    /// Blocks may have arrived during the fetch, and another activation may have begun.
    private mutating func isStillChainEnd(_ id: BlockID, on chainID: Checksum256, _ facts: Facts) -> Bool {
        guard producers == .all else { return true }
        if baseSearch.isForced { return !awaitsBlocks(beyond: id, facts) }
        return findChainEnd(on: chainID, facts)?.id == id
    }

    private mutating func start(at base: BlockID, _ bytes: [UInt8], chainID: Checksum256, _ facts: Facts) {
        tell(.startsAt(height: base.blockNumber))
        if baseSearch.isForced, let head = announcedHeads(at: facts.now).max(), isAhead(head, of: base.blockNumber) {
            tell(.startsWithoutBlocks(head))
        }
        if facts.replica.need == .base {
            return actions.append(.perform(.bootstrap(.init(chainID: chainID, base: bytes))))
        }
        guard var change = baseSearch.activation?.change else { return }
        // The situation may have changed since the request.
        let objection = facts.replica.regions.objection(toActivating: facts.state, at: facts.now)
        guard baseSearch.isForced || objection == nil else { return endActivation(.refused(.busy)) }
        change.base = bytes
        endActivation(.found(change))
    }
}

extension Replica {
    /// Whether a leader without nodeos must leave an activation to another peer. Its log does not show where the chain ends.
    package func needsNodeosForBase(hasExternalControl: Bool) -> Bool {
        (state.chainID != nil || !peersWithHealthyNodeos.isEmpty) && (isWitness || !hasExternalControl)
    }
}
