// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Glibc
import POSIX
import Vocabulary

/// Prevents a second process on this machine from using the same nodeos. It binds a socket name, which the system
/// releases with the process.
struct NodeosLock: ~Copyable {
    /// What the 108 bytes of a socket's name leave after its prefix.
    private static let longestPlace: Int = 93

    private let descriptor: Int32

    init(_ url: ServiceURL) throws {
        let failure = "cannot check whether another prodha guards this nodeos"
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw PlainError("\(failure): \(errorText())") }
        // Treat all loopback addresses as the same.
        let host = url.endpoint.isLoopback ? "loopback" : url.host
        // A path may be as long as the whole name, so its end counts.
        let place: String = url.unixSocket.map { String($0.suffix(Self.longestPlace)) } ?? "\(host):\(url.port)"
        let code = withUnixAddress("\0prodha-guards-\(place)") {
            bind(descriptor, $0, $1) == 0 ? 0 : errno
        }
        guard code == 0 else {
            close(descriptor)
            guard code == EADDRINUSE else { throw PlainError("\(failure): \(errorText(code))") }
            throw PlainError(
                "another prodha of this machine guards the nodeos at \(url.place); two would give it two signatures. "
                    + "End that one, or give this peer its own nodeos.http")
        }
        // Assigned last, because throwing after this would run `deinit`, which closes it again.
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }
}
