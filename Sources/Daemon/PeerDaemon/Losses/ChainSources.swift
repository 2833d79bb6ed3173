// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ReplicatedState
import Transactions
import Vocabulary

/// The regions that can show the chain which continued after a loss.
struct ChainSources {
    /// The region that was activated last. Its chain is the chain.
    let latest: RegionReport
    /// `latest` first.
    let regions: [RegionReport]
    let isOfSoleProducer: Bool

    /// Nil until a region reports the activation that caused the loss, or a later one.
    /// - Parameter reports: of all regions, also this one.
    init?(after loss: LossDocument.Superseded, among reports: [RegionReport], isOfSoleProducer: Bool) {
        // The region that has lost a tie has the same epoch as the one that won it.
        let later = reports.filter {
            $0.activatedEpoch > loss.epoch || $0.activatedEpoch == loss.epoch && $0.name == loss.by
        }
        .sorted { $0.activatedEpoch > $1.activatedEpoch }
        guard let latest = later.first else { return nil }
        // After a failback, the nodeos here may have been restored from a later snapshot, and only the region that handed
        // over has the blocks after the fork. One that was replaced by force may have orphaned blocks itself.
        let handedOver = later.dropFirst().filter {
            $0.activity != .active && (!isOfSoleProducer || $0.head != nil && $0.head == latest.inherited)
        }
        self.latest = latest
        regions = [latest] + handedOver
        self.isOfSoleProducer = isOfSoleProducer
    }

    var version: ContinuedChain.Version { .init(activatedEpoch: latest.activatedEpoch, epoch: latest.epoch) }

    /// Whether a peer with this report may speak for that region. A peer that has slept through the loss and the
    /// failback still has the orphaned blocks as committed ones.
    func accepts(_ peer: RegionReportDocument, for region: RegionReport) -> Bool {
        peer.region == region.name && peer.current && peer.epoch == region.epoch
    }

    /// - Parameter finalHeight: as a peer of that region shows it.
    func chain(of region: RegionReport, finalHeight: UInt32) -> ContinuedChain {
        ContinuedChain(
            version: version, finalHeight: finalHeight, isWhole: isOfSoleProducer && region.name == latest.name)
    }
}
