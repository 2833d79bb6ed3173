// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Vocabulary

// Gives prodha the APIs that it needs, and nobody else anything new. nodeos asks no caller for credentials, and every account
// of a machine reaches its loopback. So they go to a socket in a closed folder, and anything else needs consent.

extension GuardedNodeos {
    private typealias Server = NodeosHTTPServer
    private static let neededPlugins = ["chain_api_plugin", "producer_api_plugin"]

    /// - Parameter socket: nil if the peer could not reach one.
    mutating func guardHTTP(socket: String?, _ choices: GroupSetup.Choices) throws(SetupNote) {
        useOwnAddresses()
        let (loaded, entry): (Set<String>, EditedINI.Entry?) = (ini.options.plugins, ini.options.last(Server.option))
        let old: [String] = try oldAddresses()
        let wasOpen: Bool = servesNeededAPIsByTCP
        let remedy: String =
            socket == nil
            ? "to give prodha a socket instead, mount \(NodeosFolders.sockets) at the same path for nodeos"
            : "Leap 4.0 serves all APIs at each address, unless --accept closed-http leaves it only prodha's socket"
        let isLocal: Bool = ini.options.httpServer?.isOnTheNetwork != true
        if ini.options.usesHTTPCategories {
            guardCategories(socket: socket)
        } else if old.isEmpty || !loaded.contains(where: { $0.contains("_api_") || $0 == "prometheus_plugin" }) {
            // Another chain may have the same address in its file.
            serveOnlyProdha(socket: socket)
            ini.note(at: entry, "the file serves no API, so nodeos now serves HTTP only at \(ownPlace)")
        } else if socket == nil, isLocal, wasOpen {
            keepServer()
        } else if hasCategories(choices) {
            splitIntoCategories(old, socket: socket, choices)
        } else {
            guardSingleServer(socket: socket, wasOpen: wasOpen, choices)
        }
        if ini.options.httpServer?.isOnTheNetwork == true {
            ini.note(
                at: entry, "whoever reaches \(old[0]) can pause and resume nodeos through its producer API",
                needs: .openAPI)
        } else if http.unixSocket == nil, !wasOpen {
            ini.note(
                at: entry,
                "every account of the machine, and any proxy, can pause and resume nodeos at \(http.place); \(remedy)",
                needs: .openAPI)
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
        serveDiagnostics(isAccepted: choices.accepted.contains(.openAPI), at: entry, remedy: remedy)
    }

    /// The peer closes links past the gate and reads the size of nodeos's state, and a damaged nodeos is restored from
    /// another's snapshot. These calls go where the producer API is.
    private mutating func serveDiagnostics(isAccepted: Bool, at entry: EditedINI.Entry?, remedy: String) {
        let own: ServiceURL = producerHTTP ?? http
        let served: [Server] = ini.options.httpCategories.filter {
            $0.address == own.unixSocket || $0.endpoint.map(Self.byAddress) == own
        }
        let missing: [(name: String, plugin: String)] = Server.categories.filter { name, plugin in
            ["db_size", "net_ro", "net_rw", "snapshot"].contains(name)
                && (ini.options.usesHTTPCategories
                    ? !served.contains { $0.category == name } : !ini.options.plugins.contains(plugin))
        }
        guard !missing.isEmpty else { return }
        guard own.unixSocket != nil || isAccepted && ini.options.httpServer?.isOnTheNetwork != true else {
            return ini.warn(
                at: ini.place(of: entry),
                "others reach \(own.place), so setup does not add \(enumeration(missing.map(\.name))) there, and prodha "
                    + "does without those calls; \(remedy)")
        }
        for (name, plugin) in missing {
            // nodeos takes one port with one spelling of its host only.
            if let address = served.first?.address { ini.add(Server.categoryOption, "\(name),\(address)") }
            ini.load(plugin: plugin)
        }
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

    /// Without the path of a socket, so that all machines have one note.
    private var ownPlace: String {
        http.unixSocket == nil ? (producerHTTP ?? http).place : "a socket in \(NodeosFolders.sockets)"
    }

    /// The socket, or else a free port on loopback. Returns it as `config.ini` writes it.
    private mutating func takeOwnAddress(socket: String?) -> String {
        if let socket {
            http = ServiceURL(unixSocket: socket)
            return socket
        }
        let port: Int = addresses.takePort(from: addresses.machine.nodeosHTTPPort)
        http = ServiceURL(endpoint: HostPort(host: "127.0.0.1", port: port))
        return http.place
    }

    /// nodeos refuses requests for a name that `http-alias` lacks, but not for its own address.
    private static func byAddress(_ endpoint: HostPort) -> ServiceURL {
        let isName: Bool = endpoint.isWildcard || endpoint.host.lowercased().hasPrefix("localhost")
        return ServiceURL(endpoint: isName ? HostPort(host: "127.0.0.1", port: endpoint.port) : endpoint)
    }

    /// Nil if `http-server-address` names no port.
    private var serverEndpoint: HostPort? {
        ini.options.last(Server.option) == nil ? Server.usual : ini.options.httpServer?.endpoint
    }

    /// Those at which a file without categories serves all its APIs.
    private func oldAddresses() throws(SetupNote) -> [String] {
        let (server, socket): (Server?, Server?) = (ini.options.httpServer, ini.options.httpSocket)
        if let server, server.endpoint == nil, !server.isUnixSocket || socket != nil {
            throw problem(at: server.entry, "\(Server.option) is not host:port")
        }
        return [server?.address ?? serverEndpoint?.description, socket?.address].compactMap(\.self)
    }

    /// Whether every account of the machine can make prodha's calls already.
    private var servesNeededAPIsByTCP: Bool {
        guard ini.options.usesHTTPCategories else {
            return serverEndpoint != nil && ini.options.plugins.isSuperset(of: Self.neededPlugins)
        }
        return Set(ini.options.httpCategories.filter { $0.endpoint != nil }.map(\.category)).isSuperset(
            of: Server.neededCategories)
    }

    // MARK: - One address for everything

    private var optionOfLeap4: EditedINI.Entry? { ini.options.entries.first { NodeosOptions.isOfLeap4Only($0.name) } }

    private func hasCategories(_ choices: GroupSetup.Choices) -> Bool {
        choices.knownVersion?.hasHTTPCategories ?? (optionOfLeap4 == nil)
    }

    private mutating func serveOnlyProdha(socket: String?) {
        let address: String = takeOwnAddress(socket: socket)
        ini.set(Server.option, socket == nil ? address : "")
        if let socket { ini.set(Server.socketOption, socket) }
    }

    /// prodha uses the port that nodeos has, and gives it one if it has only a socket.
    private mutating func keepServer() {
        guard let endpoint = serverEndpoint else {
            if let server = ini.options.httpServer { ini.add(Server.socketOption, server.address) }
            return serveOnlyProdha(socket: nil)
        }
        http = Self.byAddress(endpoint)
        if !endpoint.isWildcard, !endpoint.isLoopback, ini.options.flag("http-validate-host", missing: true) {
            ini.add("http-alias", http.place)
        }
    }

    /// Leap 4.0 cannot keep its APIs apart. So either its clients lose them all, or they get those of prodha, too.
    private mutating func guardSingleServer(socket: String?, wasOpen: Bool, _ choices: GroupSetup.Choices) {
        let isLocal: Bool = ini.options.httpServer?.isOnTheNetwork != true
        let staysOpen: Bool = choices.accepted.contains(.openAPI) || isLocal && wasOpen
        if socket == nil && isLocal || staysOpen && !choices.accepted.contains(.closedHTTP) { return keepServer() }
        let entry: EditedINI.Entry? = ini.options.last(Server.option)
        if socket == nil, wasOpen, let port = serverEndpoint?.port {
            // A proxy on this machine may publish the old port.
            http = ServiceURL(endpoint: HostPort(host: "127.0.0.1", port: port))
            ini.set(Server.option, http.place)
        } else {
            serveOnlyProdha(socket: socket)
        }
        let evidence: String? =
            choices.knownVersion == nil
            ? optionOfLeap4.map { ", which \($0.name) suggests (see --nodeos-version)," } : nil
        ini.note(
            at: entry,
            "Leap 4.0\(evidence ?? "") serves all APIs at each address, so HTTP moves to \(ownPlace) to keep the "
                + "producer API private, and nodeos's clients lose it (--accept open-api would give them both)",
            needs: .closedHTTP)
    }

    // MARK: - An address for each category

    private mutating func splitIntoCategories(_ old: [String], socket: String?, _ choices: GroupSetup.Choices) {
        let loaded = ini.options.plugins
        let served = Server.categories.filter { loaded.contains($0.plugin) }.map(\.name)
        let place = ini.place(of: ini.options.last(Server.option))
        ini.set(Server.option, Server.categoryOption)
        // nodeos takes no unix-socket-path beside categories.
        ini.remove(ini.options[Server.socketOption])
        for address in old {
            for category in served { ini.add(Server.categoryOption, "\(category),\(address)", from: place) }
        }
        guardCategories(socket: socket)
        let condition =
            choices.knownVersion != nil ? "" : "; Leap 4.0 lacks that option, so for it give --nodeos-version 4.0"
        ini.note(
            at: place,
            "\(old[0]) gets no further API, and those for prodha are at \(ownPlace), by "
                + "\(Server.categoryOption)\(condition)")
    }

    private mutating func guardCategories(socket: String?) {
        let exposed = ini.options.httpCategories.filter { server in
            server.isOnTheNetwork
                && Self.controlAPI(of: server) != nil
        }
        if socket == nil, exposed.isEmpty, let chain = loopbackAddress(of: "chain"),
            let producer = loopbackAddress(of: "producer")
        {
            http = chain
            producerHTTP = producer == chain ? nil : producer
            return
        }
        let address: String = takeOwnAddress(socket: socket)
        ini.remove(exposed.map(\.entry))
        for server in exposed {
            let api = Self.controlAPI(of: server) ?? ""
            ini.note(
                at: server.entry, "the \(api) was open to whoever reaches \(server.address), and moves to \(ownPlace)"
            )
        }
        let wanted = Set(Server.neededCategories + exposed.compactMap(\.category))
        for category in Server.categories.map(\.name) where wanted.contains(category) {
            ini.add(Server.categoryOption, "\(category),\(address)")
        }
    }

    private static func controlAPI(of server: Server) -> String? {
        server.category.flatMap(Server.plugin).flatMap { Server.controlPlugins[$0] }
    }

    /// An address on this machine that serves both `API_ro` and `API_rw`.
    private func loopbackAddress(of api: String) -> ServiceURL? {
        func addresses(_ category: String) -> [ServiceURL] {
            ini.options.httpCategories.filter { $0.category == category }.compactMap(\.endpoint)
                .filter { $0.isLoopback || $0.host == "0.0.0.0" }.map(Self.byAddress)
        }
        return addresses("\(api)_ro").first { addresses("\(api)_rw").contains($0) }
    }
}
