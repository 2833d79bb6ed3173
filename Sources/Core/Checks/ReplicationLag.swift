// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// How far a standby region is behind the active one: what a forced switch would lose now, unless it can fetch the blocks from
/// a node outside.
public struct ReplicationLag: Hashable, Sendable {
    /// The active region.
    public let region: String
    public let blocks: UInt32
    /// The age of the standby's last block; 0 if it lacks none.
    public let time: Milliseconds

    /// "2 blocks, 1.1 s behind east".
    public var text: String { "\(counted(Int(blocks), "block")), \(span(time.value)) behind \(region)" }
}

/// The length of a slot in milliseconds.
let slotMS = 500.0

extension CheckInput {
    /// Nil unless the region is standby, and the active one has just answered or been heard.
    public var replicationLag: ReplicationLag? {
        guard !status.production.regionActive else { return nil }
        let heard = all.flatMap(\.regions).filter { $0.ageMS.map { $0 <= Thresholds.regionReport } == true }
        let reported = heard.compactMap(\.report).filter { $0.state == .active }.map { ($0.region, $0.head?.blockNum) }
        let asked = regionsThatMatter.map { ($0.status.peer.region, $0.status.production.head?.blockNum) }
        guard case (let region, let goal?)? = (asked + reported).max(by: { $0.1 ?? 0 < $1.1 ?? 0 }) else { return nil }
        let heads: [(height: UInt32, age: Milliseconds?)] = all.compactMap { peer in
            guard let nodeos = peer.nodeos else {
                // Without nodeos, peers fetch the active region's last block.
                return peer.regions.first { $0.name == region }?.held.flatMap { hasNodeos ? nil : ($0.blockNum, nil) }
            }
            return peer.isAtOrphanedBlock ? nil : nodeos.usableHead.map { ($0.blockNum, peer.liveChain?.headAgeMS) }
        }
        guard let best = heads.max(by: { $0.height < $1.height }) else { return nil }
        let blocks = goal - min(goal, best.height)
        return ReplicationLag(
            region: printable(region, limit: 64), blocks: blocks,
            time: blocks == 0 ? 0 : best.age ?? Milliseconds(Double(blocks) * slotMS))
    }

    private var hasNodeos: Bool { all.contains { $0.nodeos != nil } || status.peer.isWitness }

    fileprivate var lagOutcome: Check.Outcome {
        guard hasNodeos, let lag = replicationLag else { return .skipped("no nodeos follows an active region") }
        guard lag.blocks > Thresholds.replication else { return .passed }
        return .failed(Symptom("the region is \(lag.text)", involving: all.filter { $0.nodeos != nil }.map(\.peer.id)))
    }
}

extension Check {
    static let replicationLag = Check(
        "replication_lag", .warning, about: .group, label: "replication lag",
        promise: "a standby's nodeos has all but the last \(Thresholds.replication) blocks of the active region",
        remedy:
            "a forced switch would lose these blocks; check the p2p links between the regions, and the load of the nodeos",
        alert: Alert("ProdhaReplicationLag", after: "30s"),
        explainedBy: [
            .eachInvolved("snapshot_pause"), Cause(scope: .eachInvolved, checks: nil), .anywhere("region_switch"),
        ]
    ) { $0.lagOutcome }
}

extension StatusDocument {
    /// Its nodeos stands at the region's last block, which another region has orphaned. With Savanna, that block need not be
    /// irreversible, so nodeos has not diverged.
    public var isAtOrphanedBlock: Bool {
        guard let loss = production.superseded, loss.hasOrphans, production.holdsLastBlock else {
            return false
        }
        return loss.head?.blockNum == nodeos?.usableHead?.blockNum
    }
}

extension StatusDocument.Nodeos {
    /// Nil unless this nodeos answers and is on the group's chain.
    public var usableHead: BlockReference? {
        reachable && condition != .wrongChain && condition != .diverged ? head : nil
    }
}
