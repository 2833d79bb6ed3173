// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// Another region, of which no peer gave a status.
public struct SilentRegion: Hashable, Sendable {
    public enum Kind: Hashable, Sendable {
        /// No region that answers is active, so the chain may depend on this one.
        case perhapsActive
        /// Its blocks still arrive.
        case producing(BlockArrival)
        /// Another region is active, or may be.
        case spare
        /// Only this command cannot ask it.
        case unasked(remedy: String)
    }

    let name: String
    let kind: Kind
    /// Those of its machines, as far as they are known.
    let hosts: [String]

    public init(_ name: String, _ kind: Kind, hosts: [String]) {
        self.name = printable(name, limit: 64)
        self.kind = kind
        self.hosts = hosts
    }
}

extension CheckInput {
    func symptom(of region: SilentRegion) -> Symptom? {
        let start = "start its peers, or repair the network to them"
        switch region.kind {
        case .unasked(let remedy):
            return Symptom("region \(region.name) gives no status here", remedy: remedy, relation: .harmless)
        case .spare:
            let risk =
                status.production.regionActive
                ? ". Until then, \(status.peer.region) resumes after an outage of its own only when an operator confirms it"
                : ""
            return Symptom("region \(region.name) does not answer", remedy: start + risk).from(region.hosts)
        case .producing(let arrival): return arrival.symptom(of: region.name)?.from(region.hosts)
        case .perhapsActive where all.contains(where: isTurnedAway):
            return Symptom(
                "region \(region.name) does not answer", remedy: "\(Self.remedyOfNewRegion); otherwise \(start)"
            ).from(region.hosts)
        case .perhapsActive:
            let force = shell("prodha failover --region \(status.peer.region) --force --accept-loss")
            let restore = "restore nodeos with prodha reinit, and look again"
            var choice = hasOrphanedBranch ? caution(before: restore) : nil
            if hasOnlyDivergedNodeos { choice = caution(before: restore) ?? restore + lastResort }
            return Symptom(
                "region \(region.name) does not answer, and no other one is active",
                remedy:
                    "\(start). If \(region.name) is lost, verify that it cannot produce (by its power, consoles or network links), "
                    + "and that no node outside has later blocks than the nodeos here. Then"
                    + (choice.map { ", \($0)" } ?? " switch without it: \(force)"), severity: .critical
            ).from(region.hosts)
        }
    }

    /// The blocks that this standby region lacks were due from a region that is silent.
    var lacksActiveRegion: Bool { silentRegions.contains { $0.kind == .perhapsActive } }

    func isInSilentRegion(_ address: String) -> Bool {
        peers(at: address).isEmpty && silentRegions.contains { $0.hosts.contains(host(of: address)) }
    }
}
