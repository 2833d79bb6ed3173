// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// A nodeos keeps a block that it signed and the group never committed. An outside node that is linked only to its
    /// gate must never get that block, even after prodha has lost track of it.
    @Suite struct OrphanedBlockTests {
        /// Kills the halted prodha, and returns the signed block that its nodeos still holds.
        private func orphaned(_ machine: Machine) async throws -> (number: Int, id: String) {
            try await eventually("prodha stands still") { machine.peer.isStopped }
            try await machine.kill(.prodha)
            return try await value("nodeos has its own block") {
                let head = try await machine.nodeos.head()
                let irreversible = try await machine.nodeos.info()["last_irreversible_block_num"]?.int
                return irreversible.map { $0 < head.number } == true ? head : nil
            }
        }

        /// The gate of `machine` dials nobody any more.
        private func isolate(_ machine: Machine) throws {
            try machine.configure(dialling: [])
        }

        private func watch(
            _ chain: GuardedChain, _ machine: Machine, for block: (number: Int, id: String)
        ) async throws {
            let client = try Nodeos(.nobody, in: chain.cluster.directory.appending(path: "client"))
            defer { client.killNow() }
            try await client.startAndServe(.usual, chain.dialling([machine]))
            try await eventually("the node has the irreversible blocks") {
                let irreversible = try await machine.nodeos.info()["last_irreversible_block_num"]?.int
                return try await client.head().number >= irreversible ?? .max
            }
            try await always("it does not get the orphaned block") {
                try await client.head().id != block.id
            }
        }

        @Test func anOrphanedBlockStaysPrivateAfterASnapshot() async throws {
            // The outside node alone is linked to the gates.
            func unlinked(_ chain: GuardedChain) throws {
                for machine in chain.machines { try machine.configure(dialling: []) }
            }
            let settings = GroupSettings(keys: ["snapshot_distance": 10])
            try await withGuardedChain(settings, environment: HaltStep.held.environment, prepare: unlinked) { chain in
                let machine = try await chain.haltLeader()
                let block = try await orphaned(machine)
                try await chain.producer(among: chain.others(than: machine))
                try await chain.advances(by: 30)
                try isolate(machine)
                try await chain.outside.ask("/v1/net/disconnect", .string("127.0.0.1:\(machine.gatePort)"))
                try await machine.peer.startAndServe(environment: machine.environment)
                try await machine.peer.says("took over the leader's snapshot")
                try await watch(chain, machine, for: block)
                // Reconnect the outside node, so that the machine recovers.
                try await chain.outside.ask("/v1/net/connect", .string("127.0.0.1:\(machine.gatePort)"))
            }
        }

        @Test func anOrphanedBlockStaysPrivateWhenTheRegionBecomesStandby() async throws {
            try await withCluster { cluster in
                let machines = try cluster.peers.map { peer in
                    try Machine(peer, environment: HaltStep.held.environment(for: peer))
                }
                let outside = try Nodeos(.nobody, in: cluster.directory.appending(path: "outside"))
                defer { for node in machines.map(\.nodeos) + [outside] { node.killNow() } }
                for machine in machines { try machine.configure(dialling: []) }
                for machine in machines { try await machine.start() }
                // Link the outside node to the gates. Without a link, the test could not see the block leak.
                try await outside.startAndServe(
                    .usual, machines.flatMap { ["--p2p-peer-address", "127.0.0.1:\($0.gatePort)"] })
                let machine = try await value("one produces") {
                    for machine in machines
                    where try await machine.peer.canProduce()["can_produce"]?.bool == true { return machine }
                    return nil
                }
                let others = machines.filter { $0 !== machine }
                try await eventually("it makes blocks") { try await outside.head().number > 4 }
                // Kill the other nodeos, so that none can produce a replacement block.
                for other in others { try await other.kill(.nodeos) }
                try Data().write(to: machine.peer.haltTrigger)
                let block = try await orphaned(machine)
                try await outside.kill()
                for machine in machines { try machine.peer.edit { $0["is_active_raft_cluster"] = false } }
                for other in others { other.peer.send(SIGHUP) }
                try await eventually("the region is standby") {
                    try await others[0].peer.status()["production.region_active"]?.bool == false
                }
                try await machine.peer.startAndServe(environment: machine.environment)
                try await eventually("it knows that the region is standby, and its nodeos is paused") {
                    let status = try await machine.peer.status()
                    return status["production.region_active"]?.bool == false
                        && status["nodeos.production"]?.string == "paused"
                }
                let client = try Nodeos(.nobody, in: cluster.directory.appending(path: "client"))
                defer { client.killNow() }
                try await client.startAndServe(.usual, ["--p2p-peer-address", "127.0.0.1:\(machine.gatePort)"])
                try await eventually("the node has the irreversible blocks") {
                    try await client.head().number >= block.number - 1
                }
                try await always("it does not get the orphaned block") { try await client.head().id != block.id }
                try #require(try await machine.nodeos.head().id == block.id)
            }
        }
    }

    /// A group that starts on an existing chain.
    @Suite struct BeginningTests {
        private func set(active: Bool, _ machines: [Machine]) throws {
            for machine in machines {
                try machine.peer.edit { $0["is_active_raft_cluster"] = .bool(active) }
                machine.peer.send(SIGHUP)
            }
        }

        /// A producer outside the group still makes blocks. If the group began now, it would fork the chain
        /// permanently.
        @Test func aGroupDoesNotBeginWhileTheChainGoesOnWithoutIt() async throws {
            try await withCluster { cluster in
                let machines = try cluster.peers.map { try Machine($0, environment: [:]) }
                let alone = try Nodeos(.itself, in: cluster.directory.appending(path: "alone"))
                defer { for node in machines.map(\.nodeos) + [alone] { node.killNow() } }
                try await alone.startAndServe()
                try await alone.resume()
                for machine in machines {
                    try machine.configure(dialling: [], nodes: [alone])
                    try await machine.nodeos.start()
                    try await machine.peer.start()
                }
                for machine in machines { try await machine.peer.serves() }
                try await eventually("a peer logs why the region cannot start", within: .seconds(60)) {
                    machines.contains { $0.peer.log.contains("cannot start while another nodeos makes blocks") }
                }
                for machine in machines {
                    let status = try await machine.peer.status()
                    #expect(status["production.can_produce"]?.bool == false)
                    #expect(status["production.head"] == .null)
                }
                let height = try await alone.head().number
                try await alone.pause()
                try await eventually("the group begins") {
                    for machine in machines
                    where try await machine.peer.canProduce()["can_produce"]?.bool == true { return true }
                    return false
                }
                try await eventually("its chain continues") { try await machines[0].nodeos.head().number > height + 5 }
                _ = try await Heights.compare(machines.map(\.nodeos) + [alone], 2...height)
                _ = try await Heights.compare(machines.map(\.nodeos), 2...height + 3)
            }
        }

        /// While the region was standby the chain went on elsewhere.
        @Test func aRegionThatIsActivatedAgainBeginsWhereTheChainIs() async throws {
            try await withCluster(GroupSettings(hasGaps: true)) { cluster in
                let machines = try cluster.peers.map { try Machine($0, environment: [:]) }
                let alone = try Nodeos(.itself, in: cluster.directory.appending(path: "alone"))
                defer { for node in machines.map(\.nodeos) + [alone] { node.killNow() } }
                for (index, machine) in machines.enumerated() {
                    try machine.configure(dialling: Array(machines[..<index]))
                    try await machine.start()
                }
                try await alone.startAndServe(
                    .usual, machines.flatMap { ["--p2p-peer-address", "127.0.0.1:\($0.gatePort)"] })
                try await eventually("the chain continues") { try await alone.head().number > 5 }
                try set(active: false, machines)
                // One nodeos may have a block above it that was signed and never committed: its next one replaces that.
                try await eventually("all have stopped at one committed head") {
                    let head = try await alone.head()
                    for machine in machines {
                        let production = try await machine.peer.status()["production"]
                        let committed = production?["head"]?["block_num"]?.int
                        guard production?["region_active"]?.bool == false, committed == head.number,
                            try await machine.nodeos.id(at: head.number) == head.id
                        else { throw TimedOut(description: "peer \(machine.peer.id): \(production as Any), \(head)") }
                    }
                    return true
                }
                let first = try await alone.head().number
                try await alone.resume()
                try await eventually("the chain continues elsewhere, and all follow") {
                    for machine in machines where try await machine.nodeos.head().number < first + 10 { return false }
                    return true
                }
                for machine in machines {
                    #expect(try await machine.status()["condition"]?.string == "well")
                }
                try await alone.pause()
                try await eventually("alone has stopped") {
                    let head = try await alone.head()
                    for machine in machines where try await machine.nodeos.head() != head { return false }
                    return true
                }
                let last = try await alone.head().number
                try set(active: true, machines)
                try await eventually("the region's chain continues") { try await alone.head().number > last + 4 }
                let ids = try await Heights.compare(machines.map(\.nodeos) + [alone], 2...last + 3)
                for machine in machines {
                    for (number, id) in try await machine.peer.committedEntries().compactMap({ $0.block?.first })
                    where number <= last + 3 {
                        #expect(ids[number] == id)
                    }
                }
            }
        }
    }
}
