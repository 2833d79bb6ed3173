// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Dispatch
import NIOCore
import NIOPosix
import Networking
import Raft
import Testing

@testable import Transport

/// Incoming TLS handshakes are kept off the loop of the links.
@Suite struct HandshakeTests {
    private func files(ofFirst isFirst: Bool) throws -> PeerTLS {
        try Certificates.files(
            certificate: isFirst ? Certificates.bp01 : Certificates.bp02,
            key: isFirst ? Certificates.bp01Key : Certificates.bp02Key, allowed: ["bp01", "bp02"])
    }

    @Test func handshakesSucceedAndFailWhileTheLoopOfTheLinksIsBusy() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let one = try await PeerHandle.make(settings(1, tls: files(ofFirst: true)), on: group.next())
        let port = try await one.start()
        let done = DispatchSemaphore(value: 0)
        one.eventLoop.execute { done.wait() }
        let message = Message.transferRequest(term: 7)
        do {
            defer { done.signal() }
            let client = try await RawClient(port: port)
            try await client.send(Array("GET / HTTP/1.1\r\n\r\n".utf8))
            try await eventually("the unauthenticated client is hung up on") { !client.isOpen }
            let peer = try await RawClient(port: port, tls: try TLSIdentity(files(ofFirst: false)), isCorked: true)
            let greeting = Greeting(
                to: PeerID(1), settings: settings(2), softwareVersion: "raw", group: nil, emptyDisk: true,
                lastIndex: 0, lastTerm: 0, session: 1)
            // These go with the end of the handshake, so the move finds them in TLS, before it and in the socket.
            var frames = ByteBuffer.frame(greeting)
            for _ in 0..<2000 { frames.writeImmutableBuffer(.frame(message)) }
            try await peer.send(frames)
        }
        try await eventually("no byte is lost") { try await one.on { $0.messages.count } == 2000 }
        #expect(try await one.on { $0.messages.allSatisfy { $0 == message } && $0.events == ["up 2"] })
        try await one.stop()
        try await group.shutdownGracefully()
    }

    @Test func unfinishedHandshakesAreBoundedAndKeepNoPeerOut() async throws {
        let one = try await PeerHandle.make(
            settings(1, tls: files(ofFirst: true)) { $0.maxUnauthenticatedConnections = 8 })
        let port = try await one.start()
        var clients: [RawClient] = []
        for _ in 0..<50 {
            clients.append(try await RawClient(port: port))
            try? await clients.last?.send([0x16, 3, 1])
        }
        try await eventually("eight are kept") { clients.count(where: \.isOpen) == 8 }
        #expect(try await one.with { $0.connections.isEmpty })
        let two = try await PeerHandle.make(settings(2, ports: [1: port], tls: files(ofFirst: false)))
        _ = try await two.start()
        try await eventually("a peer links still") { try await one.isLinked(to: 2) }
        try await two.stop()
        try await one.stop()
        try await eventually("the end closes the others") { clients.allSatisfy { !$0.isOpen } }
    }

    @Test func aMembersConnectionIsDisplacedLast() {
        let members = MemberOrigins()
        let (member, other) = (ClientOrigin.network([1]), ClientOrigin.network([2]))
        members.set([member])
        #expect(members.displaced(among: [member, member, other]) { $0 } == other)
        #expect(members.displaced(among: [member, member]) { $0 } == member)
    }

    @Test func aNamedMemberIsKnownBeforeItHasConnected() async throws {
        let one = try await PeerHandle.make(settings(1, host: "localhost"))
        _ = try await one.start()
        try await eventually("the name is resolved") { try await one.with { $0.memberOrigins.contains(.loopback) } }
        try await one.stop()
    }
}
