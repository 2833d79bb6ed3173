// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Guard
import Raft

/// Keeps the heads that dialled nodes have announced long enough for the owner to read them, even if their links end at once.
struct P2PAnnouncements {
    private static let memory = Duration.seconds(3)

    /// The latest one of each node.
    private var latest: [(head: AnnouncedHead, at: Instant)] = []

    mutating func note(_ head: AnnouncedHead, at now: Instant) {
        latest.removeAll { $0.head.source == head.source || now - $0.at >= Self.memory }
        latest.append((head, now))
    }

    /// Those of the nodes on other forks, which the owner may ignore, and then the highest of the others.
    /// - Parameter linked: those of the links that last.
    func heads(with linked: [AnnouncedHead], at now: Instant) -> [AnnouncedHead] {
        let all = linked + latest.filter { now - $0.at < Self.memory }.map(\.head)
        return all.filter(\.isOnOtherFork) + [all.filter { !$0.isOnOtherFork }.max()].compactMap(\.self)
    }
}
