// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Decides whether a peer that has started without data restarts by itself, to take settings that the group had before.
/// It does so once at most. A change that an operator makes later restarts nothing, because all peers of a young group
/// would go down together.
struct NewcomerSettings {
    /// In Unix milliseconds; nil for a peer with data, and after the decision.
    private var startedAt: Int64?

    init(hasData: Bool, knows shared: SharedConfiguration, at now: Int64) {
        startedAt = hasData || !shared.isEmpty ? nil : now
    }

    /// Call this after each change of the shared configuration.
    /// - Parameter hasPendingSettings: one of its settings needs a restart here.
    mutating func mustRestart(for shared: SharedConfiguration, hasPendingSettings: Bool, produces: Bool) -> Bool {
        guard let startedAt, hasPendingSettings else { return false }
        self.startedAt = nil
        let isNewer: Bool = shared.entries.contains { entry in
            if case .setting = entry.item { entry.version >= startedAt } else { false }
        }
        return !isNewer && !produces
    }
}
