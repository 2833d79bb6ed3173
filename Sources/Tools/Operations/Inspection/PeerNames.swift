// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Vocabulary

// The one way in which all commands and the console find the peer that an operator names.

extension PeerView {
    /// The API as the peer itself reports it. The command may reach it elsewhere: through a tunnel, or through a relay.
    var ownAPI: ServiceURL? { status.flatMap { try? ServiceURL(parsing: $0.peer.api) } }
    /// Where the command calls it, or else where it says that it listens.
    public var api: ServiceURL? { report.target.api ?? ownAPI }

    var apiText: String { api?.place ?? "?" }

    /// Where its peer port is, as it and the others say.
    private var addresses: [String] { [status?.peer.address].compactMap { $0 } + links.map(\.address) }
    /// That of its peer port, since an API may listen on loopback only.
    var host: String? { addresses.lazy.compactMap { try? ServiceURL(parsing: $0).host }.first ?? api?.host }

    /// Whether `place` is this peer's Raft address, its API address, or the host of either.
    fileprivate func isAt(_ name: PeerName) -> Bool {
        let ofAPIs = [report.target.api, ownAPI].compactMap(\.self).flatMap { [$0.description, $0.place, $0.host] }
        return ofAPIs.contains { name.isPlace($0) }
            || addresses.contains { name.isPlace($0) || name.isPlace($0.prefix { $0 != ":" }) }
    }
}

extension RegionView {
    /// An id or a label takes precedence over a host of the same name, and a whole host name over its first part.
    fileprivate func peers(named name: PeerName) -> [PeerView] {
        let labelled = peers.filter { name.id != nil && $0.id == name.id || name.isLabel(of: $0.report.target) }
        guard labelled.isEmpty else { return labelled }
        let placed = peers.filter { $0.id != nil && $0.isAt(name) }
        // A number is an id, and never the first part of an IP address.
        guard placed.isEmpty, !name.isNumber else { return placed }
        return peers.filter { $0.id != nil && $0.host.map { host in name.isPlace(host.prefix { $0 != "." }) } == true }
    }

    /// Returns nil unless exactly one peer has this name.
    public func peer(named name: PeerName) -> Int? {
        let matches = peers(named: name)
        return matches.count == 1 ? matches[0].id : nil
    }

    func id(ofPeer name: PeerName) throws(CommandError) -> Int {
        if let id = peer(named: name) { return id }
        let (shown, matches) = (printable(name.text, limit: 80), peers(named: name).compactMap(\.id))
        // Only a peer can tell who the members are.
        guard up > 0 else { throw .unreachable("whether there is a peer \(shown) is unknown: \(synopsis)") }
        let ids = enumeration(
            peers.compactMap { peer in
                peer.id.map { "\($0)" + (peer.host.map { " (\(printable($0, limit: 80)))" } ?? "") }
            })
        throw CommandError(
            .usage, cause: .unknownPeer,
            matches.isEmpty
                ? "there is no peer \(shown) in \(label); there is \(ids)"
                : "\(shown) can be \(peerNames(matches)) of \(label); give the id")
    }
}

extension ClusterView {
    /// The region on which a command acts that names this peer.
    ///
    /// A bare id never leads to another region. Otherwise a repeated `member remove 4` would remove peer 4 of the west
    /// once the east has none.
    /// - Parameter given: the value of `--region`.
    /// - Returns: `given` if the name does not tell.
    public func regionName(of name: PeerName?, given: String?) throws(CommandError) -> String? {
        guard let name, !name.isNumber, region(named: given)?.peers(named: name).isEmpty != false else {
            return given
        }
        let names = regions.compactMap(\.name) + regions.flatMap(\.heard).map(\.name)
        let found =
            regions.first { !$0.peers(named: name).isEmpty }?.name ?? names.first { $0.lowercased() == name.region }
        guard let found else { return given }
        if let given, given.lowercased() != found.lowercased() {
            throw .usage(
                "\(printable(name.text, limit: 80)) is in \(printable(found)), and --region is \(printable(given)); leave one out"
            )
        }
        return found
    }

    /// The peer to connect to. A region's name stands for its leader, or else for another peer that answers.
    public func peer(toAsk name: PeerName) throws(CommandError) -> PeerView {
        do { return try peer(named: name) } catch {
            let region = regions.first { $0.name?.lowercased() == name.text.lowercased() }
            guard let peer = region?.respondents.first ?? region?.peers.first else { throw error }
            return peer
        }
    }

    /// Finds a peer, whether it answers or not.
    /// - Parameter given: the value of `--region`.
    public func peer(named name: PeerName, in given: String? = nil) throws(CommandError) -> PeerView {
        let wanted = try regionName(of: name, given: given)
        guard let region = region(named: wanted) else { throw unknown(wanted ?? "") }
        let id = try region.id(ofPeer: name)
        guard let peer = region.peers.first(where: { $0.id == id }) else { throw unknown(wanted ?? "") }
        return peer
    }
}

extension ClusterClient {
    /// Finds a peer, and asks the others only if their list lacks the name.
    /// - Returns: also all peers, with its region as the default one.
    public func locate(_ name: PeerName) throws(CommandError) -> (peer: PeerTarget, source: PeerSource) {
        var targets = source.targets
        let home = targets.first?.region
        let listed = targets.first { target in
            guard let id = target.id else { return false }
            return name.isLabel(of: target) || target.region == home && id == name.id || target.api?.place == name.text
        }
        let peer: PeerTarget
        if let listed {
            peer = listed
        } else {
            let view = clusterView(.showing)
            peer = try view.peer(toAsk: name).report.target
            targets = view.regions.flatMap(\.peers).map(\.report.target)
        }
        return (
            peer, source.with(targets.filter { $0.region == peer.region } + targets.filter { $0.region != peer.region })
        )
    }
}
