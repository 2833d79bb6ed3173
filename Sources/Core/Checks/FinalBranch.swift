// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// With Savanna, the one of two branches that is a sole producer's chain, whichever region was activated last.
///
/// Rule "finality chooses": a finalizer that has voted for a block is locked on the block that this one certifies, and votes on
/// another branch only if that has a later certificate (`finalizer::decide_vote` in Spring). Say west alone is cut off after block
/// 20, and is forced. East and the third place make block 60 irreversible. West's branch can never get their votes, so if east's
/// nodeos were restored, no block would become irreversible again.
///
/// Locks come before finality. If east has a certificate for block 21, those who have voted for the next block are locked, although
/// the last irreversible block is still 20 or lower. Nobody is locked on a branch without a certificate, so east's is safe.
public struct FinalBranch: Hashable, Sendable {
    enum Progress: Comparable {
        case uncertified, certified, irreversible
    }

    /// Those whose nodeos have it. The first one can continue it.
    public let regions: [String]
    /// Those of which a nodeos is on the other branch.
    public let rivals: [String]
    /// The region that was activated last has left it.
    public let isAbandoned: Bool
    let progress: Progress

    private var name: String { printable(regions[0], limit: 64) }

    public var reason: String {
        progress == .irreversible
            ? "only the branch of \(name) has become irreversible since the fork, and the finalizers vote on no other"
            : "only the branch of \(name) has had a quorum of votes since the fork, and finalizers may be locked on it"
    }

    public var command: String { Check.ownBranch(of: name) }

    public var remedy: String { "keep the chain, because \(reason): \(command)" }
}

extension CheckInput {
    /// Nil unless regions are on two branches, and finality tells them apart.
    public var finalBranch: FinalBranch? { finalBranch(withStoredOrphans: false) }

    /// - Parameter hasStoredOrphans: this peer's block log, which has only irreversible blocks, contradicts the continued chain.
    ///   A nodeos that cannot start does not show that in the status.
    public func finalBranch(withStoredOrphans hasStoredOrphans: Bool) -> FinalBranch? {
        let statuses = regions.flatMap(\.all)
        guard !statuses.isAmongOthers, statuses.contains(where: { $0.evidence.chain?.finalizerPolicy != nil }),
            let latest = LatestActivation(latestOf: statuses)
        else { return nil }
        let continued = regions.first { $0.status.peer.region == latest.region }
        // A peer's own checks ask no other region, so they cannot know that the active one has no finality.
        guard continued != nil || region != nil else { return nil }
        let rivals = regions.filter { $0.status.peer.region != latest.region }.compactMap { region in
            let isStored = hasStoredOrphans && region.status.peer.region == status.peer.region
            return (isStored ? .irreversible : region.progress(beside: latest)).map { (region: region, progress: $0) }
        }
        guard let best = rivals.map(\.progress).max() else { return nil }
        // A region that never began does not know the fork. Say west is forced from block 35, north follows it, and west is lost.
        // If east, which began at 11, is activated last, its irreversible block 33 must not count against north's 78.
        let bases = best == .irreversible ? Array(latest.bases.values) : []
        let fork = (rivals.map { $0.region.fork(from: latest) } + bases).max() ?? 0
        let witnesses = continued?.peersOnOwnBranch.filter { $0.nodeos?.usableHead != nil } ?? []
        // Only one branch can be irreversible, but both can have certificates.
        guard !witnesses.isEmpty || best == .irreversible else { return nil }
        let own = Self.progress(of: witnesses, beyond: fork)
        guard own != best else { return nil }
        let names = rivals.filter { $0.progress == best }.sorted {
            $0.region.holdsLastBlock && !$1.region.holdsLastBlock
        }
        .map(\.region.status.peer.region)
        return own > best
            ? FinalBranch(
                regions: [latest.region], rivals: rivals.map(\.region.status.peer.region), isAbandoned: false,
                progress: own)
            : FinalBranch(regions: names, rivals: [latest.region], isAbandoned: true, progress: best)
    }

    /// A region that has taken a switch back still names the block at which it first began, so the later of both beginnings counts.
    private func fork(from latest: LatestActivation) -> UInt32 {
        max(latest.base, status.production.inheritedBlockNum ?? 0)
    }

    /// Nil unless a nodeos of this region is on a branch that the activation has left.
    private func progress(beside latest: LatestActivation) -> FinalBranch.Progress? {
        // The ids have shown it.
        if hasDivergedNodeos { return .irreversible }
        let (production, fork) = (status.production, fork(from: latest))
        let wasLeft =
            production.superseded != nil
            || latest.epoch.includesForcedSwitch(after: production.activatedEpoch)
        guard wasLeft, holdsLastBlock, production.head?.blockNum ?? 0 > fork else { return nil }
        return Self.progress(of: peersOnOwnBranch, beyond: fork)
    }

    /// The nodeos of a standby follow the better branch by themselves, if they can.
    private var peersOnOwnBranch: [StatusDocument] {
        all.filter {
            $0.production.holdsLastBlock
                || $0.production.regionActive && ![.diverged, .wrongChain].contains($0.nodeos?.condition)
        }
    }

    private static func progress(of peers: [StatusDocument], beyond fork: UInt32) -> FinalBranch.Progress {
        let irreversible = peers.compactMap(\.nodeos?.lastIrreversibleBlockNum).max()
        let certified = peers.compactMap(\.evidence.chain?.finalizerPolicy?.certifiedBlockNum).max() ?? 0
        if irreversible ?? 0 > fork { return .irreversible }
        // A block becomes irreversible by the certificate of a later one. A nodeos that has restarted shows only that.
        return certified > fork || irreversible == fork ? .certified : .uncertified
    }
}

private struct LatestActivation {
    let region: String
    let epoch: Epoch
    /// The height of the last block that the region has taken over.
    let base: UInt32
    /// The same for each region of which these peers know.
    var bases: [String: UInt32] = [:]
}

extension LatestActivation {
    /// The latest one of which any of these peers knows.
    fileprivate init?(latestOf statuses: [StatusDocument]) {
        var known: [LatestActivation] = []
        for status in statuses {
            let own = status.production
            known.append(
                .init(region: status.peer.region, epoch: own.activatedEpoch, base: own.inheritedBlockNum ?? 0)
            )
            if let loss = own.superseded {
                known.append(.init(region: loss.by, epoch: loss.epoch, base: loss.base?.blockNum ?? 0))
            }
            for report in status.regions.compactMap(\.report) {
                known.append(
                    .init(region: report.region, epoch: report.activatedEpoch, base: report.inherited?.blockNum ?? 0))
            }
        }
        guard let latest = known.max(by: { ($0.epoch, $0.base) < ($1.epoch, $1.base) }), latest.epoch.isSet else {
            return nil
        }
        self = latest
        bases = Dictionary(known.map { ($0.region, $0.base) }, uniquingKeysWith: max)
    }
}
