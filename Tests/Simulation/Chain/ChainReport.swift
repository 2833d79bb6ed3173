// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Simulation

/// The statistics of one or more runs on a chain.
public struct ChainReport: Sendable {
    public var runs = 0
    public var simulatedSeconds = 0.0
    var counts: [String: Int] = [:]
    /// Two runs of one seed have the same.
    public var traceHash: UInt64 = 0

    public init() {}

    public static func + (a: ChainReport, b: ChainReport) -> ChainReport {
        var sum = a
        sum.runs += b.runs
        sum.simulatedSeconds += b.simulatedSeconds
        sum.counts.merge(b.counts, uniquingKeysWith: +)
        sum.traceHash ^= b.traceHash
        return sum
    }

    /// The minimum average counts per run, without which the runs prove nothing. They are well below the usual counts.
    typealias Minima = [(names: [String], perRun: Double)]

    private static let minima: Minima = [
        (["blocks of the group", "blocks of the plain producer", "verdicts on slots", "heads shown"], 20),
        (["turns compared", "transactions committed", "transactions refused", "production tests passed"], 1.5),
        (
            [
                "transactions that had to be in a block", "transactions that had to be confirmed",
                "changes of leader in turns", "crashes", "partitions", "replies that waited for a commit",
                "verdicts of missed", "verdicts of dropped",
            ], 0.3
        ),
        (
            ["schedule changes", "key changes", "altered copies", "errors after the effect", "transactions repeated"],
            0.1
        ),
        (
            [
                "lateBlocks", "absentProducer", "backlog", "cutOff", "allLag", "allNodeosRestart", "unlistedNodes",
                "nodeosLags", "nodeosHangs", "nodeosRestarts", "peerKilled", "peerRestarts", "peerCutOff", "transfer",
                "rollingRestart", "slowCommit", "turnByHand", "alarms", "others voted in", "transactions expired",
                "finalizer actions", "failed signatures", "reloads of keys", "messages committed",
                "messages returned to the queue", "messages refused", "acknowledgements lost",
            ], 0.02
        ),
        (["former producers", "survivors", "regions that stood by", "runs with handicaps"], 0.005),
    ]

    /// The counts that are below their minimum.
    public func shortfalls() -> [String] { shortfalls(of: Self.minima) }

    public func shortfallsOfLastingFaults() -> [String] {
        shortfalls(of: [(LastingFault.drawn.map { "\($0)" }, 0.2), (["last resorts"], 0.03)])
    }

    func shortfalls(of minima: Minima) -> [String] {
        minima.flatMap { names, perRun in
            let needed = Int(perRun * Double(runs))
            return names.filter { counts[$0] ?? 0 < needed }.map { "\(counts[$0] ?? 0) \($0), \(needed) are needed" }
        }
    }
}

extension ChainReport: CustomStringConvertible {
    public var description: String {
        "\(runs) runs on a chain, \(Int(simulatedSeconds)) simulated seconds\n"
            + counts.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)" }.joined(separator: ", ")
    }
}

extension Runner {
    /// Like `run`, for whole peers on a chain.
    public func runChains(isStrict: Bool = false, isJudgedFromOutside: Bool = false) -> (ChainReport, Violation?) {
        let isPrinted = ProcessInfo.processInfo.environment["PRODHA_TRACE"] == "1"
        return runEach(ChainReport(), +) { seed in
            var plan = ChainPlan(seed: seed)
            (plan.isStrict, plan.isJudgedFromOutside) = (isStrict, isJudgedFromOutside)
            return plan.run(isPrinted: isPrinted)
        }
    }

    /// Like `runChains`, with faults that nobody repairs.
    public func runChainsWithLastingFaults() -> (ChainReport, Violation?) {
        let isPrinted = ProcessInfo.processInfo.environment["PRODHA_TRACE"] == "1"
        return runEach(ChainReport(), +) { seed in
            var plan = ChainPlan(seed: seed)
            plan.drawLastingFaults()
            return plan.run(isPrinted: isPrinted)
        }
    }
}

extension ChainPlan {
    /// Runs the group, then the plain producer, and compares them.
    public func run(isPrinted: Bool = false) -> (ChainReport, Violation?) {
        if isPrinted { print(self) }
        let run = GuardedRun(self, isPrinted: isPrinted)
        defer { run.end() }
        if lastingFaults.isEmpty { run.run() } else { run.runLastingFaults() }
        if run.broken == nil, lastingFaults.isEmpty { run.audience.checkAnswers(on: run.chain, hasOneBranch: isSole) }
        if run.broken == nil, lastingFaults.isEmpty {
            run.checkers.checkUnexpectedProducers(in: run.chain, peers: run.machines.compactMap { $0?.peer })
            run.checkers.checkInterlude(in: run.chain)
            run.checkers.compare(
                run.chain, plain: runPlainProducer(isPrinted: isPrinted),
                disturbed: run.disturbed, faults: run.injected)
            run.checkers.checkTries()
            run.checkSignerTrouble()
            run.checkQueue()
            run.checkLedgers()
            run.checkProductionTestResults()
            run.checkers.checkElections(disturbed: run.disturbed, faults: run.injected)
        }
        var violation = run.broken.map { Violation(seed: seed, checker: $0.checker, facts: "\($0.facts) (\(self))") }
        violation?.isOfChain = true
        violation?.hasLastingFaults = !lastingFaults.isEmpty
        return (report(of: run), violation)
    }

    private func runPlainProducer(isPrinted: Bool) -> ChainCheckers.PlainResult {
        let chain = Chain(self, on: Timeline(label: "plain", isPrinted: isPrinted))
        defer { chain.end() }
        let nodeos = chain.addOwnNodeos("nodeos")
        chain.begin()
        while chain.timeline.step(until: duration) {}
        let blocks = chain.isNetworkLeftBehind ? Array(sequence(first: nodeos.head, next: \.parent)) : chain.keptBlocks
        // The first checker forbids the group these.
        return (blocks.filter { !chain.isSecondOfItsSlot($0) }, chain.isNetworkLeftBehind)
    }

    private func report(of run: GuardedRun) -> ChainReport {
        var report = ChainReport()
        (report.runs, report.simulatedSeconds, report.traceHash) = (
            1, run.timeline.time.inSeconds, run.timeline.traceHash
        )
        report.counts = run.checkers.counts
        for fault in run.injected { report.counts[fault.name, default: 0] += 1 }
        let group = run.group.report
        let more = [
            "events": run.timeline.events, "crashes": group.crashes, "partitions": group.partitions,
            "schedule changes": schedules.count - 1, "key changes": keyChange == nil ? 0 : 1,
        ]
        report.counts.merge(more, uniquingKeysWith: +)
        return report
    }
}
