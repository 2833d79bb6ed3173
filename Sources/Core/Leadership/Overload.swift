// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

/// Decides whether a slow nodeos is slow for a reason that its successor would have, too.
///
/// Say a burst of transactions makes whichever nodeos produces 0.4 s late. Peer 1 hands over to peer 2, which drops the block
/// that was about to come. Peer 2 is late in the same way, and so is peer 3. Each hand-over costs a block and gains nothing. So
/// once the slowness looks common, the leader gives its nodeos `patience` to recover. A real hang then costs that much more.
struct Overload: Sendable {
    /// Longer than a peer needs to report that its nodeos does not answer either.
    static let patience = Duration.seconds(2)
    /// One hand-over may be due to a fault of one machine. So many in so short a time are not.
    static let burst = (handOvers: 2, within: Duration.seconds(10))
    /// Nor are so many, however far apart, if the group has made no whole turn between them.
    static let mostHandOvers = 3

    /// The terms since the last whole turn that ended because their leader lost blocks.
    private var failedTerms: Set<Term> = []
    /// Since when nodeos has been failing beside a healthy peer, while slowness looks common.
    private var worse = HeldSince()
    private var isCommon = false

    /// Call this before each decision.
    mutating func observe(_ nodeos: Diagnosis, _ replica: Replica, wallClock: Int64, at now: Instant) {
        let term = replica.raft.term
        // A peer's record names only its last failure, and only until its next block.
        let reported = replica.leadingRecords.values.compactMap(\.failedInTerm)
        if let own = nodeos.failedInTerm { failedTerms.insert(own) }
        failedTerms.formUnion(reported)
        if !failedTerms.isEmpty {
            failedTerms = Set(failedTerms.filter { $0 >= nodeos.termOfLastWholeTurn }.sorted().suffix(History.kept))
        }
        isCommon =
            !nodeos.hasEnded
            && (doSuccessorsStallToo(nodeos, replica) || haveHandOversFailed(nodeos, replica, wallClock: wallClock))
        // Between two turns, no block can show that empty slots are over.
        let isFailing = nodeos.fault != nil || nodeos.leavesSlotsEmpty && nodeos.isOwnSlot
        let isWorse = isCommon && isFailing && !replica.peersWithHealthyNodeos.isEmpty
        worse.observe(isWorse, in: term, at: now)
    }

    /// Whether a hand-over would only cost a further block.
    func excuses(_ nodeos: Diagnosis, at now: Instant) -> Bool {
        // A nodeos that has begun its turn on an old block does not recover from that.
        isCommon && !nodeos.isOnOldBranch && !worse.hasHeld(for: Self.patience, at: now)
    }

    private func doSuccessorsStallToo(_ nodeos: Diagnosis, _ replica: Replica) -> Bool {
        // A block can be overdue before the spares' own stalls have begun, or have been noticed.
        nodeos.haveAllStalledLately
            || nodeos.isStalling && replica.peersWithHealthyNodeos.isSubset(of: nodeos.peersThatStall)
    }

    private func haveHandOversFailed(_ nodeos: Diagnosis, _ replica: Replica, wallClock: Int64) -> Bool {
        let term = replica.raft.term
        // A nodeos that has made no block as the leader may be broken. One that lags is not slow at producing.
        guard !failedTerms.isEmpty, replica.state.head?.term == term else { return false }
        if case .lag = nodeos.fault { return false }
        let ended = failedTerms.filter { $0 < term }
        let recent = ended.count { failed in
            replica.state.history.end(ofTerm: failed).map { .milliseconds(wallClock - $0) < Self.burst.within } ?? false
        }
        return recent >= Self.burst.handOvers || ended.count >= Self.mostHandOvers
    }
}

extension History {
    /// When the next leader began, in milliseconds since 1970.
    fileprivate func end(ofTerm term: Term) -> Int64? {
        items.first { if case .leads = $0.event { $0.term > term } else { false } }?.at
    }

    /// Nil if the history does not go back so far.
    func lastTerm(ledBy peer: PeerID) -> Term? { items.last { $0.event == .leads(peer) }?.term }
}
