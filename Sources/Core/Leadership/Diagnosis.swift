// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Why another peer's nodeos should produce instead of the local one.
public enum HandOverCause: Hashable, Sendable {
    case obstacle(CanProduceReason)
    case lag(blocks: UInt32)
    case noVotes
    /// It hangs, its signer fails, or it holds an orphaned block.
    case unhealthy
    /// The block that is due has not come, and no other fault has lasted long enough to count.
    case lateBlock
}

/// Why a peer loses blocks as the leader. Checks cannot see every cause, so this follows from results.
public enum Shortfall: Hashable, Sendable {
    case emptySlots
    case failedTest
    /// The chain has dropped at least so many blocks of two recent turns.
    case droppedBlocks(Int)
    /// This machine's clock is so far from the other peers'.
    case clock(Duration)

    /// In blocks of a turn.
    public var loss: Int {
        let (turn, gain) = (Int(ProducerSchedule.turn), HandOverPolicy.worthwhileGain)
        return switch self {
        case .emptySlots, .failedTest: turn
        case .droppedBlocks(let count): count
        // Always worth a hand-over, and always better than no blocks.
        case .clock(let offset):
            min(max(Int(offset.inMilliseconds) / Int(BlockTimestamp.slotMilliseconds), gain), turn - gain)
        }
    }
}

/// What the failure detector says about the local nodeos. These are observations: whether they justify a hand-over is for
/// `HandOverPolicy` to say.
public struct Diagnosis: Hashable, Sendable {
    public var fault: HandOverCause?
    public var shortfall: Shortfall?
    /// The name of a check by which this peer is not ready, although `fault` may be nil.
    public var failedCheck: String?
    /// The last term in which it lost blocks.
    public var failedInTerm: Term?

    /// Nothing listens on its port.
    public var hasEnded = false
    /// It answers and is resumed, and the group could commit its next block.
    public var isReadyToProduce = false
    public var isBlockOverdue = false
    /// It has left the latest slots of this leadership empty.
    public var leavesSlotsEmpty = false
    /// The next slot is the producer's.
    public var isOwnSlot = false
    /// It has begun its turn on an old block.
    public var isOnOldBranch = false
    /// The chain has kept the latest turns, whichever peer made them.
    public var haveDropsCeased = false

    /// See `StallDetector`.
    public var isStalling = false
    public var peersThatStall: Set<PeerID> = []
    /// All nodeos of the group have stalled together at least twice within the last ten minutes.
    public var haveAllStalledLately = false
    /// The term in which the group last made twelve blocks in a row, or else that of the first block that this peer saw.
    public var termOfLastWholeTurn: Term = 0

    public init() {}

    /// Whichever peer led instead, the group could not make fewer blocks.
    public var makesNoBlocks: Bool { leavesSlotsEmpty || fault != nil && !isReadyToProduce }

    /// Nothing explains why nodeos makes no block.
    public var onlyLacksBlocks: Bool { (fault == .lateBlock || fault == .unhealthy) && isReadyToProduce }

    /// No further block can be expected, so a hand-over does not wait for one.
    public var isUrgent: Bool { fault != nil || shortfall == .emptySlots || shortfall == .failedTest }
}
