// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import Logging
import Raft

/// Logs the problems that last. Each part of a peer says regularly whether its problem holds, and keeps no timer for that.
final class ProblemLog {
    enum Problem: Hashable {
        case standstill, distantPeers, diskBacklog, forbiddenByFile, waitsForGroup, superseded
        case sharedConfigurationCopy, sharedConfigurationFetch, invitation
        case newGroupIsStandby, startHindered, unexpectedProducers, pausedByOthers
        /// By `StatusDocument.Stay.reason`.
        case leaderStays(String)
        case certificate(OwnCertificates.Use)

        /// How long it must have lasted before its first line.
        fileprivate var patience: Duration {
            switch self {
            case .standstill, .waitsForGroup: FindingWatch.patience
            default: .zero
            }
        }

        /// How often the line is repeated; nil for never.
        fileprivate var interval: Duration? {
            switch self {
            case .forbiddenByFile, .newGroupIsStandby: nil
            case .certificate: .seconds(86_400)
            default: .seconds(60)
            }
        }
    }

    private let logger: Logger
    private var states = LastingStates<Problem>()

    init(_ logger: Logger) { self.logger = logger }

    /// A problem that has ended is logged at once when it returns. For one that may come and go every few seconds, call
    /// this only while it holds, so that it keeps its interval.
    func log(
        _ problem: Problem, if holds: Bool = true, at now: Instant, level: Logger.Level = .warning,
        _ text: @autoclosure () -> String
    ) {
        if case .holds = update(problem, holds: holds, at: now) { logger.log(level: level, "\(text())") }
    }

    /// For a problem that needs more than a fixed line.
    @discardableResult
    func update(_ problem: Problem, holds: Bool, at now: Instant) -> LastingStates<Problem>.Report? {
        states.update(
            problem, holds: holds, patience: problem.patience, interval: problem.interval, at: now.sinceOrigin)
    }
}

extension Instant {
    var sinceOrigin: Duration { .nanoseconds(nanoseconds) }
}
