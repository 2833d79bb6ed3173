// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// The height and the slot of a nodeos's head.
package struct ChainHead: Hashable, Sendable {
    package var number: UInt32
    package var slot: BlockTimestamp

    package init(number: UInt32, slot: BlockTimestamp) {
        self.number = number
        self.slot = slot
    }
}

/// Decides whether a nodeos lags behind the chain, among other producers. nodeos produces on a head of any age, and the
/// chain then drops the whole turn.
///
/// An old head alone proves nothing, because the previous producer may be absent. So a nodeos lags only if another
/// peer's nodeos is further. When all lag, none does by this measure, and the leader stays and produces.
package enum HeadLag {
    /// Two seconds: more than a block usually takes to reach and be applied by all nodeos of a group.
    static let toleratedSlots: UInt32 = 3
    /// Just before a turn the heads are reported at once, a hand-over is still free, and a lag would fork the chain.
    static let toleratedSlotsBeforeTurn: UInt32 = 2
    /// A nodeos that produces on a dead branch has a recent head, but a low one. Forks at a hand-over are shorter.
    static let toleratedBlocks = ProducerSchedule.turn
    /// Each block brings votes, so they are at most a slot apart while the chain grows.
    static let toleratedVoteAge = Duration.milliseconds(750)

    /// - Parameters:
    ///   - peers: the heads of the peers that could lead instead.
    ///   - clock: the current slot. Blocks can be early, and those do not count before their time.
    ///   - isTurnNear: the own producer's turn is about to begin.
    /// - Returns: how many blocks `own` lacks; nil if it does not lag.
    package static func blocks(
        own: ChainHead, peers: some Sequence<ChainHead>, clock: BlockTimestamp, isTurnNear: Bool = false
    ) -> UInt32? {
        peers.compactMap { peer in
            // The heads are read at different moments. After a gap or a fork, one new block is seconds further.
            guard peer.number > own.number, peer.number - own.number > 1 else { return nil }
            // Early blocks come several at once, and another peer may just have read them sooner.
            let tolerated = isTurnNear && peer.slot <= clock ? toleratedSlotsBeforeTurn : toleratedSlots
            let isOlder = Int64(min(peer.slot, clock).slot) - Int64(own.slot.slot) > tolerated
            let missing = peer.number - own.number
            return isOlder || missing > toleratedBlocks ? missing : nil
        }.max()
    }

    /// With Savanna, one missing block can cost the whole turn if the votes are missing, too: the turn's blocks then
    /// claim an older certificate than that block does, and the chain prefers the newer one.
    /// - Parameters:
    ///   - wallClock: in milliseconds since 1970.
    ///   - voteAge: the time since the local nodeos last got a vote of another producer.
    package static func blocksMissed(
        by own: ChainHead, peers: some Sequence<ChainHead>, wallClock: Int64, voteAge: Duration
    ) -> UInt32? {
        guard voteAge > toleratedVoteAge else { return nil }
        // The local head must have been read again since the block was due.
        let isLongDue = { (head: ChainHead) in
            Duration.milliseconds(wallClock - head.slot.unixMilliseconds) > NodeosTiming.infoInterval
        }
        return peers.filter { $0.number > own.number && isLongDue($0) }.map { $0.number - own.number }.max()
    }

    /// A lag that begins just before the turn is too short for `blocks`, but with Savanna it costs the whole turn: the
    /// finalizers do not vote for a branch that leaves out two blocks for which they have voted. The turn's first block
    /// shows it, because a peer then has an older block that is higher.
    /// - Parameter own: a block that the local nodeos has just made.
    /// - Returns: how many blocks its branch has left out, at least.
    package static func blocksLeftOut(by own: ChainHead, peers: some Sequence<ChainHead>) -> UInt32? {
        peers.filter { $0.number > own.number && $0.slot < own.slot }.map { $0.number - own.number + 1 }.max()
    }
}

extension NodeosGuard {
    /// The local nodeos's head, unless the group could not build on it.
    func chainHead(_ facts: Facts) -> ChainHead? {
        guard status.condition == .well, let head = status.head, let slot = status.headTime, !isOrphaned(facts)
        else { return nil }
        // A nodeos that is busy producing may report its head late.
        if status.production == .resumed, let own = facts.state.head?.block, own.number > head.blockNumber {
            return ChainHead(number: own.number, slot: own.slot)
        }
        return ChainHead(number: head.blockNumber, slot: slot)
    }

    /// The other peers' heads that show how far the chain has come.
    ///
    /// The east is cut off after block 13, and produces up to 113. The west continues from 13. The first nodeos of the east
    /// that is restored follows the west at block 60, and lacks nothing, although the second one is still at 113.
    func headsOfPeers(_ facts: Facts) -> [ChainHead] {
        peers.values.filter { $0.nodeos.map { !endsInOrphanedBlocks($0, facts) } ?? true }.compactMap(\.chain?.head)
    }

    /// In a standby region the log does not show whether a nodeos is behind.
    package func lagOnStandby(_ facts: Facts) -> UInt32? {
        guard let own = chainHead(facts), let clock = BlockTimestamp(containingUnixMilliseconds: facts.wallClock)
        else { return nil }
        return HeadLag.blocks(own: own, peers: headsOfPeers(facts), clock: clock)
    }

    /// See `HeadLag`. Where the group makes all blocks, the log shows whether a nodeos is behind.
    package func lag(_ facts: Facts) -> UInt32? {
        guard producers != .all, facts.state.region.activity == .active, let own = chainHead(facts),
            let clock = BlockTimestamp(containingUnixMilliseconds: facts.wallClock)
        else { return nil }
        let able = facts.replica.peersWithHealthyNodeos.subtracting(facts.state.maintenance.keys)
        let heads = able.compactMap { peers[$0]?.chain?.head }
        if let missing = HeadLag.blocks(own: own, peers: heads, clock: clock, isTurnNear: isHeadUrgent(facts)) {
            return missing
        }
        // Before Savanna the longer branch wins, and that is soon the group's.
        guard let lastVote = facts.latestVotes.ofOthers else { return nil }
        if isHeadUrgent(facts),
            let missing = HeadLag.blocksMissed(
                by: own, peers: heads, wallClock: facts.wallClock, voteAge: facts.now - lastVote)
        {
            return missing
        }
        let isProducing = status.production == .resumed && own.slot == facts.state.head?.block.slot
        return isProducing ? HeadLag.blocksLeftOut(by: own, peers: heads) : nil
    }

    /// The leader needs this peer's head at once, not with the next second's report: its turn is about to begin.
    func isHeadUrgent(_ facts: Facts) -> Bool {
        isScheduled == true && !isBetweenTurns(facts) && status.hasHead(ofOtherThan: producers)
    }
}
