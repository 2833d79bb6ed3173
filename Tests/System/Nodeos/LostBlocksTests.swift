// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// Only one node outside has the last blocks of the lost peers, and the survivor's gate has kept them from its nodeos.
    @Suite struct LostBlocksTests {
        enum Link: CaseIterable {
            case dialsIn, isDialled
            /// Its link has ended when the command begins, and is back only after the command has been refused for that.
            case returnsLate
        }

        @Test(arguments: Link.allCases) func aSurvivorContinuesAfterThem(outsideNode link: Link) async throws {
            let relay = try Relay()
            defer { relay.stop() }
            var network: Network?
            func prepare(_ chain: GuardedChain) throws {
                network = try Network(chain.cluster, through: relay)
                for machine in chain.machines { try useDefaultCleanup(machine.nodeos) }
            }
            try await withGuardedChain(.longLease, mayFork: true, prepare: prepare) { chain in
                try await restartOutsideNode(of: chain, link)
                let stranded = try await chain.strandLeader(by: try #require(network))
                stranded.client.cancel()
                let (survivor, others) = (stranded.survivor.peer, chain.others(than: stranded.survivor))
                for other in others { other.send(SIGCONT, to: .prodha) }
                try await chain.advances(by: 6)
                for other in others { try await other.kill(.both) }
                let last = try await chain.outside.head()
                // As an operator would: nodeos has then asked for the blocks in vain.
                let dropped = try await droppedBlocks(stranded.survivor)
                try await eventually("the blocks are offered again", within: .seconds(90)) {
                    try await droppedBlocks(stranded.survivor) > dropped + 2
                }

                let gate = JSON.string("127.0.0.1:\(stranded.survivor.gatePort)")
                let command = ["survive", "--confirm", "default", "--config", survivor.configurationFile.path]
                if link == .returnsLate {
                    try await chain.outside.ask("/v1/net/disconnect", gate)
                    try await eventually("the gate has no link") {
                        try await stranded.survivor.status()["p2p.links"]?.array?.isEmpty == true
                    }
                    try await always("nobody leads until the node's last answer is old", for: .seconds(4)) {
                        try await survivor.leaderID() != survivor.id
                    }
                    try await eventually("the command names the node that it needs", within: .seconds(90)) {
                        let refused = try await Program.run(command, in: survivor.directory, within: .seconds(120))
                        try #require(refused.ending == .exit(3), "\(refused)")
                        return "\(refused)".contains("--accept-loss")
                    }
                    try await chain.outside.ask("/v1/net/connect", gate)
                }
                let finished = try await value("the command is not refused", within: .seconds(90)) {
                    let finished = try await Program.run(command, in: survivor.directory, within: .seconds(120))
                    return finished.ending == .exit(3) ? nil : finished
                }
                try #require(finished.ending == .exit(0), "\(finished)")
                #expect(try await stranded.survivor.nodeos.id(at: last.number) == last.id, "\(finished)")
                try await chain.advances()
                try chain.watch.check()
            }
        }

        private func droppedBlocks(_ machine: Machine) async throws -> Int {
            guard case .object(let counts)? = try await machine.status()["p2p.dropped"] else { return 0 }
            return counts.compactMap(\.value.int).reduce(0, +)
        }

        /// It then remembers a closed connection for 30 s, and may wait as long to dial again.
        private func useDefaultCleanup(_ node: Nodeos) throws { try node.set("connection-cleanup-period", to: nil) }

        private func restartOutsideNode(of chain: GuardedChain, _ link: Link) async throws {
            try await chain.outside.terminate()
            try useDefaultCleanup(chain.outside)
            try await chain.outside.startAndServe(.usual, link == .isDialled ? [] : chain.dialling(chain.machines))
            for machine in chain.machines where link == .isDialled {
                let ports = chain.others(than: machine).map(\.gatePort) + [chain.outside.p2p]
                try machine.peer.edit { $0["nodeos.p2p.peers"] = .array(ports.map { .string("127.0.0.1:\($0)") }) }
                machine.peer.send(SIGHUP)
            }
            try await chain.advances()
        }
    }
}
