// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import HTTP
import Keys
import NIOCore
import NIOHTTP1
import NodeosAPI

/// Sends transactions to the peers in turn. Each creates an account, so that no two blocks are alike: an empty block
/// could be produced twice without being detected as a fork.
struct TransactionFlow: Sendable {
    /// Several transactions for each block.
    private static let interval = Duration.milliseconds(150)
    /// Longer than another peer needs to take over.
    private static let timeoutMS: Int64 = 10_000
    /// The most transactions in flight. They pile up while no peer produces.
    private static let maxWaiting = 32
    /// How long a transaction stays valid, in seconds.
    private static let lifetime: Int64 = 60

    /// Provides the reference block of the transactions.
    let node: NodeosClient
    /// Without peers the transactions go to `node`, as they do on a public chain, and nothing is reported.
    let peers: [PeerAPI]
    /// Account names are derived from consecutive numbers, which must be new to the chain.
    let firstNumber: UInt64
    /// Called when a peer reports that a transaction is in a committed block.
    let report: @Sendable (_ transaction: String, _ block: BlockID) async -> Void

    /// Runs until the task is cancelled.
    func run() async throws {
        let key = try PrivateKey(text: DevelopmentKey.privateText)
        await withTaskGroup(of: Void.self) { group in
            var (number, waiting) = (firstNumber, 0)
            while !Task.isCancelled {
                if let info = await node.ask(.info), let json = try? Self.newAccount(Self.name(number), on: info, key) {
                    let peer = peers.isEmpty ? nil : peers[Int(number % UInt64(peers.count))]
                    group.addTask {
                        if let peer { await send(json, to: peer) } else { await node.ask(.transaction(json)) }
                    }
                    waiting += 1
                }
                number += 1
                if waiting >= Self.maxWaiting {
                    await group.next()
                    waiting -= 1
                }
                try? await Task.sleep(for: Self.interval)
            }
        }
    }

    private func send(_ json: String, to peer: PeerAPI) async {
        let answer = try? await peer.post(
            "/v1/chain/send_transaction?timeout_ms=\(Self.timeoutMS)", type: "application/json",
            body: ByteBuffer(string: json), timeout: .milliseconds(Self.timeoutMS + 1000))
        guard let answer, answer.status == .accepted, let document = JSONValue.parse(answer.body.readableBytesView),
            let transaction = document["transaction_id"]?.text, let block = document["block_id"]?.blockID
        else { return }
        await report(transaction, block)
    }

    /// Twelve characters that differ for all numbers below 31 to the power of 10.
    static func name(_ number: UInt64) throws -> Name {
        let letters = Array("abcdefghijklmnopqrstuvwxyz12345")
        var (rest, text) = (number, "")
        for _ in 0..<10 {
            text = String(letters[Int(rest % 31)]) + text
            rest /= 31
        }
        return try Name("tx" + text)
    }

    /// The body of `send_transaction` for a new account, which has the development key.
    static func newAccount(_ account: Name, on info: NodeosInfo, _ key: PrivateKey) throws -> String {
        // One key that is enough: threshold 1, weight 1, no accounts, no waits (`authority` in contract_types.hpp).
        let authority = [1, 0, 0, 0, 1] + key.publicKey.packed + [1, 0, 0, 0]
        let eosio = try Name("eosio")
        let names: [UInt8] = .littleEndian(eosio.rawValue) + .littleEndian(account.rawValue)
        return try action("newaccount", names + authority + authority, on: info, key)
    }

    /// The body of `send_transaction` for an action of `eosio` on its own account.
    static func action(_ name: String, _ data: [UInt8], on info: NodeosInfo, _ key: PrivateKey) throws -> String {
        let eosio = try Name("eosio")
        return try key.signedTransaction(
            contract: eosio, action: Name(name), actor: eosio, permission: Name("active"), data: data,
            chainID: info.chainID, reference: info.irreversible,
            expiration: UInt32(truncatingIfNeeded: info.headTime.unixMilliseconds / 1000 + lifetime))
    }
}

/// The newest transactions that peers reported as committed, by their blocks.
struct TransactionTally: Sendable {
    /// Enough for more than an hour.
    private static let kept = 25_000

    private(set) var byBlock: [BlockID: Set<String>] = [:]
    private var order: [BlockID] = []
    private(set) var count = 0

    mutating func append(_ transaction: String, in block: BlockID) {
        if byBlock[block] == nil { order.append(block) }
        if byBlock[block, default: []].insert(transaction).inserted { count += 1 }
        while count > Self.kept, order.count > 1 {
            count -= byBlock.removeValue(forKey: order.removeFirst())?.count ?? 0
        }
    }
}
