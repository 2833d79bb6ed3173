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

extension ActRunner {

    func inspect(_ name: String?, _ run: inout OwnPeerRun, peer: PeerName? = nil) throws(CommandError) -> RegionView {
        let view = inspector.clusterView()
        if view.isDenied {
            throw CommandError(
                "nothing was done: \(view.synopsis); \(CredentialChoice.hint)", name: "unauthorized", exitCode: 77)
        }
        let name = try view.regionName(of: peer, given: name)
        guard let region = view.region(named: name) else { throw view.unknown(name ?? "") }
        run.region = region.name
        guard region.up > 0 else {
            throw CommandError("nothing was done: \(region.synopsis)", name: "unreachable", exitCode: 69)
        }
        return region
    }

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
        let reply = inspector.reply(repeatingFor: .milliseconds(patienceMS)) {
            inspector.send(endpoint, to: peer.report.target, body: body)
        }
        let text = "\(peer.name): \(reply.text)"
        switch reply.kind {
        case .done: return
        case .notSent: throw .unreachable(text)
        case .unknown:
            throw CommandError(
                "whether it was done is unknown, see prodha status: \(text)", name: ErrorKind.outcomeUnknown.name,
                exitCode: OutcomeKind.unknown.exitCode)
        case .denied: throw CommandError(text, name: reply.name, exitCode: OutcomeKind.denied.exitCode)
        case .postponed, .refused, .failed:
            throw CommandError(text, name: reply.name, exitCode: OutcomeKind.refused.exitCode)
        }
    }

    func waitUntil(_ name: String?, atMost limit: Int64? = nil, _ isDone: (RegionView) -> Bool) -> Bool {
        let poll = Poll(every: Self.interval, timeout: .milliseconds(limit ?? patienceMS), progress: progress)
        let outcome = poll.run { () -> Poll.Step<Void> in
            let view = inspector.clusterView()
            guard let region = view.region(named: name) else { return .waiting("waiting: \(view.synopsis)") }
            return .unless(isDone(region) ? nil : "waiting: \(region.synopsis)")
        }
        return outcome.value != nil
    }
}

struct OwnPeerRun {
    let metadata: RequestMetadata
    var region: String?

    func outcome(_ kind: OutcomeKind, _ reason: String?, _ message: String) -> ActOutcome {
        ActOutcome(
            kind: kind, reason: reason, message: message, operation: metadata.operation ?? "", region: region,
            facts: [:])
    }

    func outcome(_ error: CommandError) -> ActOutcome { outcome(OutcomeKind(error), error.name, "\(error)") }
}

extension OutcomeKind {
    init(_ error: CommandError) {
        let kinds: [OutcomeKind] = [.unknown, .usage, .unreachable, .denied]
        self = kinds.first { $0.exitCode == error.exitCode } ?? .refused
    }
}

extension CommandError {
    static var notConfirmed: Self {
        Self("nothing was done: it was not confirmed", name: "not_confirmed", exitCode: OutcomeKind.refused.exitCode)
    }

    /// The operator was to confirm with the region's name.
    static func wrongName(_ answer: String?, of region: String) -> Self {
        guard let answer = answer?.filter({ !$0.isNewline }), !answer.isEmpty else { return notConfirmed }
        return Self(
            "nothing was done: the confirmation must be the region's name, \(printable(region, limit: 80)), and not "
                + "\(printable(answer, limit: 80)); --region chooses another region",
            name: notConfirmed.name, exitCode: notConfirmed.exitCode)
    }
}
