// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// How well a peer's nodeos would do as the producer, by that peer's report. Successors are ranked by it. The raw value is
/// sent in reports.
public enum NodeosFitness: UInt8, Comparable, Sendable {
    /// It does not answer, or its peer's file forbids production.
    case unusable
    /// It answers, but something is known to keep it from producing.
    case faulty
    /// It could make the next block, but is no healthy spare. For example, it gets no votes, or holds an uncommitted child
    /// of the group's head, which its peer would commit as the leader.
    case degraded
    /// It could take over at once.
    case healthy

    public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}

extension Replica {
    public func fitness(of peer: PeerID) -> NodeosFitness { nodeosFitness[peer] ?? .unusable }

    public var peersWithHealthyNodeos: Set<PeerID> {
        Set(nodeosFitness.lazy.filter { $0.value == .healthy }.map(\.key))
    }

    /// The best of these peers as the next leader. Only one that cannot lead at all is left out.
    public func bestSuccessor(among peers: Set<PeerID>? = nil, at now: Instant) -> PeerID? {
        let recent = raft.settings.heartbeatInterval * 3 + raft.electionTook
        /// The first one that differs decides, and higher is better.
        func merits(_ peer: PeerID, _ follower: Progress) -> [Int] {
            let record = leadingRecords[peer] ?? LeadingRecord()
            return [
                // A peer that hangs may keep its link.
                follower.hasAnswered(within: recent, at: now) ? 1 : 0,
                Int(fitness(of: peer).rawValue),
                record.makesNoBlocks ? 0 : 1,
                record.failsCheck ? 0 : 1,
                isInMaintenance(peer) ? 0 : 1,
                -Int(record.expectedLoss),
                // Of two that have failed alike, the earlier one comes first, so all peers get a try in turn.
                -Int(clamping: record.failedInTerm ?? 0),
                Int(clamping: follower.match),
                -peer.value,
            ]
        }
        return raft.progress.filter { peer, follower in
            follower.isLinked && follower.isVoter && raft.members.voters.contains(peer) && !groupMembers.isWitness(peer)
                && peers?.contains(peer) ?? true
        }.max { merits($0.key, $0.value).lexicographicallyPrecedes(merits($1.key, $1.value)) }?.key
    }
}
