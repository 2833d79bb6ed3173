// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import Raft
import RegionRules
import ReplicatedState
import Transport
import Vocabulary

/// The routes with which one peer goes on without a quorum, and with which the others join it again.
struct SurvivorAPI: APISection {
    let group: any Group
    let regions: RegionService
    let survivors: SurvivorWatch
    let members: () -> APIReply<MembersDocument>

    var routes: [ServedEndpoint] {
        [
            operation(Endpoints.survive, survive),
            operation(Endpoints.rejoin, rejoin),
        ]
    }

    private func survive(_ body: OwnPeerRequest, _ act: OperatorAct) throws -> Answer<MembersDocument> {
        try requireOwn(body)
        if earlier(act) != nil { return answer(members()) }
        if let refusal = group.replica.refusalOfSurvival(at: Clock.now()) {
            throw refusal == .hasQuorum ? rejection(.busy, refusal.message) : memberRefused(refusal.message)
        }
        do { try regions.rules.checkSurvival(body) } catch { throw rejection(for: error) }
        // The request may have come over one of the links that end now, so the answer goes first.
        group.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(100)) {
            if group.replica.refusalOfSurvival(at: Clock.now()) == nil { survivors.survive(act) }
        }
        return answer(members())
    }

    private func rejoin(_ body: OwnPeerRequest, _: OperatorAct) throws -> Answer<MembersDocument> {
        try requireOwn(body)
        let isProducing = group.replica.state.region.activity == .active && group.replica.raft.leader != nil
        let meetsOtherGroup = group.links?.links.values.contains(where: \.isOfAnotherGroup) == true
        guard group.replica.supersededBy != nil || meetsOtherGroup && !isProducing else {
            throw memberRefused(
                isProducing
                    ? "peer \(group.id) is part of an active group"
                    : "peer \(group.id) has heard of no survivor: start that one, and check the network")
        }
        do { try survivors.rejoin() } catch { throw memberRefused("\(error)") }
        return answer(members())
    }

    private func requireOwn(_ body: OwnPeerRequest) throws {
        guard body.id == group.id.value else {
            throw Rejection(.unknownPeer, "this is peer \(group.id), not \(body.id)")
        }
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
