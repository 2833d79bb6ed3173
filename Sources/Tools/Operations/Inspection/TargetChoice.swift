// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Glibc
import HTTP
import NIOCore
import NIOHTTP1
import NIOPosix
import Vocabulary

/// The options `--config` and `--peer`, which select the peers that a command calls.
public struct TargetChoice: Hashable, Sendable {
    public var config: String?
    public var peer: PeerName?

    public init(config: String? = nil, peer: PeerName? = nil) {
        self.config = config
        self.peer = peer
    }

    /// The value of `--peer` if it is no address. Such a peer is looked up among those that `source` finds without it.
    public var peerName: PeerName? { peer?.isAddress == false ? peer : nil }

    /// Finds the peers. The precedence is: options, `PRODHA_CONFIG` (which lists more peers than the next),
    /// `PRODHA_PEER`, this machine's configuration file, this machine's API.
    public func source(
        environment: [String: String], on machine: Machine = Machine()
    ) throws(CommandError) -> PeerSource {
        func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
        switch (config, peerName == nil ? peer : nil) {
        case (.some, .some):
            throw Self.usage(
                "--config and --peer are both given; give --config to ask every peer, or --peer to begin with one")
        case (let file?, nil): return try Self.read(file, environment)
        case (nil, let peer?): return try Self.seeds(peer.text, from: "--peer")
        case (nil, nil):
            if let file = variable("PRODHA_CONFIG") { return try Self.read(file, environment) }
            if let peer = variable("PRODHA_PEER") { return try Self.seeds(peer, from: "PRODHA_PEER") }
            let file: String?
            do throws(UsualFile.Ambiguous) {
                file = try UsualFile.find(in: machine.folder)
            } catch {
                throw Self.usage("\(error)")
            }
            if let file { return try Self.read(file, environment) }
            let denial = UsualFile.denial(in: machine.folder)
            guard machine.hasAPI() else {
                if let peerName, peerName.looksLikeHost {
                    return try Self.seeds(peerName.text, from: "--peer")
                }
                if let denial { throw .denied("no peer answers at \(machine.api.place)", denial) }
                throw Self.usage(
                    "it is not known which peers to ask: there is no \(UsualFile.places), and no peer's API on this "
                        + "machine; give --config FILE (all peers) or --peer HOST:PORT (one peer's API), or set "
                        + "PRODHA_CONFIG or PRODHA_PEER")
            }
            if let denial, machine.rejectsPlainHTTP() {
                throw .denied("the API of this machine's peer needs TLS", denial)
            }
            var source = PeerSource.api(machine.api)
            source.deniedFile = denial
            return source
        }
    }

    /// Where a peer's own machine has its configuration file and its API.
    public struct Machine: Sendable {
        public var folder = UsualFile.folder
        /// The API port of the sample configurations.
        public var port = 9988

        public init(folder: String = UsualFile.folder, port: Int = 9988) { (self.folder, self.port) = (folder, port) }

        var api: ServiceURL { ServiceURL(scheme: .http, endpoint: HostPort(host: "127.0.0.1", port: port)) }

        /// An API with TLS closes the connection at once. Blocks.
        func rejectsPlainHTTP() -> Bool {
            let call = HTTPCall(.GET, api.appending(Endpoints.live.path), timeout: .seconds(2), repetition: .harmful)
            do {
                _ = try HTTPClient(eventLoop: MultiThreadedEventLoopGroup.singleton.next()).send(call).wait()
                return false
            } catch {
                return error as? HTTPClientError == .closedEarly
            }
        }

        /// Whether anything listens on the port. On loopback, `connect` returns at once.
        func hasAPI() -> Bool {
            let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
            guard descriptor >= 0 else { return false }
            defer { close(descriptor) }
            let address = try? SocketAddress(ipAddress: api.host, port: port)
            return address?.withSockAddr { connect(descriptor, $0, socklen_t($1)) } == 0
        }
    }

    private static func usage(_ message: String) -> CommandError {
        CommandError(.usage, message, findings: [])
    }

    /// The peers continue with their old settings after a typo in their files, and must stay within the operator's reach.
    private static func read(_ file: String, _ environment: [String: String]) throws(CommandError) -> PeerSource {
        let result = ConfigurationLoader.load(file: file, environment: environment, purpose: .tool)
        let place: LastGoodCopy.Place? = LastGoodCopy.Place(of: file)
        if let present = result.configuration.flatMap({ place?.withPresentTopology($0) }) {
            return .directory(present.directory, present, environment: environment)
        }
        if let directory = result.directory {
            return .directory(directory, result.configuration, environment: environment)
        }
        let errors: [Diagnostic] = result.diagnostics.filter { $0.severity == .error }
        guard let settings = place?.settings() else {
            let denial: DeniedRead? = place.flatMap { DeniedRead($0.path) }
            let sudo: String = denial == nil ? "" : "; to use its last good copy, \(DeniedRead.remedy)"
            throw .badConfiguration(
                "\(file) cannot be used: \(counted(errors.count, "error")); see prodha validate, or give --peer HOST:PORT in its place\(sudo)",
                findings: result.diagnostics)
        }
        var source: PeerSource = .directory(settings.directory, settings, environment: environment)
        source.errorOfFile = errors.first
        return source
    }

    private static func seeds(_ list: String, from origin: String) throws(CommandError) -> PeerSource {
        // The path of a socket may contain a comma.
        let parts =
            list.hasPrefix("unix:") && !list.dropFirst(5).contains(":") ? [list[...]] : list.split(separator: ",")
        guard (1...ClusterView.maxReported).contains(parts.count) else {
            throw usage("\(origin): give 1 to \(ClusterView.maxReported) addresses, with commas between them")
        }
        var urls: [ServiceURL] = []
        for part in parts.map(\.trimmed) {
            guard part.contains(":") else {
                throw usage(
                    "\(origin): \(printable(Scrubber.quotable(part), limit: 80)) has no port; write the address of a peer's API, like "
                        + "bp1.example.com:\(Machine().port)")
            }
            urls.append(try url(part, from: origin))
        }
        return .apis(urls.uniqued())
    }

    static func url(_ text: String, from origin: String) throws(CommandError) -> ServiceURL {
        do {
            return try ServiceURL(parsingSocketOrURL: text)
        } catch {
            throw Self.usage("\(origin): \(error)")
        }
    }
}
