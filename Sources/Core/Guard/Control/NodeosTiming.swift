// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The intervals and time limits of `NodeosControl`.
public enum NodeosTiming {
    /// The interval between routine `get_info` calls.
    static let infoInterval = Duration.milliseconds(250)
    /// The shortest interval between `get_info` calls that confirm the head.
    static let confirmInterval = Duration.milliseconds(20)
    /// A paused nodeos finishes the current block: one signing request follows within this time, or none (measured: at
    /// most 458 ms).
    static let settleTime = Duration.milliseconds(600)
    /// nodeos accepts blocks this long after the response to that request (measured: 20 to 30 ms).
    static let afterLastRequest = Duration.milliseconds(30)
    /// If a pause takes longer (measured: at most 8.5 ms), nodeos was stalled, and two requests may follow.
    static let slowPause = Duration.milliseconds(30)
    /// How often nodeos's production state is checked.
    static let checkInterval = Duration.seconds(1)
    /// An older head is read again before production is resumed.
    static let freshHead = Duration.milliseconds(500)
    /// How long nodeos's head may differ from the group's while it produces, or while its own block is proposed.
    static let stuckTime = Duration.seconds(1)
    /// The delay before an own block is read again that did not fit, or that nodeos did not give.
    static let unusableTime = Duration.seconds(5)
    /// The delay before a refused block is proposed again.
    static let proposePause = Duration.milliseconds(100)
    /// The delay before a late clock is trusted again.
    static let clockRetry = Duration.seconds(60)
    /// How long an accepted block may take to become visible, and the delay between two checks.
    static let verifyTime = Duration.milliseconds(500)
    static let firstVerifyWait = RetryPause(first: .milliseconds(5), longest: .milliseconds(50))
    /// The delay before a failed call is repeated.
    static let backoff = RetryPause(first: .milliseconds(20), longest: maxBackoff)
    static let maxBackoff = Duration.seconds(1)
    /// How long nodeos may have a problem before this peer should hand over leadership. A closed port counts at once.
    static let unhealthyTime = Duration.seconds(2)
    /// A killed nodeos closes its HTTP port up to 100 ms after its links. So after the links are lost, it is polled at
    /// `dyingInterval` for `dyingTime`.
    static let dyingInterval = Duration.milliseconds(10)
    static let dyingTime = Duration.milliseconds(500)
    /// How long a signed block may take to arrive over p2p. After that it is read over HTTP.
    static let ownBlockTime = Duration.milliseconds(15)
    /// The same if the block before it came over p2p. A block of 1 MB takes tens of milliseconds that way, and writing it
    /// as JSON meanwhile would only delay it. Less than a hand-over waits for the block.
    static let ownBlockTimeWithLink = Duration.milliseconds(200)
    /// How often `resume` is repeated while only the producer's own finalizer is silent: well within Spring's
    /// `production-pause-vote-timeout-ms` of 6 s.
    static let renewResume = Duration.seconds(2)
    /// A block must be stamped less than this many milliseconds ahead of the clock. Producers refuse others (Spring's
    /// `net_plugin.cpp`, `block_from_the_future`). With a backlog, nodeos makes the last block of a turn up to 6 s early.
    public static let maxBlockLead: Int64 = 7000
    /// The largest accepted difference between two clocks, in milliseconds.
    public static let maxPlausibleClockSkew: Int64 = 5000
}
