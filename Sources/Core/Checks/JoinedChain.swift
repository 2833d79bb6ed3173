// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// A standby must be on the chain of the active region. The active region is never judged by a standby's chain.

extension CheckInput {
    /// Nil unless this region is standby, and another one is known to be active and names its chain.
    public var activeRegion: (name: String, chainID: String)? {
        guard !status.production.regionActive else { return nil }
        let asked = regionsThatMatter.compactMap { other in
            other.all.lazy.compactMap(\.production.chainID).first.map { (other.name, $0) }
        }
        let heard = all.flatMap(\.regions).compactMap(\.report).filter { $0.state == .active }
            .compactMap { report in report.chainID.map { (printable(report.region, limit: 64), $0) } }
        return asked.first ?? heard.first
    }

    static let remedyOfNewRegion =
        "if this region is new, run the region add command that setup has printed, on a machine of an older one"

    /// A new region hears no other before that is updated, but the p2p links already show a wrong chain. One wrong entry
    /// in the list proves nothing against a nodeos that has blocks.
    func isTurnedAway(_ status: StatusDocument) -> Bool {
        guard isNew, !status.regions.isEmpty, let nodeos = status.nodeos else { return false }
        let refusing = Set(status.liveChain?.peersOfOtherChains ?? [])
        let others = (nodeos.p2p?.peers ?? []).filter {
            !refusing.contains($0.address) && peers(at: $0.address).isEmpty
        }
        return !refusing.isEmpty && (others.isEmpty || nodeos.head?.blockNum == 1 && !others.contains(where: \.linked))
    }

    /// Nil if both the peer's log and its nodeos are on the right chain.
    func otherChain(of nodeos: StatusDocument.Nodeos) -> Symptom? {
        let isRefused = nodeos.condition == .wrongChain
        guard let active = activeRegion else {
            if isTurnedAway(status) {
                return Symptom(
                    .its, "nodeos is on another chain than the nodes in nodeos.p2p.peers",
                    remedy: "\(Self.remedyOfNewRegion); then: prodha reinit {name}{config}")
            }
            let remedy =
                "prodha reinit {name}{config}; if that is the nodeos of another chain, correct nodeos.http in {file} on {host} instead, "
                + "then: systemctl restart {service}"
            return isRefused ? Symptom(.its, NodeosFault.wrongChain.text, remedy: remedy) : nil
        }
        let isOfActive = nodeos.chainID ?? active.chainID == active.chainID
        let isLogWrong = status.production.chainID ?? active.chainID != active.chainID
        guard isLogWrong else {
            return isOfActive && !isRefused
                ? nil
                : Symptom(
                    .its, "nodeos is on another chain than \(active.name)", remedy: "prodha reinit {name}{config}")
        }
        let remedy =
            status.production.activatedEpoch.isSet
            ? "if \(active.name) has the right chain, empty this region: see \"A test network was reset\" in operations.md"
            : "it takes that chain once its leader hears \(active.name); then: prodha reinit {name}{config}"
        return Symptom(.its, "region is on another chain than \(active.name)", remedy: remedy)
    }
}
