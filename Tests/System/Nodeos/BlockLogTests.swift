// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// A guarded nodeos keeps a complete block log, however often prodha fed it blocks.
    @Suite struct BlockLogTests {
        @Test func everyNodeosStartsAgainHasAllBlocksAndCanBeSyncedFrom() async throws {
            try await withGuardedChain(.calm) { chain in
                for round in 0..<max(rounds, 3) {
                    let leader = try await chain.producer()
                    let others = chain.others(than: leader)
                    let target = others[round % others.count]
                    // The leader learns within a second that the other nodeos is well.
                    try await eventually("leadership is handed over") {
                        try await leader.peer.post("/v1/prodha/transfer", ["to": .int(target.peer.id)]).status == 200
                    }
                    try #require(try await chain.producer() === target)
                    try await chain.settles()
                }
                for machine in chain.machines {
                    try await machine.nodeos.terminate()
                    try await machine.nodeos.startAndServe()
                    let last = try #require(try await machine.nodeos.info()["last_irreversible_block_num"]?.int)
                    for number in 2...last {
                        let block = try await machine.nodeos.post(
                            "/v1/chain/get_raw_block", ["block_num_or_id": .string("\(number)")])
                        try #require(block.status == 200, "peer \(machine.peer.id), block \(number): \(block)")
                    }
                    let fresh = try Nodeos(.nobody, in: chain.cluster.directory.appending(path: "f\(machine.peer.id)"))
                    defer { fresh.killNow() }
                    try await fresh.startAndServe(.usual, chain.dialling([machine]))
                    try await chain.settles([fresh])
                }
            }
        }
    }

    /// Finalizers' votes, as an outside node hears them. Without Savanna there are none.
    @Suite(.enabled("Leap has no finalizers") { try await Nodeos.isSpring() })
    struct VoteTests {
        @Test func noVoteComesBeforeItsBlock() async throws {
            try await withGuardedChain { chain in
                for _ in 0..<max(rounds, 3) {
                    let machine = try await chain.producer()
                    let link = try RawLink(port: machine.gatePort)
                    try link.send(try RawLink.handshake(try await machine.nodeos.info(), version: 1216))
                    var blocks: Set<[UInt8]> = []
                    var votes = 0
                    let end = ContinuousClock.now + .seconds(60)
                    while votes < 30, ContinuousClock.now < end {
                        let frame = try #require(try link.receive())
                        if frame.kind == 7 { blocks.insert(Self.id(ofBlock: frame.content)) }
                        guard frame.kind == 9 else { continue }
                        votes += 1
                        let id = Array(frame.content.prefix(32))
                        // An id begins with its number. The first votes may name blocks from before this session.
                        guard let first = blocks.min(by: { $0.lexicographicallyPrecedes($1) }) else { continue }
                        if id.lexicographicallyPrecedes(first) { continue }
                        try #require(blocks.contains(id), "a vote for a block that has not come")
                    }
                    #expect(votes >= 30)
                    let target = chain.others(than: machine)[0]
                    _ = try await machine.peer.post("/v1/prodha/transfer", ["to": .int(target.peer.id)])
                    try await chain.settles()
                }
                // Each nodeos has a key of its own, and its prodha knows it by its votes.
                var keys: Set<String> = []
                for machine in chain.machines {
                    let finalizers = try await machine.status()["finalizers"]?.array ?? []
                    try #require(finalizers.count == 1, "\(finalizers)")
                    #expect(finalizers[0]["shared"]?.bool == false)
                    keys.insert(try #require(finalizers[0]["public_key"]?.string))
                }
                #expect(keys == Set(Finalizer.all.prefix(3).map(\.publicKey)))
            }
        }

        private static func id(ofBlock packed: [UInt8]) -> [UInt8] {
            (try? BlockHeader(parsingPrefixOf: packed).id.checksum.bytes) ?? []
        }
    }
}
