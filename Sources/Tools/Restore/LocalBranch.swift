// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// How the local block log stands to the continued chain. Each block names the one before it, so a block that is on the
/// chain proves all below it.
enum LocalBranch: Equatable {
    /// The log has no block that can be read.
    case absent
    case proved
    /// Nobody vouches for the blocks above `proved`, and the region has no orphaned block at the log's last height.
    case unchallenged(proved: UInt32)
    /// The same, but they may be orphaned.
    case unknown(proved: UInt32)
    case orphaned(at: UInt32)
}

extension RestoreFacts {
    /// Nil if nobody knows.
    func isOnChain(_ block: BlockID) -> Bool? {
        let ids = testimonies(block.blockNumber).filter(\.isAuthority).map(\.id)
        return ids.isEmpty ? nil : ids.allSatisfy { $0 == block }
    }

    /// The east is cut off after block 500, and produces up to 600. The west continues from 500, and is at 510 when the
    /// partition heals. Nobody has a block 600 to compare, so the branches are compared at the highest height that both have.
    var localBranch: LocalBranch {
        guard let blocks = blockLog.blocks else { return .absent }
        let last = blocks.last.blockNumber
        var proved: UInt32 = 0
        for height in Set([last, chainHeight, irreversibleHeight]).filter({ $0 <= last }).sorted(by: >) {
            guard let id = blocks.id(height), let isOnChain = isOnChain(id) else { continue }
            guard isOnChain else { return .orphaned(at: height) }
            proved = height
            break
        }
        return proved == last
            ? .proved : orphanedHeights.contains(last) ? .unknown(proved: proved) : .unchallenged(proved: proved)
    }

    /// Why what nodeos has derived from its blocks cannot stay. Nil if it can.
    var doubtAboutDerivedFiles: String? {
        switch localBranch {
        case .proved, .unchallenged: nil
        case .absent where !isSuspect: nil
        case .orphaned: "nodeos has written orphaned blocks into it"
        case .absent, .unknown: "nodeos may have written orphaned blocks into it"
        }
    }

    /// A sole producer's irreversible block proves nothing by itself: the east keeps a snapshot of block 510, is lost, and
    /// the west continues from block 500. So the region's word counts only if nobody is there to ask.
    func objection(to offer: Offer) -> SnapshotObjection? {
        if let newestFormat, offer.format > newestFormat { return .laterFormat }
        if let isOnChain = isOnChain(offer.block) { return isOnChain ? nil : .offTheChain }
        let height = offer.block.blockNumber
        let isInLog = blockLog.blocks?.id(height).map { $0 == offer.block }
        let isRegionEnough = isAmongOthers || isAlone
        switch (localBranch, isInLog) {
        case (.proved, true?): return nil
        case (.unchallenged(let proved), true?) where height <= proved || isRegionEnough: return nil
        case (.unknown(let proved), true?) where height <= proved: return nil
        case (.proved, false?), (.unchallenged, false?): return .notInBlockLog
        default: break
        }
        if offer.isFinal, isRegionEnough { return nil }
        return .unverified
    }
}
