// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Before a leader hands over or stops its region, it stops signing and waits until the block that it has signed is
/// committed. Otherwise its nodeos would be left with a block that nobody else has. A value without clock or I/O.
public struct Drain: Sendable {
    /// Limit for the wait for the next block. Right after a block, a successor has almost a whole slot to make its own.
    static let longestWaitForNextBlock = Duration.milliseconds(600)
    /// Limit for the wait for the commit of the signed block.
    static let longestWaitForCommit = Duration.milliseconds(300)
    /// For so long after a block, the next one is not worth waiting for.
    static let justCommitted = Duration.milliseconds(100)

    public enum Purpose: Hashable, Sendable {
        case transfer(to: PeerID)
        case renewTerm
        /// A switch stops the region right after a block, like a transfer. A pause or a deactivation does not wait for one.
        case regionChange(isSwitch: Bool)
        case shutDown
    }

    private typealias Waiter = (purpose: Purpose, until: Instant)

    /// Hand-overs and region changes in progress.
    private var count = 0
    /// When the log got its last block, if this peer led then.
    private var lastBlockAt: Instant?
    private var forNextBlock: [Waiter] = []
    private var forCommit: [Waiter] = []

    public init() {}

    /// Nothing is signed while this is true.
    public var isDraining: Bool { count > 0 }
    /// A drain is in progress, or begins after the next block.
    public var isBusy: Bool { isDraining || !forNextBlock.isEmpty }
    /// When `advance` must be called at the latest.
    public var nextWake: Instant? {
        forNextBlock.isEmpty && forCommit.isEmpty ? nil : (forNextBlock + forCommit).map(\.until).min()
    }

    /// Call `advance` afterwards.
    /// - Parameter expectsBlock: nodeos produces, and may make one more block first.
    public mutating func begin(for purpose: Purpose, expectsBlock: Bool, at now: Instant) {
        let waits = expectsBlock && lastBlockAt.map { now - $0 >= Self.justCommitted } ?? false
        forNextBlock.append((purpose, waits ? now + Self.longestWaitForNextBlock : now))
    }

    /// Call `advance` afterwards.
    public mutating func sawBlock(asLeader: Bool, at now: Instant) {
        lastBlockAt = asLeader ? now : nil
        for index in forNextBlock.indices { forNextBlock[index].until = now }
    }

    /// - Parameter awaitsCommit: a block is signed and not committed, and nodeos can still deliver it.
    /// - Returns: the purposes that need not wait any longer. Each must be followed by `end`.
    public mutating func advance(awaitsCommit: Bool, at now: Instant) -> [Purpose] {
        for waiter in forNextBlock where waiter.until <= now {
            count += 1
            forCommit.append((waiter.purpose, now + Self.longestWaitForCommit))
        }
        forNextBlock.removeAll { $0.until <= now }
        let isDrained = { (waiter: Waiter) in !awaitsCommit || waiter.until <= now }
        defer { forCommit.removeAll(where: isDrained) }
        return forCommit.filter(isDrained).map(\.purpose)
    }

    /// Ends one drain, whether or not its purpose was achieved. Signing resumes when all drains have ended.
    public mutating func end() { count = max(0, count - 1) }
}
