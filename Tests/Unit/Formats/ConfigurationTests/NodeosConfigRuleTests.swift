// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Foundation
import Repository
import Testing
import Vocabulary

@testable import Configuration

/// Settings that do not work behind the gates, and the suggested replacements.
@Suite struct NodeosConfigRuleTests {
    private static let gate = "KEOSD:http://127.0.0.1:10988/v1/wallet/sign_digest"

    @Test func aGoodFileHasNoFindings() throws {
        #expect(nodeosFindings(Samples.nodeos()) == [])
        #expect(nodeosFindings(Samples.nodeos(), try Samples.guarding()) == [])
    }

    @Test func theExampleOfTheDocumentationIsGood() throws {
        let root = Repository.root
        let page = try String(contentsOf: root.appending(path: "Documentation/reference/nodeos.md"), encoding: .utf8)
        let start = try #require(page.range(of: "```ini\n"))
        let end = try #require(page[start.upperBound...].range(of: "```"))
        let example = page[start.upperBound..<end.lowerBound].replacing("EOS6MRy...", with: Samples.publicKey)
        let peer = try Samples.guarding(
            p2p: #""node": "127.0.0.1:9877", "listen": "0.0.0.0:9876", "peers": ["a:9876"]"#)
        #expect(nodeosFindings(String(example), peer) == [])
    }

    /// A line of the sample is replaced; `nil` takes it out.
    private func expect(
        _ number: Int, _ line: String?, _ expected: [String], _ peer: Configuration? = nil,
        at location: SourceLocation = #_sourceLocation
    ) {
        let found = nodeosFindings(Samples.nodeos(number, line ?? "# nothing"), peer)
        #expect(found.map(\.brief) == expected, "\(found)", sourceLocation: location)
    }

    private func expect(
        adding lines: String..., found expected: [String], _ peer: Configuration? = nil,
        at location: SourceLocation = #_sourceLocation
    ) {
        let found = nodeosFindings(Samples.nodeos(adding: lines), peer)
        #expect(found.map(\.brief) == expected, "\(found)", sourceLocation: location)
    }

    // MARK: - Options and plugins

    @Test func thePluginsThatProdhaNeedsAreRequired() {
        expect(1, nil, ["2 error plugin; add: plugin = eosio::chain_api_plugin"])
        expect(2, "plugin = eosio::producer_plugin", ["2 error plugin; add: plugin = eosio::producer_api_plugin"])
        expect(1, "plugin = eosio::net_plugin,eosio::chain_api_plugin", [])
        expect(
            1, "plugin = eosio::net_plugin, eosio::chain_api_plugin",
            ["1 error plugin; write: plugin = eosio::net_plugin,eosio::chain_api_plugin"])
        expect(1, "plugin = chain_api_plugin", ["1 error plugin; write: plugin = eosio::chain_api_plugin"])
        expect(1, "plugin = eosio::chain_api_plugins", ["1 error plugin; write: plugin = eosio::chain_api_plugin"])
        expect(
            adding: "plugin = eosio::history_plugin", "plugin = eosio::kafka_plugin",
            found: [
                "13 error plugin; remove this line",
                "14 warning plugin; remove this line, unless your nodeos was built with it",
            ])
    }

    @Test(
        arguments: [
            ("private-key", "the signature gate"), ("producer-ha-config", "prodha run --config with that file"),
            ("amqp-trx-address", "amqp.address in prodha's file"), ("amqps-verify-peer", nil), ("filter-on", nil),
        ] as [(String, String?)])
    func anOptionThatNoSupportedVersionTakesIsAnError(_ name: String, _ instead: String?) {
        let suggestion = "remove this line" + (instead.map { ", and use \($0)" } ?? "")
        expect(adding: "\(name) = 1", found: ["13 error \(name); \(suggestion)"])
    }

    /// A file that works with Leap 4 or 5 has no errors.
    @Test(
        arguments: [
            ("cpu-effort-percent", "produce-block-offset-ms"), ("producer-threads", nil),
            ("max-scheduled-transaction-time-per-block-ms", nil), ("incoming-defer-ratio", nil),
            ("max-nonprivileged-inline-action-size", nil), ("prometheus-exporter-address", nil),
        ] as [(String, String?)])
    func anOptionThatOnlySpringRefusesIsAnErrorOnlyForSpring(_ name: String, _ instead: String?) {
        let suggestion = "remove this line" + (instead.map { ", and use \($0)" } ?? "")
        expect(adding: "\(name) = 1", found: ["13 warning \(name); for Spring, \(suggestion)"])
        // These lines show that the file is for Spring.
        expect(adding: "\(name) = 1", "vote-threads = 4", found: ["13 error \(name); \(suggestion)"])
        expect(
            adding: "\(name) = 1", Self.finalizer, "finalizers-dir = /srv/finalizers",
            found: ["13 error \(name); \(suggestion)"])
    }

    @Test func aTaurusPluginIsAnError() {
        expect(
            adding: "plugin = eosio::producer_ha_plugin",
            found: ["13 error plugin; remove this line; prodha does its work"])
    }

    @Test func unknownAndMalformedOptionsAreReported() {
        expect(adding: "max-client = 0", found: ["13 error max-client; write: max-clients = 0"])
        expect(
            adding: "quantum-drive = 1",
            found: ["13 warning quantum-drive; remove this line, unless `nodeos --help` lists the option"])
        expect(adding: "max-clients = 0", found: ["13 error max-clients; keep one"])
        expect(
            adding: "net-threads = two", found: ["13 error net-threads; write digits alone, or remove this line"])
        expect(
            adding: "deep-mind = maybe", found: ["13 error deep-mind; write: deep-mind = true, or false"])
    }

    @Test(arguments: [
        "wasm-runtime = wabt", "read-mode = Head", "read-mode = irreversible", "validation-mode = light",
        "database-map-mode = shared", "eos-vm-oc-enable = sometimes", "net-threads = 0", "chain-threads = 70000",
        "resource-monitor-space-threshold = 100", "sync-fetch-span = 4294967296", "read-only-threads = 2",
        "actor-blacklist = Mallory", "peer-key = \(Samples.publicKey)", "peer-key =",
        "peer-private-key = \(Samples.privateKey)", "agent-name = Zürich", "blocks-dir = a\u{A0}b",
    ])
    func aValueThatNodeosRefusesIsAnError(_ line: String) {
        let found = nodeosFindings(Samples.nodeos(adding: [line]))
        #expect(found.map(\.line) == [13] && found.first?.severity == .error, "\(found)")
        #expect(!"\(found)".contains(Samples.privateKey))
    }

    @Test(arguments: [
        "wasm-runtime=eos-vm-jit", "read-mode = speculative", "eos-vm-oc-enable = 1", "eos-vm-oc-enable = auto",
        "net-threads = +2", "sync-fetch-span = 0100", "max-irreversible-block-age = -1", "read-only-threads = 0",
        "agent-name = Zurich # Zürich", "access-control-allow-origin = zürich",
        "contracts-console = YES # for a while", "peer-key = \"\(Samples.publicKey)\"",
        "peer-private-key = [ \"\(Samples.publicKey)\", \"\(Samples.privateKey)\" ]",
    ])
    func everySpellingThatNodeosAcceptsIsAccepted(_ line: String) { expect(adding: line, found: []) }

    @Test func noOptionIsBothKnownAndRefused() {
        #expect(Set(NodeosOptions.known.keys).isDisjoint(with: NodeosOptions.refused.keys))
        #expect(NodeosOptions.known.count == 136)
        for name in NodeosOptions.known.keys { #expect(name.withoutSecrets == name) }
    }

    // MARK: - HTTP

    @Test func theHTTPAddressMustMatchProdhasFile() throws {
        let peer = try Samples.guarding()
        let write = "3 error http-server-address; write: http-server-address = 127.0.0.1:8888"
        expect(3, nil, [], peer)
        expect(3, "http-server-address =", [write])
        expect(3, "http-server-address = 127.0.0.1:8889", [])
        expect(3, "http-server-address = 127.0.0.1:8889", [write], peer)
        #expect(nodeosFindings(Samples.nodeos(3, "http-server-address = 10.0.0.1:8888"), peer).first?.brief == write)
        let other = try Samples.guarding(http: "http://127.0.0.1:8889")
        expect(3, nil, ["2 error http-server-address; add: http-server-address = 127.0.0.1:8889"], other)
        expect(
            adding: "api-accept-transactions = false",
            found: ["13 warning api-accept-transactions; write: api-accept-transactions = true"], peer)
    }

    @Test(
        arguments: [
            ("0.0.0.0:8888", .error), (":8888", .error), ("[::]:8888", .error), ("198.51.100.1:8888", .error),
            ("bp.example.org:8888", .error), ("10.0.0.1:8888", .error), ("127.0.0.1:8888", nil), ("[::1]:8888", nil),
            ("0:8888", .error), (":::8888", .error), ("0.0.0.0:http-alt", .error), ("0.0.0.0: 8888", .error),
            ("[fe80::1%eth0]:8888", .error), ("127.1:8888", nil), ("::1:8888", nil), ("0xa.1:8888", .error),
        ] as [(String, Diagnostic.Severity?)])
    func aProducerOrNetAPIOnTheNetworkIsReported(_ address: String, _ severity: Diagnostic.Severity?) {
        func exposures(_ lines: String...) -> [Diagnostic.Severity] {
            nodeosFindings(lines.joined(separator: "\n")).filter { $0.message.contains("can control nodeos") }.map(
                \.severity)
        }
        let expected = severity.map { [$0] } ?? []
        let server = "http-server-address = \(address)"
        #expect(exposures(server, "plugin = eosio::producer_api_plugin") == expected)
        #expect(exposures(server, "plugin = eosio::chain_api_plugin,eosio::net_api_plugin") == expected)
        #expect(exposures(server, "plugin = eosio::chain_api_plugin") == [])
        let categories = "http-server-address = http-category-address\nplugin = eosio::producer_api_plugin"
        for category in ["producer_ro", "producer_rw", "snapshot", "net_rw"] {
            #expect(exposures(categories, "http-category-address = \(category),\(address)") == expected)
        }
        #expect(exposures(categories, "http-category-address = chain_rw,\(address)") == [])
    }

    @Test func aHostNameThatNodeosRefusesNeedsAnAlias() throws {
        let peer = try Samples.guarding(http: "http://localhost:8888")
        expect(3, Samples.nodeosLines[2], ["3 error http-alias; add: http-alias = localhost:8888"], peer)
        expect(adding: "http-alias = localhost:8888", found: [], peer)
        expect(adding: "http-validate-host = false", found: [], peer)
    }

    @Test func httpCategoriesMustBeServedWhereProdhaCallsThem() throws {
        let server = "http-server-address = http-category-address"
        func text(_ categories: String...) -> String {
            Samples.nodeos(3, server, adding: categories.map { "http-category-address = \($0)" })
        }
        let good = text(
            "chain_ro,127.0.0.1:8888", "chain_rw,127.0.0.1:8888", "producer_ro,127.0.0.1:8888",
            "producer_rw,127.0.0.1:8888", "snapshot,127.0.0.1:9999")
        #expect(nodeosFindings(good) == [])
        #expect(nodeosFindings(good, try Samples.guarding()) == [])
        #expect(nodeosFindings(good, try Samples.guarding(http: "http://127.0.0.1:9999")).count == 4)
        let apart = text(
            "chain_ro,localhost:8888", "chain_rw,localhost:8888", "producer_ro,localhost:8888",
            "producer_rw,./producer.sock")
        #expect(
            nodeosFindings(apart).map(\.brief) == [
                "16 error http-category-address; add: http-category-address = producer_rw,localhost:8888"
            ])
        // prodha's file names the address of the producer API.
        var told = try Samples.guarding(http: "http://127.0.0.1:8888")
        told.nodeos.producerHTTP = try ServiceURL(parsing: "http://127.0.0.1:7777")
        #expect(nodeosFindings(good, told).map(\.key) == ["http-category-address", "http-category-address"])
        #expect(nodeosFindings(good.replacing(/(producer_r[ow],127.0.0.1):8888/) { "\($0.1):7777" }, told) == [])
        let unsaid = nodeosFindings(good.replacing(server, with: "http-server-address = 127.0.0.1:8888"))
        #expect(
            unsaid.map(\.brief) == [
                "3 error http-server-address; write: http-server-address = http-category-address"
            ])
    }

    @Test func aSocketMustBeServedWhereProdhaCallsIt() throws {
        let peer = try Samples.guarding(http: "unix:/run/n/api.sock")
        func categories(at path: String) -> String {
            let own = NodeosHTTPServer.neededCategories.map { "\($0),\(path)" }
            let lines = (["chain_ro,127.0.0.1:8888"] + own).map { "http-category-address = \($0)" }
            return Samples.nodeos(3, "http-server-address = http-category-address", adding: lines)
        }
        func single(at path: String) -> String {
            Samples.nodeos(3, "http-server-address =", adding: ["unix-socket-path = \(path)"])
        }
        for file in [categories, single] {
            #expect(nodeosFindings(file("/run/n/api.sock"), peer) == [])
            #expect(nodeosFindings(file("/run/n/api.sock")) == [])
            #expect(nodeosFindings(file("./api.sock"), peer) == [])
            let found = nodeosFindings(file("/run/other/api.sock"), peer)
            #expect(!found.isEmpty && found.allSatisfy { $0.suggestion?.hasSuffix("/run/n/api.sock") == true })
        }
        expect(adding: "# nothing", found: ["3 error unix-socket-path; add: unix-socket-path = /run/n/api.sock"], peer)
    }

    // MARK: - Links

    @Test func aPeerAddressThatBypassesTheGateIsAnError() throws {
        let peer = try Samples.guarding()
        expect(
            adding: "p2p-peer-address = seed.example.org:9876:trx", "p2p-peer-address = [2001:db8::1]:9876:blk",
            found: [
                "13 error p2p-peer-address; remove this line; nodeos.p2p.peers in prodha's file has seed.example.org:9876",
                #"14 error p2p-peer-address; remove this line, and add "[2001:db8::1]:9876:blk" to nodeos.p2p.peers in prodha's file"#,
            ], peer)
        expect(
            adding: "p2p-auto-bp-peer = bp2,p2p.example.org:9876:blk",
            "p2p-bp-gossip-endpoint = yourbp,bp.example.org:9876,198.51.100.1",
            found: [
                #"13 error p2p-auto-bp-peer; remove this line, and add "p2p.example.org:9876:blk" to nodeos.p2p.peers in prodha's file"#,
                "14 error p2p-bp-gossip-endpoint; remove this line",
            ])
        expect(adding: "p2p-peer-address = here", found: ["13 error p2p-peer-address; remove this line"])
    }

    @Test func springNeedsThePortOfTheAdvertisedAddress() {
        let finding = "p2p-server-address; add the port at which other nodes reach this machine"
        expect(adding: "p2p-server-address = here", found: ["13 warning \(finding)"])
        expect(adding: "p2p-server-address = here", "vote-threads = 2", found: ["13 error \(finding)"])
        expect(adding: "p2p-server-address = here:9876", found: [])
    }

    /// prodha gives nodeos the blocks of the group over p2p.
    @Test func nodeosMustListenForProdhasBlocks() throws {
        let write = "4 error p2p-listen-endpoint; write: p2p-listen-endpoint = 127.0.0.1:9876"
        let peer = try Samples.guarding(p2p: #""local_listen": "127.0.0.1:9878", "peers": ["a.example:1"]"#)
        func briefs(_ line: String) -> [String] {
            nodeosFindings(Samples.nodeos(4, line, adding: ["p2p-peer-address = 127.0.0.1:9878"]), peer).map(\.brief)
        }
        #expect(briefs("p2p-listen-endpoint =") == [write])
        #expect(briefs("p2p-listen-endpoint = 127.0.0.1:9999") == [write])
        #expect(briefs("p2p-listen-endpoint = 127.0.0.1:9876") == [])
    }

    @Test func nodeosMayDialItsOwnGate() throws {
        let peer = try Samples.guarding(p2p: #""local_listen": "127.0.0.1:9878", "peers": ["a.example:1"]"#)
        expect(adding: "p2p-peer-address = 127.0.0.2:9878", found: [], peer)
        expect(
            found: ["4 error p2p-peer-address; add: p2p-peer-address = 127.0.0.1:9878"], peer)
        expect(
            adding: "p2p-peer-address = 127.0.0.1:9878",
            found: ["13 warning p2p-peer-address; remove this line if it is another address"])
    }

    private static let admitProdha = "write specified, with the key of nodeos.p2p.key_file as a peer-key, or any"

    @Test func anAllowListMustAdmitProdha() throws {
        let nobody = "13 error allowed-connection; \(Self.admitProdha)"
        let noKey =
            #"13 error allowed-connection; make a key for prodha, give it as nodeos.p2p.key_file, and add: peer-key = "EOS...""#
        expect(adding: "allowed-connection = any", found: [])
        expect(adding: "allowed-connection = none", found: [nobody])
        expect(adding: "allowed-connection = Any", found: [nobody])
        expect(adding: "allowed-connection = none", "allowed-connection = any", found: [])
        expect(adding: "allowed-connection = specified", "allowed-connection = any", found: [noKey])
        var peer = try Samples.guarding()
        expect(adding: "allowed-connection = producers", found: [noKey], peer)

        let file = FileManager.default.temporaryDirectory.appending(path: "prodha-p2p-\(UUID())").path
        try Samples.privateKey.write(toFile: file, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: file) }
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file)
        peer.nodeos.p2p?.keyFile = file
        let own = "peer-key = \"\(Samples.publicKey)\""
        expect(adding: "allowed-connection = specified", own, found: [], peer)
        expect(
            adding: "allowed-connection = specified", "peer-key = \"\(Samples.otherPublicKey)\"",
            found: ["14 error peer-key; add: \(own)"], peer)
    }

    @Test func aPeerThatIsListedTwiceIsOnePeer() throws {
        let peers = #"["a:1:blk", "A:1:trx", "b:1:blk", "b:1:blk", "[::1]:2:trx", "127.0.0.2:2", "b:2"]"#
        let gate = try Samples.guarding(p2p: #""node": "n:1", "listen": ["[::]:1", "c:2:trx"], "peers": \#(peers)"#)
            .nodeos.p2p
        #expect(gate?.peers.map(\.description) == ["a:1", "b:1:blk", "[::1]:2:trx", "127.0.0.2:2", "b:2"])
        #expect(gate?.listeners.map(\.description) == ["[::]:1", "c:2:trx"])
    }

    @Test func linkLimitsMustLeaveRoomForTheGate() throws {
        expect(5, nil, ["4 warning max-clients; add: max-clients = 0"])
        expect(5, "max-clients = 25", ["5 warning max-clients; write: max-clients = 0"])
        expect(5, "max-clients = 60", [])
        expect(5, "max-clients = 1", ["5 error max-clients; write: max-clients = 0"])
        expect(6, nil, ["4 error p2p-max-nodes-per-host; add: p2p-max-nodes-per-host = 10000"])
        expect(
            6, "p2p-max-nodes-per-host = 0", ["6 error p2p-max-nodes-per-host; write: p2p-max-nodes-per-host = 10000"])
        expect(
            6, "p2p-max-nodes-per-host = 10",
            ["6 warning p2p-max-nodes-per-host; write: p2p-max-nodes-per-host = 10000"])
        expect(6, "p2p-max-nodes-per-host = -1", [])
        let peers = (1...40).map { #""n\#($0).example:9876""# }.joined(separator: ", ")
        let busy = try Samples.guarding(p2p: #""node": "127.0.0.1:9876", "peers": [\#(peers)]"#)
        expect(5, "max-clients = 40", ["5 error max-clients; write: max-clients = 0"], busy)
        expect(5, "max-clients = 60", ["5 warning max-clients; write: max-clients = 0"], busy)
        expect(5, "max-clients = 200", [], busy)
        // The gate admits 256 from outside.
        expect(
            6, "p2p-max-nodes-per-host = 256",
            ["6 warning p2p-max-nodes-per-host; write: p2p-max-nodes-per-host = 10000"],
            try Samples.guarding())
    }

    @Test func theP2PEndpointMustMatchTheGate() throws {
        let peer = try Samples.guarding()
        let write = "4 error p2p-listen-endpoint; write: p2p-listen-endpoint = 127.0.0.1:9876"
        expect(4, nil, ["2 error p2p-listen-endpoint; add: p2p-listen-endpoint = 127.0.0.1:9876"])
        expect(4, "p2p-listen-endpoint = 0.0.0.0:9876:1MiB/s", [write])
        expect(4, "p2p-listen-endpoint = 127.0.0.1:9876:trx", [write])
        expect(4, "p2p-listen-endpoint = 127.0.0.1:9876:blk:1MiB/s", [])
        expect(4, "p2p-listen-endpoint =", [write])
        expect(4, "p2p-listen-endpoint = 127.0.0.1:9999", [])
        expect(4, "p2p-listen-endpoint = 127.0.0.1:9999", [write], peer)
        let remote = try Samples.guarding(p2p: #""node": "10.0.0.7:9876""#)
        expect(
            4, "p2p-listen-endpoint = 0.0.0.0:9876",
            [write], remote)
        let onOnePort = try Samples.guarding(p2p: #""node": "127.0.0.1:9876", "listen": "0.0.0.0:9876""#)
        expect(
            4, Samples.nodeosLines[3],
            ["4 error p2p-listen-endpoint; choose a free port, here and in prodha's file"], onOnePort)
    }

    // MARK: - Signatures

    @Test func theSignatureProviderMustBeTheGate() throws {
        let peer = try Samples.guarding()
        let line = "signature-provider = \(Samples.publicKey)=\(Self.gate)"
        let write = "10 error signature-provider; write: \(line)"
        expect(10, "signature-provider = \(Samples.publicKey)=KEY:\(Samples.privateKey)", [write])
        expect(10, "signature-provider = \(Samples.publicKey)=KEY:\(Samples.privateKey)", [write], peer)
        expect(10, "signature-provider = \(Samples.publicKeyK1)=\(Self.gate)", [], peer)
        expect(10, "signature-provider = \(Samples.otherPublicKey)=\(Self.gate)", [])
        expect(10, "signature-provider = \(Samples.otherPublicKey)=\(Self.gate)", [write], peer)
        expect(10, "signature-provider = \(Samples.publicKey)=\(Self.gate.replacing("10988", with: "8900"))", [])
        expect(
            10, "signature-provider = \(Samples.publicKey)=\(Self.gate.replacing("10988", with: "8900"))", [write], peer
        )
        expect(
            10, "signature-provider = \(Samples.publicKey)=\(Self.gate.replacing("127.0.0.1", with: "10.0.0.1"))",
            [write])
        expect(10, "signature-provider = \(Samples.publicKey)=KEOSD:unix:///run/keosd.sock", [write])
        expect(10, "signature-provider = \(Samples.publicKey)=KEOSD:http://127.0.0.1:10988", [write])
        expect(10, nil, ["7 error signature-provider; add: \(line)"], peer)
        expect(10, "signature-provider = \(Samples.publicKey)", [write], peer)
    }

    @Test func productionSettingsMustMatchProdhasFile() throws {
        let sole = try Samples.guarding()
        let among = try Samples.guarding(#""producers": ["yourbp"]"#)
        expect(11, nil, ["10 error keosd-provider-timeout; add: keosd-provider-timeout = 300"])
        expect(
            11, "keosd-provider-timeout = 5", ["11 error keosd-provider-timeout; write: keosd-provider-timeout = 300"])
        expect(
            11, "keosd-provider-timeout = 299",
            ["11 warning keosd-provider-timeout; write: keosd-provider-timeout = 300"])
        expect(8, nil, ["7 warning pause-on-startup; add: pause-on-startup = true"])
        expect(8, "pause-on-startup = off", ["8 warning pause-on-startup; write: pause-on-startup = true"])
        expect(8, "pause-on-startup =", [])
        expect(9, nil, [])
        expect(9, nil, ["7 error enable-stale-production; add: enable-stale-production = true"], sole)
        expect(9, nil, [], among)
        expect(
            9, "enable-stale-production = 1",
            ["9 warning enable-stale-production; write: enable-stale-production = false"], among)
        expect(7, nil, ["10 error producer-name; add: producer-name = the account of the block producer"])
        let unguarded = nodeosFindings(Samples.nodeos(9, "producer-name = other"), among)
        #expect(unguarded.map(\.brief) == ["9 error producer-name; add it there, or remove this line"])
    }

    // MARK: - Finality

    private static let finalizer = "signature-provider = PUB_BLS_Fmgk-x_iuA===KEY:PVT_BLS_NZhJ"

    @Test func aFinalizerNeedsALocalKeyAndASafeDirectory() {
        let folder = "finalizers-dir = /srv/finalizers"
        expect(adding: Self.finalizer, folder, found: [])
        func move(_ folder: String) -> String {
            "stop nodeos, move the folder \"\(folder)\" from its data directory to /var/lib/nodeos-finalizers-8888, and "
                + "write: finalizers-dir = /var/lib/nodeos-finalizers-8888"
        }
        expect(adding: Self.finalizer, found: ["7 warning finalizers-dir; \(move("finalizers"))"])
        expect(adding: Self.finalizer, "finalizers-dir = ../finalizers", found: [])
        expect(
            adding: Self.finalizer, "finalizers-dir = votes",
            found: ["14 warning finalizers-dir; \(move("votes"))"])
        // A producer votes even with `vote-threads = 0`.
        expect(adding: Self.finalizer, folder, "vote-threads = 0", found: [])
        expect(
            adding: "signature-provider = PUB_BLS_a=\(Self.gate)", folder,
            found: ["13 error signature-provider; write: signature-provider = PUB_BLS_...=KEY:PVT_BLS_..."])
    }

    @Test func theKeyThatProdhaActivatesIsOneOfThisNodeos() throws {
        var peer = try Samples.guarding()
        peer.nodeos.finalizer = NodeosSettings.Finalizer(finalizerKey: "PUB_BLS_Fmgk-x_iuA")
        func messages(_ lines: String...) -> [String] {
            nodeosFindings(Samples.nodeos(adding: lines + ["finalizers-dir = /srv/f"]), peer).map(\.message)
        }
        let wrong = ["prodha would activate the finalizer key PUB_BLS_Fmgk-x_iuA, which this nodeos does not have"]
        #expect(messages(Self.finalizer) == [])
        let refusing = nodeosFindings(Samples.nodeos(adding: ["api-accept-transactions = false"]), peer)
        #expect(refusing.first { $0.key == "api-accept-transactions" }?.severity == .error)
        #expect(messages(Self.finalizer.replacing("Fmgk", with: "Gmgk")) == wrong)
        #expect(messages() == wrong)
    }

    @Test func everySigningKeyHasItsProvider() throws {
        let keosd = #""keosd_url": "http://127.0.0.1:6666""#
        let peer = try Samples.guarding(
            signer: #""public_key": "\#(Samples.publicKey)", \#(keosd), "#
                + #""keys": [{"public_key": "\#(Samples.otherPublicKey)", \#(keosd)}]"#)
        let other = "signature-provider = \(Samples.otherPublicKey)=\(Self.gate)"
        expect(found: ["10 error signature-provider; add: \(other)"], peer)
        expect(adding: other, found: [], peer)
        expect(10, other, ["10 error signature-provider; add: \(Samples.nodeosLines[9])"], peer)
    }

    @Test func oneFinalizerKeyOnTwoMachinesIsAnError() throws {
        let folder = "finalizers-dir = /srv/finalizers"
        let files = [
            "a.ini": Samples.nodeos(adding: [Self.finalizer, Self.finalizer, folder]),
            "b.ini": Samples.nodeos(adding: [folder, Self.finalizer.replacing("===", with: "=")]),
            "c.ini": Samples.nodeos(adding: [folder, Self.finalizer.replacing("Fmgk", with: "Gmgk")]),
        ]
        var check = NodeosConfigCheck()
        let found = files.sorted(by: <).map { check.findings(in: Array($0.value.utf8), file: $0.key, beside: nil) }
        #expect(found.map(\.count) == [0, 1, 0], "\(found)")
        let double = try #require(found[1].first)
        #expect(double.severity == .error && double.file == "b.ini" && double.line == 14)
        #expect(double.message.contains("PUB_BLS_Fmgk") && double.message.contains("a.ini:13:"), "\(double)")
    }

    @Test func aPeerThatDoesNotGuardNodeosGetsAWarning() throws {
        let peer = try #require(load(Samples.extended()).configuration)
        #expect(
            nodeosFindings(Samples.nodeos(), peer).map(\.brief) == [
                "1 warning -; add the nodeos block to prodha's file"
            ])
    }
}
