// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft

/// Decides about the local nodeos's signing requests, and signs only while the permit allows it. It decides from memory,
/// because nodeos waits for the response and, in most versions, answers no calls meanwhile.
///
/// If a request may soon be permitted, it waits, because since Spring 1.0 a refusal costs nodeos the time slot.
package struct SignatureGate {
    /// Why no signatures can be made, until one succeeds.
    package enum Trouble: Hashable, Sendable {
        /// nodeos asks for the signature of another key.
        case wrongKey
        case signer(String)
    }

    package enum Event {
        case tick
        case requested(SigningRequest)
        /// nodeos has closed the connection without a response.
        case abandoned(SigningRequest)
        /// - keepsQueueOrder: a new block would have the message queue's transactions in their order.
        case signed(SigningRequest, Signature, keepsQueueOrder: Bool)
        case failed(SigningRequest, reason: String)
        /// The gate signs with these from the next request on. The permit is not affected.
        case keysChanged([PublicKey])
        /// The result of the checks' latest test signature.
        case signerWasTested(works: Bool)
    }

    enum Action {
        case sign(SigningRequest)
        case respond(to: SigningRequest, SigningResponse)
        /// Ask nodeos for its head, with a call that starts now. The result goes to `answered`.
        case askForHead(SignaturePermit.Question)
        /// A request came on a connection that the gate did not expect.
        case newConnection
        case queueOrderWasJudged
        case signerRecovered
        case unusedSignature(Checksum256)
    }

    struct Facts {
        /// Why this peer may not produce at this moment; nil if it may.
        var obstacle: SigningObstacle?
        /// The group is committing a block of this peer.
        var isCommitting: Bool
        var now: Instant
    }

    private struct Pending {
        let request: SigningRequest
        let call: SignaturePermit.Call
        let wait: SigningWait.Request
        /// Nil unless the request has had to wait.
        var nextCheck: Instant?
    }

    /// A signer may fail for so long before it counts as failing.
    private static let troubleGrace = Duration.seconds(1)
    /// A peer that does not lead gets no requests, so it may not notice that the trouble is over.
    private static let troubleMemory = Duration.seconds(30)
    /// How old the result in `signerWasTested` can be.
    private static let oldestTest = Duration.seconds(4)

    package private(set) var permit = SignaturePermit()
    package private(set) var trouble: Trouble?
    /// When a request failed for the first time since the last success, and for the last time.
    private var troubleSeen: (first: Instant, last: Instant)?
    private var hasTestFailed = false
    /// A test has ended the trouble, and no real signature has followed yet.
    private var hasRecovered = false
    private var audit = SignatureAudit()
    private(set) var keys: [PublicKey]
    /// Every key since the start. The permit knows a key by its place here, which a reload must not change.
    private var numberedKeys: [PublicKey]
    var waits = SigningWait()
    private var lastConnection: SignaturePermit.Connection?
    /// The request that waits for the permit. There is at most one, because nodeos makes one call at a time.
    private var waiting: Pending?
    /// The request that waits for its key. The permit allows one.
    private var signing: Pending?
    private var actions: [Action] = []

    init(keys: [PublicKey]) { (self.keys, numberedKeys) = (keys, keys) }

    var nextWake: Instant? { earlier(waiting?.nextCheck, audit.nextDue) }

    func isFailing(at now: Instant) -> Bool {
        guard let trouble, let seen = troubleSeen, hasTestFailed || now - seen.last < Self.troubleMemory else {
            return false
        }
        return trouble == .wrongKey || seen.last - seen.first >= Self.troubleGrace
    }

    mutating func step(_ event: Event, _ facts: Facts) -> [Action] {
        switch event {
        case .tick:
            if let due = waiting?.nextCheck, due <= facts.now, let pending = waiting.take() { decide(pending, facts) }
            actions += audit.overdue(at: facts.now).map(Action.unusedSignature)
        case .requested(let request): begin(request, facts)
        case .abandoned(let request): abandon(request, at: facts.now)
        case .signed(let request, let signature, let keepsQueueOrder):
            guard let pending = endSigning(of: request, at: facts.now) else { break }
            deliver(signature, for: pending, keepsQueueOrder: keepsQueueOrder, facts)
        case .failed(let request, let reason):
            guard let pending = endSigning(of: request, at: facts.now) else { break }
            permit.abandon(pending.call)
            trouble = .signer(reason)
            end(pending, .signerFailed(reason: reason), at: facts.now)
        case .keysChanged(let new):
            numberedKeys += new.filter { !numberedKeys.contains($0) }
            (keys, trouble) = (new, nil)
        case .signerWasTested(let works):
            // A short failure can lie between two tests. But a signer can also pass every test and fail nodeos, so a pass that
            // is no change counts only once.
            let isFirstPass = !hasRecovered && facts.now - (troubleSeen?.last ?? facts.now) >= Self.oldestTest
            if works, hasTestFailed || isFirstPass, case .signer = trouble {
                (trouble, troubleSeen, hasRecovered) = (nil, nil, true)
                actions.append(.signerRecovered)
            }
            hasTestFailed = !works
        }
        defer { actions = [] }
        return actions
    }

    // MARK: - A request

    private mutating func begin(_ request: SigningRequest, _ facts: Facts) {
        if request.connection != lastConnection, !permit.expectsNewConnection { actions.append(.newConnection) }
        lastConnection = request.connection
        guard keys.contains(request.key), let key = numberedKeys.firstIndex(of: request.key) else {
            // A production test reports that itself.
            guard facts.obstacle != .productionTest else { return actions.append(.respond(to: request, .wrongKey)) }
            trouble = .wrongKey
            return respond(to: request, .wrongKey, at: facts.now)
        }
        let call = SignaturePermit.Call(
            number: request.number, digest: request.digest, key: key, connection: request.connection)
        let earlier = waiting.take()
        decide(Pending(request: request, call: call, wait: waits.begin(at: facts.now)), facts)
        if let earlier { decide(earlier, facts) }
    }

    private mutating func abandon(_ request: SigningRequest, at now: Instant) {
        if let signing, signing.request == request { permit.ended(signing.call) }
        guard let waiting, waiting.request == request else { return }
        waits.commitWait.nodeosGaveUp(after: now - waiting.wait.startedAt)
        permit.ended(waiting.call)
        checkAgain(at: now)
    }

    private mutating func decide(_ pending: Pending, _ facts: Facts) {
        switch permit.request(pending.call, obstacle: facts.obstacle) {
        case .sign:
            signing = pending
            actions.append(.sign(pending.request))
        case .again(let signature): end(pending, .repeated(signature), at: facts.now)
        case .refuse(let refusal):
            waitOrRefuse(pending, refusal, facts)
            if permit.wantsQuestion { actions.append(.askForHead(permit.ask())) }
        }
    }

    private mutating func waitOrRefuse(_ pending: Pending, _ refusal: SignaturePermit.Refusal, _ facts: Facts) {
        // If another request waits, it is a later one, so nodeos has given this one up.
        guard waiting == nil,
            let next = waits.nextCheck(
                of: pending.wait, after: refusal, isCommitting: facts.isCommitting, at: facts.now)
        else { return end(pending, .refused(refusal), at: facts.now) }
        waiting = pending
        waiting?.nextCheck = next
    }

    private mutating func endSigning(of request: SigningRequest, at now: Instant) -> Pending? {
        guard signing?.request == request else { return nil }
        // A later request may be waiting for this one.
        checkAgain(at: now)
        return signing.take()
    }

    private mutating func deliver(_ signature: Signature, for pending: Pending, keepsQueueOrder: Bool, _ facts: Facts) {
        // The lease may have ended while the signature was being made.
        var obstacle = facts.obstacle
        if obstacle == nil, permit.outstanding == nil {
            actions.append(.queueOrderWasJudged)
            if !keepsQueueOrder { obstacle = SigningObstacle("queue_order", .lasting) }
        }
        if let obstacle {
            permit.abandon(pending.call)
            return waitOrRefuse(pending, .mayNotProduce(obstacle), facts)
        }
        guard permit.signed(pending.call, signature) else { return waitOrRefuse(pending, .abandoned, facts) }
        audit.gave(signature, for: pending.call.digest, at: facts.now)
        (trouble, hasRecovered) = (nil, false)
        end(pending, .signed(signature), at: facts.now)
    }

    private mutating func end(_ pending: Pending, _ response: SigningResponse, at now: Instant) {
        if response.closesConnection { permit.closedConnection() }
        if response.signature == nil, !response.isOfTest {
            // Known now, and not only from the next request, so that the head is confirmed before that request needs it.
            if response.closesConnection { permit.mayHaveRestarted() }
            if pending.nextCheck != nil { waits.refusedAfterWaiting(pending.wait) }
        }
        permit.ended(pending.call)
        respond(to: pending.request, response, at: now)
    }

    private mutating func respond(to request: SigningRequest, _ response: SigningResponse, at now: Instant) {
        // A test does not ask the key, so it must not renew an old trouble.
        if !response.isOfTest { troubleSeen = trouble == nil ? nil : (troubleSeen?.first ?? now, now) }
        actions.append(.respond(to: request, response))
    }

    /// With the next tick, and not at once: the peer may be in the middle of applying a block.
    private mutating func checkAgain(at now: Instant) { waiting?.nextCheck = now }

    // MARK: - What the rest of the guard learns

    /// The local nodeos has a block with this signature.
    mutating func sawInBlock(_ signature: Signature) { audit.sawInBlock(signature) }

    /// A block with this signature was committed and applied.
    mutating func committed(_ signature: Signature, at now: Instant) {
        audit.sawInBlock(signature)
        permit.committed(signature)
        checkAgain(at: now)
    }

    /// The result of `askForHead`; `head` is nil if nodeos did not answer.
    mutating func answered(_ question: SignaturePermit.Question, head: BlockID?, committed: BlockID?, at now: Instant) {
        permit.answered(question, head: head, committed: committed)
        checkAgain(at: now)
    }

    /// Confirms nodeos's head before the next signing request needs it: Leap cannot answer during one, and loses the
    /// slot. Call this only after nodeos's main thread has answered this process, which shows that no request to an
    /// earlier process is in progress.
    mutating func confirmWhileIdle() -> SignaturePermit.Question? { permit.awaitsConfirmation ? permit.ask() : nil }

    mutating func confirmedPaused() { permit.confirmedPaused() }

    mutating func nodeosMayHaveRestarted() {
        permit.mayHaveRestarted()
        waits.commitWait.reset()
    }
}
