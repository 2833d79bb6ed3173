// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// The daemon's memory stays flat in states that can last for days. Its clocks run a hundred times faster.
    @Suite(.enabled(if: FakeClock.library != nil, "there is no libfaketime: install the Debian package faketime"))
    struct LastingStateTests {
        enum State: CaseIterable { case noQuorum, noNodeos, standbyWithoutTheActiveRegion }

        /// In KiB. Twenty minutes have 24,000 heartbeats, so this is 44 bytes for each.
        private static let allowance = 1024

        private func held(by peer: Peer) throws -> Int {
            let text = try String(contentsOfFile: "/proc/\(try #require(peer.pid))/status", encoding: .utf8)
            let line = try #require(text.split(separator: "\n").first { $0.hasPrefix("RssAnon:") })
            return try #require(line.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.first)
        }

        private func wait(for peer: Peer, untilMinute minute: Int) async throws {
            try await eventually("peer \(peer.id) has run for \(minute) minutes", within: .seconds(120)) {
                try await Task.sleep(for: .milliseconds(250))
                return switch try await peer.status()["peer.uptime_ms"] {
                case .int(let uptime)?: uptime > minute * 60_000
                case .number(let uptime)?: uptime > Double(minute) * 60_000
                default: false
                }
            }
        }

        @Test(arguments: State.allCases) func memoryStaysFlat(_ state: State) async throws {
            var settings = GroupSettings(
                keys: [
                    "region": "east", "heart_beat_interval_ms": 50, "election_timeout_lower_bound_ms": 30000,
                    "election_timeout_upper_bound_ms": 60000,
                ])
            // Nothing listens on these ports.
            let closed = try Ports.free(3).map { JSON.string("127.0.0.1:\($0)") }
            if state == .standbyWithoutTheActiveRegion {
                settings.active = false
                settings.keys["regions"] = [
                    ["name": "west", "peers": .array((0..<3).map { ["id": .int($0), "api": closed[$0]] })]
                ]
            }
            try await withCluster(settings) { cluster in
                let peers = state == .noQuorum ? [cluster.peers[2]] : cluster.peers
                for peer in peers {
                    if state == .noNodeos { try detachedNodeos(of: peer) }
                    try await peer.start(environment: ["LD_PRELOAD": FakeClock.library ?? "", "FAKETIME": "+0 x100"])
                }
                for peer in peers { try await peer.serves() }
                try await wait(for: peers[0], untilMinute: 10)
                let before = try peers.map(held)
                try await wait(for: peers[0], untilMinute: 30)
                let growth = try zip(peers, before).map { try held(by: $0) - $1 }
                print("\(state): \(before) KiB after 10 minutes, and \(growth) more after 30")
                #expect(growth.allSatisfy { $0 < Self.allowance }, "\(growth)")
                for peer in peers { try await peer.kill() }
            }
        }

        private func detachedNodeos(of peer: Peer) throws {
            let key = peer.directory.appending(path: "key")
            try Nodeos.developmentWIF.write(to: key, atomically: true, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: key.path)
            let places = try Ports.free(5).map { JSON.string("127.0.0.1:\($0)") }
            try peer.edit {
                $0["nodeos"] = [
                    "http": places[0], "p2p": ["node": places[1], "listen": places[2], "peers": [places[3]]],
                    "signer": [
                        "listen": places[4], "public_key": .string(Nodeos.developmentKey),
                        "key_file": .string(key.path),
                    ],
                ]
            }
        }
    }
}
