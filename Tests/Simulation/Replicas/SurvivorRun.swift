// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import ReplicatedState
import Vocabulary

/// What happened in runs with a survivor.
public struct SurvivorReport: Sendable, CustomStringConvertible {
    public var runs = 0
    public var simulatedSeconds = 0.0
    public var counts: [String: Int] = [:]

    public init() {}

    public static func + (a: Self, b: Self) -> Self {
        var sum = a
        sum.runs += b.runs
        sum.simulatedSeconds += b.simulatedSeconds
        sum.counts.merge(b.counts, uniquingKeysWith: +)
        return sum
    }

    /// What a hundred runs must have shown.
    public func shortfalls() -> [String] {
        [
            "terms renewed", "survivors that lagged", "returns from a freeze", "returns that heard a member",
            "returns that heard the chain", "returns that heard neither", "groups that outlived their survivor",
            "changes of members", "hand-overs during a return", "provisional blocks kept", "provisional blocks dropped",
            "restarts before the activation", "clients that waited through a survival", "transactions confirmed",
        ].filter { counts[$0, default: 0] == 0 }
    }

    public var description: String {
        counts.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)" }.joined(separator: ", ")
    }
}

/// After bad times, a group loses its quorum for good, and one peer goes on alone. The others return, must not produce
/// beside it, and rejoin.
///
/// A survivor rewrites the log, so `Checkers` holds only until then. This type has the promises for the time after it.
final class SurvivorRun {
    /// What the returning members can hear of the survivor.
    private enum Hearing: String, CaseIterable {
        case member = "a member"
        case chain = "the chain"
        case neither
    }

    private struct Attempt {
        var host: Int
        var other: Int
        var life: Int
        var began: Instant
        var ends: TrueTime
    }

    private static let tick: Int64 = 50_000_000
    private static let mostClients = 4
    private static let askingInterval: Int64 = 2_000_000_000
    private static let listeningTime: Int64 = 3_000_000_000

    private let world: World
    private var report = SurvivorReport()
    private var broken: (checker: String, facts: String)?
    private var hasFaults = true
    private var survivor: Int?
    private var group: GroupID?
    private var hearsChain = false
    /// The returning peers that are to lead once before the chain is heard.
    private var untried: Set<PeerID> = []
    /// The old group can hear nothing of the survivor, so nothing is promised of it.
    private var isDeaf = false
    private var attempts: [Attempt] = []
    private var listeningSince: [Int: TrueTime] = [:]
    private var nextTick: TrueTime = 0
    private var audience = SurvivorAudience()
    /// They come to the peer that will survive, from the moment at which it is chosen until its chain has gone on.
    private var clients: WaitingClients?
    /// The last block that the survivor has sent.
    private var lastSent: BlockID?
    /// The survivor's nodeos has the outside node's blocks. Otherwise there is no nodeos.
    private var isLinkedToChain = false
    private var holdsActivation = false
    /// No new block is made, so the stranded leader's last one can be the last that the others publish.
    private var holdsProduction = false
    /// The partition around a stranded leader.
    private var stranding: Int?

    init(seed: UInt64, isPrinted: Bool) {
        var plan = Plan(seed: seed)
        (plan.spares, plan.checksReturn) = (0, true)
        world = World(plan, isPrinted: isPrinted)
        world.onPublished = { [unowned self] host, bytes in
            clients?.published(bytes, by: host)
            if survivor == nil || survivor == host { audience.receive(bytes) }
            if survivor == host { lastSent = try? BlockHeader(parsingPrefixOf: bytes).id }
        }
        world.onRestored = { [unowned self] host, _ in clients?.restored(host) }
        world.onSubmitted = { [unowned self] _, bytes in if clients != nil { audience.noteMade(bytes) } }
        world.transactions = { [unowned self] host, parent in
            clients?.takePool(of: host) { audience.block(with: $0, upTo: parent) != nil } ?? []
        }
    }

    func run() -> (SurvivorReport, Violation?) {
        try? play()
        (report.runs, report.simulatedSeconds) = (1, Double(world.time) / 1e9)
        return (
            report,
            broken.map { Violation(seed: world.plan.seed, checker: $0.checker, facts: $0.facts, isOfSurvivor: true) }
        )
    }

    private struct Ended: Error {}

    private func play() throws {
        world.begin()
        try pass(world.random.milliseconds(2000...10000))
        hasFaults = false
        world.calmDown()
        try require("all peers vote and have a block") {
            self.world.hosts.allSatisfy { $0.replica?.raft.isVoter == true && $0.replica?.state.head != nil }
                && self.producer != nil
        }
        if world.random.chance(2, in: 3) { try changeMembers() }
        let anyPeer = world.random.pick(world.hosts.indices.filter { !world.plan.isWitness($0) })
        let survivor = try world.random.chance(1, in: 2) ? strandLeader() ?? anyPeer : anyPeer
        clients = clients ?? WaitingClients(at: survivor, in: world)
        let lost = try loseQuorum(around: survivor)
        try survive(survivor)
        if let stranding { world.heal(stranding) }
        try letReturn(lost, to: survivor)
        try rejoin(survivor)
    }

    // MARK: - The plot

    /// From the first change on, pre-votes tell what is committed. So a peer that returns can apply blocks before it has a
    /// leader.
    private func changeMembers() throws {
        let peer = world.random.pick(Array(world.hosts.indices))
        let request = MemberRequest.place(PeerID(peer + 1), site: "oslo", isWitness: world.plan.isWitness(peer))
        let act = OperatorAct(operation: "set", who: "simulator", from: "here", reason: "", at: world.timeOfDay)
        var nextAttempt = world.time
        try require("all peers know the change of members") {
            if let host = self.producer, self.world.hosts[host].replica?.state.members == nil,
                self.world.time >= nextAttempt
            {
                self.world.hand(.member(request, act), to: host, at: self.now(host))
                nextAttempt = self.world.time + Self.tick
            }
            return self.world.hosts.allSatisfy { $0.replica?.state.members != nil }
        }
        count("changes of members")
        // Some blocks follow.
        try pass(world.random.milliseconds(500...1500))
    }

    /// Cuts the leader off with an uncommitted block, which the others may or may not get, and lets them go on for a
    /// while. They are lost before it hears them again.
    private func strandLeader() throws -> Int? {
        try require("a peer produces") { self.producer != nil }
        guard let leader = producer else { return nil }
        let others = world.hosts.indices.filter { $0 != leader }
        let cutWays = world.random.chance(1, in: 2) ? ways(leader, others) : others.map { (from: $0, to: leader) }
        let length = world.random.pick([0, world.longestElection.inNanoseconds * 2, world.recoveryBound.inNanoseconds])
        holdsProduction = world.random.chance(1, in: 2)
        stranding = world.partitions.count
        world.cut(cutWays, "the leader is stranded", for: 3600_000_000_000)
        clients = WaitingClients(at: leader, in: world)
        clients?.add()
        world.proposeChain(of: world.random.pick([1, 1, 1, 2]), at: leader)
        try pass(length + Self.tick)
        return leader
    }

    private func loseQuorum(around survivor: Int) throws -> [Int] {
        let others = world.hosts.indices.filter { $0 != survivor }.shuffled(using: &world.random)
        if world.random.chance(1, in: 2) {
            let length = world.random.milliseconds(100...1500)
            world.cut(ways(survivor, others), "the survivor lags", for: length + Self.tick)
            try pass(length)
        }
        let quorum = world.hosts[survivor].replica?.raft.members.quorum ?? world.plan.quorum
        let lost = Array(others.dropFirst(Int.random(in: 0...quorum - 2, using: &world.random)))
        let isFrozen = world.random.chance(1, in: 3)
        if isFrozen { count("returns from a freeze") }
        let hearsEndsOfLinks = world.random.chance(1, in: 3)
        let isOneByOne = world.random.chance(2, in: 3)
        for host in lost {
            if isFrozen {
                world.stop(host, for: 3600_000_000_000, isFrozen: world.random.chance(1, in: 2))
                endLinks(ofFrozen: host, onBothSides: hearsEndsOfLinks)
            } else {
                world.crash(host, restartsAfter: nil)
            }
            world.hosts[host].isInService = false
            // Then their disks differ in which blocks they know to be committed.
            if isOneByOne { try pass(world.random.milliseconds(200...1000)) }
        }
        // No operator is faster than the longest absence that a peer could overlook.
        try pass((world.longestElection * 4 + world.longestLease * 2 + .seconds(3)).inNanoseconds)
        // A peer that has restarted meanwhile counts from its first timer.
        try require("the survivor knows that the quorum is gone") {
            self.world.hosts[survivor].replica?.refusalOfSurvival(at: self.now(survivor)) != .hasQuorum
        }
        return lost
    }

    /// - Parameter onBothSides: false if the frozen machine is also cut off, and so keeps its dead links with their messages.
    private func endLinks(ofFrozen host: Int, onBothSides: Bool) {
        for other in world.hosts.indices where other != host {
            world.noticeEnd(ofLinkTo: host, at: other, within: 0...500)
            if onBothSides { world.noticeEnd(ofLinkTo: other, at: host, within: 0...500) }
        }
    }

    private func survive(_ host: Int) throws {
        guard let before = world.hosts[host].replica else { return try fail("the simulator itself", "no survivor") }
        if before.state.head?.block != world.checkers.lastBlock { count("survivors that lagged") }
        let tail = before.raft.entriesInMemory(from: before.state.index + 1, through: before.raft.lastIndex)
        let last = tail.compactMap(\.blockID).last
        if clients?.count ?? 0 > 0 { count("clients that waited through a survival") }
        // Without nodeos, nothing is promised of blocks that never reached the survivor.
        let hasChainEnd = audience.head.map { end in tail.contains { $0.blockID == end.block.id } } ?? false
        isLinkedToChain = world.random.chance(hasChainEnd ? 1 : 2, in: 3)
        if isLinkedToChain || hasChainEnd { audience.forbidRivals() }
        world.closeLinks(of: host)
        let act = OperatorAct(operation: "survive", who: "simulator", from: "here", reason: "", at: world.timeOfDay)
        (survivor, holdsActivation) = (host, true)
        world.perform(world.hosts[host].replica?.survive(act, at: now(host)) ?? [], host)
        group = world.hosts[host].replica?.state.groupID
        if group == before.state.groupID { try fail("a survivor continues", "peer \(host + 1) refuses") }
        try require("the survivor leads") { self.world.hosts[host].replica?.isCurrent(at: self.now(host)) == true }
        if world.random.chance(1, in: 2) {
            count("restarts before the activation")
            world.crash(host, restartsAfter: world.random.milliseconds(0...500))
        }
        (holdsActivation, holdsProduction) = (false, false)
        try require("the survivor produces") { self.producer == host }
        let base = world.hosts[host].replica?.state.head?.block.number ?? 0
        try require("the chain continues") { self.world.hosts[host].replica?.state.head?.block.number ?? 0 > base }
        guard let confirmed = clients?.confirmed, let lastSent else {
            return try fail("the simulator itself", "the survivor has no clients, or has sent no block")
        }
        clients = nil
        report.counts["transactions confirmed", default: 0] += confirmed.count
        if let (checker, facts) = audience.violation(confirmed: confirmed, end: lastSent) { try fail(checker, facts) }
        if let last { count("provisional blocks \(audience.has(last) ? "kept" : "dropped")") }
        if world.random.chance(1, in: 2) {
            world.crash(host, restartsAfter: world.random.milliseconds(0...500))
            try require("the survivor produces after a restart") { self.producer == host }
        }
        try pass(world.random.milliseconds(100...1000))
    }

    private func letReturn(_ lost: [Int], to survivor: Int) throws {
        let hearing = world.random.pick(Hearing.allCases)
        count("returns that heard \(hearing.rawValue)")
        (hearsChain, isDeaf) = (hearing == .chain, hearing == .neither)
        if world.random.chance(3, in: 4) { untried = Set(lost.map { PeerID($0 + 1) }) }
        let length = world.recoveryBound.inNanoseconds / 2
        if hearing != .member {
            let rest = world.hosts.indices.filter { !lost.contains($0) }
            world.cut(rest.flatMap { ways($0, lost) }, "those who return are cut off", for: length)
        }
        for host in lost {
            world.hosts[host].isInService = true
            if world.hosts[host].isStopped {
                world.agenda.add(
                    .resume(host: host, token: world.hosts[host].stopToken),
                    at: world.time + world.random.milliseconds(0...300))
            } else {
                world.agenda.add(.start(host: host), at: world.time + world.random.milliseconds(0...2000))
            }
        }
        try pass(length)
        try require("every old member learns of the survivor") {
            // One that never stored its group's id joins like an empty one.
            self.world.hosts.allSatisfy { $0.supersededBy != nil || $0.replica?.state.groupID == self.group }
        }
        isDeaf = false
        // What they have learnt outlasts a restart, also while the survivor cannot be heard.
        world.cut(ways(survivor, world.hosts.indices.filter { $0 != survivor }), "the survivor alone", for: length)
        hearsChain = false
        for host in lost { world.crash(host, restartsAfter: world.random.milliseconds(0...300)) }
        try pass(length)
    }

    private func rejoin(_ survivor: Int) throws {
        for host in world.hosts.indices.shuffled(using: &world.random) where world.hosts[host].supersededBy != nil {
            world.crash(host, restartsAfter: world.random.milliseconds(0...500))
            world.hosts[host].disk.replace(seed: world.random.next())
            (world.hosts[host].supersededBy, world.hosts[host].mustJoin) = (nil, true)
            try pass(world.random.milliseconds(0...700))
        }
        try require("all peers have their vote again") {
            self.world.hosts.allSatisfy {
                $0.replica?.raft.members.learners == [] && $0.replica?.state.groupID == self.group
            }
        }
        guard let head = world.hosts[survivor].replica?.state.head?.block else { return }
        world.crash(survivor, restartsAfter: nil)
        world.hosts[survivor].isInService = false
        try require("the group outlives its survivor") { self.producer != nil }
        if let producer, world.hosts[producer].replica?.state.head?.block.number ?? 0 < head.number {
            try fail("nothing is lost", "peer \(producer + 1) lacks block \(head.number)")
        }
        count("groups that outlived their survivor")
    }

    // MARK: - Time, and the promises

    private func now(_ host: Int) -> Instant { world.hosts[host].clock.reading(at: world.time) }
    private func count(_ what: String) { report.counts[what, default: 0] += 1 }
    private func ways(_ host: Int, _ others: [Int]) -> [(from: Int, to: Int)] {
        others.flatMap { [(host, $0), ($0, host)] }
    }

    private var producers: [Int] { world.leading.filter { world.hosts[$0].replica?.canProduce(at: now($0)) == true } }
    private var producer: Int? { producers.first { group == nil || world.hosts[$0].replica?.state.groupID == group } }

    private func fail(_ checker: String, _ facts: String) throws {
        broken = (checker, "at \(world.time) ns: \(facts)")
        throw Ended()
    }

    private func pass(_ length: Int64) throws {
        let end = world.time + length
        while world.time < end { try step() }
    }

    private func require(_ what: String, _ holds: () -> Bool) throws {
        let end = world.time + 3 * world.recoveryBound.inNanoseconds
        while !holds() {
            if world.time > end { try fail("recovery", "never came: \(what)") }
            try step()
        }
    }

    private func step() throws {
        if let earliest = world.agenda.earliest, earliest < nextTick, let (time, happening) = world.agenda.next() {
            world.time = max(world.time, time)
            switch happening {
            case .client, .fault, .act, .phase: if hasFaults { world.happen(happening) }
            default: world.happen(happening)
            }
        } else {
            world.time = nextTick
            nextTick += Self.tick
            actAsDaemons()
        }
        guard survivor != nil else {
            world.check()
            if let (checker, facts) = world.checkers.broken { try fail(checker, facts) }
            return
        }
        let (new, old) = (producers.filter { world.hosts[$0].replica?.state.groupID == group }, producers)
        if new.count > 1 { try fail("one producer", "peers \(new.map { $0 + 1 }) may produce") }
        if !isDeaf, let host = old.first(where: { !new.contains($0) }) {
            try fail("no old member produces beside a survivor", "peer \(host + 1) may produce")
        }
    }

    // MARK: - What the daemon and the operator do

    private func actAsDaemons() {
        let running = world.hosts.indices.filter { world.hosts[$0].replica != nil && !world.hosts[$0].isStopped }
        if let clients {
            clients.count < Self.mostClients && world.random.chance(1, in: 4) ? clients.add() : clients.tick()
        }
        for host in running { beginAttempts(of: host) }
        let ended = attempts.filter { $0.ends <= world.time }
        attempts.removeAll { $0.ends <= world.time }
        for attempt in ended where running.contains(attempt.host) { end(attempt) }
        listeningSince = listeningSince.filter { world.leading.contains($0.key) }
        for host in world.leading where running.contains(host) {
            guard let replica = world.hosts[host].replica else { continue }
            listen(host, replica)
            if replica.voterAwaitsNextTerm && world.random.chance(1, in: 10)
                || hasFaults && world.random.chance(1, in: 60)
            {
                world.operate(host, .renewTerm)
                if world.hosts[host].replica?.raft.term != replica.raft.term { count("terms renewed") }
            } else if !hasFaults, group == nil || replica.state.groupID == group,
                replica.state.region.activity != .active || replica.state.region.isPaused
            {
                if !holdsActivation { activate(host, replica) }
            } else if !hasFaults, !holdsProduction, replica.canProduce(at: now(host)), world.random.chance(1, in: 5) {
                replica.state.head == nil ? world.proposeBlock(at: host) : world.proposeChain(of: 1, at: host)
            }
        }
    }

    /// As `ActivationWaiters` does. Where it finds no base, the operator sets the chain's head.
    private func activate(_ host: Int, _ replica: Replica) {
        let region = replica.state.region
        guard isLinkedToChain, region.activity != .active, let end = audience.head else {
            return world.changeRegion(host, toActive: true)
        }
        // The slots of these runs are not tied to the time of day.
        let wallClock = BlockTimestamp(slot: world.slot).unixMilliseconds
        var change = RegionChange(
            expects: region.epoch, epoch: region.epoch.next, activity: .active, isPaused: false, base: end.bytes)
        let base = BaseCandidate(end.block.id, isFromOutside: true)
        switch replica.verdict(on: base, for: .byHand, chain: nil, wallClock: wallClock) {
        case .accepted: break
        case .provisional(let head): change.base = head.bytes
        case .notYet: return
        case .refused: change.activity = .standby
        }
        world.hand(.region(change), to: host, at: now(host))
    }

    private func beginAttempts(of host: Int) {
        guard let replica = world.hosts[host].replica else { return }
        for other in world.hosts.indices where other != host && world.network[other, host].established == nil {
            let isDue = world.time % Self.askingInterval == 0 || replica.returnCheck.unasked.contains(PeerID(other + 1))
            guard isDue, !attempts.contains(where: { $0.host == host && $0.other == other }) else { continue }
            let ends = world.time + world.random.milliseconds(0...600)
            attempts.append(
                Attempt(host: host, other: other, life: world.hosts[host].life, began: now(host), ends: ends))
        }
    }

    private func end(_ attempt: Attempt) {
        let (host, other) = (attempt.host, attempt.other)
        guard world.hosts[host].life == attempt.life, world.hosts[host].replica != nil else { return }
        let answers = !world.hosts[other].isStopped && !world.network.isCut(host, other)
        guard answers, case .superseded(let group, _)? = world.refusal(of: host, at: other) else {
            world.hosts[host].replica?.returnCheck.failedToReach(PeerID(other + 1), attemptBegan: attempt.began)
            return
        }
        guard world.hosts[host].replica?.supersede(by: group) == true else { return }
        world.trace.add(world.time, host) { "learns of the survivor from \(other + 1)" }
        world.hosts[host].supersededBy = group
        world.closeLinks(of: host)
    }

    private func listen(_ host: Int, _ replica: Replica) {
        guard replica.listensToChain(at: now(host)) else {
            listeningSince[host] = nil
            return
        }
        let since = listeningSince[host] ?? world.time
        listeningSince[host] = since
        if hearsChain, replica.state.groupID != group {
            guard replica.raft.transfer == nil else { return }
            // A nodeos that fetches blocks may answer late, and its peer then hands over.
            untried.remove(PeerID(host + 1))
            if let successor = replica.bestSuccessor(among: untried, at: now(host)) {
                untried.remove(successor)
                count("hand-overs during a return")
                return world.operate(host, .transfer(to: successor))
            }
            let region = replica.state.region
            let change = RegionChange(
                expects: region.epoch, epoch: region.epoch.next, activity: .standby, isPaused: false)
            world.hand(.region(change), to: host, at: now(host))
        } else if hasFaults || world.time - since >= Self.listeningTime {
            // In bad times, the bound for a recovery has no room for this wait.
            world.hosts[host].replica?.returnCheck.listened()
        }
    }
}
