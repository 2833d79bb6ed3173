// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Configuration
import Gate
import Glibc
import Leadership
import Logging
import NIOCore
import ProducerHA
import Raft
import Storage
import Transactions
import Transport

/// One running peer. It feeds timers, peer messages and the store's reports to the `Replica`, and carries out the
/// resulting actions. One event loop owns it and all its state; only the store has a thread of its own.
final class Node {
    let eventLoop: any EventLoop
    let settings: NodeSettings
    let logger: Logger
    let store: StoreThread
    let events: EventStreams
    let startedAt = Clock.now()

    private(set) var replica: Replica
    private(set) var links: PeerLinks?
    /// nil when no nodeos is configured.
    var attachment: NodeosAttachment?
    /// What the other peers last reported of their nodeos.
    private(set) var nodeosReports: [PeerID: PeerReport.Nodeos] = [:] {
        didSet { replica.peersWithHealthyNodeos = Set(nodeosReports.filter { $0.value.isHealthy }.keys) }
    }
    var groupStatus = GroupStatus()
    /// nil when no other region is configured.
    var beacon: RegionBeacon?
    private(set) lazy var forwarding = Forwarding(api: NodeAPI(node: self), router: NodeAPI(node: self).makeRouter())
    var access: Access
    var certificates = OwnCertificates()
    /// The settings that are in force.
    var configuration: Configuration
    var distanceWarnings = OnceAMinute()
    var standstill = StandstillWatch()
    lazy var lastingProblems = LastingProblems(membersInFile: replica.options.members)
    private(set) lazy var membership = Membership(self)
    private(set) lazy var survivors = SurvivorWatch(self)
    var wrongTokens = WrongTokens()
    private(set) lazy var transactions = TransactionService(self)
    /// The alarm about another active region was raised.
    var isInConflict = false
    /// Why the last edit of `is_active_raft_cluster` was refused.
    var flagObjection: ErrorKind?
    var wasForbiddenByFile = false
    var counters = Counters()
    /// When the head was applied here, in milliseconds since 1970.
    private(set) var headAppliedAt: Int64?
    private(set) var lastContact: [PeerID: Instant] = [:]

    /// Blocks submitted in this iteration of the event loop.
    private var submitted: [Replica.Submission] = []
    /// Their outcome is true if the block was committed in time.
    let blockWaiters = Waiters<Bool>()
    let leadershipWaiters = Waiters<LeadershipOutcome>()
    let transferWaiters = Waiters<TransferOutcome>()
    /// The operation id of the recorded transfer that is in progress.
    var transferOperation: String?
    var handOverPolicy: HandOverPolicy
    /// This peer is no longer a member, and its process is ending.
    var wasRemoved = false
    var missedSlots: MissedSlotList
    var departures = Departures()
    var readiness: Readiness?

    private var lastNodeosText = ""
    /// The last term in which this peer recorded its leadership.
    var recordedTerm: Term = 0

    private var timer: Scheduled<Void>?
    private var timerDue: Instant?
    private var writes: [StoreWrite] = []
    /// A commit index to store. It is written last in its batch, which may include the entries up to it.
    var commitToRemember: LogIndex?
    /// Work that was requested while actions were carried out.
    private let queue = EventQueue<(inout Replica, Instant) -> [Action]>()

    init(
        eventLoop: any EventLoop, settings: NodeSettings, access: Access, replica: Replica,
        store: StoreThread, logger: Logger
    ) {
        self.eventLoop = eventLoop
        self.settings = settings
        self.access = access
        configuration = settings.atStart
        self.replica = replica
        self.store = store
        events = EventStreams(
            eventLoop: eventLoop, region: settings.region, peer: settings.raft.id, session: settings.session,
            hook: configuration.onChange.isEmpty ? nil : ChangeHook(configuration.onChange, logger: logger))
        self.logger = logger
        handOverPolicy = HandOverPolicy(preferredSite: PreferredSite(configuration))
        let region = replica.state.region
        missedSlots = MissedSlotList(
            replica.options.producers, after: replica.state.head, isDue: region.activity == .active && !region.isPaused)
    }

    var id: PeerID { settings.raft.id }
    var isLeader: Bool { replica.raft.role == .leader }

    /// Set `attachment` and `beacon` before this call.
    func start(links: PeerLinks) {
        self.links = links
        followMembers()
        replica.setWallClock(aheadBy: Clock.wallOffset())
        beacon?.start()
        scheduleWake()
        let node = NIOLoopBound(self, eventLoop: eventLoop)
        eventLoop.scheduleRepeatedTask(initialDelay: .milliseconds(200), delay: .seconds(1)) { _ in
            node.value.runPeriodicTasks()
        }
        transactions.start()
        scanLog()
    }

    // MARK: - Events

    func handle(_ event: Event) { perform { $0.step(event, at: $1) } }

    /// Runs `work` on the replica and carries out the resulting actions. If an action calls this function again, the
    /// new work is queued until the current actions are done.
    func perform(_ work: @escaping (inout Replica, Instant) -> [Action]) {
        eventLoop.preconditionInEventLoop()
        let isDone = queue.process(work) { carryOut($0(&replica, Clock.now())) }
        guard isDone else { return }
        if let index = commitToRemember { writes.append(.commit(index)) }
        commitToRemember = nil
        // Send before writing, so that the followers' disks work at the same time as this one.
        links?.flush()
        if !writes.isEmpty { store.write(writes) }
        writes = []
        scheduleWake()
        survivors.follow()
        membership.follow(Clock.now())
        attachment?.follow(Clock.now())
        transactions.follow()
        considerHandOver(at: Clock.now())
    }

    /// Proposes a packed block. Blocks that arrive in the same iteration of the event loop are proposed as one batch.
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

    /// Proposes a change. After `longest`, the answer is `leadershipLost`, which means that the outcome is unknown.
    @discardableResult
    func change(_ change: Change, within longest: TimeAmount = .seconds(5)) -> EventLoopFuture<ChangeAnswer> {
        let promise = eventLoop.makePromise(of: ChangeAnswer.self)
        perform { $0.change(change, at: $1) { promise.succeed($0) } }
        let timer = eventLoop.scheduleTask(in: longest) { promise.succeed(.leadershipLost) }
        promise.futureResult.whenComplete { _ in timer.cancel() }
        return promise.futureResult
    }

    /// Changes the region's state. A change that stops production first waits for the commit of a signed block, because
    /// nodeos would otherwise be left with a block that nobody else has.
    @discardableResult
    func changeRegion(_ change: RegionChange) -> EventLoopFuture<ChangeAnswer> {
        let region = replica.state.region
        let produces = region.activity == .active && !region.isPaused
        let stops = produces && (change.activity != .active || change.isPaused)
        guard stops, let attachment, isLeader else { return self.change(.region(change)) }
        guard !isHandingOver else { return eventLoop.makeSucceededFuture(.refused(.busy)) }
        return attachment.drain().assumeIsolated().flatMap { self.change(.region(change)) }
            .always { _ in attachment.undrain() }.nonisolated()
    }

    /// A peer of another region reported that region's state, `age` ago.
    func hear(_ report: RegionReport, from sourcePeer: PeerID, age: Duration = .zero) {
        let before = replica.regions.heard[report.name]?.report
        perform { $0.hear(report, from: sourcePeer, age: age, at: $1) }
        announceConflict()
        guard let now = replica.regions.heard[report.name]?.report, now.epoch != before?.epoch else { return }
        announce(
            .region, "region \(now.name) is \(now.activity)", ["of": .string(now.name), "epoch": JSONValue(now.epoch)])
    }

    func bootstrap(_ bootstrap: Replica.Bootstrap) { perform { $0.bootstrap(bootstrap, at: $1) } }

    func nodeosChanged(to status: NodeosStatus) {
        transactions.follow()
        attachment?.bootstrapGroup(Clock.now())
        // After each block, nodeos is behind for some milliseconds.
        switch status.condition {
        case .behind, .diverged: break
        case .well where status.distance != 0 && replica.options.producers == .sole: break
        case .well, .unreachable, .wrongChain, .unsupported: announceNodeos(status)
        }
    }

    private func announceNodeos(_ status: NodeosStatus) {
        guard status.logText != lastNodeosText else { return }
        lastNodeosText = status.logText
        announce(.nodeos, "nodeos \(lastNodeosText)")
    }

    func isLinked(to peer: PeerID) -> Bool { links?.links[peer]?.connectedSince != nil }

    var linkedPeers: Int { links?.links.keys.count(where: isLinked) ?? 0 }

    func stored(_ report: StoreThread.Report) {
        switch report {
        case .persisted(let sequence): handle(.persisted(through: sequence))
        case .full(let error):
            logger.error("\(error)")
            handle(.storageBlocked(true))
        case .roomAgain:
            logger.notice("there is room on the disk again")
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

    // MARK: - Actions

    private func carryOut(_ actions: [Action]) {
        for action in actions {
            switch action {
            case .write(let write):
                writes.append(write)
                if case .keep = write { counters.snapshots += 1 }
            case .send(let message, let peer): links?.send(message, to: peer)
            case .load(let first, let last, let peer): load(from: first, through: last, for: peer)
            case .answer(let answer): answer()
            case .applied(let entry, let applied, let block): note(entry, applied, block)
            case .restored:
                counters.snapshotsInstalled += 1
                missedSlots.skip(to: replica.state.head)
                headChanged(appliedAt: nil)
                followMembers()
                attachment?.restored(replica.state.head)
                transactions.restored()
                logger.notice("took over the leader's snapshot", metadata: ["index": "\(replica.state.index)"])
            case .notice(let notice): note(notice)
            }
        }
    }

    private func load(from first: LogIndex, through last: LogIndex, for peer: PeerID) {
        entries(from: first, through: last, bytes: settings.raft.limits.appendBytes * 4).assumeIsolated().whenComplete {
            self.handle(.loaded((try? $0.get()) ?? [], from: first, for: peer))
        }
    }

    func headChanged(appliedAt: Int64?) {
        guard replica.state.head != nil else { return }
        headAppliedAt = appliedAt
        blockWaiters.resume(with: true)
    }

    // MARK: - Time

    /// Keeps one timer, which fires no later than the core needs. If it fires early, it is set again.
    private func scheduleWake() {
        let wake = replica.nextWake
        if let timerDue, timerDue <= wake { return }
        timer?.cancel()
        timerDue = wake
        timer = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(max(wake - Clock.now(), .zero))) { [self] in
            timerDue = nil
            if Clock.now() >= replica.nextWake { handle(.tick) } else { scheduleWake() }
        }
    }

    func ownReport() -> PeerReport {
        let beginning = Clock.now()
        return PeerReport(
            edit: replica.flagReport, nodeos: attachment.flatMap(PeerReport.Nodeos.init),
            // Only first-hand reports: each peer hears the others itself.
            regions: beacon?.watch.heard.values.map { PeerReport.SecondHandReport($0, at: beginning) } ?? [],
            chain: PeerReport.Chain(self), departures: departures.latest)
    }

    func sendReport() {
        let report = ownReport().encoded()
        for peer in others { links?.send(report: report, to: peer) }
    }

    /// Reports to the other peers and checks the conditions that no event announces. Runs once a second.
    func runPeriodicTasks() {
        replica.setWallClock(aheadBy: Clock.wallOffset())
        sendReport()
        pollPeerStatuses()
        links?.flush()
        readFlag()
        followEditedFlags()
        announceConflict()
        for warning in certificates.warnings(atUnixSeconds: Clock.unixMilliseconds() / 1000) {
            logger.warning("\(warning)")
        }
        let now = Clock.now()
        warnOfDistantPeers(at: now)
        logStandstill(at: now)
        membership.runPeriodicTasks(now)
        survivors.runPeriodicTasks(now)
        logLastingProblems(at: now)
        countIdleSlots(at: now)
        readiness?.runPeriodicTasks(now)
        watchPreferredSite(at: now)
        if let attachment {
            attachment.runPeriodicTasks(now)
            if !attachment.isHealthy { announceNodeos(attachment.driver.status) }
        }
        transactions.follow()
    }
}

extension Node: PeerLinksOwner {
    func makeGreeting(to peer: PeerID) -> Greeting {
        Greeting(
            to: peer, settings: links?.settings ?? settings.links, softwareVersion: settings.versions.software,
            group: replica.state.groupID,
            emptyDisk: replica.raft.hasEmptyDisk, lastIndex: replica.raft.lastIndex, lastTerm: replica.raft.lastTerm,
            session: settings.session, remembers: replica.raft.watermark(of: peer))
    }

    func linkUp(_ peer: PeerID, greeting: Greeting) {
        events.emit(.peer, "the link to peer \(peer) is up", ["peer": JSONValue(peer), "connected": true])
        handle(
            .linkUp(
                peer, emptyDisk: greeting.emptyDisk, hasGroup: greeting.group != nil, remembers: greeting.remembers))
    }

    func linkDown(_ peer: PeerID, reason: String) {
        events.emit(
            .peer, "the link to peer \(peer) is down: \(reason)", ["peer": JSONValue(peer), "connected": false])
        nodeosReports[peer] = nil
        attachment?.peerChains[peer] = nil
        handle(.linkDown(peer))
    }

    func received(_ message: Message, from peer: PeerID) {
        lastContact[peer] = Clock.now()
        if case .transferRequest(replica.raft.term) = message, attachment != nil, isLeader {
            if !isHandingOver { handOver(to: peer) }
            return
        }
        handle(.received(message, from: peer))
    }

    func received(report: [UInt8], from peer: PeerID) {
        if let news = MemberNews(encoded: report) { return membership.heard(news, from: peer) }
        guard let report = PeerReport(encoded: report) else { return }
        perform { replica, _ in
            replica.hear(report.edit, from: peer)
            return []
        }
        nodeosReports[peer] = report.nodeos
        for departure in report.departures { departures.add(departure) }
        attachment?.peerChains[peer] = report.chain
        for heard in report.regions {
            hear(heard.report, from: heard.sourcePeer, age: .milliseconds(heard.ageMS))
        }
        attachment?.bootstrapGroup(Clock.now())
    }

    func statusForInquiry() -> [UInt8]? { readiness?.admitsInquiry() == true ? status().json() : nil }

    func received(call: [UInt8], from peer: PeerID) -> EventLoopFuture<[UInt8]> {
        switch PeerCall(encoded: call) {
        case .transaction(let call, let body): transactions.execute(call, body).map { $0.encoded() }
        case .status: eventLoop.makeSucceededFuture(status().json())
        case .handOver(let record): handOver(to: peer, asRecorded: record).map { $0.encoded() }
        case .request(let call): forwarding.received(call)
        case nil:
            eventLoop.makeSucceededFuture(
                TransactionTracker.Outcome.notTaken("peer \(id) does not know this call: update its prodha").encoded())
        }
    }
}
