// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Synchronization
import Testing

@testable import Harness

/// Clients that continuously submit transactions to all peers, and check the answers against the chain.
final class Promises: Sendable {
    /// The lifetime is short, so that each transaction's outcome is known soon.
    static let lifetime = 12
    /// The number of clients for each peer.
    static let clients = 6

    private struct State {
        /// The block of each transaction that was reported as committed, by transaction ID.
        var committed: [String: (number: Int, blockID: String)] = [:]
        /// Transactions whose outcome was reported as unknown, or that got no answer.
        var open: Set<String> = []
        /// The transactions that nodeos refused or that expired, each with the reason.
        var refused: [String: String] = [:]
        /// An answer that broke a guarantee.
        var violation: Violation?
        var unanswered = 0
        var latencies: [Duration] = []
        var stops = false
    }

    private let machines: [Machine]
    /// Then peers lack old blocks, and end their processes in order to rejoin.
    private let hasSurvivors: Bool
    private let state = Mutex(State())

    init(_ machines: [Machine], hasSurvivors: Bool) { (self.machines, self.hasSurvivors) = (machines, hasSurvivors) }

    var kept: Int { state.withLock { $0.committed.count } }

    func stop() { state.withLock { $0.stops = true } }

    func run() async throws {
        try await withThrowingTaskGroup { group in
            for machine in machines {
                for _ in 0..<Self.clients { group.addTask { await self.client(of: machine) } }
            }
            try await group.waitForAll()
        }
    }

    private func client(of machine: Machine) async {
        var info: JSON?
        while !state.withLock({ $0.stops }) {
            // The reference block may come from any nodeos, and may be old.
            for other in machines where info == nil { info = try? await other.nodeos.info(within: .seconds(1)) }
            guard let known = info else { continue }
            do {
                let transaction = try NewAccount.transaction(known, lifetime: Self.lifetime)
                try await handIn(transaction, at: machine.peer)
            } catch {
                // The peer is dead.
                repeat {
                    try? await Task.sleep(for: .milliseconds(50))
                } while !machine.peer.runs && !state.withLock({ $0.stops }) && !Task.isCancelled
            }
            info = nil
        }
    }

    private func handIn(_ transaction: JSON, at peer: Peer) async throws {
        let id = try NewAccount.id(transaction)
        let start = ContinuousClock.now
        let timeout = [1000, 4000, 20_000].randomElement() ?? 1000
        let response: Response
        do {
            response = try await peer.post(
                "/v1/chain/send_transaction?timeout_ms=\(timeout)", transaction, within: .seconds(25))
        } catch {
            // The peer may have received the transaction, unless the connection was refused.
            state.withLock { state in
                state.unanswered += 1
                state.open.insert(id)
            }
            throw error
        }
        let took = ContinuousClock.now - start
        switch response.status {
        case 202:
            guard let number = response.json?["block_num"]?.int, let block = response.json?["block_id"]?.string,
                response.json?["transaction_id"]?.string == id
            else { return violate("a yes without its block: \(response)") }
            state.withLock { state in
                state.committed[id] = (number, block)
                state.latencies.append(took)
            }
            // The peer reported the block, so its log must have it. The call throws if the peer was killed meanwhile.
            let log = try await peer.get("/v1/prodha/block?id=\(block)")
            if log.status != 200 { violate("\(id): block \(number) is not in peer \(peer.id)'s log: \(log)") }
        case 408:
            guard response.reason == "transaction_unknown",
                response.json?["error.details.transaction_id"]?.string == id
            else { return violate("\(response)") }
            // Only a general error that has come twice ends the wait early, and the response then has it.
            let error = response.json?["error.details.refusal"]
            let hasGeneralError = error?["code"]?.int == 500 && error?["error.name"]?.string != "tx_duplicate"
            if took < .milliseconds(timeout) - .milliseconds(5), !hasGeneralError, !hasJustEnded(peer) {
                violate("408 after \(took), not \(timeout) ms: \(response)")
            }
            _ = state.withLock { $0.open.insert(id) }
        // A number in `error.code` would make it a refusal.
        case 503 where response.json?["error.code"]?.int == nil: _ = state.withLock { $0.open.insert(id) }
        case 500: state.withLock { $0.refused[id] = response.text }
        default: violate("\(response)")
        }
    }

    /// A peer that ends answers its clients first.
    private func hasJustEnded(_ peer: Peer) -> Bool {
        hasSurvivors
            && peer.log.split(separator: "\n").suffix(100).contains { $0.contains("starts again without data") }
    }

    private func violate(_ text: String) { state.withLock { $0.violation = Violation(description: text) } }

    /// Compares all answers with the chain. The clients must have stopped.
    func check(_ chain: GuardedChain) async throws {
        // Wait until the last transaction has expired.
        try await Task.sleep(for: .seconds(Self.lifetime + 1))
        try await chain.advances()
        let (committed, open, refused, violation) = state.withLock {
            ($0.committed, $0.open, $0.refused, $0.violation)
        }
        if let violation { throw violation }
        var places: [String: [Int]] = [:]
        let head = try await chain.outside.head().number
        for number in 1...head {
            let block = try await chain.outside.ask("/v1/chain/get_block", ["block_num_or_id": .string("\(number)")])
            let blockID = try #require(block["id"]?.string)
            for receipt in block["transactions"]?.array ?? [] {
                guard let id = receipt["trx.id"]?.string else { continue }
                places[id, default: []].append(number)
                if let promise = committed[id], promise.number != number || promise.blockID != blockID {
                    throw Violation(description: "\(id): promised in \(promise), is in \(number) \(blockID)")
                }
            }
        }
        for (id, numbers) in places where numbers.count > 1 {
            throw Violation(description: "\(id) is in blocks \(numbers)")
        }
        for (id, promise) in committed where places[id] == nil {
            throw Violation(description: "\(id): promised in block \(promise.number), is nowhere")
        }
        for (id, why) in refused where places[id] != nil {
            throw Violation(description: "\(id): refused, and is in \(places[id] ?? []): \(why)")
        }
        for id in open { try await tell(id, isInChain: places[id] != nil, chain) }
        let states = state.withLock { $0.latencies.sorted() }
        print(
            """
            promises: \(committed.count) kept; \(open.count) left open (\(state.withLock { $0.unanswered }) without an answer), \
            of them \(open.count { places[$0] != nil }) in the chain; \(refused.count) refused; \
            median \(states.isEmpty ? .zero : states[states.count / 2]), longest \(states.last ?? .zero)
            """)
    }

    /// Checks what every peer reports about a transaction whose outcome was unknown.
    private func tell(_ id: String, isInChain: Bool, _ chain: GuardedChain) async throws {
        for machine in chain.machines where machine.peer.runs {
            let document = try await machine.peer.get("/v1/prodha/transaction?id=\(id)").document()
            let reportedState = document["state"]?.string
            let allowed = isInChain ? ["committed"] + (hasSurvivors ? ["unknown"] : []) : ["expired", "unknown"]
            guard let reportedState, allowed.contains(reportedState) else {
                throw Violation(description: "peer \(machine.peer.id), in the chain \(isInChain): \(document)")
            }
            if !isInChain, !hasSurvivors {
                // The peer must report that it searched from the start of the chain.
                guard document["not_in_blocks.from"]?.int ?? 99 <= 2, document["not_in_blocks.to"]?.int ?? 0 > 2 else {
                    throw Violation(description: "peer \(machine.peer.id) does not say where it looked: \(document)")
                }
            }
        }
    }
}

/// Runs `test` on a guarded chain while clients submit transactions, and then checks the answers that they got.
func withPromises(
    _ settings: GroupSettings = GroupSettings(), hasSurvivors: Bool = false,
    environment: (Peer) -> [String: String] = { _ in [:] }, prepare: (GuardedChain) async throws -> Void = { _ in },
    _ test: (GuardedChain) async throws -> Void
) async throws {
    try await withGuardedChain(settings, environment: environment, prepare: prepare) { chain in
        let promises = Promises(chain.machines, hasSurvivors: hasSurvivors)
        try await alongside(promises.run, stop: promises.stop) {
            try await eventually("transactions are committed") { promises.kept > 20 }
            try await test(chain)
            let kept = promises.kept
            try await eventually("transactions are committed again") { promises.kept > kept + 20 }
        }
        try await promises.check(chain)
    }
}
