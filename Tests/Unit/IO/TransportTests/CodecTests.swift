// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft
import Testing
import Vocabulary

@testable import Transport

/// Whatever one frame can carry.
private enum Decoded: Equatable {
    case greeting(Greeting)
    case message(Message)
    case ping(Ping)
    case pong(Ping)
    case bytes([UInt8])
}

/// Reads one frame the way a connection does.
private func decode(_ frame: FrameReader.Frame) throws(FrameError) -> Decoded {
    switch frame.type {
    case .greeting: return .greeting(try Greeting(body: frame.body))
    case .ping: return .ping(try Ping(body: frame.body))
    case .pong: return .pong(try Ping(body: frame.body))
    case .call, .callAnswer:
        let frame = ByteBuffer.frame(try CallPart(type: frame.type, body: frame.body))
        return .bytes(Array(frame.readableBytesView.dropFirst(FrameType.headerBytes)))
    case .refusal, .report: return .bytes(Array(frame.body.readableBytesView))
    default: return .message(try frame.message())
    }
}

private func decodeAll(_ bytes: ByteBuffer, limit: Int = 24 << 20) throws(FrameError) -> [Decoded] {
    var reader = FrameReader(maxBodyBytes: limit)
    reader.append(bytes)
    var all: [Decoded] = []
    while let frame = try reader.next() { all.append(try decode(frame)) }
    return all
}

@Suite struct CodecTests {
    @Test(arguments: 1...100)
    func everyMessageSurvivesTheWire(seed: Int) throws {
        var generator = SplitMix64(seed: UInt64(seed))
        for message in generator.messages() {
            #expect(try decodeAll(.frame(message)) == [.message(message)])
        }
        let greeting = generator.greeting()
        #expect(try decodeAll(.frame(greeting)) == [.greeting(greeting)])
    }

    /// Peers of version 0.6.0 read and write exactly these bytes.
    @Test func messagesOfWireVersion8HaveTheirBytes() throws {
        func bytes(_ message: Message) -> String {
            ByteBuffer.frame(message.frameType) { WireFormat.current.write(message, 8, &$0) }
                .readableBytesView.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        }
        let request = VoteRequest(term: 1, lastIndex: 2, lastTerm: 3)
        #expect(bytes(.preVoteRequest(request)) == "1800000010010000000000000002000000000000000300000000000000")
        #expect(bytes(.voteRequest(request)) == "1800000012010000000000000002000000000000000300000000000000")
        #expect(
            bytes(.preVoteResponse(PreVoteResponse(term: 4, granted: true))) == "0900000011040000000000000001")
        #expect(
            bytes(
                .voteResponse(
                    VoteResponse(
                        term: 5, granted: true, grantRemaining: .nanoseconds(6),
                        durable: Watermark(voterSince: 7, writes: 8))))
                == "2100000013050000000000000001060000000000000007000000000000000800000000000000")
        #expect(
            bytes(
                .append(
                    Append(
                        term: 9, round: Round(sentAt: Instant(nanoseconds: 10), grant: .nanoseconds(11)),
                        previousIndex: 12, previousTerm: 13, commit: 14,
                        entries: [
                            Entry(index: 13, term: 15, kind: EntryKind(rawValue: 1), payload: [1, 2, 3]),
                            Entry(index: 14, term: 16, kind: .noop),
                        ])))
                == "510000001409000000000000000a000000000000000b000000000000000c000000000000000d000000000000000e00000000000000"
                + "020000000f00000000000000010300000001020310000000000000000000000000")
        let (sentAt, durable) = (Instant(nanoseconds: 18), Watermark(voterSince: 19, writes: 20))
        #expect(
            bytes(
                .appendResponse(
                    AppendResponse(
                        term: 17, sentAt: sentAt, isVoter: true, result: .matches(through: 21), durable: durable)))
                == "2a00000015110000000000000012000000000000001300000000000000140000000000000001001500000000000000")
        #expect(
            bytes(
                .appendResponse(
                    AppendResponse(
                        term: 17, sentAt: sentAt, isVoter: false,
                        result: .conflict(previousIndex: 22, hintIndex: 23, hintTerm: 24), durable: durable)))
                == "3a00000015110000000000000012000000000000001300000000000000140000000000000000011600000000000000"
                + "17000000000000001800000000000000")
        #expect(
            bytes(
                .installSnapshot(
                    InstallSnapshot(
                        term: 25, round: Round(sentAt: Instant(nanoseconds: 26), grant: .nanoseconds(27)),
                        snapshot: Snapshot(index: 28, term: 29, state: [4, 5]))))
                == "2e0000001619000000000000001a000000000000001b000000000000001c000000000000001d00000000000000020000000405"
        )
        #expect(
            bytes(.timeoutNow(TimeoutNow(term: 30, earlierLease: .zero)))
                == "11000000171e00000000000000010000000000000000")
        #expect(bytes(.transferRequest(term: 31)) == "08000000181f00000000000000")
    }

    @Test(arguments: [Duration.zero, .milliseconds(5), nil]) func anEarlierLeaseSurvivesTheWire(lease: Duration?) throws
    {
        let message = Message.timeoutNow(TimeoutNow(term: 30, earlierLease: lease))
        var body = ByteBuffer()
        WireFormat.current.write(message, 8, &body)
        #expect(try WireFormat.current.read(.timeoutNow, body, 8) == message)
    }

    @Test func pingsPongsReportsAndRefusalsSurviveTheWire() throws {
        let frames: [ByteBuffer] = [
            .frame(.ping, Ping(stamp: .max, wallClock: .min)),
            .frame(.pong, Ping(stamp: 7, wallClock: 1_750_000_000_123)),
            .frame(report: [1, 2, 3]), .frame(report: []), .frame(refusal: "ä because"),
        ]
        let expected: [Decoded] = [
            .ping(Ping(stamp: .max, wallClock: .min)), .pong(Ping(stamp: 7, wallClock: 1_750_000_000_123)),
            .bytes([1, 2, 3]), .bytes([]), .bytes(Array("ä because".utf8)),
        ]
        #expect(try frames.flatMap { try decodeAll($0) } == expected)
    }

    @Test func aGreetingOfTheLargestGroupFitsTheLimitOfAnUnverifiedLink() {
        let peers = (0..<LinkLimits.maxPeers).map { (PeerID(.max - $0), HostPort(host: "::1", port: 1)) }
        let settings = LinkSettings(
            id: peers[0].0, region: String(repeating: "r", count: 255), peers: Dictionary(uniqueKeysWithValues: peers),
            quorum: LinkLimits.maxPeers)
        let greeting = Greeting(
            to: peers[1].0, settings: settings, softwareVersion: String(repeating: "v", count: 255),
            group: GroupID(bytes: Array(repeating: 9, count: 16)), emptyDisk: false, lastIndex: 1, lastTerm: 1,
            session: 1)
        #expect(ByteBuffer.frame(greeting).bodyBytes <= LinkLimits.maxGreetingBytes)
    }

    @Test(arguments: 1...40)
    func framesArriveWholeHoweverTheStreamIsCut(seed: Int) throws {
        var generator = SplitMix64(seed: UInt64(seed))
        var messages: [Message] = []
        for _ in 0..<5 { messages += generator.messages() }
        var stream = ByteBuffer()
        for message in messages { stream.writeImmutableBuffer(.frame(message)) }
        var reader = FrameReader(maxBodyBytes: 1 << 20)
        var received: [Decoded] = []
        while stream.readableBytes > 0 {
            let count = min(stream.readableBytes, Int.random(in: 1...70, using: &generator))
            reader.append(stream.readSlice(length: count) ?? ByteBuffer())
            while let frame = try reader.next() { received.append(try decode(frame)) }
            reader.trim()
        }
        #expect(received == messages.map { .message($0) })
        #expect(reader.pending.readableBytes == 0)
    }

    /// A body that is cut anywhere is refused, whether its length field is left as sent or adjusted.
    @Test(arguments: 1...5)
    func everyTruncationIsRefused(seed: Int) throws {
        var generator = SplitMix64(seed: UInt64(seed))
        let frames = generator.messages().map { ByteBuffer.frame($0) } + [.frame(generator.greeting())]
        for frame in frames {
            for count in 0..<frame.readableBytes {
                let cut = try #require(frame.getSlice(at: 0, length: count))
                #expect(try decodeAll(cut).isEmpty)
                guard count >= FrameType.headerBytes else { continue }
                var adjusted = cut
                adjusted.setInteger(UInt32(count - FrameType.headerBytes), at: 0, endianness: .little)
                #expect(throws: FrameError.self) { try decodeAll(adjusted) }
            }
            var longer = frame
            longer.writeInteger(UInt8(0))
            longer.setInteger(UInt32(longer.readableBytes - FrameType.headerBytes), at: 0, endianness: .little)
            #expect(throws: FrameError.self) { try decodeAll(longer) }
        }
    }

    /// Any frame that decodes must encode to the same bytes: a message has one encoding, and nothing beyond the frame
    /// is read.
    @Test(arguments: 1...20)
    func mutatedFramesNeverTrap(seed: Int) throws {
        var generator = SplitMix64(seed: UInt64(seed))
        for frame in generator.messages().map({ ByteBuffer.frame($0) }) + [.frame(generator.greeting())] {
            for _ in 0..<50 {
                var mutated = frame
                for _ in 0...Int.random(in: 0..<3, using: &generator) {
                    let at = Int.random(in: 0..<mutated.readableBytes, using: &generator)
                    let value: UInt8 =
                        Bool.random(using: &generator) ? 0xff : UInt8(truncatingIfNeeded: generator.next())
                    mutated.setInteger(value, at: at)
                }
                guard let decoded = try? decodeAll(mutated) else { continue }
                for case .message(let message) in decoded.prefix(1) {
                    let again = ByteBuffer.frame(message)
                    #expect(again == mutated.getSlice(at: 0, length: again.readableBytes), "seed \(seed)")
                }
            }
        }
    }

    @Test(arguments: 1...20)
    func randomBytesNeverTrap(seed: Int) {
        var generator = SplitMix64(seed: UInt64(seed))
        for type in FrameType.allCases {
            for _ in 0..<50 {
                let body = ByteBuffer(bytes: generator.bytes(upTo: 120))
                _ = try? decode(FrameReader.Frame(type: type, body: body))
            }
        }
    }

    @Test func aHugeCountIsRefusedBeforeAnythingIsAllocated() throws {
        var frame = ByteBuffer.frame(
            .append(
                Append(
                    term: 1, round: Round(sentAt: Instant(nanoseconds: 1), grant: .zero), previousIndex: 0,
                    previousTerm: 0, commit: 0, entries: [])))
        frame.setInteger(UInt32.max, at: frame.writerIndex - 4, endianness: .little)
        #expect(throws: FrameError.truncated) { try decodeAll(frame) }
    }

    /// The core adds to and subtracts from these without checks.
    @Test func valuesThatCouldOverflowTheCoreAreRefused() throws {
        let beyond = WireFormat.maxCounter + 1
        let round = Round(sentAt: Instant(nanoseconds: 0), grant: .zero)
        let messages: [Message] = [
            .transferRequest(term: beyond),
            .voteRequest(VoteRequest(term: 1, lastIndex: beyond, lastTerm: 1)),
            .voteResponse(VoteResponse(term: 1, granted: true, grantRemaining: .nanoseconds(-1))),
            .append(
                Append(term: 1, round: round, previousIndex: beyond, previousTerm: 0, commit: 0, entries: [])),
            .appendResponse(
                AppendResponse(
                    term: 1, sentAt: Instant(nanoseconds: .min), isVoter: true, result: .matches(through: 1))),
            .installSnapshot(
                InstallSnapshot(
                    term: 1, round: Round(sentAt: Instant(nanoseconds: 0), grant: .nanoseconds(Int64.max)),
                    snapshot: Snapshot(index: 1, term: 1, state: []))),
        ]
        for message in messages {
            #expect(throws: FrameError.self, "\(message)") { try decodeAll(.frame(message)) }
        }
    }

    @Test func aFrameIsRefusedByItsHeaderAlone() throws {
        var reader = FrameReader(maxBodyBytes: 100)
        reader.append(ByteBuffer(bytes: [101, 0, 0, 0, FrameType.report.rawValue]))
        #expect(throws: FrameError.tooLong(bytes: 101, limit: 100)) { try reader.next() }
        reader = FrameReader(maxBodyBytes: 100)
        reader.append(ByteBuffer(bytes: [1, 0, 0, 0, 99]))
        #expect(throws: FrameError.unknownType(99)) { try reader.next() }
    }

    /// A later version adds its fields at the end; this one reads what it knows.
    @Test func aNewerGreetingThatStillSpeaksThisVersionIsUnderstood() throws {
        var generator = SplitMix64(seed: 1)
        var greeting = generator.greeting()
        greeting.wireVersion = WireFormat.current.versions.upperBound + 5
        var frame = ByteBuffer.frame(greeting)
        frame.writeString("fields to come")
        frame.setInteger(UInt32(frame.readableBytes - FrameType.headerBytes), at: 0, endianness: .little)
        #expect(try decodeAll(frame) == [.greeting(greeting)])
    }

    @Test func textThatCouldForgeALogLineIsRefused() throws {
        var generator = SplitMix64(seed: 2)
        for text in ["a\nb", "a\u{1b}[2J", "a\u{202e}b"] {
            var greeting = generator.greeting()
            greeting.softwareVersion = text
            #expect(throws: FrameError.invalid(field: "software version")) { try decodeAll(.frame(greeting)) }
            #expect(printable(text).isPrintable)
        }
    }

    @Test func privateAndUnassignedCharactersAreMasked() { #expect(printable("a\u{e000}\u{ffff}") == "a??") }

    @Test func warningsAreRateLimitedAndCountTheSuppressedOnes() {
        var warnings = WarningLimiter(interval: .seconds(60))
        let start = ContinuousClock.now
        #expect(warnings.pass("a", at: start) == 0)
        #expect(warnings.pass("b", at: start) == 0)
        #expect(warnings.pass("a", at: start + .seconds(59)) == nil)
        #expect(warnings.pass("a", at: start + .seconds(59)) == nil)
        #expect(warnings.pass("a", at: start + .seconds(60)) == 2)
        #expect(warnings.pass("a", at: start + .seconds(61)) == nil)
        var passed = 0
        for number in 0..<10_000 where warnings.pass("made up \(number)", at: start + .seconds(62)) != nil {
            passed += 1
        }
        #expect(passed <= WarningLimiter.maxKinds + 1)
    }
}

@Test(arguments: [nil, CommitHint(index: 6, term: 5)]) func preVotesCarryTheirCommitHint(hint: CommitHint?) throws {
    func messages(_ hint: CommitHint?) -> [Message] {
        var request = VoteRequest(term: 9, lastIndex: 8, lastTerm: 7)
        var response = PreVoteResponse(term: 9, granted: false)
        (request.committed, response.committed) = (hint, hint)
        return [.preVoteRequest(request), .preVoteResponse(response)]
    }
    let received = try messages(hint).map { message in
        var body = ByteBuffer()
        WireFormat.current.write(message, 8, &body)
        return try WireFormat.current.read(message.frameType, body, 8)
    }
    #expect(received == messages(hint))
}

extension Greeting {
    init(body: ByteBuffer) throws(FrameError) {
        var reader = BodyReader(body)
        try self.init(head: GreetingHead(reading: &reader), reading: &reader)
    }
}
