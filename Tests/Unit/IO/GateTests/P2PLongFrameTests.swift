// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import Raft
import Testing

@testable import Gate

@Suite struct P2PLongFrameTests {
    private static let frame = Frames.frame(8, (0..<200_000).map { UInt8(truncatingIfNeeded: $0 % 251) })

    /// Gives each stream to a reader of its own, in pieces of random size and order. Returns the frames of each.
    private func receive(_ streams: [[UInt8]], seed: UInt64) throws -> [[ByteBuffer]] {
        var random = SplitMix64(seed: seed)
        let shared = P2PLongFrames()
        var readers = streams.map { _ in P2PFrameReader(maxFrameBytes: ChainLimits.frameSize, longFrames: shared) }
        var unread = streams.map { ByteBuffer(bytes: $0) }
        var frames = streams.map { _ in [ByteBuffer]() }
        while let link = unread.indices.filter({ unread[$0].readableBytes > 0 }).randomElement(using: &random) {
            let size = min(
                unread[link].readableBytes,
                Int.random(in: 1...(Bool.random(using: &random) ? 200 : 60_000), using: &random))
            let piece = unread[link].readSlice(length: size) ?? ByteBuffer()
            try readers[link].read(piece) { frame throws(P2PLinkError) in
                frames[link].append(frame.bytes)
                return .swallow
            } pass: { _ in
            }
        }
        #expect(readers.allSatisfy { $0.bufferedBytes == 0 })
        return frames
    }

    @Test(arguments: UInt64(1)...10)
    func aFrameThatArrivesOverManyLinksIsStoredOnce(seed: UInt64) throws {
        let frames = try receive(Array(repeating: Self.frame, count: 8), seed: seed).joined()
        #expect(frames.count == 8 && frames.allSatisfy { $0 == ByteBuffer(bytes: Self.frame) })
        #expect(Set(frames.map { $0.withUnsafeReadableBytes(\.baseAddress) }).count == 1)
    }

    @Test(arguments: UInt64(1)...20)
    func aLinkThatSendsOtherBytesDoesNotChangeTheFrameOfAnother(seed: UInt64) throws {
        var frames = [Self.frame, Self.frame]
        for place in [10, P2PLongFrames.keyBytes, 100_000, Self.frame.count - 1] {
            frames.append(Self.frame)
            frames[frames.count - 1][place] ^= 1
        }
        let sent = frames.map { [Frames.notice(1), $0, Self.frame, Frames.notice(2)] }
        let received = try receive(sent.map { $0.flatMap { $0 } }, seed: seed)
        let isIntact = received == sent.map { $0.map { ByteBuffer(bytes: $0) } }
        #expect(isIntact)
    }
}
