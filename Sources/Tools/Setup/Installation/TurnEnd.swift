// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import CommandKit
import Vocabulary

/// Finds the moment just after a producer's turn, from the producers of a nodeos's head as they are seen one by one.
public struct TurnEnd {
    /// Longer than a round of 21 producers. A producer without a turn in this time is not in the schedule.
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
        Invocation.current.sink.writeError(line: "waiting for the end of the next turn of \(names)")
        let deadline = ContinuousClock.now + Self.longestWait
        while ContinuousClock.now < deadline {
            if isReached(headProducer: try RunningNodeos.info(at: address).headProducer.map { "\($0)" } ?? "") {
                return
            }
            Pause.until(.now + Self.interval)
        }
    }
}
