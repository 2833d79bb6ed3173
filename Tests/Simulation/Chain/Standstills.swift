// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Leadership
import Raft
import ReplicatedState
import Simulation
import Vocabulary

// Runs with faults that nobody repairs. They demand that no fault outlives its cause: if a restart of a peer would bring blocks,
// they come without it.

enum LastingFault: CaseIterable, Sendable {
    /// For good, unless it is the last one that runs.
    case leadersNodeosEnds, sparesNodeosEnds
    case spareInMaintenance
    /// For 5 s, right after a signature, so that its nodeos is left with an uncommitted block.
    case leaderIsCutOff
    /// The clocks of all machines are wrong by 8 or 20 s for a time, and are then corrected.
    case clocksAreSlow, clocksAreFast
    /// The other producers' finalizers stop for good.
    case votesEnd
    /// See `cutOffLeadersInTurn`. It needs a deployment of its own.
    case leadersAreCutOffInTurn
    /// See `signAhead`. It needs a deployment of its own, too.
    case spareHasSignedAhead

    static let drawn = allCases.filter { $0 != .leadersAreCutOffInTurn && $0 != .spareHasSignedAhead }
}

extension ChainPlan {
    /// There is no other fault, and the run ends when blocks come.
    public mutating func drawLastingFaults() {
        var random = SplitMix64(seed: seed &* 0xE703_7ED1_A0B4_28DB)
        removeFaults()
        (schedules, group.producers) = ([(Turn(number: 0), schedules[0].producers)], isSole ? .sole : .several)
        if schedules[0].producers.count <= otherProducers.count {
            schedules[0].producers = [Self.ownProducer] + otherProducers
        }
        group.witnesses = random.pick([0, 1, 1])
        lastingFaults = (0..<Int.random(in: 2...4, using: &random)).map { _ in random.pick(LastingFault.drawn) }
    }

    /// A sole producer with two nodeos and a witness, whose leaders lose their quorum again and again, as on overloaded machines.
    mutating func makeLeadershipFlap() {
        removeFaults()
        makeSole()
        (group.witnesses, lastingFaults) = (1, [.leadersAreCutOffInTurn])
    }

    /// A sole producer with three nodeos, before Savanna. A spare's nodeos has signed a block for a slot that is still to come.
    mutating func makeSpareSignAhead() {
        removeFaults()
        makeSole()
        (hasSavanna, lastingFaults) = (false, [.spareHasSignedAhead])
    }
}

extension GuardedRun {
    /// The longest pause of the product, and the time for one try of each peer.
    private static let recoveryBound = milliseconds(60_000) + 8 * Turn.length
    /// How long a restarted peer gets to bring blocks.
    private static let trialTime = 5 * Turn.length

    /// The standstills that are allowed to last.
    private enum Exception: String {
        /// Spring protects a producer that may be cut off. A restarted peer has never seen votes, and so overrides that.
        case lackOfVotes = "standstills in which Spring waits for votes"
        /// nodeos leaves its own block only for a longer branch, and no running nodeos can make one.
        case orphanedBlock = "standstills on an orphaned block"
    }

    func runLastingFaults() {
        disturbed = 0..<Time.max
        chain.begin()
        begin()
        advance(by: milliseconds(10_000))
        for fault in plan.lastingFaults {
            advance(by: chain.random.milliseconds(0...6000))
            timeline.note { "fault: \(fault)" }
            checkers.count("\(fault)")
            inject(fault)
        }
        // Blocks from before the fault has had its effect prove nothing.
        advance(by: 2 * Turn.length)
        checkers.count("runs with lasting faults")
        guard !bringsBlocks(within: Self.recoveryBound) else { return }
        let state = standstill
        if let exception { return checkers.count(exception.rawValue) }
        for host in group.hosts.indices {
            group.kill(host)
            group.start(host, after: milliseconds(3000))
            checkers.check(
                !bringsBlocks(within: Self.trialTime), "no fault outlives its cause",
                "a restart of peer \(host + 1) ends the standstill after \(plan.lastingFaults): \(state)")
        }
        checkers.check(false, "each standstill has a name", "no block after \(plan.lastingFaults): \(state)")
    }

    private var running: [Machine] { machines.compactMap(\.self).filter(\.nodeos.isRunning) }

    private var standstill: String {
        let peer = group.leader.flatMap { machines[$0]?.peer }
        let nodeos = machines.compactMap { $0?.peer }.map { "\($0.host + 1) \($0.nodeosGuard.status.condition)" }
        return "peer \((group.leader ?? -1) + 1) leads, \(peer?.lastDecision.map { "\($0)" } ?? "undecided"); \(nodeos)"
    }

    /// Judged by the models, not by what the peers believe.
    private var exception: Exception? {
        if let leader = group.leader.flatMap({ machines[$0] }), leader.nodeos.isPausedForVotes,
            chain.network.finalizer == nil
        {
            return .lackOfVotes
        }
        guard let head = chain.committedBlocks.max(by: { $0.number < $1.number }) else { return nil }
        let holdsRival = { (machine: Machine) in
            let own = machine.nodeos.head
            return own.isSignedByGate && !own.isCommitted && !own.descends(from: head)
        }
        return running.allSatisfy(holdsRival) ? .orphanedBlock : nil
    }

    private func advance(by length: Time, until isDone: () -> Bool = { false }) {
        let end = timeline.time + length
        while broken == nil, !isDone(), timeline.step(until: end) {}
    }

    private func bringsBlocks(within limit: Time) -> Bool {
        let start = timeline.time
        while broken == nil, timeline.time < start + limit {
            advance(by: milliseconds(1000))
            if chain.committedBlocks.count(where: { $0.committedAt ?? 0 > start }) >= Turn.slots / 2 { return true }
        }
        return broken != nil
    }

    private func inject(_ fault: LastingFault) {
        guard let leader = group.leader else { return }
        let spares = machines.compactMap(\.self).filter { $0.host != leader }
        switch fault {
        case .leadersNodeosEnds, .sparesNodeosEnds:
            let victim = fault == .leadersNodeosEnds ? machines[leader] : chain.random.pick(spares)
            if running.count > 1 { victim?.nodeos.stop() }
        case .spareInMaintenance:
            let act = OperatorAct(
                operation: "maintenance-\(timeline.time)", who: "operator", from: "", reason: "",
                at: timeline.time.unixMilliseconds)
            group.propose(
                .record(.maintenance(PeerID(chain.random.pick(spares).host + 1), isOn: true, act)), on: leader)
        case .leaderIsCutOff:
            advance(by: 4 * Turn.length) { machines[leader]?.peer?.nodeosGuard.outstandingDigest != nil }
            group.cutOff(leader, for: milliseconds(5000))
            advance(by: milliseconds(5000))
        case .clocksAreSlow, .clocksAreFast:
            let error = milliseconds(chain.random.pick([8000, 20_000])) * (fault == .clocksAreSlow ? -1 : 1)
            for host in group.hosts.indices { group.setClockError(error, of: host) }
            advance(by: chain.random.milliseconds(1000...30_000))
            for host in group.hosts.indices { group.setClockError(0, of: host) }
        case .votesEnd: chain.network.finalizer = nil
        case .leadersAreCutOffInTurn: cutOffLeadersInTurn(first: leader)
        case .spareHasSignedAhead: signAhead(chain.random.pick(spares))
        }
    }

    /// Gives the spare's nodeos the watermark that a fast clock leaves behind. Its peer restarts, and so repeats the production test.
    private func signAhead(_ spare: Machine) {
        spare.nodeos.production.watermark = (
            spare.nodeos.head.number, BlockTimestamp(at: timeline.time + 10 * Turn.length)
        )
        group.kill(spare.host)
        group.start(spare.host, after: milliseconds(1000))
        advance(by: 2 * Turn.length)
    }

    /// The first leader is left with a rival of the group's head, and the second with an uncommitted child of it. Only that one
    /// can continue. It then loses another leadership before it has committed the child.
    private func cutOffLeadersInTurn(first: Int) {
        guard let second = running.first(where: { $0.host != first })?.host else { return }
        let state = { [self] (host: Int) in machines[host]?.peer?.process.replica?.state }
        let hasSigned = { [self] (host: Int) in machines[host]?.peer?.nodeosGuard.outstandingDigest != nil }
        let length = milliseconds(5000)
        advance(by: Turn.length) { hasSigned(first) }
        group.cutOff(first, for: length)
        advance(by: length) { state(second)?.head?.term != state(first)?.head?.term }
        advance(by: length) { !hasSigned(second) }
        advance(by: length) { hasSigned(second) }
        group.cutOff(second, for: length)
        let (head, records) = (state(second)?.head?.block, state(second)?.history.items.count ?? 0)
        advance(by: 4 * Turn.length) {
            state(second)?.history.items.dropFirst(records).contains { $0.event == .leads(PeerID(second + 1)) } ?? false
        }
        group.cutOff(second, for: length)
        advance(by: length)
        guard group.leader == first, state(first)?.head?.block == head else { return }
        checkers.count("leaders on a rival block")
        checkers.check(bringsBlocks(within: 2 * Turn.length), "no fault outlives its cause", standstill)
    }
}
