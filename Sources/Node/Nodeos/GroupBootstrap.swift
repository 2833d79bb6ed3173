// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import ProducerHA
import Raft

/// Finds the block at which a new group, or a region that becomes active, continues the chain.
final class GroupBootstrap {
    private let group: any Group
    private let attachment: NodeosAttachment
    private let regions: RegionService
    private let reports: PeerReports
    private let survivors: SurvivorWatch
    private var progress = BootstrapProgress()
    private var activation: Activation?
    private var isFetchingBase = false
    private var undecidedWarnings = OnceAMinute()

    init(_ attachment: NodeosAttachment, regions: RegionService, reports: PeerReports, survivors: SurvivorWatch) {
        group = attachment.group
        self.attachment = attachment
        self.regions = regions
        self.reports = reports
        self.survivors = survivors
    }

    /// The region is to become active, but its first block is not known yet.
    var isActivating: Bool { activation != nil }

    /// The group or the region must start, but the first block is not known yet.
    var isBootstrapping: Bool { group.replica.need != nil || activation != nil }

    /// How long a region may search for the chain's head: longer than the heads must stand still and peers are waited
    /// for.
    static let activationTime = TimeAmount.seconds(8)

    /// Activates the region, starting at the chain's head.
    ///
    /// - Parameters:
    ///   - isForced: the heads need not stand still, because another region that cannot be asked may still make blocks.
    ///   - hasProducerEnded: the former producer is known to have ended, so heads that agree need not stand still.
    ///   - limit: when to give up; nil: only if the region's state changes otherwise.
    func begin(
        with change: RegionChange, isForced: Bool, hasProducerEnded: Bool = false,
        within limit: TimeAmount? = activationTime
    ) -> EventLoopFuture<ChangeAnswer> {
        if let activation, activation.change.expects == change.expects, activation.change.epoch == change.epoch {
            return activation.promise.futureResult
        }
        end(.refused(.busy))
        let new = Activation(
            change: change, isForced: isForced, isByFiles: limit == nil, hasProducerEnded: hasProducerEnded,
            promise: group.eventLoop.makePromise(of: ChangeAnswer.self))
        activation = new
        follow(Clock.now())
        guard let limit else { return new.promise.futureResult }
        let timer = group.eventLoop.assumeIsolated().scheduleTask(in: limit) { [weak self] in
            if self?.activation?.change == change { self?.end(.refused(.busy)) }
        }
        new.promise.futureResult.whenComplete { _ in timer.cancel() }
        return new.promise.futureResult
    }

    /// The configuration files no longer ask for the activation, or must not be followed now.
    func withdrawActivationByFiles() { if activation?.isByFiles == true { end(.refused(.busy)) } }

    private func end(_ answer: ChangeAnswer) {
        let ended = activation
        activation = nil
        ended?.promise.succeed(answer)
    }

    private func start(_ first: Replica.Bootstrap) { group.perform { $0.bootstrap(first, at: $1) } }

    /// The leader looks for the block at which the group starts: the highest one that a quorum's nodeos have. Call
    /// this after anything that may have changed a nodeos's head, and once a second.
    func follow(_ now: Instant) {
        let state = group.replica.state
        if let change = activation?.change {
            if !group.isLeader {
                end(.refused(.notLeader))
            } else if change.expects != state.region.epoch {
                end(.refused(.doesNotFit(.epochChanged(state.region.epoch))))
            }
        }
        guard isBootstrapping, case .well = attachment.driver.status.condition,
            let chainID = attachment.driver.status.chainID
        else {
            progress = BootstrapProgress()
            return
        }
        if group.replica.need == .chain { return start(.init(chainID: chainID, base: nil)) }
        let others = reports.nodeos.values.filter { $0.chainID == chainID }
        let heads = Set(others.compactMap(\.recentBlocks.first) + [attachment.driver.status.head].compactMap { $0 })
        progress.observe(heads, at: now)
        guard attachment.driver.isKnownPaused, !survivors.awaitsBlocks else { return }
        // Among other producers, the own empty turn looks like a chain at rest.
        if needsChainAtRest, !attachment.unexpectedProducers.isEmpty { return }
        if needsChainAtRest, !isChainAtRest(heads: heads, at: now) { return warnOfOtherProducer(at: now) }
        guard hasEnoughReports(others, at: now) else { return }
        let ownHeight = attachment.driver.status.head?.blockNumber ?? 0
        // A start below the chain's head would sign its last heights again. Among other producers, it would only lag.
        if needsChainAtRest,
            BootstrapProgress.isBehind(ownHeight: ownHeight, others: others.map(\.recentBlocks), quorum: group.quorum)
        {
            if progress.shouldRelink(now) { attachment.p2p?.relink() }
            return
        }
        guard let end = highestCommonBlock(with: others) else { return }
        switch group.replica.base(at: chainEnd(end, at: now)) {
        case .chainEnd: if isForced || keepsCommittedBlocks(end) { fetchAndStart(at: end, chainID: chainID) }
        case .provisional(let head): start(at: head.block.id, head.bytes, chainID: chainID)
        case .notYet: break
        case .undecidable(let height): warnOfUndecidedBlock(height, end: end, at: now)
        }
    }

    private func chainEnd(_ id: BlockID, at now: Instant) -> ChainEnd {
        let status = attachment.driver.status
        let isOfOtherProducer = status.head == id && status.hasHead(ofOtherThan: attachment.settings.producers)
        return ChainEnd(
            id, isFromOutside: isOfOtherProducer || attachment.isMadeElsewhere(id),
            isAtRest: progress.areHeadsStable(now), wallClock: Clock.unixMilliseconds())
    }

    private func warnOfUndecidedBlock(_ height: UInt32, end: BlockID, at now: Instant) {
        guard undecidedWarnings.isDue(now) else { return }
        group.logger.warning(
            """
            the region cannot start: the log's block \(height) may have been published, and nodeos's chain, which ends \
            at block \(end.blockNumber), neither has it nor leads to it. Link nodeos to a node that has the chain's \
            last blocks
            """)
    }

    private var isForced: Bool { activation?.isForced == true }

    /// A sole producer must start at the very end of the chain. A forced activation cannot wait for that.
    private var needsChainAtRest: Bool { attachment.settings.producers == .all && !isForced }

    /// All nodeos of the group are paused. If heads still move, somebody else makes blocks.
    private func isChainAtRest(heads: Set<BlockID>, at now: Instant) -> Bool {
        progress.areHeadsStable(now) || activation?.hasProducerEnded == true && heads.count == 1
    }

    private func warnOfOtherProducer(at now: Instant) {
        guard progress.shouldWarn(now) else { return }
        group.logger.warning(
            """
            the group cannot start while another nodeos makes blocks: pause that nodeos. If the chain has other \
            producers, write "producers: [YOUR_PRODUCER]" under nodeos in every peer's file instead
            """)
    }

    /// A peer that has not reported yet may have a higher block, so linked peers are waited for.
    private func hasEnoughReports(_ others: [PeerReport.Nodeos], at now: Instant) -> Bool {
        let isQuorum = others.count + 1 >= group.quorum
        let isWaitOver = others.count >= group.linkedPeers || isForced || progress.isReportWaitOver(now)
        return isQuorum && isWaitOver
    }

    /// The highest block that a quorum's nodeos have, unless one of them has made a later block irreversible.
    private func highestCommonBlock(with others: [PeerReport.Nodeos]) -> BlockID? {
        let irreversible = others.map(\.irreversible).reduce(
            attachment.driver.status.irreversible?.blockNumber ?? 0, max)
        return attachment.recentBlocks.latestFirst.filter { id in
            id.blockNumber >= irreversible && others.count { $0.recentBlocks.contains(id) } + 1 >= group.quorum
        }.max { $0.blockNumber < $1.blockNumber }
    }

    private func keepsCommittedBlocks(_ base: BlockID) -> Bool {
        guard let head = group.replica.state.head?.block else { return true }
        return base == head.id || base.blockNumber > head.number
    }

    private func start(at base: BlockID, _ bytes: [UInt8], chainID: Checksum256) {
        // The id is not shown, because the block is not committed yet.
        group.logger.notice("the group starts at block \(base.blockNumber)")
        if group.replica.need == .base { return start(.init(chainID: chainID, base: bytes)) }
        guard let begun = activation else { return }
        // The situation may have changed since the request.
        guard begun.isForced || group.replica.objectionToActivation(at: Clock.now()) == nil else {
            return end(.refused(.busy))
        }
        activation = nil
        var change = begun.change
        change.base = bytes
        begun.promise.completeWith(regions.change(change))
    }

    private func fetchAndStart(at base: BlockID, chainID: Checksum256) {
        guard !isFetchingBase else { return }
        isFetchingBase = true
        attachment.client.call(.rawBlock(base)).assumeIsolated().whenComplete { [weak self] result in
            guard let self else { return }
            isFetchingBase = false
            switch result {
            case .success(.rawBlock(let block)): start(at: base, block.bytes, chainID: chainID)
            case .success: break
            case .failure(let error):
                group.logger.warning("the group cannot start at block \(base.blockNumber): \(error)")
            }
        }
    }
}

/// A region that becomes active once the chain's head is known.
private struct Activation {
    var change: RegionChange
    var isForced: Bool
    var isByFiles: Bool
    var hasProducerEnded = false
    var promise: EventLoopPromise<ChangeAnswer>
}

/// What the leader has observed of the chain before the group starts.
struct BootstrapProgress {
    /// How long all heads must stand still: four slots.
    static let stableTime = Duration.seconds(2)
    /// How long the leader waits for reports of connected peers.
    static let reportWait = Duration.seconds(5)

    /// How long a nodeos that is behind may catch up by itself.
    static let catchUpTime = Duration.seconds(1)

    private var relinkDue: Instant?
    private var heads: Set<BlockID> = []
    private var since: Instant?
    private var stableSince: Instant?
    private var warnings = OnceAMinute()

    mutating func observe(_ new: Set<BlockID>, at now: Instant) {
        since = since ?? now
        guard new != heads || stableSince == nil else { return }
        heads = new
        stableSince = now
    }

    func areHeadsStable(_ now: Instant) -> Bool { stableSince.map { now - $0 >= Self.stableTime } ?? false }
    func isReportWaitOver(_ now: Instant) -> Bool { since.map { now - $0 >= Self.reportWait } ?? false }

    /// Whether a quorum of the other nodeos has a block above the leader's. A block that only one has may be one that it
    /// signed and never published.
    /// - Parameter others: the recent blocks of each.
    static func isBehind(ownHeight: UInt32, others: [[BlockID]], quorum: Int) -> Bool {
        others.joined().contains { id in
            id.blockNumber > ownHeight && others.count { $0.contains(id) } >= max(quorum, 2)
        }
    }

    /// Call this while the leader's nodeos is behind. On a chain that stands still, Spring can end its synchronization one
    /// block short, and asks again only on new links.
    mutating func shouldRelink(_ now: Instant) -> Bool {
        let due = relinkDue ?? now + Self.catchUpTime
        relinkDue = now >= due ? now + ChainListening.round : due
        return now >= due
    }

    /// True once a minute if the start takes long.
    mutating func shouldWarn(_ now: Instant) -> Bool {
        guard let since, now - since >= .seconds(10) else { return false }
        return warnings.isDue(now)
    }
}
