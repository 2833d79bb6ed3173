// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// The rules of sites and witnesses.

extension ConfigurationRules {
    func checkSites() {
        checkWitnesses()
        guard findings.isValid("peers") else { return }
        let peers = configuration.peers
        let sites = Dictionary(grouping: peers.filter { $0.site != nil }, by: { $0.site ?? "" })
        for (index, peer) in peers.enumerated() {
            let key = "peers[\(index)].site"
            if let site = peer.site, ([configuration.regionName] + configuration.regions.map(\.name)).contains(site),
                findings.isValid(key)
            {
                findings.error(
                    key, "\(site.quoted) is a region, too, so \(shell("failover --region \(site)")) could mean both",
                    "give sites and regions different names")
            } else if !sites.isEmpty, peer.site == nil {
                findings.warn(key, "peer \(peer.id) has no site, and other peers have", "give it a site")
            }
        }
        // The group's value is about the present members, whose sites the file may lack.
        if let home = configuration.preferredSite, findings.isValid("preferred_site"),
            !findings.keysOfGroup.contains("preferred_site"),
            sites[home]?.allSatisfy(\.isWitness) ?? true
        {
            let names = Set(peers.filter { !$0.isWitness }.compactMap(\.site)).sorted().map(\.quoted)
            findings.error(
                "preferred_site", "no peer with a nodeos stands in site \(home.quoted)",
                names.isEmpty ? "give the peers a site" : "name one of \(enumeration(names))")
        }
        warnOfLargeSites(sites)
    }

    private func checkWitnesses() {
        for (index, peer) in configuration.peers.enumerated()
        where peer.isWitness && peer.id == selfPeer?.id && findings.has("nodeos") {
            findings.error(
                "nodeos", "peer \(peer.id) is a witness, and a witness has no nodeos",
                "leave out nodeos, or peers[\(index)].witness")
        }
        let witnesses = configuration.peers.count(where: \.isWitness)
        if witnesses > 0, configuration.peers.count - witnesses < 2 {
            findings.error(
                "peers",
                "all peers but \(configuration.peers.count - witnesses) are witnesses, so none could take over",
                "two peers or more need a nodeos")
        } else if findings.has("nodeos"), findings.isValid("leader_election_quorum_size"), witnesses > 0,
            configuration.peers.count - witnesses < configuration.quorumSize
        {
            findings.warn(
                "peers", "fewer peers than a quorum have a nodeos, so the region can neither start nor be activated",
                "give \(configuration.quorumSize) peers a nodeos, or remove witnesses")
        }
    }

    /// Warns of each site whose loss would leave the group without a quorum.
    private func warnOfLargeSites(_ sites: [String: [Peer]]) {
        guard sites.count > 1, findings.isValid("leader_election_quorum_size") else { return }
        for (name, peers) in sites.sorted(by: { $0.key < $1.key })
        where configuration.peers.count - peers.count < configuration.quorumSize {
            findings.warn(
                "peers",
                "the loss of site \(name) stops the group: \(peers.count) of its \(configuration.peers.count) peers stand there, and "
                    + "\(configuration.quorumSize) are needed",
                "spread the peers over three sites, so that the others are a quorum without any one of them; the third needs only a witness"
            )
        }
    }
}

extension Peer {
    /// Describes the peer in a message: `a witness in site "west"`.
    var placement: String {
        (isWitness ? "a witness " : "") + (site.map { "in site \($0.quoted)" } ?? "without a site")
    }
}
