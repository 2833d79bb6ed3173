// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Vocabulary

/// What `setup --update` must bring about beside the lists of members. `GroupFile` edits text, which another tool may have
/// laid out in any way, so only the loaded result shows whether it has succeeded.
struct MemberUpdate {
    /// The keys that an update may change, with all keys below them.
    private static let changeable = [
        "peers", "regions", "leader_election_quorum_size", "allowed_ssl_subject_names", "amqp", "api.listen", "api.tls",
        "api.read_token_file", "nodeos.p2p.peers",
    ]

    /// The machine's file before the update, and the archive's.
    let old: Configuration
    let given: Configuration

    /// The names of the machines, like `east-2`, with their hosts.
    private static func hosts(of file: Configuration) -> [String: String] {
        let own = file.peers.map { ("\(file.regionName)-\($0.id)", $0.address.host) }
        let listed = file.regions.flatMap { region in region.peers.map { ("\(region.name)-\($0.id)", $0.api.host) } }
        return Dictionary(listed + own) { $1 }
    }

    var leavingHosts: Set<String> {
        let (before, after) = (Self.hosts(of: old), Self.hosts(of: given))
        let staying = before.filter { after[$0.key] != nil }.map(\.value) + after.values
        return Set(before.values).subtracting(staying)
    }

    /// Those of the joining machines that the file lacks.
    var newGates: [P2PEndpoint] {
        guard let listed = old.nodeos.p2p?.peers.map(\.address) else { return [] }
        let before = Self.hosts(of: old)
        let joining = Self.hosts(of: given).filter { before[$0.key] == nil }.values
        return (given.nodeos.p2p?.peers ?? []).filter {
            joining.contains($0.address.host) && !listed.contains($0.address)
        }
    }

    /// What the operator would still have to do.
    func unapplied(in new: Configuration) -> [String] {
        let gates = new.nodeos.p2p?.peers ?? []
        let isOpened = old.regions.isEmpty && !given.regions.isEmpty || old.readTokenFile == nil
        let lacksAPI =
            isOpened
            && (given.readTokenFile != nil && new.readTokenFile == nil || given.apiTLS != nil && new.apiTLS == nil)
        let others = SettingDifference.all(among: [old.shown, new.shown]).map(\.key).filter { key in
            !Self.changeable.contains { key == $0 || key.hasPrefix("\($0).") }
        }
        return newGates.filter { !gates.contains($0) }.map { "add \($0) to nodeos.p2p.peers" }
            + gates.filter { leavingHosts.contains($0.address.host) }.map { "remove \($0) from nodeos.p2p.peers" }
            + (given.amqp != nil && new.amqp == nil ? ["copy the section amqp from the archive's group.yaml"] : [])
            + (lacksAPI ? ["copy api.listen, api.tls and api.read_token_file from the archive's group.yaml"] : [])
            + others.map { "write \($0) as the archive's group.yaml lays it out" }
    }
}
