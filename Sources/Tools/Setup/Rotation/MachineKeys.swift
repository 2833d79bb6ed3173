// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import Keys
import Operations
import POSIX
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
        /// The nodeos that ran when its file had the key. Any later one has read it.
        var formerNodeID: String?
    }

    public static let usualWait = RestartSequence.usualTimeout

    let files: MachineFiles
    let peer: any OwnPeer
    let options: Options

    private var name: String { "peer \(files.configuration.selfID)" }
    private var hasP2PGate: Bool { files.configuration.nodeos.p2p != nil }
    private var pendingFile: String { "\(files.folder)/key-add.pending" }
    private var sequence: RestartSequence { RestartSequence(peer: peer, timeout: options.wait) }

    // MARK: - Adding

    public func add(_ key: AddedKey) throws(CommandError) -> KeyReport {
        let lock = try PeerFiles.lock(files.folder)
        defer { close(lock) }
        let (group, nodeos) = (try files.generatedFile(after: .add(key)), files.nodeosFile(after: .add(key)))
        let earlier = contents(ofFile: pendingFile).flatMap { try? JSONDecoder().decode(Pending.self, from: Data($0)) }
        let before = try peer.member()
        let isDue =
            earlier != nil || before.maintenancePurpose == .keyAdd || !(group + nodeos).isEmpty
            || !before.status.signingKeys.contains(key.publicKey)
        if isDue {
            let commands = try files.peer.commands(stop: nil, restart: options.restart)
            try commands.requireSafety(keepsState: !options.isForced)
            guard hasP2PGate || peer.nodeID(of: before) != nil || before.ownFault != nil || options.isForced else {
                throw .refused(
                    .cannotRestartNodeos,
                    "a restart could not be verified, because there is no p2p gate, and not exactly one nodeos here reads \(files.nodeos.name). "
                        + "To trust the restart command, give --force")
            }
            try peer.run(commands.precondition)
            var sequence = sequence
            // An interrupted run may have left nodeos stopped, and the group may be waiting for it.
            sequence.isForced = options.isForced || earlier != nil && !peer.nodeos.runs
            try sequence.begin(.keyAdd)
            do throws(CommandError) {
                let former = nodeos.isEmpty ? earlier?.formerNodeID : nil
                try NewFile.update(pendingFile, recordJSON(Pending(formerNodeID: former)))
                try files.store(key)
                try NewFile.edit(nodeos)
                try restartNodeos(with: commands, unlessNewerThan: former)
                if !group.isEmpty { try GeneratedFile.prepare(beside: files.configuration.file) }
                try NewFile.edit(group)
                try reload { $0.contains(key.publicKey) }
                try sequence.end(.keyAdd) { $0.hasSigned ? nil : "the key has made no test signature yet" }
            } catch {
                throw .halfway("\(error). Until you repeat this command, \(name) may stay in maintenance")
            }
            unlink(pendingFile)
        }
        let producers = files.providers.producers
        let chain = try peer.chain(about: producers)
        let copies = files.copies(after: .add(key)) { chain.accepts($0, forAnyOf: producers) }
        try NewFile.edit(copies, isSecret: true)
        ConfigBackups.restrict(of: files.nodeos.name)
        let after = try peer.member()
        let lacking = after.others(lacking: key.publicKey)
        let next =
            lacking.isEmpty
            ? "Every peer has the key, so you can register it on the chain."
            : "Do not register it yet: first add it on \(enumeration(lacking))."
        return KeyReport(
            isChanged: isDue || !copies.isEmpty, keys: after.status.signingKeys, lacking: lacking,
            lines: Self.lines(about: nodeos + group + copies)
                + ["\(name) and its nodeos have \(key.publicKey) \(isDue ? "now" : "already")", next])
    }

    private func restartNodeos(with commands: NodeosCommands, unlessNewerThan former: String?) throws(CommandError) {
        let running = peer.nodeID(of: try peer.member())
        if let former, let running, running != former, peer.nodeos.runs { return }
        try NewFile.update(pendingFile, recordJSON(Pending(formerNodeID: running)))
        let isTrusted = options.isForced && !hasP2PGate && running == nil
        try sequence.startNodeos(with: commands, former: running, isTrusted: isTrusted)
    }

    // MARK: - Pruning

    /// nodeos needs no restart, because it asks only for the keys that the chain names.
    public func prune(keeping texts: [String]) throws(CommandError) -> KeyReport {
        let lock = try PeerFiles.lock(files.folder)
        defer { close(lock) }
        let change = KeyChange.keep(try KeyChange.publicKeys(texts))
        let kept = try files.keys(after: change).map(\.publicKey)
        let running = try peer.member().status.signingKeys
        if let key = kept.first(where: { !running.contains($0) || !files.providers.keys.contains($0) }) {
            throw .refused(.keyNeeded, "\(name) or its nodeos does not have \(key) yet; run prodha key add first")
        }
        let removed = (files.signer.keys.map(\.publicKey) + running + files.providers.keys).uniqued().filter {
            !kept.contains($0)
        }
        let generated: [InputFile] = try files.generatedFile(after: change)
        let edits =
            files.copies(after: .keep(kept)) { _ in false } + files.nodeosFile(after: .keep(kept))
            + generated
        try KeyRetirement(producers: files.providers.producers, kept: kept, removed: removed)
            .wait(atMost: options.wait, ask: peer.chain)
        do throws(CommandError) {
            ConfigBackups.restrict(of: files.nodeos.name)
            if !generated.isEmpty { try GeneratedFile.prepare(beside: files.configuration.file) }
            try files.peer.editWithoutRestart(edits)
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
        try sequence.wait(RestartSequence.shortTimeout) {
            isDone($0.status.signingKeys) ? nil : "\(name) has not reloaded its keys"
        }
    }

    private static func lines(about edits: [InputFile]) -> [String] { edits.map { "updated \($0.name)" } }
}

extension MachineKeys {
    /// - Parameter who: the operator, for the group's history.
    public init(file: String, options: Options, client: ClusterClient, who: String) throws(CommandError) {
        let files = try MachineFiles(group: file, selfID: options.selfID, nodeos: options.nodeosConfig)
        self.init(
            files: files, peer: RunningOwnPeer(files.configuration, files.peer, client, who: who), options: options)
    }
}
