// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import CommandKit
import HTTP
import NIOCore
import Vocabulary

/// The calls with which `prodha reinit` and `prodha snapshot` reach the peers. They block like `wait(for:)`.
extension ClusterClient {
    /// A peer has to ask its nodeos, which may be busy.
    private static let questionTimeoutMS: Int64 = 10_000

    package func snapshots(of peer: PeerTarget) throws(CommandError) -> SnapshotsDocument {
        try answer(of: peer) { send(Endpoints.snapshots, to: peer, timeoutMS: Self.questionTimeoutMS) }
    }

    /// Asks the peers side by side, and returns the answers in their order.
    package func ask<Answer: Document>(_ endpoint: ReadEndpoint<Answer>, query: String? = nil, of peers: [PeerTarget])
        -> [Result<Answer, CommandError>]
    {
        let calls = peers.map { send(endpoint, query: query, to: $0, timeoutMS: Self.questionTimeoutMS) }
        return zip(peers, calls).map { peer, call in
            Result { () throws(CommandError) -> Answer in try PeerReply { try wait(for: call) }.document(of: peer) }
        }
    }

    package func call<Change, Result: Document>(
        _ endpoint: OperatorEndpoint<Change, Result>, _ change: Change, at peer: PeerTarget, who: String
    ) throws(CommandError) -> Result {
        let body = RequestMetadata(who: who).body(requesting: change)
        return try answer(of: peer) { send(endpoint, to: peer, body: body, timeoutMS: Self.questionTimeoutMS) }
    }

    private func answer<Result: Document>(of peer: PeerTarget, to send: () -> EventLoopFuture<HTTPAnswer>)
        throws(CommandError) -> Result
    {
        try reply(repeatingFor: .milliseconds(Self.questionTimeoutMS), to: send).document(of: peer)
    }
}

extension PeerReply {
    func document<Result: Document>(of peer: PeerTarget) throws(CommandError) -> Result {
        let json = try success(of: peer).body.readableBytesView
        do { return try Result(json: json) } catch { throw .unreachable("\(peer.name) gives a bad answer: \(error)") }
    }

    /// Whatever another attempt or another peer may overcome is reported as `unreachable`.
    func success(of peer: PeerTarget) throws(CommandError) -> HTTPAnswer {
        guard let answer else { throw .unreachable("\(peer.name) does not answer: \(text)") }
        let message = "\(peer.name): \(text)"
        switch kind {
        case .done: return answer
        case .denied: throw .denied("\(message); \(PeerFailure.remedyForDenial)")
        case .postponed, .failed, .unknown, .notSent: throw .unreachable(message)
        case .refused:
            throw CommandError(.refused, message)
        }
    }
}
