// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Rule "current state": a peer serves the chain only if it knows that its nodeos has what clients have been told. Say peer 3 loses its
/// network, and peer 1 confirms a new account. If peer 3 answered from its last block, the client would hear that the account does not
/// exist, and make it again.
struct ChainCurrency {
    /// Who makes the chain's blocks.
    enum Source {
        /// This group alone.
        case log
        /// Nil unless all regions have just reported.
        case otherRegion(head: UInt32?)
        case otherProducers
    }

    /// A head that is no older shows by itself that nodeos follows the chain.
    static let recentHead: Duration = .milliseconds(1500)

    var source: Source
    /// Of the local nodeos.
    var head: UInt32
    var headAge: Duration
    /// The last block with which this peer may have confirmed a transaction. Say west is standby, and its nodeos lose their links
    /// at block 100. West passes a transaction on, and returns east's answer for block 101. Block 100 is still recent then.
    var confirmed: UInt32
    /// See `Replica.isCurrent`.
    var knowsGroup: Bool
    var lagsBehindPeer: Bool

    /// An old head may be the chain's last one, as when a producer is absent. Then all who could know better must have been heard.
    var isCurrent: Bool {
        switch source {
        case _ where head < confirmed: false
        case .log: knowsGroup
        case _ where headAge <= Self.recentHead: true
        case .otherRegion(let reported): knowsGroup && !lagsBehindPeer && head >= reported ?? .max
        case .otherProducers: knowsGroup && !lagsBehindPeer
        }
    }
}
