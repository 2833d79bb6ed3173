// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import DequeModule
import Raft
import Vocabulary

/// The latest events of this process, so that a reader of the stream can catch up after it reconnects. `Timeline` is the record.
struct EventLog {
    static let kept = EventsDocument.kept

    private typealias Item = (number: UInt64, event: EventDocument)

    /// Identifies this run of the process. Event numbers are valid only within one run.
    private let session: String
    private var last: UInt64 = 0
    private let region: String
    private let peer: Int
    private var commits = Deque<Item>()
    private var others = Deque<Item>()
    /// The number of the newest evicted event.
    private var dropped: UInt64 = 0

    init(session: UInt64, region: String, peer: PeerID) {
        self.session = String(session, radix: 36)
        self.region = region
        self.peer = peer.value
    }

    private func id(_ number: UInt64) -> String { "\(session)-\(number)" }

    mutating func add(
        _ type: EventType, _ message: String, _ details: [String: JSONValue], at: Int64
    ) -> EventDocument {
        last += 1
        let event = document(type, message, details, at: at)
        let isBlock = type == .commit && details["block_id"] != nil
        if isBlock { commits.append((last, event)) } else { others.append((last, event)) }
        let evicted =
            commits.count > Self.kept ? commits.popFirst() : others.count > Self.kept ? others.popFirst() : nil
        dropped = max(dropped, evicted?.number ?? 0)
        return event
    }

    /// Makes an event with the newest id. `at` is in milliseconds since 1970.
    func document(_ type: EventType, _ message: String, _ details: [String: JSONValue], at: Int64) -> EventDocument {
        EventDocument(
            id: lastID, at: UTCInstant(unixMilliseconds: at), type: type, region: region, peer: peer,
            message: message, details: details)
    }

    /// The events after the one with this `id`.
    /// - Returns: the events, and whether some were evicted or belong to an earlier run.
    func since(_ id: String) -> (events: [EventDocument], someAreMissing: Bool) {
        let halves = id.split(separator: "-", omittingEmptySubsequences: false)
        let number = halves.count == 2 && halves[0] == session ? UInt64(halves[1]) : nil
        let start = number.map { min($0, last) } ?? 0
        let newer = (commits + others).filter { $0.number > start }.sorted { $0.number < $1.number }
        return (newer.map(\.event), number == nil || start < dropped)
    }

    var all: (events: [EventDocument], someAreMissing: Bool) { since(id(0)) }

    /// The id of the newest event.
    var lastID: String { id(last) }
}
