// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Whether the region produces.
public enum ProductionState: Hashable, Sendable {
    /// Exactly one peer reports that it may produce.
    case producing(Int)
    case severalMayProduce([Int])
    case standby
    case paused
    /// The region cannot produce yet, for a transient reason.
    case waiting(CanProduceReason, remaining: Milliseconds?)
    case stopped(CanProduceReason)
    /// The leader, if there is one, did not give a status.
    case unknown
    /// No peer answered.
    case unreachable

    public var name: String {
        switch self {
        case .producing: "producing"
        case .severalMayProduce: "several_may_produce"
        case .standby: "standby"
        case .paused: "paused"
        case .waiting: "waiting"
        case .stopped: "stopped"
        case .unknown: "unknown"
        case .unreachable: "unreachable"
        }
    }

    public var reason: CanProduceReason? {
        switch self {
        case .waiting(let reason, _), .stopped(let reason): reason
        case .standby: .regionStandby
        case .paused: .regionPaused
        case .producing, .severalMayProduce, .unknown, .unreachable: nil
        }
    }
}
