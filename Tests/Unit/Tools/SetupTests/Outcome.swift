// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Foundation
import Keys
import Networking
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup

let publicKey = "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV"
let privateKey = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"
let friend = "EOS7s7hn59GKtNjiQ2t9CHwB9RWsdNDNecnqm9ZthD1TYrpQTFPp4"
let producer = "producer-name = yourbp\nsignature-provider = \(publicKey)=KEY:\(privateKey)\n"
let chainAPI = "plugin = eosio::chain_api_plugin\n"

/// The result of setup for one file and the machines 192.0.2.1 to 192.0.2.3.
struct Outcome {
    struct Files {
        var host: String
        var prodha: Configuration
        var gate: NodeosSettings.P2P
        var text: String
        var nodeos: NodeosConfigFile { .options(in: text) }

        func values(_ name: String) -> [String] { nodeos[name].map(\.value) }
    }

    let setup: GroupSetup
    let machines: [Files]
    var consents: Set<SetupConsent> { Set(setup.notes.compactMap(\.consent)) }

    init(
        _ text: String, start: String = producer + chainAPI, hosts: String = "192.0.2.1,192.0.2.2,192.0.2.3",
        name: String? = nil, others: [String] = [], addresses: [String: [String]] = [:],
        choose: (inout GroupSetup.Choices) -> Void = { _ in }
    ) throws {
        let files = zip(1..., [text] + others).map { InputFile(name: "\($0).ini", text: start + $1) }
        var choices = GroupSetup.Choices()
        choices.springUtil = .missing
        choose(&choices)
        var plan = try GroupPlan(["east=\(hosts)"], name: name)
        plan.lookUpHosts(
            with: NameResolver { .success((addresses[$0] ?? []).compactMap { HostPort(host: $0, port: 0).numeric }) })
        let setup = try GroupSetup(SetupRequest(plan, files: files, choices: choices))
        guard setup.isUsable else { throw PlainError("\(setup.notes) \(setup.findings)") }
        self.setup = setup
        machines = try setup.archives.map { archive in
            Files(
                host: archive.machine.address.host, prodha: archive.configuration,
                gate: try #require(archive.configuration.nodeos.p2p), text: try #require(archive.nodeosText))
        }
    }

    func notes(_ words: String) -> Bool { setup.notes.contains { $0.text.contains(words) } }
}

func refusal<Value>(_ body: () throws -> Value) -> String {
    do {
        _ = try body()
        return "none"
    } catch {
        return "\(error)"
    }
}

extension NodeosStart {
    /// That of a nodeos with the data directory /data.
    static func inContainer(mounting sources: [String: String]) -> Self {
        var service = NodeosService.unseen
        service.mounts = ContainerMounts(mounts: sources.map { .init(target: $0, source: $1, isKept: true) })
        service.dataFolder = service.mounts?.pathOnMachine("/data")
        return Self(service: service, commandLine: NodeosCommandLine([]), isRunning: true)
    }
}

extension GroupSetup {
    init(_ plan: GroupPlan, nodeosFiles: [String]) throws {
        var choices = Choices()
        choices.springUtil = .missing
        try self.init(SetupRequest(plan, files: nodeosFiles.map(InputFile.init(reading:)), choices: choices))
    }

    func nextSteps(in folder: String) -> String { report(in: folder).text }
}

extension SpringUtil {
    /// So that a test does not depend on what is installed.
    static var missing: SpringUtil { SpringUtil(program: "/nonexistent/spring-util") }

    static let standInKeys = (0..<64).compactMap { FinalizerKey(bytes: Array(repeating: $0, count: 96))?.description }

    /// A script that prints in the same form, from the second key on. Its keys have no arithmetic behind them.
    static func standIn(in scratch: Scratch) throws -> SpringUtil {
        let script = """
            #!/bin/bash
            keys=(\(standInKeys.joined(separator: " ")))
            case "$*" in
            "bls create key --to-console") echo >> "$0.made"; n=$(wc -l < "$0.made"); echo "Private key: PVT_BLS_$n" ;;
            "bls create pop --file "*) n=$(tr -dc 0-9 < "$5") ;;
            *) exit 1 ;;
            esac
            echo "Public key: ${keys[n]}"; echo "Proof of Possession: SIG_BLS_$n"
            """
        return SpringUtil(program: try scratch.write("spring-util", script))
    }
}
