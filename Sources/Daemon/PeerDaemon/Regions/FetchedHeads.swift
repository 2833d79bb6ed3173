// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Vocabulary

/// The last block of each other region, fetched from its peers. A block is valid only while it fits that region's
/// latest report: the region may have been superseded since, and have returned without its last blocks.
struct FetchedHeads {
    private struct Block {
        var id: BlockID
        var bytes: [UInt8]
        /// The region's epoch when the block was fetched.
        var epoch: Epoch
    }

    private var blocks: [String: Block] = [:]

    /// Whether to fetch the report's head: it is new, and of the most recently activated region.
    func wants(_ report: RegionReport, as watch: RegionWatch) -> Bool {
        let latest = watch.heard.values.map(\.report.activatedEpoch).max() ?? 0
        return report.activatedEpoch.isSet && report.activatedEpoch >= latest && isNewer(report)
    }

    private func isNewer(_ report: RegionReport) -> Bool {
        guard let head = report.head else { return false }
        guard let kept = blocks[report.name], kept.epoch >= report.epoch else { return true }
        return kept.epoch == report.epoch && kept.id.blockNumber < head.blockNumber
    }

    mutating func keep(_ bytes: [UInt8], _ id: BlockID, of report: RegionReport) {
        if isNewer(report) { blocks[report.name] = Block(id: id, bytes: bytes, epoch: report.epoch) }
    }

    /// nil if the region now reports a lower head, or another block of the same height.
    func held(of region: String, as watch: RegionWatch) -> BlockID? {
        guard let id = blocks[region]?.id, let head = watch.heard[region]?.report.head,
            head.blockNumber > id.blockNumber || head == id
        else { return nil }
        return id
    }

    func block(_ id: BlockID, as watch: RegionWatch) -> [UInt8]? {
        blocks.first { $0.value.id == id && held(of: $0.key, as: watch) == id }?.value.bytes
    }
}
