// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Foundation
import Keys
import Operations
import Testing

@testable import Setup

/// The files that `prodha setup` writes. `Tests/System/Hosts/run` runs groups with them.
@Suite struct GroupSetupTests {
    private static let publicKey = "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV"
    private static let privateKey = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"
    private static let finalizer = "PUB_BLS_tCPH"

    private static let nodeosConfig = """
        # signature-provider = EOS1=KEY:old
        plugin = eosio::chain_api_plugin
        http-server-address = 0.0.0.0:8888
        p2p-listen-endpoint = 0.0.0.0:9876 # known to others\r
        p2p-peer-address = seed.example.org:9876:trx
        producer-name = yourbp
        signature-provider = \(publicKey)=KEY:\(privateKey)
        signature-provider = \(finalizer)=KEY:PVT_BLS_secret
        finalizers-dir = /var/lib/nodeos-finalizers
        max-clients = 0
        """

    private func withFolder<Value>(_ body: (URL) throws -> Value) throws -> Value {
        let folder = FileManager.default.temporaryDirectory.appending(path: "prodha-setup-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        return try body(folder)
    }

    @Test(arguments: [
        ["east=bp1.example.net,10.0.0.2:9000,2001:db8::3"],
        ["east=a,b,c,d,e", "west=[::1]:8988,[2001:db8::2],f"],
    ])
    func theGeneratedFilesAreValidAndAgree(_ regions: [String]) throws {
        let plan = try GroupPlan(regions)
        var activeRegions: Set<String> = []
        for machine in plan.machines {
            let text = plan.configuration(of: machine)
            let result = ConfigurationLoader.load(
                bytes: Array(text.utf8), file: "group.yaml", environment: [:], purpose: .tool)
            let file = try #require(result.configuration, "\(result.diagnostics)")
            #expect((file.selfID, file.regionName) == (machine.id, machine.region))
            #expect(file.quorumSize > file.peers.count / 2)
            #expect(file.tls?.allowedSubjectNames.contains(machine.name) == true)
            #expect(file.regions.map(\.name) == (regions.count > 1 ? plan.regions.map(\.name) : []))
            // One region has no need of an API on the network.
            #expect(file.apiListen.isLoopback == (regions.count == 1))
            #expect((file.apiTLS != nil) == (regions.count > 1))
            if file.isActive { activeRegions.insert(file.regionName) }
        }
        // Machines that are reinstalled together must not begin to produce.
        #expect(activeRegions.isEmpty)
    }

    @Test(arguments: [
        ("bp1,bp2,bp3", "NAME=HOST"), ("=a,b,c", "NAME=HOST"), ("east=", "NAME=HOST"), ("east=a,,c", "host is missing"),
        ("east=a,b,A", "there twice"), ("east=a:0,b,c", "port"), ("east=http://a,b,c", "URL"),
    ])
    func aMalformedRegionIsRefused(_ text: String, _ why: String) throws {
        let error = #expect(throws: CommandError.self) { try GroupPlan([text]) }
        #expect(error?.description.contains(why) == true, "\(String(describing: error))")
    }

    @Test func sitesAndWitnessesAreInEveryFile() throws {
        let plan = try GroupPlan(["bp=paris/bp1,oslo/bp2:9000,rome/bp3"], witnesses: ["bp3"])
        try withFolder { folder in
            let config = folder.appending(path: "config.ini")
            try Self.nodeosConfig.write(to: config, atomically: true, encoding: .utf8)
            let setup = try GroupSetup(plan, nodeosFiles: [config.path])
            #expect(setup.isUsable, "\(setup.findings)")
            for machine in plan.machines {
                let text = plan.configuration(of: machine, beside: setup.nodeos[machine])
                let file = try #require(
                    ConfigurationLoader.load(
                        bytes: Array(text.utf8), file: "group.yaml", environment: [:], purpose: .tool
                    ).configuration)
                #expect(file.peers.map(\.site) == ["paris", "oslo", "rome"])
                #expect(file.peers.map(\.isWitness) == [false, false, true])
                #expect((file.nodeos.http == nil) == machine.isWitness)
                // A gate dials the other gate and the seed. A witness has no gate.
                #expect(file.nodeos.p2p?.peers.count == (machine.isWitness ? nil : 2), "\(text)")
            }
        }
        let error = #expect(throws: CommandError.self) { try GroupPlan(["bp=a,b,c"], witnesses: ["d"]) }
        #expect(error?.description.contains("--witness d") == true)
    }

    @Test func nodeosWorksBehindTheGatesAndKeepsNoKey() throws {
        let plan = try GroupPlan(["east=bp1,bp2,bp3"])
        try withFolder { folder in
            let file = folder.appending(path: "config.ini")
            try Self.nodeosConfig.write(to: file, atomically: true, encoding: .utf8)
            let setup = try GroupSetup(plan, nodeosFiles: [file.path])
            #expect(setup.isUsable)
            #expect(!setup.findings.contains { $0.severity == .error }, "\(setup.findings)")
            #expect(!setup.text.contains(Self.privateKey) && !setup.text.contains("PVT_BLS"))
            for (index, machine) in plan.machines.enumerated() {
                let nodeos = try #require(setup.nodeos[machine])
                #expect(!nodeos.text.contains(Self.privateKey))
                #expect(setup.archives[index].text(of: "bp.key") == "\(Self.privateKey)\n")
                // Two machines that vote with one key can finalize two chains.
                #expect(nodeos.text.contains(Self.finalizer) == (index == 0))
                #expect(nodeos.text.contains("\n# signature-provider") || nodeos.text.hasPrefix("# signature-provider"))
                #expect(!nodeos.text.contains("p2p-peer-address"))
                #expect(nodeos.text.contains(nodeos.secret.path) && !setup.text.contains(nodeos.secret.text))
                let text = plan.configuration(of: machine, beside: nodeos)
                let file = try #require(
                    ConfigurationLoader.load(
                        bytes: Array(text.utf8), file: "group.yaml", environment: [:], purpose: .tool
                    ).configuration)
                let gate = try #require(file.nodeos.p2p)
                #expect(gate.listeners.map(\.description) == ["0.0.0.0:9876"])
                #expect(gate.peers.map(\.description).contains("seed.example.org:9876:trx"))
                #expect(gate.peers.count == 3)
                #expect(!file.isActive)
                #expect(file.nodeos.signer?.secretFile == "/etc/prodha/signer.secret")
            }
        }
    }

    @Test func aGateKnowsTheMembersOfAllRegions() throws {
        let plan = try GroupPlan(["east=a,b,c", "west=d,e,f"])
        try withFolder { folder in
            let file = folder.appending(path: "config.ini")
            try Self.nodeosConfig.write(to: file, atomically: true, encoding: .utf8)
            let (setup, first) = (try GroupSetup(plan, nodeosFiles: [file.path]), plan.machines[0])
            let bytes = Array(plan.configuration(of: first, beside: setup.nodeos[first]).utf8)
            let result = ConfigurationLoader.load(bytes: bytes, file: "group.yaml", environment: [:], purpose: .tool)
            #expect(result.configuration?.nodeos.p2p?.memberHosts == ["b", "c", "d", "e", "f"])
        }
    }

    /// Members of the group `prodha` may read /etc/prodha.
    @Test func theConfigurationOfNodeosIsForRootAlone() throws {
        try withFolder { folder in
            let file = folder.appending(path: "config.ini")
            try Self.nodeosConfig.write(to: file, atomically: true, encoding: .utf8)
            let setup = try GroupSetup(GroupPlan(["east=bp1,bp2,bp3"]), nodeosFiles: [file.path])
            try SetupFolder(folder.path + "/group").create(setup)
            for (peer, mode) in [(1, 0o600), (2, 0o600)] {
                let arguments = ["-xpf", "\(folder.path)/group/east-\(peer).tar", "-C", folder.path, "nodeos.ini"]
                try Process.run(URL(filePath: "/bin/tar"), arguments: arguments).waitUntilExit()
                let unpacked = try FileManager.default.attributesOfItem(atPath: folder.path + "/nodeos.ini")
                #expect(unpacked[.posixPermissions] as? Int == mode)
            }
        }
    }

    @Test func aGroupWithANameHasAFolderAndAUnitOfItsOwn() throws {
        try withFolder { folder in
            let group = SetupFolder(folder.appending(path: "group").path)
            let setup = try GroupSetup(GroupPlan(["east=a,b,c"], name: "wax"), nodeosFiles: [])
            try group.create(setup)
            #expect(setup.nextSteps(in: "group").contains("activate --config /etc/prodha/wax/group.yaml"))
            #expect(setup.plan.unit == "prodha@wax")
            try run("tar", "-xkf", "\(group.path)/east-2.tar", "-C", folder.path)
            let text = try String(contentsOf: folder.appending(path: "wax/group.yaml"), encoding: .utf8)
            #expect(text.contains("/etc/prodha/wax/tls/peer.key") && text.contains("/var/lib/prodha/wax-east-2"))
            let key = folder.appending(path: "wax/tls/peer.key")
            let old = try Data(contentsOf: key)
            let renewed = try group.renew("east-2", days: 30)
            try run("tar", "-xf", renewed, "-C", folder.path)
            #expect(try Data(contentsOf: key) != old)
            #expect(group.renewalSteps("east-2", renewed).contains("prodha@wax"))
        }
        for name in ["", "1", "tls", "../x", "Wax"] {
            #expect(throws: CommandError.self) { try GroupPlan(["east=a,b,c"], name: name) }
        }
    }

    /// A renewed certificate is one of the same authority for the same peer, and the whole archive gets it, too.
    @Test func theFolderIsMadeOnceAndRenews() throws {
        try withFolder { folder in
            let path = folder.appending(path: "group").path
            let setup = try GroupSetup(GroupPlan(["east=bp1.example.net,10.0.0.2,2001:db8::3"]), nodeosFiles: [])
            try SetupFolder(path).create(setup)
            #expect(throws: CommandError.self) { try SetupFolder(path).create(setup) }
            try FileManager.default.copyItem(atPath: "\(path)/east-2.tar", toPath: "\(path)/first.tar")
            _ = try SetupFolder(path).renew("east-2", days: 30)
            // The first certificate stays valid under the authority's new one.
            let authority = try Data(contentsOf: URL(filePath: "\(path)/ca.pem"))
            try SetupFolder(path).renewAuthority()
            #expect(try Data(contentsOf: URL(filePath: "\(path)/ca.pem")) != authority)
            let renewed = try SetupFolder(path).renew("east-2", days: 30)
            #expect(throws: CommandError.self) { try SetupFolder(path).renew("east-4", days: 30) }
            var keys: Set<Data> = []
            for archive in ["\(path)/first.tar", "\(path)/east-2.tar", renewed] {
                let unpacked = folder.appending(path: UUID().uuidString)
                try FileManager.default.createDirectory(at: unpacked, withIntermediateDirectories: true)
                try run("tar", "-xf", archive, "-C", unpacked.path)
                let certificate = unpacked.appending(path: "tls/peer.pem").path
                for address in ["10.0.0.2", "127.0.0.1"] {
                    try run("openssl", "verify", "-CAfile", "\(path)/ca.pem", "-verify_ip", address, certificate)
                }
                for purpose in ["sslserver", "sslclient"] {
                    try run("openssl", "verify", "-CAfile", "\(path)/ca.pem", "-purpose", purpose, certificate)
                }
                let key = unpacked.appending(path: "tls/peer.key")
                let mode = try FileManager.default.attributesOfItem(atPath: key.path)[.posixPermissions] as? Int
                #expect(mode == 0o600)
                keys.insert(try Data(contentsOf: key))
            }
            #expect(keys.count == 2)
        }
    }

    /// Version 0.1.0 made the authority with openssl.
    @Test func anAuthorityThatOpensslMadeGoesOnIssuing() throws {
        try withFolder { folder in
            let path = folder.appending(path: "group").path
            try SetupFolder(path).create(GroupSetup(GroupPlan(["east=10.0.0.1,10.0.0.2,10.0.0.3"]), nodeosFiles: []))
            let newKey =
                "openssl req -x509 -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=authority -addext keyUsage=keyCertSign"
            try run("sh", "-c", "cd '\(path)' && \(newKey) -keyout ca.key -out ca.pem && cp ca.pem first.pem")
            try SetupFolder(path).renewAuthority()
            // Operators also keep an earlier authority in ca.pem, and openssl can write the curve before a key.
            let joining = """
                \(newKey) -keyout other.key -out other.pem -subj /CN=earlier && cat other.pem >> ca.pem && \
                openssl ecparam -name prime256v1 | cat - ca.key > joined && mv joined ca.key
                """
            try run("sh", "-c", "cd '\(path)' && \(joining)")
            try run("tar", "-xf", try SetupFolder(path).renew("east-2", days: 30), "-C", folder.path)
            for authority in ["first.pem", "ca.pem"] {
                try run(
                    "openssl", "verify", "-x509_strict", "-CAfile", "\(path)/\(authority)",
                    "\(folder.path)/tls/peer.pem")
            }
            // A key that does not belong to the authority would sign certificates that no peer accepts.
            try run("sh", "-c", "cd '\(path)' && \(newKey) -keyout ca.key -out other.pem")
            #expect(throws: CommandError.self) { try SetupFolder(path).renew("east-2", days: 30) }
        }
    }

    /// The daemon reads its certificate there, however strict root's umask is.
    @Test func theDaemonMayEnterTheFolderOfCertificates() throws {
        try withFolder { folder in
            let path = folder.appending(path: "group").path
            try SetupFolder(path).create(GroupSetup(GroupPlan(["east=a,b,c"]), nodeosFiles: []))
            try run("sh", "-c", "umask 077; tar -xpkf '\(path)/east-1.tar' -C '\(folder.path)'")
            let tls = try FileManager.default.attributesOfItem(atPath: folder.appending(path: "tls").path)
            #expect(tls[.posixPermissions] as? Int == 0o755)
        }
    }

    private func run(_ words: String...) throws {
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = words
        process.standardOutput = FileHandle.nullDevice
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "\(words)")
    }
}
