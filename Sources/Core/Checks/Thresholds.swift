// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The limits beyond which a check fails.
public enum Thresholds {
    /// Entries that a peer may be behind: ten seconds of blocks. Peers do not answer at the same instant.
    public static let entries: UInt64 = 20
    /// Blocks that a nodeos may lack of the group's, even for a moment.
    static let blocks: Int64 = 6
    /// Blocks that a nodeos may lack of the others', for its schedule to count: a round of 21 producers.
    static let schedule: Int64 = 252
    /// nodeos stamps its blocks, and a slot lasts 500 ms.
    public static let clock = Milliseconds(clockTolerance)
    /// A commit needs a write and a round trip within a slot. Syncs of 300 ms have cost no block, and of 700 ms half of them.
    static let write: Milliseconds = Milliseconds(400)
    /// nodeos's time arrives with a delay, so a small difference means nothing, and a late clock even less.
    static let nodeosClock = -5000.0...1000.0
    public static let certificate = Milliseconds(14 * 86_400_000)
    /// For how long the alerts allow a nodeos to be busy with a snapshot. The largest chain's takes up to an hour to write.
    static let snapshotPause = Milliseconds(2 * 3_600_000)
    /// The timer runs at least twice in this time.
    static let snapshotRuns = Milliseconds(16 * 3_600_000)
    /// nodeos's default `chain-state-db-guard-size-mb`: it stops when less is free.
    static let stateGuardBytes: UInt64 = 128 << 20
    /// With this many links to nodes outside the group, one more may fail.
    static let outsideLinks = 2
    /// An older report of another region may no longer be true.
    public static let regionReport = Milliseconds(5000)
    /// Attempts in a row after which a p2p peer counts as down. The first one may only have met a restart.
    static let dials = 2
    /// The age of the newest head while every slot is the group's, and while three other producers may be absent.
    static let ownHead = Milliseconds(5000)
    static let sharedHead = Milliseconds(20_000)
    /// A nodeos with an older head is behind or cut off, or its chain has stopped. It may not know the present keys.
    package static let currentHead: Milliseconds = Milliseconds(30_000)
    /// For how long the irreversible block may stay the same. Before Savanna it moves once a turn, and absent producers
    /// delay it. It then takes two thirds of the producers twice, so under a new schedule it waits for up to two rounds.
    static func irreversible(on chain: StatusDocument.Chain) -> Milliseconds {
        // With Savanna it moves with every block, and a sole producer has no gaps between turns.
        if chain.finalizerPolicy != nil, !chain.amongOthers { return Milliseconds(15_000) }
        let hasSavanna = chain.activeFinalizers != nil
        return Milliseconds(max(60_000, hasSavanna ? 0 : 2 * (chain.roundMS?.value ?? 0)))
    }
    /// Spring's default `max-reversible-blocks`: it produces nothing further above its irreversible block.
    static let reversibleBlocks: UInt32 = 3600
    /// Blocks that a standby's nodeos may lack of the active region's: ten seconds, which it catches up on in less than one.
    public static let replication: UInt32 = 20
    /// A round of 21 producers with 12 blocks each takes 126 s.
    public static let quiet = Milliseconds(180_000)
    /// Blocks without a vote that the gate sees: 6 s, as in Spring's `production-pause-vote-timeout-ms`.
    static let votes: UInt32 = 12
    /// The same for votes that blocks record. A distant finalizer's vote often comes too late for that.
    static let recordedVotes: UInt32 = 120
    /// After its start, a peer has links and has seen the votes of its nodeos within this time.
    static let firstVote = Milliseconds(15_000)
}
