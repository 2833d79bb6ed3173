// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Configuration
import Vocabulary

/// Compares the settings of a region's running peers with each other, and with files.
struct RunningSettings {
    private struct Source {
        var peer: Int
        /// Nil for a peer that runs.
        var file: String?
        var isWitness: Bool
        var settings: [String: JSONValue]
    }

    /// `LiveCheck` has rules of its own for the members, and the default data directory depends on the peer's environment.
    private static let leftOut: Set = ["peers", "leader_election_quorum_size", "joins", "data_dir"]

    /// Once the group has a shared configuration, these lists are only where a peer starts.
    private static let startingLists: Set<String> = ["regions", "allowed_ssl_subject_names", "nodeos.p2p.peers"]

    var hasSharedConfiguration: Bool = false
    private var sources: [Source]
    /// Where the group's own gates listen.
    private let gates: Set<HostPort>

    /// - Parameter running: what each peer answers at `Endpoints.configuration`, by its id.
    init(running: [Int: [String: JSONValue]], files: [Configuration], peers: [Peer]) {
        func source(_ id: Int, _ settings: [String: JSONValue], file: String? = nil) -> Source {
            Source(peer: id, file: file, isWitness: peers.contains { $0.id == id && $0.isWitness }, settings: settings)
        }
        sources = running.sorted { $0.key < $1.key }.map { source($0.key, $0.value) }
        sources += files.map { source($0.selfID, $0.shown, file: $0.file) }
        gates = Set(
            sources.flatMap { source in
                let listeners = ["listen", "group_listen"].compactMap { source.settings.p2p?[$0] }
                    .flatMap { $0.items ?? [$0] }.compactMap(\.p2pAddress)
                let host = peers.first { $0.id == source.peer }?.address.host
                return listeners + listeners.map { HostPort(host: host ?? $0.host, port: $0.port) }
            })
    }

    /// One for each key that differs between the peers or from a file.
    var differences: [(check: Check, text: String)] {
        // No gate dials itself, so the lists agree only in the other nodes.
        let all = sources.map { source in
            var own = source
            let outside = own.settings.p2p?["peers"]?.items?.filter { $0.p2pAddress.map(gates.contains) != true }
            own.settings.p2p?["peers"] = outside.map(JSONValue.array)
            return own
        }
        let shared = compare(all).filter { !$0.difference.isOfMachine }
        let ofMachines = sources.filter { $0.file != nil }.flatMap { file in
            compare(sources.filter { $0.file == nil && $0.peer == file.peer } + [file])
        }
        let rest = ofMachines.filter { own in !shared.contains { $0.difference.key == own.difference.key } }
        return (shared + rest).map { (Self.check(of: $0.difference.key), $0.text) }
    }

    private func compare(_ sources: [Source]) -> [(difference: SettingDifference, text: String)] {
        let differences = SettingDifference.all(among: sources.map(\.settings)) { index, key in
            Self.leftOut.contains(key) || hasSharedConfiguration && Self.startingLists.contains(key)
                || sources[index].isWitness && ["nodeos", "amqp", "external_producer_control"].contains(key)
        }
        return differences.map { difference in
            let variants = difference.variants.map { variant in
                let holders = variant.holders.map { sources[$0] }
                let (peers, files) = (holders.filter { $0.file == nil }.map(\.peer), holders.compactMap(\.file))
                let places =
                    (peers.isEmpty ? [] : ["on \(peerNames(peers))"])
                    + (files.isEmpty ? [] : ["in \(enumeration(files))"])
                return "\(printable(variant.text, limit: 600)) \(places.joined(separator: " and "))"
            }
            return (difference, "\(printable(difference.key, limit: 80)) differs: \(variants.joined(separator: "; "))")
        }
    }

    private static func check(of key: String) -> Check {
        if key.hasSuffix("_ms") { return .fileTimings }
        return ["nodeos.signer.public_key", "nodeos.signer.keys"].contains(key) ? .fileKeys : .fileSettings
    }
}

extension [String: JSONValue] {
    fileprivate var p2p: [String: JSONValue]? {
        get { self["nodeos"]?.members?["p2p"]?.members }
        set {
            guard var nodeos = self["nodeos"]?.members else { return }
            nodeos["p2p"] = newValue.map(JSONValue.object)
            self["nodeos"] = .object(nodeos)
        }
    }
}

extension JSONValue {
    fileprivate var p2pAddress: HostPort? {
        if case .string(let text) = self { try? P2PEndpoint(parsing: text).address } else { nil }
    }
}

extension ClusterClient {
    /// What the peers of a region run with, by their ids. A peer that refuses the credentials is left out.
    public func settings(of region: String, in inspection: Inspection) -> [Int: [String: JSONValue]] {
        let peers = inspection.reports.filter { $0.target.region == region && $0.answer != nil }
        let calls = peers.map { send(Endpoints.configuration, to: $0.target) }
        let documents = calls.compactMap { try? ConfigurationDocument(json: wait(for: $0).successfulBody()) }
        return Dictionary(documents.map { ($0.peer, $0.configuration) }) { $1 }
    }
}
