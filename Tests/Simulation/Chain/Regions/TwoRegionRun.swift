// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Raft
import Simulation

/// The run of a seed with two regions. It lasts as long as its story.
final class TwoRegionRun {
    /// How long a region may take to produce again after a change of its leader or its state.
    static let takeOverTime = milliseconds(4000)
    /// How long peers and nodeos may take to start, to catch up, and to hear the other region.
    static let recoveryTime = milliseconds(30_000)
    /// An episode waits so long at most for an own turn. With 21 producers, the end of the run shows the rest.
    static let longestWaitForTurn = milliseconds(30_000)

    let plan: TwoRegionPlan
    let timeline: Timeline
    let chain: Chain
    let checkers: ChainCheckers
    let script: Script
    private let audience = ChainAudience()
    let regions: [Region]
    /// The region that should produce at this point of the story.
    var active: Region
    var demand = SlotDemand()
    /// For the operator's timing and choices.
    var random: SplitMix64
    private var operations = 0

    init(_ plan: TwoRegionPlan, isPrinted: Bool) {
        self.plan = plan
        timeline = Timeline(label: "", isPrinted: isPrinted)
        chain = Chain(plan.chain, on: timeline)
        checkers = ChainCheckers(plan.chain, on: timeline)
        script = Script(on: timeline, checkers)
        random = SplitMix64(seed: plan.seed ^ 0x3C6E_F372_FE94_F82B)
        regions = zip(TwoRegionPlan.names, plan.regions).map { [chain, checkers, audience] name, group in
            var ofRegion = plan.chain
            ofRegion.group = group
            let run = GuardedRun(ofRegion, on: chain, checkers, audience, isPrinted: isPrinted)
            return Region(run, named: name, distance: plan.distance)
        }
        active = regions[0]
        for (index, region) in regions.enumerated() {
            region.join(self)
            for here in region.machines where plan.areNodeosLinked {
                for there in regions[(index + 1)...].flatMap(\.machines) {
                    Port.link(here.nodeos, there.nodeos, delay: plan.distance)
                }
            }
        }
        if plan.hasFinalizerPolicy { chain.policy = FinalizerPolicy(on: chain) }
    }

    var now: Time { timeline.time }

    var broken: (checker: String, facts: String)? {
        audience.broken ?? checkers.broken ?? regions.lazy.compactMap(\.group.broken).first
    }

    func begin() {
        chain.begin()
        for region in regions { region.begin() }
    }

    func run() {
        begin()
        tellStory()
        script.proceed()
        while broken == nil, !script.isOver, timeline.step(until: .max - 1) {}
        guard broken == nil else { return }
        let orphaned = audience.checkAnswers(on: chain, hasOneBranch: chain.isSole)
        checkers.count("confirmed transactions given up", orphaned)
        checkers.count("orphaned blocks", regions.reduce(0) { $0 + $1.orphans.count })
        demand.check(chain, until: now - milliseconds(1000), checkers)
    }

    func end() {
        script.end()
        for region in regions { region.run.end() }
    }

    private func tellStory() {
        expectHealth()
        script.then { [self] in demand.excuse(during: 0..<now, for: "the start") }
        for episode in plan.story {
            script.sleep(random.milliseconds(0...(chain.isSole ? 6000 : 14_000)))
            script.then { [self] in
                timeline.note { "episode: \(episode)" }
                setDisturbed(now..<Time.max)
                switch episode {
                case .switchover(let switchover): play(switchover)
                case .standbyOff(let disturbances): playStandbyOff(disturbances)
                case .outage(let loss, let isConfirmed): playOutage(loss, isConfirmed: isConfirmed)
                case .disaster(let disaster): play(disaster)
                case .killedCommand(let lives, let sequel): playKilledCommand(afterRequests: lives, then: sequel)
                case .partialPartition(let links): playPartialPartition(of: links)
                case .mistake(let mistake): play(mistake)
                case .rivalBranches(let rivalry): play(rivalry)
                }
            }
            expectHealth()
            script.then { [self] in setDisturbed(0..<now) }
        }
        // Only blocks prove that the region which is active in the end can make them.
        watchNextTurn(within: .max)
    }

    private func setDisturbed(_ time: Range<Time>) { for region in regions { region.run.disturbed = time } }

    // MARK: - Steps of all episodes

    func newOperation() -> String {
        operations += 1
        return "operation-\(operations)"
    }

    func expectProduction(within limit: Time = takeOverTime) {
        script.expect("the active region can produce", within: limit) { [self] in
            active.whyNotProducing.map { "\(active.name) says \($0)" }
        }
    }

    func expectHealth() {
        script.expect("both regions become healthy", within: Self.recoveryTime) { [self] in
            active.whyNotProducing.map { "\(active.name) says \($0)" }
                ?? regions.lazy.compactMap { region in region.whyNotHealthy.map { "in \(region.name), \($0)" } }.first
        }
    }

    /// The first own turn that has not begun yet.
    var nextOwnTurn: Turn {
        Turn(containing: plan.chain.nextOwnSlot(after: Turn(containing: BlockTimestamp(at: now).next).end))
    }

    /// Lets the active region make some blocks, unless it would have to wait longer than `limit` for them.
    func watchNextTurn(within limit: Time) {
        script.then { [self] in
            guard !chain.isSole else { return script.sleep(milliseconds(4000)) }
            // The next producer must have built on the turn.
            if nextOwnTurn.start - now <= limit { script.sleep(until: nextOwnTurn.end + milliseconds(2500)) }
        }
    }
}

extension TwoRegionPlan {
    public func run(isPrinted: Bool = false) -> (ChainReport, Violation?) {
        if isPrinted { print(self) }
        let run = TwoRegionRun(self, isPrinted: isPrinted)
        defer { run.end() }
        run.run()
        var report = ChainReport()
        (report.runs, report.simulatedSeconds, report.traceHash) = (1, run.now.inSeconds, run.timeline.traceHash)
        report.counts = run.checkers.counts
        report.counts["events"] = run.timeline.events
        for name in deployment { report.counts[name] = 1 }
        var violation = run.broken.map {
            Violation(seed: seed, checker: $0.checker, facts: "\($0.facts) (\(self))", isOfRegions: true)
        }
        violation?.isOfChain = true
        return (report, violation)
    }

    private static let groupKinds = ["regions of three nodeos", "regions with a witness"]
    private static let chainKinds = ["chains before Savanna", "chains with Savanna"]

    /// The names under which the report counts it.
    private var deployment: [String] {
        [standing.rawValue, Self.groupKinds[hasWitnesses ? 1 : 0], Self.chainKinds[chain.hasSavanna ? 1 : 0]]
    }

    fileprivate static let minima: ChainReport.Minima = [
        (["slots with a block", "heads shown"], 10),
        (["transactions committed"], 2),
        (groupKinds + chainKinds + ["switchovers", "forced switches", "failbacks", "orphaned blocks"], 0.15),
        (Standing.allCases.map(\.rawValue) + ["drills", "standby regions off", "nodeos restored"], 0.05),
        (
            Loss.allCases.map(\.rawValue) + LastBlocks.allCases.map(\.rawValue) + StandbyFault.allCases.map(\.rawValue)
                + Disturbance.allCases.map(\.rawValue)
                + [
                    "switchovers after a dropped block", "switchovers long after the own turn",
                    "switchovers in the own turn", "returns without an answer", "regions confirmed by an operator",
                    "forced switches that had to fetch blocks", "confirmed transactions given up",
                ], 0.01
        ),
        (Sequel.allCases.map(\.rawValue) + Link.allCases.map(\.rawValue), 0.01),
        (Mistake.Ending.allCases.map(\.rawValue), 0.01),
        (Rivalry.Partition.allCases.map(\.rawValue) + Rivalry.counts, 0.005),
        (
            [
                "switches that the peers rolled back", "switches that the peers completed", "remedies followed",
                "new regions lost after the old one's return",
            ], 0.01
        ),
    ]
}

extension ChainReport {
    /// Like `shortfalls`, for runs with two regions.
    public func shortfallsOfTwoRegions() -> [String] { shortfalls(of: TwoRegionPlan.minima) }
}

extension Runner {
    /// Like `run`, for two regions of whole peers on a chain.
    public func runChainsWithTwoRegions() -> (ChainReport, Violation?) {
        let isPrinted = ProcessInfo.processInfo.environment["PRODHA_TRACE"] == "1"
        return runEach(ChainReport(), +) { TwoRegionPlan(seed: $0).run(isPrinted: isPrinted) }
    }
}
