// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Gate
import HTTP
import NIOCore
import ProducerHA
import Raft

/// The routes below /v1/prodha/region: what other regions read, and the changes that operators and switches request.
struct RegionAPI: APISection {
    let group: any Group
    let attachment: NodeosAttachment?
    let regions: RegionService
    let bootstrap: GroupBootstrap?

    var routes: [ServedEndpoint] {
        [
            serve(Endpoints.region, by: { _ in answer(regionReport()) }),
            serve(Endpoints.regionHead, by: lateBlock),
            serve(Endpoints.loss, by: { _ in LostBlocks(group: group).loss().map { .document($0) } }),
            once(Endpoints.pause) { try setPaused(true, $0, $1) },
            once(Endpoints.resume) { try setPaused(false, $0, $1) },
            once(Endpoints.deactivate, deactivate),
            once(Endpoints.activate, activate),
            once(Endpoints.rebase, rebase),
            once(Endpoints.confirm, confirm),
            operation(Endpoints.beginSwitch, beginSwitch),
            operation(Endpoints.endSwitch, endSwitch),
        ]
    }

    private var region: RegionState { group.replica.state.region }

    private func regionReport() -> APIReply<RegionReportDocument> {
        guard let state = group.replica.regionReport(named: group.settings.region, at: Clock.now()) else {
            return .error(.busy, message: "the group has not begun yet")
        }
        var report = RegionReportDocument(state, peer: group.id)
        report.paused = region.isPaused
        report.base = region.base.map { BlockReference($0) }
        report.leaderID = Int(group.replica.leaderID)
        report.term = group.replica.raft.term
        report.switch = region.openSwitch
        report.unconfirmed = group.replica.isRegionUnconfirmed ? true : nil
        // This route needs no token, so it must not reveal who began the switch, or why.
        report.switch?.act.who = ""
        report.switch?.act.from = ""
        report.switch?.act.reason = ""
        return .document(report)
    }

    private func lateBlock(_ request: Request) throws -> Answer<OtherContent> {
        guard let id = request.query["id"].flatMap({ BlockID(hex: $0) }) else {
            throw Rejection.malformed("give id=, 64 hex digits")
        }
        guard group.replica.state.mayShare(id) else { return answer(.error(.blockNotFound)) }
        return group.committedBlock(id.blockNumber).map { found in
            guard let found, found.block.id == id else { return .error(.blockNotFound) }
            return .other(.packedBlock(found.bytes))
        }
    }

    // MARK: - Changes of the region's state

    private func setPaused(_ isPaused: Bool, _ body: RegionRequest, _ act: OperatorAct) throws -> Answer<RegionDocument>
    {
        try requireEpoch(body.expects)
        if region.isPaused == isPaused { return answer(regionResponse(changedAt: nil)) }
        try requireBootstrap()
        let change = RegionChange(
            expects: region.epoch, epoch: region.epoch + 1, activity: region.activity, isPaused: isPaused, act: act)
        return answer(to: act, regions.change(change))
    }

    private static let lastBlockIsProvisional = "this region's last block is provisional until it has heard the others"

    private func deactivate(_ body: RegionRequest, _ act: OperatorAct) throws -> Answer<RegionDocument> {
        var change = try prepareChange(body, act)
        change.activity = body.state ?? .standby
        guard [.standby, .activating].contains(change.activity) else {
            throw Rejection.malformed("state is standby or activating")
        }
        // The hand-over releases provisional blocks at every peer.
        if change.activity == .activating, body.switch != nil, group.replica.state.provisional != nil {
            throw rejection(.busy, Self.lastBlockIsProvisional)
        }
        return answer(to: act, regions.change(change))
    }

    private func activate(_ body: RegionRequest, _ act: OperatorAct) throws -> Answer<RegionDocument> {
        var change = try prepareChange(body, act)
        let isForced = body.force ?? false
        change.activity = .active
        change.isForced = isForced
        if isForced { change.givenUp = try givenUp(body.givenUp) }
        if body.epoch == nil { change.epoch = group.replica.regions.epochOfActivation(region) }
        // A switch skips this check: it has stopped the other region, whose last report may be a second old.
        if body.switch == nil, !isForced, let refusal = group.replica.objectionToActivation(at: Clock.now()) {
            throw rejection(refusal.kind, refusal.why)
        }
        if body.switch != nil, !isForced, let record = region.openSwitch?.record,
            let other = group.replica.region(thatOvertook: record)
        {
            throw rejection(.baseRefused, "region \(other) has taken over since this switch began")
        }
        // A planned switch and a rebase know their block.
        let needsEndOfChain = isForced ? body.base == nil || body.switch != nil : body.switch == nil
        if needsEndOfChain, let refusal = regions.objectionToChoosingBase { throw rejection(refusal.kind, refusal.why) }
        // A forced switch names a base if it has seen no nodeos. One may have come since.
        let searches = isForced && needsEndOfChain && bootstrap != nil
        if let hex = body.base, !searches {
            let (bytes, header) = try parseBase(hex)
            if !isForced { try requireContinuation(from: header) }
            // A base ends the doubt about a late block, and a switch has not asked whether the chain has that.
            let hasLateBlock = group.replica.state.lastShownIndex < group.replica.state.index
            if !isForced, body.switch != nil, hasLateBlock {
                throw rejection(.baseRefused, Self.lastBlockIsProvisional)
            }
            // A switch has stopped the other region at this very block.
            if !isForced, body.switch == nil { try requireEndOfChain(at: header.id) }
            change.base = bytes
        } else if body.switch == nil || isForced, let bootstrap {
            // With a nodeos, the region starts at the chain's head. Only a rollback continues from the region's own.
            let begun = bootstrap.begin(with: change, isForced: isForced, hasProducerEnded: body.producerEnded == true)
            return answer(to: act, begun)
        } else if body.switch == nil {
            do { change.base = try regions.baseWithoutNodeos(isForced: isForced) } catch {
                if !isForced { throw rejection(.baseRefused, "\(error)") }
            }
        } else if let attachment, region.activity != .active || group.replica.mayHaveSurvivor,
            let last = group.replica.state.lastBlock?.block,
            let hindrance = attachment.nodeosGuard.laterBlocks(above: last.number, attachment.facts)
        {
            // A rollback continues from the region's last block, as somebody else has done.
            throw rejection(.baseRefused, hindrance.text)
        }
        return answer(to: act, regions.change(change))
    }

    /// Makes the given block the head, regardless of what was committed.
    private func rebase(_ body: RegionRequest, _ act: OperatorAct) throws -> Answer<RegionDocument> {
        var change = try prepareChange(body, act)
        guard let hex = body.base else {
            throw Rejection.malformed("base is missing: the block that is to be the head")
        }
        change.rebase(onto: try parseBase(hex).bytes)
        // A rebase raises the epoch. A switch that has stopped this region could then neither continue nor roll back.
        if body.switch == nil, let open = group.replica.openSwitchText { throw rejection(.switchRunning, open) }
        return answer(to: act, regions.change(change))
    }

    private func confirm(_ body: RegionRequest, _ act: OperatorAct) -> Answer<RegionDocument> {
        answer(to: act, group.change(.record(.confirm(expects: body.expects ?? region.epoch, act))))
    }

    // MARK: - The switch record

    private func beginSwitch(_ body: SwitchRecord, _ act: OperatorAct) throws -> Answer<RegionDocument> {
        for (name, text) in [("id", body.id), ("from", body.from), ("to", body.to)]
        where !text.isLine(ofAtMost: OperatorAct.longestName) {
            throw Rejection.malformed("\(name) is one line of at most \(OperatorAct.longestName) bytes")
        }
        guard !body.id.isEmpty, !body.to.isEmpty else { throw Rejection.malformed("id and to must not be empty") }
        guard SwitchKind.known.contains(body.kind) else {
            throw Rejection.malformed("kind is planned, forced or drill")
        }
        try requireLeadership()
        if region.openSwitch?.id == body.id { return answer(regionResponse(changedAt: nil)) }
        // A switch that has ended does not begin again.
        if let item = earlier(act) { return answer(regionResponse(changedAt: item.index)) }
        try requireEpoch(group.settings.region == body.from ? body.fromExpects : body.toExpects)
        if group.settings.region == body.from, group.replica.isRegionUnconfirmed {
            throw rejection(.busy, "this region has not heard all others since its return; see prodha confirm")
        }
        if group.settings.region == body.from, body.kind != .forced { try requireEndOfSurvivorCheck() }
        return answer(to: act, group.change(.record(.switchBegins(OpenSwitch(body, act: act)))))
    }

    private func endSwitch(_ body: SwitchEndRequest, _ act: OperatorAct) throws -> Answer<RegionDocument> {
        guard body.words.isLine(ofAtMost: OperatorAct.longestReason) else {
            throw Rejection.malformed("words are one line of at most \(OperatorAct.longestReason) bytes")
        }
        guard [.done, .rolledBack].contains(body.result) else {
            throw Rejection.malformed("result is done or rolled_back")
        }
        try requireLeadership()
        // The switch may have ended already.
        guard region.openSwitch?.id == body.id else { return answer(regionResponse(changedAt: nil)) }
        let end = SwitchEnd(
            id: body.id, isDone: body.result == .done, summary: body.words, gapMS: body.gapMS,
            at: act.at.unixMilliseconds
        )
        return answer(to: act, group.change(.record(.switchEnds(end))))
    }

    // MARK: - Checks

    /// Runs `handler` on the leader, unless the history shows that the request was carried out before.
    private func once(
        _ endpoint: RegionEndpoint, _ handler: @escaping (RegionRequest, OperatorAct) throws -> Answer<RegionDocument>
    ) -> ServedEndpoint {
        operation(endpoint) { body, act in
            try requireLeadership()
            if let item = earlier(act) { return answer(regionResponse(changedAt: item.index)) }
            return try handler(body, act)
        }
    }

    private func requireEpoch(_ expected: UInt64?) throws {
        if let expected, expected != region.epoch { throw rejection(for: .doesNotFit(.epochChanged(region.epoch))) }
    }

    /// A region's first state determines where its chain begins, so no operator may set it.
    private func requireBootstrap() throws {
        guard region.epoch > 0 else { throw rejection(.busy, "the group has not begun yet") }
    }

    private func requireEndOfSurvivorCheck() throws {
        guard group.replica.keepsSwitchWaiting(at: Clock.now()) else { return }
        throw rejection(
            .busy,
            """
            this region has returned without some peers, and has not ruled out a survivor. That takes up to 16 s, and needs \
            the leader's nodeos and a confirmed region. If you are sure that none exists, prodha pause ends this wait
            """)
    }

    /// Checks the request's preconditions. Returns a change to the new epoch that keeps the current state.
    private func prepareChange(_ body: RegionRequest, _ act: OperatorAct) throws -> RegionChange {
        if let id = body.switch, id != region.openSwitch?.id { throw rejection(for: .doesNotFit(.noSuchSwitch)) }
        try requireEpoch(body.expects)
        try requireBootstrap()
        if body.switch != nil, body.force != true { try requireEndOfSurvivorCheck() }
        // Until this peer holds the lease, an earlier leader may still produce, whatever the log says.
        guard case .held = group.replica.raft.lease(at: Clock.now()) else {
            throw rejection(.busy, "this peer does not hold the lease yet")
        }
        let epoch = body.epoch ?? region.epoch + 1
        guard epoch > region.epoch, epoch <= RegionState.largestEpoch else {
            throw Rejection.malformed("epoch must be above \(region.epoch) and at most \(RegionState.largestEpoch)")
        }
        return RegionChange(
            expects: region.epoch, epoch: epoch, activity: region.activity, isPaused: region.isPaused, act: act,
            switchID: body.switch, renews: body.renew ?? false)
    }

    private func parseBase(_ hex: String) throws -> (bytes: [UInt8], header: BlockHeader) {
        guard let bytes = try? Hex.decode(hex), bytes.count <= NodeAPI.maxBlockBytes else {
            throw Rejection.malformed("base is not a block in hex of at most \(NodeAPI.maxBlockBytes) bytes")
        }
        do { return (bytes, try SignedBlock(checking: bytes).header) } catch {
            throw rejection(.malformedBlock, "base: \(error)")
        }
    }

    /// Throws if others are known to have later blocks.
    private func requireEndOfChain(at base: BlockID) throws {
        let end = ChainEnd(base, isFromOutside: false, isAtRest: true, wallClock: 0)
        if let lost = group.replica.committedBlock(lostAt: end, isForced: false) {
            throw rejection(
                .baseRefused, "another region has committed block \(lost.blockNumber): only a forced switch goes back")
        }
        guard let attachment else { return }
        if let hindrance = attachment.nodeosGuard.hindrance(toStartingAt: end, isForced: false, attachment.facts) {
            throw rejection(.baseRefused, hindrance.text)
        }
    }

    /// Throws if continuing from `base` would discard a committed block, or if the local nodeos lacks `base`.
    private func requireContinuation(from base: BlockHeader) throws {
        let block = "block \(base.number), \(base.id.hex)"
        if let head = group.replica.state.head?.block,
            base.number < head.number || base.number == head.number && base.id != head.id
        {
            throw rejection(
                .baseRefused,
                "\(block), is not on top of this region's last block, \(head.number), \(head.id.hex): "
                    + "see which of the two is the chain's; only a forced switch or a rebase goes back")
        }
        if let last = group.replica.state.provisional?.block, base.number <= last.number, base.id != last.id {
            throw rejection(
                .baseRefused,
                "\(block), is not on top of the log's block \(last.number), which may have been published: "
                    + "only a forced switch or a rebase goes back")
        }
        if let attachment, !attachment.nodeosGuard.recentBlocks.contains(base.id) {
            throw rejection(.baseRefused, "the nodeos of peer \(group.id) has not come to \(block)")
        }
    }

    /// The region that a forced activation gives up, with what the caller and this peer know about it.
    private func givenUp(_ reported: GivenUpRegion?) throws -> GivenUpRegion? {
        let regions = group.replica.regions
        guard let reported else {
            guard !regions.others.isEmpty else { return nil }
            return regions.givenUp(regions.others.first { $0 == region.openSwitch?.from }, at: Clock.now())
        }
        guard reported.isValid else {
            throw Rejection.malformed(
                "given_up is a region, in one line of at most \(OperatorAct.longestName) bytes, and of what is known the "
                    + "block, told_by, source (beacon or command) and age_ms")
        }
        guard reported.region.isEmpty || regions.others.contains(reported.region) else {
            return regions.givenUp(nil, at: Clock.now())
        }
        return reported.merged(with: regions.givenUp(reported.region, at: Clock.now()))
    }

    // MARK: - Responses

    /// Responds with the region's state once the change is applied.
    private func answer(to act: OperatorAct, _ result: EventLoopFuture<ChangeAnswer>) -> Answer<RegionDocument> {
        result.assumeIsolated().map { result in
            switch result {
            case .applied(let index, _): regionResponse(changedAt: index)
            case .refused(.doesNotFit(.changesNothing)): regionResponse(changedAt: nil)
            case .refused(let refusal): .rejected(rejection(for: refusal))
            case .leadershipLost: outcomeUnknown(act)
            }
        }.nonisolated()
    }

    /// - Parameter index: the entry that carried the request out, or nil if nothing had to change.
    private func regionResponse(changedAt index: LogIndex?) -> APIReply<RegionDocument> {
        .document(
            RegionDocument(
                changed: index != nil, epoch: region.epoch, regionActive: region.activity == .active,
                state: region.activity, paused: region.isPaused, activatedEpoch: region.activatedEpoch, index: index,
                head: group.replica.state.head.map { BlockReference($0.block.id) }, switch: region.openSwitch))
    }
}

extension GroupState {
    /// How far below the head a block may be for other regions to fetch it.
    static let lateBlocks: UInt32 = 100

    /// Whether other regions may fetch the block. A superseded region's last blocks are orphaned, so it serves none.
    func mayShare(_ id: BlockID) -> Bool {
        guard region.superseded == nil, let head = head?.block.number, id.blockNumber <= head else { return false }
        return head - id.blockNumber <= Self.lateBlocks
    }
}
