// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// Packs and unpacks forwarded calls or answers. The heads of a client's reads are all the same, and their JSON would cost the loop of
/// the lease more than all else, so the latest are remembered. Confined to one event loop.
final class RecentHeads<Head: Document> {
    private static var most: Int { 64 }
    private static var longest: Int { 512 }

    private var packed: [Head: [UInt8]] = [:]
    private var unpacked: [[UInt8]: Head] = [:]

    func pack(_ head: Head, with body: [UInt8]) -> [UInt8] {
        if let bytes: [UInt8] = packed[head] { return bytes + body }
        let bytes: [UInt8] = head.packed(with: [])
        if packed.count == Self.most { packed = [:] }
        if bytes.count <= Self.longest { packed[head] = bytes }
        return bytes + body
    }

    func unpack(_ bytes: ArraySlice<UInt8>) throws(MalformedDocument) -> (Head, body: ArraySlice<UInt8>) {
        let start: [UInt8] = Array(bytes.prefix(Head.packedLength(atStartOf: bytes)))
        let head: Head = if let known: Head = unpacked[start] { known } else { try Head.unpack(bytes).0 }
        if unpacked.count == Self.most { unpacked = [:] }
        if start.count <= Self.longest { unpacked[start] = head }
        return (head, bytes.dropFirst(start.count))
    }
}
