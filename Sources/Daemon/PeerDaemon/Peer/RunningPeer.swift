// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Guard
import Logging
import NIOCore
import Raft
import ReplicatedState
import Transport
import Vocabulary

/// The parts of one peer, and the order in which they hear of what happens. Each part owns its state, and knows only
/// `Group` and the parts listed before it. This type keeps no state of its own and decides nothing.
///
/// The order of the calls here and in the other files of this folder matters: a block must reach the followers and
/// nodeos before anything else is done, and a part may depend on what an earlier one has just changed.
final class RunningPeer {
    let node: Node
    let live: LiveSettings
    /// nil when no nodeos is configured, as is `bootstrap`.
    let attachment: NodeosAttachment?
    let head = CommittedHead()
    let leaders: LeaderHistory
    let transfers: Transfers
    let regions: RegionService
    let sync: ConfigurationSync
    let losses: LossKeeper
    let reports: PeerReports
    let survivors: SurvivorWatch
    let bootstrap: ActivationWaiters?
    let regionCalls: RegionCalls
    let handOvers: HandOvers
    let flags: FlagFollower
    let membership: Membership
    let transactions: TransactionService
    let slots: SlotCounter
    let problems: ProblemWatch
    let readiness: Readiness
    let messages: MessageService
    let repairs: RepairWatch
    let apiTraffic = APITraffic()
    private(set) lazy var api = makeAPI()

    /// Fails if another process on this machine uses the same nodeos.
    init(
        _ node: Node, start: StartingConfiguration, security: Security, nodeos: AttachmentSettings?,
        origin: FileProbe.Origin
    ) throws {
        live = LiveSettings(start.running, file: start.file, shared: start.shared, security: security)
        let configuration = live.configuration
        let halt = DebugHalt(origin.environment["PRODHA_HALT_AT"])
        let attachment = try nodeos.map { try NodeosAttachment($0, group: node, halt: halt) }
        let beacon = RegionBeacon(
            configuration, security: security.api.regions, fetchesHeads: attachment == nil, group: node)
        self.node = node
        self.attachment = attachment
        leaders = LeaderHistory(node)
        transfers = Transfers(node, attachment: attachment)
        regions = RegionService(node, attachment: attachment, transfers: transfers, beacon: beacon, live: live)
        sync = ConfigurationSync(node, live: live, beacon: beacon)
        losses = LossKeeper(node, beacon: beacon, attachment: attachment)
        reports = PeerReports(node, attachment: attachment, beacon: beacon, leaders: leaders)
        survivors = SurvivorWatch(node, attachment: attachment)
        if let attachment {
            bootstrap = ActivationWaiters(attachment, regions: regions)
        } else {
            bootstrap = nil
        }
        regionCalls = RegionCalls(node, regions: regions, bootstrap: bootstrap)
        handOvers = HandOvers(
            node, attachment: attachment, transfers: transfers, leaders: leaders)
        flags = FlagFollower(node, regions: regions, bootstrap: bootstrap, handOvers: handOvers)
        membership = Membership(
            node, live: live, sync: sync, attachment: attachment, transfers: transfers, bootstrap: bootstrap)
        transactions = TransactionService(node, attachment: attachment, queue: configuration.amqp, beacon: beacon)
        slots = SlotCounter(node, attachment: attachment, leaders: leaders)
        problems = ProblemWatch(node, attachment: attachment)
        readiness = Readiness(node, live: live, attachment: attachment, reports: reports, head: head, origin: origin)
        messages = MessageService(node)
        repairs = RepairWatch(node)
        attachment?.observer = self
        beacon.onGatePort = { [membership] in membership.note(gatePort: $0, of: $1) }
        slots.onTurn = { [messages] in messages.settled($0, isSoleProducer: attachment?.isAmongOthers != true) }
        readiness.onRound = { [weak self] in
            guard let self else { return }
            readiness.assess(snapshot().facts).assumeIsolated().whenSuccess { self.messages.judge($0, at: Clock.now()) }
        }
    }

    func start(links: PeerLinks) {
        node.connect(links: links, observer: self)
        sync.followLog()
        membership.followMembers()
        membership.followConfiguration()
        node.readClocks()
        regions.beacon.start()
        node.startTimer()
        let peer = NIOLoopBound(self, eventLoop: node.eventLoop)
        node.eventLoop.scheduleRepeatedTask(initialDelay: .milliseconds(200), delay: .seconds(1)) { _ in
            peer.value.runPeriodicTasks()
        }
        transactions.start()
        losses.advance()
        LogScan(group: node, attachment: attachment, slots: slots).start()
        flags.readFlag(live.configuration.isActive)
    }

    /// Stops this peer's part in the group. A leader hands over first, within the deadlines of a transfer.
    func shutDown() -> EventLoopFuture<Void> {
        head.waiters.resume(with: false, readyOrNot: true)
        return transfers.shutDown()
    }

    /// Applies the flag of a reloaded file, and warns of changes that need a restart.
    func reload(_ configuration: Configuration) {
        if node.replica.flags.record.lastRead == configuration.isActive {
            node.logger.notice("is_active_raft_cluster is \(configuration.isActive), as before")
        }
        flags.readFlag(configuration.isActive)
        // The others need not wait for the next second.
        runPeriodicTasks()
        let written: Configuration = configuration.effective(with: live.shared.settings)
        if live.running.reloaded(from: written) != written {
            node.logger.warning("other settings have changed too; they take effect at the next start")
        }
    }

    /// Reports to the other peers and checks the conditions that no event announces. Runs once a second.
    private func runPeriodicTasks() {
        node.readClocks()
        node.keep(own: attachment?.report.nodeos, isDiskNearlyFull: readiness.isDiskNearlyFull)
        reports.sendReport()
        reports.pollStatuses()
        node.links?.flush()
        flags.readFlag()
        flags.followEditedFlags()
        regions.announceConflict()
        regionCalls.finishSwitch()
        losses.advance()
        let now = Clock.now()
        problems.logExpiry(of: live.certificates, at: now)
        problems.warnOfDistantPeers(at: now)
        problems.logStandstill(at: now)
        problems.recordSilentRegions(at: now)
        sync.runPeriodicTasks()
        membership.runPeriodicTasks(now)
        survivors.runPeriodicTasks(now)
        problems.logLastingProblems(at: now)
        slots.runPeriodicTasks(now, lastContact: reports.lastContact)
        readiness.runPeriodicTasks(now)
        attachment?.reviewChecks(snapshot().facts)
        for failover in leaders.takeFailovers(at: now) { messages.add(failover) }
        messages.runPeriodicTasks(now)
        repairs.runPeriodicTasks()
        handOvers.watchPreferredSite(among: membership.peers, at: now)
        handOvers.logStay(at: now)
        problems.logHindrancesOfGuard(at: now)
        problems.logUnhealthyNodeos()
        transactions.follow()
    }

    /// See `Group.visibleObstacle`.
    func visibleObstacle(at now: Instant) -> CanProduceReason? { node.visibleObstacle(with: attachment, at: now) }
}
