// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import Guard
import Operations
import Raft
import RegionRules
import ReplicatedState
import Simulation
import SwitchEngine
import Vocabulary

/// Acts out a `StartCell`: brings a region into the state from which that way begins, makes the evidence, gives the command, and
/// watches whether the region commits a block.
final class StartRun {
    /// Longer than the return gate, and than a peer waits before it may continue alone.
    private static let absence = milliseconds(12_000)
    /// Longer than a return check, or a search for the base and a round of three producers.
    private static let watchTime = milliseconds(30_000)
    private static let switchID = "switch-1"

    let cell: StartCell
    let run: TwoRegionRun
    /// Paused until it is to make the producer's blocks.
    let plain: Nodeos
    /// The region that is to begin.
    let region: Region
    /// The operator gives `--old-producer-stopped`.
    var saysStopped = false
    /// The operator gives `--key-stolen`, or `--accept-loss`.
    var saysStolen = false
    var acceptsLoss = false
    /// The network's end of its link to the region's only relay, if there is one.
    private var uplink: Port?
    private(set) var refusal: String?
    private var lostNodeos: Nodeos?
    private var survivor = 0
    private(set) var hasSurvived = false

    /// - Parameter startsActive: whether east's files say so.
    init(_ cell: StartCell, startsActive: Bool = true, isPrinted: Bool = false) {
        var plan = TwoRegionPlan(seed: 1, mayHaveRivalry: false)
        let others = ChainPlan.names(ofOthers: cell.standing == .several ? 2 : 0)
        (plan.story, plan.areNodeosLinked, plan.distance) = ([], false, milliseconds(5))
        (plan.chain.otherProducers, plan.chain.schedules) = (
            others, [(Turn(number: 0), [ChainPlan.ownProducer] + others)]
        )
        (plan.chain.software, plan.chain.hasSavanna, plan.chain.finalizerDelay) = (.spring, false, nil)
        (plan.chain.hasBlockLog, plan.chain.producesOnStaleHead) = (true, true)
        if cell.evidence.changes { plan.chain.blocksDiffer = true }
        plan.chain.namesSoleProducer = cell.standing == .soleWithDefaultFile
        for index in plan.regions.indices {
            plan.regions[index].producers = cell.standing == .sole ? .sole : .several
            plan.regions[index].witnesses = cell.machines == .threeNodeos ? 0 : 1
        }
        plan.regions[0].region?.startsActive = startsActive
        self.cell = cell
        run = TwoRegionRun(plan, isPrinted: isPrinted)
        plain = run.chain.addOwnNodeos("plain nodeos")
        let isWest = [.activate, .takeOver, .files, .namedBase, .plannedSwitch, .forcedActivation, .forcedSwitch]
            .contains(cell.way)
        region = isWest && startsActive ? run.active.other : run.active
        for region in [region, region.other] { region.run.keepsRegionStandby = true }
        if cell.evidence == .oldBlocksArrive {
            let relay = Nodeos("relay", producer: nil, in: chain)
            uplink = Port.link(chain.network, relay, delay: plan.distance)
            for machine in region.machines { Port.link(machine.nodeos, relay, delay: plan.distance) }
            cutLinks(until: .max)
        }
        run.begin()
        plain.production.isPaused = true
        plain.startBlock()
    }

    deinit { run.end() }

    private var chain: Chain { run.chain }
    private var hasBlock: Bool { region.lastCommittedAt ?? 0 > commandAt }
    private var commandAt = Time.max
    private var isForce: Bool { [.forcedActivation, .forcedSwitch].contains(cell.way) }

    /// Whether the region has committed a block since then whose slot or height another signer has published.
    func hasSignedTwice(since time: Time) -> Bool {
        region.blocks.contains { $0.isCommitted && $0.committedAt ?? 0 > time && chain.hasPublishedRival(of: $0) }
    }

    /// Those between the region's nodeos and the network.
    func cutLinks(until end: Time) {
        for (nodeos, port) in chain.own where region.machines.contains(where: { $0.nodeos === nodeos }) {
            port.close()
            port.cutUntil = end
        }
    }

    @discardableResult
    func advance(for time: Time, until isDone: () -> Bool = { false }) -> Bool {
        let end = run.now + time
        while run.now < end, !isDone() {
            let next = run.now + milliseconds(100)
            run.timeline.after(milliseconds(100)) {}
            while run.timeline.step(until: next) {}
        }
        return isDone()
    }

    /// Until two seconds after the next own turn, or for as long on a sole producer's chain.
    func passTurn() {
        advance(for: chain.isSole ? milliseconds(4000) : run.nextOwnTurn.end + milliseconds(2000) - run.now)
    }

    func prepare() {
        advance(for: Self.watchTime) { run.active.lastCommittedAt != nil && region.whyNotHealthy == nil }
        advance(for: chain.isSole ? 0 : Turn.length + milliseconds(1000))
        if cell.machines == .oneNodeosLeft {
            lostNodeos = (region.leader ?? region.machines[0]).nodeos
            lostNodeos?.stop()
            advance(for: milliseconds(3000))
        }
        if cell.evidence == .oldBlocksArrive, isForce {
            letRelayFallBehind()
            stopProduction()
            advance(for: milliseconds(3000))
            return
        }
        stopProduction()
        advance(for: Self.absence)
        if cell.way == .confirm { startPeers() }
        makeEvidence()
        passTurn()
    }

    /// Gives the command, and returns when the region has a block, or would have had one.
    func act() -> StartCell.Outcome {
        commandAt = run.now
        giveCommandAmidChanges()
        advance(for: Self.watchTime) { hasBlock }
        guard hasBlock else { return refusal == nil ? .waits : .refused }
        guard cell.evidence.changes else { return .starts }
        if cell.evidence == .signerAppears {
            plain.resume()
            for _ in 0..<3 { passTurn() }
        }
        let since = cell.evidence == .signerAppears ? run.now : commandAt
        passTurn()
        let keepsItsBranch = cell.evidence == .signerAppears && chain.isSole
        if !keepsItsBranch, hasSignedTwice(since: since) { return .signsTwice }
        return region.lastCommittedAt ?? 0 > since ? .starts : .yields
    }

    private func giveCommandAmidChanges() {
        let isGivenFirst = cell.evidence != .linkFailsDuringStart || [.files, .groupReturn].contains(cell.way)
        let hasSignerStopped = cell.evidence == .dataIsFromBackup || cell.evidence == .oldBlocksArrive && chain.isSole
        let give = { [self] in
            if hasSignerStopped { plain.production.isPaused = true }
            if cell.way == .takeOver, cell.evidence.changes, cell.evidence != .signerAppears { plain.stop() }
            if cell.evidence == .dataIsFromBackup { cutLinks(until: run.now + milliseconds(15_000)) }
            giveCommand()
        }
        if isGivenFirst { give() }
        guard cell.evidence == .linkFailsDuringStart else { return }
        advance(for: chain.isSole ? milliseconds(3000) : run.nextOwnTurn.start - run.now)
        cutLinks(until: run.now + milliseconds(8000))
        advance(for: milliseconds(4000))
        if !isGivenFirst { give() }
    }

    // MARK: - Before the command

    private func stopProduction() {
        let east = run.active
        switch cell.way {
        case .activate, .takeOver, .files, .namedBase, .forcedActivation, .ownBranch:
            send(.state(.deactivate, RegionRequest()), to: east)
        // The switch would stop east before the blocks from elsewhere begin.
        case .plannedSwitch: send(.state(.pause, RegionRequest()), to: east)
        case .forcedSwitch: east.lose(by: .power)
        case .rollback:
            // Without contact, the peers do not finish the switch themselves.
            let record = SwitchRecord(
                id: Self.switchID, kind: .planned, from: east.name, to: east.other.name,
                fromExpects: east.state?.epoch ?? .unset,
                toExpects: east.other.state?.epoch ?? .unset)
            east.isCutOff = true
            send(.beginSwitch(record), to: east)
            send(.state(.deactivate, RegionRequest(switch: Self.switchID)), to: east)
        case .confirm, .groupReturn:
            east.isCutOff = cell.way == .confirm
            east.hosts.forEach(east.group.kill)
        case .survive:
            survivor = east.machines.first { $0.nodeos.isRunning && $0 !== east.leader }?.host ?? east.leader?.host ?? 0
            east.hosts.filter { $0 != survivor }.forEach(east.cutPower)
        }
        refusal = nil
    }

    private func startPeers() { for host in region.hosts { region.group.start(host, after: 0) } }

    private func letRelayFallBehind() {
        uplink?.delay = milliseconds(10_000)
        advance(for: milliseconds(12_000))
    }

    private func makeEvidence() {
        switch cell.evidence {
        case .quiet, .signerAppears: break
        case .blocksArrive, .linkFailsDuringStart: plain.resume()
        case .nodeosGetsNothing, .dataIsFromBackup:
            cutLinks(until: .max)
            plain.resume()
        case .oldBlocksArrive:
            plain.resume()
            letRelayFallBehind()
        case .higherBlockAnnounced:
            let head = AnnouncedHead(height: chain.network.head.number + 1000, by: "a listed node")
            chain.repeatedly(every: milliseconds(200)) { [unowned region] in
                for machine in region.machines { machine.peer?.handle(.p2p(.announced(head))) }
            }
        case .laterEpoch:
            let epoch = Epoch.unset.forced(at: run.now.unixMilliseconds)
            let report = RegionReport(
                name: region.other.name, epoch: epoch, activity: .active, activatedEpoch: epoch, isCurrent: true)
            chain.repeatedly(every: milliseconds(200)) { [unowned region] in
                for host in region.hosts where region.group.isRunning(host) {
                    region.group.perform(on: host) { $0.hear(report, from: PeerID(1), at: $1) }
                }
            }
        }
    }

    // MARK: - The command

    func giveCommand() {
        var request = RegionRequest()
        if saysStopped { request.producerStopped = true }
        if saysStolen { request.keyStolen = true }
        if acceptsLoss { request.acceptLoss = true }
        switch cell.way {
        case .activate: send(.state(.activate, request), to: region)
        case .takeOver:
            request.producerEnded = true
            send(.state(.activate, request), to: region, timeout: Self.watchTime)
            if refusal == ErrorKind.busy.name { refusal = nil }
        case .files: chain.repeatedly(every: milliseconds(1000)) { [unowned self] in followFiles() }
        case .namedBase:
            // Only a peer with a nodeos can check that block, and the API does not choose one.
            if let leader = region.leader, let other = region.machines.first(where: \.nodeos.isRunning),
                leader.nodeos === lostNodeos
            {
                region.group.perform(on: leader.host) { $0.step(.transfer(to: PeerID(other.host + 1)), at: $1) }
                advance(for: milliseconds(1500))
            }
            request.base = Hex.encode(
                (region.leader?.peer?.nodeosGuard.status.head.flatMap(chain.block) ?? chain.first).bytes)
            send(.state(.activate, request), to: region)
        case .plannedSwitch: switchOver(FailoverRequest(.planned, region: region.name, acceptsFaults: true))
        case .forcedActivation:
            request.force = true
            send(.state(.activate, request), to: region)
        case .forcedSwitch:
            var force = FailoverRequest.force(region)
            force.hasSeenStop = saysStopped
            switchOver(force)
            // The check only shows the peers' answer, so a caller that skips it gets no further.
            guard refusal == ErrorKind.blocksArrive.name else { return }
            request.force = true
            send(.state(.activate, request), to: region)
        case .rollback: send(.state(.activate, RegionRequest(switch: Self.switchID)), to: region)
        case .ownBranch:
            let known = region.group.leader.flatMap {
                region.group.hosts[$0].replica?.regions.heard.values.first?.report.epoch
            }
            (request.force, request.ownBranch, request.epoch) = (
                true, true, known?.forced(at: run.now.unixMilliseconds)
            )
            send(.state(.activate, request), to: region)
        case .confirm: send(.state(.confirm, request), to: region)
        case .survive: survive(thenActivatingWith: request)
        case .groupReturn: startPeers()
        }
    }

    /// Repeats a call as `OperationRunner` does.
    func send(_ call: RegionCall, to region: Region, timeout: Time = milliseconds(12_000)) {
        let (operation, end) = (run.newOperation(), run.now + timeout)
        repeat {
            var reply: RegionReply?
            region.receive(call, operation: operation) { reply = $0 }
            advance(for: region.group.leader == nil ? milliseconds(100) : milliseconds(9000)) { reply != nil }
            switch reply {
            case .done, .unchanged:
                refusal = nil
                return
            case .refused(let error, _):
                refusal = error
                guard [ErrorKind.busy.name, ErrorKind.notLeader.name, "term_not_applied"].contains(error) else {
                    return
                }
            case .unknown, nil: break
            }
            advance(for: milliseconds(200))
        } while run.now < end
    }

    /// As `FlagFollower`, after a quorum's edit.
    private func followFiles() {
        guard let peer = region.leader?.peer, let state = region.state, state.activity != .active,
            region.rules(on: peer.host)?.objectionToActivation == nil
        else { return }
        let epoch = peer.machine.replica.regions.epochOfActivation(state)
        let change = RegionChange(expects: state.epoch, epoch: epoch, activity: .active, isPaused: false)
        peer.activate(change, word: .none, isByFiles: true) { _ in }
    }

    private func switchOver(_ request: FailoverRequest) {
        var command: SwitchCommand?
        run.check(request, in: region) { [self] preflight in
            refusal = preflight.refusals.first?.check.name
            guard preflight.passes else { return }
            let known = [preflight.from, preflight.to].compactMap(\.self).highestEpoch
            command = SwitchCommand(
                preflight.record(id: Self.switchID), to: region, known: known, waitsForTurn: true, lives: .max)
            command?.hasSeenStop = request.hasSeenStop
        }
        run.script.proceed()
        advance(for: milliseconds(3 * SwitchLimits.phaseMS)) { refusal != nil || hasBlock || command?.ending != nil }
        switch command?.ending {
        case .done, nil: break
        case let ending?: refusal = "\(ending)"
        }
    }

    /// As `SurvivorAPI`, and then the command.
    private func survive(thenActivatingWith activation: RegionRequest) {
        var request = OwnPeerRequest(id: survivor + 1)
        (request.producerStopped, request.acceptLoss) = (activation.producerStopped, activation.acceptLoss)
        do { try region.rules(on: survivor)?.checkSurvival(request) } catch {
            refusal = "\(error)"
            return
        }
        let act = OperatorAct(
            operation: "survive", who: "simulator", from: "here", reason: "", at: run.now.unixMilliseconds)
        region.group.survive(on: survivor, act)
        hasSurvived = true
        region.run.machines[survivor]?.peer?.handle(.group(.survived))
        advance(for: milliseconds(3000))
        send(.state(.activate, activation), to: region)
    }
}

extension StartCell {
    /// - Returns: nil if the outcome is the expected one.
    public func run(isPrinted: Bool) -> String? {
        let run = StartRun(self, isPrinted: isPrinted)
        run.prepare()
        let outcome = run.act()
        // That cannot be undone, and the signer of those blocks may be the rest of the group.
        if run.hasSurvived, evidence == .blocksArrive {
            return "the table of starts: a peer has continued alone while blocks arrive"
        }
        guard outcome != expected else { return nil }
        return "the table of starts: it has \(expected), but the outcome is \(outcome)"
            + (run.refusal.map { " (\($0))" } ?? "")
    }
}
