// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import ChainFiles
import Checks
import Glibc
import Operations
import Vocabulary

/// `prodha snapshot`: the snapshots of nodeos that the peers keep.
public struct KeptSnapshots {
    public static let usualCount = 3
    /// The peer may add two for other machines.
    public static let counts = 1...SnapshotStore.capacity - 2
    /// For other snapshots to end. It is over before the timer's next run.
    private static let longestWait = Duration.seconds(3 * 3600)
    /// In milliseconds. It is random, so that two commands which have yielded to each other do not meet again.
    private static let backOff = 1000...10_000

    private struct Row {
        var region: String?
        var peer: Int?
        var snapshot: KeptSnapshot
        var path: String
    }

    private var rows: [Row] = []
    private var lines: [String] = []
    private var deleted: [KeptSnapshot] = []

    /// Those of all peers that answer.
    public static func list(_ inspector: Inspector) throws(CommandError) -> Self {
        let view = inspector.clusterView()
        if view.isDenied { throw .denied("the peers refuse the token; run this as root, or set PRODHA_TOKEN") }
        guard view.verdict != .unreachable else { throw .unreachable("no peer answers; see prodha status") }
        var result = Self()
        for region in view.regions {
            for peer in region.peers where peer.isWitness != true {
                do {
                    let list = try inspector.snapshots(of: peer.report.target)
                    result.add(
                        list.snapshots, in: SnapshotStore(folder: list.folder), region: region.name, peer: peer.id)
                } catch {
                    result.lines.append("! in \(region.label), \(error)")
                }
            }
        }
        if result.rows.isEmpty { result.lines.append("no snapshot is kept") }
        return result
    }

    /// Has this machine's nodeos make one, and then deletes all but the newest `count`.
    ///
    /// The command asks nodeos itself, because root can read and delete the new file wherever it is, and the peer cannot.
    public static func make(
        file: String, selfID: Int?, keeping count: Int, isForced: Bool, _ inspector: Inspector,
        progress: (String) -> Void
    ) throws(CommandError) -> Self {
        let configuration = try PeerFiles.load(file, selfID: selfID).0
        let own = try GroupSight(inspector, peer: configuration.selfID).own
        let chain = try Self.chain(of: own, isForced: isForced)
        let list = try inspector.snapshots(of: own.peer.target)
        let store = SnapshotStore(folder: list.folder)
        let threshold = configuration.nodeos.diskThreshold ?? Margin.diskThreshold
        guard let account = Account(owning: list.folder.parentFolder) else {
            throw .cannotWrite("cannot find \(list.folder.parentFolder); run this as root, on the peer's machine")
        }
        let claim: Int32? =
            isForced
            ? try account.perform(store.claim)
            : try awaitClaim(on: store, as: account, peer: own.id, inspector, progress: progress)
        defer { if let claim { close(claim) } }
        try account.perform { try store.requireRoom(for: list.snapshots.first?.bytes ?? 0, threshold: threshold) }
        progress("nodeos writes a snapshot, and waits until its block is irreversible")
        let written = try RunningNodeos.createSnapshot(configuration.nodeos)
        // In a container, nodeos has paths of its own.
        let places =
            [written] + NodeosProcess.all.filter { $0.configFile != nil }.map { "/proc/\($0.id)/root\(written)" }
        guard let source = places.lazy.compactMap({ try? OpenFile(reading: $0) }).first else {
            throw .cannotWrite("cannot read \(written), which nodeos has written; run this as root")
        }
        let kept = try account.perform {
            try store.add(source, chain: chain, isRequested: false, threshold: threshold) {
                progress("copying \(progressBar($0, of: source.size))")
            }
        }
        if source.path.lastPathPart == "snapshot-\(kept.blockID).bin" { unlink(source.path) }
        var result = Self()
        result.deleted = try account.perform { try store.keepNewest(count) }
        result.add(try account.perform { store.snapshots }, in: store, region: own.region.name, peer: own.id)
        result.lines = ["made a snapshot of block \(kept.blockNum) in \(store.folder)"]
        result.lines += result.deleted.map { "deleted the snapshot of block \($0.blockNum)" }
        return result
    }

    /// Refuses unless this nodeos may make a snapshot now.
    private static func chain(of own: GroupSight.Member, isForced: Bool) throws(CommandError) -> Checksum256 {
        guard let maker = own.maker, let chain = own.status.nodeos?.chainID.flatMap({ Checksum256(hex: $0) }) else {
            throw .refused(own.nodeosFault ?? "the chain has stopped, so a snapshot would not become irreversible")
        }
        if let cost = RestorePlan.cost(of: maker), !isForced {
            throw .refused("\(cost). Run this on another machine, or give --force")
        }
        return chain
    }

    /// Waits until no other snapshot is being made in the region, which could leave it without a successor. Each command
    /// claims first and looks then, so if peers 2 and 3 begin at once, at least one of them sees the other.
    private static func awaitClaim(
        on store: SnapshotStore, as account: Account, peer: Int, _ inspector: Inspector, progress: (String) -> Void
    ) throws(CommandError) -> Int32 {
        let deadline = ContinuousClock.now + longestWait
        while true {
            let sight = try GroupSight(inspector, peer: peer)
            // This peer may have become the leader meanwhile.
            _ = try chain(of: sight.own, isForced: false)
            let claim = try account.perform(store.claim)
            let writer = sight.snapshotWriter(inspector)
            if let claim {
                if writer == nil { return claim }
                close(claim)
            }
            let obstacle = "the nodeos of \((writer ?? sight.own).peer.name) is writing a snapshot"
            guard ContinuousClock.now < deadline, !Invocation.current.isStopped else {
                throw .refused("\(obstacle). Repeat this after its end, or give --force")
            }
            progress("waiting, because \(obstacle)")
            Pause.until(.now + .milliseconds(Int.random(in: backOff)))
        }
    }

    private mutating func add(_ snapshots: [KeptSnapshot], in store: SnapshotStore, region: String?, peer: Int?) {
        rows += snapshots.compactMap { snapshot in
            BlockID(hex: snapshot.blockID).map {
                Row(region: region, peer: peer, snapshot: snapshot, path: store.path(of: $0))
            }
        }
    }

    // MARK: - Output

    public var text: String {
        let cells = rows.map { row in
            let age = UTCInstant.now.unixMilliseconds - row.snapshot.blockTime.unixMilliseconds
            return [
                printable(row.region ?? "-"), row.peer.map { "\($0)" } ?? "-", "\(row.snapshot.blockNum)",
                span(Double(age)),
                sizeText(row.snapshot.bytes),
            ]
        }
        let table = cells.isEmpty ? [] : [["region", "peer", "block", "age", "size"]] + cells
        let widths = (0..<5).map { column in table.map { $0[column].count }.max() ?? 0 }
        return (table.map { zip($0, widths).map { $0 + spaces($1 - $0.count) }.joined(separator: " ").trimmed } + lines)
            .printedLines
    }

    public var tsv: String {
        tsvTable(
            ["region", "peer", "block_num", "block_id", "block_time", "bytes", "sha256", "path"],
            rows.map {
                let snapshot = $0.snapshot
                return [
                    $0.region, $0.peer, snapshot.blockNum, snapshot.blockID, snapshot.blockTime, snapshot.bytes,
                    snapshot.sha256,
                    $0.path,
                ]
            })
    }

    public var document: Tree {
        let snapshots = rows.map { row -> Tree in
            [
                "region": row.region, "peer": row.peer, "block_num": row.snapshot.blockNum,
                "block_id": row.snapshot.blockID,
                "block_time": row.snapshot.blockTime, "bytes": row.snapshot.bytes, "sha256": row.snapshot.sha256,
                "path": row.path,
            ]
        }
        return ["schema_version": 1, "snapshots": snapshots, "deleted": deleted.map(\.blockID), "text": lines]
    }
}
