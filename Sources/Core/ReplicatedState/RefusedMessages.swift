// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// The latest messages of the queue that the group has refused for good. No leader executes them again:
/// `Core/Queue/QueueRefusals.swift` says why, and why a bounded number is enough.
///
/// The same form holds the additions of one log entry. They are the payload of a `noop`.
public struct RefusedMessages: BinaryCodable, Hashable, Sendable {
    /// Twice the largest `queue_size`.
    public static let largestCapacity = 2 * Int(UInt16.max)
    /// The limit of the binary form: a version, two numbers and the items.
    public static let maxBytes = 17 + largestCapacity * itemBytes

    private static let version: UInt8 = 1
    private static let digestBytes = 32
    private static let itemBytes = digestBytes + 8

    /// How many are kept. It never shrinks, because the broker may still have those of a leader with a larger `queue_size`.
    private var capacity: Int
    /// Each digest with its error code, oldest first. They are kept in binary form, so that sending them costs only a copy.
    private var items: [UInt8] = []
    private var errorCodes: [Checksum256: UInt64] = [:]

    public init(capacity: Int = 0) { self.capacity = min(capacity, Self.largestCapacity) }

    public var count: Int { errorCodes.count }
    public var isEmpty: Bool { items.isEmpty }

    /// The code of nodeos's error, if the message with this digest was refused.
    public subscript(digest: Checksum256) -> UInt64? { errorCodes[digest] }

    public mutating func add(_ digest: Checksum256, errorCode: UInt64) {
        append(digest, errorCode)
        dropExcess()
    }

    public mutating func add(_ later: RefusedMessages) {
        guard !later.isEmpty else { return }
        capacity = max(capacity, later.capacity)
        for (digest, code) in Self.unpack(later.items[...]) { append(digest, code) }
        dropExcess()
    }

    private mutating func append(_ digest: Checksum256, _ code: UInt64) {
        guard errorCodes[digest] == nil else { return }
        errorCodes[digest] = code
        items += digest.bytes
        withUnsafeBytes(of: code.littleEndian) { items += $0 }
    }

    private mutating func dropExcess() {
        guard count > capacity else { return }
        let excess = (count - capacity) * Self.itemBytes
        for (digest, _) in Self.unpack(items[..<excess]) { errorCodes[digest] = nil }
        items.removeFirst(excess)
    }

    private static func unpack(_ items: ArraySlice<UInt8>) -> [(Checksum256, UInt64)] {
        items.withUnsafeBytes { bytes in
            stride(from: 0, through: bytes.count - itemBytes, by: itemBytes).compactMap { start in
                let code = bytes.loadUnaligned(fromByteOffset: start + digestBytes, as: UInt64.self)
                return Checksum256(bytes[start..<start + digestBytes]).map { ($0, UInt64(littleEndian: code)) }
            }
        }
    }

    public func encode(to out: inout BinaryEncoder) {
        out.byte(Self.version)
        out.number(UInt64(capacity))
        out.bytes(items)
    }

    public init(from input: inout BinaryDecoder) throws {
        try require(input.byte() == Self.version)
        capacity = try input.count(atMost: Self.largestCapacity)
        items = try input.bytes()
        try require(items.count <= capacity * Self.itemBytes)
        for (digest, code) in Self.unpack(items[...]) { errorCodes[digest] = code }
        try require(items.count == count * Self.itemBytes)
    }
}
