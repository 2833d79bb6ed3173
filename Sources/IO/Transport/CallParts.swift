// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule
import NIOCore

// Calls and answers are sent in parts. A part is sent only when the socket accepts it at once, so a Raft message never
// waits for more than a few parts.

/// A piece of a call or of its answer. Body: u64 number of the call, u8 end, bytes.
struct CallPart: Equatable {
    /// The largest payload of one part.
    static let maxBytes = 32 << 10

    /// Whether more parts follow, or else how the call ended.
    enum End: UInt8 {
        case more = 0
        case whole = 1
        /// Only in answers: the call was not carried out. The bytes give the reason in UTF-8.
        case refused = 2
        /// Only in answers: the call may have been carried out, but its answer cannot be sent. The bytes give the
        /// reason in UTF-8.
        case lost = 3
    }

    var isAnswer: Bool
    /// The call's number, which the caller assigns.
    var call: UInt64
    var end: End
    var bytes: ByteBuffer
}

extension CallPart {
    init(type: FrameType, body: ByteBuffer) throws(FrameError) {
        var reader = BodyReader(body)
        isAnswer = type == .callAnswer
        call = try reader.integer()
        guard let end = End(rawValue: try reader.integer()), isAnswer || end == .more || end == .whole else {
            throw .invalid(field: "end of a call's part")
        }
        self.end = end
        bytes = reader.rest
    }
}

extension ByteBuffer {
    static func frame(_ part: CallPart) -> ByteBuffer {
        frame(part.isAnswer ? .callAnswer : .call) {
            $0.writeMultipleIntegers(part.call, part.end.rawValue, endianness: .little)
            $0.writeImmutableBuffer(part.bytes)
        }
    }
}

/// The calls and answers of one link that wait to be sent, in order.
struct OutgoingCalls {
    /// Bytes that may wait.
    let limit: Int
    private var items: Deque<CallPart> = []
    /// Some of the first item has been sent already.
    private var isFirstBegun = false
    private(set) var queuedBytes = 0

    init(limit: Int) { self.limit = limit }

    var count: Int { items.count }

    /// Returns false if there is no room. An error is always accepted.
    mutating func append(isAnswer: Bool, call: UInt64, end: CallPart.End, bytes: ByteBuffer) -> Bool {
        guard end == .refused || end == .lost || queuedBytes + bytes.readableBytes <= limit else { return false }
        queuedBytes += bytes.readableBytes
        items.append(CallPart(isAnswer: isAnswer, call: call, end: end, bytes: bytes))
        return true
    }

    mutating func next() -> CallPart? {
        guard var part = items.popFirst() else { return nil }
        isFirstBegun = part.bytes.readableBytes > CallPart.maxBytes
        if isFirstBegun, let piece = part.bytes.readSlice(length: CallPart.maxBytes) {
            items.prepend(part)
            part.bytes = piece
            part.end = .more
        }
        queuedBytes -= part.bytes.readableBytes
        return part
    }

    /// Drops a call if no part of it was sent. Returns false if it is too late.
    mutating func withdraw(_ call: UInt64) -> Bool {
        let unsent = items.dropFirst(isFirstBegun ? 1 : 0)
        guard let index = unsent.firstIndex(where: { !$0.isAnswer && $0.call == call }) else { return false }
        queuedBytes -= items.remove(at: index).bytes.readableBytes
        return true
    }

    /// A part of this call still waits to be sent, so the other side cannot have carried it out.
    func holds(_ call: UInt64) -> Bool { items.contains { !$0.isAnswer && $0.call == call } }
}

/// Joins the parts of calls and answers.
struct IncomingCalls {
    private var unfinished: CallPart?

    /// Returns the whole call or answer once its last part has arrived.
    mutating func take(_ part: CallPart) throws(FrameError) -> CallPart? {
        var whole = unfinished.take() ?? CallPart(isAnswer: part.isAnswer, call: part.call, end: .more, bytes: .init())
        guard whole.isAnswer == part.isAnswer, whole.call == part.call else {
            throw .invalid(field: "order of a call's parts")
        }
        let size = whole.bytes.readableBytes + part.bytes.readableBytes
        guard size <= LinkLimits.maxCallBytes else { throw .tooLong(bytes: size, limit: LinkLimits.maxCallBytes) }
        whole.bytes.writeImmutableBuffer(part.bytes)
        whole.end = part.end
        if part.end != .more { return whole }
        guard part.bytes.readableBytes > 0 else { throw .invalid(field: "length of a call's part") }
        unfinished = whole
        return nil
    }
}
