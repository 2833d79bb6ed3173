// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Keys
import NIOCore
import Networking
import Vocabulary

// Moves nodeos's listeners, peers and limits to the p2p gate, so that the same nodes link with it as before.

/// What `prodha setup` writes as `nodeos.p2p`.
struct GateLinks: Sendable {
    /// A link takes two descriptors, and the systemd unit allows 8192.
    static let mostLinks = 2000

    var node = HostPort(host: "127.0.0.1", port: 0)
    var listeners: [P2PEndpoint] = []
    var groupListen: HostPort?
    /// Where the group's other gates connect to this one.
    var address = HostPort(host: "127.0.0.1", port: 0)
    /// Where the group's other machines reach nodeos with its old file.
    var formerAddress: HostPort?
    var peers: [P2PEndpoint] = []
    var maxLinks = 0
    var maxLinksPerAddress = 0
    /// Nil unless a nodeos of the group has an allow-list.
    var key: NewKey?
}

extension GuardedNodeos {
    private static let listenOption = "p2p-listen-endpoint"
    private static let serverOption = "p2p-server-address"

    /// - Parameter isNamed: whether the machine may serve several chains.
    mutating func guardLinks(isNamed: Bool) throws(SetupNote) {
        var old = try oldListeners()
        takeAdvertisedTraffic(&old)
        if takeLimits() { takeListeners(old) }
        // Another chain's nodeos may well listen on the next port.
        let next = isNamed ? nil : old.first.map { $0.address.endpoint.port + 1 }
        links.node.port = addresses.takePort(from: next ?? addresses.machine.nodeosP2PPort)
        takeServerAddress(old.map(\.address))
        ini.remove(ini.options[Self.listenOption])
        ini.add(Self.listenOption, "\(links.node)\(rateCap(old).map { ":\($0)" } ?? "")")
        findAddressForTheGroup()
        takePeers()
    }

    // MARK: - Incoming links

    private typealias Listener = (address: NodeosP2PAddress, entry: EditedINI.Entry?)

    private func oldListeners() throws(SetupNote) -> [Listener] {
        let entries = ini.options[Self.listenOption]
        guard let first = entries.first else { return NodeosP2PAddress("0.0.0.0:9876").map { [($0, nil)] } ?? [] }
        // An empty first value turns listening off.
        guard !first.value.isEmpty else { return [] }
        return try entries.map { entry throws(SetupNote) -> Listener in
            guard let address = NodeosP2PAddress(entry.value) else {
                throw problem(at: entry, "\(Self.listenOption) is not host:port")
            }
            return (address, entry)
        }
    }

    /// A `:blk` or `:trx` of a `p2p-server-address` moves to its listener. nodeos tells it on incoming links, and behind
    /// the gate all links are incoming ones, also those that the gate dials.
    private mutating func takeAdvertisedTraffic(_ listeners: inout [Listener]) {
        // nodeos pairs the addresses with its listeners after it has sorted those.
        let texts = listeners.map { $0.entry?.value ?? "" }
        let sorted = Set(texts).sorted()
        for (index, entry) in ini.options[Self.serverOption].enumerated() {
            guard let traffic = NodeosP2PAddress(entry.value)?.traffic, traffic != .all else { continue }
            let paired = index < sorted.count ? texts.firstIndex(of: sorted[index]) : nil
            if let paired, listeners[paired].address.traffic == .all { listeners[paired].address.traffic = traffic }
            ini.note(
                at: entry,
                "\(traffic.rawValue) leaves this address and holds only at its listener; a link that the gate dials "
                    + "carries what its entry in nodeos.p2p.peers says")
        }
    }

    /// The gate takes over nodeos's limits, because nodeos sees all links come from one address.
    /// - Returns: false if the limits admit nobody.
    private mutating func takeLimits() -> Bool {
        let clients = ini.options.number("max-clients", default: 25) ?? 25
        let perHost = ini.options.number("p2p-max-nodes-per-host", default: 1) ?? 1
        links.maxLinks = (1...GateLinks.mostLinks).contains(clients) ? clients : GateLinks.mostLinks
        links.maxLinksPerAddress = perHost < 0 ? links.maxLinks : min(perHost, links.maxLinks)
        if links.maxLinks != clients {
            ini.note(
                at: ini.options.last("max-clients"), "the gate accepts at most \(links.maxLinks) links from outside")
        }
        ini.set("max-clients", "0")
        ini.set("p2p-max-nodes-per-host", "\(NodeosP2PAddress.ampleLinks)")
        return perHost != 0
    }

    private mutating func takeListeners(_ old: [Listener]) {
        // `::` serves IPv4, too.
        let isDualStack = { (listener: Listener) in listener.address.endpoint.host == "::" }
        for (address, entry) in old.filter(isDualStack) + old.filter({ !isDualStack($0) }) {
            guard let own = addresses.listener(for: address.endpoint) else {
                ini.note(
                    at: entry,
                    "\(address.endpoint.host) is not one of the group's hosts, so only this file's machine listens there; "
                        + "give each machine a --nodeos-config of its own to change that")
                continue
            }
            let rival = links.listeners.map(\.address).first {
                $0.port == own.port && ($0.isWildcard || own.isWildcard || $0.inUsualSpelling == own.inUsualSpelling)
            }
            if let rival {
                ini.note(at: entry, "the gate listens on port \(own.port) once, at \(rival)")
                continue
            }
            if own.port < 1024 {
                ini.note(
                    at: entry,
                    "for port \(own.port), prodha's unit needs CAP_NET_BIND_SERVICE in AmbientCapabilities and "
                        + "CapabilityBoundingSet")
            }
            links.listeners.append(P2PEndpoint(own, traffic: address.traffic))
        }
    }

    /// nodeos enforces the cap, and has one listener left. The lowest cap keeps every protection.
    private mutating func rateCap(_ old: [Listener]) -> String? {
        let caps = old.compactMap { listener in listener.address.rateCap.map { (cap: $0, entry: listener.entry) } }
        guard let lowest = caps.min(by: { $0.cap.bytesPerSecond < $1.cap.bytesPerSecond }) else { return nil }
        ini.note(
            at: lowest.entry,
            "the gate has no rate caps of its own, so nodeos applies \(lowest.cap.text) to every node that catches up, "
                + "also to configured peers")
        return lowest.cap.text
    }

    /// nodeos names this address in its handshakes, and would otherwise name its listener on loopback.
    private mutating func takeServerAddress(_ old: [NodeosP2PAddress]) {
        let entries = ini.options[Self.serverOption]
        for entry in entries.dropFirst() {
            ini.note(at: entry, "nodeos has one listener left, so all links announce the first \(Self.serverOption)")
        }
        ini.remove(Array(entries.dropFirst()))
        let host = addresses.machine.address.host
        guard let entry = entries.first else {
            guard let first = links.listeners.first?.address else { return }
            return ini.add(Self.serverOption, "\(first.isWildcard ? HostPort(host: host, port: first.port) : first)")
        }
        guard let named = NodeosP2PAddress(entry.value) else { return }
        let isOfTheOwner = !addresses.ownsFile && old.contains { $0.endpoint.host == named.endpoint.host }
        if !addresses.isOwn(named.endpoint), addresses.isOfTheGroup(named.endpoint) || isOfTheOwner {
            ini.replace(entry, with: "\(HostPort(host: host, port: named.endpoint.port))")
        } else if named.traffic != .all {
            ini.replace(entry, with: "\(named.endpoint)")
        }
    }

    /// If no listener serves the group's other gates, they get one that unlisted nodes cannot use.
    private mutating func findAddressForTheGroup() {
        let own = addresses.machine.address
        let serving = links.listeners.filter { listener in
            let host = listener.address.host
            return listener.traffic == .all
                && (host == "::" || host == "0.0.0.0" && !addresses.lacksIPv4 || addresses.isOwn(listener.address))
        }
        links.formerAddress = serving.first.map { HostPort(host: own.host, port: $0.address.port) }
        // On the machine itself, its name may lead to 127.0.1.1.
        let suitable = serving.first { $0.address.numeric != nil || own.isLoopback }
        links.address = HostPort(
            host: own.host, port: suitable?.address.port ?? addresses.takePort(from: addresses.machine.groupGatePort))
        guard suitable == nil else { return }
        links.groupListen = HostPort(
            host: own.isLoopback ? own.host : addresses.machine.wildcardHost, port: links.address.port)
        ini.note(
            at: ini.options.last(Self.listenOption),
            "no listener of this file serves the group's other gates, so they link at port \(links.address.port), which "
                + "accepts only the hosts of the group")
    }

    // MARK: - Outgoing links

    private mutating func takePeers() {
        let (plain, automatic) = (ini.options["p2p-peer-address"], ini.options["p2p-auto-bp-peer"])
        for entry in plain + automatic {
            if let address = entry.value.split(separator: ",").last.flatMap({ NodeosP2PAddress(String($0)) }) {
                links.peers.append(address.link)
            } else {
                ini.note(
                    at: entry, "this \(entry.name) is left out: it is not host:port, so nodeos could not dial it either"
                )
            }
        }
        if let first = automatic.first {
            ini.note(
                at: first, "the gate dials every p2p-auto-bp-peer all the time, not only while it is in the schedule")
        }
        let gossip = ini.options["p2p-bp-gossip-endpoint"]
        if let first = gossip.first {
            ini.note(
                at: first,
                "gossip peering ends, because nodeos would link past the gate; list the other producers in "
                    + "nodeos.p2p.peers, and ask them to list these machines")
        }
        ini.remove(plain + automatic + gossip)
    }

    // MARK: - The rest of the group

    /// Lets this gate dial the other ones, in place of any lines that named those or this machine.
    mutating func link(with others: [GuardedNodeos], outside: [P2PEndpoint], in plan: GroupPlan) {
        let gates: [HostPort] = ([self] + others).map(\.links.address)
        let own = links.listeners.map(\.address)
        let seeds = links.peers.filter { peer in
            guard !gates.contains(where: { plan.isNumericForm(peer.address, of: $0) }) else { return false }
            let isThisMachine = addresses.isOwn(peer.address) || peer.address.isLoopback
            return !own.contains {
                $0.port == peer.address.port && ($0 == peer.address || $0.isWildcard && isThisMachine)
            }
        }
        links.peers = P2PEndpoint.merged(others.map { P2PEndpoint($0.links.address) } + seeds + outside)
    }

    /// Keeps nodeos's allow-list in effect, and adds the group to it.
    /// - Parameters:
    ///   - key: the key of all gates and feeds, and of each nodeos that has none.
    ///   - members: the keys with which the group's nodeos sign their handshakes.
    mutating func admitGroup(key: NewKey, members: [PublicKey]) {
        let list = NodeosAllowList(ini.options)
        if list.ownKeys.isEmpty { ini.add("peer-private-key", "[\"\(key.publicKey)\",\"\(key.privateText)\"]") }
        guard list.mode != .anybody else { return }
        links.key = key
        let entry = ini.options.last(NodeosAllowList.option)
        if list.mode == .nobody {
            ini.note(at: entry, "allowed-connection admitted nobody; now it admits only the group's own peer-key")
            ini.remove(ini.options["peer-key"])
            ini.set(NodeosAllowList.option, "specified")
        } else {
            ini.note(at: entry, "allowed-connection stays in effect, with one more peer-key for the group itself")
        }
        var known = Set(NodeosAllowList(ini.options).peerKeys + list.ownKeys)
        for member in [key.publicKey] + members where known.insert(member).inserted {
            ini.add("peer-key", "\"\(member)\"")
        }
    }
}
