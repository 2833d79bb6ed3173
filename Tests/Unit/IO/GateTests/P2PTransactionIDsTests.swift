// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope
import Testing

@testable import Gate

/// One transaction without actions, in the forms that nodeos accepts.
enum TransactionForms {
    static let plain: [UInt8] = [0, 0, 0, 0x70, 1, 0, 1, 2, 3, 4, 0, 0, 0, 0, 0, 0]
    static let id = TransactionID.sha256(plain)
    /// `zlib.compress(plain)`
    static let compressed: [UInt8] = [
        0x78, 0x9c, 0x63, 0x60, 0x60, 0x28, 0x60, 0x64, 0x60, 0x64, 0x62, 0x66, 0x61, 0x00, 0x03, 0x00, 0x06, 0x1c,
        0x00, 0x7c,
    ]

    /// The contents of p2p messages.
    static let all: [[UInt8]] = [
        content(plain),
        content(plain + [9]),
        content(plain.dropLast() + [0x80, 0]),  // a number that is longer than necessary
        content(compressed, .zlib),
        content(compressed.dropLast(4), .zlib),  // without the stream's checksum
    ]

    /// Without signatures and context-free data.
    static func content(_ bytes: [UInt8], _ compression: PackedTransaction.Compression = .none) -> [UInt8] {
        [0, compression == .zlib ? 1 : 0, 0] + .counted(bytes)
    }
}

@Suite struct P2PTransactionIDsTests {
    private func message(_ content: [UInt8]) throws -> TransactionMessage {
        try TransactionMessage(parsing: [0] + content)
    }

    @Test(arguments: TransactionForms.all) func everyFormHasTheSameID(content: [UInt8]) throws {
        var ids = P2PTransactionIDs()
        for _ in 0..<2 { #expect(ids.id(of: try message(content)) == TransactionForms.id) }
    }

    @Test func anUnreadableTransactionHasNoID() throws {
        var ids = P2PTransactionIDs()
        #expect(ids.id(of: try message(TransactionForms.content([7, 7, 7]))) == nil)
        #expect(ids.id(of: try message(TransactionForms.content([7, 7, 7], .zlib))) == nil)
    }

    @Test func aBoundedNumberOfCompressedTransactionsIsRemembered() throws {
        var ids = P2PTransactionIDs()
        var most = 0
        for number in 0...P2PTransactionIDs.limit {
            // Bytes after the stream make another form.
            let content = TransactionForms.content(TransactionForms.compressed + .varuint32(number), .zlib)
            try #require(ids.id(of: try message(content)) == TransactionForms.id)
            most = max(most, ids.inflated.count)
        }
        #expect(most == P2PTransactionIDs.limit)
    }
}
