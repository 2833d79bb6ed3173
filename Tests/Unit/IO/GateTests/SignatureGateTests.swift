// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import KeyRecovery
import Keys
import NIOCore
import NIOHTTP1
import NIOPosix
import Raft
import Testing
import Vocabulary

@testable import Gate
@testable import Guard
@testable import HTTP

/// Keys that the chain's own tools use for development, and that guard nothing.
private let developmentKey = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"
private let developmentPublicKey = "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV"
private let otherKey = "5KBj4hCJNTZkaWw5XLgXmiqMC1Ryjkcrz6nDDoxMp7fwK2EJcvT"
private let otherPublicKey = "EOS7s7hn59GKtNjiQ2t9CHwB9RWsdNDNecnqm9ZthD1TYrpQTFPp4"

/// The facts and the questions of the guard that owns the gate.
private struct Owner {
    var obstacle: SigningObstacle?
    var isCommitting = false
    var questions: [SignaturePermit.Question] = []
    var refusals = 0
    var isQueueInOrder = true
}

/// Signs only when the test calls `finish`.
private final class SlowSigner: BlockSigner {
    let key: PrivateKey
    let eventLoop: any EventLoop
    var waiting: [(Checksum256, EventLoopPromise<Signature>)] = []

    init(_ key: PrivateKey, _ eventLoop: any EventLoop) {
        self.key = key
        self.eventLoop = eventLoop
    }

    var publicKey: PublicKey { key.publicKey }

    func sign(_ digest: Checksum256) -> EventLoopFuture<Signature> {
        let promise = eventLoop.makePromise(of: Signature.self)
        waiting.append((digest, promise))
        return promise.futureResult
    }

    func finish() throws {
        let finished = waiting
        waiting = []
        for (digest, promise) in finished { promise.succeed(try key.sign(digest)) }
    }
}

/// A gate and its port, to be used on their loop.
private final class Bench {
    static let head = BlockID(number: 7, digest: .zero)
    static let late = SigningObstacle("lease_expired", .transient)

    let loop: any EventLoop
    var owner = Owner()
    var now = Instant(nanoseconds: 0)
    let slow: SlowSigner
    var gate: SignatureGate
    private let signers: [any BlockSigner]
    private(set) lazy var port: SigningPort = SigningPort(
        eventLoop: loop, signers: signers, keepsQueueOrder: { [unowned self] in owner.isQueueInOrder },
        report: { [unowned self] in handle($0) })
    /// The latest request for each digest.
    private(set) var asked: [Character: Asked] = [:]

    init(_ loop: any EventLoop, _ keys: [String], _ wait: TimeAmount, _ pause: TimeAmount, isSlow: Bool) throws {
        self.loop = loop
        slow = SlowSigner(try PrivateKey(text: developmentKey), loop)
        let quick = try keys.map { KeySigner(.local(try PrivateKey(text: $0)), client: HTTPClient(eventLoop: loop)) }
        signers = isSlow ? [slow] : quick
        gate = SignatureGate(keys: signers.map(\.publicKey))
        gate.waits = SigningWait(limit: Duration(wait), cooldown: Duration(pause))
    }

    func handle(_ event: SignatureGate.Event) {
        for action in gate.step(event, .init(obstacle: owner.obstacle, isCommitting: owner.isCommitting, now: now)) {
            switch action {
            case .sign(let request): port.sign(request)
            case .respond(let request, let response):
                if response.signature == nil { owner.refusals += 1 }
                port.respond(to: request, with: response)
            case .askForHead(let question): owner.questions.append(question)
            case .newConnection, .queueOrderWasJudged, .signerRecovered, .unusedSignature: break
            }
        }
    }

    func confirmWhileIdle() { if let question = gate.confirmWhileIdle() { owner.questions.append(question) } }
    func commitGiven() throws { gate.committed(try given(), at: now) }

    /// A request whose digest has `digit` 64 times.
    @discardableResult
    func ask(_ digit: Character, key: String = developmentPublicKey, on connection: UInt64 = 1) -> Asked {
        let new = ask(body: "[\"\(String(repeating: digit, count: 64))\",\"\(key)\"]", on: connection)
        asked[digit] = new
        return new
    }

    func ask(body: String, on connection: UInt64 = 1) -> Asked {
        let over = loop.makePromise(of: Void.self)
        let request = Request(
            method: .POST, path: "/v1/wallet/sign_digest", body: ByteBuffer(string: body), connection: connection,
            over: over.futureResult)
        return Asked(port.answer(request), over)
    }

    func text(_ digit: Character) -> String { asked[digit]?.text ?? "" }

    /// The outstanding signature, whose block is not committed yet.
    func given() throws -> Signature { try #require(gate.permit.outstanding?.signatures.values.first) }
}

/// A request and what became of it.
private final class Asked {
    private(set) var response: Response?
    private let over: EventLoopPromise<Void>
    private var isOver = false

    init(_ answer: EventLoopFuture<Response>, _ over: EventLoopPromise<Void>) {
        self.over = over
        answer.assumeIsolated().whenSuccess { [self] in
            response = $0
            hangUp()
        }
    }

    /// nodeos closes the connection, or has its answer.
    func hangUp() {
        if !isOver { over.succeed() }
        isOver = true
    }

    var isSigned: Bool { response?.status == .created }
    var text: String {
        guard case .bytes(let bytes)? = response?.body else { return "" }
        return String(buffer: bytes)
    }
}

/// A bench and its loop. All work that one turn triggers is done before the next turn.
private struct Stage {
    private let loop: any EventLoop
    private let bench: NIOLoopBound<Bench>

    /// - Parameters:
    ///   - wait: by default no request waits. A test that is not about time takes an hour.
    ///   - isSlow: the key signs only by `slow.finish`.
    init(
        keys: [String] = [developmentKey], wait: TimeAmount = .zero, pause: TimeAmount = .zero, isSlow: Bool = false
    ) async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        self.loop = loop
        bench = try await loop.submit {
            NIOLoopBound(try Bench(loop, keys, wait, pause, isSlow: isSlow), eventLoop: loop)
        }.get()
    }

    func turn(_ body: @escaping @Sendable (Bench) throws -> Void) async throws {
        try await loop.submit { [bench] in
            try body(bench.value)
            bench.value.handle(.tick)
        }.get()
    }

    /// Lets time pass until that request is answered.
    func answer(to digit: Character) async throws {
        try await turn { bench in
            let end = bench.now + .seconds(1)
            while bench.asked[digit]?.response == nil, bench.now < end {
                bench.now = try #require(bench.gate.nextWake)
                bench.handle(.tick)
            }
            try #require(bench.asked[digit]?.response != nil)
        }
    }
}

@Suite struct SignatureGateTests {
    @Test func aHeadThatWasConfirmedBetweenTurnsLetsTheFirstRequestThrough() async throws {
        try await Stage().turn { bench in
            bench.confirmWhileIdle()
            bench.confirmWhileIdle()
            #expect(bench.owner.questions == [1])
            bench.gate.answered(1, head: Bench.head, committed: Bench.head, at: bench.now)
            #expect(bench.ask("a").isSigned)
            // nodeos may still be making that block, so its head would prove nothing.
            bench.confirmWhileIdle()
            #expect(bench.owner.questions == [1])
        }
    }

    @Test func aSignatureIsGivenOnceUntilItsBlockIsCommitted() async throws {
        try await Stage().turn { bench in
            // After a start, nodeos must confirm its head.
            #expect(bench.ask("a").text.contains("unconfirmed_head"))
            #expect(bench.owner.questions == [1])
            bench.gate.answered(1, head: Bench.head, committed: Bench.head, at: bench.now)
            let first = bench.ask("a")
            #expect(first.isSigned)
            let signature = try bench.given()
            #expect(first.text == "\"\(signature.text)\"")
            let digest = try #require(Checksum256(hex: String(repeating: "a", count: 64)))
            #expect(try "\(PublicKey(recoveredFrom: signature, of: digest))" == developmentPublicKey)
            #expect(bench.gate.permit.outstanding?.has(signature) == true)
            // The same digest is signed again, but no other one, and none without the right to produce.
            #expect(bench.ask("a").text == first.text)
            let other = bench.ask("b")
            #expect(other.response?.status == .internalServerError && other.text.contains("uncommitted_block"))
            bench.owner.obstacle = Bench.late
            #expect(bench.ask("a").text.contains("lease_expired"))
            bench.owner.obstacle = nil
            try bench.commitGiven()
            #expect(bench.ask("b").isSigned)
            #expect(bench.port.counters.signed == 2 && bench.port.counters.repeated == 1)
        }
    }

    @Test func aBlockOutOfQueueOrderIsRefusedUnlessAnotherKeyHasSignedIt() async throws {
        try await Stage(keys: [developmentKey, otherKey], wait: .hours(1)).turn { bench in
            bench.gate.confirmedPaused()
            bench.owner.isQueueInOrder = false
            #expect(bench.ask("a").text.contains("queue_order") && bench.owner.refusals == 1)
            bench.owner.isQueueInOrder = true
            #expect(bench.ask("b").isSigned)
            bench.owner.isQueueInOrder = false
            #expect(bench.ask("b", key: otherPublicKey).isSigned)
        }
    }

    /// keosd is slow. If the lease ends while it signs, the signature is withheld.
    @Test func aSignatureIsWithheldIfTheLeaseEndsDuringSigning() async throws {
        try await Stage(isSlow: true).turn { bench in
            bench.gate.confirmedPaused()
            let answer = bench.ask("a")
            bench.owner.obstacle = Bench.late
            try bench.slow.finish()
            #expect(answer.text.contains("lease_expired"))
            #expect(bench.gate.permit.outstanding == nil)
            bench.owner.obstacle = nil
            _ = bench.ask("c")
            try bench.slow.finish()
            #expect(bench.gate.permit.outstanding != nil)
        }
    }

    /// nodeos gave up, asks on a new connection, and the old signature comes.
    @Test func aSignatureThatComesTooLateDoesNotGoOut() async throws {
        try await Stage(isSlow: true).turn { bench in
            bench.gate.confirmedPaused()
            let old = bench.ask("a")
            #expect(bench.ask("b", on: 2).text.contains("signer_busy"))
            try bench.slow.finish()
            #expect(old.text.contains("abandoned") && bench.gate.permit.outstanding == nil)
            let closed = bench.ask("c", on: 2)
            bench.gate.answered(
                try #require(bench.owner.questions.last), head: Bench.head, committed: Bench.head, at: bench.now)
            #expect(closed.text.contains("unconfirmed_head"))
            let gone = bench.ask("c", on: 2)
            gone.hangUp()
            try bench.slow.finish()
            #expect(gone.text.contains("abandoned") && bench.gate.permit.outstanding == nil)
            #expect(bench.port.counters.signed == 0)
        }
    }

    @Test(arguments: [
        "", "[]", "[\"aa\",\"EOS\"]", "{}", "[\"\(String(repeating: "a", count: 64))\"]",
        "[\"\(String(repeating: "a", count: 64))\",\"\(developmentPublicKey)\"]x",
        "[\"\(String(repeating: "g", count: 64))\",\"\(developmentPublicKey)\"]",
        "[\"\(String(repeating: "a", count: 64))\",\"\(developmentPublicKey)\",1]",
    ])
    func aMalformedRequestIsAnswered400(body: String) async throws {
        try await Stage().turn { bench in #expect(bench.ask(body: body).response?.status == .badRequest) }
    }

    @Test func aRequestForAnotherKeyIsRefusedWithThatKey() async throws {
        try await Stage().turn { bench in
            let answer = bench.ask("a", key: otherPublicKey)
            #expect(answer.response?.status == .internalServerError)
            #expect(answer.text.contains("not for \(otherPublicKey)"))
            // The problem lasts until an operator fixes it.
            #expect(bench.gate.trouble == .wrongKey && bench.owner.refusals == 1)
        }
    }

    /// nodeos asks for the new key from one block to the next.
    @Test func eachKeySignsWhatItIsAskedFor() async throws {
        try await Stage(keys: [developmentKey, otherKey]).turn { bench in
            bench.gate.confirmedPaused()
            #expect(bench.ask("a").isSigned)
            // Both keys share one permit.
            #expect(bench.ask("b", key: otherPublicKey).text.contains("uncommitted_block"))
            try bench.commitGiven()
            #expect(bench.ask("b", key: otherPublicKey).isSigned)
            let digest = try #require(Checksum256(hex: String(repeating: "b", count: 64)))
            #expect(try "\(PublicKey(recoveredFrom: bench.given(), of: digest))" == otherPublicKey)
        }
    }

    @Test func aReloadChangesTheKeysAndKeepsThePermit() async throws {
        try await Stage().turn { bench in
            bench.gate.confirmedPaused()
            let first = bench.ask("a")
            let key = try PrivateKey(text: otherKey)
            bench.port.setSigners([KeySigner(.local(key), client: HTTPClient(eventLoop: bench.loop))])
            #expect(bench.port.counters.publicKeys == [otherPublicKey] && bench.ask("a").text.contains("wrong_key"))
            #expect(bench.ask("b", key: otherPublicKey).text.contains("uncommitted_block"))
            let second = bench.ask("a", key: otherPublicKey)
            #expect(first.isSigned && second.isSigned && second.text != first.text)
        }
    }

    /// Leap cannot report its head while it waits for a signature.
    @Test(arguments: [false, true]) func aRefusedNodeosConfirmsItsHeadBeforeItAsksAgain(answers: Bool) async throws {
        try await Stage().turn { bench in
            bench.gate.confirmedPaused()
            bench.owner.obstacle = .init("not_leader", .standingBy)
            bench.ask("a")
            bench.owner.obstacle = nil
            bench.confirmWhileIdle()
            let question = try #require(bench.owner.questions.last)
            if answers { bench.gate.answered(question, head: Bench.head, committed: Bench.head, at: bench.now) }
            #expect(bench.ask("b", on: 2).isSigned == answers)
        }
    }

    @Test func aFailingKeyIsReportedUntilItSignsAgain() async throws {
        try await Stage(isSlow: true).turn { bench in
            bench.gate.confirmedPaused()
            let answer = bench.ask("a")
            bench.slow.waiting[0].1.fail(PlainError("keosd is locked"))
            bench.slow.waiting = []
            #expect(answer.response?.status == .internalServerError)
            #expect(answer.text.contains("signer_failed") && answer.text.contains("keosd is locked"))
            #expect(bench.gate.trouble == .signer("keosd is locked") && bench.gate.permit.outstanding == nil)
            // A refusal because of a missing lease does not show whether the key works.
            bench.owner.obstacle = .init("not_leader", .standingBy)
            _ = bench.ask("b")
            #expect(bench.gate.trouble != nil)
            bench.owner.obstacle = nil
            bench.gate.confirmedPaused()
            _ = bench.ask("c")
            try bench.slow.finish()
            #expect(bench.gate.trouble == nil && bench.port.counters.signed == 1)
        }
    }

    /// Closing makes nodeos open a new connection, which survives a restart of this process. But each new connection
    /// needs a confirmation of nodeos's head.
    @Test func aRefusalClosesTheConnectionOnlyWhereAnotherPeerProduces() async throws {
        try await Stage().turn { bench in
            for (obstacle, closes) in [
                (SigningObstacle("not_leader", .standingBy), true), (Bench.late, false),
                (SigningObstacle("nodeos_behind", .lasting), false),
            ] {
                bench.owner.obstacle = obstacle
                #expect(bench.ask("a").response?.closesConnection == closes, "\(obstacle)")
            }
            bench.owner.obstacle = nil
            bench.gate.confirmedPaused()
            #expect(bench.ask("a").isSigned)
            #expect(bench.ask("b").response?.closesConnection == false)
        }
    }

    /// Otherwise nodeos would send its first request for the next process into a closed connection.
    @Test func eachSignatureClosesItsConnectionAndTheNextOneIsExpected() async throws {
        try await Stage().turn { bench in
            bench.gate.confirmedPaused()
            let first = bench.ask("a")
            #expect(first.isSigned && first.response?.closesConnection == true)
            try bench.commitGiven()
            #expect(bench.ask("b", on: 2).isSigned && bench.owner.questions.isEmpty)
            // A new connection gives no new permit, and one that the gate did not cause needs nodeos's head.
            #expect(bench.ask("c", on: 3).text.contains("uncommitted_block"))
            try bench.commitGiven()
            #expect(bench.ask("c", on: 4).text.contains("unconfirmed_head"))
            bench.gate.confirmedPaused()
            bench.gate.nodeosMayHaveRestarted()
            #expect(bench.ask("d", on: 5).text.contains("unconfirmed_head"))
        }
    }
}

@Suite struct SignatureWaitTests {
    @Test func aRequestWaitsForTheCommitOfTheEarlierBlock() async throws {
        let stage = try await Stage(wait: .hours(1))
        try await stage.turn { bench in
            bench.gate.confirmedPaused()
            #expect(bench.ask("a").isSigned)
            #expect(bench.ask("b").response == nil)
            try bench.commitGiven()
        }
        try await stage.turn { bench in
            #expect(bench.asked["b"]?.isSigned == true)
            #expect(bench.port.counters.refused.isEmpty && bench.owner.refusals == 0)
        }
    }

    @Test func aRequestWaitsForALateLeaseAndNotForAnotherLeader() async throws {
        let stage = try await Stage(wait: .hours(1))
        try await stage.turn { bench in
            bench.gate.confirmedPaused()
            bench.owner.obstacle = Bench.late
            #expect(bench.ask("a").response == nil)
            bench.owner.obstacle = nil
        }
        try await stage.answer(to: "a")
        try await stage.turn { bench in
            #expect(bench.asked["a"]?.isSigned == true)
            try bench.commitGiven()
            bench.owner.obstacle = Bench.late
            #expect(bench.ask("b").response == nil)
            bench.owner.obstacle = .init("not_leader", .standingBy)
        }
        try await stage.answer(to: "b")
        try await stage.turn { bench in
            #expect(bench.text("b").contains("not_leader") && bench.asked["b"]?.response?.closesConnection == true)
        }
    }

    /// From Spring 1.1 on, nodeos reports its head even while it waits for a signature.
    @Test func aRequestWaitsForNodeosToConfirmItsHead() async throws {
        let stage = try await Stage(wait: .hours(1))
        try await stage.turn { bench in
            #expect(bench.ask("a").response == nil && bench.owner.questions == [1])
            bench.gate.answered(1, head: nil, committed: Bench.head, at: bench.now)
        }
        try await stage.turn { bench in
            #expect(bench.asked["a"]?.response == nil && bench.owner.questions == [1, 2])
            bench.gate.answered(2, head: Bench.head, committed: Bench.head, at: bench.now)
        }
        try await stage.turn { bench in #expect(bench.asked["a"]?.isSigned == true) }
    }

    /// A nodeos that asks again at once is answered at once, so that it gets to other things in between.
    @Test func aWaitIsBoundedAndIsNotRepeatedAtOnceAfterATimeout() async throws {
        for pause in [TimeAmount.hours(1), .zero] {
            let stage = try await Stage(wait: .milliseconds(30), pause: pause)
            try await stage.turn { bench in
                bench.gate.confirmedPaused()
                bench.ask("a")
                #expect(bench.ask("b").response == nil)
            }
            try await stage.answer(to: "b")
            try await stage.turn { bench in
                #expect(bench.text("b").contains("uncommitted_block"))
                #expect((bench.ask("c").response == nil) == (pause == .zero))
            }
            try await stage.answer(to: "c")
        }
    }

    @Test func aRequestWaitsLongerOnlyWhileACommitIsInProgress() async throws {
        let stage = try await Stage(wait: .zero)
        try await stage.turn { bench in
            bench.gate.waits.commitWait = CommitWait(longest: .seconds(3600))
            bench.owner.isCommitting = true
            #expect(bench.ask("0").text.contains("unconfirmed_head"))
            bench.gate.confirmedPaused()
            #expect(bench.ask("a").isSigned)
            #expect(bench.ask("b").response == nil)
            try bench.commitGiven()
        }
        try await stage.turn { bench in
            #expect(bench.asked["b"]?.isSigned == true && bench.gate.waits.commitWait.limit == .seconds(3600))
            bench.owner.isCommitting = false
            #expect(bench.ask("c").text.contains("uncommitted_block"))
        }
    }

    @Test func onceNodeosHasTimedOutRequestsAreRefusedEarlierUntilItRestarts() async throws {
        let stage = try await Stage(wait: .zero)
        try await stage.turn { bench in
            bench.gate.waits.commitWait = CommitWait(longest: .seconds(3600))
            bench.owner.isCommitting = true
            bench.gate.confirmedPaused()
            #expect(bench.ask("a").isSigned)
            bench.ask("b").hangUp()
            bench.ask("c")
        }
        try await stage.answer(to: "c")
        try await stage.turn { bench in
            #expect(bench.text("c").contains("uncommitted_block"))
            bench.gate.nodeosMayHaveRestarted()
            #expect(bench.gate.waits.commitWait.limit == .seconds(3600))
        }
    }

    @Test func aRequestThatEndsWhileWaitingDoesNotSpendThePermit() async throws {
        let stage = try await Stage(wait: .hours(1))
        try await stage.turn { bench in
            bench.gate.confirmedPaused()
            bench.owner.obstacle = Bench.late
            bench.ask("a").hangUp()
            bench.owner.obstacle = nil
        }
        try await stage.turn { bench in
            #expect(bench.text("a").contains("abandoned") && bench.gate.permit.outstanding == nil)
            bench.owner.obstacle = Bench.late
            #expect(bench.ask("b").response == nil)
            bench.owner.obstacle = nil
            #expect(bench.ask("c").isSigned)
            #expect(bench.text("b").contains("abandoned") && bench.port.counters.signed == 1)
        }
    }

    @Test func aSignatureThatComesAfterTheLeaseDoesNotPushOutALaterRequest() async throws {
        let stage = try await Stage(wait: .hours(1), isSlow: true)
        try await stage.turn { bench in
            bench.gate.confirmedPaused()
            bench.ask("a")
            bench.ask("b")
            bench.owner.obstacle = Bench.late
            try bench.slow.finish()
            bench.owner.obstacle = nil
        }
        try await stage.turn { bench in
            try bench.slow.finish()
            #expect(bench.text("a").contains("lease_expired") && bench.asked["b"]?.isSigned == true)
        }
    }

    /// An earlier request is still being signed when nodeos sends a new one.
    @Test func aRequestWaitsForTheKey() async throws {
        let stage = try await Stage(wait: .hours(1), isSlow: true)
        try await stage.turn { bench in
            bench.gate.confirmedPaused()
            bench.ask("a")
            #expect(bench.ask("b", on: 2).response == nil)
            try bench.slow.finish()
            #expect(bench.text("a").contains("abandoned"))
        }
        try await stage.turn { bench in
            #expect(bench.asked["b"]?.response == nil)
            bench.gate.answered(
                try #require(bench.owner.questions.last), head: Bench.head, committed: Bench.head, at: bench.now)
        }
        try await stage.turn { bench in
            try bench.slow.finish()
            #expect(bench.asked["b"]?.isSigned == true)
        }
    }
}
