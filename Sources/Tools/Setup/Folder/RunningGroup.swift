// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Operations
import POSIX
import Vocabulary

/// What the running peers say, as far as setup can reach them. The folder does not hear of `prodha member` or of an edit of the
/// token files, so it is compared with this before each change.
public struct RunningGroup {
    private static let timeout: Duration = .seconds(3)

    /// Of the peers that answer.
    var statuses: [StatusDocument] = []
    /// The token files that are known to be in use, by their names in an archive.
    var tokenFiles: [String: [UInt8]] = [:]
    /// Set if those are the files of this machine's peer. Another region may have others.
    var regionOfTokens: String?

    init() {}

    /// Asks the peer of this machine if that belongs to the group, and otherwise the APIs that are on the network. It blocks.
    init(of folder: SetupFolder, archives: [MachineArchive], isAPIOpen: Bool) {
        if let own = Self.ofThisMachine(in: UsualFile.groupFolder(folder.groupName)),
            Self.belongs(own.configuration, to: folder, archives: archives)
        {
            self = own.group
            if regionOfTokens != nil { return }
        }
        guard isAPIOpen, var directory = archives.last?.configuration.directory else { return }
        directory.apiAuthorityFile = folder.authority.file("ca.pem")
        for name in [MachineArchive.tokenFile, PrometheusFiles.peersToken] {
            for text in archives.compactMap({ $0.text(of: name) }).uniqued() where tokenFiles[name] == nil {
                let rounds: [[StatusReply]] = Self.tokens(in: text).map {
                    Self.replies(of: .directory(directory), token: $0)
                }
                let answers: [StatusDocument] = rounds.first?.compactMap(\.answer?.status) ?? []
                if answers.count > statuses.count { statuses = answers }
                if !rounds.isEmpty, rounds.allSatisfy(Self.provesToken) { tokenFiles[name] = Array(text.utf8) }
            }
        }
    }

    /// What the peer whose files are in that folder knows. Nil if there is none. It blocks.
    static func ofThisMachine(in folder: String) -> (configuration: Configuration, group: Self)? {
        let file: String = "\(folder)/\(MachineArchive.groupFile)"
        guard let own = try? PeerFiles.read(file, selfID: nil).0 else { return nil }
        var group: Self = Self()
        let source: PeerSource? = try? TargetChoice(config: file, peer: nil).source(environment: [:])
        group.statuses = source.map { replies(of: $0, token: nil).compactMap(\.answer?.status) } ?? []
        // The files of a peer that is stopped or removed may be as old as the folder's.
        if group.statuses.contains(where: { ($0.peer.region, $0.peer.id) == (own.regionName, own.selfID) }) {
            group.regionOfTokens = own.regionName
            group.tokenFiles[MachineArchive.tokenFile] = own.tokenFile.flatMap(contents(ofFile:))
            group.tokenFiles[PrometheusFiles.peersToken] = own.readTokenFile.flatMap(contents(ofFile:))
        }
        return (own, group)
    }

    /// Nil if no leader of that region answers.
    func members(of region: String) -> [MembersDocument.Member]? {
        statuses.filter { $0.peer.region == region }.leaderStatus.map { MembersDocument($0).members }
    }

    /// A single peer may be the one that has missed an edit of the token files.
    private static func provesToken(_ replies: [StatusReply]) -> Bool {
        replies.count { $0.answer != nil } > 1 && !replies.contains { $0.failure?.isDenial == true }
    }

    static func tokens(in text: String) -> [String] {
        text.split(whereSeparator: \.isNewline).filter { !$0.hasPrefix("#") }
            .compactMap { $0.split(whereSeparator: \.isWhitespace).last.map(String.init) }
    }

    /// After a renewal of the authority, the folder's certificate and the machine's may differ.
    private static func belongs(_ own: Configuration, to folder: SetupFolder, archives: [MachineArchive]) -> Bool {
        guard let tls = own.tls else { return false }
        return (try? folder.authority.read("ca.pem")).map { NewFile.holds(tls.rootFile, $0) } == true
            || archives.contains {
                ($0.machine.region, $0.machine.id, $0.machine.address) == (
                    own.regionName, own.selfID, own.selfPeer?.address
                )
            }
    }

    /// - Parameter token: nil for that of the machine's file.
    private static func replies(of source: PeerSource, token: String?) -> [StatusReply] {
        var invocation: Invocation = Invocation.current
        invocation.environment = token.map { ["PRODHA_TOKEN": $0] } ?? [:]
        return (try? invocation.client(source, timeout: timeout, CredentialChoice()))?.inspectAndWait().reports ?? []
    }
}
