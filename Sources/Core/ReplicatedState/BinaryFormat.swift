// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// A value with a binary form, for log entries and snapshots. Released forms never change. Each value has exactly one
/// encoding, and decoding rejects all other bytes.
public protocol BinaryCodable {
    func encode(to out: inout BinaryEncoder)
    init(from input: inout BinaryDecoder) throws
}

extension BinaryCodable {
    public func encoded() -> [UInt8] {
        var out = BinaryEncoder()
        encode(to: &out)
        return out.data
    }

    /// Returns nil if the bytes are malformed, or if any are left over.
    public init?(encoded: [UInt8]) {
        var input = BinaryDecoder(rest: encoded[...])
        guard let value = try? Self(from: &input), input.rest.isEmpty else { return nil }
        self = value
    }
}

/// Writes numbers as 8 little-endian bytes, and byte strings with their length in front.
public struct BinaryEncoder {
    private(set) var data: [UInt8] = []

    mutating func byte(_ value: UInt8) { data.append(value) }
    mutating func number(_ value: UInt64) { withUnsafeBytes(of: value.littleEndian) { data += $0 } }
    mutating func text(_ text: String) { bytes(Array(text.utf8)) }
    mutating func blockID(_ id: BlockID?) { bytes(id?.checksum.bytes ?? []) }

    mutating func bytes(_ value: [UInt8]) {
        number(UInt64(value.count))
        data += value
    }

    /// Writes one byte, in which the first flag is the lowest bit.
    mutating func flags(_ flags: Bool...) { byte(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) }) }

    /// Writes nothing for nil, so a flag must have recorded whether the value is present.
    mutating func value(_ value: (some BinaryCodable)?) { value?.encode(to: &self) }

    /// Writes a flag, and then the value if it is present.
    mutating func optional(_ value: (some BinaryCodable)?) {
        flags(value != nil)
        self.value(value)
    }

    /// Writes the position of `value` in `list`. An unlisted value becomes a byte that decoding rejects.
    mutating func position<Value: Equatable>(of value: Value, in list: [Value]) {
        byte(list.firstIndex(of: value).map { UInt8($0) } ?? .max)
    }
}

/// Reads what `BinaryEncoder` wrote. Every method throws if the bytes end early or the value is out of range.
public struct BinaryDecoder {
    var rest: ArraySlice<UInt8>

    mutating func byte() throws -> UInt8 { try require(rest.popFirst()) }
    mutating func number() throws -> UInt64 { try take(8).reversed().reduce(0) { $0 << 8 | UInt64($1) } }
    /// Unix milliseconds that a `UTCInstant` can hold.
    mutating func time() throws -> Int64 {
        let time: Int64 = try value()
        try require(UTCInstant.range.contains(time))
        return time
    }

    mutating func height() throws -> UInt32 { try require(UInt32(exactly: number())) }
    mutating func bytes() throws -> [UInt8] { try Array(take(number())) }
    mutating func text() throws -> String { try require(String(validating: bytes(), as: UTF8.self)) }
    mutating func flag() throws -> Bool { try flags(count: 1)[0] }
    mutating func value<Value: BinaryCodable>() throws -> Value { try Value(from: &self) }
    mutating func optional<Value: BinaryCodable>() throws -> Value? { try flag() ? Value(from: &self) : nil }

    mutating func count(atMost limit: Int) throws -> Int {
        let count = try number()
        try require(count <= limit)
        return Int(count)
    }

    mutating func flags(count: Int) throws -> [Bool] {
        let bits = try byte()
        try require(bits >> count == 0)
        return (0..<count).map { (bits >> $0) & 1 == 1 }
    }

    mutating func blockID() throws -> BlockID? {
        let bytes = try bytes()
        return try bytes.isEmpty ? nil : BlockID(require(Checksum256(bytes)))
    }

    mutating func element<Value>(of list: [Value]) throws -> Value {
        let position = try Int(byte())
        try require(position < list.count)
        return list[position]
    }

    private mutating func take(_ count: UInt64) throws -> ArraySlice<UInt8> {
        try require(count <= rest.count)
        defer { rest = rest.dropFirst(Int(count)) }
        return rest.prefix(Int(count))
    }
}

struct MalformedBytes: Error {}

func require(_ condition: Bool) throws {
    guard condition else { throw MalformedBytes() }
}

func require<Value>(_ value: Value?) throws -> Value {
    guard let value else { throw MalformedBytes() }
    return value
}

// MARK: - Values that several kinds of entry contain

extension Int64: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) { out.number(UInt64(bitPattern: self)) }
    public init(from input: inout BinaryDecoder) throws { try self.init(bitPattern: input.number()) }
}

extension Epoch: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) { out.number(number) }
    public init(from input: inout BinaryDecoder) throws { try self.init(input.number()) }
}

extension PeerID: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) { out.number(UInt64(value)) }
    public init(from input: inout BinaryDecoder) throws { try self.init(require(Int(exactly: input.number()))) }
}

extension RegionActivity: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) { out.position(of: self, in: Self.known) }
    public init(from input: inout BinaryDecoder) throws { self = try input.element(of: Self.known) }
}

extension OperatorAct: BinaryCodable {
    private var texts: [String] { [operation, who, from, reason] }

    public func encode(to out: inout BinaryEncoder) {
        for text in texts { out.text(text) }
        out.value(at.unixMilliseconds)
    }

    public init(from input: inout BinaryDecoder) throws {
        let stored = try (0..<4).map { _ in try input.text() }
        try self.init(operation: stored[0], who: stored[1], from: stored[2], reason: stored[3], at: input.time())
        // No peer has written a value that the initializer would truncate.
        try require(texts == stored)
    }
}

extension RegionReport: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.text(name)
        out.value(epoch)
        out.value(activity)
        out.value(activatedEpoch)
        out.flags(isCurrent)
        out.blockID(head)
        out.blockID(inherited)
    }

    public init(from input: inout BinaryDecoder) throws {
        try self.init(
            name: input.text(), epoch: input.value(), activity: input.value(), activatedEpoch: input.value(),
            isCurrent: input.flag(), head: input.blockID(), inherited: input.blockID())
    }
}

extension GivenUpRegion: BinaryCodable {
    private static let sources: [KnowledgeSource?] = [nil] + KnowledgeSource.known

    public func encode(to out: inout BinaryEncoder) {
        out.text(region)
        out.value(epoch)
        out.position(of: known?.source, in: Self.sources)
        guard let known else { return }
        out.blockID(BlockID(hex: known.block.blockID))
        // 0 means that the peer is unknown.
        out.number(known.toldBy.map { UInt64(clamping: $0) + 1 } ?? 0)
        out.number(UInt64(min(max(0, known.ageMS.value), Double(Self.longestAgeMS)).rounded()))
    }

    public init(from input: inout BinaryDecoder) throws {
        try self.init(region: input.text(), epoch: input.value())
        try require(region.utf8.count <= OperatorAct.longestName)
        guard let source = try input.element(of: Self.sources) else { return }
        let block = try BlockReference(require(input.blockID()))
        let peer = try input.number()
        let age = try input.count(atMost: Int(Self.longestAgeMS))
        try require(peer <= UInt64(Int.max) + 1)
        known = Known(block: block, toldBy: peer > 0 ? Int(peer - 1) : nil, source: source, ageMS: .init(Double(age)))
    }
}
