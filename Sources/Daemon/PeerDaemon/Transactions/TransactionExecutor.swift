// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import Guard
import HTTP
import NIOCore
import NIOHTTP1
import NodeosAPI
import Queue
import Raft
import ReplicatedState
import Transactions

/// Gives transactions to this peer's own nodeos, if that produces for the group. `NodeosTurns` decides when, and `PendingReply` when
/// the response may leave. Runs on the node's event loop.
final class TransactionExecutor {
    typealias Outcome = TransactionTracker.Outcome

    private struct Call: Sendable {
        let path: String
        /// May be called on another thread.
        let body: @Sendable () -> [UInt8]
        let isOfQueue: Bool
        let promise: EventLoopPromise<Outcome>
    }

    /// Largest response of nodeos, in bytes. Traces may be long.
    private static let longestReply: Int = 8 << 20

    /// The next message waits for this one, so a short call of the queue is made on the node's loop: waking the other thread twice
    /// would take longer than the work. The node's loop also reads that call's response, however long it is.
    private static let shortBytes: Int = 8 << 10

    private let group: any Group
    private let attachment: NodeosAttachment?
    private let http: HTTPClient
    private let nearHTTP: HTTPClient
    let blockTimes: BlockTimes = BlockTimes()
    private var turns: NodeosTurns<Call> = NodeosTurns()
    private var areTurnsDue: Bool = false
    private lazy var timer: WakeTimer = WakeTimer(on: group.eventLoop) { [weak self] in self?.takeTurns() }
    /// Responses of nodeos that wait for the next commit.
    private let commitWaiters: Waiters<Bool> = Waiters()

    init(_ group: any Group, attachment: NodeosAttachment?, http: HTTPClient) {
        (self.group, self.attachment, self.http) = (group, attachment, http)
        nearHTTP = HTTPClient(eventLoop: group.eventLoop)
    }

    func stop() -> EventLoopFuture<Void> {
        giveUpWaitingForCommit()
        return nearHTTP.close()
    }

    /// For an HTTP client of any peer.
    func execute(_ call: TransactionCall, _ body: [UInt8]) -> EventLoopFuture<Outcome> {
        let promise: EventLoopPromise<Outcome> = group.eventLoop.makePromise()
        turns.add(Call(path: call.path, body: { body }, isOfQueue: false, promise: promise), at: Clock.now())
        takeTurnsSoon()
        return promise.futureResult
    }

    /// For the queue, which passes a trace on only after the commit of its block.
    func execute(_ message: QueueMessage) -> EventLoopFuture<Outcome> {
        let promise: EventLoopPromise<Outcome> = group.eventLoop.makePromise()
        turns.queueCallBegan(at: Clock.now())
        let call: Call = Call(
            path: TransactionCall.sendTransaction.path, body: { message.body }, isOfQueue: true, promise: promise)
        send([call], by: message.bodyBytes <= Self.shortBytes ? nearHTTP : http)
        return promise.futureResult
    }

    func blockWasCommitted() { commitWaiters.resume(with: true) }

    func giveUpWaitingForCommit() { commitWaiters.resume(with: false) }

    /// The calls of one turn of the loop share the guard's judgement and the way to the other thread.
    private func takeTurnsSoon() {
        guard !exchange(&areTurnsDue, with: true) else { return }
        group.eventLoop.assumeIsolated().execute(takeTurns)
    }

    private func takeTurns() {
        areTurnsDue = false
        let now: Instant = Clock.now()
        let due: NodeosTurns<Call>.Due = turns.takeTurns(at: now)
        timer.wake(by: turns.nextWake(at: now))
        if !due.begin.isEmpty { send(due.begin, by: http) }
        for call in due.giveBack { call.promise.succeed(.notTaken("peer \(group.id) has too many waiting for nodeos")) }
    }

    private func ended(_ call: Call) {
        if call.isOfQueue { turns.queueCallEnded(at: Clock.now()) } else { turns.clientCallEnded(at: Clock.now()) }
        if turns.hasWaitingCalls { takeTurnsSoon() }
    }

    private func send(_ calls: [Call], by http: HTTPClient) {
        func refuse(_ why: String) {
            for call in calls {
                ended(call)
                call.promise.succeed(.notTaken("peer \(group.id) \(why)"))
            }
        }
        guard let attachment else { return refuse("leads and has no nodeos") }
        if let obstacle = group.visibleObstacle(with: attachment, at: Clock.now()) {
            return refuse("does not produce now: \(obstacle)")
        }
        let (run, client): (PendingReply.Run, NodeosClient) = (run, attachment.client.api.using(http))
        let replies: [EventLoopPromise<NodeosReply>] = calls.map { call in
            let reply: EventLoopPromise<NodeosReply> = group.eventLoop.makePromise()
            reply.futureResult.assumeIsolated().whenComplete { [self] result in
                ended(call)
                switch result {
                case .success(let reply):
                    release(PendingReply(reply, since: run, revealsTrace: !call.isOfQueue), to: call)
                case .failure(let error): call.promise.succeed(Self.outcome(of: error))
                }
            }
            return reply
        }
        http.eventLoop.execute { [replyLoop = self.http.eventLoop, blockTimes] in
            for (call, reply) in zip(calls, replies) {
                client.relay(
                    call.path, body: ByteBuffer(bytes: call.body()), timeout: TimeAmount(TransactionTracker.nodeosTime),
                    maxAnswerBytes: Self.longestReply, repetition: .leftToCaller
                ).whenComplete { answer in
                    @Sendable func read() {
                        reply.completeWith(
                            answer.map {
                                NodeosReply(
                                    status: Int($0.status.code), body: Array(buffer: $0.body), readSlot: blockTimes.slot
                                )
                            })
                    }
                    let isShort: Bool = (try? answer.get().body.readableBytes) ?? 0 <= Self.shortBytes
                    if isShort { read() } else { replyLoop.execute(read) }
                }
            }
        }
    }

    private static func outcome(of error: any Error) -> Outcome {
        switch error as? HTTPClientError {
        case .cannotConnect(let failure): .notTaken("nodeos: \(failure)")
        case .badURL(let text), .notPassedOn(let text): .notTaken("nodeos: \(text)")
        default: .unknown("nodeos: \(error)")
        }
    }

    private func release(_ reply: PendingReply, to call: Call) {
        if let outcome: Outcome = reply.outcomeAtOnce(replyFacts) { return call.promise.succeed(outcome) }
        commitWaiters.wait(on: group.eventLoop, atMost: TimeAmount(PendingReply.longestWait), fallback: false)
            .assumeIsolated().whenSuccess { [self] in
                call.promise.succeed(reply.outcomeAfterWait(sawCommit: $0, replyFacts))
            }
    }

    private var run: PendingReply.Run {
        PendingReply.Run(
            term: group.replica.raft.hardState.term, orphanedBlocks: attachment?.nodeosGuard.orphanedBlocks ?? 0)
    }

    private var replyFacts: PendingReply.Facts {
        PendingReply.Facts(
            run: run, committedSlot: group.replica.state.head?.block.slot,
            isBlockOpen: attachment?.nodeosGuard.mayHaveOpenBlock ?? false,
            hasOtherProducers: group.replica.hasOtherProducers,
            mayProduce: { [self] in group.isLeader && group.obstacle(with: attachment, at: Clock.now()) == nil })
    }
}
