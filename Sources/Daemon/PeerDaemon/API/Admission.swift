// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Networking
import Vocabulary

/// What the API has seen since the process started.
final class APITraffic {
    /// Counted on the API's loop.
    let requests: NIOLockedValueBox<UInt64> = NIOLockedValueBox(0)
    var wrongTokens = WrongTokens()
    /// Somebody has called `can_produce` or `commit_block` since this peer started.
    var hasProducerCalled: Bool = false
}

/// Turns away the callers that may not make a request, before any handler sees it.
struct Admission {
    let group: any Group
    let live: LiveSettings
    let traffic: APITraffic

    private static let chainIsClosed: String =
        withoutEffect(
            "this peer serves the chain to other machines only with a token, or with api.remote_clients: true in its file"
        )
    private static let wrongAccount: ErrorKind = ErrorKind(
        name: ErrorKind.unauthorized.name, status: ErrorKind.unauthorized.status,
        what:
            withoutEffect(
                "This peer has no api.token_file, so only \(LocalAccount.privilegedText) may make this call",
                remedy: "use sudo.")
    )

    private func answer(_ response: Response) -> EventLoopFuture<Response> {
        group.eventLoop.makeSucceededFuture(response)
    }

    func guarded(_ need: Permission, _ handler: @escaping (Request) -> EventLoopFuture<Response>) -> Route {
        guarded(need, withCaller: { request, _ in handler(request) })
    }

    /// Runs `handler` only for authorized callers, and turns the errors that it throws into responses.
    func guarded(
        _ need: Permission, withCaller handler: @escaping (Request, Access.Caller) throws -> EventLoopFuture<Response>
    ) -> Route {
        Route(need: need) { request in
            do {
                // Following a link must not change anything.
                if need == .operating, request.isFromABrowser {
                    throw Rejection(.forbidden, withoutEffect("browsers may not make this call"))
                }
                switch live.access.verdict(need, request) {
                // The router serves HEAD wherever it serves GET.
                case .permitted where need == .operating && request.method == .HEAD:
                    throw Rejection(.forbidden, withoutEffect("a HEAD request must not change anything"))
                case .permitted(let caller): return try handler(request, caller)
                case .tokenMissing where need == .chain: throw Rejection(.unauthorized, Self.chainIsClosed)
                case .tokenMissing: throw Rejection(.unauthorized)
                case .wrongAccount: throw Rejection(Self.wrongAccount)
                case .forbidden: throw Rejection(.forbidden)
                case .tokenWrong: return refuseToken(request)
                }
            } catch {
                // Any other error means that the body, or a value in it, could not be parsed.
                return answer((error as? Rejection ?? .malformed("\(error)")).response)
            }
        }
    }

    /// Rejects requests from web pages and requests with a foreign `Host` header. Returns nil for all others.
    static func rejectForeign(_ request: Request, _ names: HostNames) -> Response? {
        if request.isFromAPage {
            return .error(.forbidden, message: withoutEffect("web pages may not call this API"))
        }
        // Health checks are exempt, because load balancers send their own name or that of the service.
        guard !request.path.hasPrefix(Endpoints.healthPrefix),
            let name = names.foreignName(in: request)
        else { return nil }
        return .error(
            .misdirected,
            message: withoutEffect(
                "this API is not called \(printable(name))",
                remedy: "use its address, or add the name to api.host_names"))
    }

    private func refuseToken(_ request: Request) -> EventLoopFuture<Response> {
        let response = Response.error(.unauthorized, message: withoutEffect("the token is none of this peer's"))
        if let times = traffic.wrongTokens.add(at: .now) {
            group.logger.warning(
                "a call of the API with a wrong token, \(printable(request.path)) from \(request.originText)\(times > 1 ? "; \(times) in all lately" : "")"
            )
        }
        return answer(response)
    }
}
