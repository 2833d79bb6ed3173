// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Testing

@testable import Harness

/// Callers without a token, whose transactions of 2 kB inflate to a megabyte of empty extensions.
enum Flood {
    /// So many that a fast machine, too, needs longer than a lease to read one request of each.
    private static let callersForEachPeer = 800
    private static let requestsOfEachCaller = 10

    private static let request: [UInt8] = {
        let packed =
            "78daedc1210100000803b097a0bf230bb1d038026c4b8ee90a" + String(repeating: "00", count: 1014) + "3c2c1a730184"
        let body =
            #"{"signatures":["none"],"compression":"zlib","packed_context_free_data":"","packed_trx":"\#(packed)"}"#
        let head = "POST /v1/chain/send_transaction HTTP/1.1\r\nhost: localhost\r\ncontent-length: \(body.utf8.count)"
        return Array("\(head)\r\n\r\n\(body)".utf8)
    }()

    /// A busy machine can cause an election by itself, but not in each of three floods.
    /// - Parameter waitForBlocks: how long a flood lasts at least.
    static func costsNoElection(in chain: GuardedChain, _ waitForBlocks: () async throws -> Void) async throws {
        func term() async throws -> Int? { try await chain.producer().peer.status()["raft.term"]?.int }
        for _ in 0..<3 {
            let before = try #require(try await term())
            let overloads = try await overloads(in: chain)
            func keepsItsLeader() async throws -> Bool {
                do {
                    try await waitForBlocks()
                    return try await term() == before
                } catch let error as TimedOut {
                    throw Violation(description: "a flood has stopped the group: \(error)")
                }
            }
            let wasHarmless = try await during(at: chain.cluster.peers) {
                guard try await keepsItsLeader() else { return false }
                // A peer reads callers with a low priority, so on a busy machine it may not have met the flood yet.
                try await eventually("each peer runs out of room") {
                    zip(try await self.overloads(in: chain), overloads).allSatisfy { $0 > $1 }
                }
                return try await keepsItsLeader()
            }
            if wasHarmless { return }
        }
        throw Violation(description: "a flood has cost an election, three times in a row")
    }

    /// How many transactions each peer has had no room for.
    private static func overloads(in chain: GuardedChain) async throws -> [Int] {
        var counts: [Int] = []
        for peer in chain.cluster.peers {
            counts.append(try #require(try await peer.status()["transactions.overloaded"]?.int))
        }
        return counts
    }

    /// Sends them to every peer. The callers stay connected while `body` runs, because a peer drops the requests of one that
    /// has left.
    private static func during(at peers: [Peer], _ body: () async throws -> Bool) async throws -> Bool {
        OpenFiles.raise()
        let ports = peers.flatMap { repeatElement($0.apiPort, count: callersForEachPeer) }
        let requests = Array(repeatElement(request, count: requestsOfEachCaller).joined())
        let deadline = ContinuousClock.now + Bound.call
        let callers = try ports.map { try Socket(port: $0, deadline: deadline) }
        defer { withExtendedLifetime(callers) {} }
        for caller in callers { try caller.send(requests, deadline: deadline) }
        return try await body()
    }
}
