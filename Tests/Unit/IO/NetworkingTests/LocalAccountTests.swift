// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore
import NIOPosix
import Networking
import Testing
import Vocabulary

@Suite struct LocalAccountTests {
    private let loop = MultiThreadedEventLoopGroup.singleton.next()
    private let own = LocalAccount(id: geteuid())

    /// The accepted side does not read, so it stays open whatever the client does.
    private func connect(
        to host: String, listeningOn listener: String
    ) async throws -> (server: any Channel, client: any Channel, accepted: any Channel) {
        let accepted = loop.makePromise(of: (any Channel).self)
        let server = try await ServerBootstrap(group: loop).childChannelOption(.autoRead, value: false)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { accepted.succeed(channel) }
            }
            .bind(to: try SocketAddress(ipAddress: listener, port: 0)).get()
        let address = try SocketAddress(ipAddress: host, port: try #require(server.localAddress?.port))
        let client = try await ClientBootstrap(group: loop).connect(to: address).get()
        return (server, client, try await accepted.futureResult.get())
    }

    private func account(behind channel: any Channel) async throws -> LocalAccount? {
        try await loop.submit { channel.remoteAccount }.get()
    }

    @Test(arguments: ["127.0.0.1", "0.0.0.0"])
    func bothEndsAndTheListenerHaveTheirOwner(listener: String) async throws {
        let (server, client, accepted) = try await connect(to: "127.0.0.1", listeningOn: listener)
        let place = HostPort(host: "127.0.0.1", port: try #require(server.localAddress?.port))
        #expect(try await account(behind: accepted) == own)
        #expect(try await account(behind: client) == own)
        #expect(LocalAccount.listening(at: place) == own)
        for channel in [server, client, accepted] { try await channel.close() }
        #expect(LocalAccount.listening(at: place) == nil)
    }

    @Test func aSocketThatItsProgramHasClosedHasNoOwner() async throws {
        let (server, client, accepted) = try await connect(to: "127.0.0.1", listeningOn: "127.0.0.1")
        try await client.close()
        #expect(try await account(behind: accepted) == nil)
        for channel in [server, accepted] { try await channel.close() }
    }

    @Test func onlyRootAndTheOwnUserArePrivileged() {
        #expect([0, own.id, own.id + 1].map { LocalAccount(id: $0).isPrivileged } == [true, true, false])
    }
}
