// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// Checks that every p2p link of nodeos runs through the gate, and that nodeos accepts all of the gate's links.

/// `host:port[:trx|:blk][:rate]`, as nodeos writes p2p addresses.
public struct NodeosP2PAddress {
    /// A value for nodeos's `p2p-max-nodes-per-host` that leaves the limiting to the gate.
    package static let ampleLinks = 10_000

    public var endpoint: HostPort
    package var traffic = P2PEndpoint.Traffic.all
    /// How fast a listener sends blocks to a node that catches up, such as `1MiB/s`. Nil if there is no cap.
    package var rateCap: (text: String, bytesPerSecond: Double)?

    /// Without a host it is every address, as for Leap 4.
    public init?(_ text: String) {
        let text = text.hasPrefix(":") ? "0.0.0.0\(text)" : text
        let hostEnd = text.hasPrefix("[") ? text.firstIndex(of: "]") ?? text.startIndex : text.startIndex
        guard let colon = text[hostEnd...].firstIndex(of: ":") else { return nil }
        let port = text[text.index(after: colon)...].prefix { $0.isASCII && $0.isNumber }
        let rest = text[port.endIndex...]
        guard rest.isEmpty || rest.hasPrefix(":"), !port.isEmpty,
            let endpoint = HostPort(nodeosListener: String(text[..<port.endIndex]))
        else { return nil }
        self.endpoint = endpoint
        traffic = [.blocks, .transactions].first { rest.hasPrefix($0.rawValue) } ?? .all
        guard let last = rest.split(separator: ":").last else { return }
        let digits = last.prefix { $0.isNumber || $0 == "." }
        guard let number = Double(digits), number > 0 else { return }
        let unit = last[digits.endIndex...].drop { $0 == " " }
        let steps = unit.first.flatMap { Array("KMGT").firstIndex(of: $0) }.map { $0 + 1 } ?? 0
        rateCap = (String(last), (0..<steps).reduce(number) { bytes, _ in bytes * (unit.contains("i") ? 1024 : 1000) })
    }

    package var link: P2PEndpoint { P2PEndpoint(endpoint, traffic: traffic) }
}

extension NodeosConfigRules {
    private static let listenOption = "p2p-listen-endpoint"
    private static let peerOption = "p2p-peer-address"
    private static let defaultPort = 9876
    private static let defaultListener = HostPort(host: "127.0.0.1", port: defaultPort)
    /// nodeos's default for `max-clients`.
    private static let defaultClients = 25

    private var gate: NodeosSettings.P2P? { peer?.nodeos.p2p }

    /// Where prodha feeds committed blocks to nodeos, even without a gate. Nil if prodha's file is not known.
    private var feedAddress: HostPort? {
        gate?.node ?? peer?.nodeos.http.map { HostPort(host: $0.endpoint.host, port: Self.defaultPort) }
    }

    func checkLinks() {
        checkAllowed()
        checkOutgoing()
        checkLimit("max-clients", missing: Self.defaultClients, unlimited: "0") { $0 <= 0 }
        let ample = max(NodeosP2PAddress.ampleLinks, gate?.mostLinks ?? 0)
        checkLimit("p2p-max-nodes-per-host", missing: 1, unlimited: "\(ample)") { $0 < 0 }
        checkListening()
        checkAdvertised()
    }

    /// Leap takes any text. Only a file that needs Spring is known to fail (its `net_plugin.cpp`).
    private func checkAdvertised() {
        for entry in config["p2p-server-address"] where NodeosP2PAddress(entry.value) == nil {
            report(
                entry, as: isForSpring ? .error : .warning,
                "\(entry.value.quoted) is not host:port, and Spring does not start",
                "add the port at which other nodes reach this machine")
        }
    }

    // MARK: - Outgoing links

    private func checkOutgoing() {
        var reachesGate = false
        for entry in config[Self.peerOption] {
            guard let address = NodeosP2PAddress(entry.value) else {
                report(entry, "\(entry.value.quoted) is not host:port, and nodeos does not start")
                continue
            }
            if let local = gate?.localListen, local.serves(address.endpoint) {
                reachesGate = true
            } else if peer == nil, address.endpoint.isLoopback {
                report(
                    entry, as: .warning,
                    "nodeos connects to \(address.endpoint), which must be nodeos.p2p.local_listen of prodha's file",
                    "remove this line if it is another address")
            } else {
                reportBypass(entry, address.link)
            }
        }
        for entry in config["p2p-auto-bp-peer"] {
            reportBypass(
                entry, entry.value.split(separator: ",").last.flatMap { NodeosP2PAddress(String($0)) }?.link)
        }
        for entry in config["p2p-bp-gossip-endpoint"] {
            report(
                entry,
                "nodeos looks for other producers and connects to them past the gate, so its uncommitted blocks leave")
        }
        if let gate, gate.node == nil, let local = gate.localListen, !reachesGate {
            let address = local.isWildcard ? HostPort(host: "127.0.0.1", port: local.port) : local
            add(
                Self.peerOption, address.description, near: [Self.peerOption, Self.listenOption],
                "nodeos has no link with the gate: prodha's file has nodeos.p2p.local_listen and no node")
        }
    }

    private func reportBypass(_ entry: Entry, _ endpoint: P2PEndpoint?) {
        let suggestion =
            switch endpoint {
            case nil: "remove this line"
            case let known? where gate?.peers.contains(where: { $0.address == known.address }) == true:
                "remove this line; nodeos.p2p.peers in prodha's file has \(known.address)"
            case let new?: "remove this line, and add \"\(new)\" to nodeos.p2p.peers in prodha's file"
            }
        report(
            entry,
            "nodeos connects to \(endpoint?.address.description ?? "others") past the gate, so its uncommitted blocks leave",
            suggestion)
    }

    // MARK: - Incoming links

    /// Through the gate every link is a client of nodeos, and all come from one address.
    private func checkLimit(_ name: String, missing: Int, unlimited: String, _ isUnlimited: (Int) -> Bool) {
        let entry = config.last(name)
        guard let limit = number(name, default: missing), !isUnlimited(limit) else { return }
        // The links that the gate opens, one from outside, and the one over which prodha feeds blocks.
        let needed = (gate?.peers.count ?? 0) + 2
        let most = gate?.mostLinks ?? Self.defaultClients + 1
        guard limit < most else { return }
        let consequence = gate == nil ? "and closes all others" : "but the gate and the feed may open \(most)"
        require(
            name, unlimited, near: [Self.listenOption, "plugin"], as: limit < needed ? .error : .warning,
            "nodeos takes \(counted(limit, "link")) through the gate\(entry == nil ? " by default" : ""), "
                + consequence)
    }

    // MARK: - Where nodeos listens

    private func checkListening() {
        let entries = config[Self.listenOption]
        guard !entries.isEmpty else {
            return add(
                Self.listenOption, (feedAddress ?? Self.defaultListener).description, near: ["plugin"],
                "nodeos listens on 0.0.0.0:\(Self.defaultPort) by default, where others reach it past the gate")
        }
        guard checkFeed() else { return }
        for entry in entries { checkListener(entry, NodeosP2PAddress(entry.value)) }
    }

    /// Checks that nodeos listens where prodha connects to it. The file must have a `p2p-listen-endpoint`.
    private func checkFeed() -> Bool {
        let entries = config[Self.listenOption]
        let message: String
        if entries[0].value.isEmpty {
            // An empty first value turns listening off.
            message = "nodeos does not listen, and prodha cannot give it blocks"
        } else if let feedAddress,
            !entries.contains(where: { NodeosP2PAddress($0.value)?.endpoint.serves(feedAddress) == true })
        {
            let source = gate?.node == nil ? "" : " (nodeos.p2p.node in prodha's file)"
            message = "prodha connects to nodeos at \(feedAddress)\(source), and nodeos does not listen there"
        } else {
            return true
        }
        report(entries[0], message, write: (feedAddress ?? Self.defaultListener).description)
        return false
    }

    private func checkListener(_ entry: Entry, _ address: NodeosP2PAddress?) {
        guard let address else {
            return report(
                entry, "\(entry.value.quoted) is not host:port, and nodeos does not start",
                write: Self.defaultListener.description)
        }
        let endpoint = address.endpoint
        checkCollision(of: endpoint, entry)
        if !endpoint.isLoopback {
            report(
                entry, "nodeos listens on \(endpoint), where others reach it past the gate",
                write: "127.0.0.1:\(endpoint.port)")
        } else if address.traffic == .transactions {
            report(
                entry, "with ':trx' nodeos asks for no blocks, and the gate has no other link to it",
                write: endpoint.description)
        }
    }
}
