// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ChainFiles
import FoundationEssentials
import Operations
import POSIX
import Vocabulary

/// The files of a nodeos that a restore may replace.
///
/// They are chosen by their names, and a folder is never moved. So `safety.dat`, and whatever else lies among them, stays
/// untouched however the operator has laid out the folders.
struct NodeosData {
    private let stateFolder: String
    private let blocksFolder: String
    /// With those for the files that nodeos has completed.
    private let blockFolders: [String]
    private let historyFolders: [String]

    init(folder: String, settings: [NodeosLaunch.Option]) {
        func path(_ option: String, default name: String, in base: String) -> String {
            (settings.last { $0.name == option }?.value ?? name).resolved(in: base) ?? base
        }
        stateFolder = path("state-dir", default: "state", in: folder)
        blocksFolder = path("blocks-dir", default: "blocks", in: folder)
        blockFolders = [blocksFolder, path("blocks-retained-dir", default: ".", in: blocksFolder)].uniqued()
        let history = path("state-history-dir", default: "state-history", in: folder)
        let hasHistory = settings.contains { $0.name == "plugin" && $0.value.contains("state_history_plugin") }
        historyFolders =
            hasHistory ? [history, path("state-history-retained-dir", default: "retained", in: history)].uniqued() : []
    }

    var stateFile: String { "\(stateFolder)/shared_memory.bin" }
    var state: StateDatabase { StateDatabase(at: stateFile) }

    /// With the reversible blocks, which belong to the state.
    var stateFiles: [String] {
        // The database goes last, so that an interrupted move leaves a dirty nodeos dirty.
        let names = ["chain_head.dat", "code_cache.bin", "fork_db.dat", "shared_memory.meta", "shared_memory.bin"]
        return (["\(blocksFolder)/reversible/fork_db.dat"] + names.map { "\(stateFolder)/\($0)" }).filter {
            access($0, F_OK) == 0
        }
    }

    var blockLogFiles: [String] { Self.files(of: "blocks", in: blockFolders) }
    var historyFiles: [String] { Self.histories.flatMap { Self.files(of: $0, in: historyFolders) } }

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
        Self.histories.map { Self.log(Self.files(of: $0, in: historyFolders), kind: .stateHistory) }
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

    /// The bytes on the disk, which are far fewer than its size.
    var stateBytes: UInt64 {
        var status = stat()
        return stat(stateFile, &status) == 0 ? UInt64(status.st_blocks) * 512 : 0
    }

    // MARK: - Changing

    private static let asidePrefix = "replaced-"

    /// The folders of this restore and of earlier ones.
    var asideFolders: [String] {
        ([stateFolder, "\(blocksFolder)/reversible"] + blockFolders + historyFolders).uniqued().flatMap { folder in
            fileNames(in: folder).filter { $0.wholeMatch(of: /replaced-\d{8}T\d{9}Z/) != nil }.map { "\(folder)/\($0)" }
        }
    }

    /// Moves each file into a new folder beside it, which is on the same disk whatever is mounted where. A block log that
    /// stays gets an end that nodeos accepts.
    func prepare(for plan: RestorePlan, at time: UTCInstant) throws {
        let name = Self.asidePrefix + time.description.filter { $0.isLetter || $0.isNumber }
        func aside(_ path: String) throws(CommandError) -> String {
            let folder = "\(path.parentFolder)/\(name)"
            guard mkdir(folder, 0o750) == 0 || errno == EEXIST else { throw .cannotWrite(folder, number: errno) }
            let target = "\(folder)/\(path.lastPathPart)"
            try NewFile.check(target)
            return target
        }
        let logs = (plan.history == .kept ? [] : historyFiles) + (plan.blockLog == .kept ? [] : blockLogFiles)
        for path in logs + stateFiles {
            guard rename(path, try aside(path)) == 0 else { throw CommandError.cannotWrite(path, number: errno) }
        }
        let current = "\(blocksFolder)/blocks.log"
        guard access(current, F_OK) == 0, let log = try BlockFile(current, kind: .blockLog), log.needsRepair else {
            return
        }
        try log.repair(savingTailTo: try aside(current + ".tail"))
    }
}
