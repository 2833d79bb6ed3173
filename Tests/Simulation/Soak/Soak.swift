// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import ChainSimulation
import Foundation
import Scenarios
import Simulation

/// The simulator as a program, for release builds: many seeds at full speed.
@main struct Soak: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Runs the simulator over many seeds, and stops at the first broken promise.",
        discussion: """
            Prints the seeds and simulated hours that were clean, and how many seeds a second. Without --seeds it continues \
            until it is stopped. Exit code 1: a promise was broken, or too little happened.
            """,
        subcommands: [Run.self, Play.self, Moments.self], defaultSubcommand: Run.self)
}

struct Run: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Run seeds, one after the other.")

    @Option(help: "How many; without it, until stopped.") var seeds: Int?
    @Option(help: "The first one.") var first: UInt64 = 1
    @Option(help: "Threads.") var threads = 2
    @Option(help: "Simulated seconds of each run.") var seconds = 60
    @Flag(help: "Say nothing of what goes well.") var quiet = false
    @Flag(help: "Two regions, and operators who switch between them; with --chain, of whole peers.") var regions = false
    @Flag(help: "Change the members in every seed, instead of in about half of them.") var members = false

    @Flag(help: "A group loses its quorum, one peer continues alone, and the others return.") var survivor = false
    @Flag(help: "Whole peers on a chain, compared with a plain producer.") var chain = false
    @Flag(help: "With --chain: faults that nobody repairs, after which blocks must come.") var lasting = false
    @Flag(help: "With --chain: make no exception in the comparison with a plain producer.") var strict = false
    @Flag(help: "With --chain: check only what outside nodes and clients see.") var outside = false
    @Flag(help: "Continue after a broken promise, and print one line for each.") var keepGoing = false

    private static let batch = 250

    func run() throws {
        if chain, regions {
            try run(ChainReport(), +, \.runs, \.simulatedSeconds, ChainReport.shortfallsOfTwoRegions) {
                $0.runChainsWithTwoRegions()
            }
        } else if chain, lasting {
            try run(ChainReport(), +, \.runs, \.simulatedSeconds, ChainReport.shortfallsOfLastingFaults) {
                $0.runChainsWithLastingFaults()
            }
        } else if chain {
            try run(ChainReport(), +, \.runs, \.simulatedSeconds, ChainReport.shortfalls) {
                $0.runChains(isStrict: strict, isJudgedFromOutside: outside)
            }
        } else if survivor {
            try run(SurvivorReport(), +, \.runs, \.simulatedSeconds, SurvivorReport.shortfalls) { $0.runSurvivors() }
        } else if regions {
            try run(RegionsReport(), +, \.runs, \.simulatedSeconds, RegionsReport.shortfalls) { [seconds] runner in
                runner.runRegions { $0.duration = .seconds(seconds) }
            }
        } else {
            try run(Report(), +, \.runs, \.simulatedSeconds, Report.shortfalls) { [seconds, members] runner in
                var runner = runner
                runner.change = { plan in
                    plan.duration = .seconds(seconds)
                    if members, plan.spares == 0 { plan.spares = 3 }
                }
                return runner.run()
            }
        }
    }

    private func run<Result>(
        _ nothing: Result, _ sum: (Result, Result) -> Result, _ runs: (Result) -> Int, _ time: (Result) -> Double,
        _ shortfalls: (Result) -> () -> [String], _ batch: (Runner) -> (Result, Violation?)
    ) throws {
        let start = ContinuousClock.now
        var report = nothing
        var next = first
        var hasFailed = false
        while seeds.map({ runs(report) < $0 }) ?? true {
            let count = keepGoing ? 1 : min(Self.batch, seeds.map { $0 - runs(report) } ?? .max)
            let runner = Runner(firstSeed: next, seeds: count, threads: threads)
            let (more, violation) = batch(runner)
            report = sum(report, more)
            if let violation {
                print(keepGoing ? "\(violation.description.prefix { $0 != "\n" })" : "\(violation)")
                guard keepGoing else { throw ExitCode.failure }
                fflush(nil)
                hasFailed = true
            }
            next += UInt64(runner.seeds)
            let rate = Double(runs(report)) / ((ContinuousClock.now - start) / .seconds(1))
            if !quiet, !keepGoing {
                print(
                    "seeds \(first) to \(next - 1): clean, \(oneDecimal(time(report) / 3600)) simulated hours,"
                        + " \(oneDecimal(rate)) seeds/s")
                fflush(nil)
            }
        }
        if !quiet { print(report) }
        // A few seeds are a replay, and prove nothing either way.
        let missing = runs(report) < 100 ? [] : shortfalls(report)()
        for shortfall in missing { print("too little happened: \(shortfall)") }
        guard missing.isEmpty, !hasFailed else { throw ExitCode.failure }
    }

    private func oneDecimal(_ number: Double) -> String { String(format: "%.1f", number) }
}

struct Play: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Play scenarios, and say which failed.")

    @Argument(help: "Files of Tests/Simulation/Scenarios.") var files: [String]

    func run() throws {
        var failed = false
        for file in files {
            do {
                try Script.play(try String(contentsOfFile: file, encoding: .utf8))
            } catch let failure as Script.Failure {
                print("\(file), \(failure)")
                failed = true
            }
        }
        if failed { throw ExitCode.failure }
    }
}

struct Moments: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Run the written plans on a chain and the table of starts, until one fails.")

    @Argument(help: "Only those whose names begin so.") var names: [String] = []
    @Flag(help: "Continue after a moment has failed.") var keepGoing = false

    /// Each with the function that runs it, and returns its failure.
    private static var all: [(name: String, run: (_ isPrinted: Bool) -> String?)] {
        Moment.all.map { moment in (moment.name, { moment.run(isPrinted: $0).map { "\($0)" } }) }
            + StartCell.all.map { cell in (cell.description, cell.run) }
    }

    func validate() throws {
        guard let unknown = names.first(where: { name in !Self.all.contains { $0.name.hasPrefix(name) } }) else {
            return
        }
        let known = Moment.all.map(\.name).joined(separator: ", ")
        throw ValidationError("there is no moment \(unknown), only \(known), and cells such as \(StartCell.sample[0])")
    }

    func run() throws {
        let isPrinted = ProcessInfo.processInfo.environment["PRODHA_TRACE"] == "1"
        var hasFailed = false
        for moment in Self.all where names.isEmpty || names.contains(where: moment.name.hasPrefix) {
            guard let failure = moment.run(isPrinted) else { continue }
            print("moment \(moment.name): \(failure)")
            hasFailed = true
            guard keepGoing else { break }
        }
        if hasFailed { throw ExitCode.failure }
    }
}
