// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// Links that nodeos has by itself.
    @Suite struct LinkPastGateTests {
        private func dialledAddresses(of machine: Machine) async throws -> [String] {
            let connections = try await machine.nodeos.ask("/v1/net/connections").array ?? []
            return connections.compactMap { $0["peer"]?.string }.filter { !$0.isEmpty }
        }

        private func linksPastGate(of machine: Machine) async throws -> [JSON]? {
            try await machine.peer.status()["evidence.chain.links_past_gate"]?.array
        }

        @Test func everyPeerClosesTheLinksThatItsNodeosDials() async throws {
            try await withGuardedChain { chain in
                let follower = chain.others(than: try await chain.producer())[0]
                let addresses = ["127.0.0.1:\(chain.outside.p2p)", "127.0.0.1:\(try Ports.free()):blk"]
                for machine in chain.machines {
                    for address in addresses { try await machine.nodeos.ask("/v1/net/connect", .string(address)) }
                    try await eventually("the links are closed") { try await dialledAddresses(of: machine).isEmpty }
                }
                try await follower.nodeos.terminate()
                try await follower.nodeos.startAndServe(.usual, ["--p2p-peer-address", addresses[0]])
                try await eventually("the link of the command line is closed, and the status names it") {
                    let closed = try await follower.peer.status()["evidence.chain.closed_links_past_gate"]?.array
                    return closed?.map(\.string) == [addresses[0]]
                }
                #expect(try await dialledAddresses(of: follower).isEmpty)
                #expect(follower.peer.log.contains("closing nodeos's p2p links past the gate, to \(addresses[0])"))
            }
        }

        @Test func onlyAPeerWhoseNodeosHasAcceptedNoLinkProduces() async throws {
            try await withGuardedChain { chain in
                let first = try await chain.producer()
                var links: [Int: LinkWatch] = [:]
                defer { for link in links.values { link.stop() } }
                func connect(to machine: Machine) async throws {
                    let opening = try RawLink.handshake(try await machine.nodeos.info())
                    links[machine.peer.id] = LinkWatch(port: machine.nodeos.p2p, opening: opening)
                    try await eventually("the peer sees the link") { try await linksPastGate(of: machine)?.count == 1 }
                }
                let others = chain.others(than: first)
                try await connect(to: others[0])
                try await connect(to: first)
                try await chain.producer(among: [others[1]])
                try await chain.advances()

                try await connect(to: others[1])
                try await eventually("the leader says why it does not produce") {
                    for machine in chain.machines {
                        let status = try await machine.peer.status()
                        guard status["production.reason"]?.string == "nodeos_link_past_gate" else { continue }
                        return status["nodeos.production"]?.string == "paused"
                    }
                    return false
                }
                // The thread of a link notices its end with nodeos's next message.
                for link in links.values { link.stop() }
                for machine in chain.machines {
                    try await eventually("the link has ended") { try await linksPastGate(of: machine)?.isEmpty == true }
                }
            }
        }
    }
}
