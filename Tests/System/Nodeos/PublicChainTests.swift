// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// Among other producers, the group makes its turns wherever a plain nodeos would.
    @Suite struct PublicChainTests {
        private static let both = [RivalChain.name, "eosio"]

        /// No nodeos can show the group's last block any more, and no peer remembers an earlier answer.
        @Test(arguments: [true, false])
        func aProducerReturnsToTheScheduleAfterSnapshotsOrWithoutBlockLogs(usesSnapshot: Bool) async throws {
            try await RivalChain.run { chain in
                try await chain.voteOut()
                let leader = try await chain.group.producer()
                let (term, logged) = (try await leader.peer.status()["raft.term"], leader.peer.log.count)
                let last = try await leader.peer.committedHeight()
                try await eventually("the group's last block is long irreversible", within: RivalChain.patience) {
                    try await chain.rival.info()["last_irreversible_block_num"]?.int ?? 0 > last + 12
                }
                #expect(try await leader.peer.status()["raft.term"] == term)
                #expect(!leader.peer.log.dropFirst(logged).contains("hands leadership"))

                let snapshot = try await chain.rival.snapshot()
                for machine in chain.machines {
                    try #require(try await machine.peer.terminate() == .exit(0))
                    try await machine.nodeos.terminate()
                    try machine.nodeos.wipe()
                    // Leap 4.1 ends if it has neither a block log nor the chain's first block.
                    if !usesSnapshot { try machine.nodeos.configure("block-log-retain-blocks = 0") }
                    try await machine.nodeos.startAndServe(usesSnapshot ? .from(snapshot: snapshot) : .usual)
                    try await machine.peer.startAndServe()
                    try await eventually("nodeos catches up") {
                        try await machine.nodeos.info()["last_irreversible_block_num"]?.int ?? 0 > last + 12
                    }
                    #expect(try await machine.nodeos.id(at: last) == nil)
                }
                try await chain.elect(Self.both)
                try await chain.groupMakesATurn()
            }
        }

        @Test func theTurnAfterADroppedBlockIsMade() async throws {
            try await RivalChain.run { chain in
                try await chain.elect(Self.both)
                try await chain.groupMakesATurn()
                // The rival misses the end of a turn, and makes a longer branch.
                let dropped = try await value("a fork drops the group's last block", within: RivalChain.patience) {
                    try await cutOffAtTheEndOfATurn(chain)
                }
                try await chain.groupMakesATurn()
                #expect(try await chain.rival.id(at: dropped.number) != dropped.id)
                let line = "the chain has continued without the group's block \(dropped.number), "
                #expect(chain.machines.contains { $0.peer.log.contains(line) })
            }
        }

        @Test func aPeerWithoutAQuorumCountsLostTurnsFromTheChain() async throws {
            try await RivalChain.run { chain in
                try await chain.elect(Self.both)
                try await chain.groupMakesATurn()
                let last = try await chain.group.producer()
                let others = chain.group.others(than: last)
                for machine in others { try #require(try await machine.peer.terminate() == .exit(0)) }
                try await eventually("a whole turn is counted and shown", within: RivalChain.patience) {
                    let status = try await last.peer.status()
                    let turn = status["evidence.chain.turns"]?.array?.last
                    return status["production.missed_slots.no_quorum"]?.int ?? 0 >= 12 && turn?["kept"]?.int == 0
                }
                for machine in others { try await machine.peer.startAndServe() }
                try await chain.groupMakesATurn()
            }
        }

        /// Returns the group's last block if the rival has another one at its height.
        private func cutOffAtTheEndOfATurn(_ chain: RivalChain) async throws -> (number: Int, id: String)? {
            let leader = try await chain.group.producer()
            try await eventually("the group's turn nears its end") {
                let info = try await chain.rival.info()
                let slot = try Heights.slot(try #require(info["head_block_time"]?.string))
                return info["head_block_producer"]?.string == "eosio" && (7...9).contains(slot % 12)
            }
            chain.cutOff(chain.machines)
            defer { try? chain.relay.restore() }
            return try await value("the rival passes the group's head") {
                let (head, rival) = (try #require(try await leader.peer.head()), try await chain.rival.head())
                guard rival.number > head.number else { return nil }
                return .some(try await chain.rival.id(at: head.number) == head.id ? nil : head)
            }
        }

        @Test func aLeaderWhoseNodeosLagsHandsOverAndStaysWhenAllLag() async throws {
            try await RivalChain.run { chain in
                // Without turns of the group, only the lag can move leadership.
                try await chain.voteOut()
                let first = try await chain.group.producer()
                chain.cutOff([first])
                let second = try await chain.group.producer(among: chain.group.others(than: first))
                try await first.peer.says("the local nodeos lacks [0-9]+ blocks of the chain")
                try await eventually("the lag is reported") {
                    try await first.status()["condition"]?.string == "behind"
                }

                chain.cutOff(chain.machines)
                let height = try await chain.rival.head().number + 12
                try await eventually("the chain continues without the group") {
                    try await chain.rival.head().number > height
                }
                #expect(try await second.peer.canProduce()["can_produce"]?.bool == true)
                try chain.relay.restore()
                try await chain.elect(Self.both)
                try await chain.groupMakesATurn()
            }
        }

        @Test func aTurnThatAPlainNodeosMadeIsFollowedWithAnAlarm() async throws {
            try await RivalChain.run { chain in
                try await chain.elect(Self.both)
                try await chain.groupMakesATurn()
                for machine in chain.machines { #expect(try await machine.status()["signed_elsewhere"] == .null) }
                let plain = try Nodeos(.itself)
                try await plain.startAndServe(.usual, chain.dialRival)
                for machine in chain.machines.dropLast() { try await machine.kill(.prodha) }
                try await eventually("the plain nodeos follows the chain", within: RivalChain.patience) {
                    let head = try await plain.info()
                    let isCurrent = try await head["head_block_id"]?.string == chain.rival.head().id
                    return isCurrent && head["head_block_producer"]?.string == RivalChain.name
                }
                try await plain.resume()
                try await chain.rivalBuildsOnNewBlock()
                try await plain.terminate()

                for machine in chain.machines.dropLast() { try await machine.restart(.prodha) }
                try await chain.groupMakesATurn()
                for machine in chain.machines { try await machine.peer.says("another nodeos has the key") }
                let status = try await Program.run(
                    ["status", "--config", chain.machines[0].peer.configurationFile.path],
                    in: chain.group.cluster.directory)
                #expect(status.ending == .exit(2) && status.output.contains("ALARM"), "\(status)")
            }
        }

        @Test(arguments: [false, true])
        func aGroupThatExpectsAllBlocksStopsAndSaysWhichLineToWrite(sharesKey: Bool) async throws {
            try await RivalChain.run(isGuardingAll: true, sharesKey: sharesKey) { chain in
                try await chain.elect(Self.both)
                for machine in chain.machines { try await machine.peer.says(#"producers: \[eosio\]"#) }
                let leader = try await chain.group.cluster.leader()
                #expect(try await leader.canProduce()["reason"]?.string == "nodeos_other_producers")
                let last = try #require(try await leader.head())
                try await eventually("the rival makes two turns", within: RivalChain.patience) {
                    try await chain.rival.head().number > last.number + 14
                }
                #expect(try await leader.committedHeight() == last.number)

                for machine in chain.machines {
                    try RivalChain.guardOwnBlocksOnly(machine)
                    try #require(try await machine.peer.terminate() == .exit(0))
                    try await machine.peer.startAndServe()
                }
                try await chain.groupMakesATurn()
            }
        }
    }
}
