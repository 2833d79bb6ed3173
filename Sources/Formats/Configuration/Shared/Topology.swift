// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// Corrects a file's lists of peers and regions by what operators have changed since it was written.

extension Configuration {
    /// `peers` keeps its ids, because a peer's store and its greetings are compared with those. The log says which of
    /// them and of `addedPeers` are members.
    public func withTopology(of shared: SharedConfiguration) -> Configuration {
        guard !shared.isEmpty else { return self }
        var result: Configuration = self
        for case (let id, let place?, _) in shared.peers(of: regionName) {
            if let index = peers.firstIndex(where: { $0.id == id }) {
                result.peers[index].move(to: place)
            } else {
                result.addedPeers.append(Peer(id: id, at: place))
            }
        }
        result.removedPeers = Set(shared.peers(of: regionName).filter { $0.place == nil }.map(\.id))
        let listed: [Region] = regions.isEmpty ? [ownRegion] : regions
        // A region that was removed still knows itself.
        let names: [String] = shared.regions(startingWith: listed.map(\.name))
        result.regions = (names.contains(regionName) ? names : [regionName] + names).map { name in
            (listed.first { $0.name == name } ?? Region(name: name)).following(shared)
        }
        if result.otherRegions.isEmpty { result.regions = [] }
        result.opensAPIToRegions = regions.isEmpty && !result.regions.isEmpty && apiTLS == nil && tls != nil
        result.hasSharedTopology = result.presentPeers != peers || result.regions != regions
        result.findMemberHosts()
        return result
    }

    /// The peers of this region after the changes in the shared configuration. A removed peer still knows itself.
    public var presentPeers: [Peer] { peers.filter { $0.id == selfID || !removedPeers.contains($0.id) } + addedPeers }

    private var ownRegion: Region { Region(name: regionName, peers: peers.map { .init(id: $0.id, api: $0.api) }) }

    /// The certificate with which the API is served to other regions, and with which this peer calls theirs.
    public var tlsForRegions: APITLS? {
        guard opensAPIToRegions, let tls else { return apiTLS }
        return APITLS(certificateFile: tls.certificateFile, keyFile: tls.keyFile)
    }
}

extension Peer {
    fileprivate init(id: Int, at place: SharedConfiguration.Place) {
        self.init()
        (self.id, address, listeningPort, api) = (id, place.address, place.address.port, place.api)
    }

    /// The scheme stays, because a peer whose API is opened only to other regions has plain HTTP on loopback.
    fileprivate mutating func move(to place: SharedConfiguration.Place) {
        if place.former.contains(address) { address = place.address }
        if place.former.contains(api.endpoint) { api.endpoint = place.api.endpoint }
    }
}

extension Region {
    fileprivate func following(_ shared: SharedConfiguration) -> Region {
        let changed: [SharedConfiguration.ChangedPeer] = shared.peers(of: name)
        // `prodha region add` names all peers, so the file's list is of an earlier region with this name.
        let isListedByCommand: Bool = shared.isPresent(region: name) == true
        let unchanged: [Member] = peers.filter { peer in !isListedByCommand && !changed.contains { $0.id == peer.id } }
        let placed: [Member] = changed.compactMap { id, place, _ in
            place.map { place in
                peers.first { $0.id == id && !place.former.contains($0.api.endpoint) } ?? Member(id: id, api: place.api)
            }
        }
        return Region(name: name, peers: (unchanged + placed).sorted { $0.id < $1.id })
    }
}

extension Configuration {
    /// Why this peer could not have such a region, by the rules for `regions` in a file.
    public func problem(ofRegion name: String, with peers: [Peer]) -> String? {
        let all: [Region] =
            (regions.isEmpty ? [ownRegion] : regions).filter { $0.name != name }
            + [Region(name: name, peers: peers.map { .init(id: $0.id, api: $0.api) })]
        var wanted: Configuration = self
        wanted.regions = all
        guard let document = source.document, let shown = wanted.shown["regions"],
            let list = SharedSettings.node(SharedSettings.text(of: shown))
        else { return nil }
        // The own entry has the present members, which the file's `peers` may lack.
        let findings: Findings = Findings(file: file)
        let own: String = "regions[\(all.firstIndex { $0.name == regionName } ?? 0)].peers"
        let errors: [Diagnostic] = ConfigurationLoader.load(
            document.setting(["regions"], to: list, replacing: true), findings: findings,
            overrides: .init(selfID: selfID, dataDirectory: dataDirectory), environment: source.environment
        ).diagnostics.filter { $0.severity == .error && $0.key != own }
        let known: [String] = read(with: [:], asTaurusFile: false)?.diagnostics.map(\.sentence) ?? []
        if let error = errors.first(where: { !known.contains($0.sentence) }) { return error.sentence }
        guard peers.contains(where: { $0.api.scheme == .https }), wanted.apiAuthorityFile == nil else { return nil }
        return
            "this peer has no CA for the certificates of \(name): give api.tls.ca_file, or enable_ssl with root_cert_file"
    }
}
