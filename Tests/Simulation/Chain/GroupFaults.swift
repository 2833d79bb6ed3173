// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Leadership
import Raft
import ReplicatedState
import Simulation
import Vocabulary

// Injects the faults that hit only the group.

extension GuardedRun {
    func scheduleFaults() {
        for planned in plan.faults { timeline.after(planned.at) { [self] in inject(planned) } }
        guard let badTimes = plan.badTimes else { return }
        timeline.after(badTimes.lowerBound) { [self] in
            disturbed = badTimes.lowerBound..<Time.max
            group.disturb()
            disturbNodeos(until: badTimes.upperBound)
        }
        timeline.after(badTimes.upperBound) { [self] in
            group.calmDown()
            disturbed = badTimes.lowerBound..<timeline.time + group.recoveryTime
        }
    }

    func inject(_ planned: PlannedFault) {
        // Outside bad times, a fault must leave a quorum and a healthy nodeos.
        let isWeakened = disturbed?.contains(timeline.time) == true || machines.contains(where: needsSnapshot)
        let peers = isWeakened ? [] : group.interchangeablePeers
        switch planned.kind {
        case .chain(.unlistedNodes(let length, let atLeaderOnly)):
            let victims = atLeaderOnly ? group.leader.map { [machines[$0]] } ?? [] : machines
            sendFromUnlistedNodes(to: victims.compactMap { $0 }, until: timeline.time + length)
        case .chain: break
        case .machine(let fault, let hitsLeader):
            let victims = peers.filter { ($0 == group.leader) == hitsLeader }
            guard !victims.isEmpty, let machine = machines[chain.random.pick(victims)] else { return }
            group.note(machine.host) { "fault: \(planned)" }
            inject(fault, into: machine, successors: peers)
        case .group(let fault):
            guard !peers.isEmpty else { return }
            timeline.note { "fault: \(planned)" }
            inject(fault, peers: peers)
        }
        injected.append(planned)
    }

    /// After bad times, neither a block log nor the peer's own log has nodeos's next block. Only an operator can help.
    private func needsSnapshot(_ machine: Machine?) -> Bool {
        guard plan.isSole, !plan.hasBlockLog, disturbed != nil, let machine,
            let replica = group.hosts[machine.host].replica, let head = replica.state.head?.block
        else { return false }
        let next = machine.nodeos.head.number + 1
        return next < head.number && replica.blocks.index(ofHeight: next) == nil
    }

    func inject(_ fault: MachineFault, into machine: Machine, successors: [Int]) {
        switch fault {
        case .nodeosLags(let length):
            for port in machine.nodeos.ports { port.far?.stalledUntil = timeline.time + length }
        case .nodeosHangs(let length, let isFrozen): machine.nodeos.hang(for: length, isFrozen: isFrozen)
        case .nodeosRestarts(let start, let delay): restart(machine.nodeos, start, after: delay)
        case .peerKilled(let length):
            group.kill(machine.host)
            group.start(machine.host, after: length)
        case .peerRestarts(let delay): restartPeer(on: machine, after: delay)
        case .peerCutOff(let length): group.cutOff(machine.host, for: length)
        case .transfer:
            guard let leader = group.leader, let successor = successors.first(where: { $0 != leader }) else { return }
            guard let peer = machines[leader]?.peer, !peer.nodeosGuard.drain.isBusy else { return }
            peer.handle(.request(.drain(.transfer(to: PeerID(successor + 1)))))
        case .slowSigner(let time): machine.signingTime = time
        }
    }

    private func inject(_ fault: GroupFault, peers: [Int]) {
        switch fault {
        case .rollingRestart(let withSnapshots): restartOneByOne(peers[...], withSnapshots: withSnapshots)
        case .slowCommit(let length): for host in machines.indices { group.stallDisk(of: host, for: length) }
        case .finalizerIsLost:
            if let machine = machineWithActiveFinalizer { group.kill(machine.host) }
            timeline.after(milliseconds(10_000)) { [self] in checkers.expectVotes(from: machineWithActiveFinalizer) }
        case .turnByHand(let turn):
            spare?.start(.fromSnapshot)
            for host in machines.indices {
                group.kill(host)
                group.start(host, after: turn.end - timeline.time + chain.random.milliseconds(500...3000))
            }
            timeline.after(turn.end - timeline.time) { [self] in
                spare?.stop()
                confirmStopOfSpare(until: turn.end + Turn.length * Time(plan.otherProducers.count + 1))
            }
        }
    }

    /// The operator follows the status of a group that has returned, and gives `prodha confirm --old-producer-stopped`.
    private func confirmStopOfSpare(until end: Time) {
        guard timeline.time < end else { return }
        timeline.after(milliseconds(500)) { [self] in confirmStopOfSpare(until: end) }
        guard let peer = group.leader.flatMap({ machines[$0]?.peer }), !peer.process.isStopped,
            peer.machine.replica.obstacle(at: peer.now) == .otherSigner
        else { return }
        peer.handle(.request(.accept(OperatorWord(.stopped), isForced: false)))
        let act = OperatorAct(
            operation: "confirm-\(timeline.time)", who: "simulator", from: "here", reason: "",
            at: timeline.time.unixMilliseconds)
        group.propose(.record(.confirm(expects: peer.machine.replica.state.region.epoch, act)), on: peer.host)
    }

    func restart(_ nodeos: Nodeos, _ start: Nodeos.Start, after delay: Time) {
        guard nodeos.isRunning else { return }
        nodeos.stop()
        timeline.after(delay) { nodeos.start(start) }
    }

    private func restartPeer(on machine: Machine, after delay: Time, meanwhile: @escaping () -> Void = {}) {
        machine.peer?.shutDown { [unowned self, host = machine.host] in
            group.kill(host)
            group.start(host, after: delay)
            meanwhile()
        }
    }

    /// Like an operator, goes on to the next machine when the previous one is ready.
    private func restartOneByOne(_ hosts: ArraySlice<Int>, withSnapshots: Bool) {
        guard let host = hosts.first, let machine = machines[host], plan.badTimes?.contains(timeline.time) != true
        else { return }
        checkers.noteOperator()
        restartPeer(on: machine, after: milliseconds(300)) { [unowned self, unowned machine] in
            if withSnapshots { restart(machine.nodeos, .fromSnapshot, after: milliseconds(200)) }
            whenReady(host, patience: 100) { self.restartOneByOne(hosts.dropFirst(), withSnapshots: withSnapshots) }
        }
    }

    private func whenReady(_ host: Int, patience: Int, _ work: @escaping () -> Void) {
        timeline.after(milliseconds(100)) { [self] in
            let healthy = group.leader.flatMap { group.hosts[$0].replica?.peersWithHealthyNodeos } ?? []
            if healthy.contains(PeerID(host + 1)), group.interchangeablePeers.contains(host) { return work() }
            if patience > 0 { whenReady(host, patience: patience - 1, work) }
        }
    }

    /// In bad times any nodeos fails at any time.
    private func disturbNodeos(until end: Time) {
        guard timeline.time < end else { return }
        timeline.after(chain.random.milliseconds(500...4000)) { [self] in disturbNodeos(until: end) }
        let host = chain.random.chance(1, in: 2) ? group.leader : nil
        guard let machine = host.map({ machines[$0] }) ?? chain.random.pick(machines) else { return }
        let length = chain.random.milliseconds(100...3000)
        let fault: MachineFault = chain.random.pick([
            .nodeosLags(length: length), .nodeosHangs(length: length, isFrozen: true),
            .nodeosHangs(length: length, isFrozen: false), .nodeosRestarts(.clean, after: length),
            .nodeosRestarts(.fromSnapshot, after: length),
        ])
        inject(fault, into: machine, successors: [])
    }

    // MARK: - Unlisted nodes

    private func sendFromUnlistedNodes(to victims: [Machine], until end: Time) {
        guard timeline.time < end else { return }
        timeline.after(chain.random.milliseconds(50...500)) { [self] in sendFromUnlistedNodes(to: victims, until: end) }
        for machine in victims {
            let nodeos = machine.nodeos
            switch Int.random(in: 0..<5, using: &chain.random) {
            case 0:
                let key = chain.random.pick([1, Vote.keyOfOthers, Vote.foreignKey])
                // Votes come only at first, so that they also seem to end.
                guard end - timeline.time > milliseconds(12_000) else { continue }
                machine.unlistedPort.arrive(.vote(Vote(for: nodeos.head, key: key, isStrong: true, isGenuine: false)))
            case 1, 2:
                // The header may be just the one that nodeos makes next.
                let slot = BlockTimestamp(slot: nodeos.head.slot.slot + chain.random.pick([1, 1, 2, 30]))
                let block = chain.makeBlock(
                    by: nodeos, slot: slot, transactions: [], finality: nodeos.finalityOfNextBlock)
                block.sign(with: Signature(of: block.id.checksum, key: 9), isGenuine: false)
                machine.unlistedPort.arrive(.block(block))
            case 3:
                let head = chain.network.head
                machine.unlistedPort.arrive(.block(head.ancestor(at: head.number - chain.random.pick([1, 5, 40]))))
            // The gate takes a closed link for a sign that nodeos may have ended.
            default: machine.peer?.whenRunning { $0.handle(.p2p(.linksLost)) }
            }
        }
    }
}
