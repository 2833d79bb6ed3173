// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// An event at one peer, as the `events` stream and the `on_change` hook receive it.
public struct EventDocument: Document {
    public var schemaVersion = SchemaVersion.current
    /// Identifies the process and increases with each event. Clients send it as `Last-Event-ID`.
    public var id: String
    /// By this peer's clock.
    public var at: UTCInstant
    public var type: EventType
    public var region: String
    /// The peer that reports the event.
    public var peer: Int
    /// What happened, in a sentence.
    public var message: String
    /// Values for scripts, such as `term`, `leader_id`, `index`, `block_num` or `epoch`.
    public var details: [String: JSONValue]

    public init(
        id: String, at: UTCInstant, type: EventType, region: String, peer: Int, message: String,
        details: [String: JSONValue]
    ) {
        self.id = id
        self.at = at
        self.type = type
        self.region = region
        self.peer = peer
        self.message = message
        self.details = details
    }
}

/// The answer of `events?once=true`: the buffered events, instead of a stream.
public struct EventsDocument: Document {
    /// A peer keeps this many commits of blocks, and as many other events, so that the commits do not evict rare events.
    public static let kept = 1024

    public var schemaVersion = SchemaVersion.current
    /// The id of the newest event, to be sent with the next request.
    public var lastID: String
    /// True if some earlier events have been dropped.
    public var missed: Bool
    public var events: [EventDocument]

    public init(lastID: String, missed: Bool, events: [EventDocument]) {
        self.lastID = lastID
        self.missed = missed
        self.events = events
    }
}

public struct EventType: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// This peer gained or lost leadership, or learned of another leader.
    public static let role: Self = "role"
    /// This peer holds the lease of a new term.
    public static let lease: Self = "lease"
    /// A block was committed and applied here.
    public static let commit: Self = "commit"
    /// The region's state changed.
    public static let region: Self = "region"
    public static let maintenance: Self = "maintenance"
    /// A hand-over was asked for, or has ended.
    public static let transfer: Self = "transfer"
    /// A link to another peer came up or went down.
    public static let peer: Self = "peer"
    /// A peer joined the group, got its vote, or was removed.
    public static let member: Self = "member"
    /// The shared configuration has changed.
    public static let configuration: Self = "configuration"
    /// The local nodeos.
    public static let nodeos: Self = "nodeos"
    /// A root cause has begun or ended. One peer sends it for the whole group.
    public static let check: Self = "check"
    /// One of the producer's turns is over. One peer sends it for the whole group.
    public static let turn: Self = "turn"
    /// Leadership has changed because of a fault. One peer sends it for the whole group.
    public static let failover: Self = "failover"
    /// Events were dropped between the last one that the client received and the next.
    public static let missed: Self = "missed"

    public static let known: [Self] = [
        .role, .lease, .commit, .region, .maintenance, .transfer, .peer, .member, .configuration, .nodeos, .check,
        .turn, .failover, .missed,
    ]
}
