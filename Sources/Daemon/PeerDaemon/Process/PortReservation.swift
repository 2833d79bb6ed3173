// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import FoundationEssentials
import Glibc
import NIOCore
import Networking
import POSIX
import Vocabulary

/// Keeps the ports that have no TLS from other accounts while the peer is down. A program that listened at the signature gate
/// would learn its secret from nodeos, and at the API a token from the next command.
///
/// A socket that is bound and does not listen lets the system refuse connections as before. `SO_REUSEPORT` admits further
/// sockets of the same user only, and so the peer's. A socket unit of systemd would instead start a peer that the operator
/// has stopped, as soon as nodeos asks for a signature.
///
/// The peer lists its addresses in a file. So the reservation works early in a boot, when no name resolves yet, and also
/// when an error in the configuration keeps the peer from starting.
public enum PortReservation {
    struct Listener: Codable, Equatable {
        var address: String
        var port: Int
    }

    /// The peer's unit names the file.
    static let variable: String = "PRODHA_PORTS_FILE"

    /// Call this when the peer listens.
    static func record(for configuration: Configuration, in file: String, on loop: any EventLoop)
        -> EventLoopFuture<Void>
    {
        let api: HostPort? = configuration.apiTLS == nil ? configuration.apiListen : nil
        let lookups: [EventLoopFuture<[SocketAddress]>] = [configuration.nodeos.signer?.listen, api].compactMap {
            $0.map { NameResolver.shared.addresses(of: $0, on: loop) }
        }
        return EventLoopFuture.whenAllSucceed(lookups, on: loop).flatMapThrowing { addresses in
            let listeners: [Listener] = addresses.joined().map { Listener(address: $0.plainHost, port: $0.port ?? 0) }
            guard listeners != (try? recorded(in: file)) else { return }
            try AtomicFile(file).write(Array(JSONEncoder().encode(listeners)))
        }
    }

    static func recorded(in file: String) throws -> [Listener] {
        try JSONDecoder().decode([Listener].self, from: Data(contentsOf: URL(filePath: file)))
    }

    /// Binds the recorded ports, and replaces this process by one that only keeps them.
    public static func hold(recordedIn file: String, environment: [String: String]) throws {
        let addresses: [SocketAddress]
        do {
            addresses = try recorded(in: file).map { try SocketAddress(ipAddress: $0.address, port: $0.port) }
        } catch {
            throw PlainError("cannot read the peer's ports from \(file); restart the peer, which writes it: \(error)")
        }
        _ = try reserve(addresses)
        SystemdNotifier(environment: environment).ready()
        execvp("sleep", [strdup("sleep"), strdup("infinity"), nil])
        throw PlainError("cannot run sleep: \(errorText())")
    }

    /// Returns a socket for each of the addresses that this machine has. They stay open across `exec`.
    static func reserve(_ addresses: [SocketAddress]) throws -> [Int32] {
        try addresses.filter(\.canBeBound).map { address in
            let descriptor: Int32 = socket(address.protocol.rawValue, Int32(SOCK_STREAM.rawValue), 0)
            func set(_ option: Int32, to value: Int32) {
                var value: Int32 = value
                setsockopt(descriptor, SOL_SOCKET, option, &value, socklen_t(MemoryLayout<Int32>.size))
            }
            set(SO_REUSEPORT, to: 1)
            func bindPort() -> Bool { address.withSockAddr { bind(descriptor, $0, socklen_t($1)) } == 0 }
            // If the first socket of a port has SO_REUSEADDR, Linux admits every later one that has it too, without a check. So
            // that option is only for a port on which closed connections linger, and only until the socket is bound.
            if bindPort() { return descriptor }
            set(SO_REUSEADDR, to: 1)
            guard bindPort() else {
                throw PlainError("cannot reserve port \(address.port ?? 0) of \(address.plainHost): \(errorText())")
            }
            set(SO_REUSEADDR, to: 0)
            return descriptor
        }
    }
}
