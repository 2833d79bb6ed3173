// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// Which nodeos of a standby region could continue the chain. The checks before a switch and the switch itself ask for the
/// same, so a switch that has passed them does not wait for another nodeos.
package struct StandbyReplication {
    /// How far a nodeos may lag on a chain that grows.
    static let reach = Int64(Thresholds.replication)

    let attached: [(peer: PeerView, nodeos: StatusDocument.Nodeos)]
    /// Those without a fault that are too far from the old region's head, as sentences.
    let distant: [String]
    /// Why each of the others has not caught up.
    let troubles: [String]
    package let caughtUp: [PeerView]

    /// - Parameter old: nil if it is lost.
    package init(of new: RegionView, following old: RegionView?) {
        attached = new.peers.compactMap { peer in peer.status?.nodeos.map { (peer, $0) } }
        let faults = new.findings.filter { $0.check.subject == .chainHead }.uniqued(by: \.peer)
        // On a chain at rest, no new block makes a nodeos ask for those that it has missed. The switch brings only the last one.
        let reach = old.map { $0.isSeenProducing || $0.isAmongOthers } ?? true ? Self.reach : 1
        let sound = attached.filter { peer, _ in !faults.contains { $0.peer == peer.id } }
        let gaps = sound.map { peer, nodeos in
            let isOnOtherBranch = old.map { peer.status?.isOnOtherBranch(than: $0) == true } ?? false
            let gap = nodeos.gap(to: old?.leaderStatus?.chainHeight(), reach: reach)
            return (peer: peer, gap: isOnOtherBranch ? NodeosFault.diverged.text : gap)
        }
        distant = gaps.compactMap { peer, gap in gap.map { "\(peer.name)'s \($0)" } }
        troubles = distant + faults.map(\.sentence)
        caughtUp = gaps.filter { $0.gap == nil }.map(\.peer)
    }
}

extension ObservedRegion {
    /// Other producers build the chain, too, so it grows whatever this region does.
    package var isAmongOthers: Bool { answers.map(\.status).isAmongOthers }

    /// The highest block that a forced switch would ask for, if no usable nodeos of the region has it.
    package var announcedBeyondNodeos: (block: StatusDocument.AnnouncedBlock, highest: UInt32)? {
        let announced = peers.compactMap(\.status?.nodeos?.announcedHead).max { $0.blockNum < $1.blockNum }
        guard let announced, let highest = highestNodeos?.height, announced.blockNum > highest else { return nil }
        return (announced, highest)
    }

    package var highestNodeos: (peer: PeerView, height: UInt32)? {
        peers.compactMap { peer in peer.status?.nodeos?.usableHead.map { (peer: peer, height: $0.blockNum) } }
            .max { $0.height < $1.height }
    }
}

extension StatusDocument {
    /// With Savanna, a nodeos can stay on an orphaned branch that is not irreversible, and so has not diverged.
    fileprivate func isOnOtherBranch(than old: RegionView) -> Bool {
        guard !old.isAmongOthers, let theirs = old.head, let own = nodeos?.usableHead, own != theirs else {
            return false
        }
        return isAtOrphanedBlock || Int64(own.blockNum) - Int64(theirs.blockNum) > StandbyReplication.reach
    }
}

extension StatusDocument.Nodeos {
    /// What lies between this nodeos and the other region's head; nil if it can continue from there.
    fileprivate func gap(to height: UInt32?, reach: Int64) -> String? {
        if condition == .diverged { return NodeosFault.diverged.text }
        guard let mine = head else { return "nodeos has not reported its head yet" }
        let distance = Int64(height ?? 0) - Int64(mine.blockNum)
        return distance > reach ? "chain is \(grouped(distance)) blocks behind" : nil
    }
}

extension RegionView {
    package var hasOnlyDivergedNodeos: Bool { facts?.hasOnlyDivergedNodeos == true }
}
