// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Glibc
import POSIX

/// The snapshots of nodeos that a peer keeps: `snapshot-ID.bin`, and its `KeptSnapshot` as `snapshot-ID.json`.
/// The record is written last and deleted first, so every listed snapshot is whole.
public struct SnapshotStore: Sendable {
    /// The most snapshots that can be kept.
    public static let capacity = 100
    private static let longestRecord = 16 << 10

    public let folder: String

    public init(folder: String) { self.folder = folder }

    /// - Parameter chosen: `nodeos.kept_snapshots_dir`.
    public init(dataDirectory: String, chosen: String? = nil) {
        func whole(_ path: String) -> String {
            let resolved = realpath(path, nil)
            defer { free(resolved) }
            return resolved.map { String(cString: $0) } ?? path
        }
        folder = chosen.map(whole) ?? whole(dataDirectory) + "/snapshots"
    }

    public func path(of block: BlockID) -> String { "\(folder)/snapshot-\(block.hex).bin" }

    /// Nil unless a record lies beside the file.
    public static func record(of path: String) -> KeptSnapshot? {
        guard path.hasSuffix(".bin"), let file = try? OpenFile(reading: recordPath(of: path)) else { return nil }
        return try? KeptSnapshot(json: file.bytes(at: 0, count: longestRecord))
    }

    private static func recordPath(of path: String) -> String { path.dropLast("bin".count) + "json" }

    /// The newest first.
    public var snapshots: [KeptSnapshot] {
        let records = blocks.suffix(2 * Self.capacity).compactMap { block -> KeptSnapshot? in
            Self.record(of: path(of: block)).flatMap { $0.blockID == block.hex ? $0 : nil }
        }
        return records.sorted { $0.blockTime > $1.blockTime }
    }

    private var blocks: [BlockID] {
        fileNames(in: folder).compactMap { name in
            let block = BlockID(hex: name.dropFirst("snapshot-".count).prefix(64))
            return block.flatMap { path(of: $0) == "\(folder)/\(name)" ? $0 : nil }
        }
    }

    /// Copies a file that nodeos has written. Only the holder of the claim may call this.
    public func add(
        _ source: OpenFile, chain: Checksum256, isRequested: Bool, progress: (UInt64) -> Void = { _ in }
    ) throws(ChainFileError) -> KeptSnapshot {
        let content = try SnapshotFile(source)
        guard content.isOf(chain: chain) else { throw ChainFileError("\(source.path) is of another chain") }
        let target = path(of: content.block)
        unlink(partPath)
        defer { unlink(partPath) }
        var writer = SnapshotWriter(to: try OpenFile(creating: partPath))
        try writer.append(contentsOf: source, progress: progress)
        let record = KeptSnapshot(
            blockNum: content.block.blockNumber, blockID: content.block.hex, blockTime: content.blockTime,
            chainID: chain.description, format: content.format, bytes: writer.bytes, sha256: try writer.finish(),
            requested: isRequested)
        try put(target) { file throws(AtomicFile.Failure) in try file.publish() }
        try replace(Self.recordPath(of: target), with: record.json())
        return record
    }

    private var partPath: String { "\(folder)/incomplete" }

    /// It also deletes what an interrupted copy has left.
    private func replace(_ path: String, with bytes: [UInt8]) throws(ChainFileError) {
        try put(path) { file throws(AtomicFile.Failure) in try file.write(bytes) }
    }

    private func put(_ path: String, _ body: (AtomicFile) throws(AtomicFile.Failure) -> Void) throws(ChainFileError) {
        do {
            try body(AtomicFile(path, temporary: partPath, mode: 0o640))
        } catch {
            let (verb, file) =
                switch error.step {
                case .create: ("open", partPath)
                case .write: ("write", partPath)
                case .publish, .syncFolder: ("write", path)
                }
            throw ChainFileError("cannot \(verb) \(file): \(error.cause)")
        }
    }

    /// Deletes all but the newest `count` of those that `isCounted` selects, and any file that never got its record. Only the
    /// holder of the claim may call this.
    @discardableResult
    public func keepNewest(_ count: Int, where isCounted: (KeptSnapshot) -> Bool = { _ in true })
        throws(ChainFileError) -> [KeptSnapshot]
    {
        let old = Array(snapshots.filter(isCounted).dropFirst(count))
        for block in blocks {
            let (file, record) = (path(of: block), Self.recordPath(of: path(of: block)))
            let isUnfinished = access(record, F_OK) != 0 && errno == ENOENT
            guard isUnfinished || old.contains(where: { $0.blockID == block.hex }) else { continue }
            guard isUnfinished || unlink(record) == 0, unlink(file) == 0 else { throw .cannot("delete", file) }
        }
        return old
    }

    /// Announces that this machine's nodeos writes a snapshot, until the caller closes the descriptor or ends in any way.
    /// Nil if another process has done so.
    public func claim() throws(ChainFileError) -> Int32? {
        guard mkdir(folder, 0o750) == 0 || errno == EEXIST else { throw .cannot("write", folder) }
        let descriptor = open(claimPath, O_RDWR | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else { throw .cannot("write", claimPath) }
        if lockFile(descriptor) { return descriptor }
        close(descriptor)
        return nil
    }

    public var isClaimed: Bool {
        let descriptor = open(claimPath, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return flock(descriptor, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK
    }

    private var claimPath: String { "\(folder)/.claim" }

    private var attemptPath: String { "\(folder)/.attempt" }

    /// Nil before the first one.
    public var attempt: SnapshotAttempt? {
        try? SnapshotAttempt(json: OpenFile(reading: attemptPath).bytes(at: 0, count: Self.longestRecord))
    }

    /// Only the holder of the claim may call this.
    public func record(_ attempt: SnapshotAttempt) throws(ChainFileError) {
        try replace(attemptPath, with: attempt.json())
    }

    public var evidence: StatusDocument.Snapshots {
        let kept = snapshots
        var evidence = StatusDocument.Snapshots(count: kept.count, newest: kept.first?.blockTime)
        evidence.newestBlockNum = kept.first?.blockNum
        // The claim is taken before the record is written, and released after it. So a command that was not seen at either
        // end of this reading has really ended.
        let (wasClaimed, attempt) = (isClaimed, attempt)
        if attempt?.outcome == .running, wasClaimed || isClaimed {
            evidence.writingSince = attempt?.at
        } else {
            evidence.failure = attempt?.failure
        }
        return evidence
    }
}
