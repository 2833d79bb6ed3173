// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

// Several regions, each with a group of its own: what they tell each other, and the switch from one to another.

/// What a peer says of its region to those of others.
public struct RegionReport: Hashable, Sendable {
    public var name: String
    public var epoch: UInt64
    public var activity: RegionActivity
    public var activatedEpoch: UInt64
    /// The peer that says so leads with a lease, or heard its leader a moment ago, and has caught up: so it stands.
    public var isCurrent: Bool
    public var head: BlockID?
    /// The last block that the region has of others; nil where that is not known.
    public var inherited: BlockID?

    public init(
        name: String, epoch: UInt64, activity: RegionActivity, activatedEpoch: UInt64, isCurrent: Bool,
        head: BlockID? = nil, inherited: BlockID? = nil
    ) {
        self.name = name
        self.epoch = epoch
        self.activity = activity
        self.activatedEpoch = activatedEpoch
        self.isCurrent = isCurrent
        self.head = head
        self.inherited = inherited
    }

    /// As one peer tells another what it heard: an answer to nobody's question.
    public var asHearsay: RegionReport {
        var report = self
        report.isCurrent = false
        return report
    }
}
