// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import Gate
import Glibc
import Guard
import HTTP
import Leadership
import Logging
import NIOCore
import NIOPosix
import Networking
import Queue
import Raft
import ReplicatedState

/// The sockets around the local nodeos. Feeds their events to the `NodeosGuard`, and carries out its actions, as `Node` does
/// for the `Replica`. It decides nothing. Runs on the node's event loop.
final class NodeosAttachment {
    /// A block that could not be read from the log within this time counts as missing.
    private static let loadTime = TimeAmount.seconds(5)

    let settings: AttachmentSettings
    let group: any Group
    /// Must be set before the first event.
    weak var observer: (any NodeosObserver)?
    private(set) var nodeosGuard: NodeosGuard
    let http: HTTPClient
    let client: LocalNodeos
    let poller: NodeosPoller
    private(set) var signing: SigningServer?
    private(set) var p2p: P2PGateHandle?
    let proofWaiters = ProofWaiters()
    /// One for each link that has brought a block during this deferral, also if the link has ended since.
    let deferredBlocks = Waiters<Void>()
    let halt: DebugHalt?
    private(set) lazy var clearance: ReadClearance = ReadClearance(self)

    private let feed: BlockFeedSession
    private let lock: NodeosLock
    private let marks: MarkerFiles
    private var socketAccess: SocketAccess?
    private let actions = EventQueue<[NodeosGuard.Action]>()
    private lazy var timer = WakeTimer(on: group.eventLoop) { [weak self] in self?.timerFired() }
    private var drainWaiters: [(purpose: Drain.Purpose, promise: EventLoopPromise<Void>)] = []
    private let stopWaiters = Waiters<Void>()

    /// Fails if another process on this machine uses the same nodeos.
    init(_ settings: AttachmentSettings, group: any Group, halt: DebugHalt?) throws {
        self.settings = settings
        self.group = group
        self.halt = halt
        var ofGuard: NodeosGuard.Settings = settings.ofGuard
        marks = MarkerFiles(directory: group.settings.atStart.dataDirectory)
        (ofGuard.outsideNodes, ofGuard.hasTestMark) = (try marks.outsideNodes(), marks.hasTestMark)
        nodeosGuard = NodeosGuard(ofGuard, group.guardFacts(latestVotes: LatestVotes()))
        lock = try NodeosLock(settings.http)
        socketAccess = SocketAccess(settings.http, request: getenv(SocketAccess.variable).map { String(cString: $0) })
        http = HTTPClient(eventLoop: group.eventLoop)
        feed = BlockFeedSession(
            eventLoop: group.eventLoop, node: settings.p2pAddress, key: settings.p2pKey,
            wallClock: Clock.unixMilliseconds)
        client = LocalNodeos(
            url: settings.http, producerURL: settings.producerHTTP, client: http, feed: feed,
            blockLoop: { Workers.blockLoop })
        poller = NodeosPoller(settings, client: client.api, workers: group.workers)
        if let signer = settings.signer {
            let port = SigningPort(
                eventLoop: group.eventLoop, signers: signer.keys.map { KeySigner($0, client: http) },
                keepsQueueOrder: { [weak self] in self?.observer?.queue?.feed.allowsNewBlock ?? true },
                report: { [weak self] in self?.handle(.signing($0)) })
            signing = SigningServer(signer, port: port, ofNodeos: settings.p2pAddress, group: group)
        }
        if let settings = settings.p2p {
            p2p = P2PGateHandle(
                gateLoop: MultiThreadedEventLoopGroup(numberOfThreads: 1).next(), ownerQueue: group.workers.queue,
                settings: settings, key: self.settings.p2pKey, owner: self, logger: group.logger, now: Clock.now,
                wallClock: Clock.unixMilliseconds)
        }
    }

    // MARK: - Start and end

    private var done: EventLoopFuture<Void> { group.eventLoop.makeSucceededVoidFuture() }

    /// Fails if a port is not available.
    func start() -> EventLoopFuture<Void> {
        handle(.group(.stepEnded))
        return (p2p?.start() ?? done).assumeIsolated().flatMap { [self] in
            signing?.start { [weak self] in self?.observer?.queue?.signatureRefused() } ?? done
        }.nonisolated()
    }

    /// Call this once, when nothing is signed any more. Leaves nodeos paused, if it responds in time.
    func stop() -> EventLoopFuture<Void> {
        let stopped = stopWaiters.wait(on: group.eventLoop)
        handle(.stop)
        return stopped.assumeIsolated().flatMap { [self] in
            proofWaiters.stop()
            deferredBlocks.resume(with: ())
            feed.stop()
            return signing?.stop() ?? done
        }.flatMap { [self] in p2p?.stop() ?? done }.flatMap { [self] in http.close() }.nonisolated()
    }

    // MARK: - Events

    func handle(_ event: NodeosGuard.Event) {
        group.eventLoop.preconditionInEventLoop()
        let new = nodeosGuard.step(event, facts)
        clearance.review()
        if actions.process(new, { $0.forEach(carryOut) }) { timer.wake(by: nodeosGuard.nextWake) }
    }

    func judge(incoming block: SignedBlockView) -> P2PIncomingVerdict {
        nodeosGuard.judgeIncoming(
            block.header, signature: block.signature, isFromUnlistedNode: block.isFromUnlistedNode, facts)
    }

    /// Call this once a second.
    func passOnNodeID() {
        signing?.nodeos.noteOwner()
        if let id = p2p?.localNode { handle(.p2p(.greeted(as: id))) }
    }

    /// Completes with `NodeosGuard.Action.drained`.
    func drain(for purpose: Drain.Purpose) -> EventLoopFuture<Void> {
        guard !nodeosGuard.hasStopped else { return done }
        let promise = group.eventLoop.makePromise(of: Void.self)
        drainWaiters.append((purpose, promise))
        handle(.request(.drain(purpose)))
        return promise.futureResult
    }

    private func timerFired() {
        handle(.tick)
        guard !nodeosGuard.hasStopped else { return }
        if !status.isReachable { socketAccess?.requestIfDenied(at: Clock.now()) }
        expectNextBlock()
        listConnectionsIfDue()
        poller.pollIfDue(status, node: p2p?.localNode, at: Clock.now()) { [weak self] in
            self?.observer?.nodeosWasPolled()
        }
    }

    func listConnectionsIfDue() {
        guard !nodeosGuard.hasStopped, let interval = nodeosGuard.connectionsInterval else { return }
        poller.listConnections(every: interval, at: Clock.now()) { [weak self] in
            self?.handle(.nodeos(.connections($0)))
        }
    }

    /// Floods give way while that block is late, because nodeos may be waiting for a core.
    private func expectNextBlock() {
        let wait = nodeosGuard.timeToNextBlock(facts)
        group.workers.queue.expectResult(by: wait.map { group.eventLoop.now + TimeAmount($0) })
    }

    // MARK: - Actions

    private func carryOut(_ action: NodeosGuard.Action) {
        switch action {
        case .call(let caller, let request):
            report(client.call(request)) {
                .answered(caller, $0.mapError { $0 as? NodeosFailure ?? .noAnswer("\($0)") })
            }
        case .readSchedule: report(client.schedule()) { (try? $0.get()).map { .schedule($0) } }
        case .readActiveFinalizerKey(let term):
            guard let finalizer = settings.finalizer else { break }
            report(client.activeFinalizerKey(of: finalizer.account, contract: finalizer.systemAccount)) {
                .activeFinalizerKey(try? $0.get(), askedIn: term)
            }
        case .activateFinalizerKey(let transaction, let term):
            report(activateFinalizerKey(transaction)) { .finalizerActionEnded(.init($0), sentIn: term) }
        case .storeTestMark(let isSet): storeTestMark(isSet: isSet)
        case .disconnect(let addresses): poller.disconnect(addresses) { [weak self] in self?.listConnectionsIfDue() }
        case .sign(let request): signing?.port.sign(request)
        case .respond(let request, let response):
            if response.signature == nil { observer?.queue?.signatureRefused() } else { halt?.at(.signed) }
            signing?.port.respond(to: request, with: response)
        case .verdict(let verdict): proofWaiters.resume(with: verdict)
        case .release(let block, let bytes, let isFirstSender): release(block, bytes, isFirstSender: isFirstSender)
        case .relink: p2p?.relink()
        case .askForBlocks(let id, let keeps): p2p?.askForBlocks(after: id, keepsAcceptedLinks: keeps)
        case .askForHeads: p2p?.askForHeads()
        case .probeLinks: p2p?.probeLinks()
        case .remember(let names): remember(outsideNodes: names)
        case .judgeDeferredBlocks: deferredBlocks.resume(with: ())
        case .setPeerFinalizerKeys(let keys): p2p?.setPeerFinalizerKeys(keys)
        case .propose(let block, let bytes): propose(block, bytes)
        case .load(let height): load(height)
        case .perform(let work):
            group.perform(work.apply)
            // Within a step of the replica, the work is only queued.
            group.eventLoop.assumeIsolated().execute { [weak self] in self?.handle(.group(.performed(work))) }
        case .standBy(let change): observer?.standBy(change)
        case .askRegion(let question): observer?.askRegion(question)
        case .sendReport(let peer): observer?.sendReport(to: peer)
        case .reviewLeadership: observer?.reviewLeadership()
        case .drained(let purpose):
            guard let index = drainWaiters.firstIndex(where: { $0.purpose == purpose }) else { break }
            drainWaiters.remove(at: index).promise.succeed()
        case .activationEnded(let id, let outcome): observer?.activationEnded(id, outcome)
        case .stopped:
            while let waiter = drainWaiters.popLast() { waiter.promise.succeed() }
            stopWaiters.resume(with: ())
        case .notice(let notice): passOn(notice)
        }
    }

    private func report<Answer: Sendable>(
        _ call: EventLoopFuture<Answer>, as event: @escaping (Result<Answer, any Error>) -> NodeosGuard.NodeosEvent?
    ) {
        call.assumeIsolated().whenComplete { [weak self] in if let event = event($0) { self?.handle(.nodeos(event)) } }
    }

    private func propose(_ block: BlockRef, _ bytes: [UInt8]) {
        group.commit(block, bytes: bytes).assumeIsolated().whenSuccess { [weak self] answer in
            if case .refused(let reason) = answer { self?.handle(.group(.notCommitted(block.id, reason))) }
        }
        halt?.at(.proposed)
    }

    private func release(_ block: BlockRef, _ bytes: [UInt8], isFirstSender: Bool) {
        halt?.at(.committed)
        do {
            try p2p?.release(bytes, isFirstSender: isFirstSender)
        } catch {
            group.logger.critical("block \(block.number) was committed but cannot be sent: \(error)")
        }
        if let halt { (p2p?.commandsReceived() ?? done).whenSuccess { halt.at(.released) } }
        expectNextBlock()
    }

    private func remember(outsideNodes names: [String]) {
        Workers.forLosses(on: group.eventLoop) { [marks] in try marks.remember(outsideNodes: names) }.whenFailure {
            [logger = group.logger] error in
            logger.error("\(error). After a restart, this peer may not know all outside nodes that it must wait for")
        }
    }

    private func storeTestMark(isSet: Bool) {
        report(Workers.forLosses(on: group.eventLoop) { [marks] in try marks.storeTestMark(isSet: isSet) }) {
            [logger = group.logger] result in
            guard case .failure(let error) = result else { return .testMarkStored(hasSucceeded: true) }
            logger.error("\(error). Until that works, nodeos gets no production test")
            return .testMarkStored(hasSucceeded: false)
        }
    }

    private func load(_ height: UInt32) {
        let loaded = group.eventLoop.makePromise(of: [UInt8]?.self)
        let timeout = group.eventLoop.scheduleTask(in: Self.loadTime) { loaded.succeed(nil) }
        group.committedBlock(height).whenComplete { loaded.succeed((try? $0.get())?.bytes) }
        loaded.futureResult.assumeIsolated().whenSuccess { [weak self] bytes in
            timeout.cancel()
            self?.handle(.group(.loaded(height: height, bytes)))
        }
    }
}
