// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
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

    enum Setting {
        case soleProducer
        /// Peers lack old blocks, and end their processes in order to rejoin.
        case survivors
        /// An answer waits until its block is irreversible, and that block need not be in the log.
        case otherProducers
    }

    private struct State {
        /// The block of each transaction that was reported as committed, by transaction ID.
        var committed: [String: (number: Int, blockID: String)] = [:]
        /// Transactions whose outcome was reported as unknown, or that got no answer.
        var open: Set<String> = []
        /// The transactions that nodeos refused or that expired, each with the reason.
        var refused: [String: String] = [:]
        /// The first answer that broke a guarantee.
        var violation: Violation?
        var unanswered = 0
        var latencies: [Duration] = []
        var stops = false
    }

    private let machines: [Machine]
    private let setting: Setting
    private let state = Mutex(State())

    init(_ machines: [Machine], in setting: Setting) { (self.machines, self.setting) = (machines, setting) }

    private var kept: Int { state.withLock { $0.committed.count } }

    /// Runs `test` while the clients submit transactions, and then compares their answers with the blocks of `outside`.
    func check(against outside: Nodeos, after test: () async throws -> Void) async throws {
        let bound = setting == .otherProducers ? RivalChain.patience : Bound.outcome
        try await alongside(run, stop: stop) {
            try await eventually("transactions are committed", within: bound) { kept > 20 }
            try await test()
            let before = kept
            try await eventually("transactions are committed again", within: bound) { kept > before + 20 }
        }
        try await compare(with: outside, upTo: try await endOfLifetimes(at: outside, within: bound))
    }

    private func stop() { state.withLock { $0.stops = true } }

    private func run() async throws {
        try await withThrowingTaskGroup { group in
            for machine in machines {
                for _ in 0..<Self.clients { group.addTask { await self.client(of: machine) } }
            }
            try await group.waitForAll()
        }
        if let violation = state.withLock({ $0.violation }) { throw violation }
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
        let timeout = [1000, 4000, setting == .otherProducers ? 40_000 : 20_000].randomElement() ?? 1000
        let response: Response
        do {
            response = try await peer.post(
                "/v1/chain/send_transaction?timeout_ms=\(timeout)", transaction,
                within: .milliseconds(timeout) + Bound.call)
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
            guard setting != .otherProducers else { return }
            // The peer reported the block, so its log must have it. The call throws if the peer was killed meanwhile.
            let log = try await peer.get("/v1/prodha/block?id=\(block)")
            if log.status != 200 { violate("\(id): block \(number) is not in peer \(peer.id)'s log: \(log)") }
        case 408:
            guard response.leavesOutcomeOpen,
                response.json?["error.details.transaction_id"]?.string == id
            else { return violate("\(response)") }
            // Only a general error that has come twice ends the wait early, and the response then has it.
            let error = response.json?["error.details.refusal"]
            let hasGeneralError = error?["code"]?.int == 500 && error?["error.name"]?.string != "tx_duplicate"
            if took < .milliseconds(timeout) - .milliseconds(5), !hasGeneralError, !hasJustEnded(peer) {
                violate("408 after \(took), not \(timeout) ms: \(response)")
            }
            _ = state.withLock { $0.open.insert(id) }
        case 503 where response.leavesOutcomeOpen: _ = state.withLock { $0.open.insert(id) }
        case 400, 401, 500: state.withLock { $0.refused[id] = response.text }
        default: violate("\(response)")
        }
    }

    /// A peer that ends answers its clients first.
    private func hasJustEnded(_ peer: Peer) -> Bool {
        setting == .survivors
            && peer.log.split(separator: "\n").suffix(100).contains { $0.contains("starts again without data") }
    }

    private func violate(_ text: String) {
        state.withLock { $0.violation = $0.violation ?? Violation(description: text) }
    }

    /// Waits for an irreversible block that comes after the last transaction's expiration, and returns its number. The
    /// clients must have stopped.
    private func endOfLifetimes(at outside: Nodeos, within bound: Duration) async throws -> Int {
        try await Task.sleep(for: .seconds(Self.lifetime + 1))
        let end = try await outside.head().number + 2
        try await eventually("block \(end) is irreversible", within: bound) {
            try await outside.info()["last_irreversible_block_num"]?.int ?? 0 > end + 1
        }
        return end
    }

    private func compare(with outside: Nodeos, upTo head: Int) async throws {
        let (committed, open, refused) = state.withLock { ($0.committed, $0.open, $0.refused) }
        var places: [String: [Int]] = [:]
        for number in 1...head {
            let block = try await outside.ask("/v1/chain/get_block", ["block_num_or_id": .string("\(number)")])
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
        for id in open { try await tell(id, place: places[id]?.first) }
        let states = state.withLock { $0.latencies.sorted() }
        print(
            """
            promises: \(committed.count) kept; \(open.count) left open (\(state.withLock { $0.unanswered }) without an answer), \
            of them \(open.count { places[$0] != nil }) in the chain; \(refused.count) refused; \
            median \(states.isEmpty ? .zero : states[states.count / 2]), longest \(states.last ?? .zero)
            """)
    }

    /// Checks what every peer reports about a transaction whose outcome was unknown.
    private func tell(_ id: String, place: Int?) async throws {
        let (isInChain, hasAllBlocks) = (place != nil, setting == .soleProducer)
        for machine in machines where machine.peer.runs {
            let document = try await machine.peer.get("/v1/prodha/transaction?id=\(id)").document()
            let reportedState = document["state"]?.string
            let allowed = isInChain ? ["committed"] + (hasAllBlocks ? [] : ["unknown"]) : ["expired", "unknown"]
            guard let reportedState, allowed.contains(reportedState) else {
                throw Violation(description: "peer \(machine.peer.id), in the chain \(isInChain): \(document)")
            }
            if let place, let from = document["not_in_blocks.from"]?.int, let to = document["not_in_blocks.to"]?.int,
                from <= place, place <= to
            {
                throw Violation(description: "peer \(machine.peer.id), in block \(place): \(document)")
            }
            if !isInChain, hasAllBlocks {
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
    _ settings: GroupSettings = GroupSettings(), in setting: Promises.Setting = .soleProducer,
    environment: (Peer) -> [String: String] = { _ in [:] }, prepare: (GuardedChain) async throws -> Void = { _ in },
    _ test: (GuardedChain) async throws -> Void
) async throws {
    try await withGuardedChain(settings, environment: environment, prepare: prepare) { chain in
        try await Promises(chain.machines, in: setting).check(against: chain.outside) { try await test(chain) }
    }
}

extension Response {
    /// Whether this answer promises nothing about its transaction. A number in `error.code` would make a 503 a refusal.
    var leavesOutcomeOpen: Bool {
        status == 408 && reason == "transaction_unknown" || status == 503 && json?["error.code"]?.int == nil
    }
}
