// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import CommandKit
import Vocabulary

/// Finds the moment just after a producer's turn, from the producers of a nodeos's head as they are seen one by one.
public struct TurnEnd {
    /// Longer than a round of 21 producers. A producer without a block in this time does not produce.
    public static let longestWait = Duration.seconds(150)
    private static let interval = Duration.milliseconds(100)

    private let producers: Set<String>
    private var isInTurn = false

    public init(of producers: Set<String>) { self.producers = producers }

    mutating func isReached(headProducer: String) -> Bool {
        defer { isInTurn = producers.contains(headProducer) }
        return isInTurn && !producers.contains(headProducer)
    }

    /// Blocks the calling thread, for at most `longestWait`.
    public mutating func wait(asking address: String) throws(CommandError) {
        let names = producers.sorted().joined(separator: ",")
        guard try !RunningNodeos.ask(at: address, about: []).producers.isDisjoint(with: producers) else {
            return Invocation.current.narrate("\(names) is not in the schedule, so there is no turn to wait for")
        }
        let text = "waiting for the end of the next turn of \(names)"
        Invocation.current.narrate(text)
        let poll = Poll(every: Self.interval, timeout: Self.longestWait, progress: { _ in })
        try poll.run { () throws(CommandError) -> Poll.Step<Void> in
            let producer = try RunningNodeos.info(at: address).headProducer.map { "\($0)" } ?? ""
            return .unless(isReached(headProducer: producer) ? nil : text)
        }
    }
}
