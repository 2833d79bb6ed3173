// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Vocabulary

/// The room in nodeos's state database, whose size is `chain-state-db-size-mb`.
public struct DatabaseSize: Hashable, Sendable {
    public var freeBytes: UInt64
    public var totalBytes: UInt64
}

/// Parses nodeos's JSON responses. This file has those about nodeos itself, and its errors.
enum NodeosDocuments {
    static func info(_ json: [UInt8]) throws(InvalidJSON) -> NodeosInfo {
        var scanner = JSONScanner(json)
        var ids: [String: Checksum256] = [:]
        var numbers: [String: UInt32] = [:]
        var time: BlockTimestamp?
        var producer: Name?
        var version: String?
        try scanner.object { scanner, name throws(InvalidJSON) in
            switch name {
            case "chain_id", "head_block_id", "fork_db_head_block_id", "last_irreversible_block_id":
                ids[name] = try scanner.checksum()
            case "head_block_num", "last_irreversible_block_num", "earliest_available_block_num":
                numbers[name] = try scanner.integer(UInt32.self)
            case "head_block_time":
                time = BlockTimestamp(try scanner.string())
                if time == nil { throw scanner.invalid("a slot's time") }
            case "head_block_producer": producer = try? Name(try scanner.string())
            case "server_version_string": version = try scanner.string()
            default: try scanner.skip()
            }
        }
        try scanner.end()
        guard let chain = ids["chain_id"], let head = ids["head_block_id"], let time,
            let irreversible = ids["last_irreversible_block_id"]
        else { throw scanner.invalid("a member of get_info") }
        let earliest = numbers["earliest_available_block_num"]
        let info = NodeosInfo(
            chainID: chain, head: BlockID(head), headTime: time, headProducer: producer,
            bestBlock: ids["fork_db_head_block_id"].map { BlockID($0) }, irreversible: BlockID(irreversible),
            version: version.map { printable($0, limit: 40) },
            unsupported: version.flatMap { whyUnsupported($0, hasEarliestBlock: earliest != nil) },
            earliestBlock: earliest)
        guard numbers["head_block_num"] == info.head.blockNumber,
            numbers["last_irreversible_block_num"] == info.irreversible.blockNumber,
            info.irreversible.blockNumber <= info.head.blockNumber
        else { throw scanner.invalid("numbers that fit their ids") }
        return info
    }

    /// Old versions lack `get_raw_block`, or send blocks in another format. Forks of a chain append to `version`, as in
    /// `v5.0.3wax01`. `earliest_available_block_num` exists since Leap 3.1, but not in EOSIO and EOSIO-Taurus.
    private static func whyUnsupported(_ version: String, hasEarliestBlock: Bool) -> String? {
        let major = version.drop { $0 == "v" }.prefix { $0.isASCII && $0.isNumber }
        guard !hasEarliestBlock || major == "3" else { return nil }
        let name = hasEarliestBlock ? "Leap" : "EOSIO or EOSIO-Taurus"
        return "\(name) \(onOneLine(version)) cannot be guarded: use Spring 1.x, or Leap 4 or 5"
    }

    static func connections(_ json: [UInt8]) throws(InvalidJSON) -> [NodeosConnection] {
        try JSONScanner.values(in: json, at: ["*"]) { scanner throws(InvalidJSON) in
            var peer = ""
            var handshake: [String: String] = [:]
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "peer": peer = try scanner.string()
                case "last_handshake": handshake = try scanner.strings(named: "p2p_address", "os")
                default: try scanner.skip()
                }
            }
            guard let address = handshake["p2p_address"], let os = handshake["os"] else {
                throw scanner.invalid("a member of a handshake")
            }
            return NodeosConnection(peer: peer, p2pAddress: address, os: os)
        }
    }

    static func databaseSize(_ json: [UInt8]) throws(InvalidJSON) -> DatabaseSize {
        var scanner = JSONScanner(json)
        var (free, size): (UInt64?, UInt64?)
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "free_bytes": free = try scanner.integer(UInt64.self)
            case "size": size = try scanner.integer(UInt64.self)
            default: try scanner.skip()
            }
        }
        try scanner.end()
        guard let free, let size, free <= size else { throw scanner.invalid("a size of the database") }
        return DatabaseSize(freeBytes: free, totalBytes: size)
    }

    static func bool(_ json: [UInt8]) throws(InvalidJSON) -> Bool {
        var scanner = JSONScanner(json)
        let value = try scanner.bool()
        try scanner.end()
        return value
    }

    /// Code and message of an error in nodeos's format; nil for another format.
    static func error(_ json: [UInt8]) -> (code: Int64?, message: String)? {
        let body = NodeosErrorBody(json)
        return body.isWellFormed ? (body.exception.code, body.message) : nil
    }
}

/// Makes nodeos's messages, which often have several lines, fit into one of ours.
func onOneLine(_ text: String, limit: Int = NodeosErrorBody.longestMessage) -> String {
    printable(text, limit: limit, mask: " ")
}
