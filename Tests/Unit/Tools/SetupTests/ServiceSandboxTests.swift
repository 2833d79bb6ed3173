// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Foundation
import Repository
import Testing

@testable import Setup

@Suite struct ServiceSandboxTests {
    /// What the shipped unit lacks, with these lines added, for a file with these keys.
    private func lacking(_ keys: String, dropIn: [String] = []) throws -> [String] {
        let shipped = try String(contentsOf: Repository.file("Config/prodha@.service"), encoding: .utf8)
        let file = InputFile(name: "prodha@1.service", text: shipped + dropIn.joined(separator: "\n"))
        let text = """
            self: 1
            is_active_raft_cluster: true
            leader_election_quorum_size: 2
            peers: [{id: 1, address: "a:8988"}, {id: 2, address: "b:8988"}, {id: 3, address: "c:8988"}]
            \(keys)
            """
        let result = ConfigurationLoader.load(
            bytes: Array(text.utf8), file: "group.yaml", environment: ["STATE_DIRECTORY": "/var/lib/prodha"],
            purpose: .tool)
        let sandbox = ServiceSandbox(name: "prodha@1", unit: SystemdUnit(file.text))
        let configuration = try #require(result.configuration, "\(result.diagnostics)")
        return sandbox.obstacles(to: configuration, from: "/etc/prodha").flatMap(\.lines)
    }

    @Test(
        arguments: [
            ("api: {unix_socket: /run/prodha/1.sock}", []),
            ("data_dir: /var/lib/prodha2", ["ReadWritePaths=/var/lib/prodha2"]),
            ("data_dir: /var/lib/prodha/../a 5%", [#"ReadWritePaths="/var/lib/a 5%%""#]),
            ("data_dir: /var/tmp/a", ["PrivateTmp=no", "ReadWritePaths=/var/tmp/a"]),
            ("on_change: [/root/notify]", ["ProtectHome=read-only"]),
            ("api: {token_file: token}", ["WorkingDirectory=/etc/prodha"]),
        ] as [(String, [String])])
    func theDropInEndsEveryObstacle(keys: String, lines: [String]) throws {
        #expect(try lacking(keys) == lines)
        #expect(try lacking(keys, dropIn: lines).isEmpty)
    }

    @Test func eachHiddenFolderOfNodeosGetsAViewOfItsOwn() throws {
        func lines(_ dropIn: [String]) throws -> [String] {
            let text = (["ExecStart=prodha run", "ProtectHome=yes"] + dropIn).joined(separator: "\n")
            let unit = SystemdUnit(text)
            return ServiceSandbox(name: "prodha@1", unit: unit).hiddenDisks(of: ["/home/e/data", "/usr", "/home/e/a b"]
            )?.lines ?? []
        }
        let dropIn = try lines([])
        #expect(dropIn.contains("BindReadOnlyPaths=-/home/e/data/state:/run/prodha-disks/home_e_data_state"))
        #expect(dropIn.last == #"BindReadOnlyPaths="-/home/e/a b":"/run/prodha-disks/home_e_a b""#)
        #expect(!dropIn.contains { $0.contains("/usr") || $0.hasPrefix("ProtectHome") })
        #expect(try lines(dropIn).isEmpty)
    }

    @Test func anOperatorsOwnDropInCounts() throws {
        #expect(try lacking("data_dir: /srv/1/a", dropIn: ["ReadWritePaths=/mnt -/srv/%i"]).isEmpty)
        #expect(try lacking("data_dir: /home/a", dropIn: ["ProtectHome=tmpfs", "BindPaths=/mnt:/home/a"]).isEmpty)
        #expect(try !lacking("data_dir: /srv/a", dropIn: ["ReadWritePaths=/srv", "ReadWritePaths="]).isEmpty)
    }
}
