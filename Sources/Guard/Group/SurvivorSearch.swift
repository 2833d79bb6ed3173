// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA
import Raft
import Vocabulary

/// Looks on the chain for the blocks of members that are absent: those of a survivor when the group returns, and those of
/// the lost peers when this peer is the survivor. `Survival.swift` and `ReturnCheck` have the group's rules.
struct SurvivorSearch {
    /// A survivor's nodeos asks again when its stall is over (see `ChainListening`), and has until the second time.
    fileprivate static let (secondRequest, longestFetch) = (Duration.milliseconds(5200), Duration.seconds(7))

    var listening = ChainListening()
    private var latestReturn: ReturnCheck.Return?
    fileprivate var hasAskedForHeads = false
    fileprivate var survivedAt: Instant?
    fileprivate(set) var secondRequestAt: Instant?

    /// Each return needs a search of its own.
    mutating func follow(_ check: ReturnCheck) {
        guard check.latest != latestReturn else { return }
        listening.stop()
        (latestReturn, hasAskedForHeads) = (check.latest, false)
    }
}

extension NodeosGuard {
    /// Somebody has sent a block of this height. If it were genuine, it might show that a survivor has gone on.
    mutating func noteOffer(of height: UInt32, _ facts: Facts) {
        guard !isAmongOthers, facts.isActive, height > facts.state.head?.block.number ?? 0 else { return }
        survivorSearch.listening.wasOffered(height: height, at: facts.now)
    }

    // MARK: - The group has returned

    /// The gate lets blocks of the group's producers in that the log lacks, for the paused nodeos to verify.
    func admitsUncommittedBlocks(_ facts: Facts) -> Bool {
        survivorSearch.listening.isListening && facts.groupObstacle == .askingMembers
    }

    /// nodeos has accepted a survivor's block, and the region is about to become standby. That is no fault of nodeos.
    func holdsSurvivorsBlock(_ facts: Facts) -> Bool {
        admitsUncommittedBlocks(facts) && survivorsBlock(isListening: true, facts) != nil
    }

    /// The leader needs the heads of a follower's listed nodes, too. The gate may be pausing before it dials them again, for
    /// example because they have dialled in.
    private mutating func askListedNodesForHeads(_ facts: Facts) {
        guard producers == .all, !facts.isLeader, !survivorSearch.hasAskedForHeads, facts.replica.mayHaveSurvivor
        else { return }
        // Only the leader sees which followers are back. This peer goes by its links.
        let replica = facts.replica
        guard replica.possibleSurvivors.contains(where: { replica.raft.provedPresence(of: $0) == nil }) else { return }
        survivorSearch.hasAskedForHeads = true
        actions.append(.relink)
    }

    /// Call this once a second.
    mutating func searchForSurvivor(_ facts: Facts) {
        askListedNodesForHeads(facts)
        guard facts.isLeader, facts.replica.isCurrent(at: facts.now), !facts.replica.possibleSurvivors.isEmpty else {
            return survivorSearch.listening.stop()
        }
        let isListening = facts.replica.listensToChain(at: facts.now) && facts.groupObstacle == .askingMembers
        if let block = survivorsBlock(isListening: isListening, facts), !isBetweenTurns(facts) {
            return standBy(because: "another nodeos signed block \(block.blockNumber)", facts)
        }
        guard isListening, isKnownPaused else { return survivorSearch.listening.stop() }
        switch survivorSearch.listening.step(committedHeight: facts.state.head?.block.number ?? 0, at: facts.now) {
        case .relink: actions.append(.relink)
        case .wait: break
        case .done:
            // The blocks may be slow, or reach only a follower, or nodeos may have asked a stranger for them.
            if let head = announcedHead(above: facts.state.lastBlock?.block.number ?? 0, at: facts.now) {
                return standBy(because: "\(head.source) says that another nodeos signed block \(head.height)", facts)
            }
            actions.append(.perform(.listenedToChain))
        }
    }

    /// A block of the group's producers that came from outside, that the local nodeos has accepted, and that is above
    /// all that the group had committed when it returned.
    private func survivorsBlock(isListening: Bool, _ facts: Facts) -> BlockID? {
        let height = facts.replica.returnCheck.latest?.height ?? 0
        if let id = signedElsewhere.finding(at: facts.now), id.blockNumber > height { return id }
        guard isListening, let head = status.head, head.blockNumber > height,
            status.headProducer.map(producers.contains) == true
        else { return nil }
        return isMadeElsewhere(head, facts) ? head : nil
    }

    private mutating func standBy(because sign: String, _ facts: Facts) {
        let region = facts.state.region
        let absent = idList(facts.replica.possibleSurvivors.map(\.value))
        let reason =
            "\(sign) while peers were absent (\(absent)). When it is behind "
            + "its gates again or stopped, run prodha activate"
        let act = OperatorAct(
            operation: "survivor-\(region.epoch)", who: OperatorAct.prodha, from: "peer \(facts.id)", reason: reason,
            at: facts.wallClock)
        let change = RegionChange(
            expects: region.epoch, epoch: region.epochAfterSurvival, activity: .standby, isPaused: region.isPaused,
            act: act)
        actions.append(.standBy(change))
    }

    // MARK: - This peer has gone on alone

    /// The chain seems to have blocks that only the lost peers committed. An activation without them would fork it.
    func awaitsLostBlocks(at now: Instant) -> Bool {
        guard let since = survivorSearch.survivedAt, now - since < SurvivorSearch.longestFetch else { return false }
        return survivorSearch.listening.hasOffer(above: status.head?.blockNumber ?? 0, at: now)
    }

    mutating func requestLostBlocks(_ facts: Facts) {
        survivorSearch.survivedAt = facts.now
        guard awaitsLostBlocks(at: facts.now) else { return }
        survivorSearch.secondRequestAt = facts.now + SurvivorSearch.secondRequest
        actions.append(.relink)
    }

    mutating func repeatRequestForLostBlocks(_ facts: Facts) {
        survivorSearch.secondRequestAt = nil
        if awaitsLostBlocks(at: facts.now) { actions.append(.relink) }
    }
}
