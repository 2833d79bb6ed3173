// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import Keys
import Operations
import Vocabulary

/// Changes the signing keys of the peer and the nodeos on this machine, while the group produces.
///
/// nodeos reads its keys only when it starts, and no call shows them. So the gate gets a new key last, after nodeos has
/// restarted with it: a key in a peer's status then means that both have it.
public struct MachineKeys {
    public struct Options: Sendable {
        public var selfID: Int?
        public var nodeosConfig: String?
        /// Shell commands, in place of the recorded or usual ones.
        public var restart: String?
        public var reload: String?
        /// For nodeos, or for the chain.
        public var wait = MachineKeys.usualWait
        /// nodeos is restarted although blocks or votes may be lost, or although its restart cannot be seen.
        public var isForced = false

        public init() {}
    }

    /// An addition that has begun, so that a repetition can finish it.
    private struct Pending: Codable {
        /// False if the operator had put the peer in maintenance.
        var endsMaintenance: Bool
        /// The nodeos that ran when its file had the key. Any later one has read it.
        var formerNodeID: String?
    }

    /// Without Savanna, a block of 21 producers is irreversible after three minutes.
    public static let usualWait = Duration.seconds(300)

    let files: MachineFiles
    let peer: any OwnPeer
    let options: Options
    /// Receives what is waited for, and an empty text before other output.
    var progress: (String) -> Void = { _ in }

    private var name: String { "peer \(files.configuration.selfID)" }
    private var hasP2PGate: Bool { files.configuration.nodeos.p2p != nil }
    private var pendingFile: String { "\(files.folder)/key-add.pending" }
    private var handOver: HandOver {
        HandOver(peer: peer, patience: options.wait, isForced: options.isForced, progress: progress)
    }

    // MARK: - Adding

    public func add(_ key: AddedKey) throws(CommandError) -> KeyReport {
        let lock = try PeerFiles.lock(files.folder)
        defer { close(lock) }
        let (group, nodeos) = (try files.groupFile(after: .add(key)), files.nodeosFile(after: .add(key)))
        let earlier = contents(ofFile: pendingFile).flatMap { try? JSONDecoder().decode(Pending.self, from: Data($0)) }
        let before = try peer.facts()
        let isDue = earlier != nil || !(group + nodeos).isEmpty || !before.keys.contains(key.publicKey)
        if isDue {
            guard
                let restart = options.restart.map({ [ShellCommand(stringLiteral: $0)] }) ?? files.service?.laterRestart
            else {
                throw .usage("give --restart the command that restarts the nodeos of \(files.nodeos.name)")
            }
            if options.restart == nil { try files.service?.requireProgram() }
            guard hasP2PGate || before.nodeID != nil || before.fault != nil || options.isForced else {
                throw .refused(
                    "a restart could not be verified, because there is no p2p gate, and not exactly one nodeos here reads \(files.nodeos.name). "
                        + "To trust the restart command, give --force")
            }
            var pending = earlier ?? Pending(endsMaintenance: false)
            if !before.isInMaintenance { pending.endsMaintenance = true }
            if !nodeos.isEmpty { pending.formerNodeID = nil }
            try handOver.requireSpare()
            try NewFile.update(pendingFile, recordJSON(pending))
            try handOver.begin { () throws(CommandError) in
                guard earlier == nil else { return }
                if pending.endsMaintenance { try peer.setMaintenance(false) }
                unlink(pendingFile)
            }
            do throws(CommandError) {
                try files.store(key)
                try NewFile.edit(nodeos)
                try restartNodeos(with: restart, pending)
                try NewFile.edit(group)
                try reload { $0.contains(key.publicKey) }
                try handOver.waitForNodeos {
                    $0.fault ?? ($0.hasSigned ? nil : "the key has made no test signature yet")
                }
                if pending.endsMaintenance { try peer.setMaintenance(false) }
            } catch {
                throw .halfway("\(error). Until you repeat this command, \(name) may stay in maintenance")
            }
            unlink(pendingFile)
        }
        let producers = files.providers.producers
        let chain = try peer.chain(about: producers)
        let copies = files.copies(after: .add(key)) { chain.accepts($0, forAnyOf: producers) }
        try NewFile.edit(copies, isSecret: true)
        let after = try peer.facts()
        let lacking = after.othersKeys.filter { !$0.value.contains(key.publicKey) }.keys.sorted()
        let next =
            lacking.isEmpty
            ? "Every peer has the key, so you can register it on the chain."
            : "Do not register it yet: first add it on \(enumeration(lacking))."
        return KeyReport(
            isChanged: isDue || !copies.isEmpty, keys: after.keys, lacking: lacking,
            lines: Self.lines(about: nodeos + group + copies)
                + ["\(name) and its nodeos have \(key.publicKey) \(isDue ? "now" : "already")", next])
    }

    private func restartNodeos(with commands: [ShellCommand], _ pending: Pending) throws(CommandError) {
        let running = try peer.facts().nodeID
        if let former = pending.formerNodeID, let running, running != former { return }
        try NewFile.update(
            pendingFile, recordJSON(Pending(endsMaintenance: pending.endsMaintenance, formerNodeID: running)))
        try peer.restartNodeos(with: commands)
        let isTrusted = options.isForced && !hasP2PGate && running == nil
        try handOver.wait(options.wait) {
            guard isTrusted || $0.nodeID != nil && $0.nodeID != running else {
                return "no restarted nodeos " + (hasP2PGate ? "has linked to \(name)" : "reads \(files.nodeos.name)")
            }
            return nil
        }
    }

    // MARK: - Pruning

    /// nodeos needs no restart, because it asks only for the keys that the chain names.
    public func prune(keeping texts: [String]) throws(CommandError) -> KeyReport {
        let lock = try PeerFiles.lock(files.folder)
        defer { close(lock) }
        let change = KeyChange.keep(try KeyChange.publicKeys(texts))
        let kept = try files.keys(after: change).map(\.publicKey)
        let running = try peer.facts().keys
        if let key = kept.first(where: { !running.contains($0) || !files.providers.keys.contains($0) }) {
            throw .refused("\(name) or its nodeos does not have \(key) yet; run prodha key add first")
        }
        let removed = (files.signer.keys.map(\.publicKey) + running + files.providers.keys).uniqued().filter {
            !kept.contains($0)
        }
        let edits =
            try files.copies(after: .keep(kept)) { _ in false } + files.nodeosFile(after: .keep(kept))
            + files.groupFile(after: change)
        try KeyRetirement(producers: files.providers.producers, kept: kept, removed: removed)
            .wait(atMost: options.wait, progress: progress, ask: peer.chain)
        do throws(CommandError) {
            try NewFile.edit(edits)
            for file in files.keyFiles(of: removed) where unlink(file) != 0 && errno != ENOENT {
                throw .cannotWrite(file, number: errno)
            }
            if !removed.isEmpty { try reload { Set($0) == Set(kept) } }
        } catch {
            throw .halfway("\(error). Correct that, and repeat this command")
        }
        // This has taken back an unfinished addition.
        if !removed.isEmpty { unlink(pendingFile) }
        let result = removed.isEmpty ? "\(name) has no other key" : "removed \(removed.listed) from \(name)"
        return KeyReport(
            isChanged: !removed.isEmpty || !edits.isEmpty, keys: kept, lines: Self.lines(about: edits) + [result])
    }

    // MARK: - Steps of both

    private func reload(until isDone: ([PublicKey]) -> Bool) throws(CommandError) {
        let file = "\(files.folder)/\(files.configuration.file.lastPathPart)"
        let unit = UsualFile.service(of: file, peer: files.configuration.selfID)
        try peer.run([options.reload.map(ShellCommand.init(stringLiteral:)) ?? "systemctl reload \(unit)"])
        try handOver.wait(HandOver.shortWait) { isDone($0.keys) ? nil : "\(name) has not reloaded its keys" }
    }

    private static func lines(about edits: [InputFile]) -> [String] { edits.map { "updated \($0.name)" } }
}

extension MachineKeys {
    /// - Parameter who: the operator, for the group's history.
    public init(
        file: String, options: Options, inspector: Inspector, who: String,
        progress: @escaping @Sendable (String) -> Void
    ) throws(CommandError) {
        let files = try MachineFiles(group: file, selfID: options.selfID, nodeos: options.nodeosConfig)
        let peer = RunningOwnPeer(
            id: files.configuration.selfID, settings: files.configuration.nodeos,
            nodeosFile: files.nodeos.name, inspector: inspector, who: who, purpose: .keyAdd,
            progress: progress)
        self.init(files: files, peer: peer, options: options, progress: progress)
    }
}
