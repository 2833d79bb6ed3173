// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Acknowledgements that wait until the broker has confirmed earlier publications. A broker that crashes may have
/// stored an acknowledgement but not the reply that was sent before it (RabbitMQ, "Consumer Acknowledgements and
/// Publisher Confirms"). Then the reply would be lost, and the message would not be delivered again.
///
/// If the broker refuses a reply, as for a full queue with `reject-publish`, or does not confirm it in time, as for a
/// queue without a majority of its nodes, the reply is given up. One client's queue must not stop the others.
///
/// Their number is limited by the prefetch: while acknowledgements wait, the broker delivers nothing more.
struct HeldAcknowledgements {
    /// Much longer than a working broker takes.
    static let confirmTimeout = TimeAmount.seconds(10)

    private struct Publication {
        var number: UInt64
        var queue: String
        var since: NIODeadline
    }

    /// The number of publications so far. They are numbered from 1.
    private(set) var published: UInt64 = 0
    /// Ordered by number.
    private var unconfirmed: [Publication] = []
    private var held: [(tag: UInt64, after: UInt64)] = []

    var isEmpty: Bool { held.isEmpty }

    mutating func notePublication(to queue: String, at now: NIODeadline) {
        published += 1
        unconfirmed.append(Publication(number: published, queue: queue, since: now))
    }

    /// The broker has stored this publication, or all up to it; or it has dropped or refused them.
    /// - Returns: their queues.
    @discardableResult
    mutating func settle(_ number: UInt64, isMultiple: Bool) -> [String] {
        take { isMultiple ? $0.number <= number : $0.number == number }
    }

    /// - Returns: the queues whose replies were not confirmed in time.
    mutating func giveUp(at now: NIODeadline) -> [String] {
        take { now - $0.since > Self.confirmTimeout }
    }

    private mutating func take(where matches: (Publication) -> Bool) -> [String] {
        defer { unconfirmed.removeAll(where: matches) }
        return unconfirmed.filter(matches).map(\.queue)
    }

    mutating func hold(_ tag: UInt64) { held.append((tag, published)) }

    /// Returns the acknowledgements that need not wait any more, in their order.
    mutating func release() -> [UInt64] {
        let first = unconfirmed.first?.number ?? .max
        let free = held.prefix { $0.after < first }.map(\.tag)
        held.removeFirst(free.count)
        return free
    }
}
