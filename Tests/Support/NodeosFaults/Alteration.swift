// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// What an unlisted node can do to a block without changing its id.
public enum Alteration: CaseIterable, Sendable {
    /// Each transaction is replaced by its digest, as an id. The root stays right.
    case idsForAll
    /// The same for the last transaction only.
    case idForLast
    /// Before Savanna, the root stays right if the number of receipts is odd and at least three.
    case lastTwice
    case withoutLast
    case otherStatus
    case otherCompression
    case truncated
    /// The receipts stay as they are.
    case otherSignature
    /// The receipts stay as they are.
    case anotherExtension

    /// Nil if the block has no transactions.
    public func apply(to bytes: [UInt8]) -> [UInt8]? {
        guard let block = try? SignedBlock(parsing: bytes), !block.receipts.isEmpty else { return nil }
        var start = Array(bytes.prefix(block.header.packedSize + block.signature.packed.count))
        var offset = start.count + [UInt8].varuint32(block.receipts.count).count
        var receipts = block.receipts.map { Receipt($0, in: bytes, at: &offset) }
        var extensions = Array(bytes[offset...])
        let last = receipts.count - 1
        switch self {
        case .idsForAll: for index in receipts.indices { receipts[index].replaceByDigest() }
        case .idForLast: receipts[last].replaceByDigest()
        case .lastTwice: receipts.append(receipts[last])
        case .withoutLast: receipts.removeLast()
        case .otherStatus: receipts[last].head[0] = receipts[last].head[0] == 2 ? 0 : 2
        case .otherCompression: receipts[last].compression ^= 1
        case .truncated: extensions = []
        case .otherSignature: start[start.count - 1] ^= 1
        case .anotherExtension: extensions = [extensions[0] + 1] + extensions.dropFirst() + [9, 0, 1, 7]
        }
        return start + .varuint32(receipts.count) + receipts.flatMap(\.bytes) + extensions
    }
}

/// A packed receipt in its parts (`block.hpp`). The byte strings have their lengths.
private struct Receipt {
    var head: [UInt8]
    /// Nil for a whole transaction.
    var id: Checksum256?
    var compression: UInt8 = 0
    private var (signatures, contextFreeData, transaction) = ([UInt8](), [UInt8](), [UInt8]())

    /// Moves `offset` to the next receipt.
    init(_ receipt: TransactionReceipt, in block: [UInt8], at offset: inout Int) {
        head = [receipt.status.rawValue] + .littleEndian(receipt.cpuUsageMicroseconds)
        head += .varuint32(receipt.netUsageWords)
        offset += head.count + 1
        switch receipt.transaction {
        case .id(let id):
            self.id = id
            offset += 32
        case .packed(let packed):
            compression = packed.compression.rawValue
            contextFreeData = .counted(block[packed.contextFreeData])
            transaction = .counted(block[packed.transaction])
            signatures = Array(block[offset..<packed.contextFreeData.upperBound - contextFreeData.count - 1])
            offset = packed.transaction.upperBound
        }
    }

    mutating func replaceByDigest() {
        let prunable = Checksum256.sha256(signatures + contextFreeData)
        id = id ?? .sha256([compression] + transaction + prunable.bytes)
    }

    var bytes: [UInt8] {
        if let id { return head + [0] + id.bytes }
        return [head, [1], signatures, [compression], contextFreeData, transaction].flatMap { $0 }
    }
}
