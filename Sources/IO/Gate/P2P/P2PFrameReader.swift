// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope
import NIOCore

/// Splits one direction of a p2p stream into frames and passes on those that are permitted. Only complete frames are
/// passed on, so other data can be sent between any two of them. Consecutive frames are passed on together, and only a
/// frame that arrives in several pieces is copied. The reader holds at most the beginning of one frame.
struct P2PFrameReader {
    /// Size of the length field before each message.
    static let lengthBytes = 4

    enum Verdict {
        case pass, swallow
        /// Another frame passes in its place.
        case replace(ByteBuffer)
        /// It needs more than the reader's judge can give at once.
        case queue(P2PBacklog.Item)
    }

    typealias Judge = (P2PFrame) throws(P2PLinkError) -> Verdict

    /// The longest message including its type, in bytes.
    let maxFrameBytes: Int
    /// A lower limit that applies until the handshake arrives.
    var maxEarlyFrameBytes: Int?
    /// The beginning of an incomplete frame.
    private var partial = ByteBuffer()
    private let longFrames: P2PLongFrames
    /// Takes the place of `partial` for a long frame.
    private var long: P2PLongFrames.Reception?
    /// The long frame that the last read has continued or completed.
    private(set) var longFrame: P2PLongFrames.Footprint?

    /// - Parameter longFrames: shared by the readers that receive the same frames.
    init(maxFrameBytes: Int, longFrames: P2PLongFrames = P2PLongFrames()) {
        self.maxFrameBytes = maxFrameBytes
        self.longFrames = longFrames
    }

    var bufferedBytes: Int { long?.count ?? partial.readableBytes }

    /// How much of the stream's next part can be read so that at most `most` messages that are `isUpkeep` begin in it.
    func length(of chunk: ByteBuffer, withUpkeep most: Int) -> Int {
        guard let begun = bufferedBytes == 0 ? 0 : long?.size ?? Self.claimedSize(in: partial) else {
            return min(Self.lengthBytes - bufferedBytes, chunk.readableBytes)
        }
        var (end, count) = (begun - bufferedBytes, 0)
        while count < most {
            guard let size = Self.claimedSize(in: chunk, at: end),
                let code = chunk.getInteger(at: chunk.readerIndex + end + Self.lengthBytes, as: UInt8.self)
            else { return chunk.readableBytes }
            if P2PMessageType(code: UInt32(code)).isUpkeep { count += 1 }
            end += size
        }
        return min(end, chunk.readableBytes)
    }

    /// Reads the next part of the stream, and calls `judge` for each complete frame. `pass` and `queue` are called in the
    /// order of the stream. After an error the link must be closed.
    mutating func read(
        _ chunk: ByteBuffer, judge: Judge, pass: (ByteBuffer) -> Void, queue: (P2PBacklog.Item) -> Void = { _ in }
    ) throws(P2PLinkError) {
        var chunk = chunk
        let frame = long?.read(from: &chunk)
        longFrame = long?.footprint
        if long != nil {
            guard let frame else { return }
            long = nil
            _ = try readFrames(frame, judge, pass, queue)
        }
        try readShort(chunk, judge, pass, queue)
        guard bufferedBytes >= P2PLongFrames.keyBytes, let size = try frameSize(partial), size >= P2PLongFrames.shortest
        else { return }
        long = longFrames.begin(size: size, beginning: partial)
        partial = ByteBuffer()
    }

    private mutating func readShort(
        _ chunk: ByteBuffer, _ judge: Judge, _ pass: (ByteBuffer) -> Void, _ queue: (P2PBacklog.Item) -> Void
    ) throws(P2PLinkError) {
        var chunk = chunk
        while bufferedBytes > 0 {
            let missing = try (frameSize(partial) ?? Self.lengthBytes) - bufferedBytes
            guard let piece = chunk.readSlice(length: missing) else {
                partial.writeBuffer(&chunk)
                return
            }
            partial.writeImmutableBuffer(piece)
            partial = try readFrames(partial, judge, pass, queue)
        }
        partial = try readFrames(chunk, judge, pass, queue)
    }

    /// Handles the complete frames in `buffer`, and returns a copy of the rest.
    private mutating func readFrames(
        _ buffer: ByteBuffer, _ judge: Judge, _ pass: (ByteBuffer) -> Void, _ queue: (P2PBacklog.Item) -> Void
    ) throws(P2PLinkError) -> ByteBuffer {
        var unread = buffer
        var unsent = buffer
        var permittedBytes = 0
        func passPermitted() {
            if permittedBytes > 0, let frames = unsent.readSlice(length: permittedBytes) { pass(frames) }
            permittedBytes = 0
        }
        // The frames before an error are valid, too.
        defer { passPermitted() }
        while let size = try frameSize(unread), let bytes = unread.readSlice(length: size) {
            let frame = try P2PFrame(bytes)
            if frame.type == .handshake { maxEarlyFrameBytes = nil }
            switch try judge(frame) {
            case .pass: permittedBytes += size
            case .swallow:
                passPermitted()
                unsent = unread
            case .replace(let other):
                passPermitted()
                unsent = unread
                pass(other)
            case .queue(let item):
                passPermitted()
                unsent = unread
                queue(item)
            }
        }
        return unread.readableBytes == 0 ? ByteBuffer() : ByteBuffer(buffer: unread)
    }

    /// The size of a frame, including its length field; nil if that field is incomplete.
    private static func claimedSize(in buffer: ByteBuffer, at offset: Int = 0) -> Int? {
        buffer.getInteger(at: buffer.readerIndex + offset, endianness: .little, as: UInt32.self)
            .map { lengthBytes + Int($0) }
    }

    /// The claimed size of the first frame, which must be within the limits.
    private func frameSize(_ buffer: ByteBuffer) throws(P2PLinkError) -> Int? {
        guard let size = Self.claimedSize(in: buffer) else { return nil }
        let length = UInt32(size - Self.lengthBytes)
        guard length > 0 else { throw .badStream(.empty) }
        let limit = maxEarlyFrameBytes ?? maxFrameBytes
        guard length <= limit else { throw .badStream(.oversized(length: length, limit: limit)) }
        return size
    }
}

/// A complete p2p message. The layouts are those of nodeos's `net_plugin/protocol.hpp`.
struct P2PFrame: Sendable {
    let type: P2PMessageType
    /// The whole frame: length, type and content.
    let bytes: ByteBuffer
    let content: ByteBuffer

    /// The type must be a varuint32 in its shortest form. nodeos also reads longer forms, so a block could otherwise
    /// hide behind another spelling.
    init(_ bytes: ByteBuffer) throws(P2PLinkError) {
        var rest = bytes
        rest.moveReaderIndex(forwardBy: P2PFrameReader.lengthBytes)
        var code: UInt64 = 0
        for index in 0..<5 {
            guard let byte = rest.readInteger(as: UInt8.self) else { break }
            code |= UInt64(byte & 0x7f) << (7 * index)
            guard byte < 0x80 else { continue }
            guard code <= UInt32.max, byte != 0 || index == 0 else { break }
            type = P2PMessageType(code: UInt32(code))
            self.bytes = bytes
            content = rest.slice()
            return
        }
        throw .badStream(.malformedType)
    }

    /// This frame with all numbers in their shortest form; nil if it has that form. Throws if nodeos would find another
    /// end of the message than the frame's.
    func shortened() throws(P2PLinkError) -> P2PFrame? {
        let shorter = try content.withUnsafeReadableBytes { bytes throws(P2PLinkError) in
            do throws(P2PStreamError) { return try P2PMessageLayout.shortened(bytes, of: type) } catch {
                throw .badStream(error)
            }
        }
        guard let shorter else { return nil }
        return try P2PFrame(P2PSessionOpening.frame(type, ByteBuffer(bytes: shorter)))
    }

    /// The sender's time in nanoseconds since 1970 (`handshake_message::time`, `time_message::xmt`).
    var sentAt: Int64? {
        switch type {
        case .handshake: content.getInteger(at: 2 + 32 + 32 + 34, endianness: .little)  // version, chain, node, key
        case .time: content.getInteger(at: 2 * 8, endianness: .little)  // org, rec
        default: nil
        }
    }

    /// The id of a handshake's sender, which nodeos chooses anew at each start.
    var nodeID: [UInt8]? { content.getBytes(at: P2PNodeID.offset, length: 32) }

    /// The first of the four bytes of a go_away's `go_away_reason`.
    var goAwayReason: UInt8? { content.peekInteger() }

    /// Whether a go_away has the reason `duplicate`.
    var reportsDuplicate: Bool { goAwayReason == 2 }

    /// Whether a go_away has the reason `wrong_chain`.
    var reportsWrongChain: Bool { goAwayReason == 3 }

    /// Whether a go_away has the reason `forked`: the two nodes have different irreversible blocks.
    var reportsFork: Bool { goAwayReason == 5 }

    /// The content of a vote; nil if it is malformed.
    var vote: FinalizerVote? { content.withUnsafeReadableBytes { try? FinalizerVote(parsing: $0) } }

    /// The last bytes of a vote, which belong to its signature.
    var signatureEnd: UInt64 { content.getInteger(at: max(0, content.writerIndex - 8)) ?? 0 }

    /// The block that a block notice names after its parent; nil if the notice is malformed.
    var noticedBlock: BlockID? {
        guard content.readableBytes == 2 * 32 else { return nil }
        return Checksum256(content.readableBytesView.suffix(32)).map { BlockID($0) }
    }

    /// The content of a transaction's message; nil if it is malformed.
    var transaction: TransactionMessage? {
        // A message of the queue begins with its type: 0 is packed_transaction_v0.
        try? TransactionMessage(parsing: [0] + content.readableBytesView)
    }
}

/// Why a link must be closed. The reason appears in log and status.
enum P2PLinkError: Error, Hashable, CustomStringConvertible {
    case badStream(P2PStreamError)
    case badBlock(MalformedBlock)
    /// This many messages arrived without a handshake.
    case noHandshake(UInt64)
    /// The gate cannot recognize the blocks of this version of the local nodeos.
    case unknownProtocol(UInt16)
    /// The local nodeos answered the gate's handshake with go_away and this reason.
    case openingRefused(UInt8?)

    var description: String {
        switch self {
        case .badStream(let error): error.description
        case .badBlock(let error): "p2p: a malformed block: \(error)"
        case .noHandshake(let count): "p2p: it sent \(count) messages and no handshake"
        case .openingRefused(let reason):
            "p2p: the local nodeos refused the gate's handshake: " + Self.meaning(ofGoAway: reason)
        case .unknownProtocol(let version):
            "p2p: network version \(version) (EOSIO 2.1 or EOSIO-Taurus), which sends blocks in another form, cannot be "
                + "guarded; use Spring, or Leap 4 or 5"
        }
    }

    private static func meaning(ofGoAway reason: UInt8?) -> String {
        switch reason {
        case 3: "it is on another chain"
        case 11:
            "it lets in known keys only (allowed-connection); give nodeos.p2p.key_file a key that its config.ini has as a peer-key"
        case let reason?: "go_away with reason \(reason)"
        case nil: "go_away without a reason"
        }
    }
}
