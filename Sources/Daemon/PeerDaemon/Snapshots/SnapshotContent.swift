// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import HTTP
import NIOCore
import NIOHTTP1

/// A request for one part of a kept snapshot.
struct SnapshotContent: Sendable {
    private let block: BlockID
    private let offset: UInt64
    private let mayCompress: Bool

    init(_ request: Request) throws {
        guard let block = request.query["block_id"].flatMap({ BlockID(hex: $0) }) else {
            throw Rejection.malformed("give block_id=, that of a kept snapshot")
        }
        self.block = block
        offset = try request.number("offset") ?? 0
        mayCompress = request.query["compression"] == SnapshotsDocument.compression
    }

    /// Reads and compresses on the thread for snapshots, for which no block and no message of the group waits.
    func answer(from store: SnapshotStore, on loop: any EventLoop) -> Answer<OtherContent> {
        Workers.snapshotLoop.submit {
            guard let file = try? OpenFile(reading: store.path(of: block)) else {
                return .error(.notFound, message: "this peer keeps no snapshot of that block")
            }
            let part = try [UInt8](unsafeUninitializedCapacity: SnapshotsDocument.partBytes) { buffer, count in
                count = try file.read(
                    into: .init(start: buffer.baseAddress, count: SnapshotsDocument.partBytes), at: offset)
            }
            let packed = mayCompress ? SnapshotPart.compress(part) : nil
            let type = packed == nil ? "application/octet-stream" : SnapshotsDocument.compressedType
            return .other(
                Response(status: .ok, headers: ["content-type": type], body: packed ?? part))
        }.hop(to: loop)
    }
}
