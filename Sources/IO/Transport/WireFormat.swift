// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft

// The wire form of the core's messages: little endian, fields in the order of their declaration. Entries have
// consecutive indices from `previousIndex` + 1 on, so their indices are not sent.
//
// To add a field, raise the upper bound of the known versions, and write and read the field only where `version` has
// it. Peers of the version before then still understand each message.

/// The wire versions that a build knows, and how it writes and reads messages in each of them.
public struct WireFormat: Sendable {
    /// A link speaks the highest version that both sides know.
    public var versions: ClosedRange<UInt16>
    package var write: @Sendable (_ message: Message, _ version: UInt16, _ body: inout ByteBuffer) -> Void
    package var read: @Sendable (_ type: FrameType, _ body: ByteBuffer, _ version: UInt16) throws(FrameError) -> Message

    /// The first version whose peers know the shared configuration. Its messages are those of version 8.
    public static let withSharedConfiguration: UInt16 = 9

    public static let current = WireFormat(
        versions: 8...9, write: { message, _, body in body.write(message) },
        read: { (type, body, _) throws(FrameError) in try Message(type: type, body: body) })
}

extension Message {
    var frameType: FrameType {
        switch self {
        case .preVoteRequest: .preVoteRequest
        case .preVoteResponse: .preVoteResponse
        case .voteRequest: .voteRequest
        case .voteResponse: .voteResponse
        case .append: .append
        case .appendResponse: .appendResponse
        case .installSnapshot: .installSnapshot
        case .timeoutNow: .timeoutNow
        case .transferRequest: .transferRequest
        }
    }
}

extension ByteBuffer {
    private mutating func write(_ hint: CommitHint?) {
        guard let hint else { return }
        writeMultipleIntegers(hint.index, hint.term, endianness: .little)
    }

    /// Writes the body of a message's frame.
    fileprivate mutating func write(_ message: Message) {
        switch message {
        case .preVoteRequest(let request), .voteRequest(let request):
            writeMultipleIntegers(request.term, request.lastIndex, request.lastTerm, endianness: .little)
            write(request.committed)
        case .preVoteResponse(let response):
            writeMultipleIntegers(response.term, UInt8(response.granted ? 1 : 0), endianness: .little)
            write(response.committed)
        case .voteResponse(let response):
            writeMultipleIntegers(
                response.term, UInt8(response.granted ? 1 : 0), response.grantRemaining.inNanoseconds,
                response.durable.voterSince, response.durable.writes, endianness: .little)
        case .append(let append):
            writeMultipleIntegers(
                append.term, append.round.sentAt.nanoseconds, append.round.grant.inNanoseconds,
                append.previousIndex, append.previousTerm, append.commit, UInt32(append.entries.count),
                endianness: .little)
            for (index, entry) in zip((append.previousIndex + 1)..., append.entries) {
                precondition(entry.index == index, "entry \(entry.index) in the place of entry \(index)")
                writeMultipleIntegers(
                    entry.term, entry.kind.rawValue, UInt32(entry.payload.count), endianness: .little)
                writeBytes(entry.payload)
            }
        case .appendResponse(let response):
            writeMultipleIntegers(
                response.term, response.sentAt.nanoseconds, response.durable.voterSince, response.durable.writes,
                UInt8(response.isVoter ? 1 : 0), endianness: .little)
            switch response.result {
            case .matches(let through):
                writeMultipleIntegers(UInt8(0), through, endianness: .little)
            case .conflict(let previousIndex, let hintIndex, let hintTerm):
                writeMultipleIntegers(UInt8(1), previousIndex, hintIndex, hintTerm, endianness: .little)
            }
        case .installSnapshot(let install):
            writeMultipleIntegers(
                install.term, install.round.sentAt.nanoseconds, install.round.grant.inNanoseconds,
                install.snapshot.index, install.snapshot.term, UInt32(install.snapshot.state.count),
                endianness: .little)
            writeBytes(install.snapshot.state)
        case .timeoutNow(let message):
            writeMultipleIntegers(
                message.term, UInt8(message.earlierLease == nil ? 0 : 1), message.earlierLease?.inNanoseconds ?? 0,
                endianness: .little)
        case .transferRequest(let term):
            writeInteger(term, endianness: .little)
        }
    }
}

extension Message {
    /// Reads the body of a message's frame.
    fileprivate init(type: FrameType, body: ByteBuffer) throws(FrameError) {
        var reader = BodyReader(body)
        switch type {
        case .greeting, .refusal, .ping, .pong, .report, .call, .callAnswer: throw .unexpected(type)
        case .preVoteRequest: self = .preVoteRequest(try reader.voteRequest())
        case .voteRequest: self = .voteRequest(try reader.voteRequest())
        case .preVoteResponse:
            var response = PreVoteResponse(term: try reader.counter("term"), granted: try reader.flag("answer"))
            response.committed = try reader.commitHint()
            self = .preVoteResponse(response)
        case .voteResponse:
            self = .voteResponse(
                VoteResponse(
                    term: try reader.counter("term"), granted: try reader.flag("answer"),
                    grantRemaining: .nanoseconds(try reader.nanoseconds("lease grant")),
                    durable: try reader.watermark()))
        case .append: self = .append(try reader.append())
        case .appendResponse: self = .appendResponse(try reader.appendResponse())
        case .installSnapshot:
            self = .installSnapshot(
                InstallSnapshot(
                    term: try reader.counter("term"), round: try reader.round(),
                    snapshot: Snapshot(
                        index: try reader.counter("log index"), term: try reader.counter("term"),
                        state: try reader.array())))
        case .timeoutNow:
            let term = try reader.counter("term")
            let isKnown = try reader.flag("lease release")
            let rest = try reader.nanoseconds("earlier lease")
            guard isKnown || rest == 0 else { throw .invalid(field: "earlier lease") }
            self = .timeoutNow(TimeoutNow(term: term, earlierLease: isKnown ? .nanoseconds(rest) : nil))
        case .transferRequest: self = .transferRequest(term: try reader.counter("term"))
        }
        try reader.end()
    }
}

extension BodyReader {
    /// The size of an entry without its payload: term, kind, and length.
    private static let entryBytes = 13
    private static let hintBytes = 16

    mutating func watermark() throws(FrameError) -> Watermark {
        Watermark(voterSince: try counter("term"), writes: try counter("number of writes"))
    }

    fileprivate mutating func round() throws(FrameError) -> Round {
        Round(
            sentAt: Instant(nanoseconds: try nanoseconds("time of sending")),
            grant: .nanoseconds(try nanoseconds("lease grant")))
    }

    fileprivate mutating func voteRequest() throws(FrameError) -> VoteRequest {
        var request = VoteRequest(
            term: try counter("term"), lastIndex: try counter("log index"), lastTerm: try counter("term"))
        request.committed = try commitHint()
        return request
    }

    fileprivate mutating func commitHint() throws(FrameError) -> CommitHint? {
        guard remaining >= Self.hintBytes else { return nil }
        return CommitHint(index: try counter("log index"), term: try counter("term"))
    }

    fileprivate mutating func append() throws(FrameError) -> Append {
        var append = Append(
            term: try counter("term"), round: try round(), previousIndex: try counter("log index"),
            previousTerm: try counter("term"), commit: try counter("commit index"), entries: [])
        let count = Int(try integer(UInt32.self))
        guard count <= remaining / Self.entryBytes else { throw .truncated }
        append.entries.reserveCapacity(count)
        for offset in 0..<UInt64(count) {
            append.entries.append(
                Entry(
                    index: append.previousIndex + 1 + offset, term: try counter("term"),
                    kind: EntryKind(rawValue: try integer()), payload: try array()))
        }
        return append
    }

    fileprivate mutating func appendResponse() throws(FrameError) -> AppendResponse {
        let term = try counter("term")
        let sentAt = Instant(nanoseconds: try nanoseconds("time of sending"))
        let durable = try watermark()
        let isVoter = try flag("voter mark")
        let conflicts = try flag("result")
        let result: AppendResponse.Result =
            conflicts
            ? .conflict(
                previousIndex: try counter("log index"), hintIndex: try counter("log index"),
                hintTerm: try counter("term"))
            : .matches(through: try counter("log index"))
        return AppendResponse(term: term, sentAt: sentAt, isVoter: isVoter, result: result, durable: durable)
    }
}
