// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import HTTP
import NIOCore
import NIOHTTP1
import Vocabulary

/// What has become of a request to a peer. Every command judges a reply by this.
struct PeerReply: Sendable {
    enum Kind: Sendable {
        case done
        /// The request had no effect, and may soon succeed.
        case postponed
        /// The request had no effect.
        case refused
        /// The request had no effect, for lack of a valid token.
        case denied
        /// The peer has answered with a fault of its own, and may have made the change before it.
        case failed
        /// It may have been carried out.
        case unknown
        case notSent
    }

    let kind: Kind
    /// Nil if none has arrived.
    private(set) var answer: HTTPAnswer?
    /// Nil if the answer has none.
    private(set) var error: ErrorDocument?
    /// The reason, without the peer's name.
    let text: String

    var cause: FailureCause { error.map { .reported($0.error.name) } ?? .httpError }

    /// The error of a command whose request that peer has denied.
    func denial(by peer: String) -> CommandError {
        CommandError(.denied, cause: cause, "\(peer) denies the request (\(CredentialChoice.hint)): \(text)")
    }

    /// - Parameter receive: waits for the answer.
    init(_ receive: () throws -> HTTPAnswer) {
        let answer: HTTPAnswer
        do { answer = try receive() } catch {
            let isUnsent =
                (error as? HTTPClientError)?.conclusion != .outcomeUnknown && !(error is ClusterClient.Stopped)
            (kind, text) = (isUnsent ? .notSent : .unknown, "\(error)")
            return
        }
        let error = answer.status == .ok ? nil : try? ErrorDocument(json: answer.body.readableBytesView)
        (kind, text) = (
            Self.kind(of: answer.status, error: error?.error.name),
            error.map { printable($0.message, limit: 1000) } ?? "HTTP \(answer.status.code)"
        )
        (self.answer, self.error) = (answer, error)
    }

    private static func kind(of status: HTTPResponseStatus, error: String?) -> Kind {
        if status == .ok { return .done }
        if [.unauthorized, .forbidden].contains(status) { return .denied }
        // A proxy in front of the peer cannot tell what has become of the request.
        guard let error else { return status.code < 500 ? .failed : .unknown }
        return switch error {
        case ErrorKind.outcomeUnknown.name: .unknown
        case ErrorKind.internalError.name, ErrorKind.transferFailed.name: .failed
        default: ErrorKind.isTemporary(error) ? .postponed : .refused
        }
    }
}

extension ClusterClient {
    /// Repeats a request to one peer while that postpones it, and returns the last reply. Blocks like `wait(for:)`.
    func reply(repeatingFor timeout: Duration, to send: () -> EventLoopFuture<HTTPAnswer>) -> PeerReply {
        var reply = PeerReply { throw HTTPClientError.cancelled }
        Poll(every: OperationRunner.interval, timeout: timeout).run { () -> Poll.Step<Void> in
            reply = PeerReply { try wait(for: send()) }
            return .unless(reply.kind == .postponed ? reply.text : nil)
        }
        return reply
    }
}
