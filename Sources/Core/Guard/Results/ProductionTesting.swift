// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Raft
import ReplicatedState
import Vocabulary

// Decides when this peer tests its nodeos, and passes the result to its record.

/// Gives each slot to at most one peer. All peers compute the same from the slot, so they need no messages for that.
enum TestSlots {
    /// Places in a turn, from 0. Two seconds apart, and far from both neighbouring turns.
    static let places: [UInt32] = [2, 6]

    /// - Parameters:
    ///   - spares: in ascending order.
    ///   - producers: the length of the schedule.
    static func tester(in slot: BlockTimestamp, among spares: [PeerID], producers: Int) -> PeerID? {
        guard let place = places.firstIndex(of: slot.slot % ProducerSchedule.turn), !spares.isEmpty else { return nil }
        let round = Int(slot.slot / ProducerSchedule.turn) / producers
        // The places rotate, because a producer whose blocks come very early leaves room only in the first.
        return spares[(round + place * (spares.count / places.count)) % spares.count]
    }
}

extension NodeosGuard {
    /// Longer than the daemon needs to look at a restarted nodeos's links.
    private static let calmBeforeTest = Duration.seconds(4)
    /// How many milliseconds before its slot a test may begin. nodeos applies no block until that slot, so a backlog's
    /// early blocks rule a test out.
    private static let timeBeforeTestSlot: ClosedRange<Int64> = 250...900
    /// By how much nodeos's request may be later than the slot.
    private static let latestRequest = Duration.milliseconds(100)

    package var isTestingProduction: Bool { control.trial != nil }

    private var scheduledProducers: [Name] { turns.schedule?.producers.filter(producers.contains) ?? [] }

    /// Nil while nodeos is untested.
    package var productionTestResult: ProductionTest.Result? { productionTest.result(for: scheduledProducers) }

    package func hindranceToTest(_ facts: Facts) -> ProductionTest.Hindrance? {
        if let hindrance = productionTest.outerHindrance { return hindrance }
        guard isScheduled != false else { return .notScheduled }
        let isWell = isSettled(facts) && isHealthy(facts) && unexpectedProducers(facts).isEmpty
        return isWell ? nil : .groupUnsettled
    }

    mutating func nodeosEnded() {
        record.nodeosEnded()
        productionTest.nodeosEnded()
        publicBlocks.nodeosEnded()
        comparison.nodeosEnded()
        linksPastGate.nodeosMayHaveRestarted()
        if lastTurnSearch == .done { lastTurnSearch = .due }
    }

    /// Behind a proxy nodeos's port never closes, so only this shows a restart.
    mutating func nodeosGreeted(as id: String) {
        if nodeID ?? id != id { nodeosEnded() }
        nodeID = id
    }

    /// Every member is there with a healthy nodeos, and nothing is being changed.
    private func isSettled(_ facts: Facts) -> Bool {
        let (region, members) = (facts.state.region, facts.replica.raft.members)
        guard facts.replica.hasCaughtUp, !facts.replica.isShuttingDown, !drain.isBusy, baseSearch.activation == nil,
            members.learners.isEmpty, members.departing == nil, facts.state.maintenance.isEmpty,
            [.active, .standby].contains(region.activity), region.openSwitch == nil, facts.state.provisional == nil,
            turns.active?.isAboutToChange == false, !record.isClockOff
        else { return false }
        return facts.others.allSatisfy { peer in
            guard let report = peers[peer] else { return false }
            if facts.replica.groupMembers.isWitness(peer) { return true }
            // A peer whose file forbids production never calls its nodeos healthy.
            return region.activity == .active ? report.nodeos?.isHealthy == true : report.chain?.head != nil
        }
    }

    /// Call this once a second.
    /// - Returns: whether nothing has hindered a test for `calmBeforeTest`.
    @discardableResult mutating func watchCalm(_ facts: Facts) -> Bool {
        let (isCalm, epoch) = (hindranceToTest(facts) == nil, facts.state.region.epoch)
        if productionTest.calm.epoch != epoch { productionTest.calm = (HeldSince(), epoch) }
        productionTest.calm.held.observe(isCalm, in: facts.replica.raft.term, at: facts.now)
        return productionTest.calm.held.hasHeld(for: Self.calmBeforeTest, at: facts.now)
    }

    /// Call this when nodeos's status has changed. A test begins only on the producer's block of the slot before, so
    /// somebody else is known to produce.
    mutating func testProductionIfDue(_ facts: Facts) {
        guard isKnownPaused, let producer = status.headProducer, producers.contains(producer),
            productionTest.isDue(for: producer, at: facts.now), let head = status.headTime,
            status.condition == .well, status.head == status.reportedHead, scheduledProducers.contains(producer)
        else { return }
        let slot = BlockTimestamp(slot: head.slot &+ 1)
        let wait = slot.unixMilliseconds - facts.wallClock
        guard Self.timeBeforeTestSlot.contains(wait), isTester(in: slot, facts), watchCalm(facts)
        else { return }
        productionTest.awaitsMark = true
        guard productionTest.mark == .stored(isSet: true) else { return }
        let due = facts.now + .milliseconds(wait)
        productionTest.begin(for: producer, in: slot, resumeDue: due, above: status.irreversible)
        beginDeferral(facts)
        // Only Spring knows votes.
        let isSpring = facts.latestVotes.ofOthers != nil || facts.latestVotes.ofGroup != nil
        driveControl(.beginTrial(ProductionTrial(requestDue: due + Self.latestRequest, takesBlocks: isSpring)), facts)
    }

    /// Call this after each event.
    mutating func storeTestMarkIfChanged(at now: Instant) {
        let isSet: Bool = productionTest.needsMark
        if productionTest.mark.beginStoring(isSet: isSet, at: now) { actions.append(.storeTestMark(isSet: isSet)) }
    }

    private func isTester(in slot: BlockTimestamp, _ facts: Facts) -> Bool {
        guard let schedule = turns.schedule else { return false }
        let producing = facts.state.region.activity == .active ? facts.replica.raft.leader : nil
        let spares = facts.replica.raft.members.voters.filter {
            $0 != producing && !facts.replica.groupMembers.isWitness($0)
        }
        return TestSlots.tester(in: slot, among: spares.sorted(), producers: schedule.producers.count) == facts.id
    }

    mutating func productionTestEnded(isComplete: Bool, _ facts: Facts) {
        guard let result = productionTest.end(isComplete: isComplete, at: facts.now, wallClock: facts.wallClock) else {
            return
        }
        if result != .passed { record.failedTest(in: facts.replica.raft.term) }
        if productionTestResult == .passed { record.passedTest() }
        tell(.productionTested(result))
    }
}
