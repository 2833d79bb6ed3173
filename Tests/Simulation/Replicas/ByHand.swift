// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import ReplicatedState
import SwitchEngine
import Vocabulary

// Operators' changes outside a switch: pause, confirm and rebase.

extension TwoRegions {
    func actByHand() {
        if plan.kind != .planned, random.chance(1, in: 8) {
            report.count("acts by hand")
            changeByHand(.random(in: 0...1, using: &random)) {
                RegionChange(
                    expects: $0.epoch, epoch: $0.epoch.next, activity: $0.activity, isPaused: !$0.isPaused)
            }
        }
        if let waiting = worlds.indices.first(where: { isUnconfirmed($0) }), random.chance(3, in: 4) {
            return random.chance(1, in: 2) ? confirmRegion(to: waiting) : rebase(waiting)
        }
        if random.chance(1, in: 5) { confirmRegion(to: random.pick([0, 1])) }
        if random.chance(1, in: 5) { rebase(random.pick([0, 1])) }
    }

    /// Does what `prodha confirm` does. Without forced switches the confirmation is true, because a region becomes
    /// active only after the other one has stopped and changed its epoch. With forced switches it may be false.
    private func confirmRegion(to region: Int) {
        guard let epoch = facts(region)?.epoch else { return }
        send(.confirm, RegionRequest(expects: epoch), to: region)
    }

    /// Whether its leader waits only for the other region or for a confirmation.
    private func isUnconfirmed(_ region: Int) -> Bool {
        let world = enter(region)
        guard let leader = world.newestLeader, let replica = world.hosts[leader].replica else { return false }
        return replica.obstacle(at: world.hosts[leader].clock.reading(at: time)) == .regionUnconfirmed
    }

    /// Rebases a region on a block of the chain above or below its head. Without forced switches only a standby region
    /// is rebased, because an active one has the last block.
    private func rebase(_ region: Int) {
        guard let facts = facts(region), plan.kind != .planned || facts.activity == .standby else { return }
        let chain = checkers.chain.suffix(40)
        guard let last = chain.last, let block = random.chance(2, in: 3) ? last : chain.randomElement(using: &random)
        else { return }
        send(
            .rebase, RegionRequest(expects: facts.epoch, base: checkers.bytes[block.hex].map { Hex.encode($0) }),
            to: region)
    }

    private func send(_ verb: RegionCall.Verb, _ body: RegionRequest, to region: Int) {
        trace.add(time, nil) { "somebody sends \(RegionsPlan.names[region]) \(verb)" }
        func call(_ attempt: Int) -> Occurrence {
            .byHand(.state(verb, body), act("\(verb)-\(time)-\(attempt)", worlds[region]), region: region)
        }
        carry(call(1), from: Self.operators, to: region)
        if random.chance(1, in: 4) {
            // Once more, after other things.
            agenda.add(call(2), at: time + random.milliseconds(1...random.pick([300, 10_000])))
        }
    }

    func receive(byHand call: RegionCall, _ act: OperatorAct, _ region: Int) {
        let world = enter(region)
        guard let leader = world.newestLeader, !world.hosts[leader].isStopped else { return }
        trace.add(time, nil) { "\(RegionsPlan.names[region]) gets \(act.operation)" }
        receive(call, act, at: leader, of: region, from: nil)
    }

    func changeByHand(_ region: Int, _ make: (RegionState) -> RegionChange) {
        let world = enter(region)
        guard let leader = world.newestLeader, !world.hosts[leader].isStopped,
            let state = world.hosts[leader].replica?.state.region
        else { return }
        var change = make(state)
        change.act = act("hand-\(time)", world)
        trace.add(time, nil) { "somebody changes \(RegionsPlan.names[region]) by hand: \(change)" }
        world.hand(.region(change), to: leader, at: world.hosts[leader].clock.reading(at: time))
        world.check()
    }
}
