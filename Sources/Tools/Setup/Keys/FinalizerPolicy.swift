// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Vocabulary

/// The finalizer policy that `prodha setup` proposes to a group that makes all blocks.
///
/// A threshold must be above half of the weight, or two halves could finalize two chains. So two regions alone cannot both
/// survive the other's loss, nor two machines. A finalizer in a third place decides between them.
struct PolicyProposal: Sendable {
    /// The weights, apart from the keys. Each machine has the weight 1.
    struct Weights: Equatable {
        /// 0 if none is needed.
        let thirdPlace: Int
        let threshold: Int

        /// The least weight with which finality survives the loss of a region and then of a machine, or in a single region of
        /// a machine. It stays below that of all machines, so finality also survives the loss of the third place.
        /// - Parameter regions: how many finalizers each has.
        init(regions: [Int]) {
            let all = regions.reduce(0, +)
            let lost = min(all - 1, 1 + (regions.count > 1 ? regions.max() ?? 0 : 0))
            thirdPlace = (0..<max(all, 1)).first { all + $0 - lost > (all + $0) / 2 } ?? 0
            threshold = (all + thirdPlace) / 2 + 1
        }
    }

    static let thirdPlaceFile = "third-place.ini"

    private let finalizers: [(machine: GroupPlan.Machine, key: FinalizerKeyPair)]
    private let weights: Weights
    private let thirdPlace: FinalizerKeyPair?
    private let gates: [HostPort]

    /// - Parameters:
    ///   - gates: those that accept any node.
    ///   - earlierFile: the text of `thirdPlaceFile`, whose key is kept.
    init(
        _ finalizers: [(machine: GroupPlan.Machine, key: FinalizerKeyPair)], gates: [HostPort],
        earlierFile: String? = nil,
        tool: SpringUtil
    ) throws(PlainError) {
        (self.finalizers, self.gates) = (finalizers, gates)
        weights = Weights(regions: finalizers.grouped(by: \.machine.region).map(\.elements.count))
        let earlier = earlierFile.flatMap { NodeosConfigFile.options(in: $0).finalizerProviders.first?.data }
        thirdPlace = weights.thirdPlace > 0 ? try tool.key(for: earlier) : nil
    }

    /// Lines for the `config.ini` of the third place; nil if none is needed.
    var thirdPlaceText: String? {
        thirdPlace.map { key in
            ([
                "# For the config.ini of one nodeos outside all regions. It votes, and makes no blocks.",
                "# nodeos votes only if it has a producer's name, and this one is in no schedule.",
                "producer-name = third.place", "signature-provider = \(key.provider)", "vote-threads = 2",
            ] + gates.map { "p2p-peer-address = \($0)" }).joinedLines
        }
    }

    func steps(in folder: String) -> [SetupStep] {
        func entry(_ name: String, _ weight: Int, _ key: FinalizerKeyPair) -> Tree {
            ["description": name, "weight": weight, "public_key": key.publicKey, "pop": key.proof]
        }
        let third = [thirdPlace.map { entry("third-place", weights.thirdPlace, $0) }].compactMap(\.self)
        let data: Tree = [
            "threshold": weights.threshold, "finalizers": finalizers.map { entry($0.machine.name, 1, $0.key) } + third,
        ]
        let policy = SetupStep(
            [
                "When all machines run, replace the chain's finalizer policy, with the bios contract and the wallet of eosio:"
            ],
            ["cleos push action eosio setfinalizer \([data].document.json(.oneLine)) -p eosio"])
        guard thirdPlace != nil else { return [policy] }
        let unit = Set(finalizers.map(\.machine.region)).count > 1 ? "region" : "machine"
        let text = [
            "Without a finalizer in a third place, the loss of one \(unit) stops finality. So run one more nodeos elsewhere, with",
            "the lines of \(folder)/\(Self.thirdPlaceFile) in its config.ini, and list it in nodeos.p2p.peers on every machine.",
        ]
        return [SetupStep(text), policy]
    }
}
