// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// An address at which a `config.ini` makes nodeos serve HTTP.
package struct NodeosHTTPServer: Sendable {
    package static let option = "http-server-address"
    package static let categoryOption = "http-category-address"
    package static let socketOption = "unix-socket-path"
    /// nodeos's default.
    package static let usual = HostPort(host: "127.0.0.1", port: 8888)

    /// The categories of `http-category-address`, each with the plugin that nodeos requires for it.
    package static let categories: [(name: String, plugin: String)] = [
        ("chain_ro", "chain_api_plugin"), ("chain_rw", "chain_api_plugin"), ("db_size", "db_size_api_plugin"),
        ("net_ro", "net_api_plugin"), ("net_rw", "net_api_plugin"), ("producer_ro", "producer_api_plugin"),
        ("producer_rw", "producer_api_plugin"), ("snapshot", "producer_api_plugin"), ("trace_api", "trace_api_plugin"),
        ("prometheus", "prometheus_plugin"), ("test_control", "test_control_plugin"),
    ]
    /// The categories of the calls that prodha makes.
    package static let neededCategories = ["chain_ro", "chain_rw", "producer_ro", "producer_rw"]
    /// The plugins whose calls control nodeos, and the names of their APIs. nodeos asks no caller for credentials.
    package static let controlPlugins = ["producer_api_plugin": "producer API", "net_api_plugin": "net API"]

    package static func plugin(of category: String) -> String? { categories.first { $0.name == category }?.plugin }

    /// Nil: all categories.
    package var category: String?
    /// As it is written.
    package var address: String
    package var entry: NodeosConfigFile.Entry

    /// Nil for a unix socket or a malformed address.
    package var endpoint: HostPort? { HostPort(nodeosListener: address) }
    package var isUnixSocket: Bool { ["/", "./", "../"].contains(where: address.hasPrefix) }
    /// Whether other machines may be able to connect. nodeos might understand an address that is malformed here.
    package var isOnTheNetwork: Bool { endpoint.map { !$0.isLoopback } ?? (!isUnixSocket && address.contains(":")) }
}

extension NodeosConfigFile {
    package var usesHTTPCategories: Bool { last(NodeosHTTPServer.option)?.value == NodeosHTTPServer.categoryOption }

    /// The server of `http-server-address`, if that is given and names an address.
    package var httpServer: NodeosHTTPServer? {
        guard let entry = last(NodeosHTTPServer.option), !entry.value.isEmpty, !usesHTTPCategories else { return nil }
        return NodeosHTTPServer(address: entry.value, entry: entry)
    }

    /// The server of `unix-socket-path`, with an address as a category would have it.
    package var httpSocket: NodeosHTTPServer? {
        guard let entry = last(NodeosHTTPServer.socketOption), !entry.value.isEmpty else { return nil }
        return NodeosHTTPServer(address: entry.value.hasPrefix("/") ? entry.value : "./\(entry.value)", entry: entry)
    }

    /// The lines of `http-category-address`.
    package var httpCategories: [NodeosHTTPServer] {
        self[NodeosHTTPServer.categoryOption].map { entry in
            let category = entry.value.prefix { $0 != "," }
            return NodeosHTTPServer(
                category: String(category), address: String(entry.value.dropFirst(category.count + 1)), entry: entry)
        }
    }
}
