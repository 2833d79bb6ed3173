// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Keys
import Leadership
import ProducerHA
import Raft
import Simulation

/// One run of the daemon's process beside a nodeos. It passes events between the product's values in the order in which
/// `NodeosAttachment` and `NodeosDriver` do, and decides nothing itself.
final class Peer: NodeosGuard {
    /// What a peer tells the others once a second.
    struct Report {
        var isHealthy: Bool
        var head: ChainHead?
        var finalizerKeys: [FinalizerKey.Fingerprint]
    }

    unowned let run: GuardedRun
    unowned let machine: Machine
    let host: Int
    let process: Host
    let producers: GuardedProducers
    private(set) var isAlive = true
    /// What arrived while the process was stopped.
    private var inbox: [(Peer) -> Void] = []

    private var control: NodeosControl
    private var controlEvents: [NodeosControl.Event] = []
    private var isControlBusy = false
    private var controlTimer: Instant?
    private var orders = NodeosOrders()
    private var isLeaseCheckSet = false
    /// The replica has done more than send messages.
    var hasNews = true
    private var steppedAt: Time = 0
    private var reports: [PeerID: Report] = [:]
    private var lastUrgentHead: BlockID?
    private var reportedAsHealthy = false

    var signer = Signer()
    var gate = Gate()
    var leadership = HandOvers()
    var transactions: Tracking

    var agreedClock = AgreedClock()
    var committedIDs = CommittedIDs()
    var overdue: OverdueBlockWatch
    var proofs = ProofQueue()
    var publicBlocks = PublicBlockSearch()
    var signedElsewhere = SignedElsewhereWatch()
    var soleCheck: SoleProducerCheck
    var stampedAhead: BlockID?
    var turns = OwnTurns()
    var votes = VoteWatch()

    init(on machine: Machine, in run: GuardedRun, log: [Entry]) {
        (self.machine, self.run, host) = (machine, run, machine.host)
        process = run.group.hosts[host]
        producers = run.plan.guarded
        control = NodeosControl(producers: producers, at: run.group.now(on: host))
        overdue = OverdueBlockWatch(producers: producers)
        transactions = Tracking(isSole: run.plan.expectsAllBlocks)
        soleCheck = SoleProducerCheck(ownKeys: [run.plan.keyName(of: ChainPlan.ownProducer)])
        prepareCommittedIDs()
        for entry in log {
            guard let id = entry.blockID, process.replica?.blocks.index(ofHeight: id.blockNumber) == entry.index
            else { continue }
            committedIDs.insert(id)
        }
        after(0) { $0.handle(.tick) }
        after(milliseconds(200)) { $0.runPeriodicTasks() }
    }

    // MARK: - The facts of NodeosGuard

    var now: Instant { run.group.now(on: host) }
    var wallClock: Int64 { nodeos.clock.unixMilliseconds }
    var groupState: GroupState { process.replica?.state ?? GroupState() }
    var groupObstacle: CanProduceReason? { process.replica == nil ? .shuttingDown : process.replica?.obstacle(at: now) }
    var groupNeedsChain: Bool { process.replica?.need != nil }
    var isCommitting: Bool { process.replica?.raft.commitIndex != process.replica?.raft.lastIndex }
    var isDraining: Bool { leadership.drain.isDraining }
    var admitsUncommittedBlocks: Bool { false }
    var peersWithHealthyNodeos: Set<PeerID> { process.replica?.peersWithHealthyNodeos ?? [] }
    var nodeosStatus: NodeosStatus { control.status }
    var isNodeosKnownPaused: Bool { control.isKnownPaused }
    var isNodeosSteady: Bool { control.isHealthy(at: now) }
    var latestVotes: LatestVotes { gate.votes.latest }
    var hasSignatureGate: Bool { true }
    var isSignerFailing: Bool { false }
    var outstandingDigest: Checksum256? { signer.permit.outstanding?.digest }

    var peerClockOffsets: [Duration] {
        let group = run.group
        return group.hosts.indices.filter { $0 != host && group.isLinked(host, to: $0) }
            .map { .nanoseconds(group.clockError(of: $0) - group.clockError(of: host)) }
    }

    func reportedHead(of peer: PeerID) -> ChainHead? { reports[peer]?.head }
    func isOutstanding(_ signature: Signature) -> Bool { signer.permit.outstanding?.has(signature) ?? false }

    // MARK: - The process

    var nodeos: Nodeos { machine.nodeos }
    var isLeader: Bool { process.replica?.raft.role == .leader }

    func note(_ text: () -> String) { run.timeline.note(host, text) }

    /// Runs `work` now, or when the process goes on, or never if it has ended.
    func whenRunning(_ work: @escaping (Peer) -> Void) {
        guard isAlive else { return }
        if process.isStopped { inbox.append(work) } else { work(self) }
    }

    func after(_ delay: Time, _ work: @escaping (Peer) -> Void) {
        run.timeline.after(delay) { self.whenRunning(work) }
    }

    func at(_ instant: Instant, _ work: @escaping (Peer) -> Void) {
        after(run.group.delay(until: instant, on: host)) { peer in
            // The clock may have stood still.
            if peer.now < instant { peer.at(instant, work) } else { work(peer) }
        }
    }

    /// Gives the replica work, after the present event.
    func perform(_ work: @escaping (inout Replica, Instant) -> [Action]) {
        after(0) { $0.run.group.perform(on: $0.host, work) }
    }

    func resumed() {
        for work in inbox { after(0, work) }
        inbox = []
    }

    func ended() {
        signer.waiting?.request.respond(nil, true)
        (isAlive, inbox, signer, leadership) = (false, [], Signer(), HandOvers())
        for port in nodeos.ports { port.close() }
    }

    // MARK: - The group

    /// After each step of the replica. Most steps are heartbeats, and change nothing but the time. To save work, these
    /// count only on a leader, and once for each round.
    func stepped() {
        guard hasNews || run.timeline.time - steppedAt > milliseconds(20) && isLeader else { return }
        (hasNews, steppedAt) = (false, run.timeline.time)
        follow()
        followLeaderWithTransactions()
        considerHandOver()
    }

    func follow() {
        let new = reviseOrders(orders)
        if new != orders {
            orders = new
            handle(.orders(new))
        }
        carryOutProofs()
        if orders.mayProduce { readSchedule() }
        guard !isLeaseCheckSet, isLeader, case .held(let rest) = process.replica?.raft.lease(at: now) else { return }
        isLeaseCheckSet = true
        at(now + rest + .milliseconds(1)) { peer in
            peer.isLeaseCheckSet = false
            peer.follow()
        }
    }

    func applied(_ entry: Entry, block: BlockRef?) {
        if let turn = entry.turn {
            committedIDs.follow(turn)
            if let id = entry.blockID {
                signedElsewhere.logJumped(to: id.blockNumber)
                committed(id)
            }
        }
        if let block { committed(block.id) }
    }

    private func committed(_ id: BlockID) {
        guard let block = run.chain.block(id) else { return }
        soleCheck.ownNames.insert(block.header.producer)
        noteCommitted(id)
        leadership.policy.sawBlock()
        release(block)
        carryOutProofs()
        signatureWasCommitted(block.signature)
        resumeDrains()
        after(0) { $0.trackCommitted(block) }
    }

    func restored() {
        noteRestored()
        let head = (groupState.head?.block.id).flatMap(run.chain.block)
        if let head { signatureWasCommitted(head.signature) }
        after(0) { $0.trackRestored(head: head) }
    }

    func heard(_ report: Report?, from peer: PeerID) {
        reports[peer] = report
        process.replica?.peersWithHealthyNodeos = Set(reports.filter { $0.value.isHealthy }.keys)
        gate.votes.peerKeys = Set(reports.values.flatMap(\.finalizerKeys))
        if report != nil { considerHandOver() }
    }

    func sendReport() {
        let status = nodeosStatus
        var report = Report(isHealthy: couldTakeOver, finalizerKeys: [])
        reportedAsHealthy = report.isHealthy
        if status.isReachable {
            (report.head, report.finalizerKeys) = (chainHead, gate.votes.own.map(\.key.fingerprint))
        }
        if status.chainID != nil { run.send(report, from: host) }
    }

    private func runPeriodicTasks() {
        after(milliseconds(1000)) { $0.runPeriodicTasks() }
        sendReport()
        agreedClock.update(wall: wallClock, isOff: isClockOff, at: now)
        readSchedule()
        if let id = findBlockSignedElsewhere() { run.checkers.alarm(of: host, about: id, in: run.chain) }
        bootstrap()
        renewTermIfAwaited()
        followChainWithTransactions()
    }

    /// Stands in for `GroupBootstrap`: a new group begins at the head of its leader's nodeos.
    private func bootstrap() {
        guard groupNeedsChain, isNodeosKnownPaused, let base = nodeosStatus.head.flatMap(run.chain.block) else {
            return
        }
        perform { $0.bootstrap(.init(chainID: Nodeos.chainID, base: base.bytes), at: $1) }
    }

    func propose(_ block: Block) {
        guard secondsAhead(block.slot) == nil else {
            stampedAhead = block.id
            return
        }
        nonisolated(unsafe) let peer = self
        let id = block.id
        let submission = Replica.Submission(BlockRef(block.header), bytes: block.bytes) { answer in
            guard case .refused(let reason) = answer else { return }
            peer.note { "cannot commit block \(id.blockNumber): \(reason)" }
            peer.after(0) { $0.handle(.notCommitted(id)) }
        }
        perform { $0.commitBlocks([submission], at: $1) }
    }

    // MARK: - The control of nodeos

    func handle(_ event: NodeosControl.Event) {
        controlEvents.append(event)
        guard !isControlBusy else { return }
        isControlBusy = true
        while !controlEvents.isEmpty {
            for action in control.step(controlEvents.removeFirst(), at: now) { carryOut(action) }
        }
        isControlBusy = false
        setControlTimer()
    }

    /// Keeps one timer, which fires no later than the control needs.
    private func setControlTimer() {
        let wake = control.nextWake
        if let controlTimer, controlTimer <= wake { return }
        controlTimer = wake
        at(wake) { peer in
            guard peer.controlTimer == wake else { return }
            peer.controlTimer = nil
            if peer.now >= peer.control.nextWake { peer.handle(.tick) } else { peer.setControlTimer() }
        }
    }

    private func carryOut(_ action: NodeosControl.Action) {
        switch action {
        case .call(let id, let request):
            call(request) { peer, result in
                switch result {
                case .success(let answer): peer.handle(.answered(id, answer, wallClock: peer.wallClock))
                case .failure(let failure): peer.handle(.failed(id, failure))
                }
            }
        case .load(let height):
            let bytes = committedBlock(height)
            after(Machine.loopback) { $0.handle(.loaded(height, bytes.flatMap { try? FeedBlock($0) })) }
        case .confirmed(let question, let head): headWasConfirmed(question, head: head)
        case .propose(let block):
            if let block = run.chain.block(block.id), mayPropose(block.asNodeosHasIt) { propose(block) }
        case .statusChanged(let status): statusChanged(status)
        }
    }

    func call(
        _ request: NodeosRequest, then done: @escaping (Peer, Result<NodeosAnswer, NodeosFailure>) -> Void
    ) {
        // A block goes over p2p, and nothing waits for nodeos.
        if case .push = request, nodeos.isRunning {
            nodeos.after(Machine.loopback) { [nodeos] in _ = nodeos.answer(request) }
            return after(0) { done($0, .success(.done)) }
        }
        machine.call(
            needsMainThread: nodeos.needsMainThread(for: request),
            { [nodeos] respond in respond(nodeos.answer(request)) }, then: done)
    }

    private func committedBlock(_ height: UInt32) -> [UInt8]? {
        if let head = groupState.head, head.block.number == height { return head.bytes }
        return process.replica?.blocks.index(ofHeight: height).flatMap { run.group.entry(at: $0, on: host) }?.block
    }

    private func statusChanged(_ status: NodeosStatus) {
        note { "sees nodeos \(status.condition), \(status.production), at \(status.head?.blockNumber ?? 0)" }
        noteStatus(status)
        if let head = status.head { gate.votes.nodeosReported(head: head.blockNumber, at: now) }
        followWithPermit(status)
        carryOutProofs()
        readSchedule()
        if reportedAsHealthy != couldTakeOver { sendReport() }
        if !isLeader, isHeadUrgent, status.head != lastUrgentHead {
            lastUrgentHead = status.head
            sendReport()
        }
        bootstrap()
        followChainWithTransactions()
        considerHandOver()
    }

    private func readSchedule() {
        guard asksForSchedule() else { return }
        machine.call { [nodeos] respond in
            respond(.success(nodeos.schedule))
        } then: { (peer, result: Result<ActiveSchedule, NodeosFailure>) in
            guard case .success(let schedule) = result else { return }
            let isNew = schedule != peer.turns.active
            _ = peer.scheduleWasRead(schedule)
            if isNew { peer.follow() }
        }
    }
}
