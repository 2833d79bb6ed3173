// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Vocabulary

/// The p2p links that nodeos has by itself, as its latest list of connections shows them.
///
/// Rule "no link past the gate": nodeos gets no signature while it has a link that does not pass the p2p gate. Say an
/// operator has connected peer 1's nodeos to an API node, and peer 1 is then cut off from the group. Its lease still allows
/// block 21a, which the API node gets although it is never committed. Peer 2 is elected, and publishes 21b.
///
/// A link that nodeos has dialled is closed. One that it has accepted cannot be: nodeos knows all of those by the same empty
/// address, including the gate's. It stays until the other node or nodeos ends, and another peer leads meanwhile.
package struct LinksPastGate {
    enum Link: Hashable {
        case dialled(address: String)
        /// With the address that the other node claims.
        case accepted(address: String)

        var isDialled: Bool { if case .dialled = self { true } else { false } }

        var address: String {
            switch self {
            case .dialled(let address), .accepted(let address): address
            }
        }

        var shownAddress: String { printable(address, limit: 80) }
    }

    /// A new link carries blocks until a list shows it, so a nodeos that may produce is asked once in a slot.
    private static let shortInterval = Duration.milliseconds(500)
    private static let usualInterval = Duration.seconds(3)
    /// nodeos loads its plug-ins only at its start, but a proxy in front of it can change.
    private static let intervalAfterRefusal = Duration.seconds(60)
    /// In a report.
    private static let mostAddresses = 8

    /// `nodeos.p2p.local_listen` is set.
    private let nodeosDialsGate: Bool
    /// False until nodeos has been asked, and if it may have restarted since.
    package private(set) var isCurrent = false
    /// False if nodeos has no `net_api_plugin`. Its links are then unknown, and withhold no signature.
    package private(set) var areListed = false
    private var found: Set<Link> = []
    private var staying: Set<Link> = []
    /// The latest links that were closed since nodeos started. A line in its file would open them again at each start.
    package private(set) var closedAddresses: [String] = []

    init(nodeosDialsGate: Bool) { self.nodeosDialsGate = nodeosDialsGate }

    package var exist: Bool { !found.isEmpty }
    /// A link that is closed at the first attempt is no reason to pause nodeos, or to hand over.
    var stay: Bool { !staying.isEmpty }

    /// The other ends of the links that stay, for the checks; nil if the links are unknown.
    package var stayingAddresses: [String]? {
        let all = Set(staying.map(\.shownAddress))
        return areListed ? Array(all.sorted().prefix(Self.mostAddresses)) : nil
    }

    /// Nil if the connection is the gate's, or may be.
    ///
    /// The gate marks every handshake that it passes to nodeos. So the answer depends on no address, which a container or
    /// a proxy may translate, on nothing that a node sends through the gate, and on no comparison with the gate's own list,
    /// which is of another moment.
    func linkPastGate(_ connection: NodeosConnection) -> Link? {
        guard connection.os != NodeosConnection.gateMark else { return nil }
        let hasHandshake = !connection.os.isEmpty
        guard connection.peer.isEmpty else {
            return hasHandshake || !nodeosDialsGate ? .dialled(address: connection.peer) : nil
        }
        return hasHandshake ? .accepted(address: String(connection.p2pAddress.prefix { $0 != " " })) : nil
    }

    /// - Parameter connections: nil if nodeos does not list them.
    /// - Returns: the addresses to disconnect, and those of them that the list before did not have.
    mutating func saw(_ connections: [NodeosConnection]?) -> (toClose: [String], new: [String]) {
        let earlier = found
        found = Set((connections ?? []).compactMap(linkPastGate))
        let dialled = found.filter(\.isDialled)
        let new = dialled.subtracting(earlier)
        staying = found.subtracting(new)
        let closed = earlier.subtracting(found).filter(\.isDialled).map(\.shownAddress).sorted()
        closedAddresses = Array((closedAddresses.filter { !closed.contains($0) } + closed).suffix(Self.mostAddresses))
        (isCurrent, areListed) = (true, connections != nil)
        return (dialled.map(\.address).sorted(), new.map(\.address).sorted())
    }

    /// The known links still count, because nodeos may only have been slow.
    mutating func nodeosMayHaveRestarted() { isCurrent = false }

    mutating func nodeosPortIsClosed() { self = Self(nodeosDialsGate: nodeosDialsGate) }

    func listingInterval(mayProduce: Bool) -> Duration {
        // Only the next list shows that a link is closed, and signatures wait for it.
        if found != staying { return .zero }
        if isCurrent, !areListed { return Self.intervalAfterRefusal }
        return mayProduce || exist || !isCurrent ? Self.shortInterval : Self.usualInterval
    }
}

extension NodeosGuard {
    /// How long after the start of one call for `NodeosEvent.connections` the next is due; nil if none is needed.
    package var connectionsInterval: Duration? {
        status.isReachable ? linksPastGate.listingInterval(mayProduce: orders.mayProduce) : nil
    }

    mutating func nodeosListed(_ connections: [NodeosConnection]?, _ facts: Facts) {
        let stayed = linksPastGate.stay
        let (toClose, new) = linksPastGate.saw(connections)
        if !toClose.isEmpty { actions.append(.disconnect(toClose)) }
        if !new.isEmpty { tell(.closesLinksPastGate(new)) }
        guard linksPastGate.stay != stayed else { return }
        followGroup(facts)
        reportWhatCannotWait(facts)
        reviewLeadership(facts)
    }
}
