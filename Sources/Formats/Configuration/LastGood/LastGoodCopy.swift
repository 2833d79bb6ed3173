// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Glibc
import POSIX
import Vocabulary

/// The settings that commands need to find a group, as its peer on this machine last had them in force.
///
/// The peer writes the copy, and commands read it in place of a file with errors, and for the peers and regions that were
/// added or removed after the file was written. The copy's place follows from the
/// file's path alone, because the error may be in any key.
public struct LastGoodCopy: Codable, Equatable, Sendable {
    private struct OwnPeer: Codable, Equatable {
        var id: Int
        var address: String
        var api: String
        var site: String?
        var witness: Bool
    }

    private struct ListedRegion: Codable, Equatable {
        struct Member: Codable, Equatable {
            var id: Int
            var api: String
        }

        var name: String
        var peers: [Member]
    }

    private struct API: Codable, Equatable {
        var listen: String
        var hasTLS: Bool
        var authorityFile: String?
        var tokenFile: String?
        var readTokenFile: String?
    }

    private struct Links: Codable, Equatable {
        var certificateFile: String
        var keyFile: String
        var rootFile: String
        var allowedNames: [String]
    }

    private var region: String
    private var peer: Int
    private var quorum: Int
    private var peers: [OwnPeer]
    private var regions: [ListedRegion]
    private var api: API
    private var tls: Links?
    /// Only present if the shared configuration has changed the peers or the regions.
    private var hasSharedTopology: Bool?

    /// Paths become absolute, because commands run in other folders than the peer.
    public init(_ settings: Configuration) {
        let folder: String = FileManager.default.currentDirectoryPath
        (region, peer, quorum) = (settings.regionName, settings.selfID, settings.quorumSize)
        hasSharedTopology = settings.hasSharedTopology ? true : nil
        peers = settings.presentPeers.map {
            OwnPeer(id: $0.id, address: "\($0.address)", api: "\($0.api)", site: $0.site, witness: $0.isWitness)
        }
        regions = settings.regions.map { region in
            ListedRegion(name: region.name, peers: region.peers.map { .init(id: $0.id, api: "\($0.api)") })
        }
        api = API(
            listen: "\(settings.apiListen)", hasTLS: settings.apiTLS != nil,
            authorityFile: settings.apiTLS?.caFile?.opened(in: folder),
            tokenFile: settings.tokenFile?.opened(in: folder), readTokenFile: settings.readTokenFile?.opened(in: folder)
        )
        tls = settings.tls.map {
            Links(
                certificateFile: $0.certificateFile.opened(in: folder), keyFile: $0.keyFile.opened(in: folder),
                rootFile: $0.rootFile.opened(in: folder), allowedNames: $0.allowedSubjectNames)
        }
    }

    /// Every other key has its default.
    /// - Parameter permitted: returns the path to use for a file that the copy names, or nil to do without that file.
    func settings(of file: String, permitted: (String) -> String?) throws -> Configuration {
        var settings: Configuration = Configuration(file: file)
        (settings.regionName, settings.selfID, settings.quorumSize) = (region, peer, quorum)
        settings.hasSharedTopology = hasSharedTopology == true
        settings.peers = try peers.map { stored in
            var peer: Peer = Peer()
            (peer.id, peer.site, peer.isWitness) = (stored.id, stored.site, stored.witness)
            (peer.address, peer.api) = try (HostPort(parsing: stored.address), ServiceURL(withoutPath: stored.api))
            return peer
        }
        settings.regions = try regions.map { region in
            Region(
                name: region.name,
                peers: try region.peers.map { Region.Member(id: $0.id, api: try ServiceURL(withoutPath: $0.api)) })
        }
        guard settings.selfPeer != nil else { throw PlainError("peer \(peer) is not among the peers") }
        settings.apiListen = try HostPort(parsing: api.listen)
        settings.apiTLS = api.hasTLS ? APITLS(caFile: api.authorityFile.flatMap(permitted)) : nil
        settings.tokenFile = api.tokenFile.flatMap(permitted)
        settings.readTokenFile = api.readTokenFile.flatMap(permitted)
        if let tls, let certificate = permitted(tls.certificateFile), let key = permitted(tls.keyFile),
            let root = permitted(tls.rootFile)
        {
            settings.tls = PeerTLS(
                certificateFile: certificate, keyFile: key, rootFile: root, allowedSubjectNames: tls.allowedNames)
        }
        return settings
    }
}

extension LastGoodCopy {
    /// Where the copy of one configuration file is kept.
    public struct Place: Sendable {
        /// `StateDirectory` of the systemd unit.
        private static let serviceFolder: String = "/var/lib/prodha"

        let file: String
        public let path: String
        /// The copy is in the folder of the service, whose user cannot write the configuration file.
        let isOfService: Bool
    }

    /// Blocks. An equal copy is left alone.
    public func write(to place: Place) throws {
        guard place.stored()?.copy != self else { return }
        let encoder: JSONEncoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        // Several peers of one machine may share a file.
        try AtomicFile(place.path, temporary: "\(place.path).new-\(peer)", mode: 0o640)
            .write(Array(try encoder.encode(self)))
    }
}

extension LastGoodCopy.Place {
    /// Nil unless the configuration is a regular file that this user may read.
    public init?(of file: String) {
        guard (try? FileAccess.status(file)) != nil else { return nil }
        self.init(of: file, in: FileManager.default.currentDirectoryPath)
    }

    init(of file: String, in workingDirectory: String) {
        guard let absolute = file.resolved(in: workingDirectory), UsualFile.isUsual(absolute) else {
            self.init(file: file, path: "\(file.parentFolder)/.\(file.lastPathPart).last-good", isOfService: false)
            return
        }
        let name: Substring = absolute.dropFirst(UsualFile.folder.count + 1).replacing("/", with: "-")
        self.init(file: file, path: "\(Self.serviceFolder)/\(name).last-good", isOfService: true)
    }

    /// The settings in the copy. Nil if there is none, if it is damaged, or if its owner has no say in this file.
    ///
    /// Root reads what the peer's user has written. If that user named /etc/shadow as the token file and its own port as
    /// an API, root would send it a line of that file. So the service's copy can name only files that its owner may read.
    /// The operator's own token tells the owner nothing new, because the commands send it to this peer anyway. Any other
    /// copy counts only if its owner could have written the configuration file, which a stranger in /tmp could not.
    public func settings() -> Configuration? {
        guard let (copy, owner) = stored() else { return nil }
        let authors: [uid_t?] = [0, geteuid(), Self.owner(of: file), Self.owner(of: file.parentFolder)]
        if authors.contains(owner) { return try? copy.settings(of: file) { $0 } }
        return isOfService ? try? copy.settings(of: file, permitted: UserRights(of: owner).fixedPath(ofReadable:)) : nil
    }

    /// The file's settings with the peers and regions of the copy. Nil unless the group has changed those.
    public func withPresentTopology(_ file: Configuration) -> Configuration? {
        guard let copy = settings(), copy.hasSharedTopology, copy.regionName == file.regionName,
            copy.selfID == file.selfID
        else { return nil }
        var present: Configuration = file
        (present.peers, present.regions) = (copy.peers, copy.regions)
        return present
    }

    /// Follows no link, and does not wait for a pipe.
    fileprivate func stored() -> (copy: LastGoodCopy, owner: uid_t)? {
        let descriptor: Int32 = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var status: stat = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_nlink == 1,
            status.st_mode & (S_IWGRP | S_IWOTH) == 0, status.st_size <= DocumentReader.maximumBytes
        else { return nil }
        var bytes: [UInt8] = [UInt8](repeating: 0, count: status.st_size)
        guard read(descriptor, &bytes, status.st_size) == status.st_size else { return nil }
        return (try? JSONDecoder().decode(LastGoodCopy.self, from: Data(bytes))).map { ($0, status.st_uid) }
    }

    private static func owner(of path: String) -> uid_t? {
        var status: stat = stat()
        return stat(path, &status) == 0 ? status.st_uid : nil
    }
}
