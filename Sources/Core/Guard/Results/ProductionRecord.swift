// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Raft
import ReplicatedState
import Vocabulary

/// The results of the local nodeos as the producer. Checks cannot see every cause of lost blocks, so results decide who
/// leads: a peer that loses blocks hands over to one that is not known to lose as many.
package struct ProductionRecord {
    private struct Setback {
        let shortfall: Shortfall
        let term: Term
        /// Neither nodeos nor the group's results have changed since, so another try would end alike.
        var stillApplies = true
        /// A production test would show the cause, or nodeos has restarted since.
        var isTestable: Bool
    }

    /// A loss repeats one that lies at most so many turns back.
    private static let turnsRemembered = 3
    /// One measurement can be wrong, and a clock may be stepped back at once.
    private static let clockPatience = Duration.seconds(2)

    /// Nil unless this peer leads, and the latest slots are empty.
    package private(set) var emptySlots: ProductionFailure?
    /// Since nodeos was resumed, or since its last block.
    private var lastRequest = ProductionFailure.noRequest
    /// Earlier slots may have belonged to another schedule, or were not nodeos's to fill.
    fileprivate var owesSlotsAfter = BlockTimestamp(slot: 0)
    private var failure: Setback?
    /// How many blocks the chain has dropped of each of this peer's latest turns.
    private var recentDrops: [Int] = []
    /// How many turns in a row the chain has kept, whichever peer made them.
    private var goodTurns = 0
    private var clockOff = HeldSince()
    private var clockShortfall: Shortfall?
    /// See `Request.noteFailedCheck`.
    package fileprivate(set) var reportedCheck: String?

    /// The check of the clock is judged here, and not by its report, because a clock at the limit passes and fails it in turn.
    var failedCheck: String? { reportedCheck ?? clockShortfall.map { _ in "clock" } }

    /// Why this peer would lose blocks now.
    package var shortfall: Shortfall? {
        guard let failure, failure.stillApplies else { return clockShortfall }
        return failure.shortfall.loss > clockShortfall?.loss ?? 0 ? failure.shortfall : clockShortfall
    }

    package var hasFailure: Bool { failure != nil }
    /// True a turn before the followers forget their own drops, which would else look like a reason to hand over.
    var haveDropsCeased: Bool { goodTurns >= Self.turnsRemembered - 1 }
    var isClockOff: Bool { clockOff.isHeld }
    /// A nodeos that asks may only have to confirm its head, or to restore the queue's order.
    fileprivate var toleratedEmptySlots: Int { lastRequest == .noRequest ? 1 : 3 }

    var forOthers: LeadingRecord {
        LeadingRecord(
            failedInTerm: failure?.term, expectedLoss: UInt8(clamping: shortfall?.loss ?? 0),
            failsCheck: failedCheck != nil)
    }

    mutating func saw(_ request: SigningRequest, _ response: SigningResponse) {
        switch response {
        case .signed, .repeated: lastRequest = .unused(request.key)
        case .wrongKey: lastRequest = .unknownKey(request.key)
        case .refused, .signerFailed: lastRequest = .refused(request.key)
        }
    }

    /// - Parameter isProved: false after a single late block. Only a second one shows that another try would fail, too.
    mutating func madeNoBlock(in term: Term, isProved: Bool) {
        if isProved { emptySlots = lastRequest }
        let stillApplies = isProved || failure?.shortfall == .emptySlots
        let isTestable =
            switch lastRequest {
            case .noRequest, .unknownKey, .abandoned, .ownKey: true
            // A test ends before the signature.
            case .refused, .unused: !stillApplies
            }
        failure = Setback(shortfall: .emptySlots, term: term, stillApplies: stillApplies, isTestable: isTestable)
    }

    mutating func failedTest(in term: Term) { failure = Setback(shortfall: .failedTest, term: term, isTestable: true) }

    mutating func passedTest() { if failure?.isTestable == true { failure = nil } }

    /// nodeos is no longer told to produce.
    mutating func stoppedProducing() { (emptySlots, lastRequest, recentDrops) = (nil, .noRequest, []) }

    /// It may come back with another configuration. It has to prove that, but is worth a try.
    mutating func nodeosEnded() {
        stoppedProducing()
        failure?.stillApplies = false
        failure?.isTestable = true
    }

    mutating func signerRecovered() { if failure?.shortfall == .emptySlots { failure?.stillApplies = false } }

    mutating func blockWasCommitted(isOwn: Bool) {
        (emptySlots, lastRequest) = (nil, .noRequest)
        if isOwn, failure?.shortfall == .failedTest { failure = nil }
        guard failure?.shortfall == .emptySlots else { return }
        if isOwn { failure = nil } else { failure?.stillApplies = false }
    }

    /// - Parameter term: nil unless this peer has produced since before the turn.
    mutating func turnWasSettled(dropped: Int, ledIn term: Term?) {
        let repeated = min(dropped, recentDrops.max() ?? 0)
        recentDrops = term == nil ? [] : (recentDrops + [dropped]).suffix(Self.turnsRemembered)
        goodTurns = dropped < HandOverPolicy.worthwhileGain ? min(goodTurns + 1, Self.turnsRemembered) : 0
        if let term, repeated >= HandOverPolicy.worthwhileGain {
            failure = Setback(shortfall: .droppedBlocks(repeated), term: term, isTestable: false)
        }
        guard goodTurns == Self.turnsRemembered, case .droppedBlocks = failure?.shortfall else { return }
        if term != nil { failure = nil } else { failure?.stillApplies = false }
    }

    /// Call this once a second.
    mutating func sawClock(lead: Duration?, at now: Instant) {
        let offset = lead.map { max($0, .zero - $0) } ?? .zero
        // A clock at the limit must not move leadership to and fro.
        let tolerance = clockShortfall == nil ? clockTolerance : clockTolerance * 0.8
        clockOff.observe(offset > tolerance, at: now)
        clockShortfall = clockOff.hasHeld(for: Self.clockPatience, at: now) ? .clock(offset) : nil
    }
}

extension NodeosGuard {
    /// Call this several times a second.
    mutating func watchOwnSlots(_ facts: Facts) {
        guard overdue.hasStarted, let last = facts.state.head?.block.slot else { return }
        let isOwing = facts.groupObstacle == nil && status.isReadyToProduce
        guard isOwing else { return forgiveEarlierSlots(facts) }
        // A slow commit is no fault of nodeos.
        guard !facts.isCommitting else { return }
        // An announced schedule may have begun.
        let hasLeftEmpty = ([turns.schedule] + (turns.active?.upcoming ?? [])).allSatisfy {
            overdue.hasLeftEmpty(
                slots: record.toleratedEmptySlots + 1, after: max(last, record.owesSlotsAfter), schedule: $0,
                at: facts.now, wallClock: facts.wallClock)
        }
        if hasLeftEmpty { noteMissingBlocks(isProved: true, facts) }
    }

    mutating func noteMissingBlocks(isProved: Bool, _ facts: Facts) {
        record.madeNoBlock(in: facts.replica.raft.term, isProved: isProved)
        productionTest.doubt(at: facts.now)
    }

    /// Call this once a second.
    mutating func reviewRecord(_ facts: Facts) {
        record.sawClock(lead: facts.clockLead(isKnownOff: record.isClockOff), at: facts.now)
    }

    mutating func noteFailedCheck(_ name: String?, _ facts: Facts) {
        record.reportedCheck = name
        actions.append(.sendReport(to: nil))
        reviewLeadership(facts)
    }

    mutating func forgiveEarlierSlots(_ facts: Facts) {
        guard let present = BlockTimestamp(containingUnixMilliseconds: facts.wallClock) else { return }
        record.owesSlotsAfter = BlockTimestamp(slot: present.slot &+ 1)
    }

    mutating func turnWasSettled(beginningAt start: Int64, dropped: Int, _ facts: Facts) {
        let hasLed = overdue.ready.start.map { facts.now - $0 > .milliseconds(facts.wallClock - start) } ?? false
        record.turnWasSettled(dropped: dropped, ledIn: hasLed ? facts.replica.raft.term : nil)
    }
}
