// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Whose blocks the gates guard.
public enum GuardedProducers: Hashable, Sendable {
    /// The group produces all blocks, so nodeos's head must be the group's head.
    case all
    /// Other producers make blocks before and after the group's.
    case only(Set<Name>)

    public func contains(_ producer: Name) -> Bool {
        switch self {
        case .all: true
        case .only(let names): names.contains(producer)
        }
    }
}
