// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing

/// Blocks that Spring produced before, during and after the activation of Savanna.
@Suite struct SpringBlockTests {
    struct Recorded {
        var packed: [UInt8]
        var id: String
        var transactionRoot: String
        var transactions: Int
        var isSavanna: Bool
    }

    static func recorded() throws -> [Recorded] {
        var packed = try Recording.file("spring-blocks.bin")[...]
        let lines = String(decoding: try Recording.file("spring-blocks.tsv"), as: UTF8.self).split(separator: "\n")
        return try lines.dropFirst().map { line in
            let columns = line.split(separator: "\t").map(String.init)
            let length = packed.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            defer { packed = packed.dropFirst(4 + length) }
            return Recorded(
                packed: Array(packed.dropFirst(4).prefix(length)), id: columns[1], transactionRoot: columns[2],
                transactions: try #require(Int(columns[3])), isSavanna: columns[4] == "1")
        }
    }

    @Test func theRootIsThatOfTheHeaderWithBothTrees() throws {
        let recorded = try Self.recorded()
        #expect(recorded.count == 60)
        for block in recorded {
            let parsed = try SignedBlock(parsing: block.packed)
            #expect(parsed.id.hex == block.id)
            #expect(parsed.receipts.count == block.transactions)
            #expect(parsed.header.isSavanna == block.isSavanna)
            #expect(parsed.transactionRoot.description == block.transactionRoot)
            #expect(parsed.transactionRoot == parsed.header.transactionRoot, "\(block.transactions) transactions")
        }
        // Up to two transactions the trees can agree by chance.
        #expect(Set(recorded.filter(\.isSavanna).map(\.transactions)).isSuperset(of: [0, 1, 2, 3, 5, 8]))
        #expect(recorded.contains { !$0.isSavanna && $0.transactions >= 5 })
    }

    @Test func votesNameTheirBlockAndTheirKey() throws {
        let frames = try SpringSession.frames()
        let votes = try frames.filter { $0.type == .vote }.map { try FinalizerVote(parsing: $0.content) }
        #expect(votes.count == 178)
        // The keys belong to the producer and to the two nodes of the session.
        #expect(Set(votes.map(\.key)).count == 3)
        let blocks = Set(
            try frames.filter { $0.type == .signedBlock }.map { try BlockHeader(parsingPrefixOf: $0.content).id })
        // The remaining votes name blocks that this session did not carry.
        #expect(votes.count { blocks.contains($0.blockID) } == 78)
        #expect(votes.allSatisfy { $0.key.count == FinalizerVote.keySize })
    }

    @Test func aTruncatedVoteIsRejected() throws {
        let vote = try #require(try SpringSession.frames().first { $0.type == .vote }).content
        for length in 0..<(32 + 1 + 1 + FinalizerVote.keySize) {
            #expect(throws: MalformedBlock.self) { try FinalizerVote(parsing: Array(vote.prefix(length))) }
        }
    }
}

/// A p2p session between two Spring nodes, frame by frame.
enum SpringSession {
    static func frames() throws -> [(type: P2PMessageType, content: [UInt8])] {
        var bytes = try Recording.file("spring-p2p.bin")[...]
        var frames: [(P2PMessageType, [UInt8])] = []
        // Before each frame stands a letter for the side that sent it; the kinds of all messages are below 128.
        while !bytes.isEmpty {
            let length = bytes.dropFirst().prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            let message = bytes.dropFirst(5).prefix(length)
            frames.append((P2PMessageType(code: UInt32(try #require(message.first))), Array(message.dropFirst())))
            bytes = bytes.dropFirst(5 + length)
        }
        return frames
    }
}
