// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// What a switch needs to know about a region, derived from the statuses of its own peers and of other regions.

extension ObservedRegion {
    /// The highest block that is known to be committed.
    package var head: BlockReference? {
        peers.compactMap(\.status?.production.head).max { $0.blockNum < $1.blockNum }?.reference
    }

    package var hasNodeos: Bool { peers.contains { $0.status?.nodeos != nil } }
    package var quorumOrMajority: Int { quorum ?? total / 2 + 1 }

    /// True if the leader answers and holds the lease.
    package var hasLiveLeader: Bool {
        leaderStatus?.holdsLease ?? false
    }

    /// True if no peer sent any response, not even a malformed one.
    package var isSilent: Bool { up == 0 && peers.allSatisfy { $0.report.failure?.isSilence == true } }

    /// True if the peers of `other` have heard this region recently.
    func isHeard(by other: Self) -> Bool { other.hears(name) }

    package func hears(_ region: String?) -> Bool { heard.contains { $0.name == region && $0.isRecent } }

    /// A region whose peers have booted beside dirty nodeos has a leader, and yet makes no block and cannot hand over.
    package var mayProduce: Bool {
        guard hasLiveLeader else { return false }
        let isUsable: Bool = answers.contains { $0.status.nodeos?.usableHead != nil }
        return !hasNodeos || isUsable && leaderStatus?.production.looksForSurvivor != true
    }

    /// The region's highest known block, according to its own peers or to what others have `heard` from it.
    package func lastKnown(_ heard: [HeardRegion]) -> GivenUpRegion.Known? {
        var reports: [GivenUpRegion.Known] = []
        for status in peers.compactMap(\.status) {
            guard let head = status.production.head else { continue }
            reports.append(.init(block: head.reference, toldBy: status.peer.id, source: .command, ageMS: 0))
        }
        for entry in heard {
            guard let report = entry.report, let head = report.head else { continue }
            // A report without an age counts as the oldest possible.
            let age = max(0, entry.age ?? Milliseconds(Double(GivenUpRegion.longestAgeMS)))
            reports.append(
                .init(block: head, toldBy: report.peer >= 0 ? report.peer : nil, source: .beacon, ageMS: age))
        }
        return reports.max { ($0.block.blockNum, $1.ageMS) < ($1.block.blockNum, $0.ageMS) }
    }

    /// The epoch of the region's last activation, according to its own peers or to `other`. 0 if it is unknown.
    func lastActivated(_ other: Self) -> Epoch {
        max(activatedEpoch ?? .unset, other.lastHeard(of: self)?.report?.activatedEpoch ?? .unset)
    }

    /// What the peers of the other regions know against a confirmation of this one, whose own peers may not reach them.
    package var signOfOtherActiveRegion: String? {
        let statuses = surroundings.otherRegions.compactMap(\.first)
        if let active = statuses.first(where: \.production.regionActive) {
            return "\(printable(active.peer.region, limit: 64)) says that it is active"
        }
        guard let own = activatedEpoch else { return nil }
        for status in surroundings.otherRegions.joined() {
            let later = status.regions.compactMap(\.report).first {
                $0.region != name && $0.state == .active && $0.activatedEpoch > own
            }
            guard let later else { continue }
            return
                "\(printable(status.peer.region, limit: 64)) has heard that \(printable(later.region, limit: 64)) became active after \(label)"
        }
        return nil
    }

    package func lastHeard(of other: Self) -> HeardRegion? { heard.first { $0.name == other.name } }

    /// The reports of all its peers about other regions.
    package var heardEverywhere: [HeardRegion] {
        answers.flatMap { answer in
            answer.status.regions.prefix(ClusterView.maxReported).map { HeardRegion(region: $0, by: answer.id) }
        }
    }

    /// The blocks of another region that this region's peers have fetched, highest first. It omits blocks that conflict
    /// with that region's latest reported head, because they date from before that region was superseded.
    package func held(of region: String) -> [(block: BlockReference, peer: Int)] {
        let heard = heardEverywhere.filter { $0.name == region }
        let newest = heard.compactMap(\.report?.epoch).max()
        let head = heard.compactMap(\.report).filter { $0.epoch == newest }.compactMap(\.head)
            .max { $0.blockNum < $1.blockNum }
        guard let head else { return [] }
        return heard.compactMap { heard in heard.held.map { ($0, heard.by) } }
            .filter { $0.0.blockNum < head.blockNum || $0.0 == head }
            .sorted { $0.0.blockNum > $1.0.blockNum }
    }
}

extension StatusDocument {
    /// A peer that may produce holds the lease, too.
    package var holdsLease: Bool { raft.lease.held || production.canProduce }
}

extension StatusDocument.Head {
    package var reference: BlockReference { BlockReference(blockNum: blockNum, blockID: blockID) }
}

extension [RegionView] {
    /// The highest epoch that any peer has reported for any region.
    public var highestEpoch: Epoch {
        let own = flatMap { $0.peers.compactMap(\.status?.production.epoch) }
        let heard = flatMap { $0.heardEverywhere.compactMap(\.report?.epoch) }
        return (own + heard).max() ?? .unset
    }
}
