// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOHTTP1
import Vocabulary

/// A response that this module gives instead of the server's handler.
public enum HTTPRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    case notFound(path: String)
    case methodNotAllowed(method: String, path: String, allowed: [String])
    case malformedRequest(what: String)
    case requestTimeout(afterSeconds: Int64)
    case bodyTooLarge(limitBytes: Int)
    case headersTooLarge(limitBytes: Int)
    case tooManyConnections(limit: Int)
    case tooManyOfOneAddress(limit: Int)
    case tooManyBodies(limitBytes: Int)
    case tooManyAnswers(limitBytes: Int)
    /// There was no room on the way to a `RemoteHandler`.
    case tooManyRequests
    /// The handler's future failed. The log has the cause, the response does not.
    case handlerFailed

    public var status: HTTPResponseStatus { kind.status }
    /// The error's name in an error document.
    public var name: String { kind.name }

    private var kind: (status: HTTPResponseStatus, name: String) {
        switch self {
        case .notFound: (.notFound, "not_found")
        case .methodNotAllowed: (.methodNotAllowed, "method_not_allowed")
        case .malformedRequest: (.badRequest, "malformed_request")
        case .requestTimeout: (.requestTimeout, "request_timeout")
        case .bodyTooLarge: (.payloadTooLarge, "body_too_large")
        case .headersTooLarge: (.requestHeaderFieldsTooLarge, "headers_too_large")
        case .tooManyConnections, .tooManyOfOneAddress: (.serviceUnavailable, "too_many_connections")
        case .tooManyBodies, .tooManyAnswers, .tooManyRequests: (.serviceUnavailable, "overloaded")
        case .handlerFailed: (.internalServerError, "internal_error")
        }
    }

    public var description: String {
        switch self {
        case .notFound(let path):
            "There is nothing at \(path); check the path."
        case .methodNotAllowed(let method, let path, let allowed):
            "\(path) does not take \(method), only \(allowed.joined(separator: ", "))."
        case .malformedRequest(let what):
            withoutEffect("This is not a request that HTTP/1.1 allows: \(what)") + "."
        case .requestTimeout(let seconds):
            withoutEffect("The request had not arrived whole after \(seconds) s", remedy: "send it again") + "."
        case .bodyTooLarge(let limit):
            withoutEffect("The body is over the \(limit) bytes that this call takes") + "."
        case .headersTooLarge(let limit):
            withoutEffect("The request's head is over \(limit) bytes or has too many fields or parameters") + "."
        case .tooManyConnections(let limit):
            withoutEffect(
                "All \(limit) connections are taken", remedy: "try again, and close connections that are not needed")
                + "."
        case .tooManyOfOneAddress(let limit):
            withoutEffect(
                "This address has \(limit) connections already, and no more are served",
                remedy: "close those that are not needed") + "."
        case .tooManyBodies(let limit):
            withoutEffect("Requests of more than \(limit) bytes together are under way", remedy: "try again") + "."
        case .tooManyAnswers(let limit):
            "Answers of more than \(limit) bytes together wait for their readers. Try again."
        case .tooManyRequests:
            withoutEffect("Too many requests are waiting", remedy: "try again") + "."
        case .handlerFailed:
            "The request could not be served because of an error on this side; its log says which."
        }
    }

    func response(_ document: RefusalDocument) -> Response {
        var response = document(self)
        response.status = status
        if case .methodNotAllowed(_, _, let allowed) = self {
            response.headers.replaceOrAdd(name: "allow", value: allowed.joined(separator: ", "))
        }
        if case .tooManyRequests = self { response.headers.replaceOrAdd(name: "retry-after", value: "1") }
        return response
    }
}

/// Turns a refusal into an error document. The status and the headers `Connection` and `Allow` are set afterwards.
public typealias RefusalDocument = (HTTPRefusal) -> Response
