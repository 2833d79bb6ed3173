// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing
import Vocabulary

@testable import Configuration

@Suite final class LastGoodCopyTests {
    private static let isRoot: Bool = geteuid() == 0
    /// A user without an account.
    private static let service: uid_t = 54_321

    private let folder: String = "/tmp/prodha-last-good-\(UUID())"
    private var file: String { "\(folder)/group.yaml" }
    private var copy: String { "\(folder)/.group.yaml.last-good" }

    init() throws {
        try #require(mkdir(folder, 0o755) == 0 && chmod(folder, 0o755) == 0)
        for name in ["peer.pem", "peer.key", "ca.pem", "token"] { try write(name) }
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    @discardableResult private func write(_ name: String, _ text: String = "text", mode: mode_t = 0o644) throws
        -> String
    {
        try text.write(toFile: "\(folder)/\(name)", atomically: false, encoding: .utf8)
        chmod("\(folder)/\(name)", mode)
        return "\(folder)/\(name)"
    }

    /// Writes the file and its copy.
    @discardableResult private func keep() throws -> Configuration {
        let text: String = """
            region: east
            self: 2
            leader_election_quorum_size: 2
            enable_ssl: true
            server_cert_file: \(folder)/peer.pem
            server_key_file: \(folder)/peer.key
            root_cert_file: \(folder)/ca.pem
            allowed_ssl_subject_names: [bp]
            api: {token_file: \(folder)/token, tls: {cert_file: a, key_file: b, ca_file: \(folder)/ca.pem}}
            peers:
              - {id: 1, address: "bp1:8988", site: a}
              - {id: 2, address: "[2001:db8::2]:8988", site: b}
              - {id: 3, address: "bp3:8988", site: c, witness: true}
            regions:
              - {name: west, peers: [{id: 1, api: "https://dr1:9988"}]}
            """
        try write("group.yaml", text)
        let settings: Configuration = try #require(
            ConfigurationLoader.load(file: file, environment: [:], purpose: .tool).configuration)
        try LastGoodCopy(settings).write(to: try #require(LastGoodCopy.Place(of: file)))
        return settings
    }

    @Test func theCopyHasWhatCommandsNeed() throws {
        let settings: Configuration = try keep()
        let found: Configuration = try #require(LastGoodCopy.Place(of: file)?.settings())
        #expect(LastGoodCopy(found) == LastGoodCopy(settings) && found.tls == settings.tls && found.selfID == 2)
        #expect(found.regions == settings.regions && found.peers.map(\.address) == settings.peers.map(\.address))
        #expect(found.tokenFile == settings.tokenFile && found.apiAuthorityFile == "\(folder)/ca.pem")
    }

    @Test(arguments: [
        ("/etc/prodha/group.yaml", "/var/lib/prodha/group.yaml.last-good"),
        ("wax/group.json", "/var/lib/prodha/wax-group.json.last-good"),
        ("/etc/prodha/other.yaml", "/etc/prodha/.other.yaml.last-good"), ("1.yaml", "./.1.yaml.last-good"),
    ])
    func thePlaceFollowsFromThePathOfTheFile(file: String, path: String) {
        let place: LastGoodCopy.Place = LastGoodCopy.Place(of: file, in: "/etc/prodha")
        #expect(place.path == path && place.isOfService == path.hasPrefix("/var/"))
    }

    @Test(arguments: ["link", "pipe", "damaged", "writable by all"])
    func onlyAnIntactFileIsACopy(_ fault: String) throws {
        try keep()
        switch fault {
        case "link": try #require(rename(copy, "\(folder)/moved") == 0 && symlink("moved", copy) == 0)
        case "pipe": try #require(unlink(copy) == 0 && mkfifo(copy, 0o600) == 0)
        case "damaged": try #require(truncate(copy, 100) == 0)
        default: try #require(chmod(copy, 0o666) == 0)
        }
        #expect(try #require(LastGoodCopy.Place(of: file)).settings() == nil)
    }

    @Test(.enabled(if: isRoot, "only root can give a file away"))
    func anotherUsersCopyCountsOnlyInTheServicesFolderAndNamesOnlyWhatThatUserMayRead() throws {
        try keep()
        try #require(chown(copy, Self.service, Self.service) == 0)
        #expect(try #require(LastGoodCopy.Place(of: file)).settings() == nil)
        let place: LastGoodCopy.Place = LastGoodCopy.Place(file: file, path: copy, isOfService: true)
        #expect(place.settings()?.tokenFile == "\(folder)/token" && place.settings()?.tls != nil)
        for name in ["token", "peer.key", "ca.pem"] { chmod("\(folder)/\(name)", 0o600) }
        let limited: Configuration = try #require(place.settings())
        #expect(limited.tokenFile == nil && limited.tls == nil && limited.apiAuthorityFile == nil)
        #expect(limited.peers.count == 3)
    }

    @Test func aUserMayNameOnlyFilesThatItCanReadAndCannotReplace() throws {
        let rights: UserRights = UserRights(user: Self.service, groups: [])
        let (token, secret): (String, String) = ("\(folder)/token", try write("secret", mode: 0o640))
        try #require(symlink(token, "\(folder)/to-token") == 0 && symlink(secret, "\(folder)/to-secret") == 0)
        #expect(rights.fixedPath(ofReadable: token) == token)
        #expect(rights.fixedPath(ofReadable: "\(folder)/to-token") == token)
        #expect(UserRights(user: Self.service, groups: [getegid()]).fixedPath(ofReadable: secret) == secret)
        for path in [secret, "\(folder)/to-secret", folder, "token", "/proc/self/maps", "\(folder)/absent"] {
            #expect(rights.fixedPath(ofReadable: path) == nil, "\(path)")
        }
        #expect(UserRights(user: geteuid(), groups: []).fixedPath(ofReadable: token) == nil, "in its own folder")
        for mode: mode_t in [0o750, 0o757] {
            chmod(folder, mode)
            #expect(rights.fixedPath(ofReadable: token) == nil)
        }
    }
}
