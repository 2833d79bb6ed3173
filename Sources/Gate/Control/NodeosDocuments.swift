// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Keys
import Vocabulary

extension NodeosFailure {
    /// The message in one of nodeos's error responses.
    public static func text(of body: [UInt8]) -> String {
        NodeosDocuments.error(body)?.message ?? onOneLine(String(decoding: body, as: UTF8.self))
    }
}

/// Parses nodeos's JSON responses.
package enum NodeosDocuments {
    /// Longest text of nodeos that is used in messages, in characters.
    static let longestMessage = 300

    package static func info(_ json: [UInt8]) throws(InvalidJSON) -> NodeosInfo {
        var scanner = JSONScanner(json)
        var ids: [String: Checksum256] = [:]
        var numbers: [String: UInt32] = [:]
        var time: BlockTimestamp?
        var producer: Name?
        var version: String?
        var hasEarliestBlock = false
        try scanner.object { scanner, name throws(InvalidJSON) in
            switch name {
            case "chain_id", "head_block_id", "last_irreversible_block_id": ids[name] = try scanner.checksum()
            case "head_block_num", "last_irreversible_block_num": numbers[name] = try scanner.integer(UInt32.self)
            case "head_block_time":
                time = BlockTimestamp(try scanner.string())
                if time == nil { throw scanner.invalid("a slot's time") }
            case "head_block_producer": producer = try? Name(try scanner.string())
            case "server_version_string": version = try scanner.string()
            case "earliest_available_block_num":
                hasEarliestBlock = true
                try scanner.skip()
            default: try scanner.skip()
            }
        }
        try scanner.end()
        guard let chain = ids["chain_id"], let head = ids["head_block_id"], let time,
            let irreversible = ids["last_irreversible_block_id"]
        else { throw scanner.invalid("a member of get_info") }
        let info = NodeosInfo(
            chainID: chain, head: BlockID(head), headTime: time, headProducer: producer,
            irreversible: BlockID(irreversible),
            unsupported: version.flatMap { whyUnsupported($0, hasEarliestBlock: hasEarliestBlock) })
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

    /// The member `id` of `get_block_info`.
    static func id(ofBlock json: [UInt8]) throws(InvalidJSON) -> BlockID {
        var scanner = JSONScanner(json)
        var id: BlockID?
        try scanner.visit(["id"]) { scanner throws(InvalidJSON) in id = BlockID(try scanner.checksum()) }
        try scanner.end()
        guard let id else { throw scanner.invalid("the member \"id\"") }
        return id
    }

    /// The answer of `get_block_header`.
    static func header(_ json: [UInt8]) throws(InvalidJSON) -> NodeosHeader {
        var scanner = JSONScanner(json)
        var (id, previous): (BlockID?, BlockID?)
        var producer: Name?
        var signature: Signature?
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "id": id = BlockID(try scanner.checksum())
            case "signed_block_header":
                try scanner.object { scanner, member throws(InvalidJSON) in
                    switch member {
                    case "previous": previous = BlockID(try scanner.checksum())
                    case "producer": producer = try? Name(try scanner.string())
                    case "producer_signature": signature = try? Signature(text: try scanner.string())
                    default: try scanner.skip()
                    }
                }
            default: try scanner.skip()
            }
        }
        try scanner.end()
        guard let id, let previous, let producer else { throw scanner.invalid("a member of get_block_header") }
        return NodeosHeader(id: id, previous: previous, producer: producer, signature: signature)
    }

    /// The active schedule in `get_producer_schedule`.
    static func activeSchedule(_ json: [UInt8]) throws(InvalidJSON) -> ActiveSchedule {
        var scanner = JSONScanner(json)
        var orders: [String: [Name]] = [:]
        var keys: [Name: Set<String>] = [:]
        var version: UInt32 = 0
        try scanner.object { scanner, stage throws(InvalidJSON) in
            guard ["active", "pending", "proposed"].contains(stage) else { return try scanner.skip() }
            guard !scanner.null() else { return }
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "version" where stage == "active": version = try scanner.integer()
                case "producers":
                    try scanner.visit(["*"]) { scanner throws(InvalidJSON) in
                        let producer = try scheduledProducer(&scanner)
                        orders[stage, default: []].append(producer.name)
                        keys[producer.name, default: []].formUnion(producer.keys)
                    }
                default: try scanner.skip()
                }
            }
        }
        try scanner.end()
        guard let producers = orders["active"] else { throw scanner.invalid("an active schedule") }
        var schedule = ActiveSchedule(turns: ProducerSchedule(producers), keys: keys)
        schedule.version = version
        schedule.upcoming = ["pending", "proposed"].compactMap { orders[$0] }.map { ProducerSchedule($0) }
        return schedule
    }

    private static func scheduledProducer(
        _ scanner: inout JSONScanner
    ) throws(InvalidJSON) -> (name: Name, keys: [String]) {
        var (name, keys) = ("", [String]())
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "producer_name": name = try scanner.string()
            case "block_signing_key": keys.append(try scanner.string())
            case "authority":
                // A variant: its kind, then its value.
                try scanner.array { scanner, index throws(InvalidJSON) in
                    guard index == 1 else { return try scanner.skip() }
                    keys += try scanner.strings(at: ["keys", "*", "key"])
                }
            default: try scanner.skip()
            }
        }
        guard !name.isEmpty, let account = try? Name(name) else { throw scanner.invalid("an account") }
        return (account, keys)
    }

    /// The key in the producer's row of the system contract's table `finalizers` (`finalizer_info`).
    static func activeFinalizerKey(_ json: [UInt8], of producer: Name) throws(InvalidJSON) -> FinalizerKey? {
        var scanner = JSONScanner(json)
        var found: FinalizerKey?
        try scanner.visit(["rows", "*"]) { scanner throws(InvalidJSON) in
            var (name, hex) = ("", "")
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "finalizer_name": name = try scanner.string()
                case "active_key_binary": hex = try scanner.string()
                default: try scanner.skip()
                }
            }
            if name == "\(producer)" { found = (try? Hex.decode(hex)).flatMap(FinalizerKey.init(bytes:)) }
        }
        try scanner.end()
        return found
    }

    static func bool(_ json: [UInt8]) throws(InvalidJSON) -> Bool {
        var scanner = JSONScanner(json)
        let value = try scanner.bool()
        try scanner.end()
        return value
    }

    /// Code and message of an error in nodeos's format; nil for another format.
    static func error(_ json: [UInt8]) -> (code: UInt64, message: String)? {
        var scanner = JSONScanner(json)
        var code: UInt64 = 0
        var name = ""
        var messages: [String] = []
        do throws(InvalidJSON) {
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "error":
                    try scanner.object { scanner, member throws(InvalidJSON) in
                        switch member {
                        case "code": code = try scanner.integer(UInt64.self)
                        case "what": name = try scanner.string()
                        case "details":
                            messages += try scanner.strings(at: ["*", "message"]).prefix(max(0, 3 - messages.count))
                        default: try scanner.skip()
                        }
                    }
                case "message": messages.append(try scanner.string())
                default: try scanner.skip()
                }
            }
        } catch {
            return nil
        }
        var all: [String] = []
        for text in messages + [name] where !text.isEmpty && !all.contains(text) { all.append(text) }
        return (code, onOneLine(all.joined(separator: ": "), limit: longestMessage))
    }
}

extension JSONScanner {
    /// Reads the next value, and lets `read` consume each value at a path of member names. `*` stands for all elements
    /// of an array.
    fileprivate mutating func visit(
        _ path: ArraySlice<String>, read: (inout JSONScanner) throws(InvalidJSON) -> Void
    ) throws(InvalidJSON) {
        guard let step = path.first else { return try read(&self) }
        if step == "*" {
            try array { scanner, _ throws(InvalidJSON) in try scanner.visit(path.dropFirst(), read: read) }
        } else {
            try object { scanner, name throws(InvalidJSON) in
                if name == step { try scanner.visit(path.dropFirst(), read: read) } else { try scanner.skip() }
            }
        }
    }

    /// Reads the next value and returns the strings at a path.
    fileprivate mutating func strings(at path: ArraySlice<String>) throws(InvalidJSON) -> [String] {
        var found: [String] = []
        try visit(path) { scanner throws(InvalidJSON) in found.append(try scanner.string()) }
        return found
    }
}

/// Makes nodeos's messages, which often have several lines, fit into one of ours.
func onOneLine(_ text: String, limit: Int = 300) -> String { printable(text, limit: limit, mask: " ") }
