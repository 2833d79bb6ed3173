// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// Checks that the files of several peers are consistent. Timings, ports and nodeos settings may differ.
public enum CrossCheck {
    /// Each difference is reported once, in the file that differs from the first one of its region.
    /// - Parameter areForTheirPeers: each file says which peer it is for, so two files for one peer can be found.
    public static func findings(_ results: [LoadResult], areForTheirPeers: Bool = true) -> [Diagnostic] {
        let files = results.compactMap { result in
            result.configuration.map { File(configuration: $0, positions: result.positions) }
        }
        let differences = files.flatMap { file in compare(file, with: files.first { $0.region == file.region } ?? file)
        }
        return differences + compareProducers(files)
            + (areForTheirPeers ? duplicates(files) + sharedFinalizerKeys(files) : [])
            + compareRegions(files)
    }

    private struct File {
        var configuration: Configuration
        var positions: [String: Position]

        var region: String { configuration.regionName }
        var name: String { configuration.file }

        func finding(
            _ severity: Diagnostic.Severity, _ key: String, _ message: String, _ suggestion: String
        ) -> Diagnostic {
            let place = positions[key] ?? .start
            return Diagnostic(
                severity: severity, file: name, line: place.line, column: place.column, key: key, message: message,
                suggestion: suggestion)
        }
    }

    /// The keys, other than membership, that a new peer's file must copy from an existing peer's.
    public static var keysInCommon: [String] {
        common.map(\.key).filter { $0 != "leader_election_quorum_size" } + ["nodeos.producers", "regions"]
    }

    /// Keys that must be the same in all files of a region.
    private static let common: [(key: String, severity: Diagnostic.Severity, suggestion: String)] = [
        ("leader_election_quorum_size", .error, "it must be the same on all peers of a group"),
        ("enable_ssl", .error, "peers with and without TLS do not connect"),
        (
            "is_active_raft_cluster", .warning,
            "a new group takes the value of the peer that leads first; later a quorum must have the same"
        ),
        ("max_clock_drift", .warning, "write the larger one in every file"),
        ("preferred_site", .error, "leadership would move back and forth"),
    ]

    /// Compares two files of one region.
    private static func compare(_ file: File, with reference: File) -> [Diagnostic] {
        let (mine, theirs) = (file.configuration, reference.configuration)
        var findings: [Diagnostic] = []
        func differs(_ key: String, _ what: String, _ suggestion: String, severity: Diagnostic.Severity = .error) {
            findings.append(file.finding(severity, key, what, suggestion))
        }
        // A new peer's file is newer than the others, which need not change at once.
        let severity: Diagnostic.Severity = mine.joins || theirs.joins ? .warning : .error
        let ids = Set(mine.peers.map(\.id))
        let theirIDs = Set(theirs.peers.map(\.id))
        if ids != theirIDs {
            differs(
                "peers", "the peers are \(idList(ids)), and \(idList(theirIDs)) in \(reference.name)",
                "list the same peers in every file of region \(file.region)", severity: severity)
        }
        for peer in mine.peers {
            guard let other = theirs.peers.first(where: { $0.id == peer.id }) else { continue }
            if peer.address != other.address {
                differs(
                    "peers",
                    "peer \(peer.id) has the address \(peer.address), and \(other.address) in \(reference.name)",
                    "an address may differ only while a peer moves", severity: .warning)
            }
            if peer.api != other.api {
                differs(
                    "peers", "peer \(peer.id) has its API at \(peer.api), and at \(other.api) in \(reference.name)",
                    "give the same api in every file", severity: .warning)
            }
            if (peer.site, peer.isWitness) != (other.site, other.isWitness) {
                differs(
                    "peers", "peer \(peer.id) is \(peer.placement), and \(other.placement) in \(reference.name)",
                    "give the same site and witness in every file")
            }
        }
        let (values, others) = (mine.shown, theirs.shown)
        for (key, usual, suggestion) in common where values[key] != others[key] {
            let text = { (value: JSONValue?) in value?.plainText ?? "not given" }
            differs(
                key, "it is \(text(values[key])), and \(text(others[key])) in \(reference.name)", suggestion,
                severity: key == "leader_election_quorum_size" ? severity : usual)
        }
        return findings
    }

    /// A witness guards no blocks, so its file does not count.
    private static func compareProducers(_ files: [File]) -> [Diagnostic] {
        let guarding = files.filter { $0.configuration.selfPeer?.isWitness != true }
        func text(_ file: File) -> String { file.configuration.nodeos.producers == .all ? "not given" : "given" }
        return guarding.compactMap { file in
            guard let reference = guarding.first(where: { $0.region == file.region }),
                (file.configuration.nodeos.producers == .all) != (reference.configuration.nodeos.producers == .all)
            else { return nil }
            return file.finding(
                .error, "nodeos", "nodeos.producers is \(text(file)), and \(text(reference)) in \(reference.name)",
                "all peers must guard the same blocks")
        }
    }

    /// Reports files that are for the same peer.
    private static func duplicates(_ files: [File]) -> [Diagnostic] {
        var seen: [String: File] = [:]
        return files.compactMap { file in
            let who = "\(file.region)/\(file.configuration.selfID)"
            guard let other = seen.add(file, for: who) else { return nil }
            return file.finding(
                .warning, "self", "this file is for peer \(who), and so is \(other.name)",
                "a peer must run once: two processes with one id would vote twice")
        }
    }

    /// Reports files of different peers that name one finalizer key.
    private static func sharedFinalizerKeys(_ files: [File]) -> [Diagnostic] {
        var seen: [String: File] = [:]
        return files.compactMap { file in
            guard let key = file.configuration.nodeos.finalizer?.finalizerKey, let other = seen.add(file, for: key),
                (other.region, other.configuration.selfID) != (file.region, file.configuration.selfID)
            else { return nil }
            return file.finding(
                .error, "nodeos",
                "nodeos.finalizer.finalizer_key is the same as in \(other.name): the votes stop with the machine that has it",
                "write into each file the key of its own nodeos")
        }
    }

    /// Checks that at most one region is active, and that each `regions` list matches the other regions' own files.
    private static func compareRegions(_ files: [File]) -> [Diagnostic] {
        var findings: [Diagnostic] = []
        let regions = Dictionary(grouping: files, by: \.region)
        if let active = files.first(where: \.configuration.isActive) {
            for file in files where file.configuration.isActive && file.region != active.region {
                findings.append(
                    file.finding(
                        .error, "is_active_raft_cluster",
                        "region \(file.region) is active, and region \(active.region) is in \(active.name)",
                        "one region at most may be active"))
            }
        }
        for file in files {
            for region in file.configuration.regions where region.name != file.region {
                guard let theirs = regions[region.name]?.first else { continue }
                let expected = Set(theirs.configuration.peers.map { Region.Member(id: $0.id, api: $0.api) })
                guard Set(region.peers) != expected else { continue }
                findings.append(
                    file.finding(
                        .error, "regions", "the peers of region \(region.name) are not those of \(theirs.name)",
                        "give the ids and APIs that the files of that region have"))
            }
        }
        return findings
    }
}
