// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// How a command that changes something has ended.
public enum OutcomeKind: String, Hashable, Sendable {
    case done
    /// The requested state was already in effect, or there is no switch to resume.
    case unchanged
    /// A dry run found no obstacle.
    case wouldBegin = "would_begin"
    case failed
    /// Nothing was done.
    case refused
    /// The old region is active again, or a forced switch activated nothing.
    case rolledBack = "rolled_back"
    /// The change may or may not have been made.
    case unknown
    /// A switch has begun and not ended, or only some peers have made the change.
    case halfway
    /// The arguments make no sense for this cluster.
    case usage
    /// No peer could be asked, so nothing was done.
    case unreachable
    /// The operator stopped waiting before anything was done.
    case interrupted
    /// The peer requires a token, or a different one.
    case denied

    public var exitCode: Int32 {
        switch self {
        case .done, .unchanged, .wouldBegin: 0
        case .failed: 1
        case .refused: 3
        case .rolledBack: 4
        case .unknown: 5
        case .halfway: 6
        case .usage: 64
        case .unreachable: 69
        case .denied: 77
        case .interrupted: 130
        }
    }
}
