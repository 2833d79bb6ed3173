// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The state and history of the link to one peer, for status and metrics.
public struct LinkStatus: Hashable, Sendable {
    /// In milliseconds since 1970; nil without a link.
    public var connectedSince: Int64?
    public var roundTrip: Duration?
    /// The peer's time of day minus this peer's, with an error of up to half a round trip.
    public var clockOffset: Duration?
    /// Bytes that wait to be sent.
    public var queuedBytes = 0
    /// Messages and reports since the start that were too large, or found the queue full.
    public var dropped: UInt64 = 0
    public var linksMade: UInt64 = 0
    /// Why one side refused the other; nil once a link is up.
    public var lastRefusal: String?
    /// Why the last link ended, or the last attempt to connect failed.
    public var lastFailure: String?
    /// The peer runs with the data of another group, so there is no link.
    public var isOfAnotherGroup = false
    /// The version with which the peer last greeted, if that is too old for a link.
    public var outdatedVersion: OutdatedVersion?
    /// The other end of the link; nil without a link.
    public var address: String?
    /// The addresses of two processes that both run as this peer; usually empty.
    public var copies: [String] = []
}

public enum TransportError: Error, Hashable, CustomStringConvertible {
    case cannotListen(address: String, reason: String)
    case tlsFiles(reason: String)

    public var description: String {
        switch self {
        case .cannotListen(let address, let reason):
            "cannot listen for peers on \(address): \(reason). Another process may hold the port (see ss -ltnp);"
                + " stop it, or change this peer's address on all peers."
        case .tlsFiles(let reason): "TLS cannot be set up: \(reason); correct the files"
        }
    }
}
