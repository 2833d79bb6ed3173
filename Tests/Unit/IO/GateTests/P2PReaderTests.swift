// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope
import Guard
import NIOCore
import Testing

@testable import Gate

/// The output of a reader for a stream that arrives in these pieces, with or without its blocks.
private func passed(_ pieces: [ArraySlice<UInt8>], blocks: P2PFrameReader.Verdict) throws -> (
    bytes: [UInt8], frames: UInt64
) {
    var reader = P2PFrameReader(maxFrameBytes: ChainLimits.frameSize)
    var bytes: [UInt8] = []
    var frames: UInt64 = 0
    for piece in pieces {
        try reader.read(ByteBuffer(bytes: piece)) { frame throws(P2PLinkError) in
            frames += 1
            if frame.type == .signedBlock { _ = try SignedBlockView(frame) }
            return frame.type == .signedBlock ? blocks : .pass
        } pass: {
            bytes += $0.readableBytesView
        }
    }
    #expect(reader.bufferedBytes == 0)
    return (bytes, frames)
}

@Suite struct P2PReaderTests {
    private let stream = Frames.recorded
    private let withoutBlocks = Frames.split(Frames.recorded).filter { $0[4] != 7 }.flatMap { $0 }

    @Test func everySplitOfARecordedStreamPassesByteForByte() throws {
        #expect(stream.count > 8000 && withoutBlocks.count < stream.count)
        for cut in 0...stream.count {
            let pieces = [stream[..<cut], stream[cut...]]
            #expect(try passed(pieces, blocks: .pass).bytes == stream, "cut at \(cut)")
            #expect(try passed(pieces, blocks: .swallow).bytes == withoutBlocks, "cut at \(cut)")
        }
    }

    @Test(arguments: [1, 2, 3, 4, 5, 7, 64, 1000, 4095, 4096, 5000])
    func piecesOfOneSizePassByteForByte(size: Int) throws {
        let long = stream + Frames.frame(8, [UInt8](repeating: 9, count: 300_000)) + stream
        let pieces = stride(from: 0, to: long.count, by: size).map { long[$0..<min($0 + size, long.count)] }
        let whole = try passed(pieces, blocks: .pass)
        #expect(whole.bytes == long)
        #expect(whole.frames == UInt64(2 * Frames.split(stream).count + 1))
    }

    @Test func framesOfOtherKindsAreNotCopied() throws {
        var reader = P2PFrameReader(maxFrameBytes: ChainLimits.frameSize)
        let chunk = ByteBuffer(bytes: Frames.notice(1) + Frames.notice(2) + Frames.notice(3))
        var runs: [ByteBuffer] = []
        try reader.read(chunk) { _ throws(P2PLinkError) in
            .pass
        } pass: {
            runs.append($0)
        }
        #expect(runs.count == 1)
        let (one, other) = (
            chunk.withUnsafeReadableBytes(\.baseAddress), runs.first?.withUnsafeReadableBytes(\.baseAddress)
        )
        #expect(one == other)
    }

    @Test(
        arguments: [
            ([0, 0, 0, 0, 1], P2PStreamError.empty),
            ([1, 0, 128, 0, 1], .oversized(length: 0x80_0001, limit: 8 << 20)),
            (Array("GET / HTTP/1.1\r\n".utf8), .oversized(length: 0x2054_4547, limit: 8 << 20)),
            // signed_block, spelled with a byte too many.
            ([3, 0, 0, 0, 0x87, 0, 0], .malformedType), ([1, 0, 0, 0, 0x87], .malformedType),
            ([7, 0, 0, 0, 0x87, 0x80, 0x80, 0x80, 0x80, 0, 0], .malformedType),
            ([6, 0, 0, 0, 0x87, 0x80, 0x80, 0x80, 0x10, 0], .malformedType),
        ] as [([UInt8], P2PStreamError)])
    func garbageEndsTheStream(bytes: [UInt8], expected: P2PStreamError) throws {
        for size in [1, 2, 100] {
            var reader = P2PFrameReader(maxFrameBytes: ChainLimits.frameSize)
            #expect(throws: P2PLinkError.badStream(expected)) {
                for start in stride(from: 0, to: bytes.count, by: size) {
                    let piece = ByteBuffer(bytes: bytes[start..<min(start + size, bytes.count)])
                    try reader.read(piece) { _ throws(P2PLinkError) in
                        .pass
                    } pass: { _ in
                    }
                }
            }
        }
    }
}

@Suite struct P2PGateRuleTests {
    private enum Region { case standby, active }
    private enum Producer { case guarded, unguarded }
    private enum Presence { case has, lacksOrUnknown }

    private func verdict(
        _ region: Region, _ producer: Producer, _ height: Provenance.Record,
        _ production: P2PProduction, _ presence: Presence
    ) -> P2PIncomingVerdict {
        var block = Provenance(height)
        block.isForeign = producer == .unguarded
        return P2PGateRule.incoming(
            block, isActive: region == .active, production: production, nodeosHasIt: presence == .has)
    }

    @Test func blocksOfUnguardedProducersAlwaysPass() {
        for height in [Provenance.Record.rivalCommitted, .aboveTheHead, .unknown] {
            for production in [P2PProduction.paused, .possible, .unknown] {
                #expect(verdict(.active, .unguarded, height, production, .lacksOrUnknown) == .pass)
            }
        }
    }

    @Test func inStandbyEverythingPassesUnlessNodeosWouldLoseIt() {
        for height in [Provenance.Record.rivalCommitted, .aboveTheHead, .unknown, .maybeOrphaned] {
            #expect(verdict(.standby, .guarded, height, .paused, .lacksOrUnknown) == .pass)
            #expect(verdict(.standby, .guarded, height, .unknown, .lacksOrUnknown) == .pass)
            #expect(verdict(.standby, .guarded, height, .possible, .lacksOrUnknown) == .drop(.nodeosNotPaused))
            #expect(verdict(.standby, .guarded, height, .possible, .has) == .pass)
        }
    }

    @Test func orphanedBlocksAreDropped() {
        for region in [Region.standby, .active] {
            for production in [P2PProduction.paused, .possible, .unknown] {
                for presence in [Presence.has, .lacksOrUnknown] {
                    #expect(verdict(region, .guarded, .orphaned, production, presence) == .drop(.orphaned))
                }
            }
        }
    }

    @Test func anActiveGroupAcceptsOnlyCommittedBlocks() {
        for production in [P2PProduction.paused, .possible, .unknown] {
            for presence in [Presence.has, .lacksOrUnknown] {
                let isSafe = production == .paused || presence == .has
                let safe = isSafe ? P2PIncomingVerdict.pass : .drop(.nodeosNotPaused)
                #expect(
                    verdict(.active, .guarded, .rivalCommitted, production, presence) == .drop(.otherBlockCommitted))
                #expect(verdict(.active, .guarded, .aboveTheHead, production, presence) == .drop(.aboveCommittedHead))
                #expect(verdict(.active, .guarded, .committed, production, presence) == safe)
                #expect(verdict(.active, .guarded, .unknown, production, presence) == safe)
            }
        }
    }

    /// Every combination, since a block that gets out cannot be taken back.
    @Test(arguments: [false, true], [false, true])
    func onlyACommittedOrPublicBlockIsProved(doesLogDecide: Bool, isLogComplete: Bool) {
        let table: [(Provenance.Record, unknown: P2PStanding, ifPublic: P2PStanding)] = [
            (.committed, .proved, .proved),
            doesLogDecide ? (.rivalCommitted, .barred, .barred) : (.rivalCommitted, .unproved, .proved),
            (.aboveTheHead, isLogComplete ? .barred : .unproved, .proved),
            (.unknown, .unproved, .proved),
            (.orphaned, .barred, .barred),
            (.maybeOrphaned, .doubtful, .proved),
        ]
        for (height, unknown, ifPublic) in table {
            for branch in [.verified] + NodeosBranch.Reason.allCases.map(NodeosBranch.suspect) {
                func standing(_ known: WritableKeyPath<Provenance, Bool>...) -> P2PStanding {
                    var block = Provenance(height)
                    for fact in known { block[keyPath: fact] = true }
                    return P2PGateRule.standing(
                        of: block, on: branch, doesLogDecide: doesLogDecide, isLogComplete: isLogComplete)
                }
                let withoutProof = unknown == .unproved && branch != .verified ? .doubtful : unknown
                #expect([standing(), standing(\.isTooHigh)] == [withoutProof, withoutProof], "\(height) \(branch)")
                #expect([standing(\.isReceived), standing(\.isInPublicChain)] == [ifPublic, ifPublic], "\(height)")
                #expect(standing(\.isForeign) == .proved, "\(height)")
                let ifJustSigned = standing(\.isJustSigned, \.isReceived, \.isInPublicChain)
                #expect(ifJustSigned == (height == .committed ? .proved : .barred), "\(height)")
            }
        }
    }
}
