// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import CommandKit
import Foundation
import Raft
import Testing
import Vocabulary

@testable import Configuration
@testable import Console
@testable import Harness
@testable import PeerDaemon
@testable import ReplicatedState
@testable import Restore
@testable import Setup
@testable import Storage

/// The small files that prodha writes and later reads, by their names.
enum RecordKind: String, CaseIterable {
    case setup = "setup.json"
    case groupName = "name"
    case archive = ".tar"
    case removedArchive = ".tar.removed"
    case configuration = "group.yaml"
    case generated = "group.generated.json"
    case join = "join.json"
    case service = "nodeos-service.json"
    case start = "nodeos-start.json"
    case pendingRestore = "reinit.pending"
    case automaticRestore = "reinit.automatic"
    case machineWork = "work-east-3.json"
    case nodeosWatch = "watch-east-3.json"
    case copiedSnapshot = "snapshot.json"
    case snapshotAttempt = ".attempt"
    case consoleLines = "lines"
    case lastSwitch = "last-switch"
    case outsideNodes = "outside-nodes"
    case ports = "ports-1.json"
    case productionTest = "production-test"
    case timeline = "timeline"
    case lastGoodCopy = ".last-good"
    case watermarks = "watermarks.sql"
    case sharedConfiguration = "shared-configuration"
    case snapshotWithConfiguration = "snapshot-9"

    init?(path: String) {
        guard let kind = Self.allCases.first(where: { path.hasSuffix($0.rawValue) }) else { return nil }
        self = kind
    }

    /// What the present reader finds in the file. A member that it skips is missing from the result.
    func read(_ file: URL) throws -> JSON {
        let folder: String = file.deletingLastPathComponent().path
        // A record that names commands must be closed to the group, which depends on the umask of the checkout.
        if [.service, .start].contains(self) { chmod(file.path, 0o644) }
        switch self {
        case .setup: return try json(SetupRecord.read(in: folder))
        case .groupName: return try json(SetupFolder(folder).groupName)
        case .archive, .removedArchive: return Self.describe(try MachineArchive(reading: file.path))
        case .configuration: return try json(PeerFiles.read(file.path, selfID: nil).0.shown)
        case .generated: return try json(GeneratedFile(bytes: Array(Data(contentsOf: file))))
        case .join: return try json(JSONDecoder().decode(JoinRecord.self, from: Data(contentsOf: file)))
        case .service: return try json(ServiceRecord.read(in: folder))
        case .start: return try json(trustedRecord(at: "\(folder)/\(StartRecord.file)", remedy: "") as StartRecord?)
        case .pendingRestore: return try json(PendingRestore.read(in: folder))
        case .automaticRestore:
            return try json(AutomaticReinit.Mark(rawValue: String(contentsOf: file, encoding: .utf8))?.rawValue)
        case .machineWork:
            let records: [MachineWork] = MachineWorkFile(beside: file.path, region: "east", peer: 3).read()
            return .array(try records.map { try JSON(parsing: $0.json()) })
        case .nodeosWatch: return try JSON(parsing: try #require(NodeosWatchRecord.read(file.path)).json())
        case .copiedSnapshot: return try Self.copiedSnapshot(in: URL(filePath: folder).deletingLastPathComponent().path)
        case .snapshotAttempt: return try JSON(parsing: try #require(SnapshotStore(folder: folder).attempt).json())
        case .consoleLines: return try json(LineHistory(folder: folder).lines)
        case .lastSwitch:
            guard case .ended(let outcome)? = LastSwitch(folder: folder) else { return .null }
            return try json(outcome)
        case .outsideNodes: return try json(MarkerFiles(directory: folder).outsideNodes())
        case .ports: return try json(PortReservation.recorded(in: file.path))
        case .productionTest: return .bool(MarkerFiles(directory: folder).hasTestMark)
        case .timeline: return try Self.timeline(in: folder)
        case .lastGoodCopy:
            let copy: LastGoodCopy = try JSONDecoder().decode(LastGoodCopy.self, from: Data(contentsOf: file))
            return try json(LastGoodCopy(copy.settings(of: "group.yaml") { $0 }))
        case .watermarks: return try Self.watermarks(from: file, in: folder)
        case .sharedConfiguration:
            return Self.describe(try #require(SharedConfigurationFile(dataDirectory: folder).read()))
        case .snapshotWithConfiguration:
            let state: GroupState = try #require(GroupState(encoded: Array(try Data(contentsOf: file))))
            let history: [String] = state.history.items.compactMap {
                if case .configuration(let summary) = $0.event { summary } else { nil }
            }
            return ["configuration": Self.describe(state.configuration), "history": try json(history)]
        }
    }

    private func json(_ value: some Encodable) throws -> JSON { try JSON(parsing: Array(JSONEncoder().encode(value))) }

    private static func describe(_ shared: SharedConfiguration) -> JSON {
        .array(
            shared.entries.map { entry in
                let details: [String] =
                    switch entry.item {
                    case .token(let hash, _, let state): [hash, state.rawValue]
                    case .rootToken(let peer, let hash): ["\(peer)", hash]
                    case .peer(_, let place, let name):
                        [name] + (place.map { ["\($0.api)"] + $0.former.map(\.description) } ?? [])
                    case .setting, .region: []
                    }
                let parts: [String?] = [entry.item.summary] + details + ["\(entry.version)", entry.act.operation]
                return .string(parts.compactMap(\.self).joined(separator: ", "))
            })
    }

    private static func describe(_ archive: MachineArchive) -> JSON {
        var files: [String: JSON] = [:]
        for entry in archive.entries {
            let name: String = (archive.groupName.map { "\($0)/" } ?? "") + entry.name
            files[name] = .string(String(StoredForm.digest(entry.bytes).prefix(16)))
        }
        if archive.hasNodeos { #expect(archive.record != nil) }
        return ["machine": .string(archive.machine.name), "files": .object(files)]
    }

    /// The events, and what a peer restores from them.
    private static func timeline(in folder: String) throws -> JSON {
        let events: [EventDocument] = try TimelineFile(directory: folder).read().map {
            try EventDocument(json: $0.event)
        }
        var group: GroupID?
        if case .string(let hex)? = events.last(where: { $0.type == .departure })?.details["group"] {
            group = GroupID(bytes: try Hex.decode(hex))
        }
        return [
            "events": .array(try events.map { try JSON(parsing: $0.json()) }),
            "open": .array(FindingRecord(restoring: events).open.map { .string($0.check.finding) }),
            "departures": .array(Departures(restoring: events, of: group).latest.map { .string($0.reason) }),
        ]
    }

    private static func copiedSnapshot(in data: String) throws -> JSON {
        let folder: RestoreFolder = RestoreFolder(NodeosLayout(data: data), account: Account(user: getuid()))
        let offer: RestoreFacts.Offer = try #require(folder.offer())
        return [
            "block": .string(offer.block.hex), "bytes": .int(Int(offer.bytes)), "format": .int(Int(offer.format)),
            "isFinal": .bool(offer.isFinal), "isVerified": true, "origin": .string(offer.originText),
            "sha256": .string(offer.sha256 ?? ""), "time": .string("\(offer.time)"),
        ]
    }

    private static func watermarks(from statements: URL, in folder: String) throws -> JSON {
        let shape: GroupShape = GroupShape(id: PeerID(1), peers: (1...3).map { PeerID($0) }, quorum: 2)
        let store: Store = try Store(directory: DataDirectory(path: folder), shape: shape)
        try store.database.execute(try String(contentsOf: statements, encoding: .utf8))
        let stored: StoredWatermarks = try #require(try store.watermarks())
        var peers: [String: JSON] = [:]
        for (peer, mark) in stored.peers {
            peers["\(peer.value)"] = ["voter_since": .int(Int(mark.voterSince)), "writes": .int(Int(mark.writes))]
        }
        return ["group": .string(stored.group.description), "peers": .object(peers)]
    }
}
