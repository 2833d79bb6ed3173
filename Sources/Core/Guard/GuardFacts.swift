// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

extension NodeosGuard {
    /// What others own and the guard decides on. Take it anew for each step and each question, and never keep it: the
    /// lease can end at any time.
    package struct Facts {
        /// A peer to which this one has a link.
        package struct Link {
            let peer: PeerID
            /// By how much its clock is ahead of this machine's; nil until that is measured.
            let clockOffset: Duration?
            let roundTrip: Duration

            package init(to peer: PeerID, clockOffset: Duration?, roundTrip: Duration = .zero) {
                (self.peer, self.clockOffset, self.roundTrip) = (peer, clockOffset, roundTrip)
            }
        }

        var replica: Replica
        /// The clock of leases.
        package internal(set) var now: Instant
        /// In milliseconds since 1970.
        package internal(set) var wallClock: Int64
        var links: [Link]
        var latestVotes: LatestVotes
        var groupObstacle: CanProduceReason?

        package init(
            _ replica: consuming Replica, links: [Link], latestVotes: LatestVotes, now: Instant, wallClock: Int64
        ) {
            (self.links, self.latestVotes, self.now, self.wallClock) = (links, latestVotes, now, wallClock)
            groupObstacle = replica.obstacle(at: now)
            replica.showAssumedHead()
            self.replica = replica
        }

        var state: GroupState { _read { yield replica.state } }
        var id: PeerID { replica.raft.id }
        var isLeader: Bool { replica.raft.role == .leader }
        var others: [PeerID] { replica.raft.members.others(than: id) }
        var quorum: Int { replica.raft.members.quorum }
        /// A new group waits for nodeos to report the chain's head.
        var needsChain: Bool { replica.need != nil }
        /// This peer's log has entries that are not committed yet.
        var isCommitting: Bool { replica.raft.commitIndex < replica.raft.lastIndex }
        /// This group makes the guarded blocks. One that has handed over does not: say east has, after block 13, and the switch
        /// stays open while west makes 14 to 47. If east's gates dropped those, a forced switch back would start at 13.
        var isActive: Bool { state.head != nil && state.region.activity == .active }
        package var followsOtherRegion: Bool { !isActive && !replica.regions.others.isEmpty }
    }
}
