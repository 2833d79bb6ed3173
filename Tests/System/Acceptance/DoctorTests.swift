// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    @Suite struct DoctorTests {
        private func run(_ arguments: String..., with file: URL) async throws -> Finished {
            try await Program.run(arguments + ["--config", file.path], in: file.deletingLastPathComponent())
        }

        @Test func aGroupThatIsNotActiveIsCheckedAndSaysThatNothingProduces() async throws {
            try await withCluster(GroupSettings(active: false)) { cluster in
                try await cluster.start()
                try await eventually("the only finding is the standby") {
                    let doctor = try await run("doctor", with: cluster.peers[0].configurationFile)
                    let failed = doctor.output.matches(of: /(?m)^  (?:warning|fault|critical) +(\w+)/).map(\.1)
                    guard failed == ["region_active"] else { throw TimedOut(description: doctor.output) }
                    return doctor.ending == .exit(2) && doctor.output.hasSuffix("loss of peer 3: survives\n")
                }
            }
        }

        @Test func healthAndMetricsFollowTheChecks() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                let follower = try await cluster.followers()[0]
                try await eventually("it is ready") { try await follower.get("/health/ready").status == 200 }
                let begun = try await run("maintenance", "on", "\(follower.id)", with: follower.configurationFile)
                try #require(begun.ending == .exit(0), "\(begun)")
                try await eventually("it is not ready, for that reason") {
                    let health = try await follower.get("/health/ready")
                    let metrics = String(decoding: try await follower.get("/metrics").body, as: UTF8.self)
                    return health.status == 503 && health.json?["check"]?.string == "maintenance"
                        && metrics.contains(#"check="maintenance",level="fault"} 1"#)
                        && metrics.contains(/prodha_ready\{.*\} 0/)
                }
            }
        }

        @Test func commandsAskOverThePeersPortWhenThisMachinesPeerIsDown() async throws {
            let certificates = try await TestCertificates()
            try await withCluster { cluster in
                try await cluster.secure(with: certificates)
                try await cluster.start()
                _ = try await cluster.leader()
                let local = cluster.peers[0]
                try await local.kill()
                // The other APIs cannot be reached from this machine.
                let closed = try Ports.free(3)
                try local.edit { document in
                    document["peers"] = .array(
                        zip(document["peers"]?.array ?? [], closed).map { entry, port in
                            var entry = entry
                            // Linux takes 0.0.0.0 for this machine, and prodha for another one.
                            let host = entry["id"]?.int == local.id ? "127.0.0.1" : "0.0.0.0"
                            entry["api"] = .string("\(host):\(port)")
                            return entry
                        })
                }
                try await eventually("status shows the others, and how to start this one") {
                    let status = try await run("status", with: local.configurationFile)
                    guard status.output.contains("leads, 2 of 3 up") else { throw TimedOut(description: status.output) }
                    return status.ending == .exit(2) && status.output.contains("systemctl start prodha@1")
                }
                try await eventually("the console shows them, too") {
                    try await run("console", "-c", "status", with: local.configurationFile).output.contains("2 of 3 up")
                }
                try await eventually("a command that needs their APIs does not call them dead") {
                    let history = try await run("history", with: local.configurationFile)
                    guard history.everything.contains(/peers 2 and 3 not asked .*run this on another machine/) else {
                        throw TimedOut(description: history.everything)
                    }
                    return history.ending == .exit(69)
                }
                // A certificate of the authority is not enough: the peers must allow its subject.
                try await certificates.make("visitor", names: "DNS:localhost")
                try certificates.put("visitor", inPlaceOf: "bp1")
                #expect(try await run("status", with: local.configurationFile).ending == .exit(69))
            }
        }

        @Test func historySaysWhyLeadershipMoved() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                func says(_ reason: String) async throws {
                    try await eventually("history says: \(reason)") {
                        let history = try await run("history", with: cluster.peers[0].configurationFile)
                        guard history.output.contains(reason) else { throw TimedOut(description: history.output) }
                        return true
                    }
                }
                func readyLeader() async throws -> Peer {
                    try await eventually("all are ready") {
                        try await run("status", with: cluster.peers[0].configurationFile).ending == .exit(0)
                    }
                    return try await cluster.leader()
                }
                let stopped = try await readyLeader()
                _ = try await stopped.terminate()
                try await says("peer \(stopped.id) handed over: it was stopped")
                try await stopped.startAndServe()
                let killed = try await readyLeader()
                try await killed.kill()
                try await says("peer \(killed.id) was lost")
            }
        }
    }
}
