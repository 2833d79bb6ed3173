// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Testing

@testable import Operations

@Suite struct RunningSettingsTests {
    /// Peer 4 is a witness.
    private func file(_ id: Int, seeds: [String] = ["seed:9876"], port: Int = 8888, _ more: String = "") throws
        -> Configuration
    {
        let dialled = (1...3).filter { $0 != id }.map { "10.0.0.\($0):9876" } + seeds
        let nodeos = """
            nodeos:
              http: "http://127.0.0.1:\(port)"
              p2p: {node: "127.0.0.1:9877", listen: "0.0.0.0:9876", peers: \(dialled)}
              signer: {public_key: EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV, key_file: \(id).key}
            """
        let text = """
            self: \(id)
            leader_election_quorum_size: 3
            peers:
            \((1...4).map { "  - {id: \($0), address: \"10.0.0.\($0):8988\", witness: \($0 == 4)}" }.joined(separator: "\n"))
            \(id == 4 ? "" : nodeos)
            \(more)
            """
        let result = ConfigurationLoader.load(
            bytes: Array(text.utf8), file: "\(id).yaml", environment: [:], purpose: .tool)
        return try #require(result.configuration, "\(result.diagnostics)")
    }

    /// Of the file of peer 2, and of peers that run with the usual files, apart from the given one.
    private func differences(running odd: [String: JSONValue]? = nil, as id: Int = 1) throws -> [String] {
        var running = Dictionary(uniqueKeysWithValues: try (1...4).map { ($0, try file($0).shown) })
        running[id] = odd ?? running[id]
        let own = try file(2)
        return RunningSettings(running: running, files: [own], peers: own.peers).differences.map(\.text)
    }

    @Test func gatesPathsAndAWitnessAreNoDifference() throws { #expect(try differences() == []) }

    @Test(arguments: ["disk_threshold: 95", "disk_reserve_gb: 20", "kept_snapshots_dir: /srv/kept"])
    func machinesMayHaveDifferentDisks(_ line: String) throws {
        #expect(try differences(running: file(1, "  \(line)").shown) == [])
    }

    @Test func aSettingOfOnePeerIsNamedWithAllValues() throws {
        #expect(
            try differences(running: file(1, "leadership_expiry_ms: 1500").shown) == [
                "leadership_expiry_ms differs: 1500 on peer 1; 750 on peers 2, 3 and 4 and in 2.yaml"
            ])
        #expect(
            try differences(running: file(1, seeds: []).shown) == [
                "nodeos.p2p.peers differs: none on peer 1; seed:9876 on peers 2 and 3 and in 2.yaml"
            ])
    }

    @Test func anAddressIsComparedOnlyWithThePeersOwnFile() throws {
        #expect(try differences(running: file(1, port: 8899).shown) == [])
        #expect(
            try differences(running: file(2, port: 8899).shown, as: 2).map { $0.hasPrefix("nodeos.http differs") } == [
                true
            ])
    }

    @Test func aKeyThatAnOlderVersionLacksIsNoDifferenceButAMissingSectionIsOne() throws {
        var older = try file(1).shown
        older["return_gate_ms"] = nil
        #expect(try differences(running: older) == [])
        #expect(
            try differences(running: file(1, "amqp: {address: \"amqp://broker\"}").shown) == [
                "amqp differs: given on peer 1; not given on peers 2 and 3 and in 2.yaml"
            ])
    }
}
