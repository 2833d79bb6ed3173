// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Networking

/// Why no connection came about.
public struct ConnectFailure: Hashable, Sendable, CustomStringConvertible {
    public enum Kind: Hashable, Sendable { case refused, timedOut, unknownHost, other }

    public var kind: Kind
    /// The server's address.
    public var place: String
    public var reason: String

    init(_ place: String, _ reason: String, kind: Kind = .other) {
        self.kind = kind
        self.place = place
        self.reason = reason
    }

    init(_ place: String, error: any Error) { self.init(place, plainReason(error), kind: Self.kind(of: error)) }

    private static func kind(of error: any Error) -> Kind {
        switch error {
        case _ where error.isRefusedConnection: .refused
        case ChannelError.connectTimeout, NameResolver.Failure.noAnswer: .timedOut
        case NameResolver.Failure.unknown: .unknownHost
        default: .other
        }
    }

    public var description: String { "\(place): \(reason)" }
}
