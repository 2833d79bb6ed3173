// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// Which machine an address belongs to.

/// "10.0.0.1" of "10.0.0.1:8988", and "::1" of "[::1]:8988".
func host(of address: String) -> String {
    let host = address[..<(address.lastIndex(of: ":") ?? address.endIndex)].filter { $0 != "[" && $0 != "]" }
    return String(host.lowercased().trimmingPrefix("::ffff:"))
}

func isNumeric(host: String) -> Bool { host.contains(":") || host.allSatisfy { $0 == "." || $0.isNumber } }

func isLoopback(host: String) -> Bool {
    ["localhost", "::1"].contains(host) || isNumeric(host: host) && host.hasPrefix("127.")
}

extension CheckInput {
    var members: [Int] { ([status.peer.id] + status.peers.map(\.id)).sorted() }

    func status(of peer: Int) -> StatusDocument? { all.first { $0.peer.id == peer } }

    /// That of the peers' port, as the group lists it.
    func address(of peer: Int) -> String? {
        peer == status.peer.id ? status.peer.address : status.peers.first { $0.id == peer }?.address
    }

    /// What the other peers have seen of this one.
    func links(to peer: Int) -> [StatusDocument.PeerLink] {
        all.flatMap(\.evidence.links).filter { $0.peer == peer }
    }

    /// The host of this address, and the IP addresses that this region's peers have found for it.
    func hosts(of address: String) -> Set<String> {
        let name = host(of: address)
        guard name != "localhost" else { return ["127.0.0.1"] }
        return Set([name] + all.flatMap { $0.evidence.hosts ?? [] }.filter { $0.name == name }.flatMap(\.addresses))
    }

    /// The peers on the machine that has this address.
    /// - Parameter caller: the region that uses the address, if it is another one.
    func peers(at address: String, calledBy caller: CheckInput? = nil) -> [Int] {
        let wanted = (caller ?? self).hosts(of: address)
        return members.filter { peer in
            let addresses = [self.address(of: peer)] + links(to: peer).map(\.address)
            return addresses.compactMap(\.self).contains { !hosts(of: $0).isDisjoint(with: wanted) }
        }
    }

    /// An address that this peer calls, as the other peers would write it.
    func sharedForm(of address: String) -> String {
        let machine = host(of: isLoopback(host: host(of: address)) ? status.peer.address : address)
        return machine + address[(address.lastIndex(of: ":") ?? address.endIndex)...]
    }

    /// The p2p node ids of the group's own nodeos.
    var ownNodes: Set<String> { Set(all.compactMap(\.evidence.chain?.nodeID)) }

    public func whereabouts(of peer: Int) -> Whereabouts {
        let evidence = status(of: peer)?.evidence
        // A unit is named after its peer, or on all machines after the group.
        let groupsUnit = status.evidence.service == "prodha@\(status.peer.id)" ? nil : status.evidence.service
        var whereabouts = Whereabouts(
            peer: "\(peer)", host: address(of: peer).map(host), service: evidence?.service ?? groupsUnit)
        if evidence?.takesRequests == true {
            whereabouts.name = shell("\(status.peer.region.prefix(200))") + "/\(peer)"
        }
        whereabouts.address = address(of: peer)
        whereabouts.file = evidence?.file
        whereabouts.hasOtherFile = (evidence?.file ?? status.evidence.file).map(Whereabouts.isUsual) == false
        if hasAskedOtherRegions || !status.regions.isEmpty {
            whereabouts.region = status.peer.region
        }
        return whereabouts
    }
}
