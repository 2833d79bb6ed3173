// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore
import Vocabulary

/// The account of a program on this machine, as the kernel tells it from that program's socket. The caller sends nothing
/// for this, so it needs no change, and cannot lie.
public struct LocalAccount: Hashable, Sendable, CustomStringConvertible {
    /// For messages about a caller that is not `isPrivileged`.
    public static let privilegedText: String = "root and the peer's own user"

    public let id: UInt32

    public init(id: UInt32) { self.id = id }

    /// Root and this process's own user could read its files and end it anyway.
    public var isPrivileged: Bool { id == 0 || id == geteuid() }
    public var description: String { "uid \(id)" }

    /// Whose socket accepts TCP connections there. Nil if there is none, or if the system does not tell. It looks no name up,
    /// but uses the last answer.
    public static func listening(at place: HostPort) -> LocalAccount? {
        NameResolver.shared.lastAddresses(of: place).lazy.compactMap { SocketQuery(local: $0, remote: nil).owner }.first
    }
}

extension Channel {
    /// Whose socket the other end is. Nil if it is on another machine or closed, or if the system does not tell. Call it
    /// on the channel's loop.
    public var remoteAccount: LocalAccount? {
        guard let localAddress, let remoteAddress else { return nil }
        guard case .unixDomainSocket = localAddress else {
            return SocketQuery(local: remoteAddress, remote: localAddress).owner
        }
        return try? pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) { socket in
            // `struct ucred`: process, user and group.
            var credentials: [UInt32] = [0, 0, 0]
            var length: socklen_t = 12
            guard getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &credentials, &length) == 0 else {
                throw IOError(errnoCode: errno, reason: "getsockopt")
            }
            return LocalAccount(id: credentials[1])
        }
    }
}

/// Asks the kernel for one TCP socket, as sock_diag(7) describes. That takes microseconds, whereas /proc/net/tcp lists all
/// sockets of the machine. Glibc's module lacks the structures, so they are written by their layout.
private struct SocketQuery {
    private static let protocolOfDiagnosis: Int32 = 4
    private static let byFamily: UInt16 = 20
    private static let requestFlag: UInt16 = 1
    private static let requestBytes: UInt32 = 72
    private static let listeningState: UInt8 = 10
    /// Offsets in the answer: `nlmsghdr`, followed by `inet_diag_msg` unless it is an error.
    private static let offset: (type: Int, state: Int, user: Int, inode: Int) = (4, 17, 80, 84)

    /// As that socket sees them. A listener has no remote address.
    let local: SocketAddress
    let remote: SocketAddress?

    var owner: LocalAccount? {
        let answer: ByteBuffer = exchange()
        func field<Value: FixedWidthInteger>(at offset: Int, _ type: Value.Type) -> Value {
            answer.getInteger(at: offset, endianness: .host) ?? 0
        }
        guard field(at: Self.offset.type, UInt16.self) == Self.byFamily else { return nil }
        // If no connection fits, the kernel answers with the listener of that port. And a socket that its program has
        // closed may count as root's, so anybody could be root by sending a request and leaving at once.
        let isListener: Bool = field(at: Self.offset.state, UInt8.self) == Self.listeningState
        guard isListener == (remote == nil), field(at: Self.offset.inode, UInt32.self) != 0 else { return nil }
        return LocalAccount(id: field(at: Self.offset.user, UInt32.self))
    }

    /// `nlmsghdr` and `inet_diag_req_v2`, for any state, interface and cookie.
    private var request: [UInt8] {
        var out: ByteBuffer = ByteBuffer()
        out.writeMultipleIntegers(Self.requestBytes, Self.byFamily, Self.requestFlag, UInt64(0), endianness: .host)
        let family: Int32 = local.plainBytes.count == 4 ? AF_INET : AF_INET6
        out.writeMultipleIntegers(UInt8(family), UInt8(IPPROTO_TCP), UInt16(0), UInt32.max)
        out.writeMultipleIntegers(UInt16(local.port ?? 0), UInt16(remote?.port ?? 0))
        for bytes in [local.plainBytes, remote?.plainBytes ?? []] {
            out.writeBytes(bytes + repeatElement(0, count: 16 - bytes.count))
        }
        out.writeMultipleIntegers(UInt32(0), UInt64.max)
        return Array(buffer: out)
    }

    /// The answer, which is there when `send` returns. Empty if the system refuses.
    private func exchange() -> ByteBuffer {
        let type: Int32 = Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let descriptor: Int32 = socket(AF_NETLINK, type, Self.protocolOfDiagnosis)
        guard descriptor >= 0 else { return ByteBuffer() }
        defer { close(descriptor) }
        var answer: [UInt8] = Array(repeating: 0, count: 512)
        _ = send(descriptor, request, Int(Self.requestBytes), 0)
        let count: Int = recv(descriptor, &answer, answer.count, Int32(MSG_DONTWAIT))
        return ByteBuffer(bytes: answer.prefix(max(0, count)))
    }
}
