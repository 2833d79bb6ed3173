// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import ReplicatedState
import Simulation
import Vocabulary

/// One of two or three regions: its machines, how they fail together, and what must hold of a region that was lost.
final class Region {
    let name: String
    let run: GuardedRun
    /// One way to the other region.
    let distance: Time
    private weak var story: TwoRegionRun?
    private(set) lazy var beacon = Beacon(of: self)

    /// Its peers and those of the other regions do not reach each other.
    var isCutOff = false
    /// It has been without a quorum for longer than the return gate. Since then it has neither had an answer of the other
    /// region, nor has an operator confirmed it.
    var mustAsk = false
    /// A switch was forced away from it, and it has not become standby yet.
    private(set) var isGivenUp = false
    /// Its epoch of activation when it was given up.
    private var givenUpEpoch: Epoch?
    /// Either of two branches may become the chain, so the audience judges neither.
    var isInDispute = false
    private(set) var blocks: [Block] = []

    init(_ run: GuardedRun, named name: String, distance: Time) {
        (self.run, self.name, self.distance) = (run, name, distance)
        run.region = self
        for machine in machines { machine.region = self }
    }

    func join(_ story: TwoRegionRun) { self.story = story }

    var others: [Region] { story?.regions.filter { $0 !== self } ?? [] }
    /// For the episodes of two regions.
    var other: Region { others[0] }

    var group: SimulatedGroup { run.group }
    var hosts: Range<Int> { group.hosts.indices }
    var machines: [Machine] { run.machines.compactMap(\.self) }
    var leader: Machine? { group.leader.flatMap { run.machines[$0] } }
    /// As its leader has it.
    var state: RegionState? { group.leader.flatMap { group.hosts[$0].replica?.state.region } }
    var reachedRegions: [Region] { isCutOff ? [] : others.filter { !$0.isCutOff } }
    private var chain: Chain { run.chain }

    func begin() {
        run.begin()
        beacon.begin()
        chain.repeatedly(every: milliseconds(100)) { [unowned self] in
            checkAbsence()
            finishSwitch()
        }
    }

    // MARK: - What an operator sees

    /// The API of its leader says `can_produce`.
    var canProduce: Bool { whyNotProducing == nil }

    var whyNotProducing: String? {
        guard let peer = leader?.peer, !peer.process.isStopped else { return "no peer with a nodeos leads" }
        return peer.nodeosGuard.visibleObstacle(peer.facts)?.rawValue
    }

    /// Nil if all peers are up and hear the other region, and all nodeos follow the chain.
    var whyNotHealthy: String? {
        guard !group.interchangeablePeers.isEmpty, group.regionFacts != nil else { return "the group is not whole" }
        for machine in machines {
            guard let peer = machine.peer else { return "peer \(machine.host + 1) is down" }
            let (nodeos, condition) = (machine.nodeos, peer.nodeosGuard.status.condition)
            let head = chain.network.head
            guard condition == .well, nodeos.head.descends(from: head.ancestor(at: head.number - 2)) else {
                return "\(nodeos.label) is \(condition) at \(nodeos.head), and the chain at \(head)"
            }
            guard peer.nodeosGuard.isHealthy(peer.facts) else { return "\(nodeos.label) is not healthy" }
            guard machine.replica.regionsHeard(at: peer.now) > 0 else { return "\(other.name) is not heard" }
        }
        return nil
    }

    /// Clients send their transactions to a region that calls itself active.
    var hasClients: Bool { state?.activity == .active }

    /// A client that has lost its answer asks any region that it can reach.
    var machinesForRepeats: [Machine?] { run.machines + reachedRegions.flatMap(\.run.machines) }

    // MARK: - Faults

    private var outerPorts: [Port] {
        machines.flatMap(\.nodeos.ports).filter { $0.far != nil && $0.far?.nodeos.machine?.region !== self }
    }

    func cut(_ links: [TwoRegionPlan.Link]) {
        if links.contains(.apis) { isCutOff = true }
        for port in outerPorts where links.contains(port.far?.nodeos.machine == nil ? .outside : .p2p) {
            port.close()
            port.cutUntil = .max
        }
    }

    /// Starts what is down, and restores all links.
    func heal() {
        start()
        isCutOff = false
    }

    func lose(by loss: TwoRegionPlan.Loss) {
        cut(TwoRegionPlan.Link.allCases)
        switch loss {
        case .partition: break
        case .freeze: hosts.forEach(group.stop)
        case .power: hosts.forEach(cutPower)
        case .quorum:
            let spared = chain.random.pick(Array(hosts))
            hosts.filter { $0 != spared }.forEach(cutPower)
        }
    }

    func cutPower(of host: Int) {
        group.cutPower(of: host)
        run.machines[host]?.nodeos.stop()
    }

    /// Starts whatever is down or frozen, and restores the links to the chain. The regions still do not hear each other.
    func start() {
        for port in outerPorts { port.cutUntil = 0 }
        for host in hosts {
            group.resume(host)
            group.start(host, after: chain.random.milliseconds(0...500))
            run.machines[host]?.nodeos.start(.afterKill)
        }
    }

    // MARK: - Absence

    func signs(on host: Int) {
        run.checkers.check(
            !mustAsk, "an absent region asks first",
            "peer \(host + 1) of \(name) signs, and has not heard \(other.name)")
    }

    /// Among other producers, a region may not be asked for a signature for minutes.
    private func checkAbsence() {
        guard mustAsk, let host = group.leader, !group.hosts[host].isStopped else { return }
        run.checkers.check(
            !canProduce, "an absent region asks first",
            "peer \(host + 1) of \(name) says that it can produce, and has not heard \(other.name)")
    }

    /// A peer has applied a change of this region's state.
    func appliedChange(on host: Int) {
        guard let replica = group.hosts[host].replica else { return }
        if replica.state.region.activity != .active { isGivenUp = false }
        if replica.isRegionUnconfirmed { run.timeline.after(0) { [self] in beacon.ask(from: host) } }
    }

    // MARK: - Orphaned blocks

    /// When the latest block that its nodeos have made was committed.
    var lastCommittedAt: Time? { blocks.last(where: \.isCommitted)?.committedAt }

    /// Call this before the block's signers are updated. Both regions can make the same empty block.
    func made(_ block: Block) {
        block.isOrphaned = isInDispute || isGivenUp && (block.isOrphaned || !block.signers.gate)
        blocks.append(block)
    }

    /// An operator forces a switch, and so accepts the loss of this region's blocks that none of these nodes has.
    func giveUp(activatedAt epoch: Epoch, reachable: [Nodeos]) {
        (isGivenUp, givenUpEpoch) = (true, epoch)
        for block in blocks where !reachable.contains(where: { $0.has(block) }) { block.isOrphaned = true }
    }

    /// The committed blocks that a forced switch has left out of the chain.
    var orphans: [Block] { blocks.filter { $0.isOrphaned && $0.isCommitted && !chain.network.head.descends(from: $0) } }

    /// Whether a peer may call the block another nodeos's. After a forced switch, each region can meet the other's.
    func isRival(_ id: BlockID) -> Bool {
        guard let block = chain.block(id), !blocks.contains(where: { $0 === block }) else { return false }
        return isGivenUp || block.isOrphaned
    }

    /// A peer has sent the block, or has told a client of it.
    func reveals(_ block: Block, _ how: ChainAudience.Sighting, host: Int) {
        // Among other producers, the chain decides about a block that has reached it.
        guard block.isOrphaned, !chain.network.has(block), let state = group.hosts[host].replica?.state.region else {
            return
        }
        if isInDispute, state.superseded == nil || !blocks.contains(where: { $0 === block }) { return }
        let knowsLoss =
            givenUpEpoch.map { state.superseded != nil || state.activatedEpoch > $0 }
            ?? (chain.isSole && state.activatedEpoch > other.givenUpEpoch ?? .largest)
        run.checkers.check(
            !knowsLoss, "no orphaned block is shown", "\(block) \(how.rawValue) by peer \(host + 1) of \(name)")
    }
}
