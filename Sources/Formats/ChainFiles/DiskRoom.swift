// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import Vocabulary

/// The file system that holds a path, or would hold it.
public struct DiskRoom: Hashable, Sendable {
    /// What stays free beyond the limit, for nodeos's next blocks and the peer's log: a fiftieth of the disk, up to this.
    private static let margin: UInt64 = 64 << 20

    public var device: UInt64
    public var freeBytes: UInt64
    public var totalBytes: UInt64

    public init(device: UInt64, freeBytes: UInt64, totalBytes: UInt64) {
        (self.device, self.freeBytes, self.totalBytes) = (device, freeBytes, totalBytes)
    }

    /// As in nodeos, links are followed, and the blocks that are reserved for root do not count as free.
    /// - Parameter path: an absolute one.
    public init(of path: String) throws(ChainFileError) {
        var (parts, status, space) = (path.split(separator: "/"), stat(), statvfs())
        var place: String { "/" + parts.joined(separator: "/") }
        while stat(place, &status) != 0, !parts.isEmpty {
            // Its volume may not be mounted yet, and the disk of the link says nothing about that one.
            guard lstat(place, &status) != 0 else { throw .cannot("follow the link", place) }
            parts.removeLast()
        }
        guard statvfs(place, &space) == 0 else { throw .cannot("measure the disk of", path) }
        let unit = UInt64(space.f_frsize)
        self.init(
            device: UInt64(status.st_dev), freeBytes: UInt64(space.f_bavail) &* unit,
            totalBytes: UInt64(space.f_blocks) &* unit)
    }

    public func usableBytes(below limit: DiskLimit) -> UInt64 {
        freeBytes - min(freeBytes, limit.reserve(of: totalBytes) + min(Self.margin, totalBytes / 50))
    }
}

/// A file that is about to be written.
public struct DiskNeed: Hashable, Sendable {
    /// Such as "the snapshot".
    public var purpose: String
    public var bytes: UInt64
    public var folder: String
    public var disk: DiskRoom
    public var limit: DiskLimit

    public init(_ purpose: String, bytes: UInt64, in folder: String, on disk: DiskRoom, limit: DiskLimit) {
        (self.purpose, self.folder, self.disk, self.limit) = (purpose, folder, disk, limit)
        // A size that another machine reports must not overflow the sum.
        self.bytes = min(bytes, .max / 16)
    }
}

extension [DiskNeed] {
    /// Nil if each disk has room for all that will be written to it.
    public var shortage: String? {
        for need in self {
            let shared = filter { $0.disk.device == need.disk.device }
            let (total, usable) = (shared.map(\.bytes).reduce(0, +), need.disk.usableBytes(below: need.limit))
            guard total > usable else { continue }
            return "\(enumeration(shared.map(\.purpose))) may take \(sizeText(total)) of the disk of \(need.folder), "
                + "and only \(sizeText(usable)) of the \(sizeText(need.disk.freeBytes)) that are free can be used"
                + (need.limit == .full ? "" : " before it reaches its limit of \(need.limit.text)")
        }
        return nil
    }
}
