// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Vocabulary

/// The operator's order to add a peer to a region. `prodha setup` writes it into the new machine's certificate, so only
/// the holder of the CA's key can give it. It works once, because a region never uses an id again.
public struct PeerInvitation: Hashable, Sendable {
    private static let scheme: String = "prodha"
    private static let path: String = "join"

    public var region: String
    public var id: Int
    /// Where the other peers connect.
    public var address: HostPort
    public var site: String?
    public var isWitness: Bool

    public init(region: String, id: Int, address: HostPort, site: String? = nil, isWitness: Bool = false) {
        self.region = region
        self.id = id
        self.address = address
        self.site = site
        self.isWitness = isWitness
    }

    /// The certificate's subject alternative name, like `prodha:join?region=east&id=4&address=bp4:8988`.
    public var uri: String {
        let members: [(String, String?)] = [
            ("region", region), ("id", "\(id)"), ("address", "\(address)"), ("site", site),
            ("witness", isWitness ? "true" : nil),
        ]
        var parts: URLComponents = URLComponents()
        (parts.scheme, parts.path) = (Self.scheme, Self.path)
        parts.queryItems = members.compactMap { name, value in value.map { URLQueryItem(name: name, value: $0) } }
        return parts.string ?? ""
    }

    /// Nil for any other URI.
    public init?(uri: String) {
        guard let parts = URLComponents(string: uri), parts.scheme == Self.scheme, parts.path == Self.path else {
            return nil
        }
        func value(_ name: String) -> String? { parts.queryItems?.first { $0.name == name }?.value }
        guard let region = value("region"), let id = value("id").flatMap({ Int32($0) }), id >= 0,
            let address = value("address").flatMap({ try? HostPort(parsing: $0) })
        else { return nil }
        self.init(
            region: region, id: Int(id), address: address, site: value("site"), isWitness: value("witness") == "true")
    }
}
