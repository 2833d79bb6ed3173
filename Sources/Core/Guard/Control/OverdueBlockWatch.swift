// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Recognizes a hanging nodeos by the block that it does not make. Calls to it would take seconds to time out.
public struct OverdueBlockWatch: Sendable {
    /// By how much a block may be later than its slot. The successor needs the rest of the slot to make the next block.
    static let longestDelay = Duration.milliseconds(300)
    /// A nodeos that asked for a signature within this time is alive, even if the request was refused.
    static let longestSilence = Duration.milliseconds(BlockTimestamp.slotMilliseconds) + longestDelay
    /// The same while the block that was signed last has not arrived. That takes milliseconds, and not a slot.
    static let longestDelivery = Duration.milliseconds(400)
    /// These times hold for blocks up to a chain's default size. Larger ones take a healthy nodeos longer to read and to send, and a
    /// successor would first have to apply them. So the times grow with the largest block of the last `memory`.
    private static let usualBlockBytes: Int = 1 << 20
    private static let timePerFurtherByte: Duration = .nanoseconds(120)
    private static let memory: Duration = .seconds(5)

    private let producers: GuardedProducers
    private(set) var ready = HeldSince()
    private var lastRequest: (at: Instant, wasSigned: Bool)?
    private var allowance: (time: Duration, until: Instant)?

    public init(producers: GuardedProducers) { self.producers = producers }

    public mutating func sawSigningRequest(wasSigned: Bool, at now: Instant) { lastRequest = (now, wasSigned) }

    public mutating func sawCommittedBlock(bytes: Int, at now: Instant) {
        allow(Self.timePerFurtherByte * (bytes - Self.usualBlockBytes), at: now)
    }

    /// nodeos was given a transaction that may keep it from making a block for `time`, and may begin with it just before a block
    /// is due. A hand-over would gain nothing, because the transaction follows the leader. And anybody can send one.
    public mutating func sawLongCall(lasting time: Duration, at now: Instant) {
        allow(time - Self.longestDelay, at: now)
    }

    private mutating func allow(_ time: Duration, at now: Instant) {
        if time >= allowance(at: now) { allowance = (time, now + Self.memory) }
    }

    private func allowance(at now: Instant) -> Duration {
        allowance.flatMap { now < $0.until ? $0.time : nil } ?? .zero
    }

    var hasStarted: Bool { ready.isHeld }

    /// nodeos was resumed. It owes blocks from now on, even if it stops answering.
    public mutating func start(at now: Instant) { ready.observe(true, at: now) }

    /// nodeos may no longer produce.
    public mutating func stop() { ready.reset() }

    func nextSlot(after slot: BlockTimestamp, _ schedule: ProducerSchedule?) -> BlockTimestamp? {
        producers == .all
            ? BlockTimestamp(slot: slot.slot &+ 1) : schedule?.nextSlot(of: producers.contains, after: slot)
    }

    /// Whether so many of the slots that nodeos was ready for have passed since `last`. Unlike `isOverdue`, this also
    /// judges a nodeos that has taken over a turn or a chain which stood still.
    func hasLeftEmpty(
        slots: Int, after last: BlockTimestamp, schedule: ProducerSchedule?, at now: Instant, wallClock: Int64
    ) -> Bool {
        guard let readySince = ready.start,
            let first = BlockTimestamp(containingUnixMilliseconds: wallClock - Int64((now - readySince).inMilliseconds))
        else { return false }
        // The slot that had begun does not count.
        var slot = max(last, BlockTimestamp(slot: first.slot &+ 1))
        for _ in 0..<slots {
            guard let next = nextSlot(after: slot, schedule),
                Duration.milliseconds(wallClock - next.unixMilliseconds) > Self.longestDelay
            else { return false }
            slot = next
        }
        return true
    }

    /// - Parameters:
    ///   - head: the slot of the latest block of any producer.
    ///   - isSignatureOutstanding: the gate has signed a block that is not committed.
    ///   - wallClock: `now` in milliseconds since 1970.
    public func isOverdue(
        after head: BlockTimestamp, schedule: ProducerSchedule?, isSignatureOutstanding: Bool, at now: Instant,
        wallClock: Int64
    ) -> Bool {
        let owesSignedBlock = isSignatureOutstanding && lastRequest?.wasSigned == true
        let tolerated = (owesSignedBlock ? Self.longestDelivery : Self.longestSilence) + allowance(at: now)
        guard let readySince = ready.start, now - (lastRequest?.at ?? readySince) > tolerated else { return false }
        guard let due = nextSlot(after: head, schedule)?.unixMilliseconds else { return false }
        let delay = Duration.milliseconds(wallClock - due)
        // A slot that began before nodeos was ready says nothing about it. Otherwise leadership would keep moving while
        // the chain is halted.
        return delay > Self.longestDelay && now - readySince >= delay + .milliseconds(BlockTimestamp.slotMilliseconds)
    }
}
