// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// A quorum queue of RabbitMQ 4 silently discards a message that has returned to it more than 20 times, and each session that
/// ends returns all its messages. So the last deliveries are answered with *unknown* as soon as they arrive.
///
/// The message then takes its usual way, and gets its real result, too, if the broker keeps it for that long. AMQP does not tell
/// whether a queue has a limit, and an acknowledgement here would drop valid transactions from one that has none.
enum DeliveryLimit {
    /// The values of `x-delivery-count`. There are several, because a peer can die before it has replied. A higher one shows that
    /// the queue has another limit or none.
    static let lastReturns: ClosedRange<Int64> = 16...20

    /// For how long after such a delivery nodeos gets nothing. Say messages 1 to 1000 have returned 20 times, because nodeos is
    /// too busy for message 1. If it got that at once, the session would end again before message 1000 had arrived.
    static let executionDelay: Duration = .milliseconds(500)
}

extension OrderedQueue.Delivery {
    /// In a first delivery, the header is the sender's.
    var isNearDeliveryLimit: Bool { isRedelivered && DeliveryLimit.lastReturns.contains(returns) }
}
