// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import Configuration
import Vocabulary

/// The peers that a command starts with, and the settings for calling them.
public struct PeerSource: Hashable, Sendable {
    /// The peers of the default region come first.
    public var targets: [PeerTarget]
    /// The targets are API addresses, and all other peers are discovered from their answers.
    public var isSeed = false
    /// The configuration file that `targets` was read from.
    public var file: String?
    /// The first error of `file`. If there is one, everything else is from the file's `LastGoodCopy`.
    public var errorOfFile: Diagnostic?
    /// The configuration file's quorum size, by region.
    var quorum: [String: Int] = [:]
    /// The CA of the APIs' certificates.
    var authorityFile: String?
    package var tokenFile: String?
    /// For a user who may not read `tokenFile`.
    var readTokenFile: String?
    /// See `RootToken`.
    var rootSecretFile: String?
    /// This machine's configuration, if the command does without it only because this user may not read it.
    public var deniedFile: DeniedRead?
    var ports: PeerPorts?

    /// All peers of all regions in a configuration file.
    public static func directory(_ directory: PeerDirectory) -> PeerSource {
        // Whoever can read the tokens of this machine's peer may operate it. Other files describe other machines.
        let isOwn = UsualFile.isUsual(directory.file)
        return PeerSource(
            targets: directory.targets, file: directory.file, quorum: [directory.regionName: directory.quorumSize],
            authorityFile: directory.apiAuthorityFile, tokenFile: isOwn ? directory.apiTokenFile : nil,
            readTokenFile: isOwn ? directory.apiReadTokenFile : nil,
            rootSecretFile: isOwn ? directory.rootSecretFile : nil)
    }

    /// The same, with the peers' own ports as a second way to a status.
    /// - Parameter configuration: nil if the file does not say which peer it is for.
    public static func directory(
        _ directory: PeerDirectory, _ configuration: Configuration?, environment: [String: String]
    ) -> PeerSource {
        var source = Self.directory(directory)
        source.ports = PeerPorts(directory, configuration, environment: environment)
        return source
    }

    public static func api(_ url: ServiceURL) -> PeerSource { apis([url]) }

    static func apis(_ urls: [ServiceURL]) -> PeerSource {
        PeerSource(targets: urls.map { PeerTarget(region: nil, id: nil, api: $0, origin: .given) }, isSeed: true)
    }

    /// The same settings for a fixed list of peers.
    public func with(_ targets: [PeerTarget]) -> PeerSource {
        var source = self
        (source.targets, source.isSeed) = (targets, false)
        return source
    }
}

extension PeerDirectory {
    /// All peers, those of the file's own region first.
    public var targets: [PeerTarget] {
        let own = peers.map { PeerTarget(region: regionName, id: $0.id, api: $0.api, origin: .file) }
        let others = regions.filter { $0.name != regionName }.flatMap { region in
            region.peers.map { PeerTarget(region: region.name, id: $0.id, api: $0.api, origin: .file) }
        }
        return own + others
    }
}

extension StatusDocument {
    /// The other members of this peer's group.
    public var neighbours: [PeerTarget] {
        peers.prefix(ClusterView.maxReported).map { other in
            let api = other.api.flatMap { try? ServiceURL(parsing: $0) }
            return PeerTarget(region: peer.region, id: other.id, api: api, origin: .derived)
        }
    }

    /// A status has no APIs of other regions, so these peers are reached through a relay.
    var peersOfOtherRegions: [PeerTarget] {
        regions.flatMap { region in
            region.peers.map { PeerTarget(region: region.name, id: $0.id, api: nil, origin: .derived) }
        }.prefix(ClusterView.maxReported).map { $0 }
    }

    /// Whether this peer shares a group with one of the others, or its region and theirs list each other. Names alone do not
    /// tell, because the groups of two chains may both be called east.
    public func belongs(with others: [StatusDocument]) -> Bool {
        func addresses(_ status: StatusDocument) -> Set<String> {
            Set([status.peer.address] + status.peers.map(\.address))
        }
        func lists(_ status: StatusDocument, _ other: StatusDocument) -> Bool {
            status.regions.contains { $0.name == other.peer.region }
        }
        let sameRegion = others.filter { $0.peer.region == peer.region }
        guard sameRegion.isEmpty else {
            return sameRegion.contains { !addresses($0).isDisjoint(with: addresses(self)) }
        }
        return others.contains { other in
            let chains = Set([nodeos?.chainID, other.nodeos?.chainID].compactMap(\.self))
            return lists(self, other) && lists(other, self) && chains.count <= 1
        }
    }
}
