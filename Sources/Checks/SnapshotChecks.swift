// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

extension Check {
    /// It never passes, so that `doctor` always shows the age.
    static let snapshots = Check(
        "snapshots", .note, label: "snapshots",
        promise: "the age of the region's newest snapshot of nodeos, from which prodha reinit can restore all of them",
        remedy: "prodha snapshot makes one on a follower's machine, and its manual page describes a timer for that",
        alert: nil
    ) { facts in
        let kept = facts.all.compactMap { status in status.evidence?.snapshots.map { (status.peer.id, $0.newest) } }
        guard !kept.isEmpty, !facts.isNew else { return .skipped("no peer reports snapshots, or the group is new") }
        let times = kept.compactMap { peer, newest in newest.map { (peer: peer, time: $0) } }
        guard let newest = times.max(by: { $0.time < $1.time }) else {
            return .failed("no peer keeps a snapshot of nodeos, which you need if all machines lose power")
        }
        let age = Double(facts.now.unixMilliseconds - newest.time.unixMilliseconds)
        return .failed("the newest snapshot of nodeos is \(span(age)) old, and peer \(newest.peer) keeps it")
    }
}
