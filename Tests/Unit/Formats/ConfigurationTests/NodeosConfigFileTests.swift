// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Configuration

/// config.ini as people write it. The expected results are those of boost::program_options 1.81 for the same text.
@Suite struct NodeosConfigFileTests {
    private func read(_ text: String) throws -> (entries: [String], findings: [Diagnostic]) {
        let findings = Findings(file: "config.ini")
        let config = try #require(NodeosConfigReader.read(Array(text.utf8), findings: findings))
        let entries = config.entries.map { "\($0.position.line):\($0.position.column) \($0.name)=\($0.value)" }
        return (entries, findings.sorted)
    }

    @Test(arguments: [
        ("max-clients = 3 # three", "1:1 max-clients=3"), ("\tmax-clients\t=\t7\t\n", "1:2 max-clients=7"),
        ("  max-clients=7", "1:3 max-clients=7"), ("agent-name = BP #1\n", "1:1 agent-name=BP"),
        ("http-server-address = a=b=c", "1:1 http-server-address=a=b=c"),
        (#"agent-name = "my node""#, #"1:1 agent-name="my node""#),
        (#"finalizers-dir = "/a b""#, "1:1 finalizers-dir=/a b"),
        ("pause-on-startup =", "1:1 pause-on-startup="),
        ("# Schlüssel\n\n  # x = y\nmax-clients = 1", "4:1 max-clients=1"),
    ])
    func validSyntaxIsReadAsNodeosReadsIt(_ text: String, _ entry: String) throws {
        let result = try read(text)
        #expect(result.entries == [entry])
        #expect(result.findings == [])
    }

    @Test func windowsLineEndsAndRepeatedOptionsAreRead() throws {
        let result = try read("plugin = a\r\n\r\nplugin = b\r\nmax-clients = 7\r\n")
        #expect(result.entries == ["1:1 plugin=a", "3:1 plugin=b", "4:1 max-clients=7"])
        #expect(result.findings == [])
    }

    @Test func commentsNeedNotBeUTF8() {
        let bytes = Array("# Schl".utf8) + [0xFC] + Array("ssel\n\(Samples.nodeos())".utf8)
        #expect(nodeosFindings(bytes) == [])
    }

    /// nodeos refuses to start with any of these. The rest of the file is still checked.
    @Test(
        arguments: [
            ("\u{FEFF}max-clients = 7", "1:1 max-clients=7", "1 error -; save it as UTF-8 without one"),
            ("max-clients = 7\r", "1:1 max-clients=7", nil),
            ("max-clients = 7\rnet-threads = 2\r", "1:1 max-clients=7", "1 error -; save it with Unix line ends"),
            ("[net]\nmax-clients = 7", "2:1 max-clients=7", "1 error -; remove this line"),
            (#"max-clients = "7""#, "1:1 max-clients=7", "1 error max-clients; write: max-clients = 7"),
            ("plugin = 'eosio::x'", "1:1 plugin=eosio::x", "1 error plugin; write: plugin = eosio::x"),
            ("state-dir = '/a'", "1:1 state-dir=/a", "1 error state-dir; write: state-dir = /a"),
            ("state-dir = /a b", "1:1 state-dir=/a b", #"1 error state-dir; write: state-dir = "/a b""#),
            ("max-clients: 7", "1:1 max-clients=7", "1 error max-clients; write: max-clients = 7"),
            ("max-clients 7", "1:1 max-clients=7", "1 error max-clients; write: max-clients = 7"),
            ("pause-on-startup", "1:1 pause-on-startup=", "1 error pause-on-startup; write: pause-on-startup = true"),
            ("; comment", nil, "1 error -; begin a comment with #"),
            (";max-clients = 7", nil, "1 error -; begin a comment with #"),
            ("hello there", nil, "1 error -; write an option as: NAME = VALUE"),
        ] as [(String, String?, String?)])
    func syntaxThatNodeosRefusesIsAnError(_ text: String, _ entry: String?, _ finding: String?) throws {
        let result = try read(text)
        #expect(result.entries.first == entry)
        #expect(result.findings.map(\.brief) == [finding].compactMap { $0 })
    }

    @Test func aSectionWithoutOptionsDoesNoHarm() throws {
        #expect(try read("max-clients = 7\n[end]\n# nothing\n").findings == [])
    }

    @Test func anUnreadableOrNonTextFileIsAnError() {
        var utf16: [UInt8] = [0xFF, 0xFE]
        for byte in Samples.nodeos().utf8 { utf16 += [byte, 0] }
        #expect(nodeosFindings(utf16).map(\.brief) == ["1 error -; save it as UTF-8"])
        let large = [UInt8](repeating: UInt8(ascii: "\n"), count: DocumentReader.maximumBytes + 1)
        #expect(nodeosFindings(large).map(\.brief) == ["1 error -; is this the right file?"])
        var check = NodeosConfigCheck()
        let missing = check.findings(file: "/nowhere/config.ini", beside: nil)
        #expect(missing.map(\.brief) == ["1 error -; check the path and its permissions"])
        #expect(missing.first?.file == "/nowhere/config.ini")
    }

    /// Wherever a key ends up by mistake, no part of it is quoted.
    @Test(arguments: [Samples.privateKey, "PVT_K1_2bfGi9rYsXQSXXTvJbDAPhHLQUojjaNLomdm3cEJ1XTzMqUt3V", "PVT_BLS_short"])
    func privateKeysAreNeverPrinted(_ key: String) throws {
        let places = [
            "signature-provider = \(Samples.publicKey)=KEY:KEY", "signature-provider: \(Samples.publicKey)=KEY:KEY",
            "signature-provider = \(Samples.publicKey) = KEY: KEY",
            #"signature-provider = "\#(Samples.publicKey)=KEY:KEY""#,
            "signature-provider = KEY=KEY:\(Samples.publicKey)", "signature-provider = KEY=KEOSD:KEY",
            "signature-provider = \(Samples.publicKey)=KEOSD:http://KEY/", "signature-provider KEY",
            "signature-provider = KEY",
            "signature-provider = PUB_BLS_a=KEOSD:KEY", #"private-key = ["\#(Samples.publicKey)","KEY"]"#, "KEY",
            "KEY = x",
            "; KEY", "[KEY]\nmax-clients = 0", "max-clients = KEY", #"max-clients = "KEY""#, "plugin = KEY",
            #"producer-name = "KEY""#, "p2p-peer-address = KEY", "p2p-peer-address = KEY:1",
            "http-server-address = KEY",
            "allowed-connection = KEY", "pause-on-startup = KEY", "state-dir = /x/KEY y", "p2p-auto-bp-peer = a,KEY:1",
            "signatur-provider = \(Samples.publicKey)=KEY:KEY", "http-category-address = KEY,KEY",
            "peer-private-key 'KEY'",
        ]
        let peers = [nil, try Samples.guarding()]
        for place in places {
            // Only the last KEY of a provider is its type.
            let line = place.replacing("=KEY:", with: "=TYPE:").replacing("= KEY:", with: "= TYPE:")
                .replacing("KEY", with: key).replacing("TYPE:", with: "KEY:")
            for peer in peers {
                let findings = nodeosFindings(Samples.nodeos(adding: [line]), peer)
                #expect(!findings.isEmpty, "\(place)")
                for finding in findings {
                    let text = "\(finding) \(finding.key ?? "")"
                    let parts = (0...(key.count - 10)).map { key.dropFirst($0).prefix(10) }
                    #expect(!parts.contains { text.contains($0) }, "\(place): \(text)")
                }
            }
        }
    }

    @Test func passwordsInURLsAreHidden() {
        #expect("amqp://bp:secret@broker:5672/x".withoutSecrets == "amqp://***@broker:5672/x")
        #expect("http://monkey:8888/v1".withoutSecrets == "http://monkey:8888/v1")
    }
}
