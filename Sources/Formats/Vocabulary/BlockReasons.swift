// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Why `commit_block` did not commit a block.
public struct CommitBlockReason: Word {
    public let rawValue: String
    /// True if the block was never appended to the log. Otherwise the next leader may still commit it.
    public let isFinal: Bool
    /// One sentence for the operator.
    public let message: String

    private init(_ rawValue: String, isFinal: Bool = true, _ message: String) {
        self.rawValue = rawValue
        self.isFinal = isFinal
        self.message = message
    }

    /// The peer may not produce. `no_leader` is reported as `not_leader`, with a `leader_id` of -1.
    public init(_ why: CanProduceReason) {
        if why == .noLeader || why == .notLeader {
            self.init("not_leader", "This peer does not lead; the block was not appended; send it to the leader.")
        } else {
            self.init(why.rawValue, "The block was not appended. " + why.message)
        }
    }

    /// A name that is not in `known` comes from a later version.
    public init(rawValue: String) {
        self =
            Self.known.first { $0.rawValue == rawValue }
            ?? Self(
                rawValue, isFinal: false,
                "The peer gives a reason that this version does not know, \(rawValue); take the outcome as unknown and ask "
                    + "for that height.")
    }

    /// Allows a `CanProduceReason` as a pattern, as in `case .notLeader`.
    public static func ~= (why: CanProduceReason, reason: Self) -> Bool { why.rawValue == reason.rawValue }

    public static let overloaded = Self(
        "overloaded", "Too many blocks are pending; the block was not appended; send it again.")
    public static let conflictsWithHead = Self(
        "conflicts_with_head",
        "Another block of this height is committed or pending; the block was not appended; fetch that one.")
    public static let unlinkable = Self(
        "unlinkable", "It does not follow the head; the block was not appended; send the missing blocks first.")
    public static let stale = Self(
        "stale", "This height is no longer in the log; the block was not appended; ask the chain.")
    public static let notSignedHere = Self(
        "not_signed_here", "The signature is not from this peer's gate; the block was not appended.")
    public static let leadershipLost = Self(
        "leadership_lost", isFinal: false,
        "This peer lost leadership, so the outcome is unknown; ask the new leader for that height.")

    public static let known: [Self] =
        CanProduceReason.known.filter { $0 != .noLeader && !$0.isOfNodeos }.map { Self($0) }
        + [.overloaded, .conflictsWithHead, .unlinkable, .stale, .notSignedHere, .leadershipLost]
}

/// Why `check_block` rejects a block that arrived from another node.
public struct CheckBlockReason: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// The group has committed a different block at this height.
    public static let conflictsWithHead: Self = "conflicts_with_head"
    /// The block is above the committed head. It is accepted once the group commits it.
    public static let notCommitted: Self = "not_committed"
}
