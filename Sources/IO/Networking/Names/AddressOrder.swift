// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import Vocabulary

/// Remembers which address of a name has accepted, so that one which drops packets delays only the first connection.
public final class AddressOrder: Sendable {
    /// Beyond this number, all places are forgotten.
    private static let maxPlaces = 4096

    private let accepted = NIOLockedValueBox<[HostPort: (address: SocketAddress, isSkipped: Bool)]>([:])

    /// The order in which to try them.
    func sorted(_ addresses: [SocketAddress], of place: HostPort) -> [SocketAddress] {
        guard let last = accepted.withLockedValue({ $0[place] }), let index = addresses.firstIndex(of: last.address)
        else { return addresses }
        let first = last.isSkipped ? index + 1 : index
        return Array(addresses[first...] + addresses[..<first])
    }

    func noteAccepted(_ address: SocketAddress, of place: HostPort) {
        accepted.withLockedValue { accepted in
            if accepted.count >= Self.maxPlaces { accepted = [:] }
            accepted[place] = (address, false)
        }
    }

    /// The last connection was of no use, as when another program listens there. The next one begins with another address.
    public func skipLastAddress(of place: HostPort) { accepted.withLockedValue { $0[place]?.isSkipped = true } }
}
