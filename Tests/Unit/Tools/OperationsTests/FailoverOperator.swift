// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Foundation
import NIOConcurrencyHelpers
import SwitchEngine
import Testing
import Vocabulary

@testable import Operations

/// Runs one `prodha failover` against the fake regions. Its clock advances only during waits, by five times the
/// requested pause.
struct Operator: Sendable {
    var fakes: FakeRegions
    var who = "alice@ops-1"
    /// How often ^C was pressed.
    var interruptions: @Sendable () -> Int = { 0 }
    /// The answers typed at the prompts, in order; nil if there is no terminal.
    var typed: [String]?
    /// Called for each line of the plan and the progress.
    var onProgress: @Sendable () -> Void = {}
    var isVerbose = true
    let told = NIOLockedValueBox<[String]>([])

    init(_ fakes: FakeRegions) { self.fakes = fakes }

    func callAsFunction(_ request: FailoverRequest) async throws -> FailoverReport {
        let source = try fakes.source()
        return await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                var time: Int64 = 0
                var answers = typed ?? []
                let runner = FailoverRunner(
                    fakes.net.client(source), who: who, reason: "drill of the test", isVerbose: isVerbose,
                    interruptions: interruptions,
                    progress: { line in
                        told.withLockedValue { $0.append(line) }
                        onProgress()
                    },
                    ask: typed == nil ? nil : { _ in answers.isEmpty ? nil : answers.removeFirst() })
                // These limits are in real time. Only a test that loses answers on purpose must see one run out.
                runner.limits = .init(statusMS: 30_000, answerMS: fakes.world.fault == nil ? 30_000 : 60)
                runner.timing = Timing(now: { time }, timeOfDay: { 1_800_000_000_500 }, pause: { time += 5 * $0 })
                continuation.resume(returning: runner.run(request))
            }
        }
    }
}

/// Checks that at most one region is active, no switch is open, and no block is lost.
func expectSettled(
    _ fakes: FakeRegions, _ outcome: FailoverReport, _ comment: String,
    _ location: SourceLocation = #_sourceLocation
) {
    fakes.deliverTheRest()
    let world = fakes.world
    let comment = Comment(
        rawValue: "\(comment): \(outcome.kind) \(outcome.message); \(world.changes)")
    #expect(world.violations.isEmpty, comment, sourceLocation: location)
    #expect(
        world.regions.values.allSatisfy { $0.openSwitch == nil }, comment, sourceLocation: location)
    let active = world.regions.filter { $0.value.standing == .active }.keys
    switch outcome.kind {
    case .done, .unchanged:
        #expect(
            Array(active) == ["west"] || Array(active) == ["east"], comment, sourceLocation: location)
    case .rolledBack, .refused: #expect(Array(active) == ["east"], comment, sourceLocation: location)
    default: Issue.record(comment, sourceLocation: location)
    }
    if fakes["west"].standing == .active, let base = fakes["west"].base {
        #expect(base == fakes["east"].head, comment, sourceLocation: location)
        let next = fakes["west"].blocks.first { $0.number == base.number + 1 }
        if let next {
            #expect(LoggedBlock(next)?.previous == base.id, comment, sourceLocation: location)
        }
    }
}

extension LoggedBlock {
    init?(_ block: FakeRegions.Block) {
        self.init(
            BlockDocument(blockNum: block.number, blockID: block.id, block: HexBytes(block.bytes)))
    }
}
