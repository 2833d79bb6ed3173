// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import DequeModule
import Logging
import NIOConcurrencyHelpers
import NIOPosix
import Networking
import POSIX
import Vocabulary

/// This peer's durable record of what has happened.
///
/// It is not in the replicated log, because its most important events happen without a quorum or with a full disk. A thread of
/// its own writes the file, and requests are answered from a copy in memory, so no block waits for either. A peer runs on if
/// the file cannot be written.
final class Timeline: Sendable {
    /// In seconds. The events of a takeover share one sync, which comes after the syncs of its election.
    private static let writeDelay: Double = 0.25
    private static let retryDelay: Double = 1
    /// How long a peer that stops waits for the last write, in seconds.
    private static let closingTimeout: Double = 2

    private struct State {
        var rings: [TimelineFile.Ring: Deque<TimelineFile.Line>] = [:]
        var nextSequence: Int = 0
        /// The lines from this sequence number on are not on the disk.
        var firstUnwritten: Int = 0
        var isWriting: Bool = false
        var problem: String?

        mutating func keep(_ line: TimelineFile.Line) {
            rings[line.ring, default: []].append(line)
            if rings[line.ring, default: []].count > TimelineDocument.kept { rings[line.ring]?.removeFirst() }
            nextSequence = line.sequence + 1
        }

        func lines(from sequence: Int = 0) -> [TimelineFile.Line] {
            rings.values.flatMap { $0.reversed().prefix { $0.sequence >= sequence }.reversed() }
                .sorted { $0.sequence < $1.sequence }
        }
    }

    /// Nil if the file could not be read, because new lines would then overwrite the latest ones.
    private let file: TimelineFile?
    private let logger: Logger
    private let state: NIOLockedValueBox<State>
    private let thread: NIOThreadPool = NIOThreadPool(numberOfThreads: 1)
    private let isClosing: ConditionLock<Bool> = ConditionLock(value: false)

    /// Reads the file. The caller must hold the lock of the data directory.
    init(_ file: TimelineFile, logger: Logger) {
        var state: State = State()
        do {
            for line in try file.read() { state.keep(line) }
        } catch {
            state.problem = "cannot read \(file.path): \(error); correct its owner or delete it, and restart the peer"
        }
        if let problem = state.problem { logger.warning("the timeline is not stored: \(problem)") }
        state.firstUnwritten = state.nextSequence
        self.file = state.problem == nil ? file : nil
        self.state = NIOLockedValueBox(state)
        self.logger = logger
        thread.start()
        thread.submit { _ in giveUpRaisedPriority() }
    }

    deinit { thread.shutdownGracefully { _ in } }

    // MARK: - Recording

    /// Never waits for the disk.
    func record(_ event: EventDocument) {
        guard let ring = event.ring else { return }
        let json: [UInt8] = event.json(within: ring.maxEventBytes)
        let startsWriting: Bool = state.withLockedValue { state in
            let number: Int = state.rings[ring]?.last.map { $0.number + 1 } ?? 0
            state.keep(TimelineFile.Line(ring: ring, sequence: state.nextSequence, number: number, event: json))
            defer { state.isWriting = true }
            return !state.isWriting
        }
        if startsWriting, let file { thread.submit { _ in self.writeUntilDone(to: file) } }
    }

    /// Writes what is left without a delay, and waits for that.
    func close() {
        isClosing.lock()
        isClosing.unlock(withValue: true)
        let isDone: ConditionLock<Bool> = ConditionLock(value: false)
        thread.submit { _ in
            isDone.lock()
            isDone.unlock(withValue: true)
        }
        if isDone.lock(whenValue: true, timeoutSeconds: Self.closingTimeout) { isDone.unlock() }
    }

    private func writeUntilDone(to file: TimelineFile) {
        var delay: Double = Self.writeDelay
        while true {
            let isLastAttempt: Bool = isClosing.lock(whenValue: true, timeoutSeconds: delay)
            if isLastAttempt { isClosing.unlock() }
            let isWritten: Bool = writeNewLines(to: file)
            let continues: Bool = state.withLockedValue { state in
                state.isWriting = state.firstUnwritten < state.nextSequence && (isWritten || !isLastAttempt)
                return state.isWriting
            }
            guard continues else { return }
            delay = isWritten ? Self.writeDelay : Self.retryDelay
        }
    }

    private func writeNewLines(to file: TimelineFile) -> Bool {
        let (lines, end): ([TimelineFile.Line], Int) = state.withLockedValue {
            ($0.lines(from: $0.firstUnwritten), $0.nextSequence)
        }
        var problem: String?
        do {
            try file.write(lines) { state.withLockedValue { $0.lines() } }
        } catch {
            problem = "cannot write \(file.path): \(error); check the disk and the directory's permissions"
        }
        let former: String? = state.withLockedValue { state in
            if problem == nil { state.firstUnwritten = end }
            defer { state.problem = problem }
            return state.problem
        }
        if let problem, former == nil { logger.warning("the timeline is not stored: \(problem)") }
        if problem == nil, former != nil { logger.notice("the timeline is stored again") }
        return problem == nil
    }

    // MARK: - Reading

    /// Oldest first. It decodes each of them, so call it only while the peer starts.
    func mainEvents() -> [EventDocument] {
        state.withLockedValue { $0.rings[.main] ?? [] }.compactMap { try? EventDocument(json: $0.event) }
    }

    /// A `TimelineDocument`. Encoding thousands of events anew would hold up the event loop.
    func json() -> [UInt8] {
        let state: State = state.withLockedValue { $0 }
        let oldest: [UTCInstant] = state.rings.values.compactMap(\.first).filter { $0.number > 0 }
            .compactMap { try? EventDocument(json: $0.event).at }
        return TimelineDocument(completeSince: oldest.max(), problem: state.problem, events: [])
            .json(withEvents: state.lines().map(\.event))
    }
}

extension EventDocument {
    /// Nil for an event that the timeline leaves out.
    fileprivate var ring: TimelineFile.Ring? {
        switch type {
        case .finding, .departure, .process, .repair, .disk, .gap: .main
        // Every peer records these as `finding` and `departure`.
        case .check, .failover: nil
        // `repair` has this result.
        case .nodeos where details["reinit"] == "restored": nil
        case .commit where details["block_id"] != nil: nil
        case .turn where details["cause"] == .null: nil
        default: .detail
        }
    }

    /// Cuts the longest texts until the JSON fits. As a last resort it drops the details.
    fileprivate func json(within limit: Int) -> [UInt8] {
        var event: EventDocument = self
        var json: [UInt8] = event.json()
        for longest in [800, 400, 200, 100] where json.count > limit {
            event.message = message.utf8.count > longest ? message.cut(toBytes: longest) + "..." : message
            event.details = details.mapValues {
                if case .string(let text) = $0 { .string(text.cut(toBytes: longest)) } else { $0 }
            }
            json = event.json()
        }
        guard json.count > limit else { return json }
        event.details = [:]
        return event.json()
    }
}
