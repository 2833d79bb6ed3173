// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Glibc
import NIOCore
import ProducerHA
import Raft
import Transport
import Vocabulary

/// Finds out whether another member has gone on alone, and tells returning members if this one has. `Survival.swift` and
/// `ReturnCheck` have the rules.
final class SurvivorWatch {
    /// How often a member without a link is asked.
    private static let askingInterval = Duration.seconds(2)

    /// A survivor's nodeos asks again when its stall is over (see `ChainListening`), and has until the second time.
    private static let (secondRequest, longestFetch) = (Duration.milliseconds(5200), Duration.seconds(7))

    private let group: any Group
    private let attachment: NodeosAttachment?
    private let regions: RegionService
    private var unlinkedSince: [PeerID: Instant] = [:]
    private var askedAtReturn: ReturnCheck.Return?
    var listening = ChainListening()
    private var survivedAt: Instant?
    private var takenAlong: Set<PeerID> = []
    private var warnings = OnceAMinute()
    /// The process ends in order to start again without its data.
    private(set) var isRejoining = false

    init(_ group: any Group, attachment: NodeosAttachment?, regions: RegionService) {
        self.group = group
        self.attachment = attachment
        self.regions = regions
    }

    private var marks: DataMarks { DataMarks(directory: group.settings.atStart.dataDirectory) }

    /// Call this after each step of the replica.
    func follow() {
        let check = group.replica.returnCheck
        guard check.latest != askedAtReturn else { return }
        askedAtReturn = check.latest
        listening.stop()
        for peer in check.unasked { group.links?.ask(peer) }
    }

    func runPeriodicTasks(_ now: Instant) {
        askUnlinkedMembers(now)
        listenToChain(now)
        if group.replica.supersededBy != nil, warnings.isDue(now) {
            group.logger.error("\(CanProduceReason.groupSuperseded.message)")
        }
    }

    // MARK: - Word from members

    private func askUnlinkedMembers(_ now: Instant) {
        let known = unlinkedSince
        unlinkedSince = [:]
        for peer in group.others where !group.isLinked(to: peer) {
            let isDue = known[peer].map { now - $0 >= Self.askingInterval } ?? false
            unlinkedSince[peer] = isDue ? now : known[peer] ?? now
            // Lower ids are dialled all the time.
            if isDue, peer > group.id { group.links?.ask(peer) }
        }
    }

    func failedToReach(_ peer: PeerID, after length: Duration) {
        guard group.replica.returnCheck.unasked.contains(peer) else { return }
        group.perform { replica, now in
            replica.returnCheck.failedToReach(peer, attemptBegan: now + (.zero - length))
            return []
        }
        // The attempt was older than the return.
        if group.replica.returnCheck.unasked.contains(peer) { group.links?.ask(peer) }
    }

    func refusal(of greeting: Greeting) -> LinkRefusal? {
        let (own, latest) = (group.replica.state.groupID, group.replica.supersededBy)
        if let newest = latest ?? own, let theirs = greeting.group, newest.supersedes(theirs) {
            // The released version knows only this way to stop.
            if greeting.wireVersion == LinkSettings.firstWithMembers {
                return .removed(greeting.sender)
            }
            return .superseded(by: newest, takesAlong: latest == nil && takenAlong.contains(greeting.sender))
        }
        return latest == nil
            ? nil : .other("peer \(group.id) has data that a survivor has superseded: run prodha rejoin there")
    }

    func refused(by peer: PeerID, with refusal: LinkRefusal) {
        guard case .superseded(let successor, let takesAlong) = refusal,
            group.replica.state.groupID.map(successor.supersedes) == true
        else { return }
        group.perform { [self] replica, _ in
            guard replica.supersede(by: successor) else { return [] }
            group.eventLoop.assumeIsolated().execute { self.wasSuperseded(by: successor, source: peer) }
            return []
        }
        guard takesAlong else { return }
        do { try rejoin() } catch { group.logger.error("\(error)") }
    }

    private func wasSuperseded(by successor: GroupID, source: PeerID) {
        group.announce(
            .member, "peer \(source) reports that a survivor continues the group; this peer stops until prodha rejoin",
            ["peer": .integer(Int64(source.value))], level: .critical)
        do { try marks.markSuperseded(by: successor) } catch { group.logger.error("\(error)") }
        group.links?.closeAll(because: "a survivor continues the group")
    }

    // MARK: - Blocks

    /// The gate lets blocks of the group's producers in that the log lacks, for the paused nodeos to verify.
    var admitsUncommittedBlocks: Bool {
        listening.isListening && group.replica.obstacle(at: Clock.now()) == .askingMembers
    }

    /// nodeos has accepted a survivor's block, and the region is about to become standby. That is no fault of nodeos.
    var holdsProof: Bool {
        guard let attachment, admitsUncommittedBlocks else { return false }
        return survivorsBlock(attachment, isListening: true) != nil
    }

    private func listenToChain(_ now: Instant) {
        let replica = group.replica
        guard let attachment, group.isLeader, replica.isCurrent(at: now),
            !replica.possibleSurvivors.isEmpty
        else {
            listening.stop()
            return
        }
        let isListening = replica.listensToChain(at: now) && replica.obstacle(at: now) == .askingMembers
        if let block = survivorsBlock(attachment, isListening: isListening), !attachment.isBetweenTurns {
            return standBy(because: block)
        }
        guard isListening, attachment.driver.isKnownPaused else {
            listening.stop()
            return
        }
        switch listening.step(committedHeight: replica.state.head?.block.number ?? 0, at: now) {
        case .relink: attachment.p2p?.relink()
        case .wait: break
        case .done:
            group.perform { replica, _ in
                replica.returnCheck.listened()
                return []
            }
        }
    }

    /// A block of the group's producers that came from outside, that the local nodeos has accepted, and that is above
    /// all that the group had committed when it returned.
    private func survivorsBlock(_ attachment: NodeosAttachment, isListening: Bool) -> BlockID? {
        let height = group.replica.returnCheck.latest?.height ?? 0
        if let id = attachment.signedElsewhere.finding(at: Clock.now()), id.blockNumber > height { return id }
        let status = attachment.driver.status
        guard isListening, let head = status.head, head.blockNumber > height,
            status.headProducer.map(attachment.settings.producers.contains) == true
        else { return nil }
        return attachment.isMadeElsewhere(head) ? head : nil
    }

    private func standBy(because block: BlockID) {
        let region = group.replica.state.region
        let absent = idList(group.replica.possibleSurvivors.map(\.value))
        let reason =
            "another nodeos signed block \(block.blockNumber) while peers were absent (\(absent)). When it is behind "
            + "its gates again or stopped, run prodha activate"
        group.logger.critical("the region becomes standby: \(reason)")
        let act = OperatorAct(
            operation: "survivor-\(region.epoch)", who: OperatorAct.prodha, from: "peer \(group.id)", reason: reason,
            at: Clock.unixMilliseconds())
        regions.change(
            RegionChange(
                expects: region.epoch, epoch: region.epoch + 1, activity: .standby, isPaused: region.isPaused, act: act)
        )
    }

    // MARK: - The operator's commands

    /// `Replica.refusalOfSurvival` must be nil.
    func survive(_ act: OperatorAct) {
        takenAlong = Set(group.others.filter(group.isLinked))
        group.links?.closeAll(because: "peer \(group.id) goes on alone")
        group.perform { $0.survive(act, at: $1) }
        group.announce(.member, "peer \(group.id) continues the group as its only voter", act.details, level: .warning)
        survivedAt = Clock.now()
        guard awaitsBlocks else { return }
        attachment?.p2p?.relink()
        group.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(Self.secondRequest)) { [self] in
            if awaitsBlocks { attachment?.p2p?.relink() }
        }
    }

    /// This peer has just gone on alone, and the chain seems to have blocks that only the lost peers committed. An
    /// activation without them would fork it.
    var awaitsBlocks: Bool {
        let now = Clock.now()
        guard let survivedAt, now - survivedAt < Self.longestFetch else { return false }
        return listening.hasOffer(above: attachment?.driver.status.head?.blockNumber ?? 0, at: now)
    }

    func rejoin() throws {
        guard !isRejoining else { return }
        try marks.markForRejoining()
        isRejoining = true
        group.logger.warning("starts again without data, which moves to \(marks.directory)/\(DataMarks.formerFolder)")
        kill(getpid(), SIGTERM)
    }
}
