// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A request of the HTTP API, without its types.
public protocol AnyEndpoint: Sendable {
    /// Clients use the first one. HEAD is served wherever GET is.
    var methods: [EndpointMethod] { get }
    var path: String { get }
    /// What the caller needs. A peer that forwards the request demands at least as much.
    var permission: Permission { get }
    /// The body may hold a block, so it may be large.
    var takesBlock: Bool { get }
}

public enum EndpointMethod: String, Sendable {
    case get = "GET"
    case post = "POST"
    case options = "OPTIONS"
}

/// The declaration of one request, from which the router, forwarding, the clients and the reference all work.
/// `Endpoints` has them all.
public struct Endpoint<Body, Answer>: AnyEndpoint {
    public let methods: [EndpointMethod]
    public let path: String
    public let permission: Permission
    public let takesBlock: Bool

    init(_ methods: [EndpointMethod], _ path: String, needs permission: Permission, takesBlock: Bool = false) {
        self.methods = methods
        self.path = path
        self.permission = permission
        self.takesBlock = takesBlock
    }
}

extension AnyEndpoint {
    /// - Parameter query: without the question mark, and already escaped.
    public func path(query: String?) -> String { query.map { "\(path)?\($0)" } ?? path }
}

/// The request has no body. Its arguments, if any, are in the query.
public enum NoBody {}

/// A body or an answer that is not one of this API's JSON documents: text, a packed block, or nodeos's own format.
public enum OtherContent {}

/// A request that reads.
public typealias ReadEndpoint<Answer> = Endpoint<NoBody, Answer>

extension Endpoint where Body == NoBody {
    static func read(_ path: String, needs permission: Permission = .reading) -> Self {
        Self([.get, .post], path, needs: permission)
    }

    /// HAProxy's checks use OPTIONS by default.
    static func check(_ name: String) -> Self {
        Self([.get, .post, .options], Endpoints.healthPrefix + name, needs: .nothing)
    }

    /// Scripts written for EOSIO-Taurus use GET for its changes.
    static func taurusChange(_ path: String) -> Self { Self([.get, .post], path, needs: .operating) }
}
