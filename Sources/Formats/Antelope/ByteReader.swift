// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Reads packed values, as nodeos writes them (`fc/io/raw.hpp`): integers are little-endian, counts and lengths are
/// varuint32. Never reads outside the bytes, and never traps.
struct ByteReader {
    private let bytes: [UInt8]
    /// Bytes read so far.
    private(set) var offset = 0

    /// Shares the storage of an array, and copies any other collection.
    init(_ bytes: some Collection<UInt8>) { self.bytes = Array(bytes) }

    var remaining: Int { bytes.count - offset }

    /// The bytes since `start`, an earlier `offset` of this reader.
    func bytesRead(since start: Int) -> ArraySlice<UInt8> { bytes[start..<offset] }

    @discardableResult
    mutating func take(_ count: Int, _ what: StaticString) throws(MalformedBlock) -> ArraySlice<UInt8> {
        guard count >= 0, count <= remaining else {
            throw malformed(what, .truncated(needed: count, available: remaining))
        }
        defer { offset += count }
        return bytes[offset..<offset + count]
    }

    mutating func integer<Integer: FixedWidthInteger & BitwiseCopyable>(
        _: Integer.Type, _ what: StaticString
    ) throws(MalformedBlock) -> Integer {
        let bytes = try take(MemoryLayout<Integer>.size, what)
        return Integer(littleEndian: bytes.withUnsafeBytes { $0.loadUnaligned(as: Integer.self) })
    }

    mutating func checksum(_ what: StaticString) throws(MalformedBlock) -> Checksum256 {
        try take(32, what).withUnsafeBytes { Checksum256(loading: $0) }
    }

    /// Reads one byte, which is an index into `cases`.
    mutating func oneOf<Value>(_ cases: [Value], _ what: StaticString) throws(MalformedBlock) -> Value {
        let index = try integer(UInt8.self, what)
        guard Int(index) < cases.count else {
            throw malformed(what, .outOfRange(UInt32(index), limit: UInt32(cases.count - 1)), at: offset - 1)
        }
        return cases[Int(index)]
    }

    mutating func flag(_ what: StaticString) throws(MalformedBlock) -> Bool { try oneOf([false, true], what) }

    /// One to five bytes in the shortest form; see `append(varuint32:)`.
    mutating func varuint32(_ what: StaticString) throws(MalformedBlock) -> UInt32 {
        let start = offset
        var value: UInt32 = 0
        for shift: UInt32 in stride(from: 0, to: 35, by: 7) {
            let byte = try integer(UInt8.self, what)
            let bits = UInt32(byte & 0x7f)
            guard shift < 28 || byte < 16 else { throw malformed(what, .moreThan32Bits, at: start) }
            value |= bits << shift
            if byte < 0x80 {
                guard byte != 0 || shift == 0 else { throw malformed(what, .notShortest, at: start) }
                return value
            }
        }
        throw malformed(what, .moreThan32Bits, at: start)
    }

    mutating func varuint32(_ what: StaticString, atMost limit: UInt32) throws(MalformedBlock) -> Int {
        let start = offset
        let value = try varuint32(what)
        guard value <= limit else { throw malformed(what, .outOfRange(value, limit: limit), at: start) }
        return Int(value)
    }

    /// Reads a count and that many elements, each of which has at least `elementSize` bytes. The count is untrusted: it
    /// is refused if the remaining bytes cannot hold it, and no memory is reserved for it.
    mutating func list<Element>(
        _ what: StaticString, elementSize: Int, _ element: (inout ByteReader) throws(MalformedBlock) -> Element
    ) throws(MalformedBlock) -> [Element] {
        let start = offset
        let count = try varuint32(what)
        let limit = min(ChainLimits.listCount, UInt32(clamping: remaining / elementSize))
        guard count <= limit else { throw malformed(what, .outOfRange(count, limit: limit), at: start) }
        var elements: [Element] = []
        for _ in 0..<count { elements.append(try element(&self)) }
        return elements
    }

    /// Reads a length and that many bytes.
    @discardableResult
    mutating func byteString(_ what: StaticString) throws(MalformedBlock) -> ArraySlice<UInt8> {
        try take(varuint32(what, atMost: ChainLimits.byteStringSize), what)
    }

    /// Throws unless everything has been read.
    func end(_ what: StaticString) throws(MalformedBlock) {
        guard remaining == 0 else { throw malformed(what, .trailing(remaining)) }
    }

    func malformed(_ what: StaticString, _ problem: MalformedBlock.Problem, at start: Int? = nil) -> MalformedBlock {
        MalformedBlock(reading: String(describing: what), offset: start ?? offset, problem: problem)
    }
}

/// Why bytes are not a block. Nothing may be concluded from such bytes, not even which block they represent.
public struct MalformedBlock: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Problem: Hashable, Sendable {
        /// The bytes end too early.
        case truncated(needed: Int, available: Int)
        /// This many bytes follow the end of the block.
        case trailing(Int)
        /// A count, length, kind or flag is too large.
        case outOfRange(UInt32, limit: UInt32)
        /// A varuint32 above 2^32 - 1, or with more than five bytes.
        case moreThan32Bits
        /// A varuint32 that is longer than necessary, which nodeos never writes.
        case notShortest
        /// A WebAuthn key without the name of the site (`elliptic_webauthn.cpp`, `public_key::post_init`).
        case emptyText
        /// The previous block has the largest possible number.
        case noNumberLeft
        /// The block is longer than `ChainLimits.blockSize`.
        case tooLong(Int)
    }

    /// What was being read, for example "producer signature".
    public let reading: String
    /// Where it starts, in bytes from the beginning of the block.
    public let offset: Int
    public let problem: Problem

    public init(reading: String, offset: Int, problem: Problem) {
        self.reading = reading
        self.offset = offset
        self.problem = problem
    }

    public var description: String {
        let reason =
            switch problem {
            case .truncated(let needed, let available): "\(needed) bytes are wanted and \(available) are left"
            case .trailing(let count): "\(count) bytes are left over"
            case .outOfRange(let value, let limit): "the value \(value) is above \(limit), the most that it can be here"
            case .moreThan32Bits: "the number has more than 32 bits"
            case .notShortest: "the number is not written in its shortest form"
            case .emptyText: "the text is empty"
            case .noNumberLeft: "the block before it has the largest number there is"
            case .tooLong(let count): "the block has \(count) bytes; \(ChainLimits.blockSize) are the most"
            }
        return "not a block: \(reading) at byte \(offset): \(reason)"
    }
}
