// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore
import Networking
import Raft
import Testing
import Vocabulary

@testable import Transport

/// Who may be a peer without TLS. Tests/System/Hosts/access tries real accounts and machines.
@Suite struct PlainLinkTests {
    private func address(_ text: String) throws -> SocketAddress { try SocketAddress(ipAddress: text, port: 1) }

    @Test(arguments: [
        ("10.0.0.3", "10.0.0.3", true), ("::ffff:10.0.0.3", "10.0.0.3", true), ("10.0.0.7", "10.0.0.3", false),
        ("2001:db8::7", "2001:db8::3", false), ("::1", "127.0.0.3", true), ("127.0.0.1", "10.0.0.3", false),
        ("10.0.0.7", "127.0.0.1", false),
    ])
    func aConnectionMustComeFromTheListedHost(source: String, listed: String, fits: Bool) throws {
        #expect(PlainLinks.isSource(try address(source), among: [try address(listed)]) == fits)
    }

    @Test(arguments: [("127.0.0.1", true), ("::ffff:10.0.0.1", true), ("10.0.0.3", false)])
    func onThisMachineTheAccountMustBeKnownAndPrivileged(source: String, isLocal: Bool) throws {
        let (source, own) = (try address(source), [try address("10.0.0.1")])
        let accounts = [LocalAccount(id: geteuid()), LocalAccount(id: geteuid() + 1), nil]
        let refused = accounts.map { PlainLinks.obstacle(ofAccount: $0, at: source, own: own) != nil }
        #expect(refused == [false, isLocal, isLocal])
    }

    @Test func theListenerIsOnLoopbackOnlyWhileAllPeersAreThere() async throws {
        let one = try await PeerHandle.make(settings(1))
        _ = try await one.start()
        #expect(try await one.with { $0.listeners.map(\.localAddress?.isLoopback) } == [true])
        try await one.with { $0.setAddresses([PeerID(2): HostPort(host: "192.0.2.2", port: 9)]) }
        try await eventually("it listens on all addresses") {
            try await one.with { $0.listeners.map(\.localAddress?.isLoopback) } == [false]
        }
        try await one.stop()
    }

    @Test func aPeerFromAnotherAddressIsRefused() async throws {
        var first = settings(1)
        first.peers[PeerID(2)] = HostPort(host: "192.0.2.2", port: 9)
        let one = try await PeerHandle.make(first)
        let two = try await PeerHandle.make(settings(2, ports: [1: try await one.start()]))
        _ = try await two.start()
        try await eventually("peer 2 learns why") {
            try await two.status(of: 1).lastRefusal?.contains("must connect from 192.0.2.2, not from 127.0.0.1") == true
        }
        #expect(try await one.events().isEmpty)
        try await two.stop()
        try await one.stop()
    }
}
