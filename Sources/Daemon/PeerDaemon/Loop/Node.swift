// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Gate
import Glibc
import Guard
import Logging
import NIOCore
import Raft
import ReplicatedState
import Storage
import Transport

/// What `Node` tells the rest of the peer.
protocol NodeObserver: AnyObject {
    /// Called first for each action that `concernsGuard`, so that a committed block leaves before anything else is done.
    func willHear(of action: Action)
    /// Called in the order of the log. The replica's state may already include later entries.
    func applied(_ entry: Entry, outcome: Applied, block: BlockRef?)
    /// See `Action.released`.
    func released(_ head: Head)
    /// See `Action.restored`.
    func restored()
    func noticed(_ notice: Notice)
    /// All actions of a step and of the work that they caused are carried out, and their messages and writes are on their
    /// way.
    func stepEnded()
}

/// Lets everybody read the replica in place. A protocol's getter would copy it, and it is large. Only `Node` changes it.
final class ReplicaBox {
    fileprivate(set) var replica: Replica

    init(_ replica: Replica) { self.replica = replica }
}

/// The loop of one peer. It feeds timers, submitted work and the store's reports to the `Replica`, and carries out the
/// resulting actions. One event loop owns it; the store and the `Workers` have their own threads.
final class Node: Group {
    let id: PeerID
    let eventLoop: any EventLoop
    let workers: Workers
    let settings: NodeSettings
    let logger: Logger
    let events: EventStreams
    let problems: ProblemLog
    let replicaBox: ReplicaBox
    private(set) var links: PeerLinks?
    private(set) var counters = Counters()

    private let store: StoreThread
    private weak var observer: (any NodeObserver)?
    /// Work that was requested while actions were carried out.
    private let queue = EventQueue<(inout Replica, Instant) -> [Action]>()
    /// Blocks submitted in this iteration of the event loop.
    private var submitted: [Replica.Submission] = []
    private var writes: [StoreWrite] = []
    private lazy var timer = WakeTimer(on: eventLoop) { [weak self] in self?.timerFired() }

    init(
        eventLoop: any EventLoop, settings: NodeSettings, replica: Replica, store: StoreThread, timeline: Timeline,
        logger: Logger
    ) {
        id = settings.raft.id
        self.eventLoop = eventLoop
        workers = Workers(beside: eventLoop)
        self.settings = settings
        replicaBox = ReplicaBox(replica)
        self.store = store
        let onChange = settings.atStart.onChange
        events = EventStreams(
            eventLoop: eventLoop, region: settings.region, peer: settings.raft.id, session: settings.session,
            hook: onChange.isEmpty ? nil : ChangeHook(onChange, logger: logger), timeline: timeline)
        problems = ProblemLog(logger)
        self.logger = logger
    }

    /// Call this before any work is submitted.
    func connect(links: PeerLinks, observer: any NodeObserver) {
        self.links = links
        self.observer = observer
    }

    // MARK: - Work

    func perform(_ work: @escaping (inout Replica, Instant) -> [Action]) {
        eventLoop.preconditionInEventLoop()
        let isDone = queue.process(work) { carryOut($0(&replicaBox.replica, Clock.now())) }
        guard isDone else { return }
        // Send before writing, so that the followers' disks work at the same time as this one.
        links?.flush()
        if !writes.isEmpty { store.write(writes) }
        writes = []
        startTimer()
        observer?.stepEnded()
    }

    /// Blocks that arrive in the same iteration of the event loop are proposed as one batch.
    func commit(_ block: BlockRef, bytes: [UInt8]) -> EventLoopFuture<CommitAnswer> {
        let promise = eventLoop.makePromise(of: CommitAnswer.self)
        submitted.append(Replica.Submission(block, bytes: bytes) { promise.succeed($0) })
        if submitted.count == 1 { eventLoop.assumeIsolated().execute(proposeSubmitted) }
        let started = Clock.now()
        let lastIndex = replica.raft.lastIndex
        promise.futureResult.assumeIsolated().whenSuccess { [self] answer in
            if case .refused = answer { counters.commitsRefused += 1 }
            // A repeated block is not timed.
            guard case .committed(let index, _, _) = answer, index > lastIndex else { return }
            counters.commitTime.note((Clock.now() - started).inSeconds)
        }
        return promise.futureResult
    }

    private func proposeSubmitted() {
        let all = submitted
        submitted = []
        perform { $0.commitBlocks(all, at: $1) }
    }

    /// A fact for the replica's next step. It causes no step by itself.
    func keep(_ report: GuardReport?, of peer: PeerID) { replicaBox.replica.keep(report, of: peer, at: Clock.now()) }

    /// The same for what this peer knows of its own machine.
    func keep(own nodeos: GuardReport.Nodeos?, isDiskNearlyFull: Bool) {
        replicaBox.replica.noteBlocks(of: nodeos, at: id)
        replicaBox.replica.retention.isDiskNearlyFull = isDiskNearlyFull
    }

    private func carryOut(_ actions: [Action]) {
        for action in actions {
            counters.count(action)
            if action.concernsGuard { observer?.willHear(of: action) }
            switch action {
            case .write(let write): writes.append(write)
            case .send(let message, let peer): links?.send(message, to: peer)
            case .load(let first, let last, let peer): load(from: first, through: last, for: peer)
            case .answer(let answer): answer()
            case .applied(let entry, let outcome, let block): observer?.applied(entry, outcome: outcome, block: block)
            case .released(let head): observer?.released(head)
            case .passedOver: break
            case .restored: observer?.restored()
            case .droppedBlocks(let heights, let obstacle): announce(.of(dropped: heights, because: obstacle, at: id))
            case .notice(let notice): observer?.noticed(notice)
            case .ping(let peer): links?.ping(peer)
            case .closeLink(let peer, .silent):
                links?.close(peer, because: "it has not answered since this peer lost its group")
            case .closeLink(let peer, .greetedWithoutGroup):
                links?.close(peer, because: "this peer joins a group, and greets again")
            }
        }
    }

    // MARK: - The store

    var storeTimings: StoreThread.Timings { store.timings }

    func stored(_ report: StoreThread.Report) {
        switch report {
        case .persisted(let sequence): handle(.persisted(through: sequence))
        case .full(let error):
            logger.error("\(error)")
            events.record(Announcement(.disk, "the disk of peer \(id) is full", ["full": true]))
            handle(.storageBlocked(true))
        case .roomAgain:
            logger.notice("there is room on the disk again")
            events.record(Announcement(.disk, "the disk of peer \(id) has room again", ["full": false]))
            handle(.storageBlocked(false))
        case .failed(.full) where replica.isShuttingDown:
            // These writes were never acknowledged.
            logger.warning("ends with the disk full; the last writes are not kept")
        case .failed(let error):
            logger.error("\(error)")
            // The stored data may be wrong, so skip the orderly shutdown. Other peers take over.
            exit(Daemon.exitCode(error))
        }
    }

    func page(
        of range: ClosedRange<LogIndex>, _ detail: EntryDetail, isNewestFirst: Bool
    ) -> EventLoopFuture<[EntryOutline]> {
        let promise = eventLoop.makePromise(of: [EntryOutline].self)
        store.page(of: range, detail, isNewestFirst: isNewestFirst) { promise.completeWith($0.mapError { $0 }) }
        return promise.futureResult
    }

    func flushStore() -> EventLoopFuture<Void> {
        let promise: EventLoopPromise<Void> = eventLoop.makePromise()
        store.flush { promise.completeWith($0.mapError { $0 }) }
        return promise.futureResult
    }

    /// Reads entries for a follower. The core keeps that follower's position, and asks again for the rest.
    private func load(from first: LogIndex, through last: LogIndex, for peer: PeerID) {
        let promise = eventLoop.makePromise(of: [Entry].self)
        store.entries(from: first, through: last, bytes: settings.raft.limits.appendBytes * 4) {
            promise.completeWith($0.mapError { $0 })
        }
        promise.futureResult.assumeIsolated().whenComplete {
            self.handle(.loaded((try? $0.get()) ?? [], from: first, for: peer))
        }
    }

    // MARK: - Time

    /// Call this at the start, and then once a second.
    func readClocks() { replicaBox.replica.setWallClock(aheadBy: Clock.wallOffset()) }

    func startTimer() { timer.wake(by: replica.nextWake) }

    private func timerFired() { if Clock.now() >= replica.nextWake { handle(.tick) } else { startTimer() } }
}
