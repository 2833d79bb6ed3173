// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Guard
import Leadership
import Raft
import RegionRules
import ReplicatedState
import Simulation
import Vocabulary

// Stands in for `RegionCalls`, `RegionService` and `ActivationWaiters`: carries out what the product's `RegionRules` decide.

extension Region {
    /// Gives the call to the leader.
    /// - Parameter done: is not called if no leader answers.
    func receive(_ call: RegionCall, operation: String, then done: @escaping (RegionReply) -> Void) {
        guard let host = group.leader, group.isRunning(host) else { return }
        group.hosts[host].finisher.saw(call, at: group.now(on: host))
        let act = OperatorAct(
            operation: operation, who: "simulator", from: "here", reason: "", at: run.timeline.time.unixMilliseconds)
        carryOut(call, act, on: host, then: done)
    }

    /// Call this at `SwitchFinisher.interval`.
    func finishSwitch() {
        guard let host = group.leader, group.isRunning(host), let rules = rules(on: host) else { return }
        let step = group.hosts[host].finisher.next(rules, wallClock: run.timeline.time.unixMilliseconds) {
            run.chain.block($0)?.bytes
        }
        if group.hosts[host].finisher.needsReports(at: group.now(on: host)) { beacon.ask(from: host) }
        guard let (call, act) = step else { return }
        group.note(host) { "takes the step \(act.operation)" }
        carryOut(call, act, on: host) { _ in }
    }

    func rules(on host: Int) -> RegionRules? {
        let evidence = run.machines[host]?.peer.map { $0.nodeosGuard.chainEvidence($0.facts) }
        let source = evidence.map(ChainSource.guarded) ?? .logs(hasExternalControl: false) { _ in nil }
        return group.hosts[host].replica.map { RegionRules(region: name, $0, chain: source, at: group.now(on: host)) }
    }

    private func carryOut(
        _ call: RegionCall, _ act: OperatorAct, on host: Int, then done: @escaping (RegionReply) -> Void
    ) {
        guard let rules = rules(on: host) else { return }
        let peer = run.machines[host]?.peer
        let answer = { (answer: ChangeAnswer) in done(RegionReply(answer)) }
        do {
            let decision = try rules.decide(call, act)
            switch decision {
            case .change, .record: if let word = call.acceptedWord { peer?.handle(.request(word)) }
            case .inEffect, .search: break
            }
            switch decision {
            case .inEffect(let index): done(index == nil ? .unchanged : .done)
            case .record(let record): group.propose(.record(record), on: host, then: answer)
            case .change(let change):
                guard let peer else { return group.propose(.region(change), on: host, then: answer) }
                peer.changeRegion(change, then: answer)
            case .search(let change, let word): peer?.activate(change, word: word, then: answer)
            }
        } catch {
            group.note(host) { "refuses \(act.operation): \(error)" }
            done(RegionReply(error))
        }
    }
}

extension Peer {
    typealias ChangeCaller = (ChangeAnswer) -> Void

    struct RegionChanges {
        /// In the order of their drains.
        var draining: [(change: RegionChange, caller: ChangeCaller)] = []
        var activations: [Activation.ID: [ChangeCaller]] = [:]
    }

    /// A change that stops production first waits for the commit of a signed block.
    fileprivate func changeRegion(_ change: RegionChange, then done: @escaping ChangeCaller) {
        let region = machine.replica.state.region
        let stops = region.activity == .active && !region.isPaused && (change.activity != .active || change.isPaused)
        guard stops, isLeader else { return run.group.propose(.region(change), on: host, then: done) }
        guard machine.replica.raft.transfer == nil, !nodeosGuard.drain.isBusy else { return done(.refused(.busy)) }
        regionChanges.draining.append((change, done))
        handle(.request(.drain(.regionChange(isSwitch: change.switchID != nil))))
    }

    func drainedForRegionChange() {
        let (change, done) = regionChanges.draining.removeFirst()
        run.group.propose(.region(change), on: host) { [self] answer in
            after(0) { $0.handle(.request(.endDrain)) }
            done(answer)
        }
    }

    func activate(
        _ change: RegionChange, word: OperatorWord, isByFiles: Bool = false, then done: @escaping ChangeCaller
    ) {
        let activation = Activation(
            change, isForced: change.isForced, word: word,
            deadline: isByFiles ? nil : now + Activation.usualLimit)
        regionChanges.activations[activation.id, default: []].append(done)
        handle(.request(.activate(activation)))
    }

    func activationEnded(_ id: Activation.ID, _ outcome: Activation.Outcome) {
        let callers = regionChanges.activations.removeValue(forKey: id) ?? []
        let done = { (answer: ChangeAnswer) in for caller in callers { caller(answer) } }
        switch outcome {
        case .found(let change): after(0) { $0.changeRegion(change, then: done) }
        case .refused(let refusal):
            note { "cannot activate the region: \(refusal)" }
            done(.refused(refusal))
        }
    }
}
