// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// A reply in EOSIO-Taurus's binary form, which its clients unpack: `transaction_trace_msg`, a variant of an exception,
/// a trace as in the state history protocol, and a block's UUID.
///
/// It is converted from the JSON of the same reply. What nodeos's JSON lacks is left out: the text of an exception
/// consists of its code, name and message, and a transaction that an earlier leader executed has a trace without
/// actions.
enum PackedReply {
    private typealias Member = JSONScanner.Member
    private typealias Pack = JSONScanner.Pack

    static func pack(_ json: [UInt8]) throws(InvalidJSON) -> [UInt8] {
        var scanner = JSONScanner(json)
        var (trace, exception) = (nil as [UInt8]?, nil as [UInt8]?)
        var (uuid, block) = ([0] as [UInt8], [UInt8]())
        try scanner.object { scanner, name throws(InvalidJSON) in
            switch name {
            case "processed": trace = scanner.null() ? nil : try transactionTrace(&scanner)
            case "error":
                let (code, text) = try Self.exception(&scanner)
                exception = pack(code: code, text)
            case "block_uuid": uuid = try string(&scanner)
            case "block_id": block = try scanner.hexBytes()
            default: try scanner.skip()
            }
        }
        // The variant's index comes first: 0 exception, 1 trace, 2 block. A trace ends with two absent optionals: a
        // failed deferred transaction, and parts of the transaction itself.
        if let trace { return [1] + uuid + trace + [0, 0] }
        if let exception { return exception }
        guard block.count == 32 else { throw scanner.invalid("processed, error or block_id") }
        return [2] + uuid + block
    }

    static func pack(code: Int64, _ text: String) -> [UInt8] {
        [0] + .littleEndian(code) + .counted(Array(text.utf8))
    }

    /// `transaction_trace_v0`
    private static var transactionTrace: Pack {
        object(
            variant: 0,
            [
                Member("id", missing: [UInt8](repeating: 0, count: 32), JSONScanner.checksum),
                // Without a receipt, the transaction has failed: hard_fail, and no usage.
                Member("receipt", missing: [2, 0, 0, 0, 0, 0], receipt),
                Member("elapsed", missing: zeros, signed),
                Member("net_usage", missing: zeros, JSONScanner.integer(UInt64.self)),
                Member("scheduled", missing: [0], bool),
                Member("action_traces", missing: [0], list(actionTrace)),
                Member("account_ram_delta", missing: [0], optional(accountDelta)),
                Member("except", missing: [0], optional(exceptionText)),
                Member("error_code", missing: [0], optional(JSONScanner.integer(UInt64.self))),
            ])
    }

    private static var receipt: Pack {
        object([
            Member("status", missing: [2]) { scanner throws(InvalidJSON) in
                let word = try scanner.string()
                return [TransactionReceipt.Status.allCases.first { $0.jsonName == word }?.rawValue ?? 2]
            },
            Member("cpu_usage_us", missing: [0, 0, 0, 0], JSONScanner.integer(UInt32.self)),
            Member("net_usage_words", missing: [0], JSONScanner.varuint32),
        ])
    }

    /// `action_trace_v1`
    private static var actionTrace: Pack {
        object(
            variant: 1,
            [
                Member("action_ordinal", missing: [0], JSONScanner.varuint32),
                Member("creator_action_ordinal", missing: [0], JSONScanner.varuint32),
                Member("receipt", missing: [0], optional(actionReceipt)),
                name("receiver"),
                Member("act", action),
                Member("context_free", missing: [0], bool),
                Member("elapsed", missing: zeros, signed),
                Member("console", missing: [0], string),
                Member("account_ram_deltas", missing: [0], list(accountDelta)),
                Member("account_disk_deltas", missing: [0], list(accountDelta)),
                Member("except", missing: [0], optional(exceptionText)),
                Member("error_code", missing: [0], optional(JSONScanner.integer(UInt64.self))),
                Member("return_value_hex_data", missing: [0], JSONScanner.hex),
            ])
    }

    /// `action_receipt_v0`
    private static var actionReceipt: Pack {
        object(
            variant: 0,
            [
                name("receiver"),
                Member("act_digest", missing: [UInt8](repeating: 0, count: 32), JSONScanner.checksum),
                Member("global_sequence", missing: zeros, JSONScanner.integer(UInt64.self)),
                Member("recv_sequence", missing: zeros, JSONScanner.integer(UInt64.self)),
                Member("auth_sequence", missing: [0]) { scanner throws(InvalidJSON) in
                    try scanner.packedList { scanner throws(InvalidJSON) in
                        try scanner.packedTuple([JSONScanner.name, JSONScanner.integer(UInt64.self)])
                    }
                },
                Member("code_sequence", missing: [0], JSONScanner.varuint32),
                Member("abi_sequence", missing: [0], JSONScanner.varuint32),
            ])
    }

    private static func action(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        // If nodeos could decode the data, `data` is an object, as a rule, and `hex_data` has the bytes.
        var (data, hexData) = (nil as [UInt8]?, nil as [UInt8]?)
        let head = try object([
            name("account"),
            name("name"),
            Member("authorization", missing: [0], list(object([name("actor"), name("permission")]))),
            Member("data", missing: []) { scanner throws(InvalidJSON) in
                var attempt = scanner
                data = try? JSONScanner.hex(&attempt)
                if data == nil { try scanner.skip() } else { scanner = attempt }
                return []
            },
            Member("hex_data", missing: []) { scanner throws(InvalidJSON) in
                hexData = try JSONScanner.hex(&scanner)
                return []
            },
        ])(&scanner)
        return head + (hexData ?? data ?? [0])
    }

    private static var accountDelta: Pack { object([name("account"), Member("delta", missing: zeros, signed)]) }

    /// An error of nodeos's API or of a trace. The text is that of Taurus's library: "3050003
    /// eosio_assert_message_exception: ...", then a line for each detail.
    private static func exception(_ scanner: inout JSONScanner) throws(InvalidJSON) -> (code: Int64, text: String) {
        let exception = try NodeosException(from: &scanner)
        let code = exception.code ?? 0
        return (code, (["\(code) \(exception.name): \(exception.what)"] + exception.details).joined(separator: "\n"))
    }

    private static func exceptionText(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        .counted(Array(try exception(&scanner).text.utf8))
    }

    /// The packed form of a 64-bit zero, and of the empty name.
    private static let zeros = [UInt8](repeating: 0, count: 8)

    private static func name(_ member: String) -> Member { Member(member, missing: zeros, JSONScanner.name) }

    /// - Parameter variant: the index that precedes a versioned structure.
    private static func object(variant: UInt8? = nil, _ members: [Member]) -> Pack {
        { scanner throws(InvalidJSON) in
            (variant.map { [$0] } ?? []) + (try scanner.packedObject(members, isLenient: true))
        }
    }

    private static func list(_ element: @escaping Pack) -> Pack {
        { scanner throws(InvalidJSON) in try scanner.packedList(element) }
    }

    private static func optional(_ pack: @escaping Pack) -> Pack {
        { scanner throws(InvalidJSON) in [1] + (try pack(&scanner)) }
    }

    private static func signed(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        .littleEndian(try scanner.signedInteger())
    }

    private static func bool(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        [try scanner.bool() ? 1 : 0]
    }

    private static func string(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        .counted(Array(String(decoding: try scanner.stringBytes(), as: UTF8.self).utf8))
    }
}
