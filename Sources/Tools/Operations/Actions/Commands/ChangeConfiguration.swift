// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import HTTP
import NIOCore
import Vocabulary

// What `prodha config`, `token` and `region` have in common. Any region's leader takes a change, and the others learn of it.

extension OperationRunner {
    /// Like `perform`, in a region that has a leader at each attempt. A change may be repeated in another region, because
    /// equal entries merge.
    /// - Parameter prefersActive: the active region is asked even if the command's own has a leader.
    func performInAnyRegion(
        _ request: OperationRequest, prefersActive: Bool = false, _ body: (Attempt) throws -> CommandResult
    ) -> CommandResult {
        func ledRegion(in view: ClusterView) -> String? {
            guard request.region == nil else { return nil }
            let led: [RegionView] = view.regions.filter { $0.leaderStatus != nil }
            return (led.first { prefersActive && $0.isActive == true } ?? led.first)?.name
        }
        let patient: OperationRunner = OperationRunner(
            client, timeoutMS: timeoutMS + ConfigurationChangeDocument.spreadMS, progress: progress, ask: ask,
            skipsChecks: skipsChecks)
        return patient.perform(request, chooseRegion: ledRegion) { attempt in
            // The change is for all regions, so it does not matter which one is active.
            attempt.run.remark = nil
            return try body(attempt)
        }
    }
}

extension Attempt {
    /// Requests a change of the shared configuration.
    /// - Parameter state: what holds afterwards.
    func change<Change>(_ endpoint: ConfigurationEndpoint<Change>, _ change: Change, state: String) throws
        -> CommandResult
    {
        let reply: PeerReply = try post(endpoint, change, extraMS: ConfigurationChangeDocument.spreadMS)
        let answer: ConfigurationChangeDocument = try answer(in: reply)
        let pending: [String] = answer.pending.map { printable($0, limit: 80) }
        guard answer.changed else { return run.unchanged("\(state) already", ["pending": pending]) }
        let rest: String =
            pending.isEmpty
            ? "" : ". Not reached yet: \(enumeration(pending)); each takes the change when it hears of it"
        return run.done(state + rest, ["pending": pending])
    }
}

extension ClusterView {
    /// The peers of all regions that have given a status.
    var respondents: [PeerTarget] { regions.flatMap(\.respondents).map(\.report.target) }
}

extension ClusterClient {
    /// Sends one request to each of these peers at the same time. Blocks like `wait(for:)`.
    func ask(_ endpoint: some AnyEndpoint, body: [UInt8] = [], of peers: [PeerTarget]) -> [(PeerTarget, PeerReply)] {
        peers.map { ($0, send(endpoint, to: $0, body: body)) }.map { peer, call in
            (peer, PeerReply { try wait(for: call) })
        }
    }

    /// The documents of all peers that answer.
    /// - Throws: if no peer gives one.
    func documents<Answer: Document>(_ endpoint: ReadEndpoint<Answer>, in view: ClusterView) throws(CommandError)
        -> [(peer: PeerTarget, document: Answer)]
    {
        let replies: [(PeerTarget, PeerReply)] = ask(endpoint, of: view.respondents)
        let documents: [(peer: PeerTarget, document: Answer)] = replies.compactMap { peer, reply in
            reply.document().map { (peer, $0) }
        }
        guard documents.isEmpty else { return documents }
        if view.isDenied { throw .tokenRefused(view.synopsis) }
        if let (peer, reply) = replies.first(where: { $0.1.kind == .denied }) { throw reply.denial(by: peer.name) }
        guard let (peer, reply) = replies.first else { throw .refused(.noAnswer, view.synopsis, as: .unreachable) }
        throw CommandError.refused(reply.cause, "\(peer.name): \(reply.text)")
            .followed(by: "If it runs an earlier version, upgrade it")
    }
}

extension PeerReply {
    func document<Answer: Document>() -> Answer? {
        kind == .done ? answer.flatMap { try? Answer(json: $0.body.readableBytesView) } : nil
    }
}
