// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Deflate
import DemoAndBench
import Testing
import Vocabulary

@testable import Harness

/// Callers without a token, whose transactions of 2 kB inflate to a megabyte of empty extensions.
enum Flood {
    /// Several times as many as may wait for a peer's parser.
    private static let callersForEachPeer: UInt8 = 200
    private static let requestsOfEachCaller = 10

    /// Each caller has a transaction of its own. Copies of one would be refused for their number, after a peer has read
    /// them all, and so would not show that its reading is bounded.
    private static let requestsByCaller: [[UInt8]] = (0..<callersForEachPeer).map { caller in
        // The caller is the first byte of the expiration. The last three bytes count the extensions.
        let header = [caller] + [UInt8](repeating: 0, count: 14) + [0xc8, 0xa6, 0x15]
        let packed = Hex.encode(deflated(header + [UInt8](repeating: 0, count: 3 * 349_000)))
        let body =
            #"{"signatures":["none"],"compression":"zlib","packed_context_free_data":"","packed_trx":"\#(packed)"}"#
        let head = "POST /v1/chain/send_transaction HTTP/1.1\r\nhost: localhost\r\ncontent-length: \(body.utf8.count)"
        return Array(String(repeating: "\(head)\r\n\r\n\(body)", count: requestsOfEachCaller).utf8)
    }

    /// A busy machine can cause an election by itself, but not in each of three floods.
    /// - Parameter waitForBlocks: how long a flood lasts at least.
    static func costsNoElection(in chain: GuardedChain, _ waitForBlocks: () async throws -> Void) async throws {
        func term() async throws -> Int? { try await chain.producer().peer.status()["raft.term"]?.int }
        for _ in 0..<3 {
            let before = try #require(try await term())
            let overloads = try await overloads(in: chain)
            func keepsItsLeader() async throws -> Bool {
                try await whereTimeOutMeans("a flood has stopped the group") {
                    try await waitForBlocks()
                    return try await term() == before
                }
            }
            let wasHarmless = try await during(at: chain.cluster.peers) {
                guard try await keepsItsLeader() else { return false }
                try await eachPeerRunsOutOfRoom(in: chain, since: overloads)
                return try await keepsItsLeader()
            }
            if wasHarmless { return }
        }
        throw Violation(description: "a flood has cost an election, three times in a row")
    }

    /// A peer reads callers with a low priority, so on a busy machine it may not have met the flood yet.
    private static func eachPeerRunsOutOfRoom(in chain: GuardedChain, since before: [Int]) async throws {
        try await whereTimeOutMeans("a flood was read without a bound") {
            try await eventually("each peer runs out of room") {
                zip(try await overloads(in: chain), before).allSatisfy { $0 > $1 }
            }
        }
    }

    /// Reports a wait in `body` that runs out as a broken promise.
    private static func whereTimeOutMeans<T>(_ fault: String, _ body: () async throws -> T) async throws -> T {
        do {
            return try await body()
        } catch let error as TimedOut {
            throw Violation(description: "\(fault): \(error)")
        }
    }

    /// How many transactions each peer has had no room for.
    private static func overloads(in chain: GuardedChain) async throws -> [Int] {
        var counts: [Int] = []
        for peer in chain.cluster.peers {
            counts.append(try #require(try await peer.status()["transactions.overloaded"]?.int))
        }
        return counts
    }

    /// Sends each caller's requests to every peer. The callers stay connected while `body` runs, because a peer drops the
    /// requests of one that has left.
    private static func during(at peers: [Peer], _ body: () async throws -> Bool) async throws -> Bool {
        OpenFiles.raise()
        let calls = peers.flatMap { peer in requestsByCaller.map { (port: peer.apiPort, requests: $0) } }
        let deadline = ContinuousClock.now + Bound.call
        let callers = try calls.map { try Socket(port: $0.port, deadline: deadline) }
        defer { withExtendedLifetime(callers) {} }
        for (caller, call) in zip(callers, calls) { try caller.send(call.requests, deadline: deadline) }
        return try await body()
    }
}
