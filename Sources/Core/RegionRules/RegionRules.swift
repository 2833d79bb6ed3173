// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Raft
import ReplicatedState
import Vocabulary

/// Decides what a peer does with an operator's or a switch's call. The daemon and the simulator carry that out.
package struct RegionRules {
    package enum Decision {
        /// - Parameter since: the entry that has carried the call out, or nil if nothing had to change.
        case inEffect(since: LogIndex?)
        case change(RegionChange)
        case record(Record)
        /// The guard must find this activation's base first.
        case search(RegionChange, OperatorWord)
    }

    package enum Refusal: Error {
        case group(ChangeRefusal)
        case malformed(String)
        case objection(ErrorKind, String)
    }

    let name: String
    let replica: Replica
    let chain: ChainSource
    let now: Instant

    package init(region name: String, _ replica: Replica, chain: ChainSource, at now: Instant) {
        (self.name, self.replica, self.chain, self.now) = (name, replica, chain, now)
    }

    var region: RegionState { replica.state.region }

    var openSwitchText: String? {
        region.openSwitch.map { "the switch \($0.id), \($0.summary), has begun and not ended" }
    }

    package func decide(_ call: RegionCall, _ act: OperatorAct) throws(Refusal) -> Decision {
        switch call {
        case .beginSwitch(let record): return try beginSwitch(record, act)
        case .endSwitch(let body): return try endSwitch(body, act)
        case .state(let verb, let body):
            try requireLeadership()
            if let item = replica.state.history.item(of: act.operation) { return .inEffect(since: item.index) }
            return switch verb {
            case .pause, .resume: try setPaused(verb == .pause, body, act)
            case .deactivate: try deactivate(body, act)
            case .activate: try activate(body, act)
            case .rebase: try rebase(body, act)
            case .confirm: try confirm(body, act)
            }
        }
    }

    // MARK: - Changes of the region's state

    private func setPaused(_ isPaused: Bool, _ body: RegionRequest, _ act: OperatorAct) throws(Refusal) -> Decision {
        try requireEpoch(body.expects)
        if region.isPaused == isPaused { return .inEffect(since: nil) }
        try requireBootstrap()
        let change = RegionChange(
            expects: region.epoch, epoch: region.epoch.next, activity: region.activity, isPaused: isPaused, act: act)
        return .change(change)
    }

    private func deactivate(_ body: RegionRequest, _ act: OperatorAct) throws(Refusal) -> Decision {
        var change = try prepareChange(body, act)
        change.activity = body.state ?? .standby
        guard [.standby, .activating].contains(change.activity) else {
            throw .malformed("state is standby or activating")
        }
        if body.switch != nil { try requireEndOfSurvivorCheck() }
        // The hand-over releases provisional blocks at every peer.
        if change.activity == .activating, body.switch != nil, replica.state.provisional != nil {
            throw .objection(.busy, BaseObjection.lastBlockIsProvisional)
        }
        return .change(change)
    }

    /// Makes the given block the head, regardless of what was committed.
    private func rebase(_ body: RegionRequest, _ act: OperatorAct) throws(Refusal) -> Decision {
        var change = try prepareChange(body, act)
        guard let hex = body.base else {
            throw .malformed("base is missing: the block that is to be the head")
        }
        change.rebase(onto: try parseBase(hex).bytes)
        // A rebase raises the epoch. A switch that has stopped this region could then neither continue nor roll back.
        if body.switch == nil, let open = openSwitchText { throw .objection(.switchRunning, open) }
        return .change(change)
    }

    // MARK: - The switch record

    private func beginSwitch(_ body: SwitchRecord, _ act: OperatorAct) throws(Refusal) -> Decision {
        for (name, text) in [("id", body.id), ("from", body.from), ("to", body.to)]
        where !text.isLine(ofAtMost: OperatorAct.longestName) {
            throw .malformed("\(name) is one line of at most \(OperatorAct.longestName) bytes")
        }
        guard !body.id.isEmpty, !body.to.isEmpty else { throw .malformed("id and to must not be empty") }
        guard SwitchKind.known.contains(body.kind) else {
            throw .malformed("kind is planned, forced or drill")
        }
        try requireLeadership()
        if region.openSwitch?.id == body.id { return .inEffect(since: nil) }
        // A switch that has ended does not begin again.
        if let item = replica.state.history.item(of: act.operation) { return .inEffect(since: item.index) }
        try requireEpoch(name == body.from ? body.fromExpects : body.toExpects)
        if name == body.from, replica.isRegionUnconfirmed {
            throw .objection(.busy, "this region has not heard all others since its return; see prodha confirm")
        }
        if name == body.from, body.kind != .forced { try requireEndOfSurvivorCheck() }
        return .record(.switchBegins(OpenSwitch(body, act: act)))
    }

    private func endSwitch(_ body: SwitchEndRequest, _ act: OperatorAct) throws(Refusal) -> Decision {
        guard body.words.isLine(ofAtMost: OperatorAct.longestReason) else {
            throw .malformed("words are one line of at most \(OperatorAct.longestReason) bytes")
        }
        guard [.done, .rolledBack].contains(body.result) else {
            throw .malformed("result is done or rolled_back")
        }
        try requireLeadership()
        // The switch may have ended already.
        guard region.openSwitch?.id == body.id else { return .inEffect(since: nil) }
        let end = SwitchEnd(
            id: body.id, isDone: body.result == .done, summary: body.words, gapMS: body.gapMS,
            at: act.at.unixMilliseconds
        )
        return .record(.switchEnds(end))
    }

    // MARK: - Checks

    private func requireLeadership() throws(Refusal) {
        if let refusal = replica.refusalOfRequests { throw .group(refusal) }
    }

    private func requireEpoch(_ expected: Epoch?) throws(Refusal) {
        if let expected, expected != region.epoch { throw .group(.doesNotFit(.epochChanged(region.epoch))) }
    }

    /// A region's first state determines where its chain begins, so no operator may set it.
    private func requireBootstrap() throws(Refusal) {
        guard region.epoch.isSet else { throw .objection(.busy, "the group has not begun yet") }
    }

    func requireEndOfSurvivorCheck() throws(Refusal) {
        guard replica.keepsSwitchWaiting(at: now) else { return }
        throw .objection(
            .busy,
            """
            this region has returned without some peers, and has not ruled out a survivor. That takes up to 16 s, and needs \
            the leader's nodeos and a confirmed region. If you are sure that none exists, prodha pause ends this wait
            """)
    }

    /// Checks the request's preconditions. Returns a change to the new epoch that keeps the current state.
    func prepareChange(_ body: RegionRequest, _ act: OperatorAct) throws(Refusal) -> RegionChange {
        if let id = body.switch, id != region.openSwitch?.id { throw .group(.doesNotFit(.noSuchSwitch)) }
        try requireEpoch(body.expects)
        try requireBootstrap()
        // Until this peer holds the lease, an earlier leader may still produce, whatever the log says.
        guard case .held = replica.raft.lease(at: now) else {
            throw .objection(.busy, "this peer does not hold the lease yet")
        }
        let epoch = body.epoch ?? region.epoch.next
        guard epoch > region.epoch, epoch <= Epoch.largest else {
            throw .malformed("epoch must be above \(region.epoch) and at most \(Epoch.largest)")
        }
        return RegionChange(
            expects: region.epoch, epoch: epoch, activity: region.activity, isPaused: region.isPaused, act: act,
            switchID: body.switch, renews: body.renew ?? false)
    }

    func parseBase(_ hex: String) throws(Refusal) -> (bytes: [UInt8], header: BlockHeader) {
        guard let bytes = try? Hex.decode(hex), bytes.count <= Endpoints.maxBlockBytes else {
            throw .malformed("base is not a block in hex of at most \(Endpoints.maxBlockBytes) bytes")
        }
        do { return (bytes, try SignedBlock(checking: bytes).header) } catch {
            throw .objection(.malformedBlock, "base: \(error)")
        }
    }

}
