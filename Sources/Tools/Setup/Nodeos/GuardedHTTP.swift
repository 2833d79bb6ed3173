// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Vocabulary

// Gives prodha the APIs that it needs on loopback, without serving anything new to the network.

extension GuardedNodeos {
    private typealias Server = NodeosHTTPServer
    private static let neededPlugins = ["chain_api_plugin", "producer_api_plugin"]

    mutating func guardHTTP(_ choices: GroupSetup.Choices) throws(SetupNote) {
        useOwnAddresses()
        let loaded = ini.options.plugins
        if ini.options.usesHTTPCategories {
            guardCategories()
        } else if !loaded.contains(where: { $0.contains("_api_") || $0 == "prometheus_plugin" }) {
            moveUnusedServer()
        } else if let server = ini.options.httpServer, server.isOnTheNetwork, server.endpoint != nil {
            guardServerOnTheNetwork(server, choices)
        } else {
            try guardLocalServer(choices)
        }
        if !loaded.contains("chain_api_plugin"), let open = ini.options.httpCategories.first(where: \.isOnTheNetwork) {
            ini.note(
                at: open.entry,
                "prodha needs chain_api_plugin, with which nodeos answers /v1/chain/get_info at \(open.address), too",
                needs: .publicInfo)
        }
        for plugin in Self.neededPlugins where !loaded.contains(plugin) { ini.load(plugin: plugin) }
        for plugin in ini.options.httpCategories.compactMap({ $0.category.flatMap(Server.plugin) })
        where loaded.contains(plugin) {
            ini.load(plugin: plugin)
        }
        serveDiagnostics()
    }

    /// The checks read nodeos's links and the size of its state, and a damaged nodeos is restored from another's snapshot.
    /// These calls go where the producer API is, which nobody else may reach anyway.
    private mutating func serveDiagnostics() {
        let wanted = ["db_size", "net_ro", "snapshot"]
        let plugins = wanted.compactMap(Server.plugin)
        let own = producerHTTP ?? http
        guard ini.options.usesHTTPCategories else {
            let missing = plugins.filter { !ini.options.plugins.contains($0) }
            let entry = ini.options.last(Server.option)
            guard !missing.isEmpty else { return }
            guard ini.options.httpServer?.isOnTheNetwork != true else {
                return ini.warn(
                    at: ini.place(of: entry),
                    "setup does not load \(enumeration(missing)) at an address on the network, so the checks that need "
                        + "them are skipped")
            }
            for plugin in missing { ini.load(plugin: plugin) }
            return ini.note(
                at: entry,
                "for prodha's checks, \(own) now has \(enumeration(missing)); a proxy in front of it must refuse "
                    + "/v1/net, like /v1/producer")
        }
        let served = ini.options.httpCategories.filter { $0.endpoint.map(Self.byAddress) == own }
        for category in wanted where !served.contains(where: { $0.category == category }) {
            // nodeos takes one port with one spelling of its host only.
            ini.add(Server.categoryOption, "\(category),\(served.first?.address ?? "\(own)")")
        }
        for plugin in plugins { ini.load(plugin: plugin) }
    }

    /// Only p2p passes the gate. Everything else that the old file serves shows a block as soon as nodeos has made it.
    mutating func noteUncommittedBlocks() {
        let options = ini.options
        func address(_ name: String, default usual: String = "") -> (entry: EditedINI.Entry?, address: String) {
            (options.last(name), options.last(name)?.value ?? usual)
        }
        func http(_ category: String) -> [(entry: EditedINI.Entry?, address: String)] {
            guard options.usesHTTPCategories else {
                return [address(Server.option, default: "\(Server.usual)"), address(Server.socketOption)]
            }
            return options.httpCategories.filter { $0.category == category }.map { ($0.entry, $0.address) }
        }
        let history = [
            address("state-history-endpoint", default: "127.0.0.1:8080"), address("state-history-unix-socket-path"),
        ]
        let services = [
            ("chain_api_plugin", "the chain API", http("chain_ro")),
            ("trace_api_plugin", "the trace API", http("trace_api")),
            ("state_history_plugin", "state history", history),
        ]
        let harm =
            "shows uncommitted blocks, which the group may abandon; serve its clients from a node outside the group"
        for (plugin, name, places) in services where options.plugins.contains(plugin) {
            for (entry, address) in places where !address.isEmpty {
                ini.note(
                    at: entry ?? options["plugin"].first { $0.value.contains(plugin) }, "\(name) at \(address) \(harm)")
            }
        }
        if options.flag("deep-mind") { ini.note(at: options.last("deep-mind"), "the log of deep-mind \(harm)") }
    }

    /// Replaces the addresses of another machine.
    private mutating func useOwnAddresses() {
        for entry in (NodeosConfigFile.serverOptions + ["http-alias"]).flatMap({ ini.options[$0] }) {
            guard let old = NodeosConfigFile.address(in: entry), !old.isLoopback, !old.isWildcard else { continue }
            let own = addresses.listener(for: old)
            guard own != old, own != nil || entry.name != "http-alias" else { continue }
            if own == nil {
                ini.note(
                    at: entry,
                    "\(old.host) is not one of the group's hosts, so the other machines listen on 127.0.0.1 in its place; "
                        + "give each machine a --nodeos-config of its own to change that")
            }
            let category = entry.value.firstIndex(of: ",").map { entry.value[...$0] } ?? ""
            ini.replace(entry, with: "\(category)\(own ?? HostPort(host: "127.0.0.1", port: old.port))")
        }
    }

    private mutating func newLoopbackAddress() -> HostPort {
        HostPort(host: "127.0.0.1", port: addresses.takePort(from: addresses.machine.nodeosHTTPPort))
    }

    /// nodeos refuses requests for a name that `http-alias` lacks, but not for its own address.
    private static func byAddress(_ endpoint: HostPort) -> HostPort {
        endpoint.isWildcard || endpoint.host.lowercased().hasPrefix("localhost")
            ? HostPort(host: "127.0.0.1", port: endpoint.port) : endpoint
    }

    // MARK: - One address for everything

    /// Without an API, nodeos has served nothing, and another chain may have the same address in its file.
    private mutating func moveUnusedServer() {
        http = newLoopbackAddress()
        ini.note(at: ini.options.last(Server.option), "the file loads no API, so nodeos now serves HTTP at \(http)")
        ini.set(Server.option, "\(http)")
    }

    private mutating func guardLocalServer(_ choices: GroupSetup.Choices) throws(SetupNote) {
        let (entry, server) = (ini.options.last(Server.option), ini.options.httpServer)
        let endpoint = entry == nil ? Server.usual : server?.endpoint
        let socket = ini.options.last(Server.socketOption)
        if let server, endpoint == nil, !server.isUnixSocket || socket != nil {
            throw problem(at: entry, "\(Server.option) is not host:port")
        }
        // A proxy may publish a local address, and nothing in the file shows that.
        let address = entry == nil ? "\(Server.usual)" : server?.address
        if let published = address ?? socketPath, !ini.options.plugins.contains("producer_api_plugin") {
            if hasCategories(choices), !choices.accepted.contains(.openAPI) {
                return splitIntoCategories(address, at: entry, choices)
            }
            ini.note(
                at: entry,
                "nodeos now serves its producer API at \(published), too, so a proxy in front of it must refuse "
                    + "/v1/producer", needs: .openAPI)
        }
        if let endpoint {
            http = Self.byAddress(endpoint)
            return
        }
        if let server { ini.add(Server.socketOption, server.address, from: ini.place(of: entry)) }
        http = newLoopbackAddress()
        ini.note(at: entry, "prodha reaches nodeos by TCP, so nodeos now serves HTTP at \(http)")
        ini.set(Server.option, "\(http)")
    }

    /// `unix-socket-path`, as the address of a category.
    private var socketPath: String? {
        guard let path = ini.options.last(Server.socketOption)?.value, !path.isEmpty else { return nil }
        return path.hasPrefix("/") ? path : "./\(path)"
    }

    private var optionOfLeap4: EditedINI.Entry? { ini.options.entries.first { NodeosOptions.isOfLeap4Only($0.name) } }

    private func hasCategories(_ choices: GroupSetup.Choices) -> Bool {
        choices.knownVersion?.hasHTTPCategories ?? (optionOfLeap4 == nil)
    }

    private mutating func guardServerOnTheNetwork(_ server: Server, _ choices: GroupSetup.Choices) {
        guard let endpoint = server.endpoint else { return }
        if choices.accepted.contains(.openAPI) {
            http = Self.byAddress(endpoint)
            if !endpoint.isWildcard, ini.options.flag("http-validate-host", missing: true) {
                ini.add("http-alias", "\(http)")
            }
            return ini.note(
                at: server.entry,
                "whoever reaches \(server.address) can pause and resume nodeos through its producer API",
                needs: .openAPI)
        }
        if hasCategories(choices) { return splitIntoCategories(server.address, at: server.entry, choices) }
        // A proxy on this machine may publish the old port.
        let hadProducerAPI = ini.options.plugins.contains("producer_api_plugin")
        http = hadProducerAPI ? HostPort(host: "127.0.0.1", port: endpoint.port) : newLoopbackAddress()
        let evidence =
            choices.knownVersion == nil
            ? optionOfLeap4.map { ", which \($0.name) suggests (see --nodeos-version)," } : nil
        ini.note(
            at: server.entry,
            "Leap 4.0\(evidence ?? "") serves all APIs at one address, so \(Server.option) becomes \(http) to keep the "
                + "producer API private, and other machines lose nodeos's HTTP (--accept open-api would publish both)",
            needs: .closedHTTP)
        ini.set(Server.option, "\(http)")
    }

    // MARK: - An address for each category

    /// - Parameter address: nil if nodeos has only a `unix-socket-path`.
    private mutating func splitIntoCategories(
        _ address: String?, at entry: EditedINI.Entry?, _ choices: GroupSetup.Choices
    ) {
        let loaded = ini.options.plugins
        let served = Server.categories.filter { loaded.contains($0.plugin) }.map(\.name)
        let place = ini.place(of: entry)
        let old = [address, socketPath].compactMap(\.self)
        ini.set(Server.option, Server.categoryOption)
        // nodeos takes no unix-socket-path beside categories.
        ini.remove(ini.options[Server.socketOption])
        for address in old {
            for category in served { ini.add(Server.categoryOption, "\(category),\(address)", from: place) }
        }
        guardCategories()
        let condition =
            choices.knownVersion != nil ? "" : "; Leap 4.0 lacks that option, so for it give --nodeos-version 4.0"
        ini.note(
            at: place,
            "\(old[0]) keeps its public APIs, and the producer API is only at \(producerHTTP ?? http), by "
                + "\(Server.categoryOption)\(condition)")
    }

    private mutating func guardCategories() {
        let exposed = ini.options.httpCategories.filter { server in
            server.isOnTheNetwork
                && Self.controlAPI(of: server) != nil
        }
        if exposed.isEmpty, let chain = loopbackAddress(of: "chain"), let producer = loopbackAddress(of: "producer") {
            http = chain
            producerHTTP = producer == chain ? nil : producer
            return
        }
        http = newLoopbackAddress()
        ini.remove(exposed.map(\.entry))
        for server in exposed {
            let api = Self.controlAPI(of: server) ?? ""
            ini.note(at: server.entry, "the \(api) was open to whoever reaches \(server.address), and moves to \(http)")
        }
        let wanted = Set(Server.neededCategories + exposed.compactMap(\.category))
        for category in Server.categories.map(\.name) where wanted.contains(category) {
            ini.add(Server.categoryOption, "\(category),\(http)")
        }
    }

    private static func controlAPI(of server: Server) -> String? {
        server.category.flatMap(Server.plugin).flatMap { Server.controlPlugins[$0] }
    }

    /// An address on this machine that serves both `API_ro` and `API_rw`.
    private func loopbackAddress(of api: String) -> HostPort? {
        func addresses(_ category: String) -> [HostPort] {
            ini.options.httpCategories.filter { $0.category == category }.compactMap(\.endpoint)
                .filter { $0.isLoopback || $0.host == "0.0.0.0" }.map(Self.byAddress)
        }
        return addresses("\(api)_ro").first { addresses("\(api)_rw").contains($0) }
    }
}
