// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX
import Raft
import Vocabulary

/// Small files beside the database that a peer leaves for its next start.
struct MarkerFiles {
    /// Has the id of the group as which a survivor continues this one.
    private static let superseded = "superseded"
    /// The next start moves the database to `formerFolder`, and renames this file to `joins`.
    private static let rejoin = "rejoin"
    /// The peer never begins a group, whatever its configuration says.
    private static let joins = "joins"
    /// Has a line for each node of `OutsideNodes`.
    private static let outsideNodes: String = "outside-nodes"
    /// Exists while `TestMark` is set.
    private static let productionTest: String = "production-test"
    static let formerFolder = "former"
    private static let dataFiles = ["prodha.db", "prodha.db-wal", "prodha.db-journal", superseded]

    let directory: String

    var mustJoin: Bool { exists(Self.joins) }

    var supersededBy: GroupID? {
        var file = GrowingFile(path(Self.superseded), fromStart: true)
        return file.takeLines().first.flatMap { try? Hex.decode($0) }.flatMap(GroupID.init)
    }

    /// A file that cannot be read must not pass for a group that has never had an outside link.
    func outsideNodes() throws -> [String] {
        if access(path(Self.outsideNodes), R_OK) != 0, errno != ENOENT {
            throw PlainError(
                "cannot read \(path(Self.outsideNodes)): \(SystemError(number: errno)); check its owner and mode")
        }
        var file: GrowingFile = GrowingFile(path(Self.outsideNodes), fromStart: true)
        return file.takeLines().filter { !$0.isEmpty }.map { printable($0, limit: 100) }
    }

    func remember(outsideNodes names: [String]) throws {
        try write(Self.outsideNodes, names.map { "\($0)\n" }.joined())
    }

    var hasTestMark: Bool { exists(Self.productionTest) }

    /// A removal is not synced, because a mark that comes back only lasts until the next test.
    func storeTestMark(isSet: Bool) throws {
        if isSet { return try write(Self.productionTest, "") }
        try require(unlink(path(Self.productionTest)) == 0 || errno == ENOENT, Self.productionTest)
    }

    func markSuperseded(by group: GroupID) throws { try write(Self.superseded, "\(group)\n") }

    func markForRejoining() throws {
        // Only the latest former data is kept.
        for name in Self.dataFiles { unlink(path("\(Self.formerFolder)/\(name)")) }
        try write(Self.rejoin, "")
    }

    /// Call this with the directory locked, before the database is opened. After a crash, the next call finishes it.
    func setDataAsideIfMarked() throws {
        guard exists(Self.rejoin) else { return }
        try require(mkdir(path(Self.formerFolder), 0o750) == 0 || errno == EEXIST, Self.formerFolder)
        for name in Self.dataFiles {
            try require(rename(path(name), path("\(Self.formerFolder)/\(name)")) == 0 || errno == ENOENT, name)
        }
        try sync()
        try require(rename(path(Self.rejoin), path(Self.joins)) == 0, Self.joins)
        try sync()
    }

    private func path(_ name: String) -> String { "\(directory)/\(name)" }
    private func exists(_ name: String) -> Bool { access(path(name), F_OK) == 0 }

    private func write(_ name: String, _ text: String) throws {
        do {
            try AtomicFile(path(name)).write(Array(text.utf8))
        } catch {
            throw failure(error.step == .syncFolder ? "." : name, error.cause)
        }
    }

    private func sync() throws {
        do { try syncFolder(directory) } catch { throw failure(".", error) }
    }

    private func require(_ hasSucceeded: Bool, _ name: String) throws {
        guard hasSucceeded else { throw failure(name, SystemError(number: errno)) }
    }

    private func failure(_ name: String, _ cause: SystemError) -> PlainError {
        PlainError("cannot write \(path(name)): \(cause); check the disk and the directory's permissions")
    }
}
