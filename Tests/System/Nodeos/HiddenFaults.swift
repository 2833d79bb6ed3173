// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Keys
import Testing

import struct DemoAndBench.HostCallContract

@testable import Harness

// Mistakes that leave a nodeos answering and at the head, and show only when it is to produce.

extension InjectedFault {
    static let hidden = failingTheTest + clocks + unforeseen

    /// No check reads these settings, so only an attempt to produce finds them.
    static let failingTheTest: [InjectedFault] = [
        failing("producer-name is missing", "producer-name") { _, _ in nil },
        failing("producer-name is misspelt", "producer-name") { _, _ in "eosi" },
        failing("signature-provider is missing", "signature-provider") { _, machine in
            // Without any provider, nodeos takes the development key, which is this chain's.
            Scene.provider(of: RivalChain.key, port: machine.signerPort)
        },
        failing("signature-provider has a closed port", "signature-provider") { scene, _ in
            Scene.provider(port: scene.closedPort)
        },
        failing("signature-provider has a wrong secret", "signature-provider") { _, machine in
            Scene.provider(port: machine.signerPort, secret: SigningSecret())
        },
        failing("max-irreversible-block-age is 0", "max-irreversible-block-age") { _, _ in "0" },
        failing("keosd-provider-timeout is 0", "keosd-provider-timeout") { _, _ in "0" },
        InjectedFault(
            "a key is added without a restart", ofProducing, .group, remedy: [.restartNodeos("restart nodeos")]
        ) {
            scene, victim in
            for machine in scene.chain.machines {
                let file = try machine.writePrivateFile("new-key", RivalChain.privateKey)
                try await scene.reload(machine) {
                    $0["nodeos.signer.keys"] = [["public_key": .string(RivalChain.key), "key_file": .string(file)]]
                }
                try machine.nodeos.configure(
                    "signature-provider = " + Scene.provider(of: RivalChain.key, port: machine.signerPort))
                if machine === victim {
                    scene.restartNodeosLater(machine)
                } else {
                    try await scene.restartNodeos(machine)
                }
            }
            scene.later { try await scene.chain.changeKey(to: Nodeos.developmentKey) }
            try await scene.chain.changeKey(to: RivalChain.key)
        },
    ]

    private static let ofProducing: Set = ["production_test", "nodeos_obeys"]

    private static func failing(
        _ name: String, _ option: String, value: @escaping @Sendable (Scene, Machine) -> String?
    ) -> InjectedFault {
        InjectedFault(name, ofProducing, remedy: [.edit(option), .restartNodeos("restart nodeos")]) { scene, machine in
            try machine.nodeos.set(option, to: value(scene, machine))
            try await scene.restartNodeos(machine)
        }
    }

    private static let clocks: [InjectedFault] = [-3, 3].map { (seconds: Int) in
        InjectedFault("the clock becomes 3 s \(seconds < 0 ? "slow" : "fast") while it leads", ["clock"], .group) {
            scene, machine in
            let clock = try FakeClock(machine.peer.directory.appending(path: "clock"))
            try await scene.restartNodeos(machine, environment: clock.environment)
            try await scene.restart(machine, environment: clock.environment) { _ in }
            try await scene.act("transfer", "--to", "\(machine.peer.id)")
            try clock.set(secondsAhead: seconds)
            try await restartIfStuck(machine, in: scene, environment: clock.environment)
        }
    }

    /// Spring can stop applying blocks after such a step. `status` must then say so, and its remedy is followed.
    private static func restartIfStuck(_ machine: Machine, in scene: Scene, environment: [String: String]) async throws
    {
        let goal = try await scene.chain.outside.head().number + 6
        let isStuck = try await value("nodeos follows, or status says that it is behind", within: .seconds(90)) {
            () -> Bool? in
            try await scene.chain.advances(by: 2)
            if try await machine.nodeos.head().number >= goal { return false }
            let findings = try await scene.verdict().findings
            return findings.contains { $0.check == "nodeos_head" && $0.peer == machine.peer.id } ? true : nil
        }
        guard isStuck else { return }
        print("the nodeos of peer \(machine.peer.id) is stuck, and status says so")
        try await scene.restartNodeos(machine, environment: environment)
    }

    /// Chosen without regard to the checks. No finding is demanded, but the chain must go on.
    private static let unforeseen: [InjectedFault] = [
        setting("p2p-accept-transactions", "false"),
        setting("max-block-cpu-usage-threshold-us", "400000"),
        calling("an account is whitelisted by mistake", "set_whitelist_blacklist", ["actor_whitelist": ["spammer"]]),
        calling("transactions get no time", "update_runtime_options", ["max_transaction_time": 0]),
        InjectedFault("nodeos has no file descriptor left") { scene, machine in
            let pid = try #require(machine.nodeos.pid)

            scene.restartNodeosLater(machine)
            scene.later { if machine.nodeos.pid == pid { try await limitFiles(of: pid, to: 1024) } }
            try await limitFiles(of: pid, to: 3)
        },
        InjectedFault("enable-stale-production is off, and nodeos restarts during a pause") { scene, machine in
            try await scene.act("pause")
            try machine.nodeos.set("enable-stale-production", to: "false")
            try await scene.restartNodeos(machine)
            try await scene.act("transfer", "--to", "\(machine.peer.id)")
            // It fails if the leader makes no block, and ends the pause all the same.
            _ = try await scene.prodha(["resume"])
        },
    ]

    private static func limitFiles(of pid: pid_t, to count: Int) async throws {
        let set = try await Finished.running(
            ["/usr/bin/prlimit", "--pid", "\(pid)", "--nofile=\(count):"], in: FileManager.default.temporaryDirectory)
        try #require(set.ending == .exit(0), "\(set)")
    }

    private static func setting(_ option: String, _ value: String) -> InjectedFault {
        InjectedFault("\(option) is \(value)") { scene, machine in
            try machine.nodeos.set(option, to: value)
            try await scene.restartNodeos(machine)
        }
    }

    private static func calling(_ name: String, _ call: String, _ body: JSON) -> InjectedFault {
        InjectedFault(name) { scene, machine in
            scene.restartNodeosLater(machine)
            try await machine.nodeos.ask("/v1/producer/\(call)", body)
        }
    }
}

extension GuardedChain {
    /// Repeats the transactions, because a change of leader can lose them.
    fileprivate func changeKey(to key: String) async throws {
        try await eventually("the producer's key is \(key)", within: .seconds(90)) {
            if try await outside.ask("/v1/chain/get_producer_schedule")["active"]?.text.contains(key) == true {
                return true
            }
            let leader = try await producer().nodeos
            // nodeos refuses to install a contract twice.
            for action in [try HostCallContract.schedule.install(), try HostCallContract.propose([("eosio", key)])] {
                try await leader.post(
                    "/v1/chain/push_transaction", try EosioAction.transaction([action], try await leader.info()))
            }
            try await advances(by: 4)
            return false
        }
    }
}
