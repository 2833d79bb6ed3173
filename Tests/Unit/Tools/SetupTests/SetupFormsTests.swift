// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import Foundation
import Keys
import NIOCore
import Networking
import NodeosAPI
import Operations
import Testing
import Vocabulary

@testable import Configuration
@testable import Setup

private struct SeededNumbers: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return (state ^ state >> 32) &* 0x9e37_79b9_7f4a_7c15
    }
}

/// The forms that the configurations of real producers have. `Tests/System/Hosts/setup` gives them to real programs.
@Suite struct SetupFormsTests {
    // MARK: - HTTP

    private static let socket = "/run/prodha-nodeos/east-2/api.sock"
    private static let producerAPI = "plugin = eosio::producer_api_plugin\n"
    private static let categories = """
        plugin = eosio::producer_api_plugin
        http-server-address = http-category-address
        http-category-address = chain_ro,0.0.0.0:8888
        http-category-address = chain_rw,0.0.0.0:8888
        http-category-address = producer_ro,localhost:8889
        http-category-address = producer_rw,localhost:8889
        """

    /// Like `chain_ro,127.0.0.1:8888`.
    private static func served(by file: NodeosConfigFile) -> Set<String> {
        guard !file.usesHTTPCategories else { return Set(file.httpCategories.map(\.entry.value)) }
        let server = file.last("http-server-address") == nil ? "127.0.0.1:8888" : file.httpServer?.address
        let names = NodeosHTTPServer.categories.filter { file.plugins.contains($0.plugin) }.map(\.name)
        return Set(
            [server, file.httpSocket?.address].compactMap(\.self).flatMap { address in names.map { "\($0),\(address)" }
            })
    }

    /// What others than prodha can call with the new file, and could not before.
    private static func opened(_ lines: String, _ outcome: Outcome) -> Set<String> {
        served(by: outcome.machines[1].nodeos).subtracting(served(by: .options(in: chainAPI + lines))).filter {
            !$0.hasSuffix(socket)
        }
    }

    @Test func publicHTTPKeepsItsPublicAPIsAndNothingElse() throws {
        let outcome = try Outcome(
            "http-server-address = 0.0.0.0:8888\nplugin = eosio::db_size_api_plugin,eosio::net_api_plugin\n")
        #expect(outcome.consents == [] && outcome.notes("net API was open"))
        let open = outcome.machines[1].nodeos.httpCategories.filter(\.isOnTheNetwork).compactMap(\.category)
        #expect(open == ["chain_ro", "chain_rw", "db_size"])
    }

    @Test(
        arguments: [
            "", producerAPI, categories, "http-server-address = 0.0.0.0:8888", "http-server-address = localhost:8080",
            "http-server-address =", "http-server-address = /run/nodeos.sock", "unix-socket-path = nodeos.sock",
            producerAPI + "http-server-address =\nunix-socket-path = nodeos.sock",
        ], [[], [SetupConsent.openAPI]])
    func theAPIsForProdhaAreOnlyAtItsSocket(_ lines: String, _ accepted: [SetupConsent]) throws {
        let outcome = try Outcome(lines) { $0.accepted = Set(accepted) }
        let (files, now) = (outcome.machines[1], Self.served(by: outcome.machines[1].nodeos))
        #expect(outcome.consents == [] && Self.opened(lines, outcome) == [])
        #expect(files.prodha.nodeos.http?.unixSocket == Self.socket && files.prodha.nodeos.producerHTTP == nil)
        let needed = NodeosHTTPServer.neededCategories + ["db_size", "net_ro", "net_rw", "snapshot"]
        #expect(now.isSuperset(of: needed.map { "\($0),\(Self.socket)" }))
        #expect(now.isSuperset(of: Self.served(by: .options(in: chainAPI + lines))))
    }

    @Test(arguments: ["", "http-server-address = 0.0.0.0:8888", "http-server-address =\nunix-socket-path = n.sock"])
    func aVersionWithoutCategoriesNeedsConsentEitherWay(_ lines: String) throws {
        for closed in [
            try Outcome(lines) { $0.version = NodeosVersion("4.0") }, try Outcome(lines + "\ncpu-effort-percent = 80"),
        ] {
            #expect(closed.consents == [.closedHTTP] && Self.opened(lines, closed) == [])
            #expect(closed.machines[1].prodha.nodeos.http?.unixSocket == Self.socket)
        }
        let open = try Outcome(lines) { ($0.version, $0.accepted) = (NodeosVersion("4.0"), [.openAPI]) }
        #expect(open.consents == [.openAPI])
        #expect(
            Self.served(by: open.machines[1].nodeos).isSuperset(of: Self.served(by: .options(in: chainAPI + lines))))
    }

    @Test func aNewChainAPIBesideAPublicAddressNeedsConsent() throws {
        let lines = "http-server-address = 0.0.0.0:8888\nplugin = eosio::prometheus_plugin"
        #expect(try Outcome(lines, start: producer).consents == [.publicInfo])
    }

    @Test(arguments: ["", producerAPI, categories, "http-server-address = 0.0.0.0:8888", "http-server-address ="])
    func aContainerGetsTheSocketWithAMountAndOtherwiseOpensNothingWithoutConsent(_ lines: String) throws {
        let mounted = try Outcome(lines) {
            $0.starts = [.inContainer(mounting: [NodeosFolders.sockets: NodeosFolders.sockets])]
        }
        #expect(mounted.machines[1].prodha.nodeos.http?.unixSocket == Self.socket && mounted.consents == [])
        let plain = try Outcome(lines) { $0.starts = [.inContainer(mounting: [:])] }
        #expect(plain.machines[1].prodha.nodeos.http?.unixSocket == nil && plain.notes("mount /run/prodha-nodeos"))
        #expect(plain.consents == (Self.opened(lines, plain).isEmpty ? [] : [.openAPI]))
        #expect(plain.consents.isEmpty == lines.contains(Self.producerAPI))
        let accepted = try Outcome(lines) { ($0.starts, $0.accepted) = ([.inContainer(mounting: [:])], [.openAPI]) }
        #expect(Self.opened(lines, accepted).contains { $0.hasPrefix("net_rw,") })
        #expect(!Self.opened(lines, accepted).contains { $0.contains("0.0.0.0") })
    }

    @Test func aVersionWithoutCategoriesGetsNoNetAPIBesideItsProducerAPI() throws {
        let outcome = try Outcome(Self.producerAPI) { $0.version = NodeosVersion("4.0") }
        #expect(outcome.consents == [] && Self.opened(Self.producerAPI, outcome) == [] && outcome.notes("does without"))
    }

    @Test func theCheckOfDisksLearnsWhereNodeosWrites() throws {
        let lines = "blocks-dir = /blocks\nstate-dir = /home/eos/state\nresource-monitor-space-threshold = 96"
        let settings = try Outcome(lines) { $0.arguments = ["-d /data"] }.machines[0].prodha.nodeos
        #expect(settings.dataDirectories == ["/data", "/blocks", "/home/eos/state"] && settings.diskThreshold == 96)
        let other = "snapshots-dir = kept\nresource-monitor-space-absolute-gb = 20"
        let named = try Outcome(other) { $0.arguments = ["-d /data --state-dir /ram"] }.machines[0].prodha.nodeos
        #expect(named.dataDirectories == ["/data", "/ram", "/data/kept"] && named.diskLimit == .reserve(20 << 30))
    }

    @Test func anAddressOnTheNetworkGetsNoNetAPI() throws {
        let outcome = try Outcome("http-server-address = 0.0.0.0:8888") {
            ($0.version, $0.accepted) = (NodeosVersion("4.0"), [.openAPI])
        }
        #expect(!outcome.machines[0].text.contains("net_api") && outcome.notes("does without"))
    }

    @Test func everyPortThatShowsUncommittedBlocksIsNamed() throws {
        let outcome = try Outcome("plugin = eosio::state_history_plugin\nhttp-server-address = 0.0.0.0:80")
        let notes = outcome.setup.notes.filter { $0.text.contains("uncommitted") }
        #expect(notes.map(\.place.line) == [5, 4] && outcome.notes("state history at 127.0.0.1:8080"))
        #expect(try !Outcome("state-history-endpoint = 0.0.0.0:8080", start: producer).notes("uncommitted"))
    }

    @Test func optionsThatKeepAStoppedChainFromStartingGetAWarning() throws {
        let limits = try Outcome("max-irreversible-block-age = 1800\nmax-reversible-blocks = 100")
        #expect(limits.setup.findings.map(\.line) == [4, 5] && limits.consents == [])
        #expect(try Outcome("max-irreversible-block-age = -1\nmax-reversible-blocks = 0").setup.findings == [])
        #expect(try Outcome("") { $0.arguments = ["--delete-all-blocks"] }.notes("deletes the chain"))
    }

    @Test func everyFileGetsAllItsFindings() throws {
        let warning = "max-irreversible-block-age = 60"
        #expect(try Outcome(warning, others: [warning, ""]).setup.findings.map(\.file) == ["1.ini", "2.ini"])
        let errors = "max-clients = many\np2p-listen-endpoint = x"
        let text = refusal { try Outcome(errors, others: [errors, warning]) }
        for place in ["1.ini:4:", "1.ini:5:", "2.ini:4:", "2.ini:5:", "3.ini:4:"] { #expect(text.contains(place)) }
    }

    // MARK: - Links

    @Test func anAllowListStaysAndAdmitsTheGroup() throws {
        let outcome = try Outcome("allowed-connection = specified\npeer-key = \"\(friend)\"\n")
        #expect(outcome.consents == [])
        for files in outcome.machines {
            let list = NodeosAllowList(files.nodeos)
            #expect(list.mode == .knownKeys && list.peerKeys.first?.description == friend)
            #expect(list.ownKeys == NodeosAllowList(outcome.machines[0].nodeos).ownKeys && list.ownKeys.count == 1)
            #expect(files.gate.keyFile == "/etc/prodha/p2p.key")
        }
        #expect(!outcome.setup.text.contains("PVT_K1_"))
        // A second key of its own could become the one that nodeos signs with.
        let own = try Outcome("allowed-connection = producers\npeer-private-key = [\"\(publicKey)\",\"\(privateKey)\"]")
        #expect(NodeosAllowList(own.machines[2].nodeos).ownKeys.map(\.description) == [publicKey])
        let nobody = try Outcome("allowed-connection = none\npeer-key = \"\(friend)\"\n")
        #expect(!nobody.machines[0].text.contains(friend) && nobody.consents == [])
    }

    @Test func linksKeepTheirMeaning() throws {
        let outcome = try Outcome(
            """
            p2p-listen-endpoint = 0.0.0.0:9876:2MB/s
            p2p-listen-endpoint = 0.0.0.0:9877:blk:1MiB/s
            p2p-server-address = p2p.example.org:9876
            p2p-peer-address = a.example.org:9876:blk
            p2p-peer-address = b.example.org:9876:blk
            p2p-peer-address = b.example.org:9876:trx
            p2p-peer-address = 192.0.2.2:9876
            p2p-auto-bp-peer = otherbp,c.example.org:9876:trx
            p2p-bp-gossip-endpoint = yourbp,p2p.example.org:9876,198.51.100.1
            max-clients = 150
            p2p-max-nodes-per-host = 2
            """)
        let files = outcome.machines[1]
        #expect(files.gate.listeners.map(\.description) == ["0.0.0.0:9876", "0.0.0.0:9877:blk"])
        #expect(
            files.gate.peers.map(\.description) == [
                "192.0.2.1:9876", "192.0.2.3:9876", "a.example.org:9876:blk", "b.example.org:9876",
                "c.example.org:9876:trx",
            ])
        #expect((files.gate.maxLinks, files.gate.maxLinksPerAddress) == (150, 2))
        #expect(files.values("p2p-listen-endpoint") == ["127.0.0.1:9878:1MiB/s"])
        #expect(files.values("p2p-server-address") == ["p2p.example.org:9876"])
        #expect(outcome.notes("gossip") && outcome.notes("1MiB/s") && outcome.consents == [])
    }

    @Test func theSuffixOfAnAdvertisedAddressHoldsOnlyAtItsListener() throws {
        let outcome = try Outcome(
            """
            p2p-listen-endpoint = 0.0.0.0:9877
            p2p-listen-endpoint = 0.0.0.0:9876
            p2p-server-address = p2p.example.org:9876:blk
            p2p-peer-address = a.example.org:9876
            """)
        for files in outcome.machines {
            #expect(files.values("p2p-server-address") == ["p2p.example.org:9876"])
            #expect(files.gate.listeners.map(\.description) == ["0.0.0.0:9877", "0.0.0.0:9876:blk"])
            #expect(
                files.gate.peers.allSatisfy {
                    $0.traffic == .all && ($0.address.port == 9877) == $0.address.host.hasPrefix("192.")
                })
        }
        #expect(outcome.notes(":blk leaves"))
        for files in try Outcome("p2p-server-address = 192.0.2.1:9876:trx").machines {
            #expect(files.values("p2p-server-address") == ["\(files.host):9876"])
            #expect(files.gate.listeners.map(\.traffic) == [.transactions] && files.gate.groupListen != nil)
        }
    }

    @Test(arguments: ["p2p-listen-endpoint =", "p2p-listen-endpoint = 127.0.0.1:9876", "p2p-max-nodes-per-host = 0"])
    func aClosedP2PPortIsOpenedToTheGroupOnly(_ line: String) throws {
        let gate = try Outcome(line).machines[0].gate
        #expect(gate.listeners.allSatisfy { $0.address.isLoopback })
        #expect(gate.groupListen?.description == "0.0.0.0:13988" && gate.peers.first?.description == "192.0.2.2:13988")
    }

    @Test func theGatesListenWhereTheirNamesLead() throws {
        func listeners(_ line: String, _ addresses: [String]) throws -> [String?] {
            try Outcome(line, hosts: "a,b,c", addresses: ["a": ["127.0.1.1"], "b": addresses, "c": addresses])
                .machines.map(\.gate.groupListen?.description)
        }
        let ofGroup = [String?](repeating: "[::]:13988", count: 3)
        #expect(try listeners("", ["2001:db8::2", "192.0.2.2"]) == [nil, nil, nil])
        #expect(try listeners("", ["2001:db8::2"]) == ofGroup)
        #expect(try listeners("p2p-listen-endpoint = a:9876", ["192.0.2.2"]) == ofGroup)
    }

    @Test func aGateThatTheFileNamesByItsAddressIsListedOnce() throws {
        let lines = ["192.0.2.1:9876", "192.0.2.1:9000", "192.0.2.9:9876"].map { "p2p-peer-address = \($0)\n" }
        let machines = try Outcome(lines.joined(), hosts: "a,b,c", addresses: ["a": ["192.0.2.1"]]).machines
        let outside = ["192.0.2.1:9000", "192.0.2.9:9876"]
        #expect(machines[0].gate.peers.map(\.description) == ["b:9876", "c:9876"] + outside)
        #expect(machines[1].gate.peers.map(\.description) == ["a:9876", "c:9876"] + outside)
    }

    /// Debian lets a machine's own name lead to 127.0.1.1.
    @Test(.enabled(if: SocketAddress.ofInterfaces.contains { $0.protocol == .inet && !$0.isLoopback }))
    func aGateIsListedOnceWhereItsNameLeadsToLoopback() throws {
        let own = try #require(SocketAddress.ofInterfaces.first { $0.protocol == .inet && !$0.isLoopback }?.ipAddress)
        let lines = [own, "203.0.113.9"].map { "p2p-peer-address = \($0):9876\n" }
        let machines = try Outcome(lines.joined(), hosts: "a,b,c", addresses: ["a": ["127.0.1.1"]]).machines
        #expect(machines[1].gate.peers.map(\.description) == ["a:9876", "c:9876", "203.0.113.9:9876"])
    }

    @Test(arguments: [("a", "[::]:9988"), ("2001:db8::1", "[::]:9988"), ("192.0.2.1", "0.0.0.0:9988")])
    func anOpenAPIListensWhereItsHostLeads(host: String, listener: String) throws {
        let plan = try GroupPlan(["east=\(host),b,c", "west=d,e,f"])
        #expect(plan.configuration(of: plan.machines[0]).contains("  listen: \"\(listener)\""))
    }

    // MARK: - Production

    @Test func onlyTheOperatorOrTheChainSaysThatTheGroupMakesAllBlocks() throws {
        func producers(_ text: String = "", _ choose: (inout GroupSetup.Choices) -> Void) throws
            -> NodeosSettings.Producers
        {
            try Outcome(text, choose: choose).machines[0].prodha.nodeos.producers
        }
        let alone = RunningNodeos(producers: ["yourbp"])
        let among = RunningNodeos(producers: ["yourbp", "otherbp"])
        #expect(try producers("enable-stale-production = true") { _ in } == .only(["yourbp"]))
        #expect(try producers { $0.running = among } == .only(["yourbp"]))
        #expect(try producers { $0.running = alone } == .all)
        #expect(try producers { $0.isSoleProducer = true } == .all)
        #expect(refusal { try Outcome("") { ($0.isSoleProducer, $0.running) = (true, among) } }.contains("otherbp"))
    }

    // MARK: - Values and command lines

    @Test func aValueThatNodeosRefusesIsReportedAtItsOriginalLineAndNeedsConsent() throws {
        let outcome = try Outcome("p2p-peer-address = a:1\nwasm-runtime = wabt\n")
        #expect(outcome.setup.findings.map(\.line) == [5] && outcome.consents == [.nodeosErrors])
    }

    @Test(arguments: [
        ("producer-threads = 2", ["1.2"]), ("vote-threads = 2", ["4.0", "5.0"]), ("sync-peer-limit = 2", ["4.0"]),
        ("cpu-effort-percent = 80", ["5.0", "1.2"]), ("wholly-unheard-of = 1", ["1.2"]),
    ])
    func anOptionThatTheGivenVersionLacksNeedsConsent(_ line: String, _ refusing: [String]) throws {
        for version in ["4.0", "5.0", "1.2"] {
            let outcome = try Outcome(line) { $0.version = NodeosVersion(version) }
            #expect(outcome.consents.contains(.nodeosErrors) == refusing.contains(version), "\(version)")
        }
    }

    @Test(arguments: [
        ("v5.0.3wax02", ["vote-threads", "cpu-effort-percent"]),
        ("v4.0.6wax01", ["vote-threads", "sync-peer-limit"]),
        ("v1.3.0wax01", ["producer-threads", "cpu-effort-percent"]),
        ("v1.4.1", ["producer-threads", "cpu-effort-percent"]),
        ("v2.0.0-dev1", ["producer-threads", "cpu-effort-percent"]),
    ])
    func aForkOrALaterSpringGetsTheRulesOfItsFamily(_ text: String, _ refused: [String]) throws {
        let version = try #require(NodeosVersion(text))
        for option in [
            "producer-threads", "vote-threads", "sync-peer-limit", "cpu-effort-percent", "wholly-unheard-of",
        ] {
            let outcome = try Outcome("\(option) = 2") { $0.version = version }
            #expect(outcome.consents.contains(.nodeosErrors) == refused.contains(option), "\(option)")
        }
    }

    @Test func eosioIsNotTakenForTheSpringOfTheSameNumber() {
        var info = NodeosInfo(
            chainID: .zero, head: BlockID(.zero), headTime: BlockTimestamp(slot: 0), irreversible: BlockID(.zero),
            version: "v2.0.13")
        #expect(NodeosVersion(info)?.name == "Spring 2.0")
        info.unsupported = "it is EOSIO"
        #expect(NodeosVersion(info) == nil)
    }

    @Test(arguments: ["max-clients = 0x10", "p2p-max-nodes-per-host = many", "pause-on-startup = maybe"])
    func aValueThatNodeosCannotReadIsNotReplacedByAGuess(_ line: String) {
        #expect(refusal { try Outcome(line) }.contains(":4: error: nodeos cannot read"))
    }

    @Test(arguments: ["0:8888", ":::8888", "0.0.0.0: 8888", "0.0.0.0:+8888"])
    func anAddressIsReadInEverySpelling(_ address: String) throws {
        let categories = "http-server-address = http-category-address\nhttp-category-address = producer_rw,"
        for start in ["http-server-address = ", categories] {
            let outcome = try Outcome("plugin = eosio::producer_api_plugin\n\(start)\(address)")
            let open = outcome.machines[1].nodeos.httpCategories.filter { $0.address == address }
            #expect(outcome.consents == [] && open.allSatisfy { $0.category?.hasPrefix("chain") == true })
            #expect(outcome.notes("producer API was open"))
        }
    }

    @Test func keysKeepTheQuotesThatPSShows() throws {
        let pair = "[\"\(publicKey)\",\"\(privateKey)\"]"
        for own in [pair, "'\(pair)'", pair.replacing(",", with: ", ")] {
            let arguments = "nodeos --allowed-connection specified --peer-key \"\(friend)\" --peer-private-key \(own)"
            let moved = try #require(NodeosStart(NodeosHints(arguments: arguments)).commandLine).moved
            #expect(moved.map(\.value) == ["specified", "\"\(friend)\"", pair])
        }
        let plain = try NodeosStart(NodeosHints(arguments: "nodeos --agent-name A&B --p2p-peer-address a:1"))
        #expect(plain.commandLine?.moved.map(\.value) == ["A&B", "a:1"])
        #expect(
            refusal { try NodeosStart(NodeosHints(arguments: "nodeos --agent-name A B")) }.contains("B stands where"))
    }

    @Test func aFileWithoutAUsableKeyIsRefusedWithoutShowingOne() {
        for provider in [
            "", "signature-provider = \(friend)=KEY:\(privateKey)", "signature-provider = \(privateKey)=KEY:x",
        ] {
            let text = refusal { try Outcome(provider, start: "producer-name = bp\n") }
            #expect(text.contains("error: ") && !text.contains(privateKey), "\(text)")
        }
    }

    @Test func theCommandLineOverridesTheFileAndMovesIntoIt() throws {
        let outcome = try Outcome(
            "http-server-address = 127.0.0.1:1111\np2p-peer-address = a:1\n", start: chainAPI
        ) {
            $0.arguments = [
                "/usr/bin/nodeos -ep yourbp -d /data --http-server-addr=127.0.0.1:2222 --p2p-peer-address b:1 "
                    + "--signature-provider \(publicKey)=KEY:\(privateKey) --blocks-dir /blocks --max-transaction-time -1"
            ]
        }
        let files = outcome.machines[0]
        #expect(files.values("http-category-address").first == "chain_ro,127.0.0.1:2222")
        #expect(files.gate.peers.suffix(2).map(\.description) == ["a:1", "b:1"])
        #expect(files.nodeos.flag("enable-stale-production") && files.values("max-transaction-time") == ["-1"])
        #expect(outcome.notes("--p2p-peer-address, --producer-name, --signature-provider from nodeos's command line"))
        #expect(outcome.notes("keep --blocks-dir, --data-dir on"))
        #expect(!(files.text + outcome.setup.text + "\(outcome.setup.notes)").contains(privateKey))
    }

    // MARK: - Addresses

    @Test func eachMachineGetsItsOwnAddresses() throws {
        let outcome = try Outcome(
            """
            http-server-address = 192.0.2.2:8888
            p2p-listen-endpoint = 192.0.2.2:9876
            p2p-server-address = 192.0.2.2:9876
            state-history-endpoint = 10.8.0.2:8080
            """)
        for files in outcome.machines {
            #expect(files.gate.listeners.map(\.description) == ["\(files.host):9876"])
            #expect(files.values("p2p-server-address") == ["\(files.host):9876"])
            #expect(files.values("http-category-address").contains("chain_ro,\(files.host):8888"))
            #expect(
                files.values("state-history-endpoint") == [
                    files.host == "192.0.2.2" ? "10.8.0.2:8080" : "127.0.0.1:8080"
                ])
        }
        #expect(outcome.setup.nextSteps(in: "f").contains("If 192.0.2.2 produces now"))
    }

    private static let finalizer = "signature-provider = PUB_BLS_tCPH=KEY:PVT_BLS_secret\n"

    @Test(arguments: [
        "p2p-server-address = 192.0.2.2:9876", "http-alias = 192.0.2.2:8888",
        "p2p-listen-endpoint = 192.0.2.2:9876\np2p-server-address = 192.0.2.3:9876",
    ])
    func aFinalizerKeyStaysOnTheMachineThatTheFileNames(_ lines: String) throws {
        let outcome = try Outcome(Self.finalizer + lines)
        #expect(outcome.machines.filter { $0.text.contains("PVT_BLS_") }.map(\.host) == ["192.0.2.2"])
        #expect(outcome.consents == [] && outcome.notes("only 192.0.2.2 has the finalizer key"))
    }

    @Test func aGuessAtTheMachineOfAFinalizerKeyNeedsConsent() throws {
        let outcome = try Outcome(Self.finalizer)
        #expect(outcome.consents == [.finalizerHost] && outcome.notes("the finalizer key goes to 192.0.2.1"))
        #expect(try Outcome(Self.finalizer, hosts: "127.0.0.11:7001,127.0.0.12:7002,127.0.0.13:7003").consents == [])
        let second = Self.finalizer + "p2p-server-address = 192.0.2.2:9876"
        #expect(try Outcome(second, others: ["", ""]).consents == [.finalizerHost])
        #expect(try Outcome("", others: [second, ""]).consents == [])
    }

    @Test func aPortThatTheOperatorChoseIsNeverChangedSilently() throws {
        let line = "http-server-address = 127.0.0.1:9988"
        #expect(try Outcome(line).setup.plan.machines[0].address.port == 8989)
        #expect(refusal { try Outcome(line, hosts: "a:8988,b,c") }.contains("uses 9988"))
    }

    @Test func aGuardedFileIsRecognized() throws {
        let guarded = try Outcome("").machines[0].text
        let byHand =
            "producer-name = bp\nsignature-provider = \(publicKey)=KEOSD:http://127.0.0.1:10988/v1/wallet/sign_digest"
        for text in [guarded, guarded.replacing(EditedINI.heading, with: ""), byHand] {
            #expect(refusal { try Outcome(text, start: "") }.contains("already behind prodha"))
        }
        #expect(try Outcome(byHand.replacing("10988", with: "8900"), start: "").notes("keosd"))
    }

    @Test func aFileThatOnlyLooksGuardedIsTaken() throws {
        let text = """
            producer-name = bp
            signature-provider = \(publicKey)=KEOSD:http://127.0.0.1:8900/v1/wallet/sign_digest
            pause-on-startup = true
            p2p-listen-endpoint = 127.0.0.1:9876
            """
        #expect(try Outcome(text, start: "").consents == [])
        #expect(try Outcome(text.replacing("8900", with: "11000"), start: "").consents == [.realKeosd])
    }

    private static func listeners(of files: Outcome.Files) -> [HostPort] {
        let own: [HostPort?] = [
            files.prodha.selfPeer?.address, files.prodha.apiListen, files.prodha.nodeos.signer?.listen,
        ]
        var all = own.compactMap(\.self)
        all += files.gate.allListeners.map(\.endpoint)
        all += Set(files.nodeos.listeningAddresses)
        if files.values("http-server-address").isEmpty { all.append(NodeosHTTPServer.usual) }
        return all
    }

    @Test func twoChainsWithNamesShareNoPort() throws {
        let ports = try [("eos", 0), ("wax", 1)].flatMap { name, step in
            let text = "http-server-address = 0.0.0.0:\(8888 + step)\np2p-listen-endpoint = 0.0.0.0:\(9876 + step)"
            return Self.listeners(of: try Outcome(text, name: name).machines[0]).map(\.port)
        }
        #expect(Set(ports).count == ports.count, "\(ports)")
    }

    @Test(arguments: ["", "http-server-address = 127.0.0.1:8888", "http-server-address = 0.0.0.0:8888"])
    func twoChainsThatServedNoAPIShareNoPort(_ line: String) throws {
        let ports = try [("telos", 9876), ("wax", 9877)].flatMap { name, port in
            let outcome = try Outcome("\(line)\np2p-listen-endpoint = 0.0.0.0:\(port)", start: producer, name: name)
            #expect(outcome.consents == [])
            return Self.listeners(of: outcome.machines[0]).map(\.port)
        }
        #expect(Set(ports).count == ports.count, "\(ports)")
    }

    // MARK: - Mixtures

    /// One line of each row, in any order and spelling. `HOST` and `PORT` stand for random ones.
    private static let forms: [[String]] = [
        [
            "", "http-server-address = HOST:PORT", "http-server-address =",
            "http-server-address = HOST:PORT\nunix-socket-path = nodeos.sock",
            "http-server-address = http-category-address\nhttp-category-address = chain_ro,HOST:PORT",
            "http-server-address = http-category-address\nplugin = eosio::producer_api_plugin\n"
                + "http-category-address = producer_rw,HOST:PORT\nhttp-category-address = chain_rw,./chain.sock",
        ],
        ["", "plugin = eosio::producer_api_plugin", "plugin = eosio::net_api_plugin,eosio::db_size_api_plugin"],
        ["", "plugin = eosio::state_history_plugin\nstate-history-endpoint = HOST:PORT"],
        [
            "", "p2p-listen-endpoint =", "p2p-listen-endpoint = HOST:PORT",
            "p2p-listen-endpoint = HOST:PORT:blk\np2p-listen-endpoint = HOST:PORT:trx:5MB/s",
        ],
        ["", "p2p-peer-address = seed.example.org:9876:blk\np2p-peer-address = 127.0.0.1:PORT"],
        ["", "p2p-auto-bp-peer = otherbp,bp.example.org:9876"],
        [
            "", "allowed-connection = any", "allowed-connection = none",
            "allowed-connection = specified\npeer-key = \"\(friend)\"",
        ],
        ["", "max-clients = 0", "max-clients = +7", "max-clients = 100000"],
        ["", "p2p-max-nodes-per-host = 150", "p2p-max-nodes-per-host = -1"],
        ["", "pause-on-startup = off", "pause-on-startup = YES", "enable-stale-production = 1"],
        ["", "keosd-provider-timeout = 5", "keosd-provider-timeout = -1", "agent-name = \"An agent\""],
    ]

    private static func mixture(seed: UInt64) -> String {
        var random = SeededNumbers(state: seed)
        // These are the ports that setup would choose by default.
        var ports = [8988, 8989, 9877, 9878, 9988, 10988, 11988, 12988, 13988].shuffled(using: &random)
        let hosts = ["0.0.0.0", "[::]", "127.0.0.1", "192.0.2.1", "10.8.0.1"]
        let lines = forms.shuffled(using: &random).flatMap {
            ($0.randomElement(using: &random) ?? "").split(separator: "\n")
        }
        return lines.map { line in
            var line = String(line).replacing("HOST", with: hosts.randomElement(using: &random) ?? "")
            if line.contains("PORT") { line.replace("PORT", with: "\(ports.removeLast())") }
            line.replace(" = ", with: ["=", " = ", "\t=  "].randomElement(using: &random) ?? "")
            return line + (["\n", "\r\n", " # why\n"].randomElement(using: &random) ?? "")
        }.joined()
    }

    @Test(arguments: UInt64(0)..<60) func anyMixtureGivesFilesThatFitAndOpenNothing(_ seed: UInt64) throws {
        let text = Self.mixture(seed: seed)
        let old = NodeosConfigFile.options(in: producer + chainAPI + text)
        let outcome = try Outcome(text)
        let context: Comment = "\(text)\n\(outcome.setup.findings)"
        #expect(outcome.consents == [], context)
        let oldPorts = Set(old.listeningAddresses.filter { !$0.isLoopback }.map(\.port))
            .union(old["p2p-listen-endpoint"].isEmpty ? [9876] : [])
        let seeds = (old["p2p-peer-address"] + old["p2p-auto-bp-peer"]).compactMap(NodeosConfigFile.address)
        for files in outcome.machines {
            let listeners = Self.listeners(of: files)
            #expect(Set(listeners.map(\.port)).count == listeners.count, context)
            #expect(!listeners.contains { seeds.contains(HostPort(host: "127.0.0.1", port: $0.port)) }, context)
            let ownHosts = files.host == "192.0.2.1" ? [files.host, "10.8.0.1"] : [files.host]
            #expect(listeners.allSatisfy { $0.isWildcard || $0.isLoopback || ownHosts.contains($0.host) }, context)

            let open = (files.gate.listeners.map(\.address) + files.nodeos.listeningAddresses).filter { !$0.isLoopback }
            #expect(oldPorts.isSuperset(of: open.map(\.port)), context)
            #expect(files.nodeos.httpServer?.isOnTheNetwork != true, context)
            let categories = files.nodeos.httpCategories.filter(\.isOnTheNetwork).compactMap(\.category)
            #expect(Set(categories).isSubset(of: ["chain_ro", "chain_rw", "db_size"]), context)
            #expect(
                (NodeosAllowList(files.nodeos).mode == .anybody) == (NodeosAllowList(old).mode == .anybody), context)

            #expect(Set(files.gate.peers.map(\.address)).isSuperset(of: seeds), context)
            #expect(files.nodeos.number("p2p-max-nodes-per-host", default: 1) ?? 0 >= files.gate.mostLinks, context)
            for other in outcome.machines where other.host != files.host {
                let port = files.gate.peers.first { $0.address.host == other.host }?.address.port
                #expect(
                    other.gate.allListeners.contains { $0.endpoint.port == port && !$0.endpoint.isLoopback }, context)
            }
        }
    }
}
