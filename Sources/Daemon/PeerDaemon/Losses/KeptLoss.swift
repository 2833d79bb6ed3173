// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Logging
import NIOCore
import Raft
import RegionRules
import ReplicatedState
import Storage
import Transactions
import Vocabulary

/// One record of a loss at this peer: reads its blocks from the log, and keeps it on the disk. Runs on the node's event
/// loop, and parses and writes on `Workers.lossLoop`.
final class KeptLoss {
    /// Verdicts that a crash takes back are only found again, so a running search is seldom written.
    private static let saveInterval = Duration.seconds(10)

    /// Names its files.
    let name: String
    var record: LossRecord
    /// The record has changed since it was written.
    var isChanged = false
    private(set) var isSaved: Bool
    private(set) var isDiscarded = false
    private(set) var isBusy = false
    /// Why it is not read or not saved.
    private(set) var problem: String?

    private let group: any Group
    private let files: LossFiles
    /// The next entry to read, going backwards; nil when the record has all its blocks. The index of blocks would not
    /// do: a peer that catches up may apply the failback, which clears it, in the same step as the loss.
    private var unread: LogIndex?
    /// The region's last block, until it is saved. After a snapshot, the log does not have it.
    private var head: Head?
    private var nextAttempt: Instant?

    /// Each peer of the region derives the same name. The time tells apart groups that have had the same epoch.
    static func name(of superseded: LossDocument.Superseded) -> String {
        "\(superseded.epoch)-\(superseded.at?.unixMilliseconds ?? 0)"
    }

    /// A new loss, whose blocks are in the entries up to `last`.
    init(_ superseded: RegionState.Superseded, through last: LogIndex, _ group: any Group, files: LossFiles) {
        record = LossRecord(
            .init(superseded), lostFrom: superseded.orphanedFrom, isOfSoleProducer: !group.replica.hasOtherProducers)
        name = Self.name(of: record.superseded)
        head = group.replica.state.lastBlock.flatMap { $0.block.id == superseded.head ? $0 : nil }
        (unread, isSaved) = (head?.index ?? last, false)
        self.group = group
        self.files = files
    }

    init(stored name: String, _ group: any Group, files: LossFiles) throws {
        record = try files.record(name)
        isSaved = true
        self.name = name
        self.group = group
        self.files = files
    }

    /// Whether the record has all the blocks that it will get.
    var isRead: Bool { unread == nil }

    /// Reads or saves the record, if that is due.
    /// - Parameters:
    ///   - obstacle: why a new record may not be saved.
    ///   - isUrgent: do not wait for the end of `saveInterval`.
    ///   - done: called after a success.
    func advance(unless obstacle: String?, isUrgent: Bool, done: @escaping () -> Void) {
        let isDue = isUrgent && problem == nil || nextAttempt.map { Clock.now() >= $0 } ?? true
        guard !isBusy, !isDiscarded, isDue, !isSaved || isChanged else { return }
        if isRead, !isSaved, let obstacle { return report("it is not saved: \(obstacle)") }
        let isReading = !isRead
        isBusy = true
        (isReading ? read() : save()).assumeIsolated().whenComplete { [self] result in
            isBusy = false
            guard !isDiscarded else { return }
            if case .failure(let error) = result {
                nextAttempt = Clock.now() + Self.saveInterval
                return report("\(isReading ? "the log cannot be read" : "it is not saved"): \(error)")
            }
            (problem, nextAttempt) = (nil, isReading ? nil : Clock.now() + Self.saveInterval)
            done()
        }
    }

    private func report(_ text: String) {
        guard problem != text else { return }
        problem = text
        group.logger.error("the record of the loss at epoch \(record.superseded.epoch): \(text)")
    }

    // MARK: - Reading the log

    private func read() -> EventLoopFuture<Void> {
        let last = head.flatMap { $0.index == unread ? [($0.index, $0.bytes)] : nil } ?? []
        return add(last).assumeIsolated().flatMap { [self] _ in
            group.readLog(LogCursor(LogCursor.range(1, unread ?? 0), .newestFirst), .whole) { [self] page in
                add(page.compactMap { outline in outline.entry.block.map { (outline.entry.index, $0) } })
            }
        }.map { [self] in
            if unread.take() != nil, !isDiscarded, group.replica.raft.baseIndex == 0 { record.reachedFirstEntry() }
        }.nonisolated()
    }

    /// - Parameter blocks: oldest first.
    /// - Returns: whether the record needs older ones.
    private func add(_ blocks: [(entry: LogIndex, bytes: [UInt8])]) -> EventLoopFuture<Bool> {
        Workers.forLosses(on: group.eventLoop) {
            blocks.compactMap { LossRecord.Block(packed: $0.bytes, entry: $0.entry) }
        }.assumeIsolated().map { [self] parsed in
            for block in parsed.reversed() where unread != nil { unread = record.add(block) ? block.entry - 1 : nil }
            return unread != nil && !isDiscarded
        }.nonisolated()
    }

    /// The block of an entry, if it has one and the log still has it.
    private func logged(at index: LogIndex) -> EventLoopFuture<[UInt8]?> {
        if let head, head.index == index { return group.eventLoop.makeSucceededFuture(head.bytes) }
        guard index > group.replica.raft.baseIndex else { return group.eventLoop.makeSucceededFuture(nil) }
        return group.readEntry(index).map { $0?.index == index ? $0?.block : nil }
    }

    // MARK: - The disk

    private func save() -> EventLoopFuture<Void> {
        (isSaved ? group.eventLoop.makeSucceededVoidFuture() : copyBlocks()).assumeIsolated().flatMap { [self] in
            isChanged = false
            return write { [record, name] in try $0.save(record, as: name) }
        }.flatMapError { [self] error in
            isChanged = true
            // Half a copy must not keep the log from a disk that has become full.
            if !isSaved { _ = write { [name] in try $0.discard(name, remembering: false) } }
            return group.eventLoop.makeFailedFuture(error)
        }.map { [self] in (isSaved, head) = (true, nil) }.nonisolated()
    }

    /// A block that has left the log meanwhile leaves a hole in the file. The record still has its ids.
    private func copyBlocks() -> EventLoopFuture<Void> {
        let size = record.blocks.reduce(0) { $0 + $1.size }
        var (place, offset) = (0, 0)
        return write { try $0.prepare(forBytes: size) }.assumeIsolated().flatMap { [self] in
            group.eventLoop.repeating { [self] in
                guard place < record.blocks.count, !isDiscarded else { return nil }
                let (block, start) = (record.blocks[place], offset)
                (place, offset) = (place + 1, offset + block.size)
                return logged(at: block.entry).assumeIsolated().flatMap { [self] bytes in
                    write { [name] in if let bytes { try $0.write(block: bytes, of: name, at: start) } }
                }.nonisolated()
            }
        }.nonisolated()
    }

    /// Writes happen in the order of these calls, so none brings a discarded record back.
    private func write(_ work: @escaping @Sendable (LossFiles) throws -> Void) -> EventLoopFuture<Void> {
        guard !isDiscarded else { return group.eventLoop.makeSucceededVoidFuture() }
        return Workers.forLosses(on: group.eventLoop) { [files] in try work(files) }
    }

    /// - Parameter remembering: the region's state still has this loss, so the record would be made again.
    func discard(remembering: Bool) -> EventLoopFuture<Void> {
        isDiscarded = true
        return Workers.forLosses(on: group.eventLoop) { [files, name] in
            try files.discard(name, remembering: remembering)
        }
    }

    /// Reads blocks of `record.blocks`, newest first. One is nil if it left the log before it was saved, or is damaged.
    func packedBlocks(at places: Range<Int>) -> EventLoopFuture<[SignedBlock?]> {
        var offset = record.blocks[..<places.lowerBound].reduce(0) { $0 + $1.size }
        let reads = record.blocks[places].map { block in
            let range = offset..<offset + block.size
            offset = range.upperBound
            let bytes: EventLoopFuture<[UInt8]?> =
                isSaved
                ? Workers.forLosses(on: group.eventLoop) { [files, name] in try? files.block(of: name, at: range) }
                : logged(at: block.entry)
            return bytes.flatMap { [loop = group.eventLoop, id = block.id] bytes in
                Workers.forLosses(on: loop) { () -> SignedBlock? in
                    bytes.flatMap { try? SignedBlock(checking: $0) }.flatMap { $0.id == id ? $0 : nil }
                }
            }
        }
        return EventLoopFuture.whenAllSucceed(reads, on: group.eventLoop)
    }
}

extension EventLoop {
    /// Runs one step after the other, until one fails or `step` returns nil. Call it on this loop.
    func repeating(_ step: @escaping () -> EventLoopFuture<Void>?) -> EventLoopFuture<Void> {
        let promise = makePromise(of: Void.self)
        func run() {
            guard let running = step() else { return promise.succeed() }
            running.assumeIsolated().whenComplete { result in
                // A step that is complete at once must not grow the stack.
                if case .failure(let error) = result { promise.fail(error) } else { self.assumeIsolated().execute(run) }
            }
        }
        run()
        return promise.futureResult
    }
}
