// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Testing

import struct DemoAndBench.HostCallContract

@testable import Harness

/// A chain with two producers: the group as `eosio`, and a plain nodeos, the rival. Each gate has one link, to the
/// rival, through a relay that a test can hold.
struct RivalChain {
    static let name = "bpother"
    static let key = "EOS63hZRKM9e9oFFnEJytVfAqxPMRU4s8dtNgLaq2BTEhsYHUxexe"
    static let privateKey = "5HsP65LXNjiLs2Eedd2Qt9VA8h1gLmU5yiG3Bc5XLZ7SGwXrMKD"
    /// Before Savanna, a new schedule takes several rounds to become irreversible and then active.
    static let patience = Duration.seconds(120)

    let group: GuardedChain
    let rival: Nodeos
    let relay: Relay
    /// The rival signs with the group's key.
    let sharesKey: Bool

    var machines: [Machine] { group.machines }
    var dialRival: [String] { ["--p2p-peer-address", "127.0.0.1:\(rival.p2p)"] }

    /// Writes `nodeos.producers` into a peer's file.
    static func guardOwnBlocksOnly(_ machine: Machine) throws {
        try machine.peer.edit { $0["nodeos.producers"] = ["eosio"] }
    }

    /// Runs `test` while the group is still the only producer in the schedule, and the rival follows it.
    static func run(
        isGuardingAll: Bool = false, sharesKey: Bool = false,
        environment: (Peer) -> [String: String] = { _ in [:] }, prepare more: (GuardedChain) throws -> Void = { _ in },
        _ test: (RivalChain) async throws -> Void
    ) async throws {
        let relay = try Relay()
        defer { relay.stop() }
        let rival = try Nodeos(.nobody)
        func prepare(_ group: GuardedChain) throws {
            for machine in group.machines {
                let port = try relay.open(from: machine.peer.id, to: 0, target: rival.p2p)
                try machine.peer.edit { $0["nodeos.p2p.peers"] = [.string("127.0.0.1:\(port)")] }
                if !isGuardingAll { try guardOwnBlocksOnly(machine) }
            }
            try more(group)
        }
        var settings = GroupSettings.calm
        settings.hasGaps = true
        try await withGuardedChain(settings, mayFork: true, environment: environment, prepare: prepare) { group in
            defer { rival.killNow() }
            let chain = RivalChain(group: group, rival: rival, relay: relay, sharesKey: sharesKey)
            try await settingUp { try await chain.startRival() }
            try await test(chain)
        }
    }

    private func startRival() async throws {
        // The outside node would be a second way from gate to gate.
        try await group.outside.terminate()
        let provider =
            sharesKey ? "\(Nodeos.developmentKey)=KEY:\(Nodeos.developmentWIF)" : "\(Self.key)=KEY:\(Self.privateKey)"
        try await rival.startAndServe(.usual, ["--producer-name", Self.name, "--signature-provider", provider])
        try await rival.resume()
        try await group.producer().nodeos.push([
            try HostCallContract.schedule.install(), try .newAccount(Name(Self.name)),
        ])
        let height = try await group.producer().nodeos.head().number + 2
        try await eventually("the rival follows the chain") { try await rival.head().number >= height }
    }

    // MARK: Schedule and links

    /// Makes these producers the schedule, and waits until the rival has it.
    func elect(_ names: [String]) async throws {
        let keys = names.map { (name: $0, key: $0 == Self.name && !sharesKey ? Self.key : Nodeos.developmentKey) }
        let deadline = ContinuousClock.now + Self.patience
        while try await schedule("active") != names {
            guard ContinuousClock.now < deadline else { throw TimedOut(description: "the schedule is not \(names)") }
            // A fork or a change of producer can lose the transaction.
            if try await schedule("proposed") != names, try await schedule("pending") != names {
                try await rival.push([try HostCallContract.propose(keys)])
            }
            let height = try await rival.head().number + 3
            try await eventually("the chain continues") { try await rival.head().number >= height }
        }
    }

    /// Makes the rival the only producer, and waits until every peer says so.
    func voteOut() async throws {
        try await elect([Self.name])
        // nodeos reports the new schedule while the last block of the old one is still being made.
        try await eventually("the rival makes the blocks") {
            try await rival.info()["head_block_producer"]?.string == Self.name
        }
        for machine in machines {
            try await eventually("peer \(machine.peer.id) knows that it is outside the schedule") {
                try await machine.status()["scheduled"]?.bool == false
            }
        }
    }

    private func schedule(_ stage: String) async throws -> [String] {
        let producers = try await rival.ask("/v1/chain/get_producer_schedule")["\(stage).producers"]?.array ?? []
        return producers.compactMap { $0["producer_name"]?.string }
    }

    /// Nothing passes between these machines and the rival until `relay.restore`.
    func cutOff(_ machines: [Machine]) {
        for way in machines.map({ Relay.Way(from: $0.peer.id, to: 0) }) {
            relay.set(.hold, way)
            relay.set(.hold, way.reversed)
        }
    }

    // MARK: Blocks

    func producer(of number: Int) async throws -> String? {
        try await rival.ask("/v1/chain/get_block_info", ["block_num": .int(number)])["producer"]?.string
    }

    /// Waits until the rival has built on a new block of `eosio`, and returns that block's number.
    @discardableResult
    func rivalBuildsOnNewBlock() async throws -> Int {
        let start = try await rival.head().number
        return try await value("the rival builds on a new block of eosio", within: Self.patience) {
            let head = try await rival.head().number
            guard head > start + 1, try await producer(of: head) == Self.name else { return nil }
            for number in stride(from: head - 1, to: max(start, head - 13), by: -1)
            where try await producer(of: number) == "eosio" {
                return number
            }
            return nil
        }
    }

    /// Waits until the chain has kept a new block that the group committed, and every nodeos is well.
    func groupMakesATurn() async throws {
        let number = try await rivalBuildsOnNewBlock()
        let id = try await rival.id(at: number)
        for machine in machines {
            try await eventually("peer \(machine.peer.id) has committed block \(number), and follows the chain") {
                let status = try await machine.status()
                guard status["condition"]?.string == "well", status["head.block_num"]?.int ?? 0 > number else {
                    throw TimedOut(description: "\(status)")
                }
                let entries = try await machine.peer.committedEntries()
                return entries.compactMap { $0.block?.first }.contains { $0 == (number, id ?? "") }
            }
        }
    }
}
