// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Looks on the chain for blocks that the log lacks: those of a survivor or a plain nodeos when the group returns, and those of
/// the lost peers when this peer is the survivor. `Survival.swift` and `ReturnCheck` have the group's rules.
struct SurvivorSearch {
    /// How often a group that returns asks for blocks that were offered, but do not come.
    static let mostRounds = 4
    /// How long a survivor waits for one block that was offered: until the third round of `BlockFetch` has had time to bring it.
    static let waitForOneBlock = BlockFetch.round * 2 + .milliseconds(1500)
    /// How long it waits for more. nodeos has then asked for irreversible blocks in vain, and ends such a link after 5 s. A
    /// node that dials in is back within two `connection-cleanup-period` of 30 s.
    static let waitForMoreBlocks = Duration.seconds(65)

    /// In milliseconds: the time of a takeover, and far less than anybody needs to start another producer.
    static let recentBlockMS: Int64 = 2000

    var offers = OfferedBlocks()
    /// For the blocks of whoever may have continued the chain while the group was away.
    var listening = BlockFetch()
    private var latestReturn: ReturnCheck.Return?
    /// The replica has been told that the check is over, and has not answered yet.
    var isEnding = false
    /// The highest block that had been offered when this peer went on alone, and the end of the wait for it.
    fileprivate var lostOffer: (height: UInt32, until: Instant)?
    /// For the blocks of the peers that this survivor has lost.
    fileprivate(set) var lostBlocks = BlockFetch()

    /// Each return needs a search of its own.
    mutating func follow(_ check: ReturnCheck) {
        guard check.latest != latestReturn else { return }
        stopListening()
        latestReturn = check.latest
    }

    /// One round, or `mostRounds` if somebody has offered a block above this height.
    mutating func listen(above height: UInt32, at now: Instant) -> BlockFetch.Step {
        let rounds = offers.hasOffer(above: height, at: now) ? Self.mostRounds : 1
        // Any later block ends the search, so there is no progress to count.
        return listening.step(upTo: height, having: height, delay: .zero, timeout: BlockFetch.round * rounds, at: now)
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
            || announcedHead(above: height, at: facts.now) != nil
    }

    /// Call this after each event. With all members back, the leader waits only until it has heard all heads.
    ///
    /// Among other producers, the check ends before nodeos has caught up, because it would otherwise cost blocks. So it begins
    /// again if blocks from elsewhere show up before the group's first one.
    mutating func followReturnCheck(_ facts: Facts) {
        if facts.groupObstacle == nil, objectionToReturn(facts) != nil { actions.append(.perform(.listenToChainAgain)) }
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

    /// Why this leader's group, which has made no block since its return, must not continue.
    package func objectionToReturn(_ facts: Facts) -> BaseObjection? {
        guard facts.isLeader, facts.replica.isReturningByItself else { return nil }
        return facts.replica.objection(toContinuing: .groupReturn, chain: chainEvidence(facts))
    }

    private mutating func endReturnCheck(_ facts: Facts) {
        guard objectionToReturn(facts) == nil else { return }
        if !exchange(&survivorSearch.isEnding, with: true) { actions.append(.perform(.listenedToChain)) }
    }

    /// Call this once a second.
    ///
    /// Rule "return check": a group that returns, with all its peers or without some, becomes standby if the leader's
    /// nodeos accepts a block of the producer that the log lacks, or if any of its nodeos has two such blocks. With all
    /// peers back, it checks only if it makes all blocks and its last one is older than 2 s. An announcement alone then
    /// holds it for at most 16 s.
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
        if let block = survivorsBlock(isListening: isListening, facts), !isBetweenTurns(facts) {
            return standBy(because: "another nodeos signed block \(block.blockNumber)", facts)
        }
        if isListening, makesAllBlocks(facts), let head = headInGroup(above: height, at: facts.now) {
            return standBy(because: "\(head.source) shows that another nodeos signed block \(head.height)", facts)
        }
        guard isListening, isKnownPaused, !isWhole || hasSignOfLaterBlocks(facts) else {
            return survivorSearch.stopListening()
        }
        let announced = makesAllBlocks(facts) ? announcedHead(above: height, at: facts.now) : nil
        // The blocks may be slow, or reach only a follower, or nodeos may have asked an unlisted node for them.
        guard hasListened(expecting: isWhole ? announced : nil, facts) else { return }
        // An announcement proves no block. It holds production only if a member is absent, which may have made that block.
        if let announced, !isWhole {
            return standBy(
                because: "\(announced.source) says that another nodeos signed block \(announced.height)", facts)
        }
        if let announced { tell(.startsWithoutBlocks(announced)) }
        endReturnCheck(facts)
    }

    /// Only this follower's gate may reach the node that has the later blocks. The leader sees them in its report.
    private mutating func fetchLaterBlocksForLeader(_ facts: Facts) {
        guard headInquiry.isForReturn, isKnownPaused, makesAllBlocks(facts), let head = ownAnnouncedHead(at: facts.now),
            head.showsBlocks(above: max(facts.state.lastBlock?.block.number ?? 0, status.head?.blockNumber ?? 0))
        else { return survivorSearch.stopListening() }
        _ = hasListened(expecting: head, facts)
    }

    private mutating func hasListened(expecting head: AnnouncedHead?, _ facts: Facts) -> Bool {
        if let head { survivorSearch.offers.wasOffered(height: head.height, at: facts.now) }
        let step = survivorSearch.listen(above: facts.state.head?.block.number ?? 0, at: facts.now)
        return !carryOut(step)
    }

    /// A block of the group's producers that came from outside, that the local nodeos has accepted, and that is above
    /// all that the group had committed when it returned.
    private func survivorsBlock(isListening: Bool, _ facts: Facts) -> BlockID? {
        let height = facts.replica.returnCheck.latest?.height ?? 0
        if let id = elsewhere.finding(at: facts.now), id.blockNumber > height { return id }
        guard isListening, let head = status.head, head.blockNumber > height,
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

    /// Nil unless the chain seems to have blocks that only the lost peers committed. An activation without them would fork it.
    func endOfWaitForLostBlocks(at now: Instant) -> Instant? {
        guard let (height, until) = survivorSearch.lostOffer, now < until else { return nil }
        return height > status.head?.blockNumber ?? 0 ? until : nil
    }

    /// Rule "lost blocks": a sole producer's survivor asks every linked node for later blocks, even if none was offered. The
    /// answer comes while its activation waits for the heads to rest. For blocks that were offered in the last minute, it waits
    /// until their sender has had time to return. An unlisted node can delay the activation by that time, and no further.
    ///
    /// Say peers 2 and 3 made blocks 41 to 46 while peer 1 was down, and only an API node that dials in has them. Peer 1's
    /// nodeos may have asked for none yet, and a start at 40 would sign them again.
    mutating func noteSurvival(_ facts: Facts) {
        let next = Provenance.highestOwnHeight(above: status.head?.blockNumber ?? 0)
        survivorSearch.lostOffer = survivorSearch.offers.height(at: facts.now).map {
            ($0, facts.now + ($0 > next ? SurvivorSearch.waitForMoreBlocks : SurvivorSearch.waitForOneBlock))
        }
        survivorSearch.lostBlocks = BlockFetch()
        if !isAmongOthers { askForLostBlocks(facts) }
    }

    /// Call this when the region starts.
    mutating func giveUpLostBlocks(above base: UInt32) {
        guard let offer = survivorSearch.lostOffer.take(), offer.height > base else { return }
        tell(.startsWithoutBlocks(AnnouncedHead(height: offer.height, by: "another node")))
    }

    mutating func requestLostBlocks(_ facts: Facts) {
        guard endOfWaitForLostBlocks(at: facts.now) != nil else {
            survivorSearch.lostBlocks = BlockFetch()
            return
        }
        askForLostBlocks(facts)
    }

    private mutating func askForLostBlocks(_ facts: Facts) {
        let height = status.head?.blockNumber ?? 0
        let step = survivorSearch.lostBlocks.step(upTo: .max, having: height, delay: .zero, timeout: nil, at: facts.now)
        // A node that dials in may run on a listed machine, and would not be back in time.
        _ = carryOut(step, keepsAcceptedLinks: true)
    }
}
