// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOConcurrencyHelpers
import POSIX
import Raft
import ReplicatedState

/// The thread that owns the store. Writes that arrive during one sync share the next one, and reads run after them.
/// A write waits for at most one read, however many are queued.
/// Progress is reported through `deliver`, on this thread.
///
/// Every read is answered once, and sees all earlier writes. While the disk is full, reads fail with `full` and writes
/// are kept; they are few, because the core does not lead meanwhile. After the thread has ended, reads fail on the
/// caller's own thread, and writes are dropped.
public final class StoreThread: Sendable {
    /// Answers one read, given the store or the reason why it is unavailable. Returns an error if the read itself
    /// failed, which ends the thread.
    private typealias Read = @Sendable (Result<Store, StoreError>) -> StoreError?

    public enum Report: Sendable {
        /// The core's writes up to this sequence number are durable.
        case persisted(through: UInt64)
        /// The disk is full. The thread repeats the writes until there is room.
        case full(StoreError)
        case roomAgain
        /// The last report: a write failed, a read found damaged data, or the disk was still full when the thread was
        /// stopped. Writes that were not reported as persisted may be lost.
        case failed(StoreError)
    }

    /// How long the transactions took, including their syncs.
    public struct Timings: Sendable {
        public var syncs: UInt64 = 0
        public var total: Duration = .zero
        public var longest: Duration = .zero
        public var recent: RecentWrites = RecentWrites()
    }

    private struct Shared {
        var writes: [StoreWrite] = []
        var reads: [Read] = []
        var isStopping = false
        /// Set when the thread accepts no more work.
        var end: StoreError?
        var timings = Timings()
    }

    private let box = NIOLockedValueBox(Shared())
    private let isAwake = ConditionLock(value: false)
    private let hasEnded = ConditionLock(value: false)
    private let deliver: @Sendable (Report) -> Void
    private let measuresDisk: Bool

    /// After this time without work, the thread makes a checkpoint if one is due. By then the block that was just
    /// committed has been sent on, and the checkpoint takes no CPU from that.
    private static let idleSeconds = 0.06

    private static let retryInterval: Duration = .milliseconds(250)

    /// - Parameter measuresDisk: an idle store makes test writes, which keep `Timings.recent` current.
    public init(store: sending Store, measuresDisk: Bool = false, deliver: @escaping @Sendable (Report) -> Void) {
        self.measuresDisk = measuresDisk
        self.deliver = deliver
        var store: Store? = store
        do {
            try startThread { self.run(&store) }
        } catch {
            impossible("no thread for the store: \(error)")
        }
    }

    /// `ps -L` shows this name.
    private static func nameThread(_ name: String) {
        let file = open("/proc/thread-self/comm", O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { return }
        _ = Glibc.write(file, name, name.utf8.count)
        close(file)
    }

    public func write(_ writes: [StoreWrite]) {
        box.withLockedValue { if $0.end == nil { $0.writes += writes } }
        wake()
    }

    /// Consecutive entries, as `Store.entries(from:through:bytes:)` reads them.
    public func entries(
        from first: LogIndex, through last: LogIndex, bytes: Int = .max,
        _ reply: @escaping @Sendable (Result<[Entry], StoreError>) -> Void
    ) {
        read(reply) { (store) throws(StoreError) in try store.entries(from: first, through: last, bytes: bytes) }
    }

    /// One page of a range, as `Store.page(of:_:isNewestFirst:)` reads it.
    public func page(
        of range: ClosedRange<LogIndex>, _ detail: EntryDetail, isNewestFirst: Bool,
        _ reply: @escaping @Sendable (Result<[EntryOutline], StoreError>) -> Void
    ) {
        read(reply) { (store) throws(StoreError) in try store.page(of: range, detail, isNewestFirst: isNewestFirst) }
    }

    /// Replies when all earlier writes are durable.
    public func flush(_ reply: @escaping @Sendable (Result<Void, StoreError>) -> Void) {
        read(reply) { (_) throws(StoreError) in }
    }

    private func read<Found>(
        _ reply: @escaping @Sendable (Result<Found, StoreError>) -> Void,
        _ body: @escaping @Sendable (Store) throws(StoreError) -> Found
    ) {
        let read: Read = { store in
            let found = Result { () throws(StoreError) in try body(try store.get()) }
            reply(found)
            guard case .success = store, case .failure(let error) = found else { return nil }
            return error
        }
        let end = box.withLockedValue { shared in
            if shared.end == nil { shared.reads.append(read) }
            return shared.end
        }
        if let end { _ = read(.failure(end)) } else { wake() }
    }

    public var timings: Timings { box.withLockedValue { $0.timings } }

    /// Finishes all work and closes the store. Waits for that, but no longer than `seconds`.
    public func stop(withinSeconds seconds: Double) {
        box.withLockedValue { $0.isStopping = true }
        wake()
        if hasEnded.lock(whenValue: true, timeoutSeconds: seconds) { hasEnded.unlock() }
    }

    private func wake() {
        isAwake.lock()
        isAwake.unlock(withValue: true)
    }

    // MARK: - The thread

    private struct Backlog {
        var writes: [StoreWrite] = []
        var reads: ArraySlice<Read> = []
        /// Set if the disk was full at the last attempt.
        var full: StoreError?
        var retryAt = SuspendingClock.now
        /// Set after a test write that found the disk full.
        var nextTestWrite: SuspendingClock.Instant = .now
    }

    private func run(_ store: inout Store?) {
        Self.nameThread("store")
        var backlog = Backlog()
        do {
            if let store { try serve(store, &backlog) }
        } catch {
            let left = box.withLockedValue { shared in
                shared.end = error
                defer { (shared.writes, shared.reads) = ([], []) }
                return shared.reads
            }
            for read in backlog.reads + left { _ = read(.failure(error)) }
            deliver(.failed(error))
        }
        // The caller of `stop` may open the data again.
        store = nil
        hasEnded.lock()
        hasEnded.unlock(withValue: true)
    }

    private func serve(_ store: Store, _ backlog: inout Backlog) throws(StoreError) {
        while try takeWork(store, &backlog) {
            try write(&backlog, to: store)
            while let read = backlog.reads.popFirst() {
                if let error = read(backlog.full.map { .failure($0) } ?? .success(store)) { throw error }
                if backlog.reads.isEmpty { break }
                backlog.writes += box.withLockedValue { shared in
                    defer { shared.writes = [] }
                    return shared.writes
                }
                try write(&backlog, to: store)
            }
        }
        backlog.retryAt = .now
        try write(&backlog, to: store)
        if let full = backlog.full { throw full }
    }

    /// Waits for work, or until the next attempt on a full disk is due. Returns false if the thread is to end.
    private func takeWork(_ store: Store, _ backlog: inout Backlog) throws(StoreError) -> Bool {
        while true {
            let (writes, reads, isAtEnd) = box.withLockedValue { shared in
                defer { (shared.writes, shared.reads) = ([], []) }
                let isAtEnd = shared.writes.isEmpty && shared.reads.isEmpty && shared.isStopping
                if isAtEnd { shared.end = .failed(operation: "using the store", reason: "it is closed") }
                return (shared.writes, shared.reads, isAtEnd)
            }
            if isAtEnd { return false }
            backlog.writes += writes
            backlog.reads = reads[...]
            if !writes.isEmpty || !reads.isEmpty { return true }
            if backlog.full != nil {
                let wait = max(.zero, backlog.retryAt - .now)
                guard isAwake.lock(whenValue: true, timeoutSeconds: wait.inMilliseconds / 1000) else { return true }
            } else if store.isTidy, measuresDisk {
                let delay: Duration = max(timings.recent.delayOfTestWrite(at: .now), backlog.nextTestWrite - .now)
                guard isAwake.lock(whenValue: true, timeoutSeconds: delay.inMilliseconds / 1000) else {
                    try testWrite(to: store, &backlog)
                    continue
                }
            } else if store.isTidy {
                isAwake.lock(whenValue: true)
            } else if !isAwake.lock(whenValue: true, timeoutSeconds: Self.idleSeconds) {
                try store.tidy()
                continue
            }
            isAwake.unlock(withValue: false)
        }
    }

    /// A full disk is reported only when it holds up a real write.
    private func testWrite(to store: Store, _ backlog: inout Backlog) throws(StoreError) {
        let start: SuspendingClock.Instant = .now
        do {
            try store.testWrite()
        } catch {
            guard case .full = error else { throw error }
            backlog.nextTestWrite = .now + RecentWrites.testInterval
            return
        }
        let end: SuspendingClock.Instant = .now
        box.withLockedValue { $0.timings.recent.add(end - start, endedAt: end) }
    }

    private func write(_ backlog: inout Backlog, to store: Store) throws(StoreError) {
        let start = SuspendingClock.now
        guard !backlog.writes.isEmpty, start >= backlog.retryAt else { return }
        do {
            try store.write(backlog.writes)
        } catch {
            guard case .full = error else { throw error }
            if backlog.full == nil { deliver(.full(error)) }
            backlog.full = error
            backlog.retryAt = .now + Self.retryInterval
            return
        }
        let took = start.duration(to: .now)
        box.withLockedValue {
            $0.timings.syncs += 1
            $0.timings.total += took
            $0.timings.longest = max($0.timings.longest, took)
            $0.timings.recent.add(took, endedAt: start + took)
        }
        if backlog.full != nil { deliver(.roomAgain) }
        backlog.full = nil
        var last: UInt64?
        for case .persist(let persist) in backlog.writes { last = persist.sequence }
        backlog.writes = []
        if let last { deliver(.persisted(through: last)) }
    }
}
