// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Vocabulary

/// Decides whether a signature may be made now. A signature uses up the permit, so nodeos is never more than
/// one block ahead of what its group has committed. One block is the most that the only producer of a chain can undo.
///
/// The permit is restored when the block with this signature was committed. It is also restored when nodeos, asked
/// after the signing call has ended, reports the committed head as its own head, because then it has not used the
/// signature. nodeos signs one block at a time, so a later call proves that the earlier one has ended, if only by a
/// timeout. After a restart of either side, and on an unexpected connection, the gate cannot know what nodeos has, so
/// nodeos has to report its head first. A paused nodeos has no signing call in progress.
///
/// A refused call may wait and be decided again, by `request` with the same call. The rule still holds:
/// - During the call nodeos waits. So the head that it reported after the call began is still its head when the
///   signature arrives, and the new block follows the committed head.
/// - Once the call has ended, according to `ended` or a later call, it is refused finally. A signature that was being
///   made for it is not sent. Neither uses up the permit.
/// - A call that has ended unnoticed may still be signed. Nobody receives the signature, because nodeos has closed the
///   connection. The permit is used up until nodeos reports that it has not used the signature.
///
/// One permit covers all keys. If a producer's authority needs several keys, nodeos asks for the same digest once for
/// each key, and all these signatures belong to one block.
///
/// A value without clock or I/O. Whether this peer may produce is asked for each decision and never stored.
public struct SignaturePermit: Sendable {
    /// A connection on which signing requests arrive. Numbers are never reused.
    public typealias Connection = UInt64
    /// Numbers the questions for nodeos's head.
    public typealias Question = UInt64

    public struct Call: Hashable, Sendable {
        /// Starts at 1; a later call has a greater number.
        public var number: UInt64
        public var digest: Checksum256
        /// The index of the gate's key that is to sign.
        public var key = 0
        public var connection: Connection

        package init(number: UInt64, digest: Checksum256, key: Int = 0, connection: Connection) {
            self.number = number
            self.digest = digest
            self.key = key
            self.connection = connection
        }
    }

    public struct Issued: Hashable, Sendable {
        public var digest: Checksum256
        /// By key.
        public var signatures: [Int: Signature]

        package func has(_ signature: Signature) -> Bool { signatures.values.contains(signature) }
    }

    public enum Refusal: Hashable, Sendable {
        case mayNotProduce(SigningObstacle)
        /// An earlier signature was sent, and its block is not committed yet.
        case uncommittedBlock
        /// It is not known yet whether nodeos's head is the committed head.
        case unconfirmedHead
        case busy
        /// nodeos has closed the connection or made a later call.
        case abandoned

        /// The name in status, metrics and answers.
        public var name: String {
            switch self {
            case .mayNotProduce(let obstacle): obstacle.name
            case .uncommittedBlock: "uncommitted_block"
            case .unconfirmedHead: "unconfirmed_head"
            case .busy: "signer_busy"
            case .abandoned: "abandoned"
            }
        }

        /// The same call may be permitted some milliseconds later.
        public var isTransient: Bool {
            switch self {
            case .mayNotProduce(let obstacle): obstacle.outlook == .transient
            case .uncommittedBlock, .unconfirmedHead, .busy: true
            case .abandoned: false
            }
        }
    }

    public enum Decision: Hashable, Sendable {
        /// Make a signature, then call `signed` or `abandon`.
        case sign
        /// The same digest and key as before: send the same signature again.
        case again(Signature)
        case refuse(Refusal)
    }

    private enum State: Hashable {
        case free
        /// `earlier`: signatures of other keys for the same digest.
        case signing(Call, earlier: Issued?)
        case spent(Issued)
        /// It is unknown which signatures nodeos has, after a start or on another connection.
        case unconfirmed
    }

    private var state = State.unconfirmed
    /// The number of the latest call, and whether nodeos may still be waiting for its response.
    private var latest: UInt64 = 0
    private var isOpen = false
    private var connection: Connection?
    /// The next call may use a new connection without being a sign of a restart.
    public var expectsNewConnection: Bool { connection == nil && latest > 0 }
    /// The next call may come on any connection. For tests.
    var takesAnyConnection: Bool { connection == nil && state == .free }
    /// The latest question, and whether its answer still counts. It does not if something was signed since.
    private var asked: Question = 0
    private var answerCounts = false
    /// The gate should ask nodeos for its head: see `ask`.
    package private(set) var wantsQuestion = false
    /// How often the permit has become free without the commit of a block that nodeos may have had.
    package private(set) var orphanedCount: UInt64 = 0
    /// Until the permit is free for the first time, nodeos may have a block that an earlier process has signed.
    private var hasBeenFree = false
    /// nodeos may have a signed block that is not committed.
    package var mayHaveOpenBlock: Bool { outstanding != nil || !hasBeenFree }

    package init() {}

    /// The signatures for a block that is not committed yet.
    public var outstanding: Issued? {
        switch state {
        case .spent(let issued), .signing(_, earlier: let issued?): issued
        case .free, .signing, .unconfirmed: nil
        }
    }

    /// Decides about a new call, or again about the latest one while it has no response.
    /// - Parameter obstacle: why this peer may not produce at this moment; nil if it may.
    package mutating func request(_ call: Call, obstacle: SigningObstacle?) -> Decision {
        if call.number > latest {
            begin(call)
        } else if call.number < latest || !isOpen {
            return .refuse(.abandoned)
        }
        if let obstacle {
            return .refuse(.mayNotProduce(obstacle))
        }
        switch state {
        case .free:
            sign(call, earlier: nil)
            return .sign
        case .signing: return .refuse(.busy)
        case .spent(let issued):
            if issued.digest == call.digest {
                guard let signature = issued.signatures[call.key] else {
                    sign(call, earlier: issued)
                    return .sign
                }
                // nodeos may now make a block with it, so the answer to an earlier question is out of date.
                discardQuestion()
                return .again(signature)
            }
            // The call for the earlier digest has ended.
            if !answerCounts { wantsQuestion = true }
            return .refuse(.uncommittedBlock)
        case .unconfirmed:
            if !answerCounts { wantsQuestion = true }
            return .refuse(.unconfirmedHead)
        }
    }

    private mutating func begin(_ call: Call) {
        latest = call.number
        isOpen = true
        let isAnother = connection.map { $0 != call.connection } ?? false
        connection = call.connection
        if isAnother { mayHaveRestarted() }
    }

    private mutating func sign(_ call: Call, earlier: Issued?) {
        state = .signing(call, earlier: earlier)
        discardQuestion()
    }

    private mutating func freeWithoutCommit() {
        if mayHaveOpenBlock { orphanedCount += 1 }
        (state, hasBeenFree) = (.free, true)
    }

    private mutating func discardQuestion() {
        answerCounts = false
        wantsQuestion = false
    }

    /// The signature that `sign` asked for has been made.
    /// - Returns: whether it may be sent now. If not, nodeos no longer waits for it, and the permit is not used up.
    package mutating func signed(_ call: Call, _ signature: Signature) -> Bool {
        guard case .signing(call, let earlier) = state else { return false }
        guard call.number == latest && isOpen else {
            abandon(call)
            return false
        }
        var issued = earlier ?? Issued(digest: call.digest, signatures: [:])
        issued.signatures[call.key] = signature
        state = .spent(issued)
        return true
    }

    /// The signature that `sign` asked for was not made, or is not sent because this peer may no longer produce.
    package mutating func abandon(_ call: Call) {
        guard case .signing(call, let earlier) = state else { return }
        if let earlier {
            state = .spent(earlier)
        } else {
            state = call.connection == connection ? .free : .unconfirmed
        }
    }

    /// The call has its response, or nodeos has closed the connection.
    package mutating func ended(_ call: Call) {
        if call.number == latest { isOpen = false }
    }

    /// The gate has closed the connection, so a new one is no sign of a restart; `mayHaveRestarted`
    /// is. A restart that nobody notices has the same limited effect as in `confirmedPaused`.
    package mutating func closedConnection() { connection = nil }

    /// nodeos may have been restarted since it was asked, and may have lost blocks.
    package mutating func mayHaveRestarted() {
        answerCounts = false
        if state == .free { state = .unconfirmed }
    }

    /// The group committed a block with this signature.
    package mutating func committed(_ signature: Signature) {
        guard case .spent(let issued) = state, issued.has(signature) else { return }
        state = .free
        discardQuestion()
    }

    /// nodeos is known to be paused, so no signing call is in progress, and its head, read since then, is the committed
    /// head. That is as good as an answer to a question, so the next call may come on any connection. If nodeos
    /// restarts in between with fewer blocks, and so quickly that nobody notices, it gets one signature for a height
    /// that is already committed. That block never leaves this machine, and nodeos can undo one block.
    package mutating func confirmedPaused() {
        switch state {
        case .spent, .unconfirmed: freeWithoutCommit()
        case .free: break
        case .signing: return
        }
        connection = nil
        discardQuestion()
    }

    /// Nothing is outstanding or asked, and only nodeos's head is missing for the next call to be signed.
    package var awaitsConfirmation: Bool { state == .unconfirmed && !answerCounts }

    /// Numbers a question for nodeos's head that is sent now. Only the answer to the latest one counts.
    package mutating func ask() -> Question {
        asked += 1
        wantsQuestion = false
        answerCounts = true
        return asked
    }

    /// nodeos's answer: its head, or nil if there was none.
    /// - Parameter committed: the group's head at this moment.
    package mutating func answered(_ question: Question, head: BlockID?, committed: BlockID?) {
        guard question == asked, answerCounts else { return }
        answerCounts = false
        guard let head, head == committed else { return }
        switch state {
        case .spent, .unconfirmed: freeWithoutCommit()
        case .free, .signing: break
        }
    }
}

/// Why this peer may not sign blocks at this moment.
public struct SigningObstacle: Hashable, Sendable {
    public enum Outlook: Hashable, Sendable {
        /// Usually over within milliseconds, like a lease that is renewed late.
        case transient
        /// Another peer produces, or soon will, and nodeos is being paused.
        case standingBy
        case lasting
    }

    /// The name of the reason in `can_produce`.
    public var name: String
    public var outlook: Outlook

    package static let productionTest = SigningObstacle("production_test", .standingBy)

    public init(_ name: String, _ outlook: Outlook) {
        self.name = name
        self.outlook = outlook
    }

    package init(_ reason: CanProduceReason) {
        // The lease is some milliseconds late. If it does not return, another obstacle takes its place.
        self.init("\(reason)", reason == .leaseExpired ? .transient : reason.isOfNodeos ? .lasting : .standingBy)
    }
}
