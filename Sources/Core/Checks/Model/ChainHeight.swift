// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// What the peers' answers say about the chain as a whole.

extension ClusterView {
    package var statuses: [StatusDocument] { regions.flatMap(\.peers).compactMap(\.status) }

    /// The active region answers, so its log says where a sole producer's chain ends.
    package var hasActiveRegion: Bool { regions.contains { $0.isActive == true } }

    /// The region that has continued the chain, among those that answer. Another one may be ahead, on an orphaned branch.
    package var continuingRegion: RegionView? {
        func rank(_ region: RegionView) -> (Epoch, Int) {
            (region.activatedEpoch ?? .unset, region.isActive == true ? 1 : 0)
        }
        return regions.filter { $0.up > 0 && $0.superseded == nil }.max { rank($0) < rank($1) }
    }

    /// The highest block of the continued chain that a peer's log or a nodeos without a fault has. 0 if none is known.
    /// - Parameter own: the peer whose nodeos is to be compared with the result, and so does not count.
    package func chainHeight(besides own: StatusDocument? = nil) -> UInt32 {
        guard let region = continuingRegion else { return 0 }
        return region.answers.map(\.status).compactMap {
            $0.chainHeight(countsNodeos: region.hasSoundNodeos($0, besides: own))
        }.max() ?? 0
    }

    /// `chainHeight`, or what that region has heard of an active one that does not answer here. Nil if neither is known.
    /// It is only for display: a report is no source of blocks, so a restore must not count on it.
    package func chainHeight(includingReportsTo region: RegionView) -> UInt32? {
        let reports: [RegionReportDocument] = hasActiveRegion ? [] : region.heardEverywhere.compactMap(\.report)
        let reported: [UInt32] = reports.filter { $0.state == .active }.compactMap(\.head?.blockNum)
        return (reported + [chainHeight()]).filter { $0 > 0 }.max()
    }

    /// The highest irreversible block for which another nodeos of the continued chain vouches.
    package func irreversibleHeight(besides own: StatusDocument) -> UInt32 {
        guard let region = continuingRegion else { return 0 }
        return region.answers.map(\.status).filter { region.hasSoundNodeos($0, besides: own) }
            .compactMap(\.nodeos?.lastIrreversibleBlockNum).max() ?? 0
    }

    /// That standby peer's nodeos has blocks that no log and no other nodeos has.
    package func hasLastBlocks(_ own: StatusDocument, in region: RegionView) -> Bool {
        guard let head = own.reachableHead, !own.production.regionActive, region.superseded == nil,
            own.nodeos?.condition == .well, regions.allSatisfy(\.producers.isEmpty)
        else { return false }
        return head > chainHeight(besides: own)
            && statuses.allSatisfy { $0.isSamePeer(as: own) || $0.reachableHead ?? 0 < head }
    }
}

extension RegionView {
    /// Why a peer could not take over, apart from what only its operator or its turn can change.
    package func faults(of peer: Int) -> [Finding] {
        findings.filter {
            $0.peer == peer && $0.severity >= .fault && ![Check.maintenance, .productionTest].contains($0.check)
        }
    }

    /// Nil if that peer's nodeos is at the head of the chain.
    package func nodeosFault(of status: StatusDocument) -> String? {
        if let finding = faults(of: status.peer.id).first(where: { $0.check.subject == .chainHead }) {
            return finding.sentence
        }
        return status.nodeos?.condition == .well ? nil : "nodeos is not at the head of the chain"
    }
}

extension RegionView {
    fileprivate func hasSoundNodeos(_ status: StatusDocument, besides own: StatusDocument?) -> Bool {
        !status.isSamePeer(as: own) && nodeosFault(of: status) == nil
    }
}

extension StatusDocument {
    /// How far the chain has come, as this peer knows. The log is not enough: among other producers and on standby, its last
    /// block can be minutes old. But the head of a sole producer's leading nodeos may be a block that is never committed.
    package func chainHeight(countsNodeos: Bool = true) -> UInt32? {
        let mayBeUncommitted: Bool = nodeos?.scheduled == nil && raft.role == .leader && production.regionActive
        let ofNodeos: UInt32? = countsNodeos && !mayBeUncommitted ? nodeos?.usableHead?.blockNum : nil
        return [production.head?.blockNum, ofNodeos].compactMap(\.self).max()
    }

    /// This peer's nodeos answers, and gets new blocks.
    package var hasLiveHead: Bool { liveChain?.headAgeMS.map { $0 <= Thresholds.currentHead } ?? false }

    /// The height of nodeos's head. Nil unless nodeos answers.
    package var reachableHead: UInt32? { nodeos?.reachable == true ? nodeos?.head?.blockNum : nil }

    func isSamePeer(as other: StatusDocument?) -> Bool {
        peer.id == other?.peer.id && peer.region == other?.peer.region
    }
}
