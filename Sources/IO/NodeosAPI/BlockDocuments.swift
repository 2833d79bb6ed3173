// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys

/// What `get_block_info` says of a block.
public struct BlockInfo: Hashable, Sendable {
    public var id: BlockID
    public var slot: BlockTimestamp
    /// Empty for the first block of a chain.
    public var producer: String
}

extension NodeosDocuments {
    /// The answer of `get_block` has these members, too.
    static func blockInfo(_ json: [UInt8]) throws(InvalidJSON) -> BlockInfo {
        var scanner = JSONScanner(json)
        let members = try scanner.strings(named: "id", "timestamp", "producer")
        try scanner.end()
        guard let id = members["id"].flatMap({ BlockID(hex: $0) }),
            let slot = members["timestamp"].flatMap({ BlockTimestamp($0) }), let producer = members["producer"]
        else { throw scanner.invalid("a member of get_block_info") }
        return BlockInfo(id: id, slot: slot, producer: producer)
    }

    /// The answer of `get_block_header`.
    static func header(_ json: [UInt8]) throws(InvalidJSON) -> NodeosHeader {
        var scanner = JSONScanner(json)
        var (id, previous): (BlockID?, BlockID?)
        var producer: Name?
        var signature: Signature?
        var slot: BlockTimestamp?
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "id": id = BlockID(try scanner.checksum())
            case "signed_block_header":
                try scanner.object { scanner, member throws(InvalidJSON) in
                    switch member {
                    case "previous": previous = BlockID(try scanner.checksum())
                    case "producer": producer = try? Name(try scanner.string())
                    case "timestamp": slot = BlockTimestamp(try scanner.string())
                    case "producer_signature": signature = try? Signature(text: try scanner.string())
                    default: try scanner.skip()
                    }
                }
            default: try scanner.skip()
            }
        }
        try scanner.end()
        guard let id, let previous, let producer else { throw scanner.invalid("a member of get_block_header") }
        return NodeosHeader(id: id, previous: previous, producer: producer, signature: signature, slot: slot)
    }

    /// A receipt in the answer of `get_block` has either the whole transaction or only its id.
    static func transactionIDs(_ json: [UInt8]) throws(InvalidJSON) -> [String] {
        try JSONScanner.values(in: json, at: ["transactions", "*", "trx"]) { scanner throws(InvalidJSON) in
            if let id = try? scanner.string() { return id }
            return try scanner.strings(at: ["id"]).first
        }
    }
}
