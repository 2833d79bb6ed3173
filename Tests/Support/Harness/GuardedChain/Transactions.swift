// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Crypto
import Foundation
import Keys
import Synchronization
import Testing

/// An action of `eosio` on its own account, signed with EOSIO's well-known development key.
struct EosioAction {
    let name: String
    let data: [UInt8]

    /// The body of a `push_transaction` call. `info` is an answer of `get_info`; it may be some seconds old.
    /// - Parameters:
    ///   - lifetime: in seconds of this machine's clock.
    ///   - tail: bytes behind the transaction, which nodeos passes over.
    static func transaction(
        _ actions: [EosioAction], _ info: JSON, lifetime: Int = 60, tail: [UInt8] = []
    ) throws -> JSON {
        let key = try PrivateKey(text: Nodeos.developmentWIF)
        let chain = try #require(info["chain_id"]?.string.flatMap { Checksum256(hex: $0) })
        let anchor = try #require(info["last_irreversible_block_id"]?.string.flatMap { BlockID(hex: $0) })
        let (eosio, active) = (try Name("eosio"), try Name("active"))
        var packed = bytes(UInt32(clamping: Int(Date().timeIntervalSince1970) + lifetime))
        packed += bytes(UInt16(truncatingIfNeeded: anchor.blockNumber)) + anchor.checksum.bytes[8..<12]
        // No limits, no delay, no context-free action.
        packed += [0, 0, 0, 0, UInt8(actions.count)]
        for action in actions {
            packed += bytes(eosio.rawValue) + bytes(try Name(action.name).rawValue)
            packed += [1] + bytes(eosio.rawValue) + bytes(active.rawValue) + length(action.data) + action.data
        }
        packed += [0]
        let digest = SHA256.hash(data: chain.bytes + packed + [UInt8](repeating: 0, count: 32))
        let signature = try key.sign(try #require(Checksum256(Array(digest))))
        return [
            "signatures": [.string(signature.text)], "compression": "none", "packed_context_free_data": "",
            "packed_trx": .string(Block.hex(packed + tail)),
        ]
    }

    /// A new account, which needs no contract.
    static func newAccount(_ name: Name) throws -> EosioAction {
        // One key of weight 1, threshold 1; no accounts, no waits.
        let key = try PublicKey(text: Nodeos.developmentKey)
        let authority = bytes(UInt32(1)) + [1] + key.packed + bytes(UInt16(1)) + [0, 0]
        let eosio = bytes(try Name("eosio").rawValue)
        return EosioAction(name: "newaccount", data: eosio + bytes(name.rawValue) + authority + authority)
    }

    /// The length of `data` as a varuint. It must not exceed 16383.
    static func length(_ data: [UInt8]) -> [UInt8] {
        data.count < 128 ? [UInt8(data.count)] : [UInt8(data.count & 127 | 128), UInt8(data.count >> 7)]
    }

    static func bytes(_ value: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: value.littleEndian) { Array($0) }
    }
}

extension Nodeos {
    /// On a busy machine a contract may exceed the 30 ms that Leap allows a transaction. The transaction then has no
    /// effect, and is submitted again.
    func push(_ actions: [EosioAction]) async throws {
        try await eventually("nodeos takes the transaction") {
            let info = try await self.info()
            try await self.ask("/v1/chain/push_transaction", try EosioAction.transaction(actions, info))
            return true
        }
    }
}

/// A unique transaction.
enum NewAccount {
    private static let alphabet = Array("abcdefghijklmnopqrstuvwxyz12345")

    static func transaction(_ info: JSON, lifetime: Int = 60, tail: [UInt8] = []) throws -> JSON {
        let name = try Name("t" + String((0..<11).compactMap { _ in alphabet.randomElement() }))
        return try EosioAction.transaction([.newAccount(name)], info, lifetime: lifetime, tail: tail)
    }

    /// The ID of a transaction that `transaction` built without a tail.
    static func id(_ transaction: JSON) throws -> String {
        let hex = try #require(transaction["packed_trx"]?.string)
        let packed = stride(from: 0, to: hex.count, by: 2).compactMap { UInt8(hex.dropFirst($0).prefix(2), radix: 16) }
        return SHA256.hash(data: packed).map { String(format: "%02x", $0) }.joined()
    }
}

/// Sends a steady flow of different transactions to each nodeos, so that no two of them produce the same block.
final class Traffic: Sendable {
    private struct State {
        /// Between two transactions for one nodeos.
        var pause = Duration.milliseconds(150)
        var accepted = 0
        var refusal: String?
        var stops = false
    }

    private let nodes: [Nodeos]
    private let state = Mutex(State())

    init(_ nodes: [Nodeos]) {
        self.nodes = nodes
    }

    var accepted: Int { state.withLock { $0.accepted } }
    /// The error of the last transaction that was not accepted.
    var refusal: String? { state.withLock { $0.refusal } }

    func slowDown(to pause: Duration) { state.withLock { $0.pause = pause } }

    func stop() {
        state.withLock { $0.stops = true }
    }

    func run() async throws {
        try await withThrowingTaskGroup { group in
            for node in nodes {
                group.addTask { await self.feed(node) }
            }
            try await group.waitForAll()
        }
    }

    private func feed(_ node: Nodeos) async {
        var info: (JSON, since: ContinuousClock.Instant)?
        while !state.withLock({ $0.stops }) {
            do {
                let now = ContinuousClock.now
                if info.map({ now - $0.since > .seconds(5) }) ?? true {
                    info = (try await node.info(within: .seconds(1)), now)
                }
                guard let info else { continue }
                let transaction = try NewAccount.transaction(info.0)
                try await node.ask("/v1/chain/push_transaction", transaction, within: .seconds(1))
                state.withLock { $0.accepted += 1 }
            } catch {
                // The nodeos is dead, suspended or wiped.
                info = nil
                state.withLock { $0.refusal = "\(error)" }
            }
            try? await Task.sleep(for: state.withLock { $0.pause })
        }
    }
}
