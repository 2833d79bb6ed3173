// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Vocabulary

/// Translates the addresses in a `config.ini` for one machine, and finds it free ports.
struct MachineAddresses: Sendable {
    let machine: GroupPlan.Machine
    /// Whether the file is this machine's own, and not a copy of another one's.
    let ownsFile: Bool
    /// Whether the others reach the machine only by IPv6.
    let lacksIPv4: Bool
    private let groupHosts: Set<String>
    private var taken: Set<Int>

    init(of machine: GroupPlan.Machine, in plan: GroupPlan, ownsFile: Bool, taken: Set<Int>) {
        self.machine = machine
        self.ownsFile = ownsFile
        lacksIPv4 = machine.address.host.contains(":") || plan.namesWithoutIPv4.contains(machine.address.host)
        groupHosts = Set(plan.machines.map(\.address.inUsualSpelling.host))
        self.taken = taken.union(machine.ports)
    }

    func isOfTheGroup(_ address: HostPort) -> Bool { groupHosts.contains(address.inUsualSpelling.host) }

    func isOwn(_ address: HostPort) -> Bool { address.inUsualSpelling.host == machine.address.inUsualSpelling.host }

    /// Where this machine listens in place of `address`. Nil if that is an address of the file's owner for which no
    /// counterpart is known.
    func listener(for address: HostPort) -> HostPort? {
        if isOfTheGroup(address) {
            return isOwn(address) ? address : HostPort(host: machine.address.host, port: address.port)
        }
        return address.isWildcard || address.isLoopback || ownsFile ? address : nil
    }

    /// Takes the first free port from `wanted` on.
    mutating func takePort(from wanted: Int) -> Int {
        let unprivileged = 1024...65535
        let preferred = stride(from: max(wanted, unprivileged.lowerBound), through: unprivileged.upperBound, by: 1)
        let port = preferred.first { !taken.contains($0) } ?? unprivileged.first { !taken.contains($0) }
        guard let port else { preconditionFailure("a file of limited size names every port") }
        taken.insert(port)
        return port
    }
}

extension NodeosConfigFile {
    /// The options, apart from p2p, whose value is or ends in an address on which nodeos listens.
    static let serverOptions = [
        NodeosHTTPServer.option, NodeosHTTPServer.categoryOption, "state-history-endpoint",
        "prometheus-exporter-address",
    ]

    /// The address at the end of a value such as `chain_ro,10.0.0.1:8888`.
    static func address(in entry: Entry) -> HostPort? {
        guard let text = entry.value.split(separator: ",").last.map(String.init) else { return nil }
        return serverOptions.contains(entry.name) ? HostPort(nodeosListener: text) : NodeosP2PAddress(text)?.endpoint
    }

    /// Every address on which nodeos is told to listen.
    var listeningAddresses: [HostPort] {
        (Self.serverOptions + ["p2p-listen-endpoint"]).flatMap { self[$0] }.compactMap(Self.address)
    }

    /// The machine that this file is from. Nil unless the file names exactly one of the group as its own.
    func owner(in plan: GroupPlan) -> GroupPlan.Machine? {
        // nodeos can listen only on an address of its own machine, but it may advertise any.
        let advertised = ["p2p-server-address", "http-alias"].map { self[$0].compactMap(Self.address) }
        for addresses in [listeningAddresses] + advertised {
            let hosts = Set(addresses.filter { !$0.isLoopback }.map(\.inUsualSpelling.host))
            let named = plan.guarded.filter { hosts.contains($0.address.inUsualSpelling.host) }
            if !named.isEmpty { return named.count == 1 ? named[0] : nil }
        }
        return nil
    }

    /// The ports that nodeos listens on, and those at which it expects another program on a machine of the group.
    func usedPorts(in plan: GroupPlan) -> Set<Int> {
        let defaults: [(option: String, plugin: String?, port: Int)] = [
            (NodeosHTTPServer.option, nil, NodeosHTTPServer.usual.port), ("p2p-listen-endpoint", nil, 9876),
            ("state-history-endpoint", "state_history_plugin", 8080),
            ("prometheus-exporter-address", "prometheus_plugin", 9101),
        ]
        let implied = defaults.filter { last($0.option) == nil && $0.plugin.map(plugins.contains) ?? true }
        let hosts = Set(plan.machines.map(\.address.inUsualSpelling.host))
        let peers = (self["p2p-peer-address"] + self["p2p-auto-bp-peer"]).compactMap(Self.address)
        let wallets = self["signature-provider"].compactMap {
            NodeosSignatureProvider($0.value).flatMap { try? ServiceURL(parsing: $0.data).endpoint }
        }
        let neighbours = (peers + wallets).filter { $0.isLoopback || hosts.contains($0.inUsualSpelling.host) }
        // A proxy on the same machine may serve these.
        let advertised = (self["p2p-server-address"] + self["http-alias"]).compactMap(Self.address)
        return Set((listeningAddresses + neighbours + advertised).map(\.port) + implied.map(\.port))
    }
}
