// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Repository
import Testing

import struct DemoAndBench.HostCallContract

@testable import Harness

/// A real Prometheus with the sample alerts.
private struct Prometheus {
    static let path = "/usr/bin/prometheus"
    static let samples = Repository.file("Config")

    let port: Int
    let process: ChildProcess

    /// The rules fire without their delays, so the test need not wait for minutes, and no alert can hide behind one.
    init(scraping peers: [Peer], in directory: URL) async throws {
        port = try Ports.free()
        let rules = try String(contentsOf: Self.samples.appending(path: "alerts.yaml"), encoding: .utf8)
        try rules.replacing(/(?m)^ +for: \w+\n/, with: "")
            .write(to: directory.appending(path: "alerts.yaml"), atomically: true, encoding: .utf8)
        try """
        global: {scrape_interval: 1s, evaluation_interval: 1s}
        rule_files: [alerts.yaml]
        scrape_configs: [{job_name: prodha, static_configs: [{targets: \(peers.map { "127.0.0.1:\($0.apiPort)" })}]}]
        """.write(to: directory.appending(path: "prometheus.yaml"), atomically: true, encoding: .utf8)
        let log = directory.appending(path: "prometheus.log")
        process = try await ChildProcess.start(
            [
                Self.path, "--config.file=prometheus.yaml", "--storage.tsdb.path=tsdb",
                "--web.listen-address=127.0.0.1:\(port)",
            ],
            in: directory, output: log, errors: log)
    }

    func query(_ expression: String) async throws -> [JSON] {
        let encoded = expression.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? ""
        let answer = try await HTTP.call(
            "GET", "/api/v1/query?query=\(encoded)", port: port, headers: [], body: nil, within: Bound.call)
        // Prometheus answers 503 while it starts, which a wait must be able to retry.
        guard let rows = answer.json?["data.result"]?.array else {
            throw CannotAnswer(description: "\(expression): \(answer)")
        }
        return rows
    }

    func waitForAlerts(_ promise: String, _ condition: (Set<String>) -> Bool) async throws {
        try await eventually(promise, within: RivalChain.patience) {
            try await Task.sleep(for: .milliseconds(200))
            let names = Set(try await query("ALERTS").compactMap { $0["metric.alertname"]?.string })
            guard condition(names) else { throw TimedOut(description: "\(names.sorted())") }
            return true
        }
    }
}

extension Guarded {
    @Suite(.enabled(if: access(Prometheus.path, X_OK) == 0, "install the Debian package prometheus"))
    struct AlertTests {
        @Test func aRealPrometheusAlertsOnWhatMattersAndNotOutsideTheSchedule() async throws {
            try await RivalChain.run { chain in
                try await chain.voteOut()
                let peers = chain.machines.map(\.peer)
                let prometheus = try await Prometheus(scraping: peers, in: chain.group.cluster.directory)
                defer { prometheus.process.killGroup() }
                try await eventually("all peers are scraped, and the rules are evaluated", within: .seconds(90)) {
                    try await prometheus.query("count_over_time(prodha_ready[1m]) > 5").count == 3
                }
                try await prometheus.waitForAlerts("no alert fires outside the schedule", \.isEmpty)

                let leader = try await chain.group.producer()
                let followers = chain.group.others(than: leader)
                for follower in followers { try await follower.nodeos.terminate() }
                try await prometheus.waitForAlerts("no peer is ready") {
                    $0.isSuperset(of: ["ProdhaNoSuccessor", "ProdhaNodeosDown"])
                }
                for follower in followers { try await follower.nodeos.startAndServe() }
                try await prometheus.waitForAlerts("the alerts end", \.isEmpty)

                // The producer is voted in with a key that the group lacks, and that the rival does not use for it.
                let keys = [
                    ("eosio", "EOS6MJwSsV7gi9YCJ1ZUGEAtPBa7CUJUrb18UTBnqLBqnrdKTsoYq"),
                    (RivalChain.name, RivalChain.key),
                ]
                try await chain.rival.push([try HostCallContract.propose(keys)])
                try await prometheus.waitForAlerts("a turn is missed") {
                    $0.isSuperset(of: ["ProdhaWrongKey", "ProdhaTurnMissed"])
                }

                for peer in peers {
                    try peer.edit { $0["is_active_raft_cluster"] = .bool(false) }
                    peer.send(SIGHUP)
                }
                try await prometheus.waitForAlerts("nothing produces") { $0.contains("ProdhaNothingProduces") }
            }
        }
    }
}
