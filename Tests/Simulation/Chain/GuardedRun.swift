// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA
import Raft
import Simulation

/// The run of a seed in which the group is the producer.
final class GuardedRun: PeerProgram {
    let plan: ChainPlan
    let timeline: Timeline
    let chain: Chain
    let checkers: ChainCheckers
    private let isPrinted: Bool
    private(set) lazy var group = SimulatedGroup(plan.group, program: self, on: timeline, isPrinted: isPrinted)
    /// By host; nil for a witness.
    private(set) var machines: [Machine?] = []
    /// A plain nodeos with the producer's key, which runs only for a turn by hand.
    private(set) var spare: Nodeos?
    /// By number.
    private(set) var transactions: [Transaction] = []
    private(set) var transactionsByBody: [[UInt8]: Transaction] = [:]
    /// When the group is not expected to keep up with a plain producer.
    var disturbed: Range<Time>?
    /// The faults of the plan that were injected.
    var injected: [PlannedFault] = []

    init(_ plan: ChainPlan, isPrinted: Bool) {
        self.plan = plan
        self.isPrinted = isPrinted
        timeline = Timeline(label: "", isPrinted: isPrinted)
        chain = Chain(plan, on: timeline)
        checkers = ChainCheckers(plan, on: timeline)
        for host in group.hosts.indices {
            let nodeos = group.isWitness(host) ? nil : chain.addOwnNodeos("nodeos \(host + 1)")
            guard let nodeos else {
                machines.append(nil)
                continue
            }
            for other in machines.compactMap({ $0 }) {
                Port.link(nodeos, other.nodeos, delay: plan.group.distance + Machine.loopback)
            }
            machines.append(Machine(host: host, nodeos: nodeos, group: group))
        }
        spare = chain.addOwnNodeos("spare nodeos")
        // The active finalizer key is behind a gate that is down.
        spare?.pausesForVotes = false
    }

    var broken: (checker: String, facts: String)? { group.broken ?? checkers.broken }

    func run() {
        chain.begin()
        spare?.stop()
        group.begin()
        scheduleFaults()
        for case let machine? in machines { watch(machine) }
        // The group must stop when nodeos announces the other producers, or has their blocks.
        if let turn = plan.othersAreVotedIn { disturbed = turn.start..<Time.max }
        timeline.after(milliseconds(3000)) { [self] in nextClient() }
        while broken == nil, timeline.step(until: plan.duration) {}
    }

    func end() {
        for machine in machines { machine?.peer?.ended() }
        chain.end()
    }

    /// Clients send their transactions to any peer. More come in bad times, where refusals are hard to get right.
    private func nextClient() {
        let isBad = plan.badTimes?.contains(timeline.time) == true
        timeline.after(chain.random.milliseconds(0...(isBad ? 500 : 5000))) { [self] in nextClient() }
        let lifetime = Int64.random(in: 1...12, using: &chain.random)
        let transaction = Transaction(
            number: transactions.count, expiration: UInt32(timeline.time.unixMilliseconds / 1000 + lifetime),
            isMarginal: chain.random.chance(1, in: 2), reference: chain.referenceBlock())
        transactions.append(transaction)
        transactionsByBody[transaction.body] = transaction
        chain.random.pick(machines)?.peer?.whenRunning { $0.handIn(transaction) }
    }

    func send(_ report: Peer.Report, from host: Int) {
        for other in machines.indices where other != host {
            guard let delay = group.delay(from: host, to: other) else { continue }
            let hear = { [self] in
                guard group.isLinked(other, to: host) else { return }
                machines[other]?.peer?.heard(report, from: PeerID(host + 1))
                if machines[other] == nil { tellWitness(other, isHealthy: report.isHealthy, of: PeerID(host + 1)) }
            }
            if let peer = machines[other]?.peer {
                peer.after(delay) { _ in hear() }
            } else {
                timeline.after(delay, hear)
            }
        }
    }

    private func tellWitness(_ host: Int, isHealthy: Bool, of peer: PeerID) {
        group.hosts[host].replica?.peersWithHealthyNodeos.remove(peer)
        if isHealthy { group.hosts[host].replica?.peersWithHealthyNodeos.insert(peer) }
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

    func lostLink(of host: Int, to peer: PeerID) {
        guard let machine = machines[host] else { return tellWitness(host, isHealthy: false, of: peer) }
        machine.peer?.heard(nil, from: peer)
    }

    func saw(_ action: Action, of host: Int) {
        if case .send = action { return }
        let peer = machines[host]?.peer
        peer?.hasNews = true
        switch action {
        case .applied(let entry, .accepted, let block):
            entry.blockID.flatMap(chain.block)?.isCommitted = true
            peer?.applied(entry, block: block)
        case .restored: peer?.restored()
        case .notice(.becameLeader): checkers.noteElection(of: host)
        case .notice(.lostLeadership): peer?.after(0) { $0.sendReport() }
        case .notice(.transferEnded(_, let outcome)): peer?.transferEnded(outcome)
        default: break
        }
    }

    func stepped(_ host: Int) { machines[host]?.peer?.stepped() }
}
