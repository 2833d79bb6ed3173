// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// The pause between tries of a peer that kept only some of its blocks, as all others did. The cause can end unseen on one
/// machine. The pause doubles, so that leadership comes to rest if the cause lasts.
struct RetryPause {
    private static let longest = Duration.seconds(6 * 3600)

    private(set) var length = Duration.seconds(600)

    mutating func extend() { length = min(length * 2, Self.longest) }
}
