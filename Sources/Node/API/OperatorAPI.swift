// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import HTTP
import NIOCore
import ProducerHA
import Raft

// The routes for maintenance, leadership transfer and the history.

extension NodeAPI {
    var operatorRoutes: [ServedEndpoint] {
        [
            operation(Endpoints.maintenance, maintenance),
            operation(Endpoints.transfer, transfer),
            show(Endpoints.history) { history },
        ]
    }

    private var history: HistoryDocument {
        HistoryDocument(
            node.replica, region: node.settings.region, departures: local.leaders.departures, missed: local.slots.list,
            at: UTCInstant(unixMilliseconds: Clock.unixMilliseconds()))
    }

    private func maintenance(_ body: MaintenanceRequest, _ act: OperatorAct) throws -> Answer {
        func done(at index: LogIndex?) -> Response {
            .document(
                MaintenanceDocument(
                    changed: index != nil, peer: body.peer, on: body.on, index: index,
                    leaderID: Int(node.replica.leaderID)))
        }
        try requireLeadership()
        let peer = PeerID(body.peer)
        let voters = node.replica.raft.members.voters
        guard voters.contains(peer) else { throw Rejection(.unknownPeer, "peer \(peer) is not in this group") }
        if let item = earlier(act) { return answer(done(at: item.index)) }
        if node.replica.isInMaintenance(peer) == body.on { return answer(done(at: nil)) }
        let others = voters.filter { $0 != peer && !node.replica.isInMaintenance($0) }
        guard !body.on || others.contains(where: { local.transfers.obstacleToLeading($0) == nil }) else {
            let why = others.isEmpty ? "all others are in maintenance" : local.transfers.obstaclesToLeading(others)
            throw rejection(.maintenanceRefused, "no other peer could lead: \(why)")
        }
        return node.change(.record(.maintenance(peer, isOn: body.on, act))).assumeIsolated().flatMap { result in
            switch result {
            case .applied(let index, _):
                // A leader in maintenance starts its handover after the current step, so wait from the next one.
                node.eventLoop.submit {}.assumeIsolated().flatMap { local.transfers.handedOver() }.map {
                    done(at: index)
                }
                .nonisolated()
            case .refused(let refusal): answer(rejection(for: refusal).response)
            case .leadershipLost: answer(outcomeUnknown(act))
            }
        }.nonisolated()
    }

    private func transfer(_ body: TransferRequest, _ act: OperatorAct) throws -> Answer {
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
        let target = try transferTarget(body)
        func done() -> Response { .document(TransferDocument(leaderID: target.value, term: node.replica.raft.term)) }
        if target == node.id { return answer(done()) }
        if let obstacle = local.transfers.obstacleToLeading(target) {
            throw rejection(.transferRefused, "peer \(target) could not take over: \(obstacle)")
        }
        return local.transfers.transfer(to: target, act).assumeIsolated().map { recorded, outcome in
            switch (recorded, outcome) {
            case (.refused(let refusal), _): rejection(for: refusal).response
            case (.leadershipLost, _), (.applied, .unknown), (.applied, nil): outcomeUnknown(act)
            case (.applied, .leaderIs(target)): done()
            case (.applied, let outcome?):
                rejection(.transferFailed, "transfer to peer \(target): \(outcome.text)").response
            }
        }.nonisolated()
    }

    /// The peer that the request names, or else the best one in the requested site or in the group.
    private func transferTarget(_ body: TransferRequest) throws -> PeerID {
        let raft = node.replica.raft
        let peers = local.membership.peers.filter { body.site == nil || $0.site == body.site }.map { PeerID($0.id) }
        guard !peers.isEmpty else {
            throw rejection(.unknownPeer, "no peer of this group stands in site \(body.site ?? "")")
        }
        let isInSite = body.site != nil && peers.contains(raft.id)
        guard let target = body.to.map({ PeerID($0) }) ?? (isInSite ? raft.id : local.transfers.successor(among: peers))
        else {
            let why = local.transfers.obstaclesToLeading(peers.filter { $0 != raft.id })
            throw rejection(.transferRefused, "no peer could take over: \(why)")
        }
        guard raft.members.voters.contains(target) else {
            throw rejection(.unknownPeer, "peer \(target) is not in this group")
        }
        return target
    }
}
