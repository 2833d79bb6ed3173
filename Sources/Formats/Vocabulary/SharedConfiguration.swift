// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// What all peers of all regions have in common: settings, tokens, regions and the places of peers.
///
/// Each region keeps it in its own log, and regions cannot agree on an order of changes while one of them is down. So it
/// is a set of entries, of which the newest one for each subject counts. Merging gives the same result in any order and
/// however often it is repeated. An entry that removes something stays, so that an older copy cannot bring that back.
public struct SharedConfiguration: Hashable, Sendable {
    /// The most entries that are kept. A command may fill half of that, so that the entries of regions which were
    /// separated still fit together.
    public static let capacity: Int = 4096
    /// The longest value of a setting, in bytes.
    public static let longestValue: Int = 8192

    public struct PeerKey: Hashable, Sendable, CustomStringConvertible {
        public var region: String
        public var id: Int

        public init(region: String, id: Int) { (self.region, self.id) = (region, id) }

        public var description: String { "\(region)/\(id)" }
        /// The name in the certificate that `prodha setup` issues.
        public var usualCertificateName: String { "\(region)-\(id)" }
    }

    public struct Place: Hashable, Sendable {
        /// The most addresses in `former`.
        public static let mostFormer: Int = 16

        public var address: HostPort
        /// As other regions call it.
        public var api: ServiceURL
        /// The addresses and APIs that the peer has left, oldest first. A file that still has one of them is out of
        /// date. A file with any other address was edited on purpose and wins, which is the way to move the machines of
        /// a region that has no quorum.
        public var former: [HostPort]

        public init(address: HostPort, api: ServiceURL, former: [HostPort] = []) {
            (self.address, self.api, self.former) = (address, api, former.suffix(Self.mostFormer))
        }
    }

    /// The place is nil for a removed peer.
    public typealias ChangedPeer = (id: Int, place: Place?, certificateName: String)

    public enum TokenState: String, Codable, Hashable, Sendable, CaseIterable {
        case operating
        case reading
        case revoked
    }

    public enum Item: Hashable, Sendable {
        /// The value is JSON, or nil if the key is not set.
        case setting(key: String, value: String?)
        case token(hash: String, name: String, TokenState)
        /// The hash of the token that root has on a peer's machine. The peer writes this entry itself.
        case rootToken(PeerKey, hash: String)
        case region(name: String, isPresent: Bool)
        /// The place is nil once the peer is removed.
        case peer(PeerKey, Place?, certificateName: String)
    }

    public struct Entry: Hashable, Sendable {
        public var item: Item
        /// Unix milliseconds, or more if that is needed to follow every entry that its writer knew.
        public var version: Int64
        public var act: OperatorAct

        public init(_ item: Item, version: Int64, act: OperatorAct) {
            (self.item, self.version, self.act) = (item, version, act)
        }

        /// Rule "revoked for good": no entry replaces the revocation of a token, whatever its version. Say east revokes
        /// a token while west is cut off, and a script adds the same token in west a minute later. If the newer entry
        /// won, the token would work again in both regions once they hear each other.
        func replaces(_ other: Entry) -> Bool {
            guard item.isRevocation == other.item.isRevocation else { return item.isRevocation }
            return (version, act.operation, act.from) > (other.version, other.act.operation, other.act.from)
        }
    }

    private var bySubject: [String: Entry] = [:]

    public init(_ entries: [Entry] = []) { merge(entries) }

    public var isEmpty: Bool { bySubject.isEmpty }
    public var count: Int { bySubject.count }
    /// In the order of their subjects, so that equal configurations have equal bytes.
    public var entries: [Entry] { bySubject.sorted { $0.key < $1.key }.map(\.value) }
    public var items: [Item] { entries.map(\.item) }
    /// The version of the newest entry, or 0.
    public var version: Int64 { bySubject.values.map(\.version).max() ?? 0 }

    /// Those of `entries` that a merge would take.
    public func news(among entries: [Entry]) -> [Entry] {
        var copy: SharedConfiguration = self
        return copy.merge(entries)
    }

    /// - Returns: the entries that were taken.
    @discardableResult
    public mutating func merge(_ entries: [Entry]) -> [Entry] {
        entries.filter { entry in
            let subject: String = entry.item.subject
            guard bySubject[subject].map(entry.replaces) ?? (count < Self.capacity) else { return false }
            bySubject[subject] = entry
            return true
        }
    }

    /// The entries with which a change replaces what this configuration has. Items that it has already get none.
    public func entries(for items: [Item], _ act: OperatorAct) -> [Entry] {
        let version: Int64 = max(version + 1, act.at.unixMilliseconds)
        return items.filter { bySubject[$0.subject]?.item != $0 }.map { Entry($0, version: version, act: act) }
    }

    /// The values of the keys that are set, as JSON.
    public var settings: [String: String] {
        bySubject.values.reduce(into: [:]) { settings, entry in
            if case .setting(let key, let value) = entry.item { settings[key] = value }
        }
    }

    /// The peers of a region that an operator has added, moved or removed, in the order of their ids.
    public func peers(of region: String) -> [ChangedPeer] {
        bySubject.values.compactMap { entry -> ChangedPeer? in
            guard case .peer(let peer, let place, let name) = entry.item, peer.region == region else { return nil }
            return (peer.id, place, name)
        }.sorted { $0.id < $1.id }
    }

    /// Whether an operator has added or removed the region; nil if only files have named it.
    public func isPresent(region name: String) -> Bool? {
        guard case .region(_, let isPresent)? = bySubject[Item.region(name: name, isPresent: true).subject]?.item else {
            return nil
        }
        return isPresent
    }

    /// The present regions.
    /// - Parameter listed: those of a peer's file.
    public func regions(startingWith listed: [String]) -> [String] {
        let added: [String] = items.compactMap { if case .region(let name, true) = $0 { name } else { nil } }
        return listed.filter { isPresent(region: $0) != false } + added.filter { !listed.contains($0) }
    }
}

extension SharedConfiguration.Item {
    fileprivate var subject: String {
        switch self {
        case .setting(let key, _): "setting \(key)"
        case .token(let hash, _, _): "token \(hash)"
        case .rootToken(let peer, _): "root \(peer)"
        case .region(let name, _): "region \(name)"
        case .peer(let peer, _, _): "peer \(peer)"
        }
    }

    fileprivate var isRevocation: Bool { if case .token(_, _, .revoked) = self { true } else { false } }

    /// For the history and the log. Nil for what a peer writes by itself.
    public var summary: String? {
        switch self {
        case .setting(let key, let value?): "\(key) is \(value)"
        case .setting(let key, nil): "\(key) is unset"
        case .token(let hash, let name, let state):
            "token \(name.isEmpty ? Self.shortID(ofToken: hash) : name) is \(state == .revoked ? "revoked" : "added")"
        case .rootToken: nil
        case .region(let name, let isPresent): "region \(name) is \(isPresent ? "added" : "removed")"
        case .peer(let peer, let place?, _): "peer \(peer) is at \(place.address)"
        case .peer(let peer, nil, _): "peer \(peer) is removed"
        }
    }

    /// By which an operator can name a token that has no name.
    public static func shortID(ofToken hash: String) -> String { String(hash.prefix(8)) }
}
