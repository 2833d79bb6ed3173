// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import POSIX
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
}

extension NodeosHTTPServer {
    /// Nil for a malformed address.
    fileprivate var url: ServiceURL? {
        isUnixSocket ? ServiceURL(unixSocket: address) : endpoint.map { ServiceURL(endpoint: $0) }
    }

    /// Whether connections to `target` reach it. A relative path begins in nodeos's data directory, which is not known here.
    fileprivate func serves(_ target: ServiceURL) -> Bool {
        guard let path = target.unixSocket else { return endpoint?.serves(target.endpoint) ?? false }
        guard isUnixSocket, !address.hasPrefix("/") else { return address == path }
        return path.lastPathPart == address.lastPathPart
    }
}

extension ServiceURL {
    /// As `config.ini` writes it.
    fileprivate var nodeosAddress: String { unixSocket ?? endpoint.description }
}

extension NodeosConfigRules {
    private static let option = NodeosHTTPServer.option
    private static let categoryOption = NodeosHTTPServer.categoryOption
    private static let defaultServer = NodeosHTTPServer.usual
    private static let neededCategories = NodeosHTTPServer.neededCategories

    func checkHTTP() {
        if config.usesHTTPCategories || !config[Self.categoryOption].isEmpty {
            checkCategories()
        } else {
            checkServer()
        }
        checkHostName()
        if !flag("api-accept-transactions", missing: true), let entry = config.last("api-accept-transactions") {
            let needs: [String] =
                (peer?.amqp == nil ? [] : [", also those of the queue"])
                + (peer?.nodeos.finalizer == nil ? [] : [", also the one that activates its finalizer key"])
            report(
                entry, as: needs.isEmpty ? .warning : .error,
                "nodeos refuses every transaction from prodha" + needs.joined(),
                write: "true")
        }
    }

    private func checkServer() {
        if let url = peer?.nodeos.http, let path = url.unixSocket {
            if let server = config.httpServer, let endpoint = server.endpoint {
                checkCollision(of: endpoint, server.entry)
            }
            guard ![config.httpServer, config.httpSocket].contains(where: { $0?.serves(url) == true }) else { return }
            return require(
                NodeosHTTPServer.socketOption, path, near: [Self.option, "plugin"],
                "nodeos does not serve HTTP at \(path), which is nodeos.http in prodha's file")
        }
        let wanted = peer?.nodeos.http?.endpoint ?? Self.defaultServer
        guard let entry = config.last(Self.option) else {
            if !Self.defaultServer.serves(wanted) {
                add(
                    Self.option, wanted.description, near: ["plugin"],
                    "nodeos serves HTTP at \(Self.defaultServer), and nodeos.http in prodha's file is \(wanted)")
            }
            return
        }
        // Without prodha's file, a socket may be the one that it names.
        if peer == nil, config.httpServer?.endpoint == nil,
            (config.httpServer ?? config.httpSocket)?.isUnixSocket == true
        {
            return
        }
        let problem: String
        if entry.value.isEmpty {
            problem = "nodeos serves no HTTP, and prodha cannot ask it for its head"
        } else if let server = config.httpServer?.endpoint {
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
        if !config.usesHTTPCategories {
            require(
                Self.option, Self.categoryOption, near: [Self.categoryOption],
                "nodeos does not start with \(Self.categoryOption) unless \(Self.option) says so")
        }
        checkCategoryLines()
        let served: [NodeosHTTPServer] = config.httpCategories
        // Without prodha's file, it is taken to ask at the address that has most of what it needs.
        let needed: [NodeosHTTPServer] = served.filter { Self.neededCategories.contains($0.category ?? "") }
        let fullest: ServiceURL? = needed.compactMap(\.url).max { one, other in
            needed.count { $0.serves(one) } < needed.count { $0.serves(other) }
        }
        let chain: ServiceURL = peer?.nodeos.http ?? fullest ?? ServiceURL(endpoint: Self.defaultServer)
        let producer: ServiceURL? = peer?.nodeos.producerHTTP
        for category in Self.neededCategories {
            let wanted: ServiceURL = category.hasPrefix("producer") ? producer ?? chain : chain
            guard !served.contains(where: { $0.category == category && $0.serves(wanted) }) else { continue }
            // nodeos takes one port with one spelling of its host only.
            let spelling: String = served.first { $0.serves(wanted) }?.address ?? wanted.nodeosAddress
            let manner = producer == nil ? "for everything at one address" : "where its file says"
            add(
                Self.categoryOption, "\(category),\(spelling)", near: [Self.categoryOption, Self.option],
                "prodha asks \(manner), and \(category) is not served at \(wanted.nodeosAddress)")
        }
    }

    /// Reports lines of `http-category-address` with which nodeos does not start.
    private func checkCategoryLines() {
        if let socket = config.last(NodeosHTTPServer.socketOption) {
            report(
                socket, "nodeos does not start with both this and \(Self.categoryOption)",
                "remove this line, and give the path as the address of each category")
        }
        let pluginLines = Set(config["plugin"].map(\.value))
        for server in config.httpCategories {
            guard let plugin = server.category.flatMap(NodeosHTTPServer.plugin),
                server.endpoint != nil || server.isUnixSocket
            else {
                let names = NodeosHTTPServer.categories.map(\.name).joined(separator: ", ")
                report(
                    server.entry, "nodeos does not start with \(server.entry.value.quoted)",
                    "write CATEGORY,HOST:PORT with one of \(names)")
                continue
            }
            if !pluginLines.contains("eosio::\(plugin)") {
                report(
                    server.entry, "nodeos does not start unless the plugin of this category has a line of its own",
                    NodeosConfigFile.add("plugin", "eosio::\(plugin)"))
            }
            if let endpoint = server.endpoint { checkCollision(of: endpoint, server.entry) }
        }
    }

    /// Reports a producer or net API that other machines can call.
    func checkExposure() {
        let servers = config.httpServer.map { [$0] } ?? config.httpCategories
        let loaded = config.plugins
        for server in servers where server.isOnTheNetwork {
            let plugins = server.category.map { NodeosHTTPServer.plugin(of: $0).map { [$0] } ?? [] } ?? loaded.sorted()
            let apis = plugins.compactMap { NodeosHTTPServer.controlPlugins[$0] }
            guard !apis.isEmpty else { continue }
            report(
                server.entry,
                "nodeos serves its \(enumeration(apis)) at \(server.address.shortened), without any authentication: "
                    + "whoever reaches that address can control nodeos",
                server.category == nil
                    ? "use 127.0.0.1 or, since Leap 5, give these APIs a loopback address with \(Self.categoryOption)"
                    : "use 127.0.0.1 and another port for this category")
        }
    }

    /// nodeos answers only requests for its own IP address or for a name that `http-alias` has.
    private func checkHostName() {
        guard let target = peer?.nodeos.http?.endpoint, peer?.nodeos.http?.unixSocket == nil, !Host.isIPv4(target.host),
            !Host.isIPv6(target.host),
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
        let own: [(String, HostPort?)] =
            [
                ("API", peer.apiListen), ("signature gate", peer.nodeos.signer?.listen),
            ] + (peer.nodeos.p2p?.allListeners ?? []).map { ("p2p gate", Optional($0.endpoint)) }
        for case (let name, let endpoint?) in own where endpoint.collides(with: listener) {
            report(
                entry, "\(listener) is in the way of prodha's \(name) on \(endpoint)",
                "choose a free port, here and in prodha's file")
        }
    }
}
