// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import SimulatedDisk
import SwitchEngine
import Vocabulary

/// What runs in a peer's process around its replica. The methods must not call the group at once, only from the
/// `Timeline`.
package protocol PeerProgram: AnyObject {
    /// The world's operator must not activate the region. The program's own does.
    var keepsRegionStandby: Bool { get }
    /// - Parameter log: the entries that the store has.
    func started(_ host: Int, log: [Entry])
    func ended(_ host: Int)
    /// The process goes on after it was stopped.
    func resumed(_ host: Int)
    func lostLink(of host: Int, to peer: PeerID)
    /// The replica asks for this, and the group has carried it out.
    func saw(_ action: Action, of host: Int)
    /// All actions of one step are done.
    func stepped(_ host: Int)
}

/// Virtual time, in nanoseconds since the run began, and what is to happen in it.
package final class Timeline {
    private var agenda = Agenda<() -> Void>()
    private var trace: Trace
    fileprivate var worlds: [World] = []
    package private(set) var time: Int64 = 0
    package private(set) var events = 0

    /// - Parameter label: begins each line of the trace that is not a group's.
    package init(label: String, isPrinted: Bool) {
        trace = Trace(isWritten: false, isPrinted: isPrinted)
        trace.label = label
    }

    package var traceHash: UInt64 { worlds.reduce(trace.hash) { ($0 ^ $1.traceHash) &* 0x0000_0100_0000_01b3 } }

    package func after(_ delay: Int64, _ work: @escaping () -> Void) { agenda.add(work, at: time + max(delay, 0)) }

    package func note(_ text: () -> String) { trace.add(time, nil, text) }

    /// Lets the next thing happen, here or in a group. Returns false if there is none until `end`.
    package func step(until end: Int64) -> Bool {
        var (next, first) = (agenda.earliest ?? .max, World?.none)
        for world in worlds {
            if let due = world.agenda.earliest, due < next { (next, first) = (due, world) }
        }
        guard next <= end else { return false }
        events += 1
        time = next
        for world in worlds where world !== first && next > world.time { world.advance(to: next) }
        if let first { first.goOn() } else { agenda.next()?.1() }
        return true
    }

    /// Drops what has not happened, and all that it refers to.
    package func clear() { agenda = Agenda() }
}

/// A `World` for other simulations: its peers run a `PeerProgram`, which makes the blocks.
package final class SimulatedGroup {
    private let world: World
    private var callers: [Ticket: (ChangeAnswer) -> Void] = [:]

    package init(_ plan: Plan, program: any PeerProgram, on timeline: Timeline, isPrinted: Bool) {
        world = World(plan, isPrinted: isPrinted)
        world.program = program
        world.onChanged = { [unowned self] ticket, answer in callers.removeValue(forKey: ticket)?(answer) }
        if let region = plan.region { world.trace.label = region.name + " " }
        timeline.worlds.append(world)
    }

    /// Drops the callers that wait, and all that they refer to.
    package func end() { callers = [:] }

    package func note(_ host: Int, _ text: () -> String) { world.trace.add(world.time, host, text) }

    package var hosts: [Host] { world.hosts }
    package var leader: Int? { world.newestLeader }
    package var broken: (checker: String, facts: String)? { world.checkers.broken }
    package var report: Report { world.report }
    /// How long a group may take to commit a block after all faults were healed, in nanoseconds.
    package var recoveryTime: Int64 { world.recoveryBound.inNanoseconds }

    package func isWitness(_ host: Int) -> Bool { world.plan.isWitness(host) }

    package func now(on host: Int) -> Instant { world.hosts[host].clock.reading(at: world.time) }

    /// By how many nanoseconds the machine's time of day is wrong.
    package func clockError(of host: Int) -> Int64 { world.hosts[host].clock.wallError }

    /// In true nanoseconds.
    package func delay(until instant: Instant, on host: Int) -> Int64 {
        world.hosts[host].clock.time(of: instant) - world.time
    }

    package func isLinked(_ host: Int, to other: Int) -> Bool { world.network[other, host].established != nil }

    /// How long a message beside Raft's takes now; nil if it is lost.
    package func delay(from host: Int, to other: Int) -> Int64? {
        guard isLinked(host, to: other), isLinked(other, to: host), world.network[host, other].cuts == 0
        else { return nil }
        return world.delay(from: host, to: other)
    }

    package func entry(at index: LogIndex, on host: Int) -> Entry? {
        world.hosts[host].replica?.raft.entriesInMemory(from: index, through: index).first
            ?? world.hosts[host].disk.image.entry(at: index)
    }

    package func perform(on host: Int, _ work: (inout Replica, Instant) -> [Action]) {
        let now = now(on: host)
        guard let actions = world.hosts[host].replica?.inPlace({ work(&$0, now) }) else { return }
        world.perform(actions, host)
    }

    /// - Parameter done: must not call the group at once. It is not called if the process ends before.
    package func propose(_ change: Change, on host: Int, then done: ((ChangeAnswer) -> Void)? = nil) {
        // The answer may come before `hand` returns.
        callers[world.tickets + 1] = done
        world.hand(change, to: host, at: now(on: host))
    }

    /// The peer continues alone. `Replica.refusalOfSurvival` must be nil.
    package func survive(on host: Int, _ act: OperatorAct) {
        world.closeLinks(of: host)
        perform(on: host) { $0.survive(act, at: $1) }
    }

    /// What a switch reads of the region, without the state of its nodeos; nil unless a leader holds the lease.
    package var regionFacts: RegionFacts? { world.regionFacts }

    // MARK: - Faults

    package func begin() {
        for host in world.hosts.indices { start(host, after: world.random.milliseconds(0...300)) }
        world.agenda.add(.client, at: 0)
    }

    /// Begins all faults of a `World`, and its operators' acts.
    package func disturb() { world.disturb() }

    /// Ends them, and sets the clocks.
    package func calmDown() {
        world.calmDown()
        for host in world.hosts { host.clock.wallError = 0 }
    }

    package func setClockError(_ error: Int64, of host: Int) { world.hosts[host].clock.wallError = error }

    package func kill(_ host: Int) { world.crash(host, restartsAfter: nil, .cache) }

    /// Unlike after `kill`, what was not synced may be lost.
    package func cutPower(of host: Int) { world.crash(host, restartsAfter: nil) }

    /// As by SIGSTOP, until `resume`.
    package func stop(_ host: Int) { world.stop(host, for: .max / 2) }

    package func resume(_ host: Int) { world.resume(host) }

    package func start(_ host: Int, after delay: Int64) { world.agenda.add(.start(host: host), at: world.time + delay) }

    package func stallDisk(of host: Int, for length: Int64) {
        world.hosts[host].disk.stalledUntil = world.time + length
    }

    package func cutOff(_ host: Int, for length: Int64) {
        let others = world.hosts.indices.filter { $0 != host }
        world.cut(others.flatMap { [(host, $0), ($0, host)] }, "\(host + 1) alone", for: length)
    }

    /// The voters that have a nodeos, if the group can lose any one of them and all have the planned settings. Otherwise
    /// none.
    package var interchangeablePeers: [Int] {
        guard let leader, let replica = world.hosts[leader].replica else { return [] }
        let members = replica.raft.members
        let voters = members.voters.map { $0.value - 1 }
        let areWhole = voters.allSatisfy { host in
            guard let raft = world.hosts[host].replica?.raft, !world.hosts[host].isStopped else { return false }
            return raft.isVoter && raft.settings.leaseLength == world.plan.leaseLength
                && raft.hardState.grant <= world.plan.leaseLength * 2
                && voters.allSatisfy { $0 == host || isLinked(host, to: $0) && world.network[host, $0].cuts == 0 }
        }
        let withNodeos = voters.filter { !isWitness($0) }
        let hasSpare = voters.count > members.quorum && withNodeos.count > 1
        return areWhole && hasSpare && replica.state.maintenance.isEmpty ? withNodeos : []
    }
}
