// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import NIOHTTP1

/// Finds the handler for an exact path. Unknown paths get 404, other methods 405. HEAD is served wherever GET is.
public struct Router {
    public typealias Handler = HTTPServer.Handler

    private let eventLoop: any EventLoop
    private let errorDocument: RefusalDocument
    /// By path, then by method.
    private var routes: [String: [String: Handler]] = [:]

    public init(eventLoop: any EventLoop, errorDocument: @escaping RefusalDocument) {
        self.eventLoop = eventLoop
        self.errorDocument = errorDocument
    }

    /// Each pair of method and path may be given once.
    public mutating func on(_ methods: [HTTPMethod], _ path: String, _ handler: @escaping Handler) {
        precondition(path.hasPrefix("/"), "the path \(path) does not start with a slash")
        for method in methods {
            precondition(routes[path]?[method.rawValue] == nil, "\(method) \(path) is routed twice")
            routes[path, default: [:]][method.rawValue] = handler
        }
    }

    public func handle(_ request: Request) -> EventLoopFuture<Response> {
        func refuse(_ refusal: HTTPRefusal) -> EventLoopFuture<Response> {
            eventLoop.makeSucceededFuture(refusal.response(errorDocument))
        }
        guard let handlers = routes[request.path] else { return refuse(.notFound(path: request.path)) }
        let method = request.method.rawValue
        if let handler = handlers[method] ?? (request.method == .HEAD ? handlers["GET"] : nil) {
            return handler(request)
        }
        let allowed: Set<String> = Set(handlers.keys).union(handlers["GET"] == nil ? [] : ["HEAD"])
        return refuse(.methodNotAllowed(method: method, path: request.path, allowed: allowed.sorted()))
    }
}
