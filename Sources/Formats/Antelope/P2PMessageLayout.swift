// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Finds the end of a p2p message as nodeos does (`net_plugin/protocol.hpp`, `fc/io/raw.hpp`).
///
/// nodeos uses a frame's length only to wait for its bytes. It reads what a message leaves of its frame as the next
/// frame, and takes what a message lacks from the next one. So a block or a vote could hide in any frame, unless the
/// message fills it exactly.
///
/// nodeos also accepts numbers that are longer than necessary, and Spring keeps and serves a block in the form in which
/// it came. An honest node can therefore send such a block. It is rewritten, because prodha knows one form of each block.
public struct P2PMessageLayout {
    private struct Mismatch: Error {}

    /// Far more than the kinds that exist. nodeos refuses a repeated kind, and a long list would occupy the gate.
    private static let mostExtensions: UInt32 = 64
    /// nodeos allows 125 producers in a header's `new_producers` (`config.hpp`, `max_producers`), and cannot be built for
    /// more than these, because it counts confirmations in 8 bits (`block_header_state_legacy.cpp`).
    private static let mostProducers: UInt32 = 382

    private let bytes: UnsafeRawBufferPointer
    private var offset = 0
    /// The shortest form of the bytes before `rewrittenUpTo`. Empty until a number is too long.
    private var rewritten: [UInt8] = []
    private var rewrittenUpTo = 0

    /// Allocates nothing for a message in its shortest form. An unknown kind is not examined, and so must not be passed
    /// on.
    /// - Parameter content: the frame after its length and kind.
    /// - Returns: the content with all numbers in their shortest form; nil if it has that form already.
    public static func shortened(_ content: UnsafeRawBufferPointer, of type: P2PMessageType) throws(P2PStreamError)
        -> [UInt8]?
    {
        var layout = Self(bytes: content)
        guard (try? layout.message(type)) != nil, layout.offset == content.count else { throw .misframed(type) }
        return layout.rewrittenUpTo == 0 ? nil : layout.rewritten + content[layout.rewrittenUpTo...]
    }

    /// The chain that a handshake names, and the heights of its sender's head and last irreversible block; nil if it is
    /// malformed.
    public static func head(inHandshake content: UnsafeRawBufferPointer) -> (
        chainID: Checksum256, height: UInt32, irreversible: UInt32
    )? {
        var layout = Self(bytes: content)
        guard let offset = try? layout.handshake(), let chainID = Checksum256(Array(content[2..<2 + 32])) else {
            return nil
        }
        func height(at offset: Int) -> UInt32 {
            UInt32(littleEndian: content.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
        }
        return (chainID, height(at: offset), height(at: offset - (4 + 32)))
    }

    /// Where a handshake names its sender's operating system, including the length before the text; nil if it is malformed.
    public static func os(inHandshake content: UnsafeRawBufferPointer) -> Range<Int>? {
        var layout = Self(bytes: content)
        guard let head = try? layout.handshake() else { return nil }
        let start = head + 4 + 32
        layout = Self(bytes: content)
        layout.offset = start
        return (try? layout.byteStrings(1)).map { start..<layout.offset }
    }

    private init(bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

    // MARK: - Messages

    private mutating func message(_ type: P2PMessageType) throws(Mismatch) {
        switch type {
        case .handshake: _ = try handshake()
        case .chainSize: try skip(2 * (4 + 32))
        case .goAway: try skip(4 + 32)
        case .time: try skip(4 * 8)
        case .notice, .request:
            for _ in 0..<2 {
                try skip(4 + 4)  // mode, pending
                try skip(32 * count())
            }
        case .syncRequest: try skip(4 + 4)
        case .signedBlock: try block()
        case .packedTransaction: try transaction()
        case .vote:
            try skip(32 + 1)  // block, strength
            try byteStrings(2)  // key, signature
        case .blockNack, .transactionNotice: try skip(32)
        case .blockNotice: try skip(32 + 32)
        case .producerGossip:
            for _ in 0..<(try count()) {
                _ = try number()  // version
                try skip(8)  // producer
                try byteStrings(1)
                try signature()
            }
        case .unknown: offset = bytes.count
        }
    }

    /// - Returns: the offset of the head's height.
    private mutating func handshake() throws(Mismatch) -> Int {
        try skip(2 + 32 + 32)  // version, chain, node
        try publicKey()
        try skip(8 + 32)  // time, token
        try signature()
        try byteStrings(1)  // address
        try skip(4 + 32)  // last irreversible block
        let head = offset
        try skip(4 + 32)
        try byteStrings(2)  // system, agent
        try skip(2)  // generation
        return head
    }

    private mutating func block() throws(Mismatch) {
        try skip(4 + 8 + 2 + 3 * 32 + 4)  // from the timestamp to the schedule's version
        if try byte() != 0 {
            try skip(4)  // version of the new producers
            for _ in 0..<(try count(atMost: Self.mostProducers)) {
                try skip(8)
                try publicKey()
            }
        }
        try extensions()
        try signature()
        for _ in 0..<(try count()) {
            try skip(1 + 4)  // status, CPU
            _ = try number()  // bandwidth
            if try count(atMost: 1) == 0 { try skip(32) } else { try transaction() }
        }
        try extensions()
    }

    private mutating func transaction() throws(Mismatch) {
        for _ in 0..<(try count()) { try signature() }
        try skip(1)  // compression
        try byteStrings(2)  // context-free data, transaction
    }

    // MARK: - Their parts

    private mutating func extensions() throws(Mismatch) {
        for _ in 0..<(try count(atMost: Self.mostExtensions)) {
            try skip(2)
            try byteStrings(1)
        }
    }

    private mutating func signature() throws(Mismatch) {
        let isWebAuthn = try count(atMost: 2) == 2
        try skip(65)
        if isWebAuthn { try byteStrings(2) }
    }

    private mutating func publicKey() throws(Mismatch) {
        let isWebAuthn = try count(atMost: 2) == 2
        try skip(isWebAuthn ? 33 + 1 : 33)
        if isWebAuthn { try byteStrings(1) }
    }

    private mutating func byteStrings(_ strings: Int) throws(Mismatch) {
        for _ in 0..<strings { try skip(count(atMost: ChainLimits.byteStringSize)) }
    }

    private mutating func count(atMost limit: UInt32 = ChainLimits.listCount) throws(Mismatch) -> Int {
        let value = try number()
        guard value <= limit else { throw Mismatch() }
        return Int(value)
    }

    /// A varuint32. nodeos stops after the fifth byte, and drops the bits that do not fit.
    private mutating func number() throws(Mismatch) -> UInt32 {
        let start = offset
        var last = try byte()
        guard last >= 0x80 else { return UInt32(last) }
        var value = UInt32(last & 0x7f)
        repeat {
            last = try byte()
            value |= UInt32(last & 0x7f) &<< UInt32(7 * (offset - start - 1))
        } while last >= 0x80 && offset - start < 5
        if last == 0 || offset - start == 5 && last >= 16 {
            rewritten += bytes[rewrittenUpTo..<start]
            rewritten.append(varuint32: value)
            rewrittenUpTo = offset
        }
        return value
    }

    private mutating func byte() throws(Mismatch) -> UInt8 {
        try skip(1)
        return bytes[offset - 1]
    }

    private mutating func skip(_ count: Int) throws(Mismatch) {
        guard count <= bytes.count - offset else { throw Mismatch() }
        offset += count
    }
}
