// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Queue
import Raft
import Testing

@Suite struct ConsumerWatchTests {
    private static let counted = QueueCount(consumers: 1, messages: 0)
    /// A node that is cut off says this, too.
    private static let empty = QueueCount(consumers: 0, messages: 0)
    private static let standing = QueueCount(consumers: 0, messages: 3)
    private static let rounds: [([QueueCount?], ConsumerWatch.Verdict)] = [
        ([counted, counted], .stay), ([empty, counted], .stay), ([standing, counted], .stay), ([empty, nil], .stay),
        ([empty], .stay), ([nil], .stay), ([nil, counted], .stay), ([empty, empty, counted, counted], .stay),
        ([empty, empty], .move(to: 1)), ([standing], .move(to: 1)), ([nil, standing], .move(to: 2)),
        ([empty, standing, standing, standing], .move(to: 2)), ([nil, nil], .unconfirmed),
    ]

    private let start = Instant(nanoseconds: 0)

    /// - Returns: the nodes that were asked.
    private func round(of watch: inout ConsumerWatch, _ answers: [QueueCount?]) -> [Int] {
        let now = watch.nextWake ?? start
        var asked: [Int] = []
        while let node = watch.question(at: now) {
            asked.append(node)
            watch.answered(answers[node - 1], at: now)
        }
        return asked
    }

    @Test(arguments: rounds.indices) func aSessionMovesOnlyIfTheOtherNodesDoNotCountIt(index: Int) {
        let (answers, verdict) = Self.rounds[index]
        var watch = ConsumerWatch(listedNodes: answers.count + 1, at: start)
        _ = round(of: &watch, answers)
        #expect(watch.verdict == verdict)
    }

    @Test func aSecondNodeInTheMinorityDelaysTheMoveByOneRound() {
        let answers = [Self.counted, Self.empty, Self.empty, Self.empty]
        var watch = ConsumerWatch(listedNodes: 5, at: start)
        let asked = [round(of: &watch, answers), round(of: &watch, answers)]
        #expect(asked == [[1], [2, 3, 4, 1]] && watch.verdict == .move(to: 2))
    }

    @Test func aDeliveryEndsTheRoundAndPostponesTheNext() {
        var watch = ConsumerWatch(listedNodes: 2, at: start)
        let due = start + ConsumerWatch.interval
        let asked = [watch.question(at: start), watch.question(at: due), watch.question(at: due)]
        watch.delivered(at: due)
        watch.answered(Self.standing, at: due)
        #expect(asked == [nil, 1, nil] && watch.verdict == .stay && watch.nextWake == due + ConsumerWatch.interval)
    }

    @Test func withOneNodeNobodyIsAsked() { #expect(ConsumerWatch(listedNodes: 1, at: start).nextWake == nil) }
}
