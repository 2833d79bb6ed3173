// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import HTTP
import ProducerHA
import Raft

// The routes with which one peer goes on without a quorum, and with which the others join it again.

extension NodeAPI {
    var survivorRoutes: [ServedEndpoint] {
        [
            operation(Endpoints.survive, survive),
            operation(Endpoints.rejoin, rejoin),
        ]
    }

    private func survive(_ body: OwnPeerRequest, _ act: OperatorAct) throws -> Answer {
        try requireOwn(body)
        if earlier(act) != nil { return answer(members) }
        if let refusal = node.replica.refusalOfSurvival(at: Clock.now()) {
            throw refusal == .hasQuorum ? rejection(.busy, refusal.message) : memberRefused(refusal.message)
        }
        // The survivor keeps only the last block of its log.
        if let attachment = local.attachment, let head = node.replica.state.head?.block,
            attachment.driver.status.head?.blockNumber ?? 0 < head.number || !attachment.driver.status.isReachable
        {
            throw memberRefused("the nodeos of peer \(node.id) must run and have block \(head.number) first")
        }
        // The request may have come over one of the links that end now, so the answer goes first.
        node.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(100)) {
            if node.replica.refusalOfSurvival(at: Clock.now()) == nil { local.survivors.survive(act) }
        }
        return answer(members)
    }

    private func rejoin(_ body: OwnPeerRequest, _: OperatorAct) throws -> Answer {
        try requireOwn(body)
        let isProducing = node.replica.state.region.activity == .active && node.replica.raft.leader != nil
        let meetsOtherGroup = node.links?.links.values.contains(where: \.isOfAnotherGroup) == true
        guard node.replica.supersededBy != nil || meetsOtherGroup && !isProducing else {
            throw memberRefused(
                isProducing
                    ? "peer \(node.id) is part of an active group"
                    : "peer \(node.id) has heard of no survivor: start that one, and check the network")
        }
        do { try local.survivors.rejoin() } catch { throw memberRefused("\(error)") }
        return answer(members)
    }

    private func requireOwn(_ body: OwnPeerRequest) throws {
        guard body.id == node.id.value else { throw Rejection(.unknownPeer, "this is peer \(node.id), not \(body.id)") }
    }
}

extension SurvivalRefusal {
    fileprivate var message: String {
        switch self {
        case .noData: "this peer has no data, or is still joining; choose another one, or begin a new group"
        case .witness: "a witness has no nodeos; choose another peer"
        case .hasQuorum: "the group has a leader, or had one a moment ago"
        case .cannotWrite: "this peer's disk is full or hangs, or its process ends"
        }
    }
}
