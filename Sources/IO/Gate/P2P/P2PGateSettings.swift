// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import NIOCore
import Networking

/// The size and time limits of the p2p gate. Only tests change them.
public struct P2PLimits: Sendable {
    /// The longest message including its kind, in bytes. At most `ChainLimits.frameSize`, which is nodeos's limit.
    var maxFrameBytes = ChainLimits.frameSize
    /// The longest handshake of another node, and the longest message before it. A handshake has 400 to 600 bytes plus
    /// two texts.
    var maxHandshakeBytes = 16 << 10
    /// How many messages another node may send before its handshake. Leap 5 and Spring send one, with their time.
    var maxEarlyFrames: UInt64 = 8
    /// Bytes that wait to be sent to one side. Above `pauseBytes` the other side is not read until half of them are
    /// sent. Above `maxQueuedBytes` the link is closed; only released blocks and the last read of a closing connection
    /// can exceed `pauseBytes` by so much.
    var pauseBytes = 1 << 20
    var maxQueuedBytes = 32 << 20
    /// Released blocks that wait for a link's handshakes.
    var maxWaitingBlocks = 16
    /// Remembered block ids: those held by the gate, and for each link those sent over it.
    var maxRememberedBlocks = 256
    /// How far a connection is read ahead of its link. NIO reads at most 64 KiB at a time.
    var readAhead = (bytes: 64 << 10, pieces: 4)
    /// The local nodeos is not read while so many of its messages, or `pauseBytes`, wait behind a verdict. It is also
    /// the longest run of blocks.
    var maxBacklogItems = 1000
    /// A link's votes and notices that wait for their block: three seconds of the votes of 21 finalizers.
    var maxMessagesAside = 128

    /// The blocks from outside in one question for the owner.
    var maxIncomingBlocks = 16
    /// For so long, nodeos can pass on a vote that came before the gate's start. It keeps one for 5 s.
    var earlierVotesTime = Duration.seconds(6)
    /// The questions of unlisted nodes that are with the owner at a time.
    var maxOpenQuestions = 4
    /// The share of the owner's loop for the questions of all unlisted nodes.
    var ownerShare = TimeShare(oneIn: 5, burst: .milliseconds(5))
    /// The share of the gate's loop for what all unlisted nodes send.
    var readingShare = TimeShare(oneIn: 3, burst: .milliseconds(250))
    /// What a message that `isUpkeep` counts in that share. It costs the gate almost nothing, but nodeos answers it.
    var upkeepCost = TimeAmount.microseconds(250)
    /// So many of them are read in one turn of an unlisted node, because the lane rests after each turn.
    var maxUpkeepInTurn = 4
    /// An unlisted node's longer frame is examined on another thread, within `examinationShare`. Its header has no limit of
    /// its own, because a finalizer policy may fill a frame (Spring's `config.hpp`, `max_finalizers`).
    var maxInlineFrameBytes = 128 << 10
    var examinationShare = TimeShare(oneIn: 4, burst: .milliseconds(250))
    /// The memory for the long frames of all unlisted nodes, in bytes. It is checked after each sixteenth of it is read.
    var maxUnlistedFrameBytes = 128 << 20
    /// How much is still read of an unlisted node that has closed its connection, in bytes.
    var maxUnlistedTailBytes = 256 << 10
    /// The owner learns the time of a vote at once, unless it is less than this after the previous one.
    var voteResolution: Duration = .milliseconds(10)

    /// Limit for establishing a connection.
    var connectTimeout: Duration = .seconds(2)
    /// Limit for the handshake of a node that connected to us.
    var helloTimeout: Duration = .seconds(5)
    /// How long a connection waits for the other end of its link, because nodeos is starting or the peer is not
    /// available.
    var joinTimeout: Duration = .seconds(10)
    /// Limit for both handshakes, from the time when both ends are connected.
    var handshakeTimeout: Duration = .seconds(30)
    /// How long a side may pause in the middle of a frame.
    var frameTimeout: Duration = .seconds(10)
    /// How long a side may accept nothing while bytes wait for it, and how long a message may wait for its verdict.
    var stallTimeout: Duration = .seconds(30)
    /// How long a side may be silent. nodeos sends something every 10 s, older versions every 32 s.
    var silenceTimeout: Duration = .seconds(120)
    /// After this silence, the checks no longer count a link as working.
    var doubtAfter: Duration = .seconds(15)
    /// A link that has brought something within this time has brought all earlier blocks, too.
    var currentFor: Duration = .seconds(1)
    /// A request for blocks also goes over the links that are established within this time.
    var blockRequestLife: Duration = .seconds(3)
    /// How long a closing link waits until earlier bytes are sent.
    var lingerTimeout: Duration = .seconds(1)
    /// The pause before the next connection to a peer: from the first to the last value, doubling.
    var redialPause: ClosedRange<Duration> = .milliseconds(100)...(.seconds(5))
    /// The same after the peer reported a duplicate link.
    var duplicatePause: Duration = .seconds(30)
    /// After a link has lasted this long, the first pause applies again.
    var settledAfter: Duration = .seconds(2)
    /// The pause between attempts to reach the local nodeos: from the first to the last value, doubling.
    var probePause: ClosedRange<Duration> = .milliseconds(50)...(.milliseconds(500))
    /// How long links wait at most for a nodeos that accepts connections, until its production state is known.
    var readyTime = NodeosGuard.longestWaitOfLinks
    /// How often the names of members and peers are looked up.
    var lookUpInterval: Duration = .seconds(10)
    /// How often these limits are checked, and the gate reports to its owner.
    var sweepInterval: Duration = .milliseconds(250)
    /// Each kind of warning is logged once in this time.
    var warningInterval: Duration = .seconds(60)

    public init() {}
}
