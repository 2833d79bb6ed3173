// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import Configuration
import Glibc
import Operations
import Setup
import Vocabulary

/// `prodha snapshot`: the snapshots of nodeos that the peers keep.
public struct KeptSnapshots {
    public static let usualCount = 3
    /// The peer may add two for other machines.
    public static let counts = 1...SnapshotStore.capacity - 2
    /// How many of those the peer keeps: the new one, and one that another machine may still be fetching.
    private static let requestedCount = 2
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
    public static func list(_ client: ClusterClient) throws(CommandError) -> Self {
        let view = client.clusterView()
        if view.isDenied { throw .denied("the peers refuse the token; run this as root (sudo), or set PRODHA_TOKEN") }
        guard view.verdict != .unreachable else { throw .unreachable("no peer answers; see prodha status") }
        var result = Self()
        let peers = view.regions.flatMap { region in region.peers.filter { $0.isWitness != true }.map { (region, $0) } }
        let answering = peers.filter { $1.status != nil }
        for ((region, peer), answer) in zip(
            answering, client.ask(Endpoints.snapshots, of: answering.map(\.1.report.target)))
        {
            switch answer {
            case .success(let list):
                result.add(list.snapshots, in: SnapshotStore(folder: list.folder), region: region.name, peer: peer.id)
            case .failure(let error): result.lines.append("! in \(region.label), \(error)")
            }
        }
        result.lines += peers.filter { $1.status == nil }.map { "! in \($0.label), \($1.name) does not answer" }
        if result.rows.isEmpty { result.lines.append("no snapshot is kept") }
        return result
    }

    /// Has this machine's nodeos make one, and then deletes all but the newest `count`.
    /// - Parameter owner: the peer's user, if the caller knows that already.
    public static func make(
        file: String, selfID: Int?, keeping count: Int, isForced: Bool, _ client: ClusterClient,
        as owner: Account? = nil
    )
        throws(CommandError) -> Self
    {
        let configuration = try PeerFiles.load(file, selfID: selfID).0
        try configuration.requireNodeos()
        let own: ClusterMember = try client.member(configuration)
        let store = SnapshotStore(folder: try client.snapshots(of: own.target).folder)
        // The peer names the folder. If it also named the user, it could have root write anywhere.
        guard let account = owner ?? configuration.userOfRunningPeer.map(Account.init(user:)) else {
            throw .unreachable(
                "the signature gate of \(own.name) does not listen at nodeos.signer.listen; run prodha restart peer")
        }
        let claim: Int32
        do {
            claim = try awaitClaim(on: store, as: account, isForced: isForced, configuration, client)
        } catch {
            // Otherwise the run that holds the claim keeps the record.
            guard let claim = try? account.perform(store.claim) else { throw error }
            defer { close(claim) }
            var run = try SnapshotRun(configuration.nodeos, store: store, as: account)
            run.record(error)
            throw error
        }
        defer { close(claim) }
        var run = try SnapshotRun(configuration.nodeos, store: store, as: account)
        let kept = try run.make(isRequested: false, isHopeful: isForced)
        var result = Self()
        result.deleted = try account.perform { try store.keepNewest(count) }
        result.add(try account.perform { store.snapshots }, in: store, region: own.region.name, peer: own.id)
        result.lines = [
            "made a snapshot of block \(kept.blockNum) in \(store.folder), for \(configuration.machineText)"
        ]
        result.lines += result.deleted.map { "deleted the snapshot of block \($0.blockNum)" }
        return result
    }

    /// Makes the snapshot that the peer has ordered. The peer has judged whether the group can do without its nodeos.
    /// - Parameter account: the peer's. So `folder` leads root nowhere that the peer could not write.
    public static func supply(file: String, selfID: Int?, to folder: String, as account: Account) throws(CommandError)
        -> Self
    {
        let configuration = try PeerFiles.read(file, selfID: selfID).0
        let store = SnapshotStore(folder: folder)
        let earlier = try account.perform { store.attempt }
        let claim = try awaitClaim(on: store, as: account)
        defer { close(claim) }
        // The one that was being made will do.
        let last = try account.perform { store.attempt }
        guard last == earlier || last?.outcome != .made else { return Self() }
        var run = try SnapshotRun(configuration.nodeos, store: store, as: account)
        let kept = try run.make(isRequested: true, isHopeful: false)
        var result = Self()
        result.deleted = try account.perform { try store.keepNewest(requestedCount, where: \.requested) }
        result.lines = ["made a snapshot of block \(kept.blockNum) in \(store.folder), for another machine"]
        return result
    }

    /// Waits for the end of another run on this machine.
    private static func awaitClaim(on store: SnapshotStore, as account: Account) throws(CommandError) -> Int32 {
        let outcome = try Poll().run { () throws(CommandError) -> Poll.Step<Int32> in
            do throws(CommandError) {
                if let claim = try account.perform(store.claim) { return .done(claim) }
            } catch {
                let command: ShellCommand = "install -d -m 750 -o \(account.name) \(store.folder)"
                throw .cannotWrite("\(error). The folder must belong to the peer's user: \(command)")
            }
            return .waiting("another snapshot is being made on this machine")
        }
        guard let claim = outcome.value else { throw .refused(.interrupted, "the command was interrupted") }
        return claim
    }

    /// Waits until no other snapshot is being made in the region, which could leave it without a successor. Each command
    /// claims first and looks then, so if peers 2 and 3 begin at once, at least one of them sees the other.
    private static func awaitClaim(
        on store: SnapshotStore, as account: Account, isForced: Bool, _ configuration: Configuration,
        _ client: ClusterClient
    ) throws(CommandError) -> Int32 {
        let poll = Poll(every: .milliseconds(Int.random(in: backOff)), timeout: longestWait)
        let outcome = try poll.run { () throws(CommandError) -> Poll.Step<Int32> in
            close(try awaitClaim(on: store, as: account))
            // This peer may have become the leader meanwhile.
            let own: ClusterMember = try client.settledMember(configuration, fault: \.nodeosFault)
            guard let maker = own.maker(own) else { throw .refused(.noSnapshot, own.obstacleToSnapshot ?? "") }
            let cost = isForced ? nil : RestorePlan.cost(of: maker)
            // A spare may be needed only because another one is writing.
            if let cost, maker.isProducer || client.snapshotWriter(besides: own) == nil {
                throw .refused(.neededByGroup, "\(cost). Run this on another machine, or give --force")
            }
            let claim = try awaitClaim(on: store, as: account)
            let writer = isForced ? nil : client.snapshotWriter(besides: own)
            if cost == nil, writer == nil { return .done(claim) }
            close(claim)
            return .waiting("the nodeos of \(writer?.name ?? "another peer") is writing a snapshot")
        }
        switch outcome {
        case .done(let claim): return claim
        case .timedOut(let obstacle), .interrupted(let obstacle):
            throw .refused(.otherWork, "\(obstacle). Repeat this after its end, or give --force")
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
