// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// What is proved about the local nodeos's ability to produce. In a test, nodeos tries to make a block, and the signature
/// gate refuses. Its request alone shows that `producer-name`, `signature-provider` and the secret are right, and that
/// none of nodeos's own limits stops it. A real block proves the same.
package struct ProductionTest {
    package enum Result: Hashable, Sendable {
        case passed
        case failed(ProductionFailure)
    }

    /// Why no test can be made.
    package enum Hindrance: Hashable, Sendable {
        /// If nodeos had the private key itself, such a link would publish a second block for the slot.
        case linksPastGate
        case linksUnknown
        case notScheduled
        /// The group is degraded or changing.
        case groupUnsettled
    }

    private struct Attempt {
        let producer: Name
        let slot: BlockTimestamp
        /// A later `resume` may have come after the producer's turn, or in a stall.
        let resumeDue: Instant
        /// nodeos's last irreversible block before the test.
        let irreversible: BlockID?
        var wasResumedInTime = false
        var result: Result?
    }

    static let validity = Duration.seconds(24 * 3600)
    /// A cause can end without a restart, like an irreversible block that was too old.
    static let retryInterval = Duration.seconds(60)
    /// A timer of nodeos can end the block between the two calls, so one miss proves nothing.
    private static let missesForFailure = 2

    /// What only the daemon knows. Nothing is tested before it has looked at nodeos's links.
    var outerHindrance: Hindrance? = .groupUnsettled
    /// Since when nothing has hindered a test, under one leader and in one state of the region.
    var calm = (held: HeldSince(), epoch: Epoch.unset)
    /// In milliseconds since 1970. They outlast a restart of nodeos, but not one of this process.
    package private(set) var lastPass: Int64?
    package private(set) var lastBlock: Int64?

    /// By producer, since nodeos started and the keys last changed.
    private var results: [Name: (result: Result, due: Instant)] = [:]
    private var misses: [Name: Int] = [:]
    private var authorities: [ScheduledProducer] = []
    private var attempt: Attempt?
    /// Each further test would make another rival block, so there is none until nodeos has restarted.
    private(set) var hasOwnKey = false
    /// An attempt has ended without a request. So nodeos may have signed by itself, also unseen, or may do so when a late `resume`
    /// arrives. Such a block outlasts a restart in nodeos's data. Only a request for a later block of the chain disproves that.
    private var isUnexplained: Bool
    var mark: TestMark
    /// A test would have begun if the mark had been stored.
    var awaitsMark: Bool = false

    init(isMarked: Bool = false) { (isUnexplained, mark) = (isMarked, .stored(isSet: isMarked)) }

    /// nodeos may have a block of the producer that has not passed the signature gate.
    var mayHaveRival: Bool { hasOwnKey || isUnexplained }

    var needsMark: Bool { awaitsMark || attempt != nil || mayHaveRival }

    /// - Parameter slot: nil if it is not known.
    func mayBeRival(in slot: BlockTimestamp?) -> Bool {
        mayHaveRival || couldAttemptMakeBlock(in: slot)
    }

    /// nodeos's last irreversible block, unless the running test may have made it so.
    ///
    /// Rule "running test": what becomes irreversible during a production test counts only after nodeos has sent the
    /// test's signing request. Say peer 2's nodeos has a private key of its own, and is resumed at block 100. It signs
    /// 101b and 102b without asking the gate, which makes 101b irreversible for a sole producer. If that counted as a
    /// proof, the gate would publish 101b beside the leader's 101a.
    func trusted(irreversible: BlockID?) -> BlockID? {
        couldAttemptMakeBlock(in: nil) ? attempt?.irreversible : irreversible
    }

    /// A test is running, and nodeos has not asked the gate for a signature yet.
    private func couldAttemptMakeBlock(in slot: BlockTimestamp?) -> Bool {
        guard let attempt, attempt.result == nil else { return false }
        return slot.map { $0 >= attempt.slot } ?? true
    }

    /// Nil while one of these producers is untested. A failure also stands after its producer has left the schedule.
    func result(for producers: [Name]) -> Result? {
        guard !hasOwnKey else { return .failed(.ownKey) }
        let failures = results.filter {
            $0.value.result != .passed && (producers.isEmpty || producers.contains($0.key))
        }
        if let first = failures.min(by: { $0.value.due < $1.value.due }) { return first.value.result }
        return !producers.isEmpty && producers.allSatisfy { results[$0] != nil } ? .passed : nil
    }

    func isDue(for producer: Name, at now: Instant) -> Bool {
        attempt == nil && !hasOwnKey && results[producer].map { $0.due <= now } ?? true
    }

    // MARK: - One attempt

    mutating func begin(
        for producer: Name, in slot: BlockTimestamp, resumeDue: Instant, above irreversible: BlockID? = nil
    ) {
        attempt = Attempt(producer: producer, slot: slot, resumeDue: resumeDue, irreversible: irreversible)
        awaitsMark = false
    }

    mutating func nodeosWasResumed(at now: Instant) {
        if let due = attempt?.resumeDue, now <= due { attempt?.wasResumedInTime = true }
    }

    mutating func saw(_ request: SigningRequest, _ response: SigningResponse) {
        guard attempt?.result != .passed else { return }
        switch response {
        case .refused(.mayNotProduce(.productionTest)): attempt?.result = .passed
        case .refused(.abandoned): attempt?.result = .failed(.abandoned(request.key))
        case .wrongKey: attempt?.result = .failed(.unknownKey(request.key))
        case .signed, .repeated, .refused, .signerFailed: break
        }
    }

    /// nodeos has a block of this slot that is neither committed nor from outside.
    mutating func sawUnprovedBlock(in slot: BlockTimestamp) {
        if couldAttemptMakeBlock(in: slot) { hasOwnKey = true }
    }

    /// - Returns: nil if the attempt has decided nothing.
    mutating func end(isComplete: Bool, at now: Instant, wallClock: Int64) -> Result? {
        guard let attempt = attempt.take() else { return nil }
        isUnexplained = attempt.result == nil
        guard !hasOwnKey else { return .failed(.ownKey) }
        let result = attempt.result ?? .failed(.noRequest)
        guard result != .passed else {
            lastPass = wallClock
            prove(attempt.producer, at: now)
            return .passed
        }
        guard isComplete, attempt.wasResumedInTime else { return nil }
        let count = min(misses[attempt.producer, default: 0] + 1, Self.missesForFailure)
        misses[attempt.producer] = count
        guard count == Self.missesForFailure else { return nil }
        results[attempt.producer] = (result, now + Self.retryInterval)
        return result
    }

    // MARK: - Other evidence

    mutating func madeBlock(of producer: Name, at now: Instant, wallClock: Int64) {
        (lastBlock, isUnexplained, awaitsMark) = (wallClock, false, false)
        prove(producer, at: now)
    }

    private mutating func prove(_ producer: Name, at now: Instant) {
        (results[producer], misses[producer]) = ((.passed, now + Self.validity), nil)
    }

    /// A pass no longer counts. A failure stands until the next test, which is due at once.
    mutating func doubt(at now: Instant) {
        results = results.filter { $0.value.result != .passed }.mapValues { ($0.result, now) }
    }

    /// - Parameter new: the guarded producers' entries of the active schedule.
    mutating func sawAuthorities(_ new: [ScheduledProducer], at now: Instant) {
        if !Set(authorities).isSubset(of: new) { doubt(at: now) }
        authorities = new
    }

    /// It may come back with another configuration.
    mutating func nodeosEnded() {
        isUnexplained = mayBeRival(in: nil)
        (results, misses, attempt, hasOwnKey) = ([:], [:], nil, false)
        calm.held.reset()
    }
}
