// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// A peer to send requests to.
public struct PeerTarget: Hashable, Sendable {
    public enum Origin: Hashable, Sendable {
        /// The configuration file lists the peer.
        case file
        /// The operator gave its API address.
        case given
        /// Another peer reported it.
        case derived
    }

    /// If only an API address was given, `region` and `id` are nil until the peer has answered.
    public var region: String?
    public var id: Int?
    /// Nil if another peer reported this one without an API address.
    public var api: ServiceURL?
    public var origin: Origin

    public init(region: String?, id: Int?, api: ServiceURL?, origin: Origin) {
        self.region = region
        self.id = id
        self.api = api
        self.origin = origin
    }

    /// "peer 2", or the API address while the id is unknown.
    public var name: String { id.map { "peer \($0)" } ?? api?.place ?? "a peer" }
    /// The operator named this API, in a file or an option. Only such APIs receive the token.
    package var isNamed: Bool { origin == .file || origin == .given }

    package func isSamePeer(as other: PeerTarget) -> Bool { region == other.region && id == other.id }
}

extension PeerTarget {
    /// `east/2`, or the API while region and id are not known.
    public var label: String {
        guard let region, let id else { return api?.place ?? "?" }
        return "\(region)/\(id)"
    }
}

/// The peer of the machine that the command runs on.
package struct MachinePeer: Hashable, Sendable {
    package let region: String
    package let id: Int
    /// The peer's systemd unit.
    let service: String
    let file: String

    package init(region: String, id: Int, service: String, file: String) {
        (self.region, self.id, self.service, self.file) = (region, id, service, file)
    }
}
