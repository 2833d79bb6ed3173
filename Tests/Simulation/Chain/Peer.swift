// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Leadership
import Queue
import Raft
import ReplicatedState
import Simulation
import Slots

/// One run of the daemon's process beside a nodeos. It stands in for sockets and timers: it feeds events to the product's
/// `NodeosGuard`, and carries out its actions.
final class Peer {
    unowned let run: GuardedRun
    unowned let machine: Machine
    let host: Int
    let process: Host
    private(set) var isAlive = true
    /// What arrived while the process was stopped.
    private var inbox: [(Peer) -> Void] = []

    private(set) var nodeosGuard: NodeosGuard
    /// The first batch is being carried out.
    private var actions: [[NodeosGuard.Action]] = []
    private var timer: Instant?
    private var policy = HandOverPolicy()
    private(set) var lastDecision: HandOverPolicy.Decision?
    private var recordedTerm: Term = 0
    private var renewal = TermRenewal()
    private var absent = AbsentMembers()
    /// By number.
    private var signingCalls: [UInt64: SigningCall] = [:]
    /// Ends the process, after SIGTERM.
    private var exit: (() -> Void)?
    /// The replica has done more than send messages.
    var hasNews = true
    private var steppedAt: Time = 0

    var links = Links()
    var regionChanges = RegionChanges()
    var transactions: Tracking
    var consumer: Consumer?
    let slots: SlotBook

    init(on machine: Machine, in run: GuardedRun, log: [Entry]) {
        (self.machine, self.run, host) = (machine, run, machine.host)
        process = run.group.hosts[host]
        transactions = Tracking(isSole: run.plan.expectsAllBlocks)
        consumer = run.broker.map { _ in Consumer() }
        slots = SlotBook(on: machine)
        run.slotBooks.append(slots)
        var settings = NodeosGuard.Settings(
            producers: run.plan.guarded, signingKeys: machine.keys,
            finalizer: run.finalizerSettings(of: machine))
        (settings.outsideNodes, settings.hasTestMark) = (machine.outsideNodes, machine.hasTestMark)
        nodeosGuard = NodeosGuard(settings, machine.guardFacts(latestVotes: LatestVotes()))
        handle(.group(.logScanned(log)))
        handle(.request(.hinderTests(nil)))
        after(milliseconds(200)) { $0.runPeriodicTasks() }
    }

    var now: Instant { run.group.now(on: host) }
    var facts: NodeosGuard.Facts { machine.guardFacts(latestVotes: links.votes.latest) }

    // MARK: - The process

    var nodeos: Nodeos { machine.nodeos }
    var isLeader: Bool { process.replica?.raft.role == .leader }

    func note(_ text: () -> String) { run.group.note(host, text) }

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
    func perform(_ work: @escaping (inout Replica, Instant) -> [ReplicatedState.Action]) {
        after(0) { $0.run.group.perform(on: $0.host, work) }
    }

    func resumed() {
        for work in inbox { after(0, work) }
        inbox = []
    }

    func ended() {
        for (_, call) in signingCalls.sorted(by: { $0.key < $1.key }) { call.respond(nil, true) }
        (isAlive, inbox, signingCalls, exit) = (false, [], [:], nil)
        (transactions.pendingReplies, regionChanges) = ([], RegionChanges())
        endSession()
        for port in nodeos.ports { port.close() }
    }

    /// What SIGTERM does.
    func shutDown(exit: @escaping () -> Void) {
        self.exit = exit
        handle(.request(.drain(.shutDown)))
    }

    private func stopAfterTransfer() {
        guard process.replica?.raft.transfer != nil else { return handle(.stop) }
        after(milliseconds(5)) { $0.stopAfterTransfer() }
    }

    // MARK: - Events

    func handle(_ event: NodeosGuard.Event) {
        guard isAlive else { return }
        // They are expensive, and hold for the actions, too: those take no time, and reach the replica only later.
        let facts = facts
        let new = nodeosGuard.step(event, facts)
        if let rule = nodeosGuard.brokenInvariant(after: event, facts) {
            run.checkers.check(false, "the guard's invariants", "on peer \(host + 1), it is not true that \(rule)")
        }
        if !new.isEmpty {
            actions.append(new)
            guard actions.count == 1 else { return }
            while let batch = actions.first {
                for action in batch { carryOut(action, facts) }
                actions.removeFirst()
            }
        }
        guard let due = nodeosGuard.nextWake, timer.map({ due < $0 }) ?? true else { return }
        timer = due
        at(due) { peer in
            guard peer.timer == due else { return }
            peer.timer = nil
            peer.handle(.tick)
        }
    }

    func judge(incoming block: Block, over port: Port) -> P2PIncomingVerdict {
        nodeosGuard.judgeIncoming(block.header, signature: block.signature, isFromUnlistedNode: port.far == nil, facts)
    }

    /// After each step of the replica. Most steps are heartbeats, and change nothing but the time. To save work, these
    /// count only on a leader, and once for each round.
    func stepped() {
        guard hasNews || run.timeline.time - steppedAt > milliseconds(20) && isLeader else { return }
        (hasNews, steppedAt) = (false, run.timeline.time)
        if let check = process.replica?.returnCheck { absent.toAsk(after: check).forEach(askMember) }
        handle(.group(.stepEnded))
        followLeaderWithTransactions()
        followWithQueue()
    }

    func received(_ call: SigningCall) {
        signingCalls[call.request.number] = call
        handle(.signing(.requested(call.request)))
    }

    func nodeosGaveUp(on number: Int) {
        guard let call = signingCalls[UInt64(number)] else { return }
        signatureWasRefused()
        handle(.signing(.abandoned(call.request)))
    }

    private func runPeriodicTasks() {
        after(milliseconds(1000)) { $0.runPeriodicTasks() }
        if let id = links.localNode { handle(.p2p(.greeted(as: id))) }
        reportLinks()
        sendReport(to: nil)
        let facts = facts
        if let replica = process.replica, renewal.isDue(replica, nodeosGuard.handOverFacts(facts), at: now) {
            handle(.request(.drain(.renewTerm)))
        }
        showHead(facts)
        serveChainRead(facts)
        judgeSlots(facts)
        followChainWithTransactions(facts)
        followWithQueue()
    }

    /// Somebody reads the status.
    private func showHead(_ facts: NodeosGuard.Facts) {
        let status = nodeosGuard.status
        guard let head = status.head.flatMap(run.chain.block),
            nodeosGuard.mayShow(head.id, madeBy: status.headProducer, at: status.headTime, facts)
        else { return }
        show(head)
    }

    /// Somebody reads nodeos's highest block through the API.
    private func serveChainRead(_ facts: NodeosGuard.Facts) {
        guard let read = nodeosGuard.beginChainRead(of: .blocks, facts) else { return }
        machine.call(.info) { peer, answer in
            guard case .success(.info(let info)) = answer else { return }
            let producer = info.unapplied.flatMap(peer.run.chain.block)?.header.producer
            guard peer.nodeosGuard.mayShowChain(of: info, unappliedProducer: producer, peer.facts) else { return }
            peer.machine.read(\.highestShownBlock) { peer, block in
                guard let block, peer.nodeosGuard.mayAnswer(read, peer.facts) else { return }
                peer.show(block)
            }
        }
    }

    private func show(_ block: Block) {
        run.reveal(block, .shown, by: host)
        run.checkers.isShown(block, by: host)
    }

    // MARK: - Actions

    private func carryOut(_ action: NodeosGuard.Action, _ facts: NodeosGuard.Facts) {
        switch action {
        case .call(let caller, let request):
            if case .resume = request, nodeosGuard.isTestingProduction { run.productionTestBegan(on: machine) }
            machine.call(request) { $0.handle(.nodeos(.answered(caller, $1))) }
        case .readSchedule:
            machine.read(\.schedule) { if let schedule = $1 { $0.handle(.nodeos(.schedule(schedule))) } }
        case .readActiveFinalizerKey(let term):
            machine.read(\.activeFinalizerKey) { $0.handle(.nodeos(.activeFinalizerKey($1, askedIn: term))) }
        case .activateFinalizerKey(let transaction, let term):
            run.sendFinalizerAction(transaction, from: self) {
                $0.handle(.nodeos(.finalizerActionEnded($1, sentIn: term)))
            }
        case .sign(let request):
            run.perhapsRushTransaction(to: self)
            run.sign(request, on: machine) { peer, signature in
                guard let signature else { return peer.handle(.signing(.failed(request, reason: "keosd has failed"))) }
                let keepsOrder = peer.consumer?.feed.allowsNewBlock ?? true
                peer.handle(.signing(.signed(request, signature, keepsQueueOrder: keepsOrder)))
            }
        case .respond(let request, let response):
            if let signature = response.signature {
                run.checkers.signs(request, with: signature, self)
                run.region?.signs(on: host)
            } else {
                note { "does not sign: \(response)" }
                signatureWasRefused()
            }
            signingCalls.removeValue(forKey: request.number)?.respond(response.signature, response.closesConnection)
        case .verdict(let verdict): carryOut(verdict)
        case .release(let reference, _, _):
            if let block = run.chain.block(reference.id) { release(block) }
        case .relink, .askForBlocks: for port in nodeos.ports { port.close() }
        case .askForHeads: askForHeads()
        case .probeLinks: for port in nodeos.ports { port.probe() }
        case .remember(let names): machine.outsideNodes = names
        case .storeTestMark(let isSet):
            machine.hasTestMark = isSet
            handle(.nodeos(.testMarkStored(hasSucceeded: true)))
        // The model of nodeos has no links but those of its gate.
        case .disconnect: break
        case .judgeDeferredBlocks: if !links.deferred.isEmpty { after(0) { $0.passDeferredIn() } }
        case .setPeerFinalizerKeys(let keys): links.votes.peerKeys = keys
        case .propose(let block, let bytes): propose(block, bytes)
        case .load(let height):
            let bytes = committedBlock(height)
            after(Machine.loopback) { $0.handle(.group(.loaded(height: height, bytes))) }
        case .perform(let work):
            if case .renewTerm = work { run.checkers.noteRenewal(by: host) }
            if case .yield(true) = work { note { "yields: \(nodeosGuard.report(votingKeys: [], facts).start)" } }
            perform(work.apply)
            after(0) { $0.handle(.group(.performed(work))) }
        case .standBy(let change):
            run.stoodByForSurvivor()
            after(0) { $0.run.group.propose(.region(change), on: $0.host) }
        case .activationEnded(let id, let outcome): activationEnded(id, outcome)
        case .askRegion(let question): run.region?.beacon.ask(question, for: self)
        case .sendReport(let peer): sendReport(to: peer)
        case .reviewLeadership: reviewLeadership(facts)
        case .drained(.regionChange): after(0) { $0.drainedForRegionChange() }
        case .drained:
            perform { $0.shutDown(at: $1) }
            after(0) { $0.stopAfterTransfer() }
        case .stopped: after(0) { $0.exit?() }
        case .notice(.statusChanged(let status)):
            note { "sees nodeos \(status.condition), \(status.production), at \(status.head?.blockNumber ?? 0)" }
            if let head = status.head { links.votes.nodeosReported(head: head.blockNumber, at: now) }
            showHead(facts)
            followWithSlots(status, facts)
            followChainWithTransactions(facts)
            followWithQueue()
        case .notice(.signedElsewhere(let id)):
            if run.region?.isRival(id) != true { run.checkers.alarm(of: host, about: id, in: run.chain) }
        case .notice(.productionTested(let result)): run.productionTestEnded(result, on: machine)
        case .notice(.queueOrderWasJudged): consumer?.feed.newBlockWasJudged()
        case .notice(.ownBlockCommitted): consumer?.feed.signedBlockWasCommitted()
        case .notice(let notice): note { "\(notice)" }
        }
    }

    func sendReport(to peer: PeerID?) {
        let report: GuardReport = nodeosGuard.report(votingKeys: links.votes.own.map(\.key), facts)
        run.noteOwnBlocks(report, on: host)
        run.send(report, from: host, to: peer)
        if peer == nil { handle(.group(.reportSent)) }
    }

    /// `HandOverPolicy` reads in the history who has led, and when.
    func recordLeadership(of term: Term) {
        guard isLeader, process.replica?.raft.term == term, exchange(&recordedTerm, with: term) < term else { return }
        run.group.propose(.record(.leads(PeerID(host + 1), at: machine.wallClock)), on: host)
    }

    private func reviewLeadership(_ facts: NodeosGuard.Facts) {
        var facts = nodeosGuard.handOverFacts(facts)
        facts.termsHandedOver = run.termsHandedOver
        guard let replica = process.replica, let diagnosis = facts.nodeos else { return }
        let decision = policy.decide(replica, facts, at: now)
        if exchange(&lastDecision, with: decision) != decision, case .stay(let reason, let why) = decision {
            note { "stays despite its \(reason), \(diagnosis.fault.map { "\($0)" } ?? "no fault"): \(why)" }
        }
        guard case .handOver(let successor, let reason) = decision else { return }
        note { "hands over to \(successor) for its \(reason): \(diagnosis.fault.map { "\($0)" } ?? "no fault")" }
        run.termsHandedOver.insert(replica.raft.term)
        if reason == .lastResort { run.checkers.count("last resorts") }
        handle(
            .request(reason.isFailure ? .handOver(to: successor, after: diagnosis) : .drain(.transfer(to: successor))))
    }

    private func propose(_ block: BlockRef, _ bytes: [UInt8]) {
        nonisolated(unsafe) let peer = self
        let submission = Replica.Submission(block, bytes: bytes) { answer in
            if case .refused(let reason) = answer {
                peer.after(0) { $0.handle(.group(.notCommitted(block.id, reason))) }
            }
        }
        perform { $0.commitBlocks([submission], at: $1) }
    }

    /// A machine without a peer refuses the connection. Any other one is heard over its link, or not at all.
    private func askMember(_ member: PeerID) {
        guard run.group.hosts[member.value - 1].replica == nil else { return }
        after(milliseconds(1)) { [now] in $0.process.replica?.returnCheck.failedToReach(member, attemptBegan: now) }
    }

    private func committedBlock(_ height: UInt32) -> [UInt8]? {
        if let head = process.replica?.state.head, head.block.number == height { return head.bytes }
        return process.replica?.blocks.index(ofHeight: height).flatMap { run.group.entry(at: $0, on: host) }?.block
    }
}
