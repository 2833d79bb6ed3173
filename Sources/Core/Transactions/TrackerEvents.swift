// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft

/// The inputs, outputs and limits of the tracker.
extension TransactionTracker {
    /// Numbers the waiting clients.
    public typealias Ticket = UInt64
    /// Numbers the attempts to give a transaction to a nodeos.
    public typealias Attempt = UInt64

    /// Which blocks the tracker is given as `committed`.
    public enum Source: Hashable, Sendable {
        /// The group's blocks, which are all blocks of the chain.
        case wholeLog
        /// The group's blocks only. Another producer's block may contain a transaction without this peer's knowledge.
        case ownBlocks
        /// The irreversible blocks of all producers.
        case irreversibleBlocks
    }

    /// What a client waits for.
    public enum Wait: Hashable, Sendable {
        /// A nodeos has executed the transaction into its current block.
        case executed
        /// A committed block contains it.
        case committed
    }

    /// A client's request to get a transaction into the chain.
    public struct HandIn: Hashable, Sendable {
        public var ticket: Ticket
        public var call: TransactionCall
        public var body: [UInt8]
        /// Nil if the body cannot be read.
        public var transaction: UnpackedTransaction?
        public var wait: Wait
        public var deadline: Instant

        public init(
            ticket: Ticket, call: TransactionCall, body: [UInt8], transaction: UnpackedTransaction?, wait: Wait,
            deadline: Instant
        ) {
            self.ticket = ticket
            self.call = call
            self.body = body
            self.transaction = transaction
            self.wait = wait
            self.deadline = deadline
        }
    }

    /// The peer whose nodeos produces, in one term.
    public struct Leader: Hashable, Sendable {
        public var peer: PeerID
        public var term: Term

        public init(peer: PeerID, term: Term) {
            self.peer = peer
            self.term = term
        }
    }

    /// The result of one attempt.
    public enum Outcome: Hashable, Sendable {
        case answered(NodeosReply)
        /// No nodeos has received it, for this reason.
        case notTaken(String)
        /// A nodeos may have received it. The text says why there is no response.
        case unknown(String)
    }

    public enum Event: Hashable, Sendable {
        case handedIn(HandIn)
        case outcome(Attempt, Outcome)
        /// Nil: the leader is unknown.
        case leader(Leader?)
        /// The next block of the `Source`, on every peer, even if no client waits.
        case committed(CommittedBlock)
        /// The state came from a snapshot, so blocks before the next one may be missing.
        case gap
        /// The known blocks may not be part of the chain, so earlier conclusions may be wrong.
        case orphaned
        /// The client no longer waits.
        case gone(Ticket)
        case tick
        /// This peer is about to end. Answers all clients.
        case shutDown
    }

    public enum Action: Hashable, Sendable {
        case send(Attempt, to: PeerID, TransactionCall, body: [UInt8])
        case answer(Ticket, Answer)
        /// A transaction was finished. For the log.
        case ended(TransactionID?, Ending, after: Duration)
        /// This many transactions were given to a new leader again. For the log.
        case resent(Int, Leader)
    }

    public enum Ending: Hashable, Sendable { case committed, rejected, expired, unknown }

    public enum Answer: Hashable, Sendable {
        /// nodeos's unchanged response.
        case nodeos(NodeosReply)
        /// A committed block contains it. `reply` is the response of the nodeos that executed it; nil if this peer does
        /// not have it.
        case committed(CommittedTransaction, reply: NodeosReply?)
        case expired(Expired)
        /// The result was not known in time.
        case unknown(Unknown)
        /// Too much is waiting already. Nothing was done.
        case overloaded(waiting: Int, bytes: Int)
        /// The body exceeds `ReadingCost.limit`, and has not reached the tracker.
        case tooCostly
    }

    /// No committed block from `since` on contains the transaction, and none ever will, because the chain has passed
    /// its expiration.
    public struct Expired: Hashable, Sendable {
        public var id: TransactionID
        /// In seconds since 1970.
        public var expiration: UInt32
        /// The first block after the expiration.
        public var passedBy: CommittedBlock.Reference
        /// The oldest block that was searched.
        public var since: CommittedBlock.Reference
    }

    /// What is known about a transaction when its client's time is up.
    public struct Unknown: Hashable, Sendable {
        /// Nil if the id could be read neither from the body nor from a response of nodeos.
        public var id: TransactionID?
        public var expiration: UInt32?
        /// A nodeos may have it.
        public var mayBeHandedIn: Bool
        /// Why the last attempt failed.
        public var trouble: String?
        /// nodeos's latest error. It is not final, because a nodeos may hold the transaction from another attempt.
        public var refusal: NodeosReply?
        /// None of the committed blocks in this range contains it; nil: no block is known.
        public var blocks: BlockRange?
        /// This peer is shutting down.
        public var isShuttingDown: Bool
    }

    public struct Bounds: Hashable, Sendable {
        /// How many transactions may wait, and how many clients.
        public var waiting = 10_000
        /// All their bodies together, in bytes.
        public var bytes = 64 << 20
        /// Bodies of one transaction, and clients of one body. Work on an entry visits its twins, and each client gets a
        /// copy of nodeos's response.
        public var twins = 16
        /// Stored responses of nodeos, in bytes. One that does not fit is not stored.
        public var replyBytes = 128 << 20
        /// Attempts in progress.
        public var attempts = 64
        /// The pause after the leader did not accept a transaction. It doubles up to the second value.
        public var firstBackoff = Duration.milliseconds(20)
        public var maxBackoff = Duration.milliseconds(250)
        /// Time before a transaction is sent again that a nodeos executed, but no block contains: nodeos may have been
        /// restarted. It doubles up to the second value.
        public var resendDelay = Duration.seconds(3)
        public var maxResendDelay = Duration.seconds(24)
        /// The time before a transaction is sent again if it is unknown whether a nodeos received it.
        public var resendDelayIfUnknown = Duration.milliseconds(250)
        /// After so many attempts in a row that no nodeos has accepted, a transaction waits in `SendQueue.Lane.failing`.
        public var quickAttempts = 3
        /// After so many of `slowAttempt`, whatever their outcomes, only a new request sends the body again. One without an answer counts twice,
        /// because that nodeos may still be busy with it: a third one is left to make blocks.
        public var slowAttempts = 4
        /// Repetitions of longer bodies, and of bodies that have only had errors, are paced. Each counts as at least this many
        /// bytes.
        public var cheapBytes = 4 << 10
        /// 4 MB a second take about an eighth of nodeos's main thread.
        public var repetitionPacePerByte = Duration.nanoseconds(250)
        /// How long a transaction is kept if no block decides about it: the hour that most chains let it live, and
        /// ten minutes for a block to become irreversible. Afterwards it is unknown.
        public var longestWait = Duration.seconds(4200)
        /// Remembered expired transactions.
        public var expired = 20_000

        public init() {}
    }
}
