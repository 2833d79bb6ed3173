// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Finds the entry with the block of a given height. Consecutive blocks in consecutive entries take one record.
public struct BlockIndex: Sendable {
    /// The number of recent blocks whose ids the index keeps, too.
    public static let idsKept = 1000

    private struct Run {
        var number: UInt32
        var index: LogIndex
        var count: UInt32
    }

    private var runs: [Run] = []
    /// Ascending; up to twice `idsKept`, so that the array is seldom shortened.
    private var ids: [BlockID] = []
    private var branch = Branch()

    public init() {}

    /// Adds an entry that was applied and accepted.
    /// - Parameter head: the head after it.
    public mutating func applied(_ entry: Entry, leaving head: Head?) {
        if let change = entry.branchChange { follow(change) }
        guard let head, head.index == entry.index else { return }
        append(number: head.block.number, index: entry.index)
        remember(head.block.id)
    }

    /// Adds a block. It replaces all blocks from its height on.
    public mutating func append(number: UInt32, index: LogIndex) {
        remove(from: number)
        branch.applied(number)
        if let last = runs.last, last.number + last.count == number, last.index + LogIndex(last.count) == index {
            runs[runs.count - 1].count += 1
        } else {
            runs.append(Run(number: number, index: index, count: 1))
        }
    }

    /// Adds the id of the highest block, unless the entry lacks a part of its header.
    public mutating func remember(_ entry: Entry) { if let id = entry.blockID { remember(id) } }

    mutating func remember(_ id: BlockID) {
        ids.append(id)
        if ids.count > Self.idsKept * 2 { ids.removeFirst(ids.count - Self.idsKept) }
    }

    private mutating func remove(from number: UInt32) {
        while let last = runs.last, last.number >= number { runs.removeLast() }
        if let last = runs.last, last.number + last.count > number {
            runs[runs.count - 1].count = number - last.number
        }
        while let last = ids.last, last.blockNumber >= number { ids.removeLast() }
    }

    /// Removes blocks that left the chain with this entry. To be called before `append`.
    public mutating func follow(_ change: BranchChange) {
        if let first = branch.follow(change, id: { number in ids.last { $0.blockNumber == number } }) {
            remove(from: first)
        }
    }

    /// Like `follow(_:)`, for an index without ids.
    /// - Parameter entry: reads an entry of the log.
    public mutating func follow<Failure: Error>(
        _ change: BranchChange, entry: (LogIndex) throws(Failure) -> Entry?
    ) throws(Failure) {
        let known = self
        let first = try branch.follow(change) { (number) throws(Failure) in
            try known.index(ofHeight: number).flatMap(entry)?.blockID
        }
        if let first { remove(from: first) }
    }

    /// Removes the entries up to and including `index`.
    public mutating func drop(through index: LogIndex) {
        let whole = runs.prefix { $0.index + LogIndex($0.count) - 1 <= index }.count
        runs.removeFirst(whole)
        guard let first = runs.first, first.index <= index else { return }
        let cut = UInt32(index - first.index + 1)
        runs[0] = Run(number: first.number + cut, index: first.index + LogIndex(cut), count: first.count - cut)
    }

    /// The entries of the highest blocks, in order of height.
    public func highest(_ count: Int) -> [LogIndex] {
        var found: [LogIndex] = []
        for run in runs.reversed() where found.count < count {
            let taken = LogIndex(min(count - found.count, Int(run.count)))
            let end = run.index + LogIndex(run.count)
            found += (end - taken..<end).reversed()
        }
        return found.reversed()
    }

    /// Whether this is one of the recent blocks.
    func contains(_ id: BlockID) -> Bool { ids.contains(id) }

    /// The lowest height from `number` on whose block the log has.
    public func firstHeight(from number: UInt32) -> UInt32? {
        runs.first { $0.number >= number || number - $0.number < $0.count }.map { max($0.number, number) }
    }

    /// The highest block in the entries up to and including `index`.
    func lastHeight(through index: LogIndex) -> UInt32? {
        runs.last { $0.index <= index }.map { $0.number + UInt32(min(index - $0.index, LogIndex($0.count - 1))) }
    }

    /// nil if the log does not have the block, or no longer.
    public func index(ofHeight number: UInt32) -> LogIndex? {
        var (low, high) = (0, runs.count)
        while low < high {
            let middle = (low + high) / 2
            if runs[middle].number <= number { low = middle + 1 } else { high = middle }
        }
        guard low > 0 else { return nil }
        let run = runs[low - 1]
        return number - run.number < run.count ? run.index + LogIndex(number - run.number) : nil
    }
}
