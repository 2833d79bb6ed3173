// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Testing

@testable import Harness

/// Well-formed p2p sessions from a node that has no key and sends false data.
private struct UnlistedNode {
    private var state: UInt64

    init(seed: UInt64) { state = seed }

    /// A linear congruential generator with Knuth's constants; its high bits are the good ones.
    private mutating func number(below bound: Int) -> Int {
        state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return Int(state >> 33) % bound
    }

    private mutating func bytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8(number(below: 256)) } }

    /// - Parameter info: a nodeos's answer to `get_info`.
    mutating func session(_ info: JSON) throws -> [UInt8] {
        let head = try #require(info["head_block_id"]?.string.flatMap { BlockID(hex: $0) })
        let slot = try Heights.slot(try #require(info["head_block_time"]?.string))
        var stream: [UInt8] = []
        if number(below: 4) > 0 {
            stream = try RawLink.handshake(info, isCaughtUp: number(below: 4) > 0, version: 1216)
        }
        var parent = head
        for _ in 0...number(below: 6) {
            switch number(below: 8) {
            case 0, 1:
                let vote = parent.checksum.bytes + [1, 96] + bytes(96) + [0xc0, 1] + bytes(192)
                stream += RawLink.frame(9, vote)
            case 2...4:
                // A forged block, and perhaps later a child of it.
                let time = BlockTimestamp(slot: UInt32(slot + [1, 2, 13, 1000][number(below: 4)]))
                let producer = try Name(["eosio", RivalChain.name, "nobody"][number(below: 3)])
                let block = try BlockBuilder(previous: parent, timestamp: time, producer: producer).build()
                parent = try BlockHeader(parsingPrefixOf: block).id
                stream += RawLink.frame(7, block)
            case 5: stream += RawLink.frame(3, bytes(32))
            case 6: stream += RawLink.frame(6, RawLink.little(UInt32(2)) + RawLink.little(head.blockNumber + 1))
            default: stream += RawLink.frame(2, [UInt8(number(below: 12)), 0, 0, 0] + bytes(32))
            }
        }
        return stream
    }
}

extension Guarded {
    /// Nothing that an unlisted node sends decides whether the group produces.
    @Suite struct UnlistedNodeTests {
        @Test(arguments: [false, true]) func productionGoesOnDuringHostileSessions(isSole: Bool) async throws {
            try await RivalChain.run(isGuardingAll: isSole) { chain in
                if !isSole { try await chain.elect([RivalChain.name, "eosio"]) }
                var node = UnlistedNode(seed: 1)
                for round in 0..<rounds {
                    let leader = try await chain.group.producer()
                    let goal = try await leader.peer.committedHeight() + 14
                    var sessions = 0
                    try await eventually("the group commits 14 more blocks", within: RivalChain.patience) {
                        // One session for each block or so, to every gate.
                        let info = try await chain.rival.info()
                        for machine in chain.machines {
                            let link = try RawLink(port: machine.gatePort)
                            try link.send(try node.session(info))
                            _ = try link.isClosed(within: .milliseconds(100))
                            sessions += 1
                        }
                        return try await leader.peer.committedHeight() >= goal && sessions >= 30
                    }
                    for machine in chain.machines {
                        let status = try await machine.status()
                        #expect(status["signed_elsewhere"] == .null, "round \(round): \(status)")
                        #expect(machine.peer.log.firstMatch(of: /finalizers' votes|other producers/) == nil)
                    }
                    // The state left by the hostile sessions must not keep a successor from producing.
                    try await leader.kill(.prodha)
                    let next = try await chain.group.producer()
                    let height = try await next.peer.committedHeight()
                    try await eventually("the successor commits a block") {
                        try await next.peer.committedHeight() > height
                    }
                    try await leader.restart(.prodha)
                }
            }
        }
    }
}
