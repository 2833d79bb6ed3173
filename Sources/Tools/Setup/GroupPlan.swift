// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import NIOCore
import NIOPosix
import Networking
import Vocabulary

/// The regions of a new group, and the machines of their peers.
public struct GroupPlan: Hashable, Sendable {
    public static let usualPort = 8988
    private static let lookUpTimeout = TimeAmount.seconds(2)

    public struct Machine: Hashable, Sendable {
        public var region: String
        public var id: Int
        /// Where its peer listens for other peers.
        public var address: HostPort
        public var site: String?
        /// A witness has no nodeos.
        public var isWitness = false
        /// False if setup chose the port of `address`.
        var isPortGiven = false
        /// It was added to a group that runs.
        var joins = false

        // prodha's own defaults put the API and the signature gate at these distances from the port of `address`.
        static let apiOffset = 1000
        static let signerOffset = 2000
        var signerPort: Int { address.port + Self.signerOffset }
        var ports: [Int] { [address.port, address.port + Self.apiOffset, signerPort] }
        // Where the search for a free port starts, if one of these is needed.
        var nodeosP2PPort: Int { address.port + 3000 }
        var nodeosHTTPPort: Int { address.port + 4000 }
        var groupGatePort: Int { address.port + 5000 }

        /// Where it must listen to be reached at its host. A name may lead to both families, and on the machine itself
        /// it often leads to 127.0.1.1.
        var wildcardHost: String { address.numeric?.protocol == .inet ? "0.0.0.0" : "::" }

        /// Used in file names and as the subject of its certificate.
        public var name: String { "\(region)-\(id)" }

        func isOnHost(of other: Machine) -> Bool { address.host.lowercased() == other.address.host.lowercased() }

        /// With this in its certificate, the leader adds it to the region.
        var invitation: PeerInvitation? {
            joins ? PeerInvitation(region: region, id: id, address: address, site: site, isWitness: isWitness) : nil
        }

        /// Those of `prodha member add` and `replace`.
        var memberOptions: ShellCommand {
            let (place, kind): (ShellCommand, ShellCommand) = (
                site.map { " --site \($0)" } ?? "", isWitness ? " --witness" : ""
            )
            return "\(place)\(kind)"
        }
    }

    public struct Region: Hashable, Sendable {
        public var name: String
        public var machines: [Machine]
        /// More than half of the peers.
        public var quorum: Int { machines.count / 2 + 1 }
    }

    /// The first one is to be activated.
    public private(set) var regions: [Region]
    /// Tells this group from those of other chains on the same machines.
    public let name: String?
    /// Clients and Prometheus can ask the peers from other machines, with a token that allows reading only.
    public var hasReaderToken = false
    /// Clients on other machines need no token to read the chain and to send transactions.
    public var servesRemoteClients = false
    public var queue: QueuePlan?
    /// The host names that lead to no IPv4 address. See `lookUpHosts`.
    var namesWithoutIPv4: Set<String> = []
    /// The IP addresses of the hosts that have names.
    private var addressesOfNames: [String: [SocketAddress]] = [:]
    var chainErrors = ChainErrorForm.nodeos
    /// The files keep their list of regions after the last other one was removed, so that their APIs stay as they are.
    var hadOtherRegions = false
    private var listsRegions: Bool { regions.count > 1 || hadOtherRegions }
    /// The APIs listen on the network, with TLS.
    var isAPIOpen: Bool { listsRegions || hasReaderToken }
    /// Where the files are on each machine.
    var folder: String { UsualFile.groupFolder(name) }
    public var machines: [Machine] { regions.flatMap(\.machines) }
    /// The machines that run a nodeos.
    public var guarded: [Machine] { machines.filter { !$0.isWitness } }

    /// - Parameters:
    ///   - regions: each like `east=bp1.example.net,[2001:db8::3]:8988`. `SITE/HOST` gives a host's site.
    ///   - witnesses: hosts of peers without a nodeos.
    public init(_ regions: [String], witnesses: [String] = [], name: String? = nil) throws(CommandError) {
        guard name.map(UsualFile.isGroupName) ?? true else {
            throw .usage("--name takes up to 32 of a-z, 0-9 and '-', beginning with a letter, and not tls")
        }
        self.name = name
        let port = name.map(Self.port(ofGroup:)) ?? Self.usualPort
        var plan: [Region] = []
        var hosts: Set<String> = []
        for text in regions {
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else {
                throw .usage(
                    "\(text): write a region as NAME=HOST,HOST,HOST, like east=bp1.example.net,bp2.example.net")
            }
            let name = String(parts[0])
            guard !plan.contains(where: { $0.name == name }) else {
                throw .usage("the region \(name) is there twice")
            }
            var machines: [Machine] = []
            for (index, host) in parts[1].split(separator: ",", omittingEmptySubsequences: false).enumerated() {
                let parts =
                    host.contains("://") ? [String(host)] : host.split(separator: "/", maxSplits: 1).map(String.init)
                guard !parts.isEmpty else { throw .usage("\(text): a host is missing") }
                let address = try Self.address(parts[parts.count - 1], usualPort: port)
                let isPortGiven = try Self.address(parts[parts.count - 1], usualPort: port + 1) == address
                guard hosts.insert(address.host.lowercased()).inserted else {
                    throw .usage("\(address.host) is there twice: each peer needs a machine of its own")
                }
                machines.append(
                    Machine(
                        region: name, id: index + 1, address: address, site: parts.count > 1 ? parts[0] : nil,
                        isWitness: witnesses.contains(address.host), isPortGiven: isPortGiven))
            }
            plan.append(Region(name: name, machines: machines))
        }
        if let host = witnesses.first(where: { !hosts.contains($0.lowercased()) }) {
            throw .usage("--witness \(host): no region has this host")
        }
        self.regions = plan
        hasReaderToken = plan.count > 1
    }

    init(regions: [Region], name: String?) { (self.regions, self.name) = (regions, name) }

    /// Each name has ports of its own, from 20000 to 25999, below those that Linux gives to outgoing connections.
    private static func port(ofGroup name: String) -> Int { 20000 + name.utf8.reduce(0) { ($0 * 131 + Int($1)) % 997 } }

    /// Moves the peers' ports away from those that nodeos uses. Throws if the operator has chosen one of those.
    mutating func avoid(ports used: Set<Int>) throws(CommandError) {
        for region in regions.indices {
            for index in regions[region].machines.indices where !regions[region].machines[index].isWitness {
                var machine = regions[region].machines[index]
                while let port = machine.ports.first(where: used.contains) {
                    guard !machine.isPortGiven else {
                        throw .badConfiguration(
                            "peer \(machine.address) needs the ports \(machine.ports), and nodeos's configuration uses "
                                + "\(port); choose another port, or leave it out")
                    }
                    machine.address.port += 1
                }
                regions[region].machines[index] = machine
            }
        }
    }

    /// Finds the addresses of the names, and those names that a listener on 0.0.0.0, nodeos's default, would not serve.
    /// It blocks. A name that leads only to loopback here, or that is not known here, is taken to be like the others.
    public mutating func lookUpHosts() { lookUpHosts(with: .shared) }

    mutating func lookUpHosts(with names: NameResolver) {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let named = guarded.map(\.address).filter { $0.numeric == nil }
        let found: [[SocketAddress]] = named.map { names.addresses(of: $0, within: Self.lookUpTimeout, on: loop) }
            .map { (try? $0.wait()) ?? [] }
        addressesOfNames = Dictionary(zip(named.map(\.host), found)) { $1 }
        let families: [Set<NIOBSDSocket.ProtocolFamily>] = found.map {
            Set($0.filter { !ClientOrigin($0).isLocal }.map(\.protocol))
        }
        guard families.contains([.inet6]) else { return }
        namesWithoutIPv4 = Set(zip(named, families).filter { !$1.contains(.inet) }.map(\.0.host))
    }

    /// Whether `seed` names a machine's gate by its IP address. As a second entry, it would outlast that machine.
    func isNumericForm(_ seed: HostPort, of gate: HostPort) -> Bool {
        guard seed.port == gate.port, !seed.isLoopback, let numeric: SocketAddress = seed.numeric else { return false }
        // On the machine itself, its name may lead to 127.0.1.1.
        return addressesOfNames[gate.host, default: []].contains {
            ClientOrigin($0).isLocal ? numeric.isOfThisMachine : $0.ipBytes == numeric.ipBytes
        }
    }

    /// The port may be left out.
    public static func address(_ text: String, usualPort: Int = usualPort) throws(CommandError) -> HostPort {
        do throws(Malformed) {
            return try HostPort(parsing: text, usualPort: usualPort)
        } catch {
            throw .usage("\(error)")
        }
    }

    // MARK: - Files

    /// `group.yaml` of one machine.
    func configuration(of machine: Machine, beside nodeos: GuardedNodeos? = nil) -> String {
        guard let region = regions.first(where: { $0.name == machine.region }) else {
            preconditionFailure("\(machine.name) is in no region of the plan")
        }
        var lines = [
            "# Peer \(machine.id) of region \(region.name). prodha(5) describes the keys.",
            "region: \(quoted(region.name))",
            "self: \(machine.id)",
        ]
        // With `true`, machines that are reinstalled together would begin a group that produces.
        lines.append("is_active_raft_cluster: false     # may stay so: `prodha activate` starts production")
        if machine.joins { lines.append("joins: true") }
        if let name { lines.append("data_dir: /var/lib/prodha/\(name)-\(machine.name)") }
        lines += ["leader_election_quorum_size: \(region.quorum)", "", "peers:"]
        lines += region.machines.map { machine in
            let site = machine.site.map { ", site: \(quoted($0))" } ?? ""
            let witness = machine.isWitness ? ", witness: true" : ""
            return "  - {id: \(machine.id), address: \(quoted("\(machine.address)"))\(site)\(witness)}"
        }
        if listsRegions {
            lines += ["", "regions:"]
            for region in regions {
                lines += ["  - name: \(quoted(region.name))", "    peers:"]
                lines += region.machines.map {
                    "      - {id: \($0.id), api: \(quoted("https://\(Self.api($0))"))}"
                }
            }
        }
        lines += [
            "", "require_tls: true", "enable_ssl: true", "server_cert_file: \(folder)/tls/peer.pem",
            "server_key_file: \(folder)/tls/peer.key", "root_cert_file: \(folder)/tls/ca.pem",
            "allowed_ssl_subject_names: [\(region.machines.map { quoted($0.name) }.joined(separator: ", "))]",
            "", "api:",
        ]
        if isAPIOpen {
            let askers = regions.count > 1 ? "the other regions ask" : "clients and Prometheus ask"
            let everywhere = HostPort(host: machine.wildcardHost, port: Self.api(machine).port)
            lines += [
                "  listen: \(quoted("\(everywhere)"))          # \(askers) here",
                "  tls:", "    cert_file: \(folder)/tls/peer.pem",
                "    key_file: \(folder)/tls/peer.key",
                "    ca_file: \(folder)/tls/ca.pem",
            ]
        }
        if servesRemoteClients { lines.append("  remote_clients: true") }
        lines.append("  token_file: \(folder)/operator.token")
        if hasReaderToken { lines.append("  read_token_file: \(folder)/\(PrometheusFiles.peersToken)") }
        if chainErrors == .nodeos { lines.append("  chain_errors: nodeos") }
        if let section = queue?.section(of: machine, in: folder) { lines += [""] + section }
        if let nodeos { lines += ["", "nodeos:"] + nodeos.block(in: folder) }
        return lines.joinedLines
    }

    /// The name by which the operator's systemctl knows a machine's peer.
    static func unit(ofGroup name: String?) -> String { name.map { "prodha@\($0)" } ?? "prodha" }
    var unit: String { Self.unit(ofGroup: name) }

    /// The unit that runs the peer. Only this name tells whether it is enabled.
    func instance(of machine: Machine) -> String { "prodha@\(name ?? "\(machine.id)")" }

    /// The units that keep snapshots of the machine's nodeos, and restore it after a crash.
    func timers(of machine: Machine) -> [String] {
        ["snapshot", "reinit"].map { "prodha-\($0)@\(name ?? "\(machine.id)").timer" }
    }

    /// The same plan with one more peer in its region.
    func including(_ machine: Machine) -> Self {
        var plan: Self = self
        for index in regions.indices where regions[index].name == machine.region {
            plan.regions[index].machines = (regions[index].machines + [machine]).sorted { $0.id < $1.id }
        }
        return plan
    }

    /// What commands on a machine need in order to find the group's file.
    var configOption: ShellCommand { name == nil ? "" : " --config \(folder)/group.yaml" }

    static func api(_ machine: Machine) -> HostPort {
        HostPort(host: machine.address.host, port: machine.address.port + Machine.apiOffset)
    }
}
