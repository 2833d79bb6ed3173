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
        let cost: ReadingCost
        let isOfQueue: Bool
        let promise: EventLoopPromise<Outcome>
    }

    private struct Ending: Sendable {
        let call: Call
        /// The run of production in which nodeos was given the call.
        let run: PendingReply.Run
        let result: Result<NodeosReply, any Error>
    }

    /// The longest time for which a reply stays in the `ReplyInbox`.
    private static let longestHold: Duration = .milliseconds(10)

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
    private let inbox: ReplyInbox<Ending> = ReplyInbox(batch: NodeosTurns<Call>.batch)
    private var areTurnsDue: Bool = false
    private lazy var timer: WakeTimer = WakeTimer(on: group.eventLoop) { [unowned self] in takeReplies() }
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
        let waiting: Call = Call(
            path: call.path, body: { body }, cost: ReadingCost(of: body), isOfQueue: false, promise: promise)
        turns.add(waiting, at: Clock.now())
        takeTurnsSoon()
        return promise.futureResult
    }

    /// For the queue, which passes a trace on only after the commit of its block.
    func execute(_ message: QueueMessage) -> EventLoopFuture<Outcome> {
        let promise: EventLoopPromise<Outcome> = group.eventLoop.makePromise()
        turns.queueCallBegan(at: Clock.now())
        let call: Call = Call(
            path: TransactionCall.sendTransaction.path, body: { message.body },
            cost: ReadingCost(length: message.bodyBytes), isOfQueue: true, promise: promise)
        send([call], by: message.bodyBytes <= Self.shortBytes ? nearHTTP : http)
        return promise.futureResult
    }

    /// The tracker must have the traces of a block before it confirms its transactions.
    func blockWasCommitted() {
        commitWaiters.resume(with: true)
        takeReplies()
    }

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
    }

    private func takeReplies() {
        let endings: [Ending] = inbox.takeAll()
        if !endings.isEmpty { release(endings) }
        if turns.hasWaitingCalls { takeTurnsSoon() }
        limitHold()
    }

    private func limitHold() { if inbox.mayHoldReplies { timer.wake(by: Clock.now() + Self.longestHold) } }

    private func send(_ calls: [Call], by http: HTTPClient) {
        func refuse(_ why: String) {
            for call in calls {
                ended(call)
                call.promise.succeed(.notTaken("peer \(group.id) \(why)"))
            }
            if turns.hasWaitingCalls { takeTurnsSoon() }
        }
        guard let attachment else { return refuse("leads and has no nodeos") }
        if let obstacle = group.visibleObstacle(with: attachment, at: Clock.now()) {
            return refuse("does not produce now: \(obstacle)")
        }
        if let time: Duration = calls.map(\.cost.worstTime).max(), time > TransactionTracker.slowAttempt {
            attachment.handle(.request(.noteLongCall(time)))
        }
        let (run, client): (PendingReply.Run, NodeosClient) = (run, attachment.client.api.using(http))
        let executor: NIOLoopBound<TransactionExecutor> = NIOLoopBound(self, eventLoop: group.eventLoop)
        @Sendable func report(_ ending: Ending, to inbox: ReplyInbox<Ending>) {
            // The next message of the queue waits for this one.
            guard inbox.add(ending) || ending.call.isOfQueue else { return }
            let loop: any EventLoop = executor.eventLoop
            if loop.inEventLoop { executor.value.takeReplies() } else { loop.execute { executor.value.takeReplies() } }
        }
        inbox.callsBegan(calls.count)
        limitHold()
        http.eventLoop.execute { [replyLoop = self.http.eventLoop, blockTimes, inbox] in
            for call in calls {
                client.relay(
                    call.path, body: ByteBuffer(bytes: call.body()), timeout: TimeAmount(TransactionTracker.nodeosTime),
                    maxAnswerBytes: Self.longestReply, repetition: .leftToCaller
                ).whenComplete { answer in
                    @Sendable func read() {
                        let result: Result<NodeosReply, any Error> = answer.map {
                            NodeosReply(
                                status: Int($0.status.code), body: Array(buffer: $0.body), readSlot: blockTimes.slot)
                        }
                        report(Ending(call: call, run: run, result: result), to: inbox)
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

    /// All are judged before the first one is passed on, because that may change the facts.
    private func release(_ endings: [Ending]) {
        let facts: PendingReply.Facts = replyFacts
        var outcomes: [(call: Call, outcome: Outcome)] = []
        for ending in endings {
            let call: Call = ending.call
            ended(call)
            switch ending.result.map({ PendingReply($0, since: ending.run, revealsTrace: !call.isOfQueue) }) {
            case .success(let reply):
                if let outcome = reply.outcomeAtOnce(facts) {
                    outcomes.append((call, outcome))
                } else {
                    hold(reply, for: call)
                }
            case .failure(let error): outcomes.append((call, Self.outcome(of: error)))
            }
        }
        for (call, outcome) in outcomes { call.promise.succeed(outcome) }
    }

    private func hold(_ reply: PendingReply, for call: Call) {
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
