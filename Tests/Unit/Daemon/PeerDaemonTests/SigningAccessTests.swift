// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import HTTP
import Keys
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import Networking
import Testing
import Vocabulary

@testable import PeerDaemon

@Suite struct SigningAccessTests {
    private func refusal(
        _ path: String, secret: SigningSecret?, of user: UInt32? = 0,
        beside nodeos: NodeosAccount = NodeosAccount { nil }
    ) -> SigningAccess.Refusal? {
        SigningAccess(names: HostNames(["127.0.0.1"]), secret: secret, nodeos: nodeos)
            .refusal(of: Request(method: .POST, path: path, clientAccount: user.map(LocalAccount.init)))
    }

    @Test func withoutASecretOnlyTheFirstAndPresentUserOfNodeosIsAdded() {
        let (first, other) = (geteuid() + 1, geteuid() + 2)
        let owner = NIOLockedValueBox<UInt32?>(first)
        let nodeos = NodeosAccount { owner.withLockedValue { $0.map(LocalAccount.init) } }
        func admitted() -> [UInt32?] {
            [0, first, other, nil].filter { refusal(SigningSecret.route, secret: nil, of: $0, beside: nodeos) == nil }
        }
        #expect(admitted() == [0, first])
        for (listener, expected) in [(nil, [0]), (other, [0]), (first, [0, first])] {
            owner.withLockedValue { $0 = listener }
            #expect(admitted() == expected)
        }
    }

    @Test func aReservedPortRefusesConnectionsAndAdmitsOnlyAListenerThatMayShareIt() async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        func server() -> ServerHandle {
            ServerHandle(on: loop, ownerLoop: loop) {
                HTTPServer(eventLoop: loop, logger: Logger(label: "gate")) { _ in
                    loop.makeSucceededFuture(.text(.ok, ""))
                }
            }
        }
        let bootstrap = ServerBootstrap(group: loop).serverChannelOption(
            .socketOption(.init(rawValue: SO_REUSEPORT)), value: 1)
        let peer = try await bootstrap.bind(to: SocketAddress(ipAddress: "127.0.0.1", port: 0)).get()
        let address = try #require(peer.localAddress)
        let sockets = try PortReservation.reserve([address])
        defer { for socket in sockets { close(socket) } }
        try await peer.close()
        await #expect(throws: IOError.self) { try await ClientBootstrap(group: loop).connect(to: address).get() }
        let port = try #require(address.port)
        await #expect(throws: PlainError.self) { try await server().start(host: "127.0.0.1", port: port).get() }
        let again = server()
        try await again.start(host: "127.0.0.1", port: port, isReserved: true).get()
        await #expect(throws: PlainError.self) {
            try await server().start(host: "127.0.0.1", port: port, isReserved: true).get()
        }
        try await again.stop().get()
    }

    /// As at a boot.
    @Test func aPortThatIsReservedBeforeAnyListenerCannotBeTaken() async throws {
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton).serverChannelOption(
            .socketOption(.so_reuseaddr), value: 1)
        let finder = try await bootstrap.bind(to: SocketAddress(ipAddress: "127.0.0.1", port: 0)).get()
        let address = try #require(finder.localAddress)
        try await finder.close()
        let sockets = try PortReservation.reserve([address])
        defer { for socket in sockets { close(socket) } }
        // A socket that is bound decides who may share the port from then on.
        let other = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(other) }
        var on: Int32 = 1
        setsockopt(other, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<Int32>.size))
        #expect(address.withSockAddr { bind(other, $0, socklen_t($1)) } != 0)
    }

    @Test func onlyTheWholeSecretIsAdmitted() {
        let secret = SigningSecret()
        #expect(refusal(secret.path, secret: secret) == nil)
        let others = [
            SigningSecret.route, SigningSecret.route + "/", String(secret.path.dropLast()), secret.path + "0",
            secret.path + "/", SigningSecret().path, "/" + secret.text, "/",
        ]
        for path in others { #expect(refusal(path, secret: secret) == .wrongSecret, "\(path)") }
    }

    @Test func aGateWithoutASecretAdmitsBothForms() {
        #expect(refusal(SigningSecret.route, secret: nil) == nil)
        #expect(refusal(SigningSecret().path, secret: nil) == nil)
    }

    @Test func aSecretIsLongPlainAndNeverDescribed() {
        let long = String(repeating: "a", count: 32)
        #expect(SigningSecret(text: long) != nil)
        for text in ["", String(long.dropLast()), long + "/", long + "?", long + "#", long + "é"] {
            #expect(SigningSecret(text: text) == nil, "\(text)")
        }
        let secret = SigningSecret()
        #expect(SigningSecret(text: secret.text) == secret)
        #expect(!"\(secret) \([secret]) \(String(reflecting: secret))".contains(secret.text))
    }
}
