// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Testing

import struct DemoAndBench.HostCallContract

// Savanna is Spring's consensus, in which finalizers vote for blocks. A chain has it from the first policy of finalizers on.
struct Savanna {
    let machines: [Machine]
    let outside: Nodeos

    /// The nodeos of the producing machine.
    private func producer() async throws -> Nodeos {
        try await value("one produces") {
            for machine in machines where machine.peer.runs {
                if try await machine.peer.canProduce()["can_produce"]?.bool == true { return machine.nodeos }
            }
            return nil
        }
    }

    private func advances(by count: Int = 2) async throws {
        let goal = try await outside.head().number + count
        try await eventually("the outside node has \(count) more blocks") { try await outside.head().number >= goal }
    }

    /// The nodeos of the machines become the chain's finalizers, of whom a majority makes a block final.
    func begin() async throws {
        let features = try await features()
        let first = try #require(features.first { $0.name == "PREACTIVATE_FEATURE" })
        try await eventually("the first protocol feature is active", within: .seconds(60)) {
            let leader = try await producer()
            if try await activeFeatures(leader).contains(first.digest) { return true }
            _ = try await leader.post(
                "/v1/producer/schedule_protocol_feature_activations",
                ["protocol_features_to_activate": [.string(first.digest)]])
            return false
        }
        try await producer().push([try HostCallContract.feature.install()])
        try await eventually("all protocol features are active", within: .seconds(60)) {
            // A change of leader can lose the last request, so check again and resend it to the current leader.
            let leader = try await producer()
            let active = try await activeFeatures(leader)
            let left = features.filter { !active.contains($0.digest) }
            if left.isEmpty { return true }
            // A feature may depend on one that is active, not on one that will be with the same block.
            let next = left.filter { active.isSuperset(of: $0.dependencies) }
            try await leader.push(
                next.map { HostCallContract.feature.call(try #require(Checksum256(hex: $0.digest)).bytes) })
            try await advances()
            return false
        }
        let voters = Finalizer.all.prefix(machines.count)
        var policy = EosioAction.bytes(UInt64(voters.count / 2 + 1)) + [UInt8(voters.count)]
        for (index, voter) in voters.enumerated() {
            let name = Array("finalizer\(index + 1)".utf8)
            policy +=
                [UInt8(name.count)] + name + EosioAction.bytes(UInt64(1)) + [UInt8(voter.packed.count)] + voter.packed
        }
        let call = HostCallContract.finalizers.call(policy)
        try await eventually("Savanna has begun", within: .seconds(60)) {
            if try await isActive() { return true }
            let leader = try await producer()
            try await leader.push([try HostCallContract.finalizers.install()])
            try await leader.push([call])
            // The policy counts once it is irreversible.
            try await advances(by: 8)
            return false
        }
    }

    /// The head was made under Savanna.
    func isActive() async throws -> Bool {
        let head = try await outside.head().number
        let block = try await outside.ask("/v1/chain/get_block", ["block_num_or_id": .int(head)])
        return block["schedule_version"]?.int == 1 << 31
    }

    private struct Feature {
        var name: String
        var digest: String
        var dependencies: [String]
    }

    private func features() async throws -> [Feature] {
        let answer = try await machines[0].nodeos.ask("/v1/producer/get_supported_protocol_features")
        return try (answer.array ?? []).map { feature in
            let specification = feature["specification"]?.array?.first {
                $0["name"]?.string == "builtin_feature_codename"
            }
            return Feature(
                name: try #require(specification?["value"]?.string),
                digest: try #require(feature["feature_digest"]?.string),
                dependencies: (feature["dependencies"]?.array ?? []).compactMap(\.string))
        }
    }

    private func activeFeatures(_ node: Nodeos) async throws -> Set<String> {
        let answer = try await node.ask("/v1/chain/get_activated_protocol_features")
        return Set((answer["activated_protocol_features"]?.array ?? []).compactMap { $0["feature_digest"]?.string })
    }
}
