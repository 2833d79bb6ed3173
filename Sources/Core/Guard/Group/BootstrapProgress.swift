// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// What the leader has observed of the chain before the group starts.
struct BootstrapProgress {
    /// How long all heads must stand still: four slots.
    static let stableTime = Duration.seconds(2)
    /// The longest time between two blocks of a running producer.
    static let longestGap = Duration.milliseconds(ArrivedBlock.leadMS)
    /// How long the leader waits for reports of connected peers.
    static let reportWait = Duration.seconds(5)

    /// How long a block may take to spread: `BlockFetch.catchUpTime`, and a request on new links.
    static let spreadTime = Duration.seconds(3)
    /// How long the search for the highest block waits for announced ones while none arrives.
    static let fetchTime = BlockFetch.catchUpTime + BlockFetch.round
    /// A start that takes longer is worth a warning.
    static let patience = Duration.seconds(10)

    private var heads: Set<BlockID> = []
    private var searching = HeldSince()
    private var stableSince: Instant?
    /// When the leader began to wait for a block that fewer than a quorum have.
    private var spreading = HeldSince()
    /// When the leader was first seen behind a quorum.
    private var lagging = HeldSince()
    var fetch = BlockFetch()

    /// - Parameter isDeferred: the heads may only stand still because blocks wait in a gate.
    mutating func observe(_ new: Set<BlockID>, isDeferred: Bool = false, at now: Instant) {
        searching.observe(true, at: now)
        guard new != heads || stableSince == nil || isDeferred else { return }
        heads = new
        (stableSince, spreading) = (isDeferred ? nil : now, HeldSince())
    }

    /// When the heads will have stood still for long enough; nil if they have.
    func endOfRest(isShort: Bool, at now: Instant) -> Instant? {
        let end = (stableSince ?? now) + (isShort ? Self.longestGap : Self.stableTime)
        return now < end ? end : nil
    }

    func areHeadsStable(_ now: Instant) -> Bool { endOfRest(isShort: false, at: now) == nil }
    func isReportWaitOver(_ now: Instant) -> Bool { searching.hasHeld(for: Self.reportWait, at: now) }

    /// The height of the highest block above the leader's that a quorum of the other nodeos has. A block that only one has
    /// may be one that it signed and never published.
    /// - Parameter others: the recent blocks of each.
    static func quorumHeight(above ownHeight: UInt32, others: [[BlockID]], quorum: Int) -> UInt32? {
        others.joined().filter { id in
            id.blockNumber > ownHeight && others.count { $0.contains(id) } >= max(quorum, 2)
        }.map(\.blockNumber).max()
    }

    /// Call this while the leader is behind a quorum.
    mutating func lagLasts(_ now: Instant) -> Bool {
        lagging.observe(true, at: now)
        return lagging.hasHeld(for: Self.spreadTime, at: now)
    }

    mutating func forgetLag() { (lagging, fetch) = (HeldSince(), BlockFetch()) }

    /// Some nodeos has a higher block, which may be public. The wait ends, because it may also never have been published.
    /// - Parameter announced: the height of a block that a listed node has.
    mutating func awaitsBlock(above height: UInt32, announced: UInt32? = nil, at now: Instant) -> Bool {
        guard announced ?? 0 > height || heads.contains(where: { $0.blockNumber > height }) else { return false }
        spreading.observe(true, at: now)
        return !spreading.hasHeld(for: Self.spreadTime, at: now)
    }

    func takesLong(_ now: Instant) -> Bool { searching.hasHeld(for: Self.patience, at: now) }
}
