// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import ReplicatedState
import Simulation
import Transactions

/// The run of a seed in which the group is the producer, or one region's part of a `TwoRegionRun`.
final class GuardedRun: PeerProgram {
    let plan: ChainPlan
    let timeline: Timeline
    let chain: Chain
    let checkers: ChainCheckers
    let audience: ChainAudience
    /// Nil if the group is the only region.
    weak var region: Region?
    private let isPrinted: Bool
    private(set) lazy var group = SimulatedGroup(plan.group, program: self, on: timeline, isPrinted: isPrinted)
    /// By host; nil for a witness.
    private(set) var machines: [Machine?] = []
    /// A plain nodeos with the producer's key, for a turn by hand, a former producer or a survivor.
    private(set) var spare: Nodeos?
    /// When the group is not expected to keep up with a plain producer.
    var disturbed: Range<Time>?
    /// The faults of the plan that were injected.
    var injected: [PlannedFault] = []
    /// When a machine, a link or the chain was last seen out of order.
    var lastTrouble: Time = 0
    var lastProductionTest: Time?
    /// Real peers pass these on in their reports.
    var termsHandedOver: Set<Term> = []
    /// Of all processes so far.
    var slotBooks: [SlotBook] = []
    var copies: BlockCopies = BlockCopies()
    let broker: Broker?
    var firstFailedSignature: (host: Int, slot: BlockTimestamp)?
    /// The region has given way to a survivor, and stays standby until the operator has stopped that.
    var keepsRegionStandby = false

    convenience init(_ plan: ChainPlan, isPrinted: Bool) {
        let timeline = Timeline(label: "", isPrinted: isPrinted)
        self.init(
            plan, on: Chain(plan, on: timeline), ChainCheckers(plan, on: timeline), ChainAudience(),
            isPrinted: isPrinted)
        spare = chain.addOwnNodeos("spare nodeos")
        // The active finalizer key is behind a gate that is down.
        spare?.pausesForVotes = false
    }

    init(_ plan: ChainPlan, on chain: Chain, _ checkers: ChainCheckers, _ audience: ChainAudience, isPrinted: Bool) {
        (self.plan, self.chain, self.checkers, self.audience) = (plan, chain, checkers, audience)
        self.isPrinted = isPrinted
        timeline = chain.timeline
        broker = plan.hasQueue ? Broker() : nil
        let place = plan.group.region.map { "\($0.name) " } ?? ""
        for host in group.hosts.indices {
            let nodeos = group.isWitness(host) ? nil : chain.addOwnNodeos("\(place)nodeos \(host + 1)")
            guard let nodeos else {
                machines.append(nil)
                continue
            }
            for other in machines.compactMap({ $0 }) {
                Port.link(nodeos, other.nodeos, delay: plan.group.distance + Machine.loopback)
            }
            machines.append(Machine(host: host, nodeos: nodeos, group: group))
        }
        giveOutFinalizerKeys()
    }

    var broken: (checker: String, facts: String)? {
        audience.broken ?? (plan.isJudgedFromOutside ? nil : group.broken ?? checkers.broken)
    }

    func run() {
        chain.begin()
        begin()
        while broken == nil, timeline.step(until: plan.duration) {}
    }

    /// Call this after the chain has begun.
    func begin() {
        group.begin()
        beginPlainNodeos()
        chain.repeatedly(every: milliseconds(1000)) { [unowned self] in sendReportsOfWitnesses() }
        chain.repeatedly(every: milliseconds(250)) { [unowned self] in noteTrouble() }
        scheduleFaults()
        scheduleHandicaps()
        scheduleSilentSpare()
        scheduleSignerTrouble()
        scheduleKeyReloads()
        watchForShortTurns()
        for case let machine? in machines { watch(machine) }
        // The group must stop when nodeos announces the other producers, or has their blocks.
        if let turn = plan.othersAreVotedIn { disturbed = turn.start..<Time.max }
        timeline.after(milliseconds(3000)) { [self] in nextClient() }
    }

    func end() {
        for machine in machines { machine?.peer?.ended() }
        group.end()
        chain.end()
    }

    /// Clients send their transactions to any peer. More come in bad times, where refusals are hard to get right.
    private func nextClient() {
        let isBad = plan.badTimes?.contains(timeline.time) == true
        timeline.after(chain.random.milliseconds(0...(isBad ? 500 : 5000))) { [self] in nextClient() }
        guard region?.hasClients != false else { return }
        sendTransaction(to: chain.random.pick(machines)?.peer)
    }

    /// nodeos takes a transaction that comes during a signing request as soon as it has signed, before the commit.
    func perhapsRushTransaction(to peer: Peer) {
        guard chain.random.chance(1, in: plan.badTimes?.contains(timeline.time) == true ? 2 : 30) else { return }
        timeline.after(0) { [self] in sendTransaction(to: peer) }
    }

    private func sendTransaction(to peer: Peer?) {
        let lifetime = Int64.random(in: 1...12, using: &chain.random)
        let transaction = chain.makeTransaction(
            expiration: UInt32(timeline.time.unixMilliseconds / 1000 + lifetime),
            isMarginal: chain.random.chance(1, in: 2), reference: chain.referenceBlock())
        guard let peer else { return }
        peer.whenRunning { $0.handIn(transaction) }
        demandProgress(of: transaction, at: peer)
    }

    /// A block of the chain becomes known outside through this peer.
    func reveal(_ block: Block, _ how: ChainAudience.Sighting, by host: Int) {
        audience.see(block, how)
        region?.reveals(block, how, host: host)
    }

    func tellClient(of transaction: Transaction, _ answer: TransactionTracker.Answer, by host: Int) {
        let name: String
        let final: ChainAudience.Answer
        switch answer {
        case .committed(let found, _):
            (name, final) = ("committed", .committed(in: found.block.id))
            if let block = chain.block(found.block.id) { region?.reveals(block, .confirmation, host: host) }
        case .expired: (name, final) = ("expired", .inNoBlock)
        // nodeos's refusal of a second request says nothing about the first.
        case .nodeos where transaction.isRepeated: return checkers.count("transactions unknown")
        // Clients wait for the commit, so this is an error of nodeos.
        case .nodeos: (name, final) = ("refused", .inNoBlock)
        case .unknown, .overloaded, .tooCostly: return checkers.count("transactions unknown")
        }
        timeline.note { "transaction \(transaction.number) is answered as \(name)" }
        checkers.count("transactions \(name)")
        audience.hear(final, about: transaction)
    }

    /// - Parameter peer: nil for all.
    func send(_ report: GuardReport, from host: Int, to peer: PeerID?) {
        for other in machines.indices where other != host && (peer == nil || peer?.value == other + 1) {
            guard let delay = group.delay(from: host, to: other) else { continue }
            let hear = { [self] in
                if group.isLinked(other, to: host) { deliver(report, of: PeerID(host + 1), to: other) }
            }
            if let peer = machines[other]?.peer {
                peer.after(delay) { _ in hear() }
            } else {
                timeline.after(delay, hear)
            }
        }
    }

    private func deliver(_ report: GuardReport?, of peer: PeerID, to host: Int) {
        let now = group.now(on: host)
        group.hosts[host].replica?.keep(report, of: peer, at: now)
        machines[host]?.peer?.handle(.group(.heard(report, from: peer)))
    }

    private func sendReportsOfWitnesses() {
        for host in machines.indices where machines[host] == nil && !group.hosts[host].isStopped {
            if let replica = group.hosts[host].replica {
                send(GuardReport(withoutNodeos: replica, at: group.now(on: host)), from: host, to: nil)
            }
        }
    }

    // MARK: - PeerProgram

    func started(_ host: Int, log: [Entry]) {
        guard let machine = machines[host] else { return }
        machine.peer = Peer(on: machine, in: self, log: log)
    }

    func ended(_ host: Int) {
        guard let machine = machines[host] else { return }
        machine.peer?.ended()
        machine.peer = nil
        // In bad times, the whole machine may have lost its power.
        guard plan.badTimes?.contains(timeline.time) == true, chain.random.chance(1, in: 4) else { return }
        restart(machine.nodeos, .afterKill, after: chain.random.milliseconds(500...3000))
    }

    func resumed(_ host: Int) { machines[host]?.peer?.resumed() }

    func lostLink(of host: Int, to peer: PeerID) { deliver(nil, of: peer, to: host) }

    func saw(_ action: Action, of host: Int) {
        if case .send = action { return }
        let peer = machines[host]?.peer
        peer?.hasNews = true
        switch action {
        case .applied(let entry, .accepted, _):
            if let block = entry.blockID.flatMap(chain.block), !block.isCommitted { block.committedAt = timeline.time }
            if entry.kind == .noop { peer?.after(0) { $0.recordLeadership(of: entry.term) } }
            if entry.kind == .region { region?.appliedChange(on: host) }
        case .write(.keep(_, let dropThrough, _)): noteTrim(through: dropThrough, on: host)
        case .droppedBlocks(let heights, _): copies.announced[host] = heights
        case .notice(.becameLeader):
            checkers.noteElection(of: host) { machines[$0]?.nodeos.skipsOwnTurnAsStale == true }
        case .notice(.lostLeadership): peer?.after(0) { $0.sendReport(to: nil) }
        default: break
        }
        guard action.concernsGuard else { return }
        peer?.handle(.group(.replica(action)))
        peer?.after(0) { $0.followWithTransactions(action) }
        peer?.followWithSlots(action)
    }

    func stepped(_ host: Int) { machines[host]?.peer?.stepped() }
}
