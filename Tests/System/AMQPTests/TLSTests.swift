// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import AMQP
import Foundation
import NIOCore
import Queue
import Testing

@testable import BrokerHarness
@testable import Configuration
@testable import Harness

extension BrokerTests {
    @Suite struct Secure {
        @Test func onlyTheRightBrokerIsTrusted() async throws {
            let files = try await TestCertificates()
            try await files.make("server", names: "DNS:localhost")
            try await files.make("client", names: "DNS:client")
            let broker = try await Broker.start(
                tls: .init(
                    rootsFile: files.file("root.pem"), certificateFile: files.file("server.pem"),
                    keyFile: files.file("server.key"), wantsCertificate: true))
            try await broker.declare("q")
            try await broker.publish(
                numbers(0..<500) + [BrokerMessage(body: .init(repeating: 1, count: 1 << 20))], to: "q")
            let port = try #require(broker.tlsPort)
            func tls(roots: String, key: String = "client.key") -> QueueSettings.TLS {
                .init(rootFile: roots, certificateFile: files.file("client.pem"), keyFile: files.file(key))
            }

            func session(_ host: String, _ tls: QueueSettings.TLS) throws -> TestSession {
                TestSession(
                    AMQPSettings(
                        host: host, port: port, queue: "q", prefetch: 50,
                        connectTimeout: .seconds(60), tls: tls)
                ) { delivery, consumer in consumer.acknowledge(delivery.tag) }
            }
            func refused(_ host: String, _ tls: QueueSettings.TLS, _ words: String...) async throws {
                let session = try session(host, tls)
                guard case .cannotConnect(let text) = try await session.ended() else {
                    Issue.record("\(session.events)")
                    return
                }
                for word in words { #expect(text.contains(word), "\(text)") }
            }

            let right = tls(roots: files.file("root.pem"))
            try await refused("localhost", tls(roots: files.file("other.pem")), "descend")
            try await refused("localhost", tls(roots: systemRoots), "descend", systemRoots)
            try await refused("127.0.0.1", right, "not for that IP address")
            try await refused("localhost", .init(rootFile: files.file("root.pem")), "certificate from this side")
            try await refused("localhost", .init(rootFile: files.file("no-such.pem")), "no-such.pem")
            try await refused(
                "localhost", tls(roots: files.file("root.pem"), key: "server.key"), "belong together")

            let good = try session("localhost", right)
            try await good.delivered(501)
            try await good.close()
            #expect(try await broker.depth("q") == 0)
        }

        /// EOSIO-Taurus's tests reach their broker by its address.
        @Test func aBrokerIsTrustedByItsIPAddress() async throws {
            let files = try await TestCertificates()
            try await files.make("server", names: "IP:127.0.0.1")
            let broker = try await Broker.start(
                tls: .init(
                    rootsFile: files.file("root.pem"), certificateFile: files.file("server.pem"),
                    keyFile: files.file("server.key"), wantsCertificate: false))
            try await broker.declare("q")
            try await broker.publish(numbers(0..<3), to: "q")
            let session = TestSession(
                AMQPSettings(
                    host: "127.0.0.1", port: try #require(broker.tlsPort),
                    queue: "q", prefetch: 50, connectTimeout: .seconds(60),
                    tls: .init(rootFile: files.file("root.pem")))
            ) { delivery, consumer in consumer.acknowledge(delivery.tag) }
            try await session.delivered(3)
            try await session.close()
            let byName = TestSession(
                AMQPSettings(
                    host: "localhost", port: try #require(broker.tlsPort), queue: "q", prefetch: 50,
                    connectTimeout: .seconds(60), tls: .init(rootFile: files.file("root.pem"))))
            #expect("\(try await byName.ended())".contains("another host than localhost"))
        }
    }
}
