// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Keys
import Testing

@testable import Harness

/// A guarded chain into which faults can be injected and repaired repeatedly. It uses TLS, relays between the peers,
/// and a relay from each gate to the outside node.
final class Scene: Sendable {
    let chain: GuardedChain
    let network: Network
    let relay: Relay
    let certificates: TestCertificates
    let closedPort: Int
    /// The commands' own copy of a peer's file.
    private let operatorsFile: URL
    private let originals: [URL: Data]
    private let undo = Harness.Guarded<[@Sendable () async throws -> Void]>([])
    /// Peers that have read spoiled files.
    private let toRestart = Harness.Guarded<Set<Int>>([])

    private let nodeosToRestart = Harness.Guarded<Set<Int>>([])
    private static let secret = SigningSecret()

    /// The value of `signature-provider` with which a nodeos reaches its gate.
    static func provider(of key: String = Nodeos.developmentKey, port: Int, secret: SigningSecret = secret) -> String {
        "\(key)=KEOSD:http://127.0.0.1:\(port)\(secret.path)"
    }

    static func run(_ test: (Scene) async throws -> Void) async throws {
        let relay = try Relay()
        defer { relay.stop() }
        let certificates = try await TestCertificates()
        var network: Network?
        func prepare(_ chain: GuardedChain) async throws {
            network = try Network(chain.cluster, through: relay)
            try await chain.cluster.secure(with: certificates)
            for machine in chain.machines {
                let port = try relay.open(from: machine.peer.id, to: 0, target: chain.outside.p2p)
                let secretFile = try machine.writePrivateFile("secret", secret.text)
                try machine.nodeos.set("signature-provider", to: provider(port: machine.signerPort))
                try machine.peer.edit { document in
                    document["nodeos.signer.secret_file"] = .string(secretFile)
                    let gates = document["nodeos.p2p.peers"]?.array ?? []
                    document["nodeos.p2p.peers"] = .array(gates + [.string("127.0.0.1:\(port)")])
                }
            }
        }
        try await withGuardedChain(prepare: prepare) { chain in
            // Still a transaction in each block of each nodeos, and a look at each block.
            chain.traffic.slowDown(to: .milliseconds(450))
            chain.watch.slowDown(to: .milliseconds(200))
            // The outside node must dial nobody, so that the relay has its only links.
            for machine in chain.machines {
                try await chain.outside.ask("/v1/net/disconnect", .string("127.0.0.1:\(machine.gatePort)"))
            }
            try await test(try Scene(chain, try #require(network), relay, certificates))
        }
    }

    private init(_ chain: GuardedChain, _ network: Network, _ relay: Relay, _ certificates: TestCertificates) throws {
        (self.chain, self.network, self.relay, self.certificates) = (chain, network, relay, certificates)
        closedPort = try Ports.free()
        operatorsFile = chain.cluster.directory.appending(path: "operator.json")
        try FileManager.default.copyItem(at: chain.machines[0].peer.configurationFile, to: operatorsFile)
        let files = chain.machines.flatMap { machine in
            [machine.peer.configurationFile, machine.keyFile, machine.nodeos.configurationFile]
                + ["pem", "key"].map { URL(fileURLWithPath: certificates.file("bp\(machine.peer.id).\($0)")) }
        }
        originals = Dictionary(uniqueKeysWithValues: try files.map { ($0, try Data(contentsOf: $0)) })
    }

    // MARK: Commands

    func prodha(_ arguments: [String]) async throws -> Finished {
        try await Program.run(arguments + ["--config", operatorsFile.path], in: chain.cluster.directory)
    }

    func act(_ arguments: String...) async throws { try await act(arguments) }

    func act(_ arguments: [String]) async throws {
        try await eventually("prodha \(arguments.joined(separator: " ")) is done") {
            let finished = try await prodha(arguments)
            guard finished.ending == .exit(0) else { throw TimedOut(description: finished.everything) }
            return true
        }
    }

    /// What `prodha status` says.
    struct Verdict {
        var isGreen: Bool
        var headline: String
        /// The failed checks, each with its peer unless it is the group's.
        var findings: [(check: String, peer: Int?)]
        /// The findings that follow from no other, without the notes.
        var causes: [(check: String, peer: Int?, remedy: String)]

        /// Its nodeos does not wait for a production test.
        func hasTested(_ machine: Machine) -> Bool {
            !findings.contains { $0.check == "spare_tested" && $0.peer == machine.peer.id }
        }
    }

    /// Unlike `GuardedChain.producer`, this does not wait for a peer that is frozen.
    func leader() async throws -> Machine {
        try await value("a peer may produce") {
            for machine in chain.machines where machine.peer.runs {
                let answer = try? await machine.peer.get("/health/leader", within: .seconds(1))
                if answer?.status == 200 { return machine }
            }
            return nil
        }
    }

    /// Whether `prodha doctor` promises that.
    func survives(lossOf machine: Machine) async throws -> Bool {
        let document = try JSON(
            parsing: Array(try await prodha(["doctor", "-o", "json", "--timeout", "1s"]).output.utf8))
        let losses = document["regions"]?.array?.first?["losses"]?.array ?? []
        return try #require(
            losses.first { $0["peers"]?.array?.first?.int == machine.peer.id }?["survives"]?.bool as Bool?)
    }

    func verdict() async throws -> Verdict {
        let finished = try await prodha(["status", "-o", "json", "--timeout", "1s"])
        let document = try JSON(parsing: Array(finished.output.utf8))
        let findings = document["regions"]?.array?.first?["findings"]?.array ?? []
        return Verdict(
            isGreen: finished.ending == .exit(0), headline: document["headline"]?.string ?? "",
            findings: findings.map { ($0["check"]?.string ?? "", $0["peer"]?.int) },
            causes: findings.filter { $0["cause.check"]?.string == nil && $0["severity"]?.string != "note" }.map {
                ($0["check"]?.string ?? "", $0["peer"]?.int, $0["remedy"]?.string ?? "")
            })
    }

    /// Looks about once a second, because each look starts a process.
    func verdict(_ promise: String, until condition: (Verdict) -> Bool) async throws {
        try await eventually(promise, within: .seconds(90)) {
            let verdict = try await verdict()
            if condition(verdict) { return true }
            try await Task.sleep(for: .milliseconds(700))
            throw TimedOut(description: "\(verdict.headline): \(verdict.causes), of \(verdict.findings)")
        }
    }

    // MARK: Spoiling

    /// The machine has restarted with spoiled files, so `mend` must restart it again.
    func restartLater(_ machine: Machine) { _ = toRestart.withLock { $0.insert(machine.peer.id) } }

    func later(_ step: @escaping @Sendable () async throws -> Void) { undo.withLock { $0.append(step) } }

    func otherFollower(_ machine: Machine) async throws -> Machine {
        let leader = try await chain.producer()
        return try #require(chain.machines.first { $0 !== machine && $0 !== leader })
    }

    /// - Parameter again: whether `mend` must restart the machine again.
    func restart(
        _ machine: Machine, again: Bool = true, environment: [String: String] = [:], _ change: (inout JSON) -> Void
    ) async throws {
        try machine.peer.edit(change)
        if again { restartLater(machine) }
        _ = try await machine.peer.terminate()
        try await machine.peer.startAndServe(environment: environment)
    }

    func restartNodeosLater(_ machine: Machine) { _ = nodeosToRestart.withLock { $0.insert(machine.peer.id) } }

    /// `mend` restarts it again.
    func restartNodeos(_ machine: Machine, environment: [String: String] = [:]) async throws {
        restartNodeosLater(machine)
        try await machine.nodeos.terminate()
        try await machine.nodeos.startAndServe(environment: environment)
    }

    func reload(_ machine: Machine, _ change: (inout JSON) -> Void) async throws {
        try machine.peer.edit(change)
        machine.peer.send(SIGHUP)
    }

    func sign(_ machine: Machine, with keosd: LoopbackServer) async throws {
        later { keosd.stop() }
        try await restart(machine) { document in
            document["nodeos.signer.key_file"] = nil
            document["nodeos.signer.keosd_url"] = .string("http://127.0.0.1:\(keosd.port)")
        }
    }

    func renewCertificate(_ machine: Machine, days: Int) async throws {
        try await certificates.make("bp\(machine.peer.id)", names: "IP:127.0.0.1,DNS:localhost", days: days)
    }

    /// Returns whether a file had changed.
    func restoreFiles() throws -> Bool {
        var hasChanged = false
        for (file, content) in originals where (try? Data(contentsOf: file)) != content {
            try content.write(to: file, options: .atomic)
            try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file.path)
            hasChanged = true
        }
        return hasChanged
    }

    func repairSurroundings() async throws {
        try network.join()
        for step in undo.withLock({ exchange(&$0, with: []) }).reversed() { try await step() }
    }

    /// Puts everything back, and waits until `status` is green.
    func mend() async throws {
        let hasChanged = try restoreFiles()
        try await repairSurroundings()
        let spoiled = toRestart.withLock { exchange(&$0, with: []) }
        for machine in chain.machines {
            if nodeosToRestart.withLock({ $0.remove(machine.peer.id) }) != nil, machine.nodeos.runs {
                try await machine.nodeos.terminate()
            }
            if !machine.nodeos.runs { try await machine.nodeos.startAndServe() }
            if spoiled.contains(machine.peer.id), machine.peer.runs { _ = try await machine.peer.terminate() }
            if !machine.peer.runs {
                try await machine.peer.startAndServe()
            } else if hasChanged {
                machine.peer.send(SIGHUP)
            }
        }
        try await verdict("the mended group is ready", until: \.isGreen)
    }
}
