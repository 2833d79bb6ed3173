// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Blocks that nodeos has sent over one link, one after the other.
///
/// A node that syncs gets old blocks, of which the peer remembers nothing. Each block names its parent by its hash, so
/// one proved block proves all before it, and one question to nodeos is enough for a run.
struct OutgoingRun {
    enum Outcome: Equatable {
        case decided([P2POutgoingVerdict])
        /// The id of nodeos's irreversible block of this height is needed.
        case ask(UInt32)
        /// Nothing shows whether nodeos's irreversible block of this height is the chain's.
        case undecidable(UInt32)
    }

    /// nodeos's last irreversible block.
    struct Irreversible {
        var height: UInt32
        var isProved: Bool
    }

    private let blocks: [NodeosHeader]
    /// nodeos's answers by height; nil if it has no block there.
    private var irreversible: [UInt32: BlockID?] = [:]

    init(_ blocks: [NodeosHeader]) { self.blocks = blocks }

    var count: Int { blocks.count }
    var first: BlockID? { blocks.first?.id }

    /// - Parameter height: it was irreversible already when the question was sent.
    mutating func answered(_ id: BlockID?, at height: UInt32) { irreversible[height] = .some(id) }

    /// Judges all blocks anew, because the log may have changed while nodeos was asked.
    func judge(standing: (NodeosHeader) -> P2PStanding, last: @autoclosure () -> Irreversible) -> Outcome {
        var verdicts: [P2POutgoingVerdict] = []
        var provedParent: BlockID?
        for block in blocks.reversed() {
            let height = block.id.blockNumber
            let isProved: Bool
            let standing = standing(block)
            switch standing {
            case .proved: isProved = true
            case .barred: isProved = false
            case _ where provedParent == block.id: isProved = true
            case _ where height <= last().height:
                guard standing == .unproved || last().isProved else { return .undecidable(height) }
                guard let id = irreversible[height] else { return .ask(height) }
                isProved = id == block.id
            case .unproved, .doubtful: isProved = false
            }
            if isProved { provedParent = block.previous }
            verdicts.append(isProved ? .pass : .hold)
        }
        return .decided(verdicts.reversed())
    }
}
