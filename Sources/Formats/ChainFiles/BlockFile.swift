// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Glibc

/// One file of nodeos's block log or state history, with its index.
///
/// Both have one entry for each block, followed by the entry's own position. The index lists the positions. After a loss
/// of power the last entry may be torn, and the index may end before or after the log.
public struct BlockFile: Sendable {
    public enum Kind: Sendable { case blockLog, stateHistory }

    /// How many entries are read to find the end, or to reach the index. The kernel holds back far fewer.
    private static let longestWalk: UInt32 = 100_000
    /// A header can bring a schedule of producers and a finalizer policy.
    private static let headerSizes = [512, 2 << 20]
    /// A magic number, the block's id and the size of the content.
    private static let historyHeadBytes: UInt64 = 8 + 32 + 8

    /// The first block that nodeos can read.
    public private(set) var first: UInt32
    public private(set) var last = BlockID.zero
    /// nodeos discards its older blocks by itself.
    public let isPruned: Bool
    private let kind: Kind
    /// The index keeps the positions of pruned blocks.
    private let firstIndexed: UInt32
    private let log: OpenFile
    private let index: OpenFile?
    /// Where the last whole entry ends.
    private var end: UInt64 = 0
    /// The positions of the last entries, which the index lacks.
    private var unindexed: [UInt64] = []

    /// Nil if the file has no block.
    /// - Parameter path: ends with `.log`.
    public init?(_ path: String, kind: Kind) throws(ChainFileError) {
        (self.kind, log, index) = (kind, try OpenFile(reading: path), try? OpenFile(reading: Self.indexPath(of: path)))
        // The preamble of a block log ends with this value.
        guard log.size >= 8, log.number(at: log.size - 8, as: UInt64.self) != .max else { return nil }
        let damaged = ChainFileError("\(path) is damaged, or does not match its index")
        switch kind {
        case .blockLog:
            guard let version = log.number(at: 0, as: UInt32.self), let number = log.number(at: 4, as: UInt32.self)
            else { throw damaged }
            (first, isPruned) = (version & 0x7fff_ffff == 1 ? 1 : number, version >> 31 == 1)
        case .stateHistory:
            guard let magic = log.number(at: 0, as: UInt64.self), let id = Checksum256(log.bytes(at: 8, count: 32))
            else { throw damaged }
            (first, isPruned) = (BlockID(id).blockNumber, magic >> 16 & 1 == 1)
        }
        firstIndexed = first
        // A pruned log ends with its number of entries.
        let (size, indexed) = (log.size - (isPruned ? 4 : 0), (index?.size ?? 0) / 8)
        let starts = (0..<min(indexed, UInt64(Self.longestWalk))).lazy.compactMap { [index] in
            index?.number(at: (indexed - 1 - $0) * 8, as: UInt64.self)
        }
        guard let tail = entry(endingAt: size) ?? starts.compactMap(entry(endingAt:)).first else { throw damaged }
        (last, end) = (tail.id, tail.end)
        if isPruned, end == size, let count = log.number(at: size, as: UInt32.self) {
            guard count > 0, count - 1 <= last.blockNumber - first else { throw damaged }
            first = last.blockNumber - (count - 1)
        }
        var entry = tail
        while indexedPosition(of: entry.id.blockNumber) != entry.start {
            unindexed.append(entry.start)
            if entry.id.blockNumber == first { break }
            guard unindexed.count < Self.longestWalk, let before = self.entry(endingAt: entry.start),
                before.id.blockNumber == entry.id.blockNumber - 1
            else { throw damaged }
            entry = before
        }
        unindexed.reverse()
    }

    public var path: String { log.path }

    /// Nil if the file does not have a block of that height.
    public func id(at number: UInt32) -> BlockID? {
        guard number >= first, number <= last.blockNumber else { return nil }
        let fromEnd = Int(last.blockNumber - number)
        let start = fromEnd < unindexed.count ? unindexed[unindexed.count - 1 - fromEnd] : indexedPosition(of: number)
        return start.flatMap(id(ofEntryAt:)).flatMap { $0.blockNumber == number ? $0 : nil }
    }

    // MARK: - The end after a loss of power

    /// nodeos does not start with a block log whose end is torn or differs from that of its index.
    public var needsRepair: Bool { isTorn || !unindexed.isEmpty || index?.size != 8 * count }

    private var count: UInt64 { UInt64(last.blockNumber - firstIndexed) + 1 }
    private var isTorn: Bool { end + (isPruned ? 4 : 0) != log.size }

    /// A pruned log would also need its number of entries, which only nodeos knows.
    public var canBeRepaired: Bool { !(isTorn && isPruned) }

    /// Moves the bytes after the last whole entry to a new file, and makes the index match. It can be repeated after an
    /// interruption.
    public func repair(savingTailTo tailPath: String) throws(ChainFileError) {
        if isTorn {
            let tail = try OpenFile(creating: tailPath)
            for offset in stride(from: end, to: log.size, by: 1 << 20) {
                let bytes = log.bytes(at: offset, count: 1 << 20)
                guard !bytes.isEmpty else { throw .cannot("read", path) }
                try tail.write(bytes, at: offset - end)
            }
            try tail.sync()
            let file = try OpenFile(path, flags: O_WRONLY)
            try file.truncate(to: end)
            try file.sync()
        }
        let file = try OpenFile(Self.indexPath(of: path), flags: O_WRONLY | O_CREAT)
        var positions: [UInt8] = []
        for position in unindexed { positions.append(littleEndian: position) }
        try file.write(positions, at: 8 * count - UInt64(positions.count))
        try file.truncate(to: 8 * count)
        try file.sync()
    }

    // MARK: - Entries

    private static func indexPath(of path: String) -> String { path.dropLast("log".count) + "index" }

    private func indexedPosition(of number: UInt32) -> UInt64? {
        index?.number(at: 8 * UInt64(number - firstIndexed), as: UInt64.self)
    }

    private func entry(endingAt end: UInt64) -> (id: BlockID, start: UInt64, end: UInt64)? {
        guard end >= 8, end <= log.size, let start = log.number(at: end - 8, as: UInt64.self), start < end - 8,
            let id = id(ofEntryAt: start), id.blockNumber >= first
        else { return nil }
        // The zeros that a file system leaves after a loss of power read as the position 0.
        switch kind {
        case .blockLog: guard start > 0 else { return nil }
        case .stateHistory:
            let size = log.number(at: start + Self.historyHeadBytes - 8, as: UInt64.self)
            guard size.map({ start &+ Self.historyHeadBytes &+ $0 }) == end - 8 else { return nil }
        }
        return (id, start, end)
    }

    private func id(ofEntryAt start: UInt64) -> BlockID? {
        guard start < log.size else { return nil }
        switch kind {
        case .stateHistory: return Checksum256(log.bytes(at: start + 8, count: 32)).map { BlockID($0) }
        case .blockLog:
            return Self.headerSizes.lazy.compactMap { [log] in
                try? BlockHeader(parsingPrefixOf: log.bytes(at: start, count: $0)).id
            }.first
        }
    }
}
