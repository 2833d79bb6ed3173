// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import NIOCore

/// Packs and unpacks forwarded calls or answers. The heads of a client's reads are all the same, and their JSON would cost the loop of
/// the lease more than all else, so the latest are remembered. Confined to one event loop.
final class RecentHeads<Head: Document> {
    private static var most: Int { 64 }
    private static var longest: Int { 512 }

    private var packed: [Head: [UInt8]] = [:]
    /// An array would be hashed byte by byte.
    private var unpacked: [ByteBuffer: Head] = [:]
    private let clean: (inout Head) -> Void

    /// - Parameter clean: applied to each head that is unpacked.
    init(clean: @escaping (inout Head) -> Void = { _ in }) { self.clean = clean }

    func pack(_ head: Head, with body: [UInt8]) -> [UInt8] {
        if let bytes: [UInt8] = packed[head] { return bytes + body }
        let bytes: [UInt8] = head.packed(with: [])
        if packed.count == Self.most { packed = [:] }
        if bytes.count <= Self.longest { packed[head] = bytes }
        return bytes + body
    }

    func unpack(_ bytes: ArraySlice<UInt8>) throws(MalformedDocument) -> (Head, body: ArraySlice<UInt8>) {
        let start: ByteBuffer = ByteBuffer(bytes: bytes.prefix(Head.packedLength(atStartOf: bytes)))
        let body: ArraySlice<UInt8> = bytes.dropFirst(start.readableBytes)
        if let known: Head = unpacked[start] { return (known, body) }
        var head: Head = try Head.unpack(bytes).0
        clean(&head)
        if unpacked.count == Self.most { unpacked = [:] }
        if start.readableBytes <= Self.longest { unpacked[start] = head }
        return (head, body)
    }
}
