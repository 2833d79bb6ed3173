// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import NIOCore
import Vocabulary

/// The plug-in that serves a call. The raw value is its part of the path.
enum NodeosPlugin: String {
    case chain, producer, net
    case databaseSize = "db_size"
}

/// A call of nodeos's HTTP API: its path, its arguments, its bounds, and the parser of its answer. This file and
/// `AccountCalls.swift` declare all that prodha makes. Each may be repeated without harm.
public struct NodeosCall<Answer: Sendable>: Sendable {
    let api: NodeosPlugin
    let name: String
    var body = "{}"
    var timeout = TimeAmount(NodeosRequest.usualTimeout)
    var maxAnswerBytes = 256 << 10
    /// The errors of nodeos that are answers, by their codes.
    var answersInErrors: [Int64: Answer] = [:]
    /// Otherwise all plug-ins but `chain` are expected at the address of the producer API.
    var isBesideChainAPI = false
    let read: @Sendable ([UInt8]) throws -> Answer

    var path: String { "/v1/\(api.rawValue)/\(name)" }
    /// Equal for calls that ask the same question.
    public var key: String { "\(path) \(body) \(isBesideChainAPI)" }

    public func within(_ timeout: TimeAmount) -> Self {
        var call = self
        call.timeout = timeout
        return call
    }

    /// The same call, with the answer nil if nodeos does not have the block.
    public var ifBlockIsKnown: NodeosCall<Answer?> {
        NodeosCall<Answer?>(
            api: api, name: name, body: body, timeout: timeout, maxAnswerBytes: maxAnswerBytes,
            answersInErrors: [unknownBlock: nil], isBesideChainAPI: isBesideChainAPI, read: { [read] in try read($0) })
    }
}

/// In bytes of JSON. A header has a few hundred, and more if it brings a new schedule or finalizer policy.
private let longestHeader = 2 << 20
/// The same for lists that grow with the chain or with nodeos's configuration.
private let longestList = 4 << 20
/// `unknown_block_exception`. `block_validate_exception` belongs to the same family but is not meant here.
private let unknownBlock: Int64 = 3_100_002

private let anotherBlock = NodeosFailure.garbage("it is about another block")

// MARK: - nodeos itself

extension NodeosCall<NodeosInfo> {
    public static var info: Self { Self(api: .chain, name: "get_info") { try NodeosDocuments.info($0) } }
}

extension NodeosCall<Bool> {
    public static var isPaused: Self { Self(api: .producer, name: "paused") { try NodeosDocuments.bool($0) } }
}

extension NodeosCall<Void> {
    public static var pause: Self { Self(api: .producer, name: "pause") { _ in } }
    public static var resume: Self { Self(api: .producer, name: "resume") { _ in } }

    /// Closes the link that nodeos has dialled at this address, which it then dials no more until it restarts.
    public static func disconnect(_ peer: String) -> Self {
        let text = peer.unicodeScalars.map {
            $0.isPrintable && $0 != "\"" && $0 != "\\" ? String($0) : $0.escapedForJSON
        }
        return Self(api: .net, name: "disconnect", body: "\"\(text.joined())\"") { _ in }
    }

    /// Sends a transaction of prodha's own, whatever becomes of it.
    public static func transaction(_ json: String) -> Self {
        Self(api: .chain, name: "send_transaction", body: json) { _ in }
    }
}

extension NodeosCall<String> {
    /// The path of the new file. nodeos does nothing else while it writes, and answers when the block is irreversible.
    /// That can take hours, so only the end of the connection ends the wait.
    public static var createSnapshot: Self {
        Self(api: .producer, name: "create_snapshot", timeout: .hours(365 * 24)) { json in
            var scanner = JSONScanner(json)
            guard let path = try scanner.strings(named: "snapshot_name")["snapshot_name"] else {
                throw NodeosFailure.garbage("it names no file")
            }
            return path
        }
    }
}

extension NodeosCall<BlockLists> {
    public static var blockLists: Self {
        Self(api: .producer, name: "get_whitelist_blacklist", maxAnswerBytes: longestList) { try BlockLists(json: $0) }
    }
}

extension NodeosCall<[NodeosConnection]> {
    public static var connections: Self {
        Self(api: .net, name: "connections", maxAnswerBytes: longestList) { try NodeosDocuments.connections($0) }
    }
}

extension NodeosCall<DatabaseSize> {
    /// An operator may serve it at either of nodeos's addresses.
    public static func databaseSize(besideChainAPI: Bool = false) -> Self {
        Self(api: .databaseSize, name: "get", isBesideChainAPI: besideChainAPI) { try NodeosDocuments.databaseSize($0) }
    }
}

// MARK: - Blocks

extension NodeosCall<BlockInfo> {
    /// The block of this height in nodeos's chain.
    public static func blockInfo(at number: UInt32) -> Self {
        Self(api: .chain, name: "get_block_info", body: #"{"block_num":\#(number)}"#) { json in
            let block = try NodeosDocuments.blockInfo(json)
            guard block.id.blockNumber == number else { throw anotherBlock }
            return block
        }
    }
}

extension NodeosCall<NodeosHeader> {
    /// On whichever branch nodeos has the block.
    public static func header(of id: BlockID) -> Self { header(id.hex) { $0 == id } }

    public static func header(at number: UInt32) -> Self { header("\(number)") { $0.blockNumber == number } }

    private static func header(_ numberOrID: String, isWanted: @escaping @Sendable (BlockID) -> Bool) -> Self {
        Self(api: .chain, name: "get_block_header", body: naming(numberOrID), maxAnswerBytes: longestHeader) { json in
            let header = try NodeosDocuments.header(json)
            guard isWanted(header.id) else { throw anotherBlock }
            return header
        }
    }
}

extension NodeosCall<FeedBlock> {
    /// The whole block, packed.
    public static func rawBlock(_ id: BlockID) -> Self { rawBlock(id.hex) { $0 == id } }

    /// The block of this height in nodeos's chain.
    public static func rawBlock(at number: UInt32) -> Self { rawBlock("\(number)") { $0.blockNumber == number } }

    private static func rawBlock(_ numberOrID: String, isWanted: @escaping @Sendable (BlockID) -> Bool) -> Self {
        Self(
            api: .chain, name: "get_raw_block", body: naming(numberOrID),
            timeout: TimeAmount(NodeosRequest.rawBlockTimeout),
            maxAnswerBytes: SignedBlock.longestJSON
        ) { json in
            let block = try FeedBlock(SignedBlock(json: json).bytes)
            guard isWanted(block.id) else { throw anotherBlock }
            return block
        }
    }
}

extension NodeosCall<[String]> {
    /// The ids of a block's transactions, as nodeos computes them. Fails unless the block is in nodeos's chain.
    public static func transactionIDs(in id: BlockID) -> Self {
        Self(
            api: .chain, name: "get_block", body: naming("\(id.blockNumber)"), maxAnswerBytes: SignedBlock.longestJSON
        ) { json in
            guard try NodeosDocuments.blockInfo(json).id == id else { throw anotherBlock }
            return try NodeosDocuments.transactionIDs(json)
        }
    }
}

private func naming(_ numberOrID: String) -> String { #"{"block_num_or_id":"\#(numberOrID)"}"# }

// MARK: - Producers and finalizers

extension NodeosCall<ActiveSchedule> {
    public static var schedule: Self {
        Self(api: .chain, name: "get_producer_schedule") { try NodeosDocuments.activeSchedule($0) }
    }
}

extension NodeosCall<FinalizerInfo> {
    /// Since Spring 1.0.
    public static var finalizerInfo: Self {
        Self(api: .chain, name: "get_finalizer_info", maxAnswerBytes: longestList) {
            try NodeosDocuments.finalizerInfo($0)
        }
    }
}

// The calls below read tables of the system contract, and fail if it has no such table.

extension NodeosCall<SigningAuthority?> {
    /// Nil if the producer is not registered, or has unregistered.
    public static func registeredAuthority(of producer: Name, contract: Name) -> Self {
        rows("producers", of: producer, contract: contract) {
            try NodeosDocuments.registeredAuthority($0, of: producer)
        }
    }
}

extension NodeosCall<FinalizerKey?> {
    /// Nil if the producer has none.
    public static func activeFinalizerKey(of producer: Name, contract: Name) -> Self {
        rows("finalizers", of: producer, contract: contract) {
            try NodeosDocuments.activeFinalizerKey($0, of: producer)
        }
    }
}

extension NodeosCall<[FinalizerKey]> {
    public static func finalizerKeys(of producer: Name, contract: Name) -> Self {
        rows("finkeys", of: producer, index: 2, contract: contract) {
            try NodeosDocuments.finalizerKeys($0, of: producer)
        }
    }
}

extension NodeosCall {
    /// - Parameter index: the table's index whose key is the producer's name.
    fileprivate static func rows(
        _ table: String, of producer: Name, index: Int = 1, contract: Name,
        read: @escaping @Sendable ([UInt8]) throws -> Answer
    ) -> Self {
        let query = """
            {"json":true,"code":"\(contract)","scope":"\(contract)","table":"\(table)","key_type":"name",\
            "index_position":"\(index)","lower_bound":"\(producer)","upper_bound":"\(producer)","limit":100}
            """
        return Self(api: .chain, name: "get_table_rows", body: query, read: read)
    }
}
