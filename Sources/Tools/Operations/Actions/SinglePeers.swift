// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import HTTP
import NIOCore
import Vocabulary

// What `survive`, `rejoin` and `discard-loss` have in common. They concern single peers, and need no leader.

extension RegionView {
    var obsoletePeers: [PeerView] { respondents.filter { $0.status?.production.reason == .groupSuperseded } }

    /// The peers that seem to be down, but run with the data of another group.
    var peersOfOtherGroups: [Int] { Set(answers.flatMap { $0.status.evidence.peersOfOtherGroups }).sorted() }
}

extension OperationRun {
    /// The request's region, of which at least one peer answers.
    func inspect(naming peer: PeerName? = nil) throws(CommandError) -> RegionView {
        let view: ClusterView = runner.client.clusterView()
        if view.isDenied { throw .tokenRefused(view.synopsis) }
        let name: String? = try view.regionName(of: peer, given: region?.name ?? request.region)
        guard let found = view.region(named: name) else { throw view.unknown(name ?? "") }
        region = found
        guard found.up > 0 else { throw .refused(.noAnswer, found.synopsis, as: .unreachable) }
        return found
    }
}

extension OperationRunner {
    func call(
        _ endpoint: OperatorEndpoint<OwnPeerRequest, MembersDocument>, of peer: PeerView, _ metadata: RequestMetadata
    ) throws(CommandError) {
        try call(endpoint, OwnPeerRequest(id: peer.id ?? -1), of: peer, metadata)
    }

    /// Repeats the request while the peer is busy.
    func call<Change, Answer>(
        _ endpoint: OperatorEndpoint<Change, Answer>, _ change: Change, of peer: PeerView, _ metadata: RequestMetadata
    ) throws(CommandError) {
        let body = metadata.body(requesting: change)
        let reply = client.reply(repeatingFor: .milliseconds(timeoutMS)) {
            client.send(endpoint, to: peer.report.target, body: body)
        }
        let text = "\(peer.name): \(reply.text)"
        switch reply.kind {
        case .done: return
        case .notSent: throw .unreachable(text)
        case .unknown:
            throw CommandError(
                .unknown, cause: .peerError(.outcomeUnknown),
                "whether it was done is unknown, see prodha status: \(text)")
        case .denied: throw reply.denial(by: peer.name)
        case .postponed, .refused, .failed: throw CommandError(.refused, cause: reply.cause, text)
        }
    }

    func waitUntil(_ name: String?, atMost limit: Int64? = nil, _ isDone: (RegionView) -> Bool) -> Bool {
        let poll = Poll(every: Self.interval, timeout: .milliseconds(limit ?? timeoutMS), progress: progress)
        let outcome = poll.run { () -> Poll.Step<Void> in
            let view = client.clusterView()
            guard let region = view.region(named: name) else { return .waiting("waiting: \(view.synopsis)") }
            return .unless(isDone(region) ? nil : "waiting: \(region.synopsis)")
        }
        return outcome.value != nil
    }
}
