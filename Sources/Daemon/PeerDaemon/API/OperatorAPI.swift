// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import HTTP
import Leadership
import NIOCore
import NIOHTTP1
import Raft
import RegionRules
import ReplicatedState
import Vocabulary

/// The routes for maintenance, leadership transfer and the history.
struct OperatorAPI: APISection {
    let group: any Group
    let transfers: Transfers
    let membership: Membership
    let leaders: LeaderHistory
    let slots: SlotCounter

    var routes: [ServedEndpoint] {
        [
            operation(Endpoints.maintenance, maintenance),
            operation(Endpoints.transfer, transfer),
            serve(Endpoints.takeLeadership, withCaller: takeLeadership),
            show(Endpoints.history) { history },
        ]
    }

    private var history: HistoryDocument {
        HistoryDocument(
            group.replica, region: group.settings.region, departures: leaders.departures, missed: slots.informedLedger,
            at: UTCInstant(unixMilliseconds: Clock.unixMilliseconds()))
    }

    private func maintenance(_ body: MaintenanceRequest, _ act: OperatorAct) throws -> Answer<MaintenanceDocument> {
        func done(at index: LogIndex?) -> APIReply<MaintenanceDocument> {
            .document(
                MaintenanceDocument(
                    changed: index != nil, peer: body.peer, on: body.on, index: index,
                    leaderID: Int(group.replica.leaderID)))
        }
        try requireLeadership()
        let peer = PeerID(body.peer)
        let voters = group.replica.raft.members.voters
        guard voters.contains(peer) else { throw Rejection(.unknownPeer, "peer \(peer) is not in this group") }
        if let item = earlier(act) { return answer(done(at: item.index)) }
        if group.replica.isInMaintenance(peer) == body.on { return answer(done(at: nil)) }
        let others = voters.filter { $0 != peer && !group.replica.isInMaintenance($0) }
        let need = transfers.facts.usualNeed
        guard !body.on || others.contains(where: { transfers.obstacleToLeading($0, need: need) == nil }) else {
            let why =
                others.isEmpty
                ? "all others are in maintenance" : transfers.obstaclesToLeading(others, need: need)
            throw rejection(.maintenanceRefused, "no other peer could lead: \(why)")
        }
        return group.change(.record(.maintenance(peer, isOn: body.on, act))).assumeIsolated().flatMap { result in
            switch result {
            case .applied(let index, _):
                // A leader in maintenance starts its handover after the current step, so wait from the next one.
                group.eventLoop.submit {}.assumeIsolated().flatMap { transfers.handedOver() }.map {
                    done(at: index)
                }
                .nonisolated()
            case .refused(let refusal): answer(.rejected(rejection(for: refusal)))
            case .leadershipLost: answer(outcomeUnknown(act))
            }
        }.nonisolated()
    }

    private func transfer(_ body: TransferRequest, _ act: OperatorAct) throws -> Answer<TransferDocument> {
        try requireLeadership()
        if let item = earlier(act) {
            guard let ending = item.ending, case .transfer(let target) = item.event else {
                return answer(outcomeUnknown(act))
            }
            guard ending.isDone else {
                throw rejection(.transferFailed, "transfer to peer \(target): \(ending.summary)")
            }
            return answer(.document(TransferDocument(leaderID: target.value, term: ending.term)))
        }
        let need = transfers.facts.need
        let target = try transferTarget(body, need: need)
        func done() -> APIReply<TransferDocument> {
            .document(TransferDocument(leaderID: target.value, term: group.replica.raft.term))
        }
        if target == group.id { return answer(done()) }
        if let obstacle = transfers.obstacleToLeading(target, need: need) {
            throw rejection(.transferRefused, "peer \(target) could not take over: \(obstacle)")
        }
        return transfers.transfer(to: target, act).assumeIsolated().map { recorded, outcome in
            switch (recorded, outcome) {
            case (.refused(let refusal), _): .rejected(rejection(for: refusal))
            case (.leadershipLost, _), (.applied, .unknown), (.applied, nil): outcomeUnknown(act)
            case (.applied, .leaderIs(target)): done()
            case (.applied, let outcome?):
                .rejected(rejection(.transferFailed, "transfer to peer \(target): \(outcome.text)"))
            }
        }.nonisolated()
    }

    private func takeLeadership(_ request: Request, _ caller: Access.Caller) -> Answer<TakeLeadershipDocument> {
        transfers.takeLeadership(act(request, caller)).assumeIsolated().map { outcome in
            let info =
                switch (outcome, group.replica.raft.leader) {
                case (.leads, _): "peer \(group.id) leads"
                case (.refused(let leader, let why), _): "peer \(leader) leads and does not hand over: \(why)"
                case (.stillFollows, let peer?): "peer \(peer) still leads; peer \(group.id) did not take over in time"
                case (.stillFollows, nil): "no peer leads: the group has no quorum, or is just electing"
                }
            return .document(TakeLeadershipDocument(success: outcome == .leads, info: info), status: .created)
        }.nonisolated()
    }

    /// The peer that the request names, or else the best one in the requested site or in the group.
    private func transferTarget(_ body: TransferRequest, need: SuccessionNeed) throws -> PeerID {
        let raft = group.replica.raft
        let peers = membership.peers.filter { body.site == nil || $0.site == body.site }.map { PeerID($0.id) }
        guard !peers.isEmpty else {
            throw rejection(.unknownPeer, "no peer of this group stands in site \(body.site ?? "")")
        }
        let isInSite = body.site != nil && peers.contains(raft.id)
        guard
            let target = body.to.map({ PeerID($0) })
                ?? (isInSite ? raft.id : transfers.successor(among: peers, need: need))
        else {
            let why = transfers.obstaclesToLeading(peers.filter { $0 != raft.id }, need: need)
            throw rejection(.transferRefused, "no peer could take over: \(why)")
        }
        guard raft.members.voters.contains(target) else {
            throw rejection(.unknownPeer, "peer \(target) is not in this group")
        }
        return target
    }
}
