// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import RegionRules
import ReplicatedState
import SwitchEngine
import Vocabulary

// Takes requests to a peer, and carries out what the product's `RegionRules` decide.

package enum RegionReply {
    case done
    case unchanged
    case unknown
    /// With the name of the error, and its message if it has one.
    case refused(String, why: String? = nil)

    package init(_ refusal: RegionRules.Refusal) {
        switch refusal {
        case .group(let refusal): self.init(.refused(refusal))
        case .malformed: self = .refused(ErrorKind.malformedRequest.name)
        case .objection(let kind, let why): self = .refused(kind.name, why: why)
        }
    }

    package init(_ answer: ChangeAnswer) {
        switch answer {
        case .applied: self = .done
        case .refused(.doesNotFit(.changesNothing)): self = .unchanged
        case .refused(.doesNotFit(.epochChanged)): self = .refused("epoch_changed")
        case .refused(.doesNotFit(.switchRunning)): self = .refused("switch_running")
        case .refused(.doesNotFit(.noSuchSwitch)): self = .refused("no_such_switch")
        case .refused(.doesNotFit), .refused(.busy), .refused(.member), .refused(.noBase): self = .refused("busy")
        case .refused(.notLeader): self = .refused("not_leader")
        case .refused(.termNotApplied): self = .refused("term_not_applied")
        case .leadershipLost: self = .unknown
        }
    }
}

extension TwoRegions {
    func receive(_ request: SwitchRequest, _ command: Int, _ turn: Int) {
        let region = request.region == RegionsPlan.names[0] ? 0 : 1
        let world = enter(region)
        let running = world.hosts.indices.filter { world.hosts[$0].replica != nil && !world.hosts[$0].isStopped }
        guard let any = running.first else { return }
        let leader = world.newestLeader ?? any
        guard running.contains(leader) else { return }
        let host = random.chance(1, in: 12) ? random.pick(running) : leader
        trace.add(time, nil) {
            "\(request.operation) of command \(command) reaches peer \(host + 1) of \(request.region)"
        }
        let call = request.call(packedBase: request.base.flatMap { checkers.bytes[$0.blockID] }, givenUp: nil)
        receive(call, act(request.operation, world), at: host, of: region, from: (command, turn))
        if !isCalm, random.chance(1, in: 12) {
            agenda.add(.crashLeader(region: region), at: time + random.milliseconds(0...40))
        }
    }

    /// A command that waits for the answer.
    typealias Caller = (command: Int, turn: Int)

    private func respond(_ reply: RegionReply, to caller: Caller?, from region: Int) {
        guard let (command, turn) = caller else { return }
        carry(.answer(command: command, turn: turn, reply), from: region, to: Self.operators)
    }

    func act(_ operation: String, _ world: World) -> OperatorAct {
        OperatorAct(operation: operation, who: "simulator", from: "here", reason: "", at: world.timeOfDay)
    }

    private func rules(at host: Int, of region: Int) -> RegionRules? {
        let process = worlds[region].hosts[host]
        let chain = ChainSource.logs(hasExternalControl: true) { [checkers] in checkers.bytes[$0.hex] }
        return process.replica.map {
            RegionRules(region: RegionsPlan.names[region], $0, chain: chain, at: process.clock.reading(at: time))
        }
    }

    /// The peers hear nothing of the commands here, so they also take over a switch that is still driven.
    func finishSwitch(at host: Int, of region: Int) {
        let world = worlds[region]
        guard let rules = rules(at: host, of: region),
            let (call, act) = world.hosts[host].finisher.next(
                rules, wallClock: world.timeOfDay, fetched: { checkers.bytes[$0.hex] })
        else { return }
        trace.add(time, nil) { "peer \(host + 1) of \(RegionsPlan.names[region]) takes the step \(act.operation)" }
        report.count("steps of the peers")
        receive(call, act, at: host, of: region, from: nil)
    }

    func receive(_ call: RegionCall, _ act: OperatorAct, at host: Int, of region: Int, from caller: Caller?) {
        guard let rules = rules(at: host, of: region) else { return }
        do {
            switch try rules.decide(call, act) {
            case .inEffect(let index): respond(index == nil ? .unchanged : .done, to: caller, from: region)
            case .record(let record): propose(.record(record), at: host, of: region, for: caller)
            // The daemon drains first. The group must then check epoch and switch again.
            case .change(let change) where caller != nil && !isCalm && random.chance(1, in: 4):
                let delay = random.milliseconds(0...random.pick([300, 3000, 10_000]))
                agenda.add(.drained(change, host: host, region: region, caller), at: time + delay)
            case .change(let change): propose(.region(change), at: host, of: region, for: caller)
            case .search: checkers.check(false, "the simulator itself", "a peer without nodeos searches for a base")
            }
        } catch {
            trace.add(time, nil) { "\(act.operation) is refused: \(error)" }
            respond(RegionReply(error), to: caller, from: region)
        }
    }

    func propose(_ change: ReplicatedState.Change, at host: Int, of region: Int, for caller: Caller?) {
        let world = enter(region)
        guard world.hosts[host].replica != nil, !world.hosts[host].isStopped else { return }
        // The answer may come before `hand` returns.
        waiting[region][world.tickets + 1] = caller
        world.hand(change, to: host, at: world.hosts[host].clock.reading(at: time))
        world.check()
    }

    func changed(_ region: Int, _ ticket: Ticket, _ answer: ChangeAnswer) {
        respond(RegionReply(answer), to: waiting[region].removeValue(forKey: ticket), from: region)
    }
}
