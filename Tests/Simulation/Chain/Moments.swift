// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Simulation

/// A situation on a chain that lasts milliseconds, so that only one seed in thousands meets it. Its plans move the faults
/// across that time. Unlike a pinned seed, they still meet it after a change has reshuffled all runs.
public struct Moment: Sendable, CustomStringConvertible {
    private enum Kind: CaseIterable { case leap, springBeforeSavanna, savanna }

    public let name: String
    private let plans: [ChainPlan]
    /// More changes of leader would excuse more lost blocks.
    private let mostChanges: Int

    public var description: String { name }

    /// The turn that the faults are about.
    private static let turn = Turn(containing: BlockTimestamp(at: milliseconds(18_000)))

    /// - Parameters:
    ///   - offsets: one plan is made for each of them and each kind of chain.
    ///   - write: adds the faults to a calm plan.
    private init(
        _ name: String, on kinds: [Kind] = Kind.allCases, at offsets: some Sequence<Time>, mostChanges: Int = 1,
        write: (inout ChainPlan, _ offset: Time) -> Void
    ) {
        (self.name, self.mostChanges) = (name, mostChanges)
        plans = offsets.enumerated().flatMap { index, offset in
            kinds.map { kind in
                var plan = ChainPlan(calmAround: Self.turn, seed: UInt64(index + 1))
                (plan.software, plan.hasSavanna) = (kind == .leap ? .leap : .spring, kind == .savanna)
                write(&plan, offset)
                return plan
            }
        }
    }

    /// - Parameter isSample: of very many plans, only every seventh runs, which still meets each kind of chain.
    /// - Returns: the first broken promise.
    public func run(isSample: Bool = false, isPrinted: Bool = false) -> String? {
        for (index, plan) in plans.enumerated() where !isSample || plans.count < 50 || index.isMultiple(of: 7) {
            let (report, violation) = plan.run(isPrinted: isPrinted)
            if let violation { return "\(violation.checker): \(violation.facts)" }
            let changes = report.counts["elections", default: 1] - 1
            if changes > mostChanges { return "\(changes) changes of leader after \(plan.faults) (\(plan))" }
            let faults = plan.faults + [plan.faultInTest].compactMap(\.self)
            let missing = (faults.map(\.name) + ["turns compared"]).filter { report.counts[$0] == nil }
            if !missing.isEmpty { return "too little happened: no \(missing.joined(separator: ", "))" }
        }
        return nil
    }

    /// The fault hits the leader at every moment of a follower's production test. A witness is the third peer, so that the
    /// tested one has to take over.
    private static func duringTest(_ name: String, _ fault: MachineFault) -> Moment {
        Moment(name, at: stride(from: 0, through: 600, by: 25).map(milliseconds)) { plan, offset in
            plan.group.witnesses = 1
            plan.faultInTest = PlannedFault(at: offset, kind: .machine(fault, hitsLeader: true))
        }
    }

    public static let all = [
        Moment("hang-before-new-schedule", at: [300, 900].map(milliseconds)) { plan, offset in
            plan.schedules = [(Turn(number: 0), plan.otherProducers), (turn, plan.schedules[0].producers)]
            plan.hitLeader(.nodeosHangs(length: Turn.length, isFrozen: true), at: turn.start - offset)
        },
        // The old leader hears of the turn's last blocks only after its nodeos has shown the new schedule.
        Moment("cut-off-in-last-turn", at: [milliseconds(200)]) { plan, offset in
            plan.schedules.append((turn + 1, plan.otherProducers))
            (plan.hasBlockLog, plan.duration) = (true, (turn + 4).end)
            let signing = turn.start + plan.signingTime(ofBlock: 8)
            plan.hitLeader(.peerCutOff(length: milliseconds(5000)), at: signing - offset)
        },
        Moment("hang-after-signature", at: stride(from: 100_000, through: 500_000, by: 200_000)) { plan, offset in
            let signing = turn.start + plan.signingTime(ofBlock: 4)
            plan.hitLeader(.nodeosHangs(length: Turn.length, isFrozen: true), at: signing + offset)
        },
        Moment("stall-before-turn", at: [600, 800, 1000].map(milliseconds)) { plan, offset in
            plan.hitLeader(.nodeosHangs(length: milliseconds(1250), isFrozen: true), at: turn.start - offset)
        },
        // Spring's early blocks can hide such a lag. Documentation/reference/automatic-failover.md states this.
        Moment("lag-then-cut-off", on: [.leap], at: [1250, 1450].map(milliseconds)) {
            plan, offset in
            plan.hitLeader(.nodeosLags(length: offset + Turn.length), at: turn.start - offset)
            plan.cutOff(at: turn.start + plan.signingTime(ofBlock: 2) - milliseconds(200), for: milliseconds(5500))
        },
        Moment("lag-before-votes", on: [.savanna], at: stride(from: 0, through: 24, by: 3).map(milliseconds)) {
            plan, offset in
            let lastButOne = (turn + -1).start + plan.signingTime(ofBlock: Turn.slots - 2)
            plan.hitLeader(.nodeosLags(length: Turn.length * 2), at: lastButOne + offset)
        },
        Moment("no-nodeos-is-left", at: [milliseconds(5000)], mostChanges: 0) { plan, offset in
            plan.group.witnesses = 1
            let time = turn.start - offset
            plan.hitFollower(.nodeosRestarts(.clean, after: milliseconds(3000)), at: time - milliseconds(500))
            plan.hitLeader(.nodeosRestarts(.clean, after: milliseconds(1000)), at: time)
        },
        // No call to the first leader's nodeos has timed out yet when the successor's ends.
        Moment("only-a-hung-nodeos-is-left", on: [.leap], at: [500, 600, 700].map(milliseconds)) { plan, offset in
            plan.group.witnesses = 1
            plan.hitLeader(.nodeosHangs(length: Turn.length, isFrozen: true), at: turn.end - milliseconds(120))
            plan.hitLeader(.nodeosRestarts(.clean, after: milliseconds(1000)), at: turn.end + offset)
        },
        // So early in a run no block becomes irreversible, which would count as a sign of votes.
        Moment("forged-votes-before-savanna", on: [.leap], at: [milliseconds(9000)], mostChanges: 0) { plan, offset in
            let unlistedNodes = ChainFault.unlistedNodes(length: milliseconds(21_000), atLeaderOnly: true)
            plan.faults = [PlannedFault(at: turn.start - offset, kind: .chain(unlistedNodes))]
        },
        // A transfer waits for no signature that is still being made.
        Moment("lease-ends-while-signing", at: [50, 150].map(milliseconds)) { plan, offset in
            let signing = turn.start + plan.signingTime(ofBlock: 0)
            plan.hitLeader(.slowSigner(milliseconds(200)), at: turn.start - milliseconds(1000))
            plan.hitLeader(.transfer, at: signing + offset - milliseconds(600))
        },
        Moment("signer-fails-once", on: [.leap, .savanna], at: [milliseconds(2000)], mostChanges: 0) { plan, offset in
            plan.giveSignerTrouble(.failsOnce, from: turn.start + offset)
        },
        Moment("finalizer-is-lost", on: [.savanna], at: [-4000, -1000, 2000, 3000].map(milliseconds)) { plan, offset in
            plan.finalizerDelay = milliseconds(600_000)
            plan.faults = [PlannedFault(at: turn.start + offset, kind: .group(.finalizerIsLost))]
        },
        Moment("spares-make-no-blocks", at: [milliseconds(-2000)], mostChanges: 2) { plan, offset in
            plan.giveHandicaps(.asksForNoSignature, from: turn.start + offset, hitsAll: false)
        },
        Moment("leader-and-spare-fail-a-check", at: [-5000, -2000].map(milliseconds)) { plan, offset in
            plan.giveHandicaps(.failsCheck, from: turn.start + offset, hitsAll: false)
        },
        Moment("all-fail-a-check", at: [milliseconds(-2000)], mostChanges: 0) { plan, offset in
            plan.giveHandicaps(.failsCheck, from: turn.start + offset, hitsAll: true)
        },
        Moment("blocks-are-dropped", on: [.savanna], at: [milliseconds(-2000)], mostChanges: 2) { plan, offset in
            plan.giveHandicaps(.endsTurnsLate, from: turn.start + offset, hitsAll: false)
        },
        Moment("clock-is-slow", on: [.savanna], at: [milliseconds(-5000)]) { plan, offset in
            plan.giveHandicaps(.slowClock, from: turn.start + offset, hitsAll: false)
        },
        Moment("all-machines-are-late", on: [.savanna], at: [milliseconds(1100)], mostChanges: 6) { plan, length in
            for round in 0..<10 { plan.stallLeader(for: length, afterBlock: 3, of: turn + 3 * round) }
            plan.turnsWithUnavoidableLoss = Set((3..<10).map { turn + 3 * $0 })
            plan.duration = (turn + 30).end
        },
        Moment("all-stall-before-turn", on: [.savanna], at: (0..<8).map { milliseconds(70 * $0) }, mostChanges: 0) {
            plan, offset in
            for start in [-7000, -3500].map(milliseconds) { plan.stallAll(at: turn.start + start + offset) }
        },
        Moment("all-stall-in-turn", on: [.leap, .savanna], at: (0..<8).map { milliseconds(70 * $0) }) { plan, offset in
            for start in [2000, 7000, 14_000].map(milliseconds) { plan.stallAll(at: turn.start + start + offset) }
            plan.duration = (turn + 5).end
        },
        Moment(
            "all-stall-in-each-turn", on: [.savanna], at: (0..<4).map { milliseconds(2000 + 125 * $0) }, mostChanges: 2
        ) { plan, offset in
            for round in 0..<6 { plan.stallAll(at: (turn + 3 * round).start + offset) }
            plan.duration = (turn + 17).end
        },
        Moment("hang-after-short-overload", on: [.savanna], at: [milliseconds(1100)], mostChanges: 4) { plan, length in
            for block in [0, 4, 8] { plan.stallLeader(for: length, afterBlock: block, of: turn) }
            plan.stallLeader(for: Turn.length, afterBlock: 3, of: turn + 3)
            plan.duration = (turn + 5).end
        },
        // Three stalls move leadership. The fourth does not, because slowness now counts as common, so no change of leader
        // excuses its slot. The lag must still move leadership.
        Moment("lag-in-overload", on: [.savanna], at: [1250, 1750].map(milliseconds), mostChanges: 4) { plan, offset in
            for round in 0..<4 { plan.stallLeader(for: milliseconds(1100), afterBlock: 3, of: turn + 3 * round) }
            plan.hitLeader(.nodeosLags(length: offset + Turn.length), at: (turn + 12).start - offset)
            (plan.duration, plan.turnsWithUnavoidableLoss) = ((turn + 14).end, [turn + 9])
        },
        // After a production test, a nodeos asks for each block before its near neighbour has applied it.
        Moment("last-block-is-missed", on: [.springBeforeSavanna], at: (0..<7).map { milliseconds(10_100 + 500 * $0) })
        { plan, end in
            plan.makeSole()
            (plan.group.witnesses, plan.distance, plan.applyTime) = (1, milliseconds(1), milliseconds(20))
            (plan.interlude, plan.duration) = (.formerProducer(until: end), (turn + 3).end)
        },
        // It reaches the leader's nodeos after the heads have rested, and the other nodeos at once.
        Moment("last-block-is-late", on: [.leap, .springBeforeSavanna], at: [3000, 3500].map(milliseconds)) {
            plan, lag in
            plan.makeSole()
            (plan.group.witnesses, plan.lagOfLastBlock) = (1, lag)
            (plan.interlude, plan.duration) = (.formerProducer(until: milliseconds(10_100)), (turn + 3).end)
        },
        // Only its blocks can show the survivor.
        Moment("survivor-is-not-announced", at: [milliseconds(4000)], mostChanges: 2) { plan, absence in
            plan.leaveSurvivor(in: turn, aloneFor: absence)
            plan.gatesDial = false
        },
        Moment("one-peer-hears-survivor", on: [.leap], at: (0..<8).map { milliseconds(4000 + 50 * $0) }, mostChanges: 3)
        { plan, absence in
            plan.leaveSurvivor(in: turn, aloneFor: absence)
            plan.oneHearsSurvivor = true
        },
        Moment("whole-group-returns", at: (0..<4).map { milliseconds(6000 + 50 * $0) }, mostChanges: 2) {
            plan, absence in
            plan.leaveSurvivor(in: turn, aloneFor: absence, isStoppedFirst: true)
            plan.oneHearsSurvivor = absence > milliseconds(6000)
        },
        Moment("load-slows-all", at: [-300, 700, 1700].map(milliseconds), mostChanges: 2) { plan, offset in
            plan.faults = [PlannedFault(at: turn.start + offset, kind: .chain(.overload(length: Turn.length)))]
        },
        Moment("failed-spare-is-passed-over", at: [milliseconds(2000)]) { plan, offset in
            (plan.hasSilentSpare, plan.duration) = (true, (turn + 8).end)
            plan.hitLeader(.nodeosRestarts(.clean, after: Turn.length), at: (turn + 6).start + offset)
        },
        // Later in the slot, this can cost a third block. Documentation/reference/automatic-failover.md states this.
        Moment("two-nodeos-hang", on: [.leap], at: (0...8).map { milliseconds(25 * $0) }, mostChanges: 2) {
            plan, offset in
            let hang = MachineFault.nodeosHangs(length: Turn.length, isFrozen: true)
            plan.hitFollower(hang, at: turn.start + milliseconds(1000) + offset)
            plan.hitLeader(hang, at: turn.start + milliseconds(1000) + offset)
        },
        // Last, because they take longest.
        duringTest("leader-dies-in-test", .peerKilled(length: Turn.length)),
        duringTest("nodeos-dies-in-test", .nodeosRestarts(.afterKill, after: Turn.length)),
    ]
}

extension ChainPlan {
    /// Three peers and two other producers, no faults, and no exception in the comparison. The seed decides the rest.
    fileprivate init(calmAround turn: Turn, seed: UInt64) {
        self.init(seed: seed)
        otherProducers = Self.names(ofOthers: 2)
        var order = otherProducers
        order.insert(Self.ownProducer, at: turn.number % (order.count + 1))
        schedules = [(Turn(number: 0), order)]
        removeFaults()
        group.producers = .several
        duration = (turn + 2).end
        isStrict = true
    }

    mutating func makeSole() {
        (otherProducers, schedules) = ([], [(Turn(number: 0), [Self.ownProducer])])
        (group.producers, producesOnStaleHead, hasBlockLog) = (.sole, true, true)
    }

    fileprivate mutating func leaveSurvivor(in turn: Turn, aloneFor absence: Time, isStoppedFirst: Bool = false) {
        makeSole()
        let start = turn.start + signingTime(ofBlock: 3) + milliseconds(200)
        interlude = .survivor(
            from: start, othersReturnAt: start + absence, until: isStoppedFirst ? start + absence : (turn + 4).end)
        (oneHearsSurvivor, duration) = (false, (turn + 9).end)
    }

    fileprivate mutating func cutOff(at time: Time, for length: Time) {
        faults.append(PlannedFault(at: time, kind: .chain(.cutOff(length: length))))
    }

    fileprivate mutating func stallAll(at time: Time) {
        faults.append(PlannedFault(at: time, kind: .chain(.allNodeosStall(length: milliseconds(1400)))))
    }

    fileprivate mutating func stallLeader(for length: Time, afterBlock index: Int, of turn: Turn) {
        let time = turn.start + signingTime(ofBlock: index) + milliseconds(100)
        hitLeader(.nodeosHangs(length: length, isFrozen: false), at: time)
    }

    fileprivate mutating func hitFollower(_ fault: MachineFault, at time: Time) {
        faults.append(PlannedFault(at: time, kind: .machine(fault, hitsLeader: false)))
    }

    fileprivate mutating func hitLeader(_ fault: MachineFault, at time: Time) {
        faults.append(PlannedFault(at: time, kind: .machine(fault, hitsLeader: true)))
    }
}
