// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA

/// The last block of each region, as its peers gave it. One is no more than what that region says of itself now: it may have
/// given way since, and come back without its last blocks.
struct FetchedHeads {
    private struct Block {
        var id: BlockID
        var bytes: [UInt8]
        /// The region's, when it was fetched.
        var epoch: UInt64
    }

    private var blocks: [String: Block] = [:]

    /// Of the region that became active last, what it does not have yet.
    func wants(_ report: RegionReport, as watch: RegionWatch) -> Bool {
        let latest = watch.heard.values.map(\.report.activatedEpoch).max() ?? 0
        return report.activatedEpoch > 0 && report.activatedEpoch >= latest && isNewer(report)
    }

    private func isNewer(_ report: RegionReport) -> Bool {
        guard let head = report.head else { return false }
        guard let kept = blocks[report.name], kept.epoch >= report.epoch else { return true }
        return kept.epoch == report.epoch && kept.id.blockNumber < head.blockNumber
    }

    mutating func keep(_ bytes: [UInt8], _ id: BlockID, of report: RegionReport) {
        if isNewer(report) { blocks[report.name] = Block(id: id, bytes: bytes, epoch: report.epoch) }
    }

    /// nil where the region's last block, as it was heard, is below it, or another one of that height.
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
