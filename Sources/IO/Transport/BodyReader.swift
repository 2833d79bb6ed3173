// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft
import Vocabulary

/// What is wrong with the bytes that a connection received.
package enum FrameError: Error, Hashable, CustomStringConvertible {
    case tooLong(bytes: Int, limit: Int)
    case unknownType(UInt8)
    case unexpected(FrameType)
    case truncated
    case trailing(bytes: Int)
    /// The protocol does not permit this value.
    case invalid(field: String)
    case notAPeer
    case otherSideSpeaksTLS

    package var description: String {
        switch self {
        case .tooLong(let bytes, let limit): "a frame of \(bytes) bytes, where \(limit) are permitted"
        case .unknownType(let type): "a frame of unknown type \(type)"
        case .unexpected(let type): "a \(type) frame out of turn"
        case .truncated: "a frame whose body ends early"
        case .trailing(let bytes): "a frame with \(bytes) bytes too many"
        case .invalid(let field): "a frame with an invalid \(field)"
        case .notAPeer: "bytes that are not a peer's greeting"
        case .otherSideSpeaksTLS: "a TLS record, but this peer has no TLS configured"
        }
    }
}

extension WireFormat {
    /// Higher log positions and terms are refused, so that no sum of them can overflow.
    public static let maxCounter: UInt64 = 1 << 62
}

/// Reads a frame's body, little endian. It never reads or allocates more than the body has.
struct BodyReader {
    private var bytes: ByteBuffer

    init(_ bytes: ByteBuffer) { self.bytes = bytes }

    var remaining: Int { bytes.readableBytes }

    mutating func integer<T: FixedWidthInteger>(_ type: T.Type = T.self) throws(FrameError) -> T {
        guard let value = bytes.readInteger(endianness: .little, as: type) else { throw .truncated }
        return value
    }

    /// A term or a log position.
    mutating func counter(_ field: String) throws(FrameError) -> UInt64 {
        let value: UInt64 = try integer()
        guard value <= WireFormat.maxCounter else { throw .invalid(field: field) }
        return value
    }

    /// A reading of a clock or a duration, never negative.
    mutating func nanoseconds(_ field: String) throws(FrameError) -> Int64 {
        let value: Int64 = try integer()
        guard (0...Int64(WireFormat.maxCounter)).contains(value) else { throw .invalid(field: field) }
        return value
    }

    mutating func flag(_ field: String) throws(FrameError) -> Bool {
        switch try integer(UInt8.self) {
        case 0: return false
        case 1: return true
        default: throw .invalid(field: field)
        }
    }

    mutating func peer() throws(FrameError) -> PeerID {
        guard let value = Int(exactly: try integer(UInt64.self)) else { throw .invalid(field: "peer id") }
        return PeerID(value)
    }

    mutating func array(count: Int) throws(FrameError) -> [UInt8] {
        guard count <= bytes.readableBytes, let array = bytes.readBytes(length: count) else { throw .truncated }
        return array
    }

    /// Reads a four-byte length, then the bytes.
    mutating func array() throws(FrameError) -> [UInt8] {
        try array(count: Int(try integer(UInt32.self)))
    }

    /// Reads a one-byte length, then UTF-8 without control characters, so that it is safe in a log line.
    mutating func text(_ field: String) throws(FrameError) -> String {
        let count = Int(try integer(UInt8.self))
        guard let text = String(validating: try array(count: count), as: UTF8.self), text.isPrintable else {
            throw .invalid(field: field)
        }
        return text
    }

    /// The unread bytes, without a copy.
    var rest: ByteBuffer { bytes.slice() }

    func end() throws(FrameError) {
        guard bytes.readableBytes == 0 else { throw .trailing(bytes: bytes.readableBytes) }
    }
}

extension ByteBuffer {
    /// The reason that another peer sent, shortened and made safe for the log.
    var reason: String {
        printable(String(decoding: readableBytesView.prefix(LinkLimits.maxRefusalBytes), as: UTF8.self), limit: .max)
    }

    mutating func writeText(_ text: String) {
        precondition(text.utf8.count <= 255, "a text of \(text.utf8.count) bytes in a greeting")
        writeInteger(UInt8(text.utf8.count))
        writeString(text)
    }
}
