// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import CommandKit
import Configuration
import Glibc
import NIOConcurrencyHelpers
import NodeosAPI
import Operations
import POSIX
import Setup
import Vocabulary

/// Has this machine's nodeos write one snapshot, and moves it into the peer's store. The caller holds the store's claim.
///
/// nodeos stops itself when one of its disks reaches its limit, and never deletes a snapshot. So there must be room before
/// it writes, and its file is deleted on every path: by this run, or by the next one if this one is killed.
struct SnapshotRun {
    private static let interval = Duration.milliseconds(100)
    /// In milliseconds: the age of the head of a nodeos that has caught up.
    private static let freshHead: Int64 = 2000
    /// After this time without a gain, nodeos is not catching up, and the peer's checks take over.
    private static let stall = Duration.seconds(10)

    private let settings: NodeosSettings
    private let store: SnapshotStore
    /// The peer's, who owns the store.
    private let account: Account
    private let nodeos: MachineNodeos?
    private let waiting = Waiting()
    private var attempt: SnapshotAttempt
    /// Nobody waits for this snapshot, so it must leave nodeos room to grow.
    private var keepsMargin: Bool = false

    /// Deletes what an earlier run has left.
    init(_ settings: NodeosSettings, store: SnapshotStore, as account: Account) throws(CommandError) {
        (self.settings, self.store, self.account, nodeos) = (settings, store, account, MachineNodeos(settings))
        attempt = SnapshotAttempt(after: try account.perform { store.attempt }, at: .now)
        // nodeos has long since begun to write, or else it has ended, and forgotten the request.
        if nodeos != nil, discardFiles() { attempt.order = nil }
    }

    /// - Parameter isHopeful: see `SnapshotAttempt.estimate`.
    mutating func make(isRequested: Bool, isHopeful: Bool) throws(CommandError) -> KeptSnapshot {
        defer { waiting.end() }
        keepsMargin = !isRequested && !isHopeful
        do throws(CommandError) {
            guard let nodeos, let url = settings.http else {
                throw .cannotWrite(
                    "cannot find the folders of nodeos, and so cannot keep its disk from filling; run this as root (sudo) on "
                        + "nodeos's machine, or write its data directory into nodeos.data_dirs")
            }
            let state = RunningNodeos.usedState(settings) ?? nodeos.stateBytes
            try requireAccess(to: nodeos.layout.snapshots)
            try requireRoom(
                for: attempt.estimate(forState: state, isHopeful: isHopeful), ofState: state, atNodeos: true, nodeos)
            let info = try RunningNodeos.info(at: url)
            attempt.order = .init(head: info.head.blockNumber, besides: fileNames(in: nodeos.layout.snapshots))
            try account.perform { try store.record(attempt) }
            let kept = try keep(try awaitFile(of: nodeos), of: info, isRequested: isRequested, state: state, nodeos)
            awaitHead(at: url)
            attempt.succeed(with: kept)
            try account.perform { try store.record(attempt) }
            return kept
        } catch {
            record(error)
            throw error
        }
    }

    /// Notes why the run has failed, or why it has not asked nodeos.
    mutating func record(_ error: CommandError) {
        attempt.fail(error.reason, isRefusal: error.kind == .refused)
        try? account.perform { try store.record(attempt) }
    }

    // MARK: - Before nodeos writes

    private func requireAccess(to folder: String) throws(CommandError) {
        guard access(folder, R_OK | W_OK | X_OK) != 0 else { return }
        throw .cannotWrite(
            "cannot delete the file that nodeos would write to \(folder): \(errorText()); on its machine, run as root: prodha snapshot"
        )
    }

    /// - Parameter stop: the limit at which nodeos stops itself, if it has one.
    private func limit(_ stop: DiskLimit?) -> DiskLimit {
        keepsMargin ? (stop ?? settings.diskLimit).warning : stop ?? .full
    }

    /// - Parameter atNodeos: nodeos's file is yet to be written.
    private func requireRoom(for bytes: UInt64, ofState state: UInt64, atNodeos: Bool, _ nodeos: MachineNodeos)
        throws(CommandError)
    {
        let needs: [DiskNeed]
        do {
            let (layout, ofStore) = (nodeos.layout, try DiskRoom(of: store.folder))
            let isWatched = layout.watched.contains { (try? DiskRoom(of: $0))?.device == ofStore.device }
            let own = DiskLimit(percent: settings.diskThreshold, gibibytes: nil)
            needs = [
                DiskNeed(
                    "nodeos's file", bytes: bytes, in: layout.snapshots, on: try DiskRoom(of: layout.snapshots),
                    limit: limit(layout.limit)),
                DiskNeed(
                    "the kept snapshot", bytes: bytes, in: store.folder, on: ofStore,
                    limit: limit(isWatched ? layout.limit ?? own : own)),
            ]
        } catch {
            throw .cannotWrite("\(error)")
        }
        guard let shortage = Array(needs.suffix(atNodeos ? 2 : 1)).shortage else { return }
        let guess =
            attempt.sizes == nil && bytes >= state
            ? " That is the size of the state; a snapshot is smaller, and --force tries it." : ""
        throw .cannotWrite(
            "\(shortage).\(guess) Free some space, or choose another volume with snapshots-dir in config.ini or with "
                + "nodeos.kept_snapshots_dir")
    }

    // MARK: - While it writes

    /// Returns nodeos's file, which no longer has a name. So its room comes back however this process ends.
    private mutating func awaitFile(of nodeos: MachineNodeos) throws(CommandError) -> OpenFile {
        Invocation.current.stopsOnInterrupt()
        defer { Invocation.current.endsOnInterruptAgain() }
        let (answer, folder) = (NIOLockedValueBox(Result<String, CommandError>?.none), nodeos.layout.snapshots)
        do {
            try startThread { [settings] in
                let result = Result { () throws(CommandError) in try RunningNodeos.createSnapshot(settings) }
                answer.withLockedValue { $0 = result }
            }
        } catch {
            throw .cannotWrite("cannot start a thread: \(error)")
        }
        var tooLarge: String?
        let outcome = Poll(every: Self.interval).run { () -> Poll.Step<Void> in
            guard answer.withLockedValue({ $0 == nil }) else { return .done(()) }
            guard let file = files.first else { return .waiting("nodeos has not begun the snapshot yet") }
            if (try? DiskRoom(of: folder))?.usableBytes(below: limit(nodeos.layout.limit)) == 0 {
                tooLarge = file
                return .done(())
            }
            let size = (try? OpenFile(reading: file))?.size ?? 0
            return .waiting(
                file.lastPathPart.hasPrefix(".incomplete")
                    ? "nodeos writes a snapshot: \(sizeText(size))"
                    : "nodeos waits until the snapshot's block is irreversible")
        }
        if let tooLarge {
            abandon(tooLarge, until: answer)
            throw .cannotWrite(
                "the snapshot was discarded, because the disk of \(folder) came near nodeos's limit; free some space")
        }
        guard outcome.value != nil, let result = answer.withLockedValue(\.self) else {
            // nodeos writes to its end all the same, and then logs that it cannot rename the file. Without a file, the
            // order stays on record, because nodeos may still begin.
            if !files.isEmpty, discardFiles() { attempt.order = nil }
            throw Self.interruption
        }
        defer { if discardFiles() { attempt.order = nil } }
        let path = nodeos.path(try result.get())
        guard let file = try? OpenFile(reading: path) else {
            throw .cannotWrite("cannot read \(path), which nodeos has written; run this as root (sudo)")
        }
        if path.lastPathPart.hasPrefix("snapshot-") { unlink(path) }
        return file
    }

    private static let interruption = CommandError(
        .interrupted,
        "it was interrupted, and no snapshot is kept")

    /// nodeos cannot be told to stop writing. Its file is emptied again and again instead, until nodeos has finished.
    private mutating func abandon(_ file: String, until answer: NIOLockedValueBox<Result<String, CommandError>?>) {
        let descriptor = open(file, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        defer { close(descriptor) }
        if discardFiles() { attempt.order = nil }
        var status = stat()
        // A file that still has a name is not nodeos's alone.
        guard fstat(descriptor, &status) == 0, status.st_nlink == 0 else { return }
        Poll(every: Self.interval).run { () -> Poll.Step<Void> in
            let isWriting = ftruncate(descriptor, 0) == 0 && answer.withLockedValue { $0 == nil }
            return .unless(isWriting ? "the disk is nearly full; discarding what nodeos still writes" : nil)
        }
    }

    /// Those that nodeos has made for the order.
    private var files: [String] {
        guard let order = attempt.order, let folder = nodeos?.layout.snapshots else { return [] }
        return fileNames(in: folder).filter(order.covers).map { "\(folder)/\($0)" }
    }

    /// Returns whether none is left. nodeos may rename its file at any moment, up to two times.
    private func discardFiles() -> Bool {
        for _ in 0..<3 { for file in files { unlink(file) } }
        return files.isEmpty
    }

    // MARK: - Afterwards

    private mutating func keep(
        _ file: OpenFile, of info: NodeosInfo, isRequested: Bool, state: UInt64, _ nodeos: MachineNodeos
    )
        throws(CommandError) -> KeptSnapshot
    {
        attempt.sizes = .init(snapshot: file.size, state: state)
        try account.perform { try store.record(attempt) }
        try requireRoom(for: file.size, ofState: state, atNodeos: false, nodeos)
        return try account.perform {
            try store.add(file, chain: info.chainID, isRequested: isRequested) {
                waiting.show("copying \(progressBar($0, of: file.size))")
            }
        }
    }

    /// The pause is not over until nodeos could take over again.
    private func awaitHead(at url: ServiceURL) {
        var best = Int64.max
        let poll = Poll(every: Self.interval, timeout: Self.stall, progress: waiting.show)
        poll.run { () -> Poll.Step<Void> in
            guard let info = try? RunningNodeos.info(at: url) else { return .waiting("nodeos does not answer") }
            let age = UTCInstant.now.unixMilliseconds - info.headTime.unixMilliseconds
            guard age >= Self.freshHead else { return .done(()) }
            defer { best = min(best, age) }
            let text = "nodeos catches up; its head is \(span(Double(age))) old"
            return age < best ? .advancing(text) : .waiting(text)
        }
    }
}
