// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing
import Vocabulary

@testable import Configuration

@Suite struct QueueRuleTests {
    private func load(_ amqp: String) -> LoadResult {
        ConfigurationTests.load(
            Samples.extended(#""nodeos": {\#(Samples.gates), "http": "http://127.0.0.1:8888"}, "amqp": {\#(amqp)}"#))
    }

    @Test func theQueueDefaultsAreThoseOfTaurus() throws {
        let result = load(#""address": "amqp://127.0.0.1""#)
        let amqp = try #require(result.configuration?.amqp, "\(result.errors)")
        #expect(
            amqp
                == QueueSettings(
                    addresses: [try BrokerAddress(parsing: "amqp://guest:guest@127.0.0.1:5672")], queue: "trx",
                    queueSize: 1000, retryTimeout: .seconds(60), retryInterval: .milliseconds(500), heartbeatSeconds: 2,
                    ackMode: .inBlock,
                    replyFormat: .json, startsStopped: false, tls: nil))
        #expect(!result.diagnostics.contains { $0.key?.hasPrefix("amqp") == true }, "\(result.diagnostics)")
    }

    @Test func amongOtherProducersTheWaitForTheTurnIsExplained() {
        let result = ConfigurationTests.load(
            Samples.extended(
                #""nodeos": {\#(Samples.gates), "http": "http://127.0.0.1:8888", "producers": ["bp1"]}, "amqp": {"address": "amqp://127.0.0.1"}"#
            ))
        #expect(result.has(.warning, "amqp.address", "they wait for its turn"), "\(result.diagnostics)")
    }

    @Test func everyQueueSettingIsRead() throws {
        let key = FileManager.default.temporaryDirectory.appending(path: "prodha-key-\(UUID())").path
        try #require(
            FileManager.default.createFile(atPath: key, contents: Data([1]), attributes: [.posixPermissions: 0o600]))
        defer { try? FileManager.default.removeItem(atPath: key) }
        let result = load(
            """
            "address": "amqps://bp:s3c%40ret@broker.example.com:5999/taurus", "queue": "bptrx", "queue_size": 65535,
            "retry_timeout_us": 0, "retry_interval_us": 10000, "ack_mode": "executed", "root_cert_file": "/etc/passwd",
            "cert_file": "/etc/group", "key_file": "\(key)", "reply_format": "packed", "startup_stopped": true
            """)
        let amqp = try #require(result.configuration?.amqp, "\(result.errors)")
        #expect(amqp.address.user == "bp" && amqp.address.password == "s3c@ret" && amqp.address.isTLS)
        #expect(amqp.address.endpoint == HostPort(host: "broker.example.com", port: 5999))
        #expect(amqp.address.virtualHost == "taurus" && amqp.queue == "bptrx" && amqp.queueSize == 65535)
        #expect(amqp.retryTimeout == .zero && amqp.retryInterval == .milliseconds(10) && amqp.ackMode == .executed)
        #expect(amqp.tls == .init(rootFile: "/etc/passwd", certificateFile: "/etc/group", keyFile: key))
        #expect(result.has(.warning, "amqp.ack_mode", "lost when the leader dies"))
        #expect(!"\(amqp.address)".contains("ret"))
        #expect(amqp.replyFormat == .packed && amqp.startsStopped)
    }

    /// EOSIO-Taurus allows this too. It keeps the password out of the file.
    @Test func theAddressMayComeFromTheEnvironment() throws {
        func load(_ amqp: String, _ environment: [String: String]) -> LoadResult {
            ConfigurationTests.load(
                Samples.extended(
                    #""nodeos": {\#(Samples.gates), "http": "http://127.0.0.1:8888"}, "amqp": {\#(amqp)}"#),
                environment: environment)
        }
        let variable = ["EOSIO_AMQP_ADDRESS": "amqp://bp:secret@127.0.0.1:5999"]
        #expect(load("", variable).configuration?.amqp?.address.password == "secret")
        #expect(load(#""address": "amqp://h:1""#, variable).configuration?.amqp?.address.endpoint.port == 1)
        #expect(load("", [:]).has(.error, "amqp.address", "EOSIO_AMQP_ADDRESS"))
        let wrong = load("", ["EOSIO_AMQP_ADDRESS": "bp:secret@h"])
        #expect(wrong.has(.error, "amqp.address", "EOSIO_AMQP_ADDRESS: the address does not begin with"))
        #expect(!"\(wrong.diagnostics)".contains("secret"))
    }

    @Test func theBrokerMayHaveSeveralAddressesOfOneKind() {
        let two = load(#""address": ["amqp://a:b@h1", "amqp://a:b@h2"]"#)
        #expect(two.configuration?.amqp?.addresses.map(\.endpoint.host) == ["h1", "h2"])
        #expect(load(#""address": ["amqp://h1", "amqps://h2"]"#).has(.error, "amqp.address", "some do not"))
        #expect(load(#""address": []"#).has(.error, "amqp.address", "1 to 8"))
    }

    @Test func aWitnessIgnoresTheSectionAndItsFiles() {
        let file = """
            {"self": 3, "is_active_raft_cluster": false, "leader_election_quorum_size": 2,
             "peers": [{"id": 1, "address": "127.0.0.1:8981"}, {"id": 2, "address": "127.0.0.1:8982"},
                       {"id": 3, "address": "127.0.0.1:8983", "witness": true}],
             "amqp": {"address": "amqp://bp@10.0.0.9", "password_file": "/nonexistent", "queue_size": 0}}
            """
        let result = ConfigurationTests.load(file)
        #expect(result.configuration != nil && result.configuration?.amqp == nil, "\(result.diagnostics)")
    }

    @Test func aPasswordInTheClearIsWarnedOf() {
        #expect(load(#""address": "amqp://a:b@10.0.0.9""#).has(.warning, "amqp.address", "plaintext"))
        #expect(load(#""address": "amqp://a:b@[::1]", "key_file": "/k""#).has(.warning, "amqp.key_file", "not used"))
    }

    @Test(
        arguments: [
            ("amqp://h", "guest", "guest", "h:5672", "/"), ("amqps://h", "guest", "guest", "h:5671", "/"),
            ("AMQP://h:1", "guest", "guest", "h:1", "/"), ("amqp://h/", "guest", "guest", "h:5672", "/"),
            ("amqp://h/%2F", "guest", "guest", "h:5672", "/"), ("amqp://h/a%2fb", "guest", "guest", "h:5672", "a/b"),
            ("amqp://u@h", "u", "", "h:5672", "/"), ("amqp://u:@h", "u", "", "h:5672", "/"),
            ("amqp://u:p:q@h", "u", "p:q", "h:5672", "/"), ("amqp://%C3%A4:%25@[::1]:7/v", "ä", "%", "[::1]:7", "v"),
            ("amqp://u:a%40b^ä@h/v%41 w", "u", "a@b^ä", "h:5672", "vA w"),
            ("amqps://u:p@[2001:db8::1]", "u", "p", "[2001:db8::1]:5671", "/"),
        ])
    func addressesAreRead(_ text: String, _ user: String, _ password: String, _ endpoint: String, _ host: String) throws
    {
        let address = try BrokerAddress(parsing: text)
        #expect(address.user == user && address.password == password && address.virtualHost == host)
        #expect(address.endpoint.description == endpoint)
    }

    @Test(arguments: [
        "", "127.0.0.1:5672", "http://h", "amqp:/h", "amqp://", "amqp://u:secret@", "amqp://u:secret@h:0",
        "amqp://u:secret@h:99999999999999999999999",
        "amqp://u:secret@h:70000", "amqp://u:secret@h:", "amqp://:secret@h", "amqp://u:secr%4@h", "amqp://u:secret%@h",
        "amqp://u:secret%zz@h", "amqp://u:secret@h/a/b", "amqp://u:secret@h?heartbeat=1", "amqp://u:secret@@h",
        "amqp://u:secret%00@h", "amqp://u:secret%ff@h", "amqp://u:secret@[::1", "amqp://u:secret@h h",
        "amqp://u:secret",
    ])
    func wrongAddressesAreRefusedWithoutTheirPassword(_ text: String) {
        do throws(Malformed) {
            Issue.record("\(try BrokerAddress(parsing: text))")
        } catch {
            #expect(!error.message.contains("secr") && !error.suggestion.contains("secr"), "\(error)")
        }
        let result = load(#""address": "\#(text)""#)
        #expect(result.configuration == nil && result.errors.contains { $0.key == "amqp.address" })
        #expect(!result.diagnostics.contains { "\($0)".contains("secr") }, "\(result.diagnostics)")
    }
}
