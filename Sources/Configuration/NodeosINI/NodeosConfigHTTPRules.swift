// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// Checks that nodeos serves every HTTP API that prodha calls, at the address where prodha expects it.

extension HostPort {
    /// Whether connections to `target` reach a server that listens here. Names other than `localhost` may stand for any
    /// address.
    func serves(_ target: HostPort) -> Bool {
        guard port == target.port else { return false }
        return isWildcard || Host.canonical(host) == Host.canonical(target.host) || hasUnknownAddress
            || target.hasUnknownAddress
    }

    fileprivate var hasUnknownAddress: Bool { !isLoopback && !Host.isIPv4(host) && !Host.isIPv6(host) }

    /// Where nodeos's HTTP server listens; without a host it is every address.
    fileprivate init?(httpServer text: String) {
        guard let address = try? HostPort(parsing: text.hasPrefix(":") ? "0.0.0.0\(text)" : text) else { return nil }
        self = address
    }
}

extension NodeosConfigRules {
    private static let option = "http-server-address"
    private static let categoryOption = "http-category-address"
    /// nodeos's default.
    private static let defaultServer = HostPort(host: "127.0.0.1", port: 8888)
    /// The categories of the calls that prodha makes.
    private static let neededCategories = ["chain_ro", "chain_rw", "producer_ro", "producer_rw"]

    func checkHTTP() {
        if config.last(Self.option)?.value == Self.categoryOption || !config[Self.categoryOption].isEmpty {
            checkCategories()
        } else {
            checkServer()
        }
        checkHostName()
        if !flag("api-accept-transactions", missing: true), let entry = config.last("api-accept-transactions") {
            let hasQueue = peer?.amqp != nil
            report(
                entry, as: hasQueue ? .error : .warning,
                "nodeos refuses every transaction from prodha\(hasQueue ? ", also those of the queue" : "")",
                write: "true")
        }
    }

    private func checkServer() {
        let wanted = peer?.nodeos.http?.endpoint ?? Self.defaultServer
        guard let entry = config.last(Self.option) else {
            if !Self.defaultServer.serves(wanted) {
                add(
                    Self.option, wanted.description, near: ["plugin"],
                    "nodeos serves HTTP at \(Self.defaultServer), and nodeos.http in prodha's file is \(wanted)")
            }
            return
        }
        let problem: String
        if entry.value.isEmpty {
            problem = "nodeos serves no HTTP, and prodha cannot ask it for its head"
        } else if let server = HostPort(httpServer: entry.value) {
            guard !server.serves(wanted), peer != nil else {
                checkCollision(of: server, entry)
                return
            }
            problem = "nodeos serves HTTP at \(server), and nodeos.http in prodha's file is \(wanted)"
        } else {
            problem = "prodha cannot reach \(entry.value.quoted): it is not host:port"
        }
        report(entry, problem, write: wanted.description)
    }

    private func checkCategories() {
        if config.last(Self.option)?.value != Self.categoryOption {
            require(
                Self.option, Self.categoryOption, near: [Self.categoryOption],
                "nodeos does not start with \(Self.categoryOption) unless \(Self.option) says so")
        }
        let served = config[Self.categoryOption].compactMap {
            entry -> (category: String, address: String, endpoint: HostPort)? in
            let parts = entry.value.split(separator: ",", maxSplits: 1).map(String.init)
            guard parts.count == 2, let endpoint = HostPort(httpServer: parts[1]) else { return nil }
            return (parts[0], parts[1], endpoint)
        }
        let needed = served.first { Self.neededCategories.contains($0.category) }
        let wanted = peer?.nodeos.http?.endpoint ?? needed?.endpoint ?? Self.defaultServer
        let producer = peer?.nodeos.producerHTTP?.endpoint
        for category in Self.neededCategories {
            let wanted = category.hasPrefix("producer") ? producer ?? wanted : wanted
            guard !served.contains(where: { $0.category == category && $0.endpoint.serves(wanted) }) else { continue }
            // nodeos takes one port with one spelling of its host only.
            let spelling = served.first { $0.endpoint.serves(wanted) }?.address ?? wanted.description
            let manner = producer == nil ? "for everything at one address" : "where its file says"
            add(
                Self.categoryOption, "\(category),\(spelling)", near: [Self.categoryOption, Self.option],
                "prodha asks \(manner), and \(category) is not served at \(wanted)")
        }
    }

    /// nodeos answers only requests for its own IP address or for a name that `http-alias` has.
    private func checkHostName() {
        guard let target = peer?.nodeos.http?.endpoint, !Host.isIPv4(target.host), !Host.isIPv6(target.host),
            flag("http-validate-host", missing: true)
        else { return }
        let aliases = config["http-alias"].map { $0.value.split(separator: ":").first.map(String.init) ?? "" }
        guard !aliases.contains(target.host) else { return }
        add(
            "http-alias", target.description, near: ["http-alias", Self.option],
            "nodeos refuses requests for the name \(target.host.quoted), which nodeos.http in prodha's file has")
    }

    /// Reports a port of nodeos on which prodha also listens on the same machine.
    func checkCollision(of listener: HostPort, _ entry: Entry) {
        guard let peer, peer.nodeos.http?.endpoint.isLoopback == true else { return }
        let own = [
            ("API", peer.apiListen), ("signature gate", peer.nodeos.signer?.listen),
            ("p2p gate", peer.nodeos.p2p?.listen), ("p2p gate", peer.nodeos.p2p?.localListen),
        ]
        for case (let name, let endpoint?) in own where endpoint.collides(with: listener) {
            report(
                entry, "\(listener) is in the way of prodha's \(name) on \(endpoint)",
                "choose a free port, here and in prodha's file")
        }
    }
}
