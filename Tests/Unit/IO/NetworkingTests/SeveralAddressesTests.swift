// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Testing
import Vocabulary

@testable import Networking

private let hasIPv6 = (try? SocketAddress(ipAddress: "::1", port: 0))?.canBeBound == true

/// Real sockets on one port of several loopback addresses.
private final class Listeners {
    let port: Int
    private var sockets: [Int32] = []

    // A port that the kernel chooses at one address may be taken at another.
    init() throws { port = try Ports.free() }

    deinit { for socket in sockets { close(socket) } }

    private func makeSocket(_ host: String, _ use: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32) throws -> Int32
    {
        let address = try SocketAddress(ipAddress: host, port: port)
        let descriptor = socket(address.protocol.rawValue, Int32(SOCK_STREAM.rawValue), 0)
        sockets.append(descriptor)
        let result = address.withSockAddr { use(descriptor, $0, socklen_t($1)) }
        let code = errno
        try #require(result == 0, "\(address): \(String(cString: strerror(code)))")
        return descriptor
    }

    /// The port is taken, but nothing listens.
    @discardableResult func refuse(at host: String) throws -> Int32 { try makeSocket(host) { bind($0, $1, $2) } }

    func accept(at host: String) throws { listen(try refuse(at: host), 16) }

    /// While its queue is full, Linux drops the packets of further connections, as a firewall does.
    func drop(at host: String) throws {
        listen(try refuse(at: host), 0)
        _ = try makeSocket(host) { connect($0, $1, $2) }
    }

    /// The connections and attempts to the port that a process still holds.
    func clientSockets() -> Int {
        ["tcp", "tcp6"].compactMap { fopen("/proc/self/net/\($0)", "r") }.reduce(0) { count, table in
            defer { fclose(table) }
            var (inodes, line) = (Set<Substring>(), [UInt8](repeating: 0, count: 512))
            while fgets(&line, 512, table) != nil {
                let fields = String(decoding: line.prefix { $0 != 0 }, as: UTF8.self).split(separator: " ")
                if Int(fields[2].suffix(4), radix: 16) == port, fields[9] != "0" { inodes.insert(fields[9]) }
            }
            return count + inodes.count
        }
    }
}

/// A socket can be bound to the last two, as it can to any address with `ip_nonlocal_bind`.
@Test(arguments: [("127.0.0.2", true), ("255.255.255.255", false), ("0.0.0.0", false)])
func anAddressIsNotThisMachinesBecauseItCanBeBound(text: String, isOwn: Bool) throws {
    let address = try SocketAddress(ipAddress: text, port: 0)
    #expect(address.canBeBound && address.isOfThisMachine == isOwn)
}

@Suite(.timeLimit(.minutes(1))) struct SeveralAddressesTests {
    enum Fault: CaseIterable { case refuses, dropsPackets, hasNoRoute }

    private static let pairs =
        [["127.0.0.2", "127.0.0.1"]] + (hasIPv6 ? [["::1", "127.0.0.1"], ["127.0.0.1", "::1"]] : [])

    private let loop = MultiThreadedEventLoopGroup.singleton.next()
    private let listeners: Listeners
    private let initialized = NIOLockedValueBox(0)
    private var place: HostPort { HostPort(host: "name", port: listeners.port) }

    init() throws { listeners = try Listeners() }

    /// The kernel refuses TCP to a multicast address without sending anything.
    private func withoutRoute(like host: String) -> String { host.contains(":") ? "ff05::1" : "224.0.0.1" }

    private func resolver(_ hosts: [String]) -> NameResolver {
        NameResolver { _ in .success(hosts.compactMap { HostPort(host: $0, port: 0).numeric }) }
    }

    /// Returns the host that has accepted.
    private func connect(_ names: NameResolver, within limit: TimeAmount = .hours(1)) async throws -> String? {
        let channel = try await loop.flatSubmit { [loop, place, initialized] in
            ClientBootstrap(group: loop)
                .channelInitializer { _ in loop.makeCompletedFuture { initialized.withLockedValue { $0 += 1 } } }
                .connect(to: place, within: limit, afterLookUpOf: .hours(1), on: loop, names: names)
        }.get()
        let host = channel.remoteAddress?.ipAddress
        try await channel.close()
        return host
    }

    @Test(arguments: Fault.allCases, pairs)
    func theSecondAddressIsReachedAndNoSocketStays(fault: Fault, hosts: [String]) async throws {
        var hosts = hosts
        try listeners.accept(at: hosts[1])
        switch fault {
        case .refuses: try listeners.refuse(at: hosts[0])
        case .dropsPackets: try listeners.drop(at: hosts[0])
        case .hasNoRoute: hosts[0] = withoutRoute(like: hosts[0])
        }
        let (before, names) = (listeners.clientSockets(), resolver(hosts))
        #expect(try await connect(names) == hosts[1])
        #expect(initialized.withLockedValue { $0 } == 1)
        let chosen = names.addresses(of: place, on: loop).flatMap { [loop] in
            $0.firstAccepting(within: .hours(1), on: loop)
        }
        #expect(try await chosen.get().ipAddress == hosts[1])
        #expect(listeners.clientSockets() == before)
    }

    @Test func theAddressThatHasAcceptedComesFirstUntilItIsSkipped() async throws {
        try listeners.accept(at: "127.0.0.1")
        let names = resolver(["127.0.0.2", "127.0.0.1"])
        #expect(try await connect(names) == "127.0.0.1")
        try listeners.accept(at: "127.0.0.2")
        #expect(try await connect(names) == "127.0.0.1")
        names.order.skipLastAddress(of: place)
        #expect(try await connect(names) == "127.0.0.2")
    }

    @Test(arguments: [["127.0.0.1", "127.0.0.2", "224.0.0.1"], ["224.0.0.1", "127.0.0.2", "127.0.0.1"]])
    func aRefusalIsReportedBesideSilenceAndAMissingRoute(hosts: [String]) async throws {
        try listeners.refuse(at: "127.0.0.1")
        try listeners.drop(at: "127.0.0.2")
        let before = listeners.clientSockets()
        let error = await #expect(throws: IOError.self) {
            try await connect(resolver(hosts), within: .milliseconds(600))
        }
        #expect(error?.isRefusedConnection == true)
        #expect(listeners.clientSockets() == before)
    }

    @Test(arguments: pairs)
    func aNameIsServedAtEachOfItsAddressesThatTheMachineHas(hosts: [String]) async throws {
        let names = resolver(["192.0.2.77"] + hosts + ["2001:db8::77"])
        let servers = try await loop.flatSubmit { [loop, place] in
            ServerBootstrap(group: loop).bind(to: place, on: loop, names: names)
        }.get()
        #expect(servers.map(\.localAddress?.ipAddress) == hosts)
        #expect(servers.allSatisfy { $0.localAddress?.port == place.port })
        for server in servers { try await server.close() }
    }

    @Test func aPortThatTheKernelChoosesIsUsedAtEachAddress() async throws {
        // No connection comes from these addresses, so a port that is free at the first is free at the second.
        let hosts = ["127.0.0.77", "127.0.0.78"]
        let names = resolver(["192.0.2.77"] + hosts)
        let servers = try await loop.flatSubmit { [loop] in
            ServerBootstrap(group: loop).bind(to: HostPort(host: "name", port: 0), on: loop, names: names)
        }.get()
        #expect(servers.map(\.localAddress?.ipAddress) == hosts)
        #expect(Set(servers.map(\.localAddress?.port)).count == 1)
        for server in servers { try await server.close() }
    }
}
