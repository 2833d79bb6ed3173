// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Crypto
import DemoAndBench
import Foundation
import Repository
import Testing

/// A fixture in `Tests/Support/StoredForms`: files that a release has written, and what they hold.
struct StoredForm: Sendable, CustomTestStringConvertible {
    /// Such as `a725956c/data-format-3`.
    let name: String
    /// `NAME.json`; null if it is missing or damaged.
    let contents: JSON

    static let folder: URL = Repository.file("Tests/Support/StoredForms")

    /// Any file in a release's folder makes a fixture, so that none can lie there without a test.
    static let all: [StoredForm] = {
        func entries(of folder: URL) -> [String] {
            (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
        }
        let names: [String] = entries(of: folder).flatMap { release in
            entries(of: folder.appending(path: release)).map { "\(release)/\($0.prefix { $0 != "." })" }
        }
        return Set(names).sorted().map(StoredForm.init)
    }()

    static func all(with member: String) -> [StoredForm] { all.filter { $0.contents[member] != nil } }

    init(_ name: String) {
        self.name = name
        let bytes: Data? = try? Data(contentsOf: Self.folder.appending(path: "\(name).json"))
        contents = bytes.flatMap { try? JSON(parsing: Array($0)) } ?? .null
    }

    var testDescription: String { name }

    /// The ids of the peers whose data directories it has, as `d1`, `d2` and so on.
    var peerIDs: [Int] { (contents["peers"]?.keys ?? []).compactMap { Int($0) }.sorted() }

    /// What one of those data directories holds.
    func contents(ofPeer id: Int) -> JSON {
        (contents["all_peers"] ?? [:]).merging(contents["peers.\(id)"] ?? [:])
    }

    /// Puts a copy of its files into an existing folder. A fixture is an archive, or a folder of plain files.
    func unpack(into target: URL) async throws {
        let source: String = Self.folder.appending(path: name).path
        let command: [String] =
            FileManager.default.fileExists(atPath: source)
            ? ["cp", "-R", "\(source)/.", "."] : ["tar", "--no-same-owner", "-xJf", "\(source).tar.xz"]
        let done: Finished = try await Finished.running(["/usr/bin/env"] + command, in: target)
        try #require(done.ending == .exit(0), "\(done)")
    }

    func withFiles(_ body: (URL) async throws -> Void) async throws {
        try await TemporaryDirectory.with { folder in
            try await unpack(into: folder)
            try await body(folder)
        }
    }

    /// A group that is not started, and whose peers have the fixture's data. Spare machines follow those in `peers`.
    func withGroup(
        _ settings: GroupSettings = GroupSettings(), spares: Int = 0, _ body: (Cluster) async throws -> Void
    ) async throws {
        let size: Int = try #require(contents["group.size"]?.int)
        var settings: GroupSettings = settings
        settings.keys["region"] = contents["group.region"]
        (settings.ids, settings.quorum) = (Array(1...size + spares), size / 2 + 1)
        try await withCluster(settings) { cluster in
            try await unpack(into: cluster.directory)
            for peer in cluster.peers.prefix(size) {
                try peer.edit { $0["peers"] = .array(Array(try #require($0["peers"]?.array).prefix(size))) }
                guard peerIDs.contains(peer.id) else { continue }
                let data: URL = cluster.directory.appending(path: "d\(peer.id)")
                try FileManager.default.moveItem(at: data, to: peer.dataDirectory)
            }
            try await body(cluster)
        }
    }

    static func digest(_ bytes: [UInt8]) -> String { Block.hex(Array(SHA256.hash(data: bytes))) }
}

extension JSON {
    /// Those of an object, for names that a path cannot hold.
    var members: [String: JSON] { if case .object(let members) = self { members } else { [:] } }

    fileprivate func merging(_ other: JSON) -> JSON {
        guard keys != nil, other.keys != nil else { return other }
        return .object(members.merging(other.members) { $0.merging($1) })
    }

    /// A line for each place where this value lacks what `stored` has. An object may have further members.
    func differences(from stored: JSON, at path: String = "") -> [String] {
        switch (self, stored) {
        case (.object(let found), .object(let members)):
            members.sorted { $0.key < $1.key }.flatMap { name, member in
                (found[name] ?? .null).differences(from: member, at: "\(path)/\(name)")
            }
        case (.array(let found), .array(let items)) where found.count == items.count:
            items.indices.flatMap { found[$0].differences(from: items[$0], at: "\(path)/\($0)") }
        default: self == stored ? [] : ["\(path) is \(line.prefix(500)), and was stored as \(stored.line.prefix(500))"]
        }
    }
}
