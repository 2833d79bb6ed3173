// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOConcurrencyHelpers
import NIOCore
import Operations

/// Polls the status of all peers once a second, in the background, for the prompt and for events.
final class Watcher: Sendable {
    static let period = TimeAmount.seconds(1)
    /// The timeout for each peer. A later answer would be too old for the prompt.
    static let timeout = Duration.seconds(1)

    struct Observation: Sendable {
        var view: ClusterView
        /// The changes since the previous observation.
        var events: [ClusterEvent]
        var at: ContinuousClock.Instant
    }

    private let loop: any EventLoop
    private let inspector: @Sendable () -> Inspector
    private let report: @Sendable (Observation) -> Void
    private let isOver = NIOLockedValueBox(false)
    /// The last answers, and the view that was made of them.
    private let last: NIOLoopBoundBox<(found: Inspection, view: ClusterView)?>

    /// - Parameter report: called on the event loop.
    init(
        _ loop: any EventLoop, inspector: @escaping @Sendable () -> Inspector,
        report: @escaping @Sendable (Observation) -> Void
    ) {
        (self.loop, self.inspector, self.report) = (loop, inspector, report)
        last = .makeBoxSendingValue(nil, eventLoop: loop)
    }

    func begin() { loop.execute { self.observe() } }

    func end() { isOver.withLockedValue { $0 = true } }

    private func observe() {
        guard !isOver.withLockedValue({ $0 }) else { return }
        let start = NIODeadline.now()
        inspector().inspect().hop(to: loop).whenSuccess { found in
            let before = self.last.value
            let view = ClusterView(Self.smoothed(before?.found, found))
            self.last.value = (found, view)
            let events = before.map { ClusterEvent.between($0.view, view) } ?? []
            self.report(Observation(view: ClusterView(found), events: events, at: .now))
            self.loop.scheduleTask(deadline: start + Self.period) { self.observe() }
        }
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
