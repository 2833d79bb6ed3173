// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Finds blocks of a guarded producer that the chain has built on although the group did not commit them. They show
/// that a nodeos outside the group has the key.
package struct SignedElsewhereWatch {
    /// How long a finding is reported: several rounds of 21 producers, so a nodeos that keeps producing renews it.
    static let memory = Duration.seconds(600)
    private static let mostSuspects = 64

    /// Blocks that may still turn out to be the group's, because this peer's log can lag behind its nodeos.
    private var suspects: [BlockID] = []
    /// The log does not show who signed the blocks up to this height.
    private var unknownUpTo: UInt32 = 0
    private var latest: (id: BlockID, at: Instant)?
    package private(set) var count: UInt64 = 0

    package init() {}

    package func finding(at now: Instant) -> BlockID? { latest.flatMap { now - $0.at < Self.memory ? $0.id : nil } }

    /// The local nodeos has verified these blocks and their children. The log did not have them when they arrived.
    mutating func suspect(_ ids: [BlockID]) { suspects = Array((suspects + ids).suffix(Self.mostSuspects)) }

    /// The log has jumped to this height, by a snapshot or because the region starts there.
    package mutating func logJumped(to height: UInt32) { unknownUpTo = height }

    /// Another region has committed blocks up to this height, so they prove no further nodeos.
    mutating func excuse(upTo height: UInt32) {
        suspects.removeAll { $0.blockNumber <= height }
        if latest?.id.blockNumber ?? .max <= height { latest = nil }
    }

    /// - Parameters:
    ///   - completeUpTo: the log has every block that the group has committed up to this height.
    ///   - committed: the log's block at a height.
    /// - Returns: a block to raise an alarm for, unless one is raised already.
    mutating func judge(completeUpTo: UInt32, committed: (UInt32) -> BlockID?, at now: Instant) -> BlockID? {
        suspects.removeAll { $0.blockNumber <= unknownUpTo || committed($0.blockNumber) == $0 }
        let proven = suspects.filter { $0.blockNumber <= completeUpTo }
        guard let last = proven.max(by: { $0.blockNumber < $1.blockNumber }) else { return nil }
        suspects.removeAll { $0.blockNumber <= completeUpTo }
        count += UInt64(proven.count)
        defer { latest = (last, now) }
        return finding(at: now) == nil ? last : nil
    }
}

extension NodeosGuard {
    /// A block that proves that another nodeos has the key, unless the alarm is raised already. Call this regularly.
    mutating func findBlockSignedElsewhere(_ facts: Facts) -> BlockID? {
        let (state, ids) = (facts.state, committedIDs)
        // Two regions have signed until one of them stopped. The alarm would keep production from failing back.
        for other in facts.replica.regions.heard.values.map(\.report) where other.activity != .active || !facts.isActive
        {
            if let head = other.head { signedElsewhere.excuse(upTo: head.blockNumber) }
        }
        guard let head = state.head?.block, state.region.activity == .active else { return nil }
        // A leader with a lease has applied everything that was ever committed.
        let completeUpTo = [nil, .askingMembers].contains(facts.groupObstacle) ? .max : head.number
        return signedElsewhere.judge(completeUpTo: completeUpTo, committed: { ids[$0] }, at: facts.now)
    }
}
