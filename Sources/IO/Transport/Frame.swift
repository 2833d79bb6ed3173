// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

// A frame: u32 length of the body, u8 type, body. All integers are little endian.

/// The numbers never change their meaning. The format of a refusal never changes, so every version can read it.
package enum FrameType: UInt8, CaseIterable {
    case greeting = 1
    /// One sentence in UTF-8: why the sender closes this connection.
    case refusal = 2
    case ping = 3
    case pong = 4
    case report = 5
    case call = 6
    case callAnswer = 7

    case preVoteRequest = 16
    case preVoteResponse = 17
    case voteRequest = 18
    case voteResponse = 19
    case append = 20
    case appendResponse = 21
    case installSnapshot = 22
    case timeoutNow = 23
    case transferRequest = 24

    static let headerBytes = 5
}

/// The body of a ping or a pong.
struct Ping: Equatable {
    /// A reading of the sender's clock, which the pong repeats.
    var stamp: UInt64
    /// The sender's time of day, in milliseconds since 1970.
    var wallClock: Int64
}

extension Ping {
    init(body: ByteBuffer) throws(FrameError) {
        var reader = BodyReader(body)
        stamp = try reader.integer()
        wallClock = try reader.integer()
        try reader.end()
    }
}

extension ByteBuffer {
    /// A whole frame. `write` adds its body.
    static func frame(_ type: FrameType, _ write: (inout ByteBuffer) -> Void) -> ByteBuffer {
        var frame = ByteBufferAllocator().buffer(capacity: 512)
        frame.writeMultipleIntegers(UInt32(0), type.rawValue, endianness: .little)
        write(&frame)
        frame.setInteger(UInt32(frame.bodyBytes), at: 0, endianness: .little)
        return frame
    }

    var bodyBytes: Int { readableBytes - FrameType.headerBytes }

    static func frame(_ type: FrameType, _ ping: Ping) -> ByteBuffer {
        frame(type) { $0.writeMultipleIntegers(ping.stamp, ping.wallClock, endianness: .little) }
    }

    static func frame(report: [UInt8]) -> ByteBuffer { frame(.report) { $0.writeBytes(report) } }

    static func frame(refusal: String) -> ByteBuffer {
        frame(.refusal) { $0.writeBytes(refusal.utf8.prefix(LinkLimits.maxRefusalBytes)) }
    }
}

/// Divides a stream of bytes into frames.
struct FrameReader {
    struct Frame: Equatable {
        var type: FrameType
        var body: ByteBuffer
    }

    /// Unread input up to this size is copied, so that the memory of a large frame can be released.
    private static let smallBytes = 64 << 10

    var maxBodyBytes: Int
    /// Bytes that wait for the rest of their frame.
    private(set) var pending = ByteBuffer()

    mutating func append(_ bytes: ByteBuffer) {
        if pending.readableBytes == 0 {
            pending = bytes
        } else {
            pending.writeImmutableBuffer(bytes)
        }
    }

    /// The next whole frame; nil until more bytes arrive. The header alone decides whether a frame is accepted.
    mutating func next() throws(FrameError) -> Frame? {
        guard
            let (length, code) = pending.peekMultipleIntegers(endianness: .little, as: (UInt32, UInt8).self)
        else { return nil }
        guard let type = FrameType(rawValue: code) else { throw .unknownType(code) }
        guard Int(length) <= maxBodyBytes else { throw .tooLong(bytes: Int(length), limit: maxBodyBytes) }
        let missing = FrameType.headerBytes + Int(length) - pending.readableBytes
        guard missing <= 0 else {
            // Growing step by step would copy a large block several times before it is committed.
            pending.reserveCapacity(minimumWritableBytes: missing)
            return nil
        }
        pending.moveReaderIndex(forwardBy: FrameType.headerBytes)
        guard let body = pending.readSlice(length: Int(length)) else { throw .truncated }
        return Frame(type: type, body: body)
    }

    /// Releases the memory of frames that were read. No slice of them may be in use.
    mutating func trim() {
        if pending.readableBytes == 0 {
            pending = ByteBuffer()
        } else if pending.readerIndex > 0 {
            if pending.readableBytes <= Self.smallBytes, pending.capacity > 4 * Self.smallBytes {
                pending = ByteBuffer(bytes: pending.readableBytesView)
            } else {
                pending.discardReadBytes()
            }
        }
    }

    /// The first bytes that did not form a frame. They may show what the other side is.
    var firstBytes: [UInt8] { Array(pending.readableBytesView.prefix(8)) }
}
