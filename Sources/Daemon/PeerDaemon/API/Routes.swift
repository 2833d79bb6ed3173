// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import NIOHTTP1

/// A handler that checks its caller, and the permission that it demands.
struct Route {
    let need: Permission
    let handle: Router.Handler
}

/// The API's routes. It knows what each one demands, so that a forwarding peer can demand the same.
struct Routes {
    private var router: Router
    private var needs: [String: Permission] = [:]

    init(eventLoop: any EventLoop, errorDocument: @escaping RefusalDocument) {
        router = Router(eventLoop: eventLoop, errorDocument: errorDocument)
    }

    /// Each path may be given once.
    mutating func on(_ methods: [HTTPMethod], _ path: String, _ route: Route) {
        precondition(needs.updateValue(route.need, forKey: path) == nil, "\(path) is routed twice")
        router.on(methods, path, route.handle)
    }

    mutating func add(_ served: ServedEndpoint, behind admission: Admission) {
        let endpoint = served.endpoint
        let route = admission.guarded(endpoint.permission, withCaller: served.handle)
        on(endpoint.methods.map { HTTPMethod(rawValue: $0.rawValue) }, endpoint.path, route)
    }

    /// What the route demands; nil for a path that is not routed.
    func need(of path: String) -> Permission? { needs[path] }

    func handle(_ request: Request) -> EventLoopFuture<Response> { router.handle(request) }

    /// What the caller of a forwarded request must be permitted at the forwarding peer. Nobody may use a peer as a relay
    /// without `reading`. A route that this version does not know may change anything.
    func needForForwarding(_ path: String) -> Permission {
        let need: Permission = needs[path] ?? ChainReads.endpoint(at: path)?.permission ?? .operating
        return need.covers(.reading) ? need : .reading
    }

    /// Whether a path consists of names only. No server or proxy can then decode or normalize it into another route.
    static func isPlain(_ path: String) -> Bool {
        let slash: UInt8 = UInt8(ascii: "/")
        guard path.utf8.first == slash else { return false }
        var last: UInt8 = 0
        for byte in path.utf8 {
            guard byte == slash ? last != slash : isPartOfName(byte) else { return false }
            last = byte
        }
        return last != slash
    }

    private static func isPartOfName(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "0"..."9", "_": true
        default: false
        }
    }
}
