// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Vocabulary

/// A peer's report about its region, for the peers of other regions.
public struct RegionReport: Hashable, Sendable {
    public var name: String
    public var epoch: Epoch
    public var activity: RegionActivity
    public var activatedEpoch: Epoch
    /// The report is up to date: its peer holds the lease, or has heard its leader recently and has caught up.
    public var isCurrent: Bool
    /// A follower may not know yet what its leader has just committed. This is not stored or passed on.
    public var isOfFollower: Bool
    /// When a survivor last went on alone there, in milliseconds since 1970. This is not stored or passed on.
    public var survivedAt: Int64?
    /// The chain in the region's log. This is not stored or passed on.
    public var chainID: Checksum256?
    public var head: BlockID?
    /// The last block that the region inherited from another one; nil if unknown.
    public var inherited: BlockID?

    public init(
        name: String, epoch: Epoch, activity: RegionActivity, activatedEpoch: Epoch, isCurrent: Bool,
        head: BlockID? = nil, inherited: BlockID? = nil, isOfFollower: Bool = false, survivedAt: Int64? = nil,
        chainID: Checksum256? = nil
    ) {
        self.name = name
        self.epoch = epoch
        self.activity = activity
        self.activatedEpoch = activatedEpoch
        self.isCurrent = isCurrent
        self.isOfFollower = isOfFollower
        self.survivedAt = survivedAt
        self.chainID = chainID
        self.head = head
        self.inherited = inherited
    }

    /// The report as a peer passes it on within its group. It does not count as an answer of the other region.
    public var asSecondHand: RegionReport {
        var report = self
        report.isCurrent = false
        return report
    }
}
