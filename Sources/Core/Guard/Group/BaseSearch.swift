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
    var word: OperatorWord
    var deadline: Instant?

    /// - Parameters:
    ///   - isForced: the heads need not stand still, because another region that cannot be asked may still make blocks.
    ///   - deadline: nil if the configuration files ask for it. It then lasts as long as they do.
    package init(_ change: RegionChange, isForced: Bool, word: OperatorWord, deadline: Instant?) {
        (self.change, self.isForced) = (change, isForced)
        (self.word, self.deadline) = (word, deadline)
    }

    package var id: ID { ID(expects: change.expects, epoch: change.epoch) }
    var isByFiles: Bool { deadline == nil }
}

/// Finds the base: the block at which a new group, or a region that becomes active, continues the chain. A sole producer's is
/// the highest one that a quorum's nodeos have. Among other producers, and in a forced switch, one nodeos is enough
/// (`HighestBase.swift`). `BaseRules.swift` judges the base.
package struct BaseSearch {
    package enum Obstacle: Hashable {
        /// The leader's nodeos does not answer, is not on the group's chain, or is not paused yet.
        case nodeosIsNotReady
        /// The group expects to make all blocks.
        case otherProducers
        case otherNodeosProduces
        /// A gate or a peer has not said yet what it has.
        case awaitsReports
        case tooFewNodeos(found: Int, needed: Int)
        case noCommonBlock
        /// Other nodeos of the group have the block of this height.
        case leaderLacksBlock(height: UInt32)
        /// The search waits for these blocks, but for a limited time.
        case fetchesBlocks(AnnouncedHead)
        case refused(BaseObjection, chainEnd: BlockID)
        case cannotRead(height: UInt32, NodeosFailure)
    }

    /// While blocks arrive from elsewhere, no event shows when they have stopped.
    fileprivate static let arrivalInterval = Duration.milliseconds(100)

    package fileprivate(set) var activation: Activation?
    /// Why the last search has found no base.
    package fileprivate(set) var obstacle: Obstacle?
    fileprivate var doesObstacleLast = false
    /// What the rules had against the last activation that was given up, until the next one begins or the region is active.
    package fileprivate(set) var lastObjection: BaseObjection?
    /// When a wait of the search ends.
    var resumesAt: Instant?
    var progress = BootstrapProgress()
    var leadersLag = LeadersLag()
    fileprivate var fetching: (end: BaseCandidate, chainID: Checksum256)?
    /// What an activation has found, until the region is active without a block and can assume it as its head.
    fileprivate var toAssume: (bootstrap: Replica.Bootstrap, activation: Epoch)?
    fileprivate var unreadable: (id: BlockID, failure: NodeosFailure)?

    /// The obstacle, unless it is one that every start has for a moment.
    package var lastingObstacle: Obstacle? { doesObstacleLast ? obstacle : nil }
    var isForced: Bool { activation?.isForced == true }

    mutating func wait(for obstacle: Obstacle, isLasting: Bool = false, at now: Instant) {
        (self.obstacle, doesObstacleLast) = (obstacle, isLasting || progress.takesLong(now))
    }

    /// Rule "heads at rest": a sole producer starts only when the heads have stood still for 2 s, or for 1 s if they
    /// agree and the former producer is known to have ended. The leader also waits while a quorum of the other nodeos,
    /// and at least two, have a higher block than the common one (`isBelowQuorum`). It checks both again after it has
    /// fetched the base.
    ///
    /// All nodeos of the group are paused. If heads still move, somebody else makes blocks, or they are still on their
    /// way. Say the former producer ends after block 502, while the group's nodeos have only got to 500. A start at
    /// that moment would sign 501 and 502 again.
    fileprivate mutating func isChainAtRest(heads: Set<BlockID>, at now: Instant) -> Bool {
        let awaitsLastBlocks = activation?.word.otherSigner.hasEnded == true && heads.count == 1
        resumesAt = progress.endOfRest(isShort: awaitsLastBlocks, at: now)
        return resumesAt == nil
    }
}

extension NodeosGuard {
    /// The group or the region must start, but the first block is not known yet.
    package func isSearchingForBase(_ facts: Facts) -> Bool { facts.needsChain || baseSearch.activation != nil }

    /// Why this leader's region, which is to produce, has not begun; with the remedy. A fault of nodeos has its own text.
    package func obstacleToStarting(_ facts: Facts) -> (text: String, isLasting: Bool)? {
        if let objection = lastingObjectionToReturn(facts) {
            return (objection.text(ofChainEnd: status.head ?? .zero), true)
        }
        guard let obstacle = baseSearch.obstacle, obstacle != .nodeosIsNotReady, isSearchingForBase(facts) else {
            return nil
        }
        return (obstacle.text, baseSearch.lastingObstacle != nil)
    }

    mutating func begin(_ activation: Activation, _ facts: Facts) {
        guard activation.id != baseSearch.activation?.id else {
            // An operator may vouch for an activation that the files have begun.
            if activation.word != .none { baseSearch.activation?.word = activation.word }
            return
        }
        endActivation(.refused(.busy))
        (baseSearch.activation, baseSearch.lastObjection) = (activation, nil)
        baseSearch.progress.forgetLag()
        headInquiry.forgetOldAnswers(at: facts.now)
        searchForBase(facts)
    }

    /// The rules have let the region begin with this word. A force says that the lost region has stopped.
    mutating func accept(_ word: OperatorWord, isForced: Bool, _ facts: Facts) {
        excuseBlocks(of: isForced && word.otherSigner == .unknown ? .stopped : word.otherSigner, facts)
        guard word.acceptsLoss || isForced, facts.replica.wasAbsent else { return }
        survivorSearch.vouchedReturn = facts.replica.returnCheck.latest
        actions.append(.sendReport(to: nil))
    }

    mutating func endActivation(_ outcome: Activation.Outcome) {
        if let ended = baseSearch.activation.take() { actions.append(.activationEnded(ended.id, outcome)) }
    }

    mutating func giveUpActivation() {
        if case .refused(let objection, _) = baseSearch.obstacle { baseSearch.lastObjection = objection }
        endActivation(.refused(baseSearch.obstacle.map { .noBase($0.text) } ?? .busy))
    }

    /// A sole producer must start at the very end of the chain. Among other producers, a lower base would only lag.
    var needsCommonBlock: Bool { !isAmongOthers && !baseSearch.isForced }

    /// Call this after anything that may have changed a nodeos's head, and once a second.
    mutating func searchForBase(_ facts: Facts) {
        endActivationIfObsolete(facts)
        if facts.isActive || !facts.isLeader { baseSearch.lastObjection = nil }
        (baseSearch.obstacle, baseSearch.resumesAt) = (nil, nil)
        watchLeadersLag(facts)
        guard isSearchingForBase(facts), status.condition == .well, let chainID = status.chainID else {
            if !fetchAnnouncedBlocksForLeader(facts) { baseSearch.progress = BootstrapProgress() }
            if isSearchingForBase(facts) { baseSearch.wait(for: .nodeosIsNotReady, at: facts.now) }
            return
        }
        if facts.replica.need == .chain {
            return actions.append(.perform(.bootstrap(.init(chainID: chainID, base: nil))))
        }
        if facts.replica.need == .base, facts.state.region.activity == .active,
            let (first, epoch) = baseSearch.toAssume.take(), epoch == facts.state.region.activatedEpoch,
            first.assumedHead?.id == status.head
        {
            return actions.append(.perform(.bootstrap(first)))
        }
        guard let end = needsCommonBlock ? findCommonBlock(on: chainID, facts) : findHighestBlock(on: chainID, facts)
        else { return }
        switch judge(end, facts) {
        case .accepted: read(end, on: chainID, facts)
        case .provisional(let head): start(at: head.block.id, .whole(head.bytes), chainID: chainID, facts)
        case .notYet, .refused: break
        }
    }

    private mutating func read(_ end: BaseCandidate, on chainID: Checksum256, _ facts: Facts) {
        if let (id, failure) = baseSearch.unreadable, id == end.id {
            baseSearch.wait(for: .cannotRead(height: id.blockNumber, failure), isLasting: true, at: facts.now)
        }
        guard baseSearch.fetching == nil else { return }
        baseSearch.fetching = (end, chainID)
        actions.append(.call(.base, .rawBlock(end.id)))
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

    private mutating func findCommonBlock(on chainID: Checksum256, _ facts: Facts) -> BaseCandidate? {
        let now = facts.now
        let others = otherNodeos(on: chainID)
        let heads = Set(others.compactMap(\.head) + [status.head].compactMap { $0 })
        guard observe(heads, facts) else { return nil }
        // Among other producers, the own empty turn looks like a chain at rest.
        guard unexpectedProducers(facts).isEmpty else { return wait(for: .otherProducers, facts) }
        if !baseSearch.isChainAtRest(heads: heads, at: now) { return wait(for: .otherNodeosProduces, facts) }
        let answering = otherNodeos(on: chainID) { peer, nodeos in
            nodeos.fitness != .unusable || facts.replica.isForbidden(peer)
        }
        let common = highestCommonBlock(with: answering, notBelow: others.map(\.irreversible), quorum: facts.quorum)
        if isBelowQuorum(common ?? status.head, on: chainID, facts) || awaitsBlock(above: common, facts) {
            let (goal, height) = (heads.map(\.blockNumber).max() ?? 0, status.head?.blockNumber ?? 0)
            _ = carryOut(
                baseSearch.progress.fetch.step(
                    upTo: goal, having: height, delay: BlockFetch.catchUpTime, timeout: nil, at: now))
            return nil
        }
        guard hasReports(of: answering.count + 1, needing: facts.quorum, facts) else { return nil }
        guard let id = common else { return wait(for: .noCommonBlock, facts) }
        return candidate(id, facts)
    }

    /// - Returns: no base.
    mutating func wait(for obstacle: BaseSearch.Obstacle, _ facts: Facts) -> BaseCandidate? {
        baseSearch.wait(for: obstacle, at: facts.now)
        return nil
    }

    /// - Returns: whether the local nodeos's head can be trusted to be the last one that it will get by itself.
    mutating func observe(_ heads: Set<BlockID>, _ facts: Facts) -> Bool {
        baseSearch.progress.observe(heads, isDeferred: doesAnyGateDefer, at: facts.now)
        guard isKnownPaused else {
            baseSearch.wait(for: .nodeosIsNotReady, at: facts.now)
            return false
        }
        return true
    }

    func candidate(_ id: BlockID, _ facts: Facts) -> BaseCandidate {
        let isOfOtherProducer = status.head == id && status.hasHead(ofOtherThan: producers)
        return BaseCandidate(
            id, isFromOutside: isOfOtherProducer || isMadeElsewhere(id, facts),
            isAtRest: baseSearch.progress.areHeadsStable(facts.now))
    }

    /// A nodeos that no longer answers is reported with the blocks that it had.
    func otherNodeos(on chainID: Checksum256, where counts: (PeerID, GuardReport.Nodeos) -> Bool = { _, _ in true })
        -> [GuardReport.Nodeos]
    {
        peers.compactMap { peer, report in
            report.nodeos.flatMap { $0.chainID == chainID && counts(peer, $0) ? $0 : nil }
        }
    }

    /// Whether a quorum of the other nodeos has a block above this base. The leader's head may be a rival of that block.
    private mutating func isBelowQuorum(_ base: BlockID?, on chainID: Checksum256, _ facts: Facts) -> Bool {
        let (own, blocks) = (base?.blockNumber ?? 0, otherNodeos(on: chainID).map(\.recentBlocks))
        guard let height = BootstrapProgress.quorumHeight(above: own, others: blocks, quorum: facts.quorum) else {
            return false
        }
        let lasts = baseSearch.progress.lagLasts(facts.now)
        baseSearch.wait(for: .leaderLacksBlock(height: height), isLasting: lasts, at: facts.now)
        return true
    }

    /// Rule "time to spread": once the heads are at rest, a sole producer waits 3 s more for a higher block that fewer
    /// than a quorum's nodeos have, or that a dialled node has announced. The leader asks for that block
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
        guard baseSearch.progress.awaitsBlock(above: settled, announced: announced, at: facts.now) else { return false }
        baseSearch.wait(for: .fetchesBlocks(AnnouncedHead(height: settled + 1, by: "another node")), at: facts.now)
        return true
    }

    /// A peer that has not reported yet may have a higher block, so linked peers are waited for.
    /// - Parameter found: the nodeos on the leader's chain, with its own.
    mutating func hasReports(of found: Int, needing needed: Int, _ facts: Facts) -> Bool {
        let expected = 1 + facts.links.count { !facts.replica.groupMembers.isWitness($0.peer) }
        let isWaitOver = found >= expected || baseSearch.progress.isReportWaitOver(facts.now)
        if isWaitOver, found >= needed { return true }
        baseSearch.wait(for: isWaitOver ? .tooFewNodeos(found: found, needed: needed) : .awaitsReports, at: facts.now)
        return false
    }

    /// Rule "common block": the base is the highest block that a quorum's nodeos, including the leader's, have among
    /// their last 16 heads and irreversible blocks. Only those that answer count, because the others would not show a later
    /// block. It is below no irreversible block that any of them has reported.
    ///
    /// Say the leader's nodeos has 501a, which no other node has got, and those of peers 2 and 3 are at 500. If the
    /// group started from the leader's head, its blocks would follow one that may never have been published. And if
    /// peer 3 reports 503 as irreversible, a start at 500 would leave that nodeos on another branch for good.
    private func highestCommonBlock(with others: [GuardReport.Nodeos], notBelow heights: [UInt32], quorum: Int)
        -> BlockID?
    {
        let irreversible = heights.reduce(status.irreversible?.blockNumber ?? 0, max)
        return blocksUpToHead.filter { id in
            id.blockNumber >= irreversible && others.count { $0.recentBlocks.contains(id) } + 1 >= quorum
        }.max { $0.blockNumber < $1.blockNumber }
    }

    private mutating func judge(_ end: BaseCandidate, _ facts: Facts) -> BaseVerdict {
        let verdict = facts.replica.verdict(
            on: end, for: baseSearch.isForced ? .forced : .byHand, word: baseSearch.activation?.word ?? .none,
            chain: chainEvidence(facts), wallClock: facts.wallClock)
        guard let objection = verdict.objection else { return verdict }
        // While heads move, missing blocks may still come.
        baseSearch.wait(for: .refused(objection, chainEnd: end.id), isLasting: end.isAtRest, at: facts.now)
        switch objection {
        case .blocksArrive, .oldBlocksArrive, .outsideIsSilent:
            baseSearch.resumesAt = facts.now + BaseSearch.arrivalInterval
        case .chainIsLonger(let head) where !isAmongOthers:
            let step: BlockFetch.Step = baseSearch.progress.fetch.step(
                upTo: head.height, having: end.id.blockNumber, delay: .zero, timeout: nil, at: facts.now)
            _ = carryOut(step, keepsAcceptedLinks: true)
        default: break
        }
        return verdict
    }

    mutating func baseWasFetched(_ result: Result<NodeosAnswer, NodeosFailure>, _ facts: Facts) {
        // A block may have been committed meanwhile, here or in another region.
        guard let (end, chainID) = baseSearch.fetching.take(), judge(end, facts) == .accepted else { return }
        // The search that a newer head has caused could not fetch it.
        guard isStillChainEnd(end.id, on: chainID, facts) else { return searchForBase(facts) }
        switch result {
        case .success(.rawBlock(let block)): start(at: end.id, .whole(block.bytes), chainID: chainID, facts)
        case .success: break
        case .failure(let failure):
            if let base = base(withoutBlock: end.id, after: failure, facts) {
                return start(at: end.id, base, chainID: chainID, facts)
            }
            baseSearch.unreadable = (end.id, failure)
            baseSearch.wait(for: .cannotRead(height: end.id.blockNumber, failure), isLasting: true, at: facts.now)
        }
    }

    private enum Base {
        case whole([UInt8])
        case idOnly(Replica.AssumedHead)
    }

    /// nodeos lacks the block of the snapshot from which it has started. On a chain that has stopped, no later one will come.
    /// A log without any block can do without it, because any first block fits there.
    private func base(withoutBlock id: BlockID, after failure: NodeosFailure, _ facts: Facts) -> Base? {
        guard case .refused = failure, id == status.irreversible else { return nil }
        guard let last = facts.state.lastBlock else {
            let slot = status.reportedHead == id ? status.headTime : nil
            return .idOnly(.init(id: id, slot: slot ?? BlockTimestamp(slot: 0)))
        }
        return last.block.id == id ? .whole(last.bytes) : nil
    }

    /// Blocks may have arrived during the fetch, and another activation may have begun.
    private mutating func isStillChainEnd(_ id: BlockID, on chainID: Checksum256, _ facts: Facts) -> Bool {
        guard !isAmongOthers else { return true }
        if baseSearch.isForced { return !awaitsBlocks(beyond: id, facts) }
        return findCommonBlock(on: chainID, facts)?.id == id
    }

    private mutating func start(at base: BlockID, _ block: Base, chainID: Checksum256, _ facts: Facts) {
        var first = Replica.Bootstrap(chainID: chainID, base: nil)
        switch block {
        case .whole(let bytes): first.base = bytes
        case .idOnly(let head): first.assumedHead = head
        }
        tell(.startsAt(height: base.blockNumber))
        let word: OperatorWord = baseSearch.activation?.word ?? .none
        if baseSearch.isForced || word.acceptsLoss, let head = announcedHeads(at: facts.now).max(),
            isAhead(head, of: base.blockNumber)
        {
            tell(.startsWithoutBlocks(head))
        }
        if facts.replica.need == .base { return actions.append(.perform(.bootstrap(first))) }
        guard var change = baseSearch.activation?.change else { return }
        // The situation may have changed since the request.
        let objection = facts.replica.regions.objection(toActivating: facts.state, at: facts.now)
        guard baseSearch.isForced || objection == nil else { return endActivation(.refused(.busy)) }
        accept(word, isForced: baseSearch.isForced, facts)
        change.base = first.base
        baseSearch.toAssume = first.base == nil ? (first, change.epoch) : nil
        endActivation(.found(change))
    }
}

extension Replica {
    /// Whether a leader without nodeos must leave an activation to another peer. Its log does not show where the chain ends.
    package func needsNodeosForBase(hasExternalControl: Bool) -> Bool {
        (state.chainID != nil || !peersWithHealthyNodeos.isEmpty) && (isWitness || !hasExternalControl)
    }
}
