// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Glibc
import NIOCore
import NIOPosix
import Networking
import POSIX
import Vocabulary

/// Keeps the ports that have no TLS from other accounts while the peer is down. A program that listened at the signature gate
/// would learn its secret from nodeos, and at the API a token from the next command.
///
/// A socket that is bound and does not listen lets the system refuse connections as before. `SO_REUSEPORT` admits further
/// sockets of the same user only, and so the peer's. A socket unit of systemd would instead start a peer that the operator
/// has stopped, as soon as nodeos asks for a signature.
public enum PortReservation {
    /// Binds the ports, and replaces this process by one that only keeps them.
    public static func hold(for configuration: Configuration) throws {
        let api: HostPort? = configuration.apiTLS == nil ? configuration.apiListen : nil
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        for case let place? in [configuration.nodeos.signer?.listen, api] {
            _ = try reserve(NameResolver.shared.addresses(of: place, on: loop).wait())
        }
        execvp("sleep", [strdup("sleep"), strdup("infinity"), nil])
        throw PlainError("cannot run sleep: \(errorText())")
    }

    /// Returns a socket for each of the addresses that this machine has. They stay open across `exec`.
    static func reserve(_ addresses: [SocketAddress]) throws -> [Int32] {
        try addresses.filter(\.isOfThisMachine).map { address in
            let descriptor: Int32 = socket(address.protocol.rawValue, Int32(SOCK_STREAM.rawValue), 0)
            func set(_ option: Int32, to value: Int32) {
                var value: Int32 = value
                setsockopt(descriptor, SOL_SOCKET, option, &value, socklen_t(MemoryLayout<Int32>.size))
            }
            set(SO_REUSEPORT, to: 1)
            // To bind beside closed connections that linger. Afterwards it would let anybody listen beside this socket.
            set(SO_REUSEADDR, to: 1)
            guard address.withSockAddr({ bind(descriptor, $0, socklen_t($1)) }) == 0 else {
                throw PlainError("cannot reserve port \(address.port ?? 0) of \(address.plainHost): \(errorText())")
            }
            set(SO_REUSEADDR, to: 0)
            return descriptor
        }
    }
}
