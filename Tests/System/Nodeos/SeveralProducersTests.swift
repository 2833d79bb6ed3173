// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Keys
import Testing

import struct DemoAndBench.HostCallContract

@testable import Harness

extension Guarded {
    /// The group is one of two producers of its chain.
    @Suite struct SeveralProducersTests {
        private static let rival = RivalChain.name

        private func producers(_ node: Nodeos, last count: Int) async throws -> [String] {
            let top = try await node.head().number
            var names: [String] = []
            for number in max(2, top - count + 1)...top {
                let block = try await node.ask("/v1/chain/get_block_info", ["block_num": .int(number)])
                names.append(try #require(block["producer"]?.string))
            }
            return names
        }

        /// Waits until both have made blocks after `height`, so that each had a turn on the other's.
        private func bothHaveTurns(_ node: Nodeos, after height: Int) async throws {
            try await eventually("both producers make blocks", within: .seconds(60)) {
                let count = try await node.head().number - height
                guard count > 0 else { return false }
                let names = Set(try await producers(node, last: count))
                guard names == ["eosio", Self.rival] else { throw TimedOut(description: "\(names)") }
                return true
            }
        }

        /// A guarded chain on which another producer has every other turn.
        private func withRival(_ test: (GuardedChain, Nodeos) async throws -> Void) async throws {
            func guardOne(_ chain: GuardedChain) throws {
                try chain.machines.forEach(RivalChain.guardOwnBlocksOnly)
            }
            try await withGuardedChain(GroupSettings(hasGaps: true), prepare: guardOne) { chain in
                let rival = try Nodeos(.nobody, in: chain.cluster.directory.appending(path: "rival"))
                try await rival.startAndServe(
                    .usual,
                    chain.dialling(chain.machines) + [
                        "--producer-name", Self.rival, "--signature-provider",
                        "\(RivalChain.key)=KEY:\(RivalChain.privateKey)",
                    ])
                defer { rival.killNow() }
                try await rival.resume()
                let leader = try await chain.producer()
                try await leader.nodeos.push([
                    try HostCallContract.schedule.install(), try .newAccount(Name(Self.rival)),
                ])
                try await chain.advances(by: 2)
                let schedule = [(Self.rival, RivalChain.key), ("eosio", Nodeos.developmentKey)]
                try await leader.nodeos.push([try HostCallContract.propose(schedule)])
                try await bothHaveTurns(chain.outside, after: chain.outside.head().number)
                try await test(chain, rival)
            }
        }

        @Test func onlyTheGroupsOwnBlocksAreHeldAndTheOthersPass() async throws {
            try await withRival { chain, rival in
                for round in 0..<rounds {
                    let machine = try await chain.producer()
                    let height = try await chain.outside.head().number
                    switch round % 4 {
                    case 0:
                        try await machine.kill(.both)
                        try await bothHaveTurns(chain.outside, after: height)
                        try await machine.restart(.both)
                    case 1:
                        machine.send(SIGSTOP, to: .prodha)
                        try await bothHaveTurns(chain.outside, after: height)
                        machine.send(SIGCONT, to: .prodha)
                    case 2:
                        let target = chain.others(than: machine)[round % 2]
                        _ = try await machine.peer.post("/v1/prodha/transfer", ["to": .int(target.peer.id)])
                    default:
                        try await machine.kill(.nodeos)
                        try await bothHaveTurns(chain.outside, after: height)
                        try await machine.restart(.nodeos)
                    }
                    try await bothHaveTurns(chain.outside, after: chain.outside.head().number)
                    try await chain.settles([rival])
                }
                // The group's logs have its own blocks, and no others.
                let own = try await producers(chain.outside, last: 60)
                #expect(Set(own) == ["eosio", Self.rival])
                for machine in chain.machines {
                    let entries = try await machine.peer.get("/v1/prodha/log?limit=200").document()
                    let blocks = (entries["entries"]?.array ?? []).compactMap {
                        $0["block.producer"]?.string ?? $0["producer"]?.string
                    }
                    #expect(!blocks.isEmpty && Set(blocks) == ["eosio"])
                }
            }
        }

        /// The slots of the blocks of the group's last two terms: the last one of the first, and the first one of the second.
        private func change(_ peer: Peer) async throws -> (last: Int, first: Int) {
            let entries = try #require(try await peer.get("/v1/prodha/log?limit=200").document()["entries"]?.array)
            let blocks = entries.compactMap { entry -> (term: Int, slot: Int)? in
                guard let term = entry["term"]?.int, let time = entry["timestamp"]?.string,
                    let slot = BlockTimestamp(time)?.slot
                else { return nil }
                return (term, Int(slot))
            }
            let term = try #require(blocks.last?.term)
            let first = try #require(blocks.first { $0.term == term })
            let last = try #require(blocks.last { $0.term < term })
            return (last.slot, first.slot)
        }

        /// Leadership changes between two turns: the old leader makes the last block of one, the new one the first of another.
        @Test func aPlannedHandOverWaitsForTheEndOfTheTurn() async throws {
            try await withRival { chain, rival in
                for act in ["transfer", "maintenance", "SIGTERM"] {
                    let machine = try await chain.producer()
                    try await eventually("a turn begins") {
                        try await machine.peer.status()["production.turn_ends_in_ms"]?.double ?? 0 > 5_000
                    }
                    if act == "SIGTERM" {
                        try #require(try await machine.peer.terminate() == .exit(0))
                        try await machine.restart(.prodha)
                    } else {
                        let words = act == "transfer" ? ["transfer"] : ["maintenance", "on", "\(machine.peer.id)"]
                        // On a busy machine the command misses the gap between two turns, and waits up to three rounds.
                        let done = try await Program.run(
                            words + ["--config", machine.peer.configurationFile.path], in: chain.cluster.directory,
                            within: .seconds(3 * 12) + Bound.outcome)
                        try #require(done.ending == .exit(0), "\(done)")
                        #expect(act != "transfer" || done.output.contains("no time slot was missed"), "\(done)")
                    }
                    let next = try await chain.producer(among: chain.others(than: machine))
                    try await bothHaveTurns(chain.outside, after: chain.outside.head().number)
                    let (last, first) = try await change(next.peer)
                    #expect(last % 12 == 11 && first % 12 == 0, "\(act): \(last), \(first)")
                    try await chain.settles([rival])
                }
            }
        }
    }
}
