// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Finds out whether the broker's cluster still counts an idle session as the queue's consumer. A value without clock or I/O.
///
/// A node that is cut off from its cluster keeps its connections and their heartbeats, while the others drop its consumer and
/// continue to accept messages. It may report any count, so the other listed nodes are asked. One of those may be the node that
/// is cut off, so a single answer proves little.
package struct ConsumerWatch {
    package enum Verdict: Hashable, Sendable {
        case stay
        /// The cluster does not count the consumer, as this node says.
        case move(to: Int)
        /// Several other nodes are listed, and none answers. The session's node may be in the minority, with this peer.
        case unconfirmed
    }

    /// The time without a delivery before a round of questions, and between two rounds. The broker logs each connection.
    package static let interval = Duration.seconds(10)

    /// The other nodes, by their distance from the session's one in the list. Each round begins with another one.
    private var nodes: [Int]
    /// Those of this round, in the order of `nodes`.
    private var answers: [QueueCount?] = []
    private var isAsking = false
    private var quietSince: Instant
    package private(set) var verdict = Verdict.stay

    package init(listedNodes: Int, at now: Instant) { (nodes, quietSince) = (Array(1..<listedNodes), now) }

    /// When `question` is next due.
    package var nextWake: Instant? { nodes.isEmpty || isAsking ? nil : quietSince + Self.interval }

    /// A delivery proves that the queue counts the consumer.
    package mutating func delivered(at now: Instant) { endRound(.stay, at: now) }

    /// The node to ask now, if any.
    package mutating func question(at now: Instant) -> Int? {
        guard let nextWake, nextWake <= now else { return nil }
        isAsking = true
        return nodes[answers.count]
    }

    /// - Parameter count: nil if the node could not be asked.
    package mutating func answered(_ count: QueueCount?, at now: Instant) {
        guard exchange(&isAsking, with: false) else { return }
        answers.append(count)
        let denials = zip(nodes, answers).filter { $1?.consumers == 0 }
        let confirmations = answers.count { $0 != nil } - denials.count
        guard answers.count == nodes.count || denials.isEmpty && confirmations > 0 else { return }
        nodes.append(nodes.removeFirst())
        // A node that cannot reach the queue reports neither consumers nor messages.
        let witness = denials.first { $1?.messages != 0 } ?? (denials.count > 1 ? denials.first : nil)
        if let witness, denials.count > confirmations { return endRound(.move(to: witness.0), at: now) }
        endRound(nodes.count > 1 && answers.allSatisfy { $0 == nil } ? .unconfirmed : .stay, at: now)
    }

    private mutating func endRound(_ verdict: Verdict, at now: Instant) {
        (self.verdict, answers, isAsking, quietSince) = (verdict, [], false, now)
    }
}

/// What a node of the broker reports of the queue.
public struct QueueCount: Hashable, Sendable {
    public var consumers: Int
    /// Those that wait for a consumer.
    public var messages: Int

    public init(consumers: Int, messages: Int) { (self.consumers, self.messages) = (consumers, messages) }
}
