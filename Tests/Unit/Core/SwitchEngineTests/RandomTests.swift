// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import LongProofs
import SwitchEngine
import Testing
import Vocabulary

import struct Raft.SplitMix64

/// A multiplier for the number of random runs: `PRODHA_ROUNDS`, 1 by default.
private let rounds = max(1, getenv("PRODHA_ROUNDS").flatMap { Int(String(cString: $0)) } ?? 1)

/// The faults to inject in a random run.
struct Faults: OptionSet {
    let rawValue: Int

    /// Requests and answers are lost, late and doubled; readings take their time; regions are silent; commands are
    /// killed.
    static let network = Faults(rawValue: 1)
    /// Several commands at once, for the same switch and for another one.
    static let crowd = Faults(rawValue: 2)
    /// Somebody pauses and resumes regions.
    static let pauses = Faults(rawValue: 4)
    /// The old region cannot be reached, though it is active; somebody forces the switch.
    static let force = Faults(rawValue: 8)
    /// Stale readings, from leaders that were deposed long ago.
    static let oldReadings = Faults(rawValue: 16)
}

/// Runs commands on two regions until they end or are killed. Then the faults stop, and open switches are finished.
struct RandomRun {
    private struct Command {
        var name: String
        var engine: RegionSwitch
        var busyUntil: Int64 = 0
        var from: Reading?
        var to: Reading?
        /// The number of requests that the command sends before it is killed.
        var lives: Int
    }

    private struct Flight {
        var request: SwitchRequest
        var at: Int64
        var by: String
    }

    var world = World()
    private var dice: SplitMix64
    private let faults: Faults
    private var commands: [Command] = []
    private var flights: [Flight] = []
    private var silentUntil: [String: Int64] = [:]
    private var isQuiet = false
    private var started = 0
    private(set) var endings: Set<String> = []

    init(seed: UInt64, faults: Faults, rules: Rules = .all) {
        dice = SplitMix64(seed: seed)
        self.faults = faults
        world.rules = rules
        world.lagMS = Int64.random(in: 0...90, using: &dice)
        world.allowsTwoActive = faults.contains(.force)
        world.hasOldReadings = faults.contains(.oldReadings)
    }

    mutating func run() {
        start(world.newRecord("s1", from: "east", to: "west"), .forward)
        for _ in 0..<3_000 where world.broken == nil {
            if commands.isEmpty, started >= 5 { break }
            step()
            if !isQuiet { disturb() }
        }
        commands = []
        isQuiet = true
        finishOpenSwitches()
        if !faults.contains(.pauses) { thereAndBack() }
        while !flights.isEmpty, world.broken == nil { step(by: 5_000) }
        if world.openRecord != nil, !faults.contains(.pauses) { finishOpenSwitches() }
    }

    private mutating func start(_ record: SwitchRecord, _ goal: Goal, lost: Bool = false) {
        started += 1
        commands.append(
            Command(
                name: "engine \(started)", engine: RegionSwitch(record, goal: goal, fromIsLost: lost, timeOfDay: 0),
                lives: isQuiet || !dice.percent(50) ? .max : Int.random(in: 1...9, using: &dice)))
    }

    /// Advances time, delivers the requests that are due, and runs the commands that are not waiting.
    private mutating func step(by ms: Int64? = nil) {
        world.pass(ms ?? Int64.random(in: 1...40, using: &dice))
        if world.allowsTwoActive, isQuiet { world.fence() }
        let due = flights.filter { $0.at <= world.now }
        flights.removeAll { $0.at <= world.now }
        for flight in due { _ = world.deliver(flight.request, by: flight.by) }
        for index in commands.indices.reversed() where commands[index].busyUntil <= world.now { act(index) }
    }

    private mutating func act(_ index: Int) {
        let record = commands[index].engine.record
        guard let from = commands[index].from else {
            (commands[index].from, commands[index].busyUntil) = read(record.from)
            return
        }
        guard let to = commands[index].to else {
            (commands[index].to, commands[index].busyUntil) = read(record.to)
            return
        }
        (commands[index].from, commands[index].to) = (nil, nil)
        switch commands[index].engine.next(from: from, to: to, at: world.now) {
        case .wait(let until, _):
            if until < world.now { world.breaks("waits for the past") }
            commands[index].busyUntil = max(until, world.now + 1)
        case .ended(let ending):
            world.judge(ending, of: commands[index].engine, by: commands[index].name)
            endings.insert(String("\(ending)".prefix { $0 != "(" }))
            commands.remove(at: index)
        case .send(let request):
            let isAnswered = send(request, by: commands[index].name)
            if case .refused(let why)? = isAnswered { commands[index].engine.refused(request, because: why) }
            commands[index].busyUntil = world.now + (isAnswered == nil ? 1_000 : 2)
            commands[index].lives -= 1
            if commands[index].lives == 0 {
                world.note(.did("\(commands[index].name) is killed"))
                commands.remove(at: index)
            }
        }
    }

    /// Returns the answer, or nil if it is lost.
    private mutating func send(_ request: SwitchRequest, by name: String) -> ModelRegion.Answer? {
        if isQuiet || !faults.contains(.network) { return world.deliver(request, by: name) }
        if isSilent(request.region) || dice.percent(10) { return nil }
        if dice.percent(15) {
            // Very late, one time in three: after the switch, and after the next one.
            let delay = Int64.random(in: 1...(dice.percent(33) ? 300_000 : 3_000), using: &dice)
            flights.append(Flight(request: request, at: world.now + delay, by: "late \(name)"))
            if dice.percent(70) { return nil }
        }
        let answer = world.deliver(request, by: name)
        return dice.percent(15) ? nil : answer
    }

    /// `until` is the time at which the reading arrives.
    private mutating func read(_ region: String) -> (Reading, until: Int64) {
        if isQuiet { return (.facts(world.facts(region)), world.now) }
        if isSilent(region) { return (.silent("no answer within 1000 ms"), world.now + 1_000) }
        var until = world.now
        if faults.contains(.network), dice.percent(20) {
            until = world.now + Int64.random(in: 1...(dice.percent(20) ? 3_000 : 100), using: &dice)
        }
        let isOld = faults.contains(.oldReadings) && dice.percent(20)
        return (.facts(world.facts(region, age: isOld ? Int.random(in: 1...4, using: &dice) : 0)), until)
    }

    private func isSilent(_ region: String) -> Bool { silentUntil[region, default: 0] > world.now }

    private mutating func disturb() {
        if faults.contains(.network), dice.percent(1) {
            let region = dice.percent(50) ? "east" : "west"
            silentUntil[region] = world.now + Int64.random(in: 1...(dice.percent(50) ? 25_000 : 1_000), using: &dice)
        }
        if faults.contains(.pauses), dice.percent(2) { world.pause(dice.percent(50) ? "east" : "west") }
        for index in commands.indices where dice.percent(1) { commands[index].engine.rollBack() }
        let mayStart = commands.isEmpty || faults.contains(.crowd) && commands.count < 3 && dice.percent(2)
        guard started < 5, mayStart else { return }
        let goal: Goal = dice.percent(50) ? .forward : .back
        let isForced = faults.contains(.force) && dice.percent(50)
        if let open = world.openRecord, dice.percent(80) {
            start(open, goal, lost: isForced)
        } else {
            let from = world.active.last ?? "east"
            let record = world.newRecord(
                "s\(started + 1)", from: from, to: from == "east" ? "west" : "east",
                kind: isForced ? .forced : .planned)
            start(record, .forward, lost: isForced)
        }
    }

    /// Runs one command to end each open switch. Both regions are reachable, and late requests still arrive.
    private mutating func finishOpenSwitches() {
        for _ in 0..<6 {
            guard let open = world.openRecord else { break }
            start(open, dice.percent(50) ? .forward : .back)
            for _ in 0..<3_000 where !commands.isEmpty && world.broken == nil { step() }
        }
        if faults.contains(.pauses) { return }
        if world.openRecord != nil { world.breaks("a switch stays open") }
        if faults.contains(.force) { for _ in 0..<3 { step() } }
        if world.active.count != 1 { world.breaks("in the end active: \(world.active)") }
    }

    /// Checks that new switches succeed while late requests are still in flight.
    private mutating func thereAndBack() {
        for turn in 1...2 where world.broken == nil {
            let from = world.active.first ?? "east"
            let to = from == "east" ? "west" : "east"
            for attempt in 1...3 {
                // After a forced switch the lost region may still be ahead. No switch begins in that case.
                let isAhead = world[to].head.blockNum > world[from].head.blockNum
                start(world.newRecord("new\(turn).\(attempt)", from: from, to: to), .forward)
                for _ in 0..<3_000 where !commands.isEmpty && world.broken == nil { step() }
                if isAhead { return }
                // The first request of a killed command may arrive only now, and begin its switch.
                guard world.active == [from], let open = world.openRecord, !open.id.hasPrefix("new") else { break }
                finishOpenSwitches()
            }
            if world.active != [to] { world.breaks("a switch in a quiet world did not get through") }
        }
    }
}

@Suite(.longProof) struct RandomTests {
    static let mixtures: [Faults] = [
        [.network], [.crowd], [.network, .crowd], [.network, .crowd, .pauses], [.network, .crowd, .force],
        [.network, .crowd, .oldReadings],
    ]

    @Test(arguments: mixtures)
    func oneRegionEndsUpActiveUnderRandomFaults(_ faults: Faults) {
        var endings: Set<String> = []
        for seed in 1...UInt64(150 * rounds) {
            var run = RandomRun(seed: seed, faults: faults)
            run.run()
            endings.formUnion(run.endings)
            if let broken = run.world.broken {
                Issue.record("seed \(seed), faults \(faults.rawValue): \(broken)\n\(run.world.story)")
                return
            }
        }
        #expect(endings.isSuperset(of: ["done", "rolledBack", "refused"]), "\(endings)")
    }

    /// Disabling any one of these rules must break an invariant. `changesNeedTheirSwitch` is not listed: it guards
    /// against manual changes, and the epochs already refuse those of engines.
    @Test(arguments: [
        Rules.changesCompareEpochs, .sealComparesEpochs, .beginComparesEpochs, .oneSwitchAtATime,
    ])
    func noRuleOfTheRegionsCanBeLeftOut(_ rule: Rules) {
        for seed in 1...UInt64(3_000) {
            var run = RandomRun(seed: seed, faults: [.network, .crowd], rules: Rules.all.subtracting(rule))
            run.run()
            if run.world.broken != nil { return }
        }
        Issue.record("nothing broke")
    }
}

extension SplitMix64 {
    mutating func percent(_ chance: Int) -> Bool { Int.random(in: 0..<100, using: &self) < chance }
}
