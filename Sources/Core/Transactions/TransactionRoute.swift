// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Which region gets a client's transaction, so that the client can keep its address through a switch.
public enum TransactionRoute: Hashable, Sendable {
    case here
    case region(String)
    /// A region is about to become active, or may just have. Ask again soon.
    case wait
    /// Nothing is sent, for this reason.
    case nowhere(String)

    /// The last report of another region that answers this peer, or did so lately that its silence may be a late poll.
    public struct Neighbour: Sendable {
        let name: String
        /// Grows with each activation; nil unless the region is active.
        let activation: UInt64?
        /// When the report was asked for.
        let at: Instant
        let isAnswering: Bool

        public init(_ name: String, activation: UInt64?, at: Instant, isAnswering: Bool = true) {
            (self.name, self.activation, self.at, self.isAnswering) = (name, activation, at, isAnswering)
        }
    }

    public struct Facts: Sendable {
        /// This region is active, or knows no other.
        public var isServing = true
        /// The activation with which this region last was active.
        public var activation: UInt64 = 0
        public var isSwitching = false
        /// No earlier than the end of the last switch. A report from before it may still call the new region standby.
        public var switchEndedAt: Instant?
        public var neighbours: [Neighbour] = []

        public init() {}
    }

    /// Two switches in a row, as in a drill, can pass a transaction on twice. Further hops would be a loop.
    public static let mostHops = 3

    /// - Parameters:
    ///   - arrival: of the transaction at this peer.
    ///   - hops: how many regions have passed it on.
    public init(_ facts: Facts, arrival: Instant, hops: Int) {
        // A region that was activated before this one has been superseded, and its blocks would be orphaned.
        let active = facts.neighbours.filter { $0.activation.map { $0 > facts.activation } ?? false }
        if facts.isServing {
            self = .here
        } else if let newest = active.max(by: { $0.activation ?? 0 < $1.activation ?? 0 }) {
            let route: Self = newest.isAnswering ? .region(newest.name) : .wait
            self = hops < Self.mostHops ? route : .nowhere("the regions disagree about which one is active")
        } else if facts.isSwitching
            || facts.neighbours.contains(where: {
                $0.at < max(arrival, facts.switchEndedAt ?? arrival) || !$0.isAnswering
            })
        {
            self = .wait
        } else {
            self = .nowhere("this region is standby, and no active one answers")
        }
    }
}
