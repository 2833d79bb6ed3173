// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import Operations

/// Derives events from successive rounds of status requests.
struct Watcher {
    static let period = Duration.seconds(1)
    /// The timeout for each peer. A later answer would be too old for the prompt.
    static let timeout = Duration.seconds(1)

    /// The view with which the next round is compared.
    var view: ClusterView?
    var lastRound: Inspection?

    mutating func events(after round: Inspection) -> [ClusterEvent] {
        let new = ClusterView(Self.smoothed(lastRound, round))
        let events = view.map { ClusterEvent.between($0, new) } ?? []
        view = new
        lastRound = round
        return events
    }

    /// A peer that misses one answer is not reported as down: its last answer counts until it misses two.
    static func smoothed(_ old: Inspection?, _ new: Inspection) -> Inspection {
        guard let old else { return new }
        var result = new
        for index in result.reports.indices {
            guard case .noAnswer? = result.reports[index].failure,
                let before = old.reports.first(where: { $0.target.isSame(as: result.reports[index].target) }),
                before.answer != nil
            else { continue }
            result.reports[index] = before
        }
        return result
    }
}

extension Session {
    /// Polls all peers in the background until the session ends, for the prompt and for events.
    /// - Parameter report: called on the event loop after each round.
    func poll(_ watcher: Watcher = Watcher(), report: @escaping @Sendable (ClusterView, [ClusterEvent]) -> Void) {
        guard !isOver else { return }
        let next = NIODeadline.now() + TimeAmount(Watcher.period)
        // Unreadable credentials are ignored here, because the next command reports them.
        let inspector =
            (try? inspector(timeout: Watcher.timeout))
            ?? Inspector(source: source, timeout: Watcher.timeout, credentials: .none, eventLoop: loop)
        inspector.inspect().whenSuccess { round in
            var watcher = watcher
            let view = ClusterView(round)
            self.update(with: view)
            report(view, watcher.events(after: round))
            self.loop.scheduleTask(deadline: next) { [watcher] in self.poll(watcher, report: report) }
        }
    }
}
