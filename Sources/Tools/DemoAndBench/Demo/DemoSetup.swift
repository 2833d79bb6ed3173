// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import FoundationEssentials
import Glibc
import POSIX

/// A Raft group of the demonstration. Peer ids are unique across regions.
struct DemoRegion: Hashable, Sendable {
    let name: String
    let peers: [Int]
    /// The site of each peer; empty without sites.
    var sites: [Int: String] = [:]

    var quorum: Int { peers.count / 2 + 1 }
    /// The first one is active at the start.
    static let pair = [DemoRegion(name: "east", peers: [1, 2, 3]), DemoRegion(name: "west", peers: [4, 5, 6])]
    /// One group over three sites. The last peer is a witness.
    static let spread = DemoRegion(
        name: "home", peers: [1, 2, 3, 4, 5], sites: [1: "east", 2: "east", 3: "west", 4: "west", 5: "north"])
    static let single = DemoRegion(name: "default", peers: [1, 2, 3])
}

/// A process of the demonstration.
enum DemoServer: Hashable, Sendable {
    case prodha(Int)
    /// The nodeos beside a peer.
    case nodeos(Int)
    /// A nodeos that is linked to the peers' gates, as other nodes of the chain are.
    case outside

    var peer: Int? {
        switch self {
        case .prodha(let peer), .nodeos(let peer): peer
        case .outside: nil
        }
    }

    /// The name in messages.
    var name: String {
        switch self {
        case .prodha(let peer): "peer \(peer)"
        case .nodeos(let peer): "peer \(peer)'s nodeos"
        case .outside: "the outside nodeos"
        }
    }
}

/// The directory, the ports and the configuration of a demonstration: two regions, or one with nodeos.
struct DemoSetup: Sendable {
    /// A region that was down for longer than this asks the other one before it produces. The script always exceeds it.
    private static let returnGateMS: Int64 = 2000

    let directory: String
    /// The directory is removed after a run in which all went well.
    let isTemporary: Bool
    let regions: [DemoRegion]
    /// The outside nodeos produces, too, for two other producers.
    let hasOtherProducers: Bool
    let members: [Int: LocalPeer]
    let nodeos: [DemoServer: NodeosSetup]
    /// Where the peers' gates accept p2p links, and signing requests of their nodeos. Empty without nodeos.
    private let gatePorts: [Int: Int]
    private let signerPorts: [Int: Int]
    private let nodeosProgram: String?

    /// - Parameters:
    ///   - directory: nil creates a temporary one.
    ///   - nodeos: the path of nodeos; nil for a demonstration without it.
    init(
        directory given: String?, nodeos program: String?, hasSites: Bool, hasOtherProducers: Bool = false,
        environment: [String: String]
    ) throws {
        self.hasOtherProducers = hasOtherProducers
        regions = hasSites ? [DemoRegion.spread] : program == nil ? DemoRegion.pair : [DemoRegion.single]
        let peers = regions.flatMap(\.peers)
        func ports(_ peers: [Int]) throws -> [Int: Int] {
            Dictionary(uniqueKeysWithValues: zip(peers, try Ports.free(peers.count)))
        }
        members = Dictionary(uniqueKeysWithValues: try peers.map { ($0, try LocalPeer(id: $0)) })
        let guarded = program == nil ? [] : peers
        (gatePorts, signerPorts) = (try ports(guarded), try ports(guarded))
        isTemporary = given == nil
        let outside = hasOtherProducers ? "nodeos-others" : "nodeos-outside"
        let marker = program == nil ? "\(regions[0].name).json" : outside
        let directory =
            try given.map { try Self.use($0, leftBy: marker) }
            ?? temporaryDirectory("demo", environment: environment)
        self.directory = directory
        nodeosProgram = program
        var nodeos: [DemoServer: NodeosSetup] = [:]
        for peer in guarded {
            nodeos[.nodeos(peer)] = try NodeosSetup(
                .signer(port: signerPorts[peer] ?? 0), directory: "\(directory)/nodeos-\(peer)")
        }
        if program != nil {
            nodeos[.outside] = try NodeosSetup(
                hasOtherProducers ? .others(DemoTurns.others) : .nobody, directory: "\(directory)/\(outside)")
        }
        self.nodeos = nodeos
        do {
            try writeFiles()
        } catch {
            removeIfTemporary()
            throw error
        }
    }

    func removeIfTemporary() {
        if isTemporary { try? FileManager.default.removeItem(atPath: directory) }
    }

    private func writeFiles() throws {
        for peer in peers {
            try JSONValue.object(configuration(of: peer)).write(to: configurationFile(of: peer))
            // prodha refuses a key that others can read.
            if !nodeos.isEmpty { try writeFile(DevelopmentKey.privateText + "\n", to: keyFile(of: peer), mode: 0o600) }
        }
        for node in nodeos.values { try node.writeFiles() }
    }

    /// The directory must be new, empty, or left by a demonstration of the same kind, which `marker` identifies.
    private static func use(_ path: String, leftBy marker: String) throws -> String {
        let path = URL(filePath: path).path
        let names: [String]
        do {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
            names = try FileManager.default.contentsOfDirectory(atPath: path)
        } catch {
            let reason = ((error as? CocoaError)?.underlying as? POSIXError)?.code.rawValue
            throw LabError("cannot use \(path) as a directory: \(reason.map(errorText) ?? "\(error)")")
        }
        guard names.isEmpty || names.contains(marker) else {
            throw LabError(
                "\(path) has other files in it; give a new directory, an empty one, or one that a "
                    + "demonstration of the same kind left")
        }
        return path
    }

    // MARK: - Servers

    var peers: [Int] { regions.flatMap(\.peers) }
    var hasNodeos: Bool { !nodeos.isEmpty }

    /// The processes of a peer, in the order in which they are started.
    func servers(of peer: Int) -> [DemoServer] { hasNodeos ? [.nodeos(peer), .prodha(peer)] : [.prodha(peer)] }

    func logFile(of server: DemoServer) -> String {
        switch server {
        case .prodha(let peer): "\(directory)/peer-\(peer).log"
        case .nodeos(let peer): "\(directory)/nodeos-\(peer).log"
        case .outside: "\(directory)/nodeos-outside.log"
        }
    }

    /// The output of the commands that an operator would type.
    var operatorLog: String { directory + "/operator.log" }

    /// The program of a server and its arguments.
    func command(of server: DemoServer) -> [String] {
        if case .prodha(let peer) = server {
            return [
                ownProgram, "run", "--config", configurationFile(of: peer), "--self", "\(peer)", "--data-dir",
                "\(directory)/peer-\(peer)",
            ]
        }
        guard let node = nodeos[server], let nodeosProgram else { return [] }
        // A nodeos that has blocks may have been killed.
        let isOld = access(node.dataDirectory + "/blocks/blocks.log", F_OK) == 0
        let gates = server == .outside ? peers : []
        return node.command(nodeosProgram, isOld ? .replaying : .usual)
            + gates.flatMap { ["--p2p-peer-address", "127.0.0.1:\(gatePorts[$0] ?? 0)"] }
    }

    /// With nodeos each peer has its own file, which names its nodeos. Otherwise the peers of a region share one.
    func configurationFile(of peer: Int) -> String {
        hasNodeos ? "\(directory)/peer-\(peer).json" : "\(directory)/\(region(of: peer).name).json"
    }

    private func keyFile(of peer: Int) -> String { "\(directory)/peer-\(peer).key" }
    private func region(of peer: Int) -> DemoRegion { regions.first { $0.peers.contains(peer) } ?? regions[0] }

    func configuration(of peer: Int) -> [String: JSONValue] {
        func address(_ port: Int?) -> JSONValue { .loopback(port ?? 0) }
        let own = region(of: peer)
        var keys: [String: JSONValue] = [
            "is_active_raft_cluster": .bool(own == regions.first),
            "leader_election_quorum_size": .integer(Int64(own.quorum)),
            "peers": .array(
                own.peers.map { id in
                    var peer = members[id]?.entry ?? [:]
                    if let site = own.sites[id] {
                        peer["site"] = .string(site)
                        peer["witness"] = .bool(id == own.peers.last)
                    }
                    return .object(peer)
                }),
        ]
        if let node = nodeos[.nodeos(peer)] {
            let gates = peers.filter { $0 < peer }.map { address(gatePorts[$0]) }
            var section: [String: JSONValue] = [
                "http": .string("http://127.0.0.1:\(node.http)"),
                "p2p": .object(["node": address(node.p2p), "listen": address(gatePorts[peer]), "peers": .array(gates)]),
                "signer": .object([
                    "listen": address(signerPorts[peer]), "public_key": .string(DevelopmentKey.publicText),
                    "key_file": .string(keyFile(of: peer)),
                ]),
            ]
            if hasOtherProducers { section["producers"] = .array([.string(DemoTurns.own)]) }
            keys["nodeos"] = .object(section)
        } else {
            keys["external_producer_control"] = .bool(true)
            keys["region"] = .string(own.name)
            if regions.count == 1 { return keys }
            keys["return_gate_ms"] = .integer(Self.returnGateMS)
            keys["regions"] = .array(
                regions.map { region in
                    let peers = region.peers.map { id in
                        JSONValue.object(["id": .integer(Int64(id)), "api": address(members[id]?.apiPort)])
                    }
                    return .object(["name": .string(region.name), "peers": .array(peers)])
                })
        }
        return keys
    }
}
