// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import HTTP
import NIOCore
import ProducerHA
import Raft
import Vocabulary

// The calls about whole regions: what other regions and the switch between them ask for.

extension NodeAPI {
    func routeRegions(_ router: inout Router) {
        let api = self
        // The peers of other regions ask once a second, and have no token of this one.
        router.on([.GET, .POST], "/v1/prodha/region", guarded(.nothing) { _ in api.answer(api.regionReport()) })
        // What it tells is on its way to everybody, or the region has given way and tells nothing.
        router.on([.GET], "/v1/prodha/region/head", guarded(.nothing, api.lateBlock))
        router.on([.GET, .POST], "/v1/prodha/loss", guarded(.reading) { _ in api.node.loss().map { .document($0) } })
    }

    private func regionReport() -> Response {
        guard var report = node.regionReportDocument() else {
            return .error(.busy, message: "the group has not begun yet")
        }
        // Who did it, from where and why is for those who may read.
        report.switch?.act.who = ""
        report.switch?.act.from = ""
        report.switch?.act.reason = ""
        return .document(report)
    }

    private func lateBlock(_ request: Request) -> EventLoopFuture<Response> {
        guard let id = request.query["id"].flatMap({ BlockID(hex: $0) }) else {
            return malformed("give id=, 64 hex digits")
        }
        guard node.replica.state.mayTellOthers(id) else { return answer(.error(.blockNotFound)) }
        return node.committedBlock(id.blockNumber).map { found in
            guard let found, found.block.id == id else { return .error(.blockNotFound) }
            return Response(status: .ok, headers: ["content-type": "application/octet-stream"], body: found.bytes)
        }
    }

    // MARK: - Changes of the region's state

    func deactivate(_ request: Request, _ caller: Access.Caller) -> EventLoopFuture<Response> {
        change(request, caller) { api, body, change, act throws(Objection) in
            switch body.state {
            case nil, .standby?: change.activity = .standby
            case .activating?: change.activity = .activating
            case .active?, .some: throw .malformed("state is standby or activating")
            }
            return api.answer(to: act, api.node.changeRegion(change))
        }
    }

    func activate(_ request: Request, _ caller: Access.Caller) -> EventLoopFuture<Response> {
        change(request, caller) { api, body, change, act throws(Objection) in
            let isForced = body.force ?? false
            change.activity = .active
            change.isForced = isForced
            if isForced { change.givenUp = try api.givenUp(body.givenUp) }
            if body.epoch == nil {
                change.epoch = api.node.replica.regions.epochOfActivation(api.node.replica.state.region)
            }
            // A step of a switch comes after the other region has stopped: what was heard of that may be a second old.
            if body.switch == nil, !isForced, let refusal = api.node.objectionToActivation() {
                throw .refused(refusal.kind, refusal.why)
            }
            try api.takeBase(body, into: &change, isForced: isForced)
            if let base = change.base, !isForced, let attachment = api.node.attachment,
                let header = try? BlockHeader(parsingPrefixOf: base), !attachment.places.ids.contains(header.id)
            {
                throw .refused(
                    .baseRefused,
                    "the nodeos of peer \(api.node.settings.raft.id) has not come to block \(header.number), "
                        + "\(header.id.hex)")
            }
            // A switch back goes on from the region's own head. Else, beside nodeos, it begins where the chain is.
            if change.base == nil, body.switch == nil || isForced, let attachment = api.node.attachment {
                return api.answer(to: act, attachment.begin(with: change, isForced: isForced))
            }
            if change.base == nil, body.switch == nil {
                switch api.node.baseWithoutNodeos() {
                case .success(let base): change.base = base
                case .failure(let missing): if !isForced { throw .refused(.baseRefused, "\(missing)") }
                }
            }
            return api.answer(to: act, api.node.changeRegion(change))
        }
    }

    /// Another block becomes the head, whatever was committed.
    func rebase(_ request: Request, _ caller: Access.Caller) -> EventLoopFuture<Response> {
        change(request, caller) { api, body, change, act throws(Objection) in
            try api.takeBase(body, into: &change, isForced: true)
            guard change.base != nil else { throw .malformed("base is missing: the block that is to be the head") }
            // It raises the epoch, and a switch that has stopped this region could then go neither on nor back.
            if body.switch == nil, let open = api.node.openSwitchWords { throw .refused(.switchRunning, open) }
            return api.answer(to: act, api.node.changeRegion(change))
        }
    }

    /// The region that a forced activation gives up: what the caller knows of it, and what is known here.
    private func givenUp(_ told: GivenUpDocument?) throws(Objection) -> GivenUpRegion? {
        let regions = node.replica.regions
        guard let told else {
            guard !regions.others.isEmpty else { return nil }
            let from = node.replica.state.region.openSwitch?.from
            return regions.givenUp(from.flatMap { regions.others.contains($0) ? $0 : nil }, at: Clock.now())
        }
        guard told.isValid else {
            throw .malformed(
                "given_up is a region, in one line of at most \(OperatorAct.longestName) bytes, and of what is known the "
                    + "block, told_by, source (beacon or command) and age_ms")
        }
        // None of those that it knows.
        guard told.region.isEmpty || regions.others.contains(told.region) else {
            return regions.givenUp(nil, at: Clock.now())
        }
        return told.knowing(regions.givenUp(told.region, at: Clock.now()))
    }

    /// Why a change was refused before it was proposed.
    private enum Objection: Error {
        case malformed(String)
        case refused(ErrorKind, String)
    }

    /// Reads what every change of the region's state says, and carries it out: `make` gets a change that asks for what stands,
    /// with the next epoch.
    private func change(
        _ request: Request, _ caller: Access.Caller,
        _ make: (NodeAPI, RegionRequest, inout RegionChange, OperatorAct) throws(Objection) -> EventLoopFuture<Response>
    ) -> EventLoopFuture<Response> {
        let body: RegionRequest
        let act: OperatorAct
        do { (body, act) = try read(request, caller, as: RegionRequest.self) } catch { return malformed("\(error)") }
        let region = node.replica.state.region
        if let settled = settled(act) { return answer(settled) }
        if let id = body.switch, id != region.openSwitch?.id {
            return answer(refused(.doesNotFit(.noSuchSwitch)))
        }
        if let expects = body.expects, expects != region.epoch {
            return answer(refused(.doesNotFit(.epochChanged(region.epoch))))
        }
        guard region.epoch > 0 else {
            return answer(.error(.busy, message: "the group has not begun yet", details: leader))
        }
        // Until it has the lease an earlier leader may still produce, whatever the log says.
        guard case .held = node.replica.raft.lease(at: Clock.now()) else {
            return answer(.error(.busy, message: "this peer does not hold the lease yet", details: leader))
        }
        let epoch = body.epoch ?? region.epoch + 1
        guard epoch > region.epoch, epoch <= RegionState.largestEpoch else {
            return malformed(
                "epoch is not above \(region.epoch), which stands, and at most \(RegionState.largestEpoch)")
        }
        var change = RegionChange(
            expects: region.epoch, epoch: epoch, activity: region.activity, isPaused: region.isPaused, act: act,
            switchID: body.switch, renews: body.renew ?? false)
        do throws(Objection) {
            return try make(self, body, &change, act)
        } catch {
            switch error {
            case .malformed(let what): return malformed(what)
            case .refused(let kind, let why): return answer(.error(kind, message: why, details: leader))
            }
        }
    }

    private func takeBase(
        _ body: RegionRequest, into change: inout RegionChange, isForced: Bool
    ) throws(Objection) {
        guard let hex = body.base else { return }
        guard let bytes = try? Hex.decode(hex), bytes.count <= Self.maxBlockBytes else {
            throw .malformed("base is not a block in hex of at most \(Self.maxBlockBytes) bytes")
        }
        let block: SignedBlock
        do { block = try SignedBlock(parsing: bytes) } catch {
            throw .refused(.malformedBlock, "base is no packed block: \(error)")
        }
        let header = block.header
        // The id covers the header alone.
        guard block.transactionRoot == header.transactionRoot else {
            throw .refused(.malformedBlock, "the transactions of base are not those of its transaction_mroot")
        }
        if let head = node.replica.state.head?.block, !isForced,
            header.number < head.number || header.number == head.number && header.id != head.id
        {
            throw .refused(
                .baseRefused,
                "block \(header.number), \(header.id.hex), is not on top of this region's last block, \(head.number), "
                    + "\(head.id.hex): see which of the two is the chain's; only a forced switch or a rebase goes back")
        }
        change.base = bytes
    }

    // MARK: - An operator's word, and the switch

    func confirm(_ request: Request, _ caller: Access.Caller) -> EventLoopFuture<Response> {
        let body: RegionRequest
        let act: OperatorAct
        do { (body, act) = try read(request, caller, as: RegionRequest.self) } catch { return malformed("\(error)") }
        if let settled = settled(act) { return answer(settled) }
        let epoch = body.expects ?? node.replica.state.region.epoch
        return answer(to: act, node.change(.record(.confirm(expects: epoch, act))))
    }

    func beginSwitch(_ request: Request, _ caller: Access.Caller) -> EventLoopFuture<Response> {
        let body: SwitchRecord
        let act: OperatorAct
        do { (body, act) = try read(request, caller, as: SwitchRecord.self) } catch {
            return malformed("\(error)")
        }
        let names = [("id", body.id), ("from", body.from), ("to", body.to)]
        for (name, text) in names
        where text.utf8.count > OperatorAct.longestName || text.unicodeScalars.contains(where: \.breaksLines) {
            return malformed("\(name) is one line of at most \(OperatorAct.longestName) bytes")
        }
        guard !body.id.isEmpty, !body.to.isEmpty else { return malformed("id and to must not be empty") }
        guard SwitchKind.known.contains(body.kind) else { return malformed("kind is planned, forced or drill") }
        if let notReady { return answer(notReady) }
        let region = node.replica.state.region
        if region.openSwitch?.id == body.id { return answer(.document(node.region(changed: false, index: nil))) }
        // One that has ended does not begin again.
        if let item = earlier(act) { return answer(.document(node.region(changed: true, index: item.index))) }
        let own = node.settings.region == body.from ? body.fromExpects : body.toExpects
        guard own == region.epoch else { return answer(refused(.doesNotFit(.epochChanged(region.epoch)))) }
        return answer(to: act, node.change(.record(.switchBegins(OpenSwitch(body, act: act)))))
    }

    func endSwitch(_ request: Request, _ caller: Access.Caller) -> EventLoopFuture<Response> {
        let body: SwitchEndRequest
        let act: OperatorAct
        do { (body, act) = try read(request, caller, as: SwitchEndRequest.self) } catch { return malformed("\(error)") }
        guard body.words.utf8.count <= OperatorAct.longestReason,
            !body.words.unicodeScalars.contains(where: \.breaksLines)
        else { return malformed("words are one line of at most \(OperatorAct.longestReason) bytes") }
        let isDone: Bool
        switch body.result {
        case .done: isDone = true
        case .rolledBack: isDone = false
        default: return malformed("result is done or rolled_back")
        }
        if let notReady { return answer(notReady) }
        // It may have been ended before.
        guard node.replica.state.region.openSwitch?.id == body.id else {
            return answer(.document(node.region(changed: false, index: nil)))
        }
        let end = SwitchEnd(
            id: body.id, isDone: isDone, words: body.words, gapMS: body.gapMS.map { Int64($0) },
            at: act.at.unixMilliseconds)
        return answer(to: act, node.change(.record(.switchEnds(end))))
    }
}

extension GroupState {
    /// How far below the head a block may be for other regions to fetch it.
    static let lateBlocks: UInt32 = 100

    /// The last blocks of a region that was overtaken are not the chain's.
    func mayTellOthers(_ id: BlockID) -> Bool {
        guard region.superseded == nil, let head = head?.block.number, id.blockNumber <= head else { return false }
        return head - id.blockNumber <= Self.lateBlocks
    }
}

extension Node {
    var openSwitchWords: String? {
        replica.state.region.openSwitch.map { "the switch \($0.id), \($0.summary), has begun and not ended" }
    }

    var openSwitchDetails: [String: JSONValue] {
        guard let note = replica.state.region.openSwitch else { return [:] }
        return [
            "switch": .string(note.id), "from": .string(note.from), "to": .string(note.to),
            "who": .string(note.act.who),
            "began_at": .string(note.act.at.description),
        ]
    }

    func regionReportDocument() -> RegionReportDocument? {
        replica.regionReport(named: settings.region, at: Clock.now()).map { report in
            var document = RegionReportDocument(report, peer: settings.raft.id)
            let region = replica.state.region
            document.paused = region.isPaused
            document.base = region.base.map { BlockReference($0) }
            document.leaderID = Int(leaderID)
            document.term = replica.raft.term
            document.switch = region.openSwitch
            return document
        }
    }

}
