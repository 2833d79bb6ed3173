// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

/// After a time without a quorum, one of the members that are still absent may have gone on alone. So the group does
/// not produce until it has tried to reach each of them. Beside nodeos it also listens to the chain, even if all members are
/// back: a plain nodeos may have made blocks meanwhile.
///
/// The wait for absent members is bounded: a survivor that cannot be heard cannot be told from a dead machine.
public struct ReturnCheck: Sendable {
    /// Limit for the attempts to reach absent members: twice the time limit of a connection.
    public static let longestWait = Duration.seconds(2)

    /// A link that was dead at the return ends within this time: the limit for its silence, and a second.
    static let staleLinkTime = Duration.seconds(6)

    /// The latest return to a region that is active, or that a rollback can make active again.
    public struct Return: Hashable, Sendable {
        /// When the attempts to reach absent members began.
        public var at: Instant
        /// The height of the group's last block at that time.
        public var height: UInt32
    }

    public private(set) var latest: Return?
    /// The region's `activatedEpoch`. Nil without a return, and once somebody has vouched that nobody else produces.
    fileprivate var activation: Epoch?
    /// The peers that have not been heard since the return.
    private var unheard: Set<PeerID> = []
    /// Those of them that no attempt has failed to reach yet.
    public private(set) var unasked: Set<PeerID> = []
    private var hasListened = false
    /// Where this peer's log ended at the return.
    private var logEnd: LogIndex = 0
    /// When this peer first applied a block after the return.
    private var firstBlockAt: Instant?
    /// A block was certainly made after the return.
    fileprivate var hasNewBlock = false
    /// Another peer has not been absent, so only this one has returned, and not the group.
    fileprivate var hasPresentPeer: Bool = false

    mutating func begin(_ state: GroupState, logEnd: LogIndex, others: [PeerID], at now: Instant) {
        self = ReturnCheck()
        self.logEnd = logEnd
        guard state.region.activity == .active || state.region.openSwitch != nil else { return }
        latest = Return(at: now, height: state.lastBlock?.block.number ?? 0)
        activation = state.region.activatedEpoch
        (unheard, unasked) = (Set(others), Set(others))
    }

    /// Whoever activates the region with a base vouches for it. In a snapshot, a later block looks like a base; but it
    /// also shows that a leader has made the check.
    ///
    /// Rule "rollback checks": a rollback has no base, so it does not spare the region its return check. The rollback
    /// of a stopped region is refused if later blocks are known already (`StartMode.rules`). Say east fails during a
    /// switch after block 40, and its peer 3 survives alone up to block 60. Peers 1 and 2 return and roll the switch
    /// back. If that ended the check, they would sign 41 again.
    mutating func follow(_ state: GroupState) {
        guard activation != nil, activation != state.region.activatedEpoch else { return }
        let hasBase = state.lastBlock?.index ?? 0 >= state.region.activatedAt
        activation = hasBase ? nil : state.region.activatedEpoch
    }

    /// The peer is back: see `Replica.noticePeersReturn`.
    mutating func heard(_ peer: PeerID) {
        guard unheard.remove(peer) != nil else { return }
        unasked.remove(peer)
    }

    /// A leader knows which blocks it has made since the return. A follower may get old ones, from a dead link's buffer or
    /// from a leader that was frozen. Those come all at once, so only blocks that keep coming are new.
    mutating func appliedBlock(at index: LogIndex, asLeader: Bool, now: Instant) {
        let first = firstBlockAt ?? now
        firstBlockAt = first
        if asLeader ? index > logEnd : now - first >= Self.staleLinkTime { hasNewBlock = true }
    }

    /// An attempt to reach the peer has ended without word of a survivor.
    public mutating func failedToReach(_ peer: PeerID, attemptBegan: Instant) {
        if let latest, attemptBegan >= latest.at { unasked.remove(peer) }
    }

    /// The local nodeos has had the time to get a survivor's blocks, and has none.
    public mutating func listened() { hasListened = true }

    /// A peer that is removed meanwhile counts until the group has made a block.
    fileprivate func absent(among peers: @autoclosure () -> [PeerID]) -> [PeerID] {
        if unheard.isEmpty || activation == nil { return [] }
        return hasNewBlock ? peers().filter(unheard.contains) : unheard.sorted()
    }

    fileprivate func isAsking(at now: Instant) -> Bool {
        !unasked.isEmpty && latest.map { now - $0.at < Self.longestWait } ?? false
    }

    fileprivate var mustListen: Bool { activation != nil && !hasListened }
}

extension Message {
    /// Its sender leads or follows, and refuses to go on alone for `Replica.severalElections` afterwards. Any other sign
    /// of life can come from a peer that does so a moment later.
    var showsLeadership: Bool {
        switch self {
        case .append, .appendResponse: true
        case .preVoteRequest, .preVoteResponse, .voteRequest, .voteResponse, .installSnapshot, .timeoutNow,
            .transferRequest:
            false
        }
    }
}

extension Replica {
    /// Rule "back": a peer is back when a fresh message shows it leading or following in the present term. It then
    /// cannot continue alone before the group has had a leader for `severalElections`. Say peer 3 only answers a
    /// pre-vote while peers 1 and 2 return with block 40, and an operator lets it survive a moment later. If that
    /// answer counted, nobody would look for it, and both sides would sign block 41.
    mutating func noticePeersReturn(in event: Event, at now: Instant) {
        switch event {
        case .received(let message, let peer) where message.showsLeadership && message.term == raft.term:
            if recentPresence(of: peer, at: now) != nil { returnCheck.heard(peer) }
        // Rule "ping": followers send each other no such messages, but any of them may have to take over. So for a
        // follower, a peer is also back once it answers a ping that was sent `severalElections` or more after the
        // follower's return. A follower that takes over sooner looks for a peer that has failed since. Say peer 3
        // answers peer 2's ping at the return, and survives alone a moment later. If that answer counted and peer 2
        // took over, it would sign peer 3's heights again.
        case .answered(let peer, let askedAt) where raft.role == .follower:
            guard let returnedAt = returnCheck.latest?.at, askedAt - returnedAt >= severalElections else { return }
            returnCheck.heard(peer)
        default: break
        }
    }

    /// The peers that have not been heard since this group's last return. Any of them may have gone on alone.
    public var possibleSurvivors: [PeerID] {
        state.region.activity == .active ? returnCheck.absent(among: peersThatMaySurvive) : []
    }

    /// Rule "all members": the return check includes the peers without a vote, and one whose removal has not ended. A
    /// peer need not know that a survivor or a removal has taken its vote. In an active region without a pause, the end
    /// of a removal waits for the check (`mustLookFor`).
    ///
    /// Say peers 1 and 2 begin to remove the absent peer 3, and fail after block 40. Peer 3 has not heard of its
    /// removal, and survives alone up to block 60. If peers 1 and 2 returned and asked only the voters, they would sign
    /// 41 again.
    var peersThatMaySurvive: [PeerID] { raft.members.others(than: raft.id) }

    /// The end of this peer's removal would take its address from the check, and hide it from the next leader's.
    func mustLookFor(departing peer: PeerID, at now: Instant) -> Bool {
        keepsSwitchWaiting(at: now) && (!hasNoticedReturn(at: now) || possibleSurvivors.contains(peer))
    }

    /// This peer has returned, and does not know yet that nobody has continued the chain without the group.
    public var mustCheckChain: Bool {
        options.listensToChain && returnCheck.mustListen && state.region.activity == .active && !hasProducedSinceReturn
    }

    /// This active region has made no block since its return, and no peer has been present all the time.
    public var wasAbsent: Bool {
        returnCheck.activation != nil && state.region.activity == .active && !hasProducedSinceReturn
            && !returnCheck.hasPresentPeer
    }

    /// The region is active, and nobody can have continued the chain without this peer's knowledge. For its report.
    public func hasBeenPresent(at now: Instant) -> Bool {
        state.region.activity == .active && !wasAbsent && knowsPresentState(at: now)
    }

    /// Any absence up to now has begun a new return check.
    public func knowsPresentState(at now: Instant) -> Bool { hasNoticedReturn(at: now) && isCurrent(at: now) }

    /// Rule "present peer": a peer that has only been restarted learns from the others that the group was not absent, so it
    /// waits for no outside node when it takes over. The report counts only after a recent proof of its sender's presence.
    ///
    /// Say peer 2 restarts, and leader 1 dies three seconds later, while the only API node is down. If peer 2 took its own
    /// start for the group's return, one failure would stop the chain until an operator confirms it.
    public mutating func hearOfPresence(of peer: PeerID, at now: Instant) {
        if hasNoticedReturn(at: now), recentPresence(of: peer, at: now) != nil { returnCheck.hasPresentPeer = true }
    }

    /// Absent members, if any, cannot be reached. Only the chain can still show that somebody has continued it.
    public func listensToChain(at now: Instant) -> Bool {
        mustCheckChain && !(mayHaveSurvivor && returnCheck.isAsking(at: now))
    }

    func checksReturn(at now: Instant) -> Bool {
        if options.checksReturn, !hasNoticedReturn(at: now) { return true }
        return mayHaveSurvivor && (returnCheck.isAsking(at: now) || mustCheckChain)
    }

    /// Rule "switch waits": a planned switch neither begins nor stops an active region before that region has ended its
    /// return check, because the switch would end the check and continue from the log's head. A paused region makes no
    /// check, so the switch does not wait for it.
    ///
    /// Say east's peer 3 has survived alone and made blocks 41 to 60. Peers 1 and 2 return with a log that ends at 40,
    /// and an operator switches to west at once. West would sign 41 again.
    public func keepsSwitchWaiting(at now: Instant) -> Bool {
        checksReturn(at: now) && !state.region.isPaused
    }

    /// Whether the command of a planned switch waits for this leader. If all members are back, only a plain nodeos can have
    /// continued the chain, and the command waits only as long as the leader's nodeos can show that.
    public func looksForSurvivor(doesNodeosAnswer: Bool, at now: Instant) -> Bool {
        guard raft.role == .leader, state.region.activity == .active, !state.region.isPaused else { return false }
        return keepsSwitchWaiting(at: now) || mustCheckChain && doesNodeosAnswer
    }

    public var mayHaveSurvivor: Bool { !hasProducedSinceReturn && !possibleSurvivors.isEmpty }

    /// That shows that a leader has made the check.
    private var hasProducedSinceReturn: Bool { producesSince != nil && returnCheck.hasNewBlock }
}
