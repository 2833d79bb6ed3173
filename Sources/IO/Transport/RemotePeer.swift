// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Networking
import Raft
import Vocabulary

/// The state that `PeerLinks` keeps for another peer: its address, the attempts to connect, and the link.
final class RemotePeer {
    /// A peer that runs repeats its attempt to link several times within this time.
    static let otherGroupMemory = TimeAmount.seconds(3)

    let id: PeerID
    let address: HostPort
    let isDialed: Bool
    /// When the first attempt failed since the last link.
    var unreachedSince: NIODeadline?
    /// There is a connection, or an attempt.
    var isBusy = false
    var attemptBegan = NIODeadline.now()
    var dial: EventLoopFuture<Void>?
    var redial: Scheduled<Void>?
    var pause: RetryPause
    /// The link: both sides have greeted.
    var connection: Connection?
    /// Where the peer last connected from.
    var linkedFrom: ClientOrigin?
    var status = LinkStatus()
    var copyWatch = CopyWatch()
    /// When one side last refused the other because their groups differ.
    var metOtherGroupAt: NIODeadline?

    init(id: PeerID, address: HostPort, isDialed: Bool, limits: LinkLimits) {
        self.id = id
        self.address = address
        self.isDialed = isDialed
        pause = RetryPause(limits.redialPause)
    }

    /// Takes over the link and the status from the record for the peer's previous address.
    func inherit(from known: RemotePeer) {
        known.redial?.cancel()
        (connection, status, isBusy) = (known.connection, known.status, isDialed && known.connection != nil)
    }

    var origins: [ClientOrigin] {
        NameResolver.shared.lastAddresses(of: address).map { ClientOrigin($0) } + [linkedFrom].compactMap(\.self)
    }
}
