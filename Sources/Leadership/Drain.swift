// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Before a leader hands over or stops its region, it stops signing and waits until the block that it has signed is
/// committed. Otherwise its nodeos would be left with a block that nobody else has. A value without clock or I/O.
public struct Drain: Hashable, Sendable {
    /// Limit for the wait for the next block. Right after a block, a successor has almost a whole slot to make its own.
    public static let longestWaitForNextBlock = Duration.milliseconds(600)
    /// Limit for the wait for the commit of the signed block.
    public static let longestWaitForCommit = Duration.milliseconds(300)
    /// For so long after a block, the next one is not worth waiting for.
    static let justCommitted = Duration.milliseconds(100)

    /// Hand-overs and region changes in progress.
    private var count = 0
    /// When the log got its last block, if this peer led then.
    private var lastBlockAt: Instant?

    public init() {}

    /// Nothing is signed while this is true.
    public var isDraining: Bool { count > 0 }

    public mutating func sawBlock(asLeader: Bool, at now: Instant) { lastBlockAt = asLeader ? now : nil }

    /// Whether a planned hand-over lets nodeos make one more block before it drains.
    public func waitsForNextBlock(isProducing: Bool, at now: Instant) -> Bool {
        guard isProducing, let lastBlockAt else { return false }
        return now - lastBlockAt >= Self.justCommitted
    }

    /// Stops signing.
    /// - Parameter canDeliver: false if nodeos hangs or has exited, so that its block will not arrive.
    /// - Returns: whether to wait for a commit.
    public mutating func begin(hasUncommittedSignature: Bool, canDeliver: Bool) -> Bool {
        count += 1
        return hasUncommittedSignature && canDeliver
    }

    /// Ends one drain, whether or not its purpose was achieved. Signing resumes when all drains have ended.
    public mutating func end() { count = max(0, count - 1) }
}
