// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    @Suite(.enabled("beside Spring, the chain begins with all features") { try await !Nodeos.isSpring() })
    struct HardForkTests {
        /// The digest of PREACTIVATE_FEATURE, the only feature that a producer can activate without a contract.
        private static let feature = "0ec7e080177b2c02b278d5088611686b49d739925a92d9bfcacd7fc6b74053bd"

        private func restart(_ nodeos: Nodeos, supportingFeature isEnabled: Bool) async throws {
            let file = nodeos.directory.appending(path: "protocol_features/BUILTIN-PREACTIVATE_FEATURE.json")
            try await nodeos.terminate()
            var settings = try JSON(parsing: Array(try Data(contentsOf: file)))
            settings["subjective_restrictions.enabled"] = .bool(isEnabled)
            try Data(settings.text.utf8).write(to: file)
            try await nodeos.startAndServe()
        }

        @Test func aNodeosThatLacksAFeatureIsTheOnlyCauseAndItsRemedyHealsTheGroup() async throws {
            try await Scene.run { scene in
                let leader = try await scene.chain.producer()
                let spare = scene.chain.others(than: leader)[0]
                try await restart(spare.nodeos, supportingFeature: false)
                try await scene.verdict("the group is ready", until: \.isGreen)
                try await leader.nodeos.ask(
                    "/v1/producer/schedule_protocol_feature_activations",
                    ["protocol_features_to_activate": [.string(Self.feature)]])
                try await scene.verdict("the spare rejects the chain's blocks") { verdict in
                    verdict.causes.map(\.check) == ["nodeos_fits"] && verdict.causes[0].peer == spare.peer.id
                        && verdict.causes[0].remedy.contains("protocol feature")
                }
                try await restart(spare.nodeos, supportingFeature: true)
                try await scene.verdict("the remedy heals the group", until: \.isGreen)
            }
        }
    }
}
