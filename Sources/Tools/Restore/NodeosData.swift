// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import Glibc
import POSIX
import Setup
import Vocabulary

/// The files of a nodeos that a restore may replace.
///
/// They are chosen by their names, and a folder is never moved. So `safety.dat`, and whatever else lies among them, stays
/// untouched however the operator has laid out the folders.
struct NodeosData {
    let layout: NodeosLayout

    var stateFile: String { layout.stateFile }
    var state: StateDatabase { StateDatabase(at: stateFile) }

    /// Also tells a clean state with which this version does not start.
    func state(for version: NodeosVersion?) -> StateDatabase {
        guard state == .clean, let version else { return state }
        let isSpring = version.family == .spring
        // The formats are those of chainbase's `environment.hpp`.
        guard
            StateDatabase.format(at: stateFile).hasPrefix(
                isSpring ? "CHAINB" : version.major == 5 ? "EOSIODB3" : "EOSIODB2")
        else { return .unusable(because: "it is damaged, or of another version of nodeos") }
        guard access(headFile(isSpring: isSpring), F_OK) == 0 else {
            return .unusable(because: "\(headFile(isSpring: isSpring)) is missing")
        }
        // A nodeos that was started without a state has left one of the first block.
        guard let block = stateBlock, let first = blockLog.blocks?.first, block.blockNumber == 1, first > 2 else {
            return .clean
        }
        return .unusable(because: "it is of block 1, and the block log begins at \(first)")
    }

    /// The head of a clean state, or with Leap its irreversible block.
    var stateBlock: BlockID? {
        [true, false].lazy.compactMap { StateDatabase.block(namedIn: headFile(isSpring: $0)) }.first
    }

    private func headFile(isSpring: Bool) -> String {
        isSpring ? "\(layout.state)/chain_head.dat" : "\(layout.blocks)/reversible/fork_db.dat"
    }

    /// With the reversible blocks, which belong to the state.
    var stateFiles: [String] {
        // The database goes last, so that an interrupted move leaves a dirty nodeos dirty.
        let names = ["chain_head.dat", "code_cache.bin", "fork_db.dat", "shared_memory.meta", "shared_memory.bin"]
        return ([headFile(isSpring: false)] + names.map { "\(layout.state)/\($0)" }).filter {
            access($0, F_OK) == 0
        }
    }

    var blockLogFiles: [String] { Self.files(of: "blocks", in: layout.blockFolders) }
    var historyFiles: [String] { Self.histories.flatMap { Self.files(of: $0, in: layout.historyFolders) } }
    var traceFiles: [String] {
        guard let folder = layout.traces else { return [] }
        return fileNames(in: folder).filter { $0.wholeMatch(of: /trace_(?:index_|trx_id_)?\d+-\d+\.c?log/) != nil }
            .map { "\(folder)/\($0)" }
    }

    private static let histories = ["chain_state_history", "finality_data_history", "trace_history"]

    /// Each log comes before its index: a log without its index could not be read after an interruption.
    private static func files(of log: String, in folders: [String]) -> [String] {
        folders.flatMap { folder in
            fileNames(in: folder).reversed().filter {
                $0.wholeMatch(of: /([a-z_]+)(?:-\d+-\d+)?\.(?:log|index)/)?.1 == log[...]
            }.map { "\(folder)/\($0)" }
        }
    }

    // MARK: - Reading

    var blockLog: RestoreFacts.Log { Self.log(blockLogFiles, kind: .blockLog) }
    var history: [RestoreFacts.Log] {
        Self.histories.map { Self.log(Self.files(of: $0, in: layout.historyFolders), kind: .stateHistory) }
    }

    private static func log(_ paths: [String], kind: BlockFile.Kind) -> RestoreFacts.Log {
        var files: [BlockFile] = []
        for path in paths where path.hasSuffix(".log") {
            do { files += [try BlockFile(path, kind: kind)].compactMap(\.self) } catch { return .damaged("\(error)") }
        }
        if let torn = files.first(where: { !$0.canBeRepaired }) { return .damaged("the end of \(torn.path) is torn") }
        guard let first = files.map(\.first).min(),
            let last = files.map(\.last).max(by: { $0.blockNumber < $1.blockNumber })
        else { return .empty }
        return .blocks(
            .init(first: first, last: last, isPruned: files.contains(where: \.isPruned)) { [files] number in
                files.lazy.compactMap { $0.id(at: number) }.first
            })
    }

    // MARK: - Changing

    /// Why the caller, who is nodeos's user, could not finish a restore. Nil if nothing is in the way.
    func obstacle(for user: String) -> String? {
        func mountPoints(in table: String) -> [String] {
            ((try? InputFile(reading: table))?.text ?? "").split(separator: "\n").filter { !$0.trimmed.hasPrefix("#") }
                .compactMap { $0.split(whereSeparator: \.isWhitespace).dropFirst().first.map(String.init) }
        }
        // Its files would only seem to be missing, and the new ones would be hidden by the mount.
        let mounted = mountPoints(in: "/proc/self/mounts").map { $0.resolved(in: nil) }
        let unmounted = mountPoints(in: "/etc/fstab").compactMap { $0.resolved(in: nil) }.first { point in
            !mounted.contains(point)
                && NodeosProcess.identity(of: point)?.first == NodeosProcess.identity(of: "\(point)/..")?.first
                && layout.watched.contains { $0.isWithin(point) }
        }
        if let unmounted { return "/etc/fstab lists \(unmounted), which is not mounted; mount it first" }
        let paths = folders + blockLogFiles + historyFiles + traceFiles
        guard let path = paths.first(where: { (path: String) in access(path, R_OK | W_OK) != 0 && errno != ENOENT })
        else { return nil }
        return "nodeos runs as the user \(user), who cannot write \(path): \(errorText()); to correct that: "
            + shell("chown -R \(user) \(path)")
    }

    private var folders: [String] {
        (layout.watched + ["\(layout.blocks)/reversible"] + layout.blockFolders + layout.historyFolders).uniqued()
    }

    /// The name of the folders that take the files which one run replaces.
    static func asideName(at time: UTCInstant) -> String {
        "replaced-" + time.description.filter { $0.isLetter || $0.isNumber }
    }

    /// The folders of that name, and whether each has a block log.
    func asideFolders(named name: String) -> [(path: String, hasBlockLog: Bool)] {
        folders.map { "\($0)/\(name)" }.filter { (path: String) in access(path, F_OK) == 0 }.map {
            ($0, !Self.files(of: "blocks", in: [$0]).isEmpty)
        }
    }

    /// Moves each file into a new folder beside it, which is on the same disk whatever is mounted where. A block log that
    /// stays gets an end that nodeos accepts.
    /// - Parameter scratch: a file on the disk to which the state may have to move.
    func prepare(for plan: RestorePlan, aside name: String, scratch: String, progress: (UInt64) -> Void = { _ in })
        throws
    {
        func aside(_ file: String, in parent: String) throws(CommandError) -> String {
            let folder = "\(parent)/\(name)"
            guard mkdir(folder, 0o750) == 0 || errno == EEXIST else { throw .cannotWrite(folder, number: errno) }
            try NewFile.check("\(folder)/\(file)")
            return "\(folder)/\(file)"
        }
        // The block log tells whether the others have orphaned blocks, so it stays until they have gone.
        let logs = [(plan.traces, traceFiles), (plan.history, historyFiles), (plan.blockLog, blockLogFiles)]
        for path in logs.flatMap({ $0 == .kept ? [] : $1 }) + stateFiles {
            switch path == stateFile ? plan.state : .movedAside {
            case .movedAside:
                guard rename(path, try aside(path.lastPathPart, in: path.parentFolder)) == 0 else {
                    throw CommandError.cannotWrite(path, number: errno)
                }
            case .moved(let folder):
                unlink(scratch)
                try OpenFile(reading: path).copySparsely(to: OpenFile(creating: scratch), progress: progress)
                let copy = AtomicFile(try aside(path.lastPathPart, in: folder), temporary: scratch)
                do { try copy.publish() } catch { throw CommandError.cannotWrite(scratch, number: error.cause.number) }
                fallthrough
            case .deleted: guard unlink(path) == 0 else { throw CommandError.cannotWrite(path, number: errno) }
            }
        }
        let current = "\(layout.blocks)/blocks.log"
        guard access(current, F_OK) == 0, let log = try BlockFile(current, kind: .blockLog), log.needsRepair else {
            return
        }
        try log.repair(savingTailTo: try aside("blocks.log.tail", in: layout.blocks))
    }
}
