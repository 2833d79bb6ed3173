// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Queue

/// The events of a session, in order.
public enum AMQPEvent: Hashable, Sendable {
    /// The broker delivers the queue's messages to this session only. Comes at most once, before any delivery.
    case opened
    /// Precedes `opened` in a session with the purpose `count`.
    case counted(QueueCount)
    case delivered(OrderedQueue.Delivery)
    /// The queues of replies that will not arrive, one element for each reply.
    case repliesLost([String], why: String)
    /// The last event, exactly once. The broker puts unacknowledged messages back at their places in the queue.
    case closed(AMQPCloseReason)
}

/// Why a session ended, and what an operator can do.
public enum AMQPCloseReason: Error, Hashable, Sendable, CustomStringConvertible {
    /// `close()` was called.
    case asked
    /// The session could not be opened, for another reason than the following.
    case cannotConnect(String)
    /// The session could not be opened: the queue does not exist.
    case queueMissing(String)
    /// The session could not be opened: another consumer has the queue.
    case queueBusy(String)
    /// The session could not be opened: the queue gives all messages to one of its consumers
    /// (`x-single-active-consumer`), which may then not be exclusive. It opens if `AMQPSettings.isExclusive` is false.
    case singleActive(String)
    /// The session was open and ended unexpectedly. The broker may or may not have received what was written last.
    case lost(String)

    public var description: String {
        switch self {
        case .asked: "closed as asked"
        case .cannotConnect(let text), .queueMissing(let text), .queueBusy(let text), .singleActive(let text),
            .lost(let text):
            text
        }
    }
}
