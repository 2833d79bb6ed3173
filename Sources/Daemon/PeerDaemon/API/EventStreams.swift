// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import NIOHTTP1
import Raft
import Vocabulary

/// Publishes events to the readers of `/v1/prodha/events` (server-sent events), to the `on_change` command and to the timeline.
final class EventStreams {
    /// Limit for concurrent readers.
    static let most = 64
    /// The interval of keep-alive comments, by which both sides notice a dead connection.
    static let heartbeat = TimeAmount.seconds(15)

    private let eventLoop: any EventLoop
    private let hook: ChangeHook?
    let timeline: Timeline?
    /// The main events of the timeline before this run, from which the parts of the peer restore what they knew.
    private(set) var earlier: [EventDocument]
    private(set) var log: EventLog
    private var readers: [(writer: StreamWriter, types: Set<EventType>?)] = []

    init(
        eventLoop: any EventLoop, region: String, peer: PeerID, session: UInt64, hook: ChangeHook?,
        timeline: Timeline? = nil
    ) {
        self.timeline = timeline
        earlier = timeline?.mainEvents() ?? []
        self.eventLoop = eventLoop
        self.hook = hook
        log = EventLog(session: session, region: region, peer: peer)
    }

    func emit(_ type: EventType, _ message: String, _ details: [String: JSONValue] = [:]) {
        let event = log.add(type, message, details, at: Clock.unixMilliseconds())
        timeline?.record(event)
        if let hook, type != .commit, type != .peer { hook.enqueue(event) }
        guard !readers.isEmpty else { return }
        let frame = Self.frame(event)
        for reader in readers where reader.types?.contains(type) ?? true { reader.writer.send(frame) }
    }

    /// Adds an event to the timeline only.
    /// - Parameter time: when it happened, unless that is now.
    func record(_ announcement: Announcement, at time: UTCInstant? = nil) {
        let time: Int64 = time?.unixMilliseconds ?? Clock.unixMilliseconds()
        timeline?.record(log.document(announcement.type, announcement.text, announcement.details, at: time))
    }

    /// Frees `earlier`, once all parts have read it.
    func forgetEarlierRuns() { earlier = [] }

    /// - Parameters:
    ///   - lastID: the last event that the reader has, or nil to send only new events.
    ///   - types: nil for all.
    func response(after lastID: String?, types: Set<EventType>?) -> Response {
        guard readers.count < Self.most else {
            return .error(.overloaded, message: "\(Self.most) readers of events are there already")
        }
        let headers: [(String, String)] = [
            ("content-type", "text/event-stream"), ("cache-control", "no-store"), ("x-accel-buffering", "no"),
        ]
        return .stream(on: eventLoop, headers: .init(headers)) { [self] writer in
            // Others may have come since the check above.
            guard readers.count < Self.most else { return writer.close() }
            readers.append((writer, types))
            writer.closed.assumeIsolated().whenComplete { [weak self] _ in
                self?.readers.removeAll { $0.writer === writer }
            }
            keepAlive(writer)
            guard let lastID else {
                writer.send(": events from \(log.lastID) on\n\n")
                return
            }
            let (events, someAreMissing) = log.since(lastID)
            if someAreMissing { writer.send(Self.frame(missed(before: events.first))) }
            for event in events where types?.contains(event.type) ?? true { writer.send(Self.frame(event)) }
        }
    }

    private func missed(before next: EventDocument?) -> EventDocument {
        var event = log.document(
            .missed, "events before this one are no longer kept, or belong to an earlier run of this peer", [:],
            at: Clock.unixMilliseconds())
        if let next { event.id = next.id }
        return event
    }

    private static func frame(_ event: EventDocument) -> ByteBuffer {
        let json = String(decoding: event.json(), as: UTF8.self)
        return ByteBuffer(string: "id: \(event.id)\nevent: \(event.type.rawValue)\ndata: \(json)\n\n")
    }

    private func keepAlive(_ writer: StreamWriter) {
        let bound = NIOLoopBound(writer, eventLoop: eventLoop)
        let task = eventLoop.scheduleRepeatedTask(initialDelay: Self.heartbeat, delay: Self.heartbeat) { _ in
            bound.value.send(":\n\n")
        }
        writer.closed.whenComplete { _ in task.cancel() }
    }
}
