// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Looks on the chain for blocks that the log lacks: those of a survivor or a plain nodeos when the group returns, and those of
/// the lost peers when this peer is the survivor. `Survival.swift` and `ReturnCheck` have the group's rules.
struct SurvivorSearch {
    /// In milliseconds: the time of a takeover, and far less than anybody needs to start another producer.
    static let recentBlockMS: Int64 = 2000

    var offers = OfferedBlocks()
    /// For the blocks of whoever may have continued the chain while the group was away.
    var listening = BlockFetch()
    private var latestReturn: ReturnCheck.Return?
    /// The replica has been told that the check is over, and has not answered yet.
    var isEnding = false
    /// The return for which the operator has given up the blocks that only outside nodes have.
    var vouchedReturn: ReturnCheck.Return?

    /// Each return needs a search of its own.
    mutating func follow(_ check: ReturnCheck) {
        guard check.latest != latestReturn else { return }
        stopListening()
        latestReturn = check.latest
    }

    /// - Parameter areBlocksKnown: a node that counts has named later blocks, so the fetch never ends. Otherwise it has one
    ///   round, whatever anybody offers.
    mutating func listen(above height: UInt32, areBlocksKnown: Bool, at now: Instant) -> BlockFetch.Step {
        // Any later block ends the search, so there is no progress to count.
        listening.step(
            upTo: height, having: height, delay: .zero, timeout: areBlocksKnown ? nil : BlockFetch.round, at: now)
    }

    fileprivate mutating func stopListening() { listening = BlockFetch() }
}

extension NodeosGuard {
    /// Somebody has sent a block of this height. If it were genuine, it might show that a survivor has gone on.
    mutating func noteOffer(of height: UInt32, _ facts: Facts) {
        guard !isAmongOthers, facts.isActive, height > facts.state.head?.block.number ?? 0 else { return }
        survivorSearch.offers.wasOffered(height: height, at: facts.now)
    }

    // MARK: - The group has returned

    /// The gate lets blocks of the group's producers in that the log lacks, for the paused nodeos to verify.
    func admitsUncommittedBlocks(_ facts: Facts) -> Bool {
        survivorSearch.listening.hasBegun
            && (facts.isLeader ? facts.groupObstacle == .askingMembers : headInquiry.isForReturn)
    }

    /// nodeos has accepted a survivor's block, and the region is about to become standby. That is no fault of nodeos.
    func holdsSurvivorsBlock(_ facts: Facts) -> Bool {
        admitsUncommittedBlocks(facts) && survivorsBlock(isListening: true, facts) != nil
    }

    /// Every block above the log's last one has the producer's signature, and so competes with the group's next blocks.
    private func makesAllBlocks(_ facts: Facts) -> Bool {
        guard producers != .all else { return unexpectedProducers(facts).isEmpty }
        // A nodeos that is behind may have an old schedule.
        return turns.active != nil && !isAmongOthers && status.distance ?? .max <= 0
    }

    /// False if other producers decide what the chain is, or if the group's last block is too recent for anybody to have
    /// continued from it. So a peer that was merely restarted takes over without delay.
    func mayChainHaveContinued(_ facts: Facts) -> Bool {
        guard !isAmongOthers, unexpectedProducers(facts).isEmpty, let last = facts.state.lastBlock?.block else {
            return false
        }
        let age = facts.wallClock - last.slot.unixMilliseconds
        // After a power failure, the clock may be behind.
        return !(-NodeosTiming.maxBlockLead...SurvivorSearch.recentBlockMS).contains(age)
    }

    /// Somebody has announced or sent a block that may continue the chain. That proves nothing yet.
    private func hasSignOfLaterBlocks(_ facts: Facts) -> Bool {
        let height = facts.state.lastBlock?.block.number ?? 0
        return survivorSearch.offers.hasOffer(above: Provenance.highestOwnHeight(above: height), at: facts.now)
            || announcedHead(above: height, at: facts.now) != nil || outsideNodes.head(above: height) != nil
    }

    /// Call this after each event. With all members back, the leader waits only until it has heard all heads.
    mutating func followReturnCheck(_ facts: Facts) {
        guard facts.groupObstacle == .askingMembers, facts.replica.listensToChain(at: facts.now),
            facts.replica.possibleSurvivors.isEmpty
        else { return }
        if mayChainHaveContinued(facts) {
            guard makesAllBlocks(facts), !awaitsHeads(facts), !hasSignOfLaterBlocks(facts),
                headInGroup(above: facts.state.lastBlock?.block.number ?? 0, at: facts.now) == nil
            else { return }
        }
        endReturnCheck(facts)
    }

    func isReturnVouched(_ facts: Facts) -> Bool {
        survivorSearch.vouchedReturn.map { $0 == facts.replica.returnCheck.latest } ?? false
    }

    /// Why this leader's group, which has made no block since its return, must not continue.
    private func objectionToReturn(_ facts: Facts) -> BaseObjection? {
        guard facts.groupObstacle == .askingMembers, facts.replica.wasAbsent,
            isAmongOthers || mayChainHaveContinued(facts)
        else { return nil }
        let word: OperatorWord = OperatorWord(acceptsLoss: isReturnVouched(facts))
        return facts.replica.objection(toContinuing: .groupReturn, word: word, chain: chainEvidence(facts))
    }

    /// The same, unless every return has it for a moment.
    package func lastingObjectionToReturn(_ facts: Facts) -> BaseObjection? {
        guard status.isReachable, let returnedAt = facts.replica.returnCheck.latest?.at,
            facts.now - returnedAt >= BlockFetch.round
        else { return nil }
        return objectionToReturn(facts)
    }

    private mutating func endReturnCheck(_ facts: Facts) {
        guard objectionToReturn(facts) == nil else { return }
        if !exchange(&survivorSearch.isEnding, with: true) { actions.append(.perform(.listenedToChain)) }
    }

    /// Call this once a second.
    ///
    /// Rule "return check": a sole producer's group that returns, with all its peers or without some, becomes standby if the
    /// leader's nodeos accepts a block of the producer that the log lacks, or if any of its nodeos has two such blocks. With
    /// all peers back, it checks only if its last block is older than 2 s. Among other producers, the group yields instead.
    ///
    /// Say all peers are lost after block 11, and the operator continues with a plain nodeos up to block 52. Later all
    /// peers start together. No member is absent, but a start at block 11 would sign 41 published heights again.
    mutating func searchForSurvivor(_ facts: Facts) {
        guard facts.isLeader else { return fetchLaterBlocksForLeader(facts) }
        let (replica, height) = (facts.replica, facts.state.lastBlock?.block.number ?? 0)
        let isWhole = replica.possibleSurvivors.isEmpty
        guard replica.isCurrent(at: facts.now), !isWhole || replica.mustCheckChain && makesAllBlocks(facts) else {
            return survivorSearch.stopListening()
        }
        let isListening = replica.listensToChain(at: facts.now) && facts.groupObstacle == .askingMembers
        if let block = survivorsBlock(isListening: isListening, facts) {
            return standBy(because: "another nodeos signed block \(block.blockNumber)", facts)
        }
        if isListening, makesAllBlocks(facts), let head = headInGroup(above: height, at: facts.now) {
            return standBy(because: "\(head.source) shows that another nodeos signed block \(head.height)", facts)
        }
        guard isListening, isKnownPaused, !isWhole || hasSignOfLaterBlocks(facts) else {
            return survivorSearch.stopListening()
        }
        let mayAnnounce: Bool = makesAllBlocks(facts) && !isReturnVouched(facts)
        // An absent member may have made that block.
        let announced = mayAnnounce && !isWhole ? announcedHead(above: height, at: facts.now) : nil
        var areBlocksKnown: Bool = false
        if case .chainIsLonger = objectionToReturn(facts) { areBlocksKnown = announced == nil }
        // The blocks may be slow, or reach only a follower, or nodeos may have asked an unlisted node for them.
        guard hasListened(areBlocksKnown: areBlocksKnown, facts) else { return }
        if let announced {
            return standBy(
                because: "\(announced.source) says that another nodeos signed block \(announced.height)", facts)
        }
        endReturnCheck(facts)
    }

    /// Only this follower's gate may reach the node that has the later blocks. The leader sees them in its report.
    private mutating func fetchLaterBlocksForLeader(_ facts: Facts) {
        let height: UInt32 = max(facts.state.lastBlock?.block.number ?? 0, status.head?.blockNumber ?? 0)
        guard headInquiry.isForReturn, isKnownPaused, makesAllBlocks(facts),
            ownAnnouncedHead(at: facts.now)?.showsBlocks(above: height) == true
                || linksThatCount(facts).contains(where: { $0.kind != .guarded && $0.height > height })
        else { return survivorSearch.stopListening() }
        _ = hasListened(areBlocksKnown: true, facts)
    }

    private mutating func hasListened(areBlocksKnown: Bool, _ facts: Facts) -> Bool {
        let height: UInt32 = facts.state.head?.block.number ?? 0
        let step = survivorSearch.listen(above: height, areBlocksKnown: areBlocksKnown, at: facts.now)
        return !carryOut(step)
    }

    /// A block of the group's producers that came from outside, that the local nodeos has accepted, and that is above
    /// all that the group had committed when it returned.
    private func survivorsBlock(isListening: Bool, _ facts: Facts) -> BlockID? {
        let height = facts.replica.returnCheck.latest?.height ?? 0
        guard isListening, !isAmongOthers, let head = status.head, head.blockNumber > height,
            status.headProducer.map(producers.contains) == true
        else { return nil }
        return isMadeElsewhere(head, facts) ? head : nil
    }

    private mutating func standBy(because sign: String, _ facts: Facts) {
        let region = facts.state.region
        let absent = facts.replica.possibleSurvivors.map(\.value)
        let when = absent.isEmpty ? "the group was down" : "peers were absent (\(idList(absent)))"
        let reason = "\(sign) while \(when). When it is behind its gates again or stopped, run prodha activate"
        let act = OperatorAct(
            operation: "survivor-\(region.epoch)", who: OperatorAct.prodha, from: "peer \(facts.id)", reason: reason,
            at: facts.wallClock)
        let change = RegionChange(
            expects: region.epoch, epoch: region.epochAfterSurvival, activity: .standby, isPaused: region.isPaused,
            act: act)
        actions.append(.standBy(change))
    }

    // MARK: - This peer has gone on alone

    /// Rule "lost blocks": a sole producer's survivor asks every linked node for later blocks, even if none was named. The
    /// answer comes while its activation waits for the heads to rest.
    ///
    /// Say peers 2 and 3 made blocks 41 to 46 while peer 1 was down, and only an API node that dials in has them. Peer 1's
    /// nodeos may have asked for none yet, and a start at 40 would sign them again.
    mutating func askForLostBlocks() {
        // A node that dials in may run on a listed machine, and would not be back in time.
        if !isAmongOthers { _ = carryOut(.ask, keepsAcceptedLinks: true) }
    }
}
