// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// The Operations layer: what operators do, from the client's side. It finds the peers, asks them, compares what they
// say and puts that on a screen or into a file. Commands stay thin: whatever can be decided is decided here.
// - Discovery says whom to ask, Inspector asks them all at once, PeerReport is what became of one question.
// - ClusterView is the judgement: a pure value made from the answers. Everything that is shown, in whatever format,
//   and every exit code comes from that one value, so that they cannot contradict each other.
// - StatusScreen, StatusTable and ClusterDocument write it down; Screen and Terminal know about terminals.
// - Preflight judges whether a region could take over, FailoverPlan says what a switch would do, FailoverRunner carries it
//   out; the decisions of a switch under way are those of the layer Failover. Report<RegionLoss> lists what a forced one lost.
// - SupportBundle is all that a support case needs in one archive; Tar, Gzip and NewFile write it.
// - CredentialChoice says what peers are shown, and whom to trust.
// It talks to peers over HTTP only and has no state of its own on disk.
// May import API, Configuration, Failover, HTTP and CZlib of ours; NIO and its TLS, Crypto, FoundationEssentials and the C library.

import API
import Configuration
import FoundationEssentials
import Glibc

/// A peer to be asked.
public struct PeerTarget: Hashable, Sendable {
    public enum Origin: Hashable, Sendable {
        /// The configuration file lists it.
        case file
        /// The operator named its API.
        case given
        /// Another peer told of it and of its API's address.
        case derived
        /// Another peer told of it, and nobody told where its API is.
        case hearsay
    }

    /// Nil until it has answered, for an API that was given.
    public var region: String?
    /// Nil until it has answered, for an API that was given.
    public var id: Int?
    /// Nil for hearsay.
    public var api: ServiceURL?
    public var origin: Origin

    public init(region: String?, id: Int?, api: ServiceURL?, origin: Origin) {
        self.region = region
        self.id = id
        self.api = api
        self.origin = origin
    }

    func isSamePeer(as other: PeerTarget) -> Bool { region == other.region && id == other.id }

    /// "peer 2", or where its API is while its id is not known.
    public var name: String { id.map { "peer \($0)" } ?? api.map(\.place) ?? "a peer" }
}

/// Where the knowledge of the peers comes from.
public enum PeerSource: Hashable, Sendable {
    /// A configuration file: all peers of all its regions.
    case directory(PeerDirectory)
    /// One API; the other peers of its group are learnt from its answer.
    case api(ServiceURL)
    /// Those that a session has learnt of.
    case known(KnownPeers)

    /// The authority of the APIs' certificates that the file names.
    public var authorityFile: String? {
        switch self {
        case .directory(let directory): directory.apiAuthorityFile
        case .api: nil
        case .known(let peers): peers.authorityFile
        }
    }

    /// The operators' tokens of this machine's own peer: whoever may read them may operate it. Another file's are those of
    /// other machines.
    public var tokenFile: String? {
        switch self {
        case .directory(let directory): UsualFile.isUsual(directory.file) ? directory.apiTokenFile : nil
        case .api: nil
        case .known(let peers): peers.tokenFile
        }
    }

    /// Whom to ask first.
    public var targets: [PeerTarget] {
        switch self {
        case .directory(let directory): directory.targets
        case .api(let url): [PeerTarget(region: nil, id: nil, api: url, origin: .given)]
        case .known(let peers): peers.targets
        }
    }
}

/// Peers that a session has learnt of, from a file or from each other.
public struct KnownPeers: Hashable, Sendable {
    /// Those of the region that is meant when none is named come first.
    public var targets: [PeerTarget]
    /// By region, as a file has it.
    public var quorum: [String: Int]
    public var authorityFile: String?
    public var tokenFile: String?

    public init(
        targets: [PeerTarget], quorum: [String: Int] = [:], authorityFile: String? = nil, tokenFile: String? = nil
    ) {
        self.targets = targets
        self.quorum = quorum
        self.authorityFile = authorityFile
        self.tokenFile = tokenFile
    }
}

extension PeerDirectory {
    /// Every peer of every region: this file's own region first, the others in the order of the file.
    public var targets: [PeerTarget] {
        let own = peers.map { PeerTarget(region: regionName, id: $0.id, api: $0.api, origin: .file) }
        let others = regions.filter { $0.name != regionName }.flatMap { region in
            region.peers.map { PeerTarget(region: region.name, id: $0.id, api: $0.api, origin: .file) }
        }
        return own + others
    }
}

extension KnownPeers {
    /// What another process reads, to ask the same peers.
    public var document: Tree {
        let list = targets.map { target -> Tree in
            .map([
                .init("region", Tree(target.region)), .init("id", Tree(target.id)),
                .init("api", Tree(target.api?.description)), .init("is_named", .bool(target.isNamed)),
            ])
        }
        let quorums = quorum.sorted { $0.key < $1.key }.map { Tree.Field($0.key, Tree($0.value)) }
        return .map([
            .init("targets", .list(list)), .init("quorum", .map(quorums)), .init("authority_file", Tree(authorityFile)),
            .init("token_file", Tree(tokenFile)),
        ])
    }

    private struct Raw: Decodable {
        struct Target: Decodable {
            var region: String?
            var id: Int?
            var api: String?
            var isNamed: Bool
        }

        var targets: [Target]
        var quorum: [String: Int]
        var authorityFile: String?
        var tokenFile: String?
    }

    /// Nil: that is none.
    public init?(json bytes: some Sequence<UInt8>) {
        guard let raw = try? JSONDecoder.ofDocuments().decode(Raw.self, from: Data(bytes)) else { return nil }
        targets = raw.targets.map { target in
            let api = target.api.flatMap { try? TargetChoice(peer: $0).source(environment: [:]).targets.first?.api }
            let origin: PeerTarget.Origin = target.isNamed ? .given : api == nil ? .hearsay : .derived
            return PeerTarget(region: target.region, id: target.id, api: api, origin: origin)
        }
        quorum = raw.quorum
        authorityFile = raw.authorityFile
        tokenFile = raw.tokenFile
    }
}

extension PeerTarget {
    /// An operator named its API, by file or flag; such a one is shown the token.
    var isNamed: Bool {
        switch origin {
        case .file, .given: true
        case .derived, .hearsay: false
        }
    }
}

/// What the operator said about whom to ask.
public struct TargetChoice: Hashable, Sendable {
    /// `--config`
    public var config: String?
    /// `--peer`
    public var peer: String?

    public init(config: String? = nil, peer: String? = nil) {
        self.config = config
        self.peer = peer
    }

    /// Finds the peers. A flag beats the environment; `PRODHA_CONFIG` beats `PRODHA_PEER`, because it tells of more. Without
    /// any of them it is this machine's file, else its API.
    public func source(
        environment: [String: String], on machine: Machine = Machine()
    ) throws(CommandError) -> PeerSource {
        func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
        switch (config, peer) {
        case (.some, .some):
            throw Self.usage(
                "--config and --peer are both given; give --config to ask every peer, or --peer to begin with one")
        case (let file?, nil): return try Self.read(file, environment)
        case (nil, let peer?): return try Self.parse(peer, from: "--peer")
        case (nil, nil):
            if let file = variable("PRODHA_CONFIG") { return try Self.read(file, environment) }
            if let peer = variable("PRODHA_PEER") { return try Self.parse(peer, from: "PRODHA_PEER") }
            let file: String?
            do throws(UsualFile.Ambiguous) {
                file = try UsualFile.find(in: machine.folder)
            } catch {
                throw Self.usage("\(error)")
            }
            if let file { return try Self.read(file, environment) }
            guard machine.hasAPI() else {
                throw Self.usage(
                    "it is not known which peers to ask: there is no \(UsualFile.places), and no peer's API on this "
                        + "machine; give --config FILE (all peers) or --peer HOST:PORT (one peer's API), or set "
                        + "PRODHA_CONFIG or PRODHA_PEER")
            }
            return .api(machine.api)
        }
    }

    /// What a machine of a group has.
    public struct Machine: Sendable {
        public var folder = UsualFile.folder
        /// Where the samples have the API.
        public var port = 9988

        public init(folder: String = UsualFile.folder, port: Int = 9988) { (self.folder, self.port) = (folder, port) }

        var api: ServiceURL { ServiceURL(scheme: .http, endpoint: HostPort(host: "127.0.0.1", port: port)) }

        /// Something listens there. On loopback that is known at once.
        func hasAPI() -> Bool {
            let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
            guard descriptor >= 0 else { return false }
            defer { close(descriptor) }
            var address = sockaddr_in()
            address.sin_family = sa_family_t(AF_INET)
            address.sin_port = in_port_t(truncatingIfNeeded: port).bigEndian
            address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
            return withUnsafePointer(to: &address) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
                }
            }
        }
    }

    private static func usage(_ message: String) -> CommandError {
        CommandError(name: "usage", exitCode: 64, description: message, findings: [])
    }

    private static func read(_ file: String, _ environment: [String: String]) throws(CommandError) -> PeerSource {
        let result = ConfigurationLoader.load(file: file, environment: environment, purpose: .tool)
        guard let directory = result.directory else {
            let errors = counted(result.diagnostics.count { $0.severity == .error }, "error")
            throw .badConfiguration(
                "\(file) cannot be used: \(errors); see prodha validate", findings: result.diagnostics)
        }
        return .directory(directory)
    }

    private static func parse(_ text: String, from origin: String) throws(CommandError) -> PeerSource {
        let scheme = "unix:"
        if text.hasPrefix(scheme) {
            let path = String(text.dropFirst(scheme.count))
            guard UnixSocket.isPath(path) else {
                throw Self.usage("\(origin): \(printable(text)) is no socket; write unix:/run/prodha/1.sock")
            }
            return .api(ServiceURL(unixSocket: path))
        }
        do {
            return .api(try ServiceURL(parsing: text))
        } catch {
            throw Self.usage("\(origin): \(error.message); \(error.suggestion)")
        }
    }
}

extension StatusDocument {
    /// The other peers of the group that this peer tells of.
    public var neighbours: [PeerTarget] {
        peers.prefix(ClusterView.maxHearsay).map { other in
            let api = other.api.flatMap { try? ServiceURL(parsing: $0) }
            return PeerTarget(
                region: peer.region, id: other.id, api: api, origin: api == nil ? .hearsay : .derived)
        }
    }
}
