// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import NodeosFaults
import Repository
import Testing

@testable import Transactions

/// Anybody can send a gate a block with a genuine header.
@Suite struct BlockCopyTests {
    private func built(_ transactions: [[UInt8]]) throws -> SignedBlock {
        var builder = try BlockBuilder(startingAt: 5, timestamp: BlockTimestamp(slot: 9), producer: Name(rawValue: 1))
        builder.transactions = transactions
        return try SignedBlock(parsing: builder.build())
    }

    @Test func aBlockWithACompressedTransactionIsNotReadCheaply() throws {
        let block = try built([[UInt8](repeating: 0, count: 16)])
        #expect(CommittedBlock(withoutInflating: block.bytes) == CommittedBlock(packed: block.bytes))
        let range: Range<Int>? =
            if case .packed(let packed) = block.receipts[0].transaction { packed.transaction } else { nil }
        var bytes = block.bytes
        // The compression, and then the lengths of the context-free data and of the transaction.
        bytes[try #require(range).lowerBound - 3] = 1
        #expect(try SignedBlock(parsing: bytes).receipts.count == 1 && CommittedBlock(withoutInflating: bytes) == nil)
    }

    @Test func aCopyOfARecordedBlockHasItsReceiptsOrIsNotTaken() throws {
        var rest = Array(try Data(contentsOf: Repository.recordings.appending(path: "nodeos-blocks.bin")))[...]
        var (taken, withRightRoot) = (0, Set<Alteration>())
        while !rest.isEmpty {
            let length = rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            let block = try SignedBlock(parsing: rest.dropFirst(4).prefix(length))
            rest = rest.dropFirst(4 + length)
            let genuine = CommittedBlock(packed: block.bytes)
            let hasIDs = block.receipts.contains { if case .id = $0.transaction { true } else { false } }
            #expect(CommittedBlock(copy: block.bytes, of: block.id) == (hasIDs ? nil : genuine))
            for alteration in Alteration.allCases {
                guard let bytes = alteration.apply(to: block.bytes), bytes != block.bytes else { continue }
                if (try? SignedBlock(checking: bytes)) != nil { withRightRoot.insert(alteration) }
                guard let copy = CommittedBlock(copy: bytes, of: block.id) else { continue }
                #expect(copy == genuine, "\(alteration) of block \(block.number)")
                taken += 1
            }
        }
        #expect(taken > 0 && withRightRoot.isSuperset(of: [.idsForAll, .idForLast]))
    }

    @Test func aRepeatedLastReceiptIsNotTaken() throws {
        let block = try built((1...3).map { packed($0) })
        let copy = try #require(Alteration.lastTwice.apply(to: block.bytes))
        #expect(try SignedBlock(checking: copy).id == block.id)
        #expect(CommittedBlock(copy: copy, of: block.id) == nil)
    }

    /// The genuine block executes a deferred transaction, whose bytes are also those of a packed transaction's digest.
    @Test func aPackedTransactionInPlaceOfAnIDIsNotTaken() throws {
        // The digest of no signatures and no context-free data. It becomes the data of an extension.
        let prunable = Checksum256.sha256([0, 0]).bytes
        let inner: [UInt8] = Array(repeating: 0, count: 8 + 5) + [1, 0, 0, 32]
        let deferred: [UInt8] = [0, UInt8(inner.count)] + inner + prunable
        let forged = try built([inner])
        let genuine = try #require(Alteration.idsForAll.apply(to: forged.bytes))
        let id = try #require(UnpackedTransaction(unpacking: deferred[...])).id
        #expect(CommittedBlock(packed: genuine)?.receipts.map(\.id) == [id])
        #expect(CommittedBlock(copy: forged.bytes, of: forged.id) == nil)
    }

    @Test func aCopyOfAnotherBlockIsNotTaken() throws {
        #expect(CommittedBlock(copy: try built([]).bytes, of: try built([packed(1)]).id) == nil)
    }

    @Test func theOldestBlocksOnTheShelfMakeRoom() {
        func id(_ number: UInt32) -> BlockID { BlockID(number: number, digest: .zero) }
        var shelf = BlockShelf<UInt32>()
        for number in UInt32(1)...17 { shelf.put(number, id: id(number), size: 100) }
        let taken = [1, 2, 2].map { shelf.take(id($0)) }
        #expect(taken == [nil, 2, nil])
        shelf.put(18, id: id(18), size: BlockShelf<UInt32>.mostBytes)
        shelf.put(19, id: id(19), size: BlockShelf<UInt32>.mostBytes + 1)
        let later = [17, 18, 19].map { shelf.take(id($0)) }
        #expect(later == [nil, 18, nil])
    }
}
