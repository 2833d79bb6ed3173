// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import HTTP
import Keys
import NIOCore
import Raft

/// Makes signatures with one key, from a key file or through a keosd.
public protocol BlockSigner {
    var publicKey: PublicKey { get }
    /// Completes on the gate's loop. The error's description is a message for the operator.
    func sign(_ digest: Checksum256) -> EventLoopFuture<Signature>
}

/// The gate asks for these facts at the moment it needs them.
public protocol SignatureGateOwner: AnyObject {
    /// Why this peer may not produce now; nil if it may.
    func obstacleToSigning() -> SigningObstacle?
    /// Asked once for each new block, just before its first signature is sent. If false, the request is refused.
    func keepsQueueOrder() -> Bool
    /// Asks nodeos for its head, with a call that starts now. The result goes to `SignatureGate.answered`.
    func askForHead(_ question: SignaturePermit.Question)
    /// A signing request is being answered. This shows that nodeos is not hung and, if it is refused, how far a pause
    /// has progressed.
    func sawRequest(isRefused: Bool)
}

/// Answers the local nodeos's signing requests, in the protocol of keosd's `sign_digest`, and signs only while the
/// permit allows it. It decides from memory, because nodeos waits for the response and, in most versions, answers no
/// calls meanwhile.
///
/// If a request may soon be permitted, it waits, because since Spring 1.0 a refusal costs nodeos the time slot.
public final class SignatureGate {
    /// Why no signatures can be made, until one succeeds.
    public enum Trouble: Hashable, Sendable {
        /// nodeos asks for the signature of another key.
        case wrongKey
        case signer(String)
    }

    private struct Pending {
        let call: SignaturePermit.Call
        let signer: any BlockSigner
        let answer: EventLoopPromise<Response>
        let wait: SigningWait.Request
        /// Nil unless the request has had to wait.
        var timer: Scheduled<Void>?
    }

    public private(set) var counters: StatusDocument.Signer
    public private(set) var trouble: Trouble?
    public private(set) var permit = SignaturePermit()
    /// Called with the digest of each signature that appeared in no block of the local nodeos.
    public var onUnusedSignature: (Checksum256) -> Void = { _ in }
    /// Nil: every request waits for `longestWait` at most.
    public var commitWait: CommitWait? {
        get { waits.commitWait }
        set { waits.commitWait = newValue }
    }
    /// Whether the group is committing a block of this peer.
    public var isCommitting: () -> Bool = { false }
    private var audit = SignatureAudit()
    private var auditTimer: Scheduled<Void>?
    private let eventLoop: any EventLoop
    private var signers: [any BlockSigner]
    /// Every key since the start. The permit knows a key by its place here, which a reload must not change.
    private var numberedKeys: [PublicKey]
    private var waits: SigningWait
    private unowned let owner: any SignatureGateOwner
    private var calls: UInt64 = 0
    /// The waiting request. There is at most one, because nodeos makes one call at a time.
    private var waiting: Pending?
    private var isRecheckScheduled = false

    /// - Parameters:
    ///   - signers: one for each key.
    ///   - longestWait: how long a request may wait for the permit. Must be shorter than nodeos's
    ///     `keosd-provider-timeout`.
    ///   - owner: must outlive the gate.
    package init(
        eventLoop: any EventLoop, signers: [any BlockSigner], longestWait: TimeAmount,
        waitCooldown: TimeAmount = TimeAmount(SigningWait.usualCooldown), owner: any SignatureGateOwner
    ) {
        self.eventLoop = eventLoop
        self.signers = signers
        numberedKeys = signers.map(\.publicKey)
        counters = .init(publicKeys: signers.map(\.publicKey.description))
        counters.unused = 0
        self.owner = owner
        waits = SigningWait(limit: Duration(longestWait), cooldown: Duration(waitCooldown))
    }

    private var now: Instant { Instant(eventLoop.now) }

    /// Signs with these keys from the next request on. The permit is not affected.
    public func setSigners(_ signers: [any BlockSigner]) {
        self.signers = signers
        numberedKeys += signers.map(\.publicKey).filter { !numberedKeys.contains($0) }
        let listed = StatusDocument.Signer(publicKeys: signers.map(\.publicKey.description))
        (counters.publicKey, counters.publicKeys) = (listed.publicKey, listed.publicKeys)
        trouble = nil
    }

    /// Answers a request for `/v1/wallet/sign_digest`.
    public func answer(_ request: Request) -> EventLoopFuture<Response> {
        eventLoop.preconditionInEventLoop()
        guard let asked = SignDigestCall(request.body.readableBytesView) else {
            counters.malformed += 1
            return eventLoop.makeSucceededFuture(
                refusal(400, name: "malformed_request", "expected [\"<64 hexadecimal digits>\",\"<public key>\"]"))
        }
        guard let signer = signers.first(where: { $0.publicKey == asked.publicKey }),
            let key = numberedKeys.firstIndex(of: signer.publicKey)
        else {
            trouble = .wrongKey
            owner.sawRequest(isRefused: true)
            let keys = counters.keys.joined(separator: " and ")
            return eventLoop.makeSucceededFuture(
                refusal(
                    500, name: "wrong_key",
                    "this gate signs for \(keys), not for \(asked.publicKey): compare"
                        + " nodeos's signature-provider with nodeos.signer"))
        }
        calls += 1
        let pending = Pending(
            call: SignaturePermit.Call(number: calls, digest: asked.digest, key: key, connection: request.connection),
            signer: signer, answer: eventLoop.makePromise(), wait: waits.begin(at: now))
        request.over?.assumeIsolated().whenComplete { [weak self] _ in
            if self?.waiting?.call == pending.call, let now = self?.now {
                self?.commitWait?.nodeosGaveUp(after: now - pending.wait.startedAt)
            }
            self?.permit.ended(pending.call)
            self?.scheduleRecheck()
        }
        let earlier = waiting
        waiting = nil
        decide(pending)
        if let earlier { decide(earlier) }
        return pending.answer.futureResult
    }

    private func decide(_ pending: Pending) {
        pending.timer?.cancel()
        switch permit.request(pending.call, obstacle: owner.obstacleToSigning()) {
        case .sign: sign(pending)
        case .again(let signature):
            counters.repeated += 1
            send(signature, for: pending)
        case .refuse(let refusal):
            waitOrRefuse(pending, refusal)
            if permit.wantsQuestion { owner.askForHead(permit.ask()) }
        }
    }

    private func waitOrRefuse(_ pending: Pending, _ refusal: SignaturePermit.Refusal) {
        guard let next = waits.nextCheck(of: pending.wait, after: refusal, isCommitting: isCommitting(), at: now) else {
            var answer = self.refusal(500, name: refusal.name, "prodha does not sign: \(refusal.name)")
            // nodeos notices that a connection was closed only if a response says so; otherwise its next request is
            // lost. On the next connection it first has to confirm its head, which it does by being paused.
            if case .mayNotProduce(let obstacle) = refusal { answer.closesConnection = obstacle.outlook == .standingBy }
            return end(pending, answer, isRefused: true)
        }
        var pending = pending
        pending.timer = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(next - now)) { [weak self] in
            self?.decideWaiting()
        }
        waiting = pending
    }

    /// Checks the waiting request again at the end of this turn of the loop.
    private func scheduleRecheck() {
        guard waiting != nil, !isRecheckScheduled else { return }
        isRecheckScheduled = true
        eventLoop.assumeIsolated().execute { [weak self] in
            self?.isRecheckScheduled = false
            self?.decideWaiting()
        }
    }

    private func decideWaiting() {
        guard let pending = waiting else { return }
        waiting = nil
        decide(pending)
    }

    private func sign(_ pending: Pending) {
        let call = pending.call
        pending.signer.sign(call.digest).hop(to: eventLoop).assumeIsolated().whenComplete { [self] result in
            switch result {
            case .success(let signature):
                // The lease may have ended while the signature was being made.
                if let obstacle = owner.obstacleToSigning() {
                    permit.abandon(call)
                    waitOrRefuse(pending, .mayNotProduce(obstacle))
                } else if permit.outstanding == nil, !owner.keepsQueueOrder() {
                    permit.abandon(call)
                    waitOrRefuse(pending, .mayNotProduce(SigningObstacle("queue_order", .lasting)))
                } else if permit.signed(call, signature) {
                    counters.signed += 1
                    audit.gave(signature, for: call.digest, at: eventLoop.now)
                    scheduleAudit()
                    trouble = nil
                    send(signature, for: pending)
                } else {
                    waitOrRefuse(pending, .abandoned)
                }
            case .failure(let error):
                permit.abandon(call)
                trouble = .signer("\(error)")
                end(pending, refusal(500, name: "signer_failed", "\(error)"), isRefused: true)
            }
            // A later request may be waiting for this one.
            scheduleRecheck()
        }
    }

    /// Each signature closes its connection. nodeos would not notice that an idle connection has ended with this
    /// process, so its first request to the next process would be lost, and with Spring its time slot.
    private func send(_ signature: Signature, for pending: Pending) {
        var answer = Response.json(.created, Array("\"\(signature.text)\"".utf8))
        answer.closesConnection = true
        permit.closedConnection()
        end(pending, answer, isRefused: false)
    }

    private func end(_ pending: Pending, _ answer: Response, isRefused: Bool) {
        if pending.timer != nil, isRefused { waits.refusedAfterWaiting(pending.wait) }
        permit.ended(pending.call)
        owner.sawRequest(isRefused: isRefused)
        pending.answer.succeed(answer)
    }

    private func scheduleAudit() {
        guard auditTimer == nil, let due = audit.nextDue else { return }
        auditTimer = eventLoop.assumeIsolated().scheduleTask(deadline: due) { [weak self] in
            guard let self else { return }
            auditTimer = nil
            for digest in audit.overdue(at: eventLoop.now) {
                counters.unused? += 1
                onUnusedSignature(digest)
            }
            scheduleAudit()
        }
    }

    /// The local nodeos has a block with this signature.
    public func sawInBlock(_ signature: Signature) { audit.sawInBlock(signature) }

    /// Counts a request that was refused before it reached the gate.
    public func countRefusal(_ reason: String) { counters.refused[reason, default: 0] += 1 }

    /// A block with this signature was committed and applied.
    public func committed(_ signature: Signature) {
        audit.sawInBlock(signature)
        permit.committed(signature)
        scheduleRecheck()
    }

    /// Reports the result of `askForHead`; `head` is nil if nodeos did not answer.
    public func answered(_ question: SignaturePermit.Question, head: BlockID?, committed: BlockID?) {
        permit.answered(question, head: head, committed: committed)
        scheduleRecheck()
    }

    /// Confirms nodeos's head before the next signing request needs it: Leap cannot answer during one, and loses the
    /// slot. Call this only after nodeos's main thread has answered this process, which shows that no request to an
    /// earlier process is in progress.
    public func confirmWhileIdle() { if permit.awaitsConfirmation { owner.askForHead(permit.ask()) } }

    public func confirmedPaused() { permit.confirmedPaused() }

    public func nodeosMayHaveRestarted() {
        permit.mayHaveRestarted()
        commitWait?.reset()
    }

    /// Whether the gate made this signature, and its block is not committed yet. Ask only with the signature of a block,
    /// because it then counts as used.
    public func gave(_ signature: Signature) -> Bool {
        audit.sawInBlock(signature)
        return permit.outstanding?.has(signature) ?? false
    }

    /// An error in nodeos's own format. nodeos writes the text to its log.
    private func refusal(_ code: Int, name: String, _ what: String) -> Response {
        counters.refused[name, default: 0] += 1
        let what = String(what.unicodeScalars.filter { $0 != "\"" && $0 != "\\" && $0.value >= 32 && $0.value != 127 })
        let error = #"{"code":1,"name":"\#(name)","what":"\#(what)","details":[]}"#
        let text = #"{"code":\#(code),"message":"Internal Service Error","error":\#(error)}"#
        return .json(code == 400 ? .badRequest : .internalServerError, Array(text.utf8))
    }
}

/// `["<64 hexadecimal digits>","<public key>"]`, as nodeos sends it. Spaces between the parts are permitted.
struct SignDigestCall {
    var digest: Checksum256
    var publicKey: PublicKey

    /// Longest body, in bytes. nodeos sends less.
    static let longest = 512

    init?(_ body: some Collection<UInt8>) {
        guard body.count <= Self.longest else { return nil }
        var texts: [String] = []
        do throws(InvalidJSON) {
            var scanner = JSONScanner(Array(body))
            try scanner.array { scanner, _ throws(InvalidJSON) in
                texts.append(String(decoding: try scanner.plainString(), as: UTF8.self))
            }
            try scanner.end()
        } catch {
            return nil
        }
        guard texts.count == 2, let digest = Checksum256(hex: texts[0]), let key = try? PublicKey(text: texts[1])
        else { return nil }
        (self.digest, publicKey) = (digest, key)
    }
}
