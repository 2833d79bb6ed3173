// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// nodeos does not tell its finalizer keys, and votes only with one that the chain counts. So a wrong key in a spare's file shows only
// beside the other peers' files and votes. Say peers 1 and 2 both name the key of peer 1's nodeos, and peer 1 dies. Peer 2 finds
// "its" key active and does nothing, and the producer's votes stop.

extension CheckInput {
    /// Nil unless something shows that this peer's nodeos may lack the key of `nodeos.finalizer.finalizer_key`.
    var foreignFinalizerKey: Symptom? {
        guard let key = status.nodeos?.finalizerActivation?.finalizerKey, !status.hasVoted(with: key) else {
            return nil
        }
        let remedy =
            "on {host}, write the PUB_BLS_ key of nodeos's config.ini as nodeos.finalizer.finalizer_key in {file}, "
            + "then: systemctl restart {service}"
        let peers = others + otherRegions.flatMap(\.all)
        func name(_ other: StatusDocument) -> String {
            let region = other.peer.region == status.peer.region ? "" : " of \(printable(other.peer.region, limit: 64))"
            return "peer \(other.peer.id)\(region)"
        }
        if let owner = peers.first(where: { $0.hasVoted(with: key) }) {
            return Symptom(.its, "file names the finalizer key of the nodeos of \(name(owner))", remedy: remedy)
        }
        if let twin = peers.first(where: { $0.nodeos?.finalizerActivation?.finalizerKey == key }) {
            return Symptom(.its, "file names the same finalizer key as that of \(name(twin))", remedy: remedy)
        }
        guard let chain = status.liveChain, chain.activeFinalizers?.contains(where: { $0.publicKey == key }) == true,
            wouldShowVotes(on: chain)
        else { return nil }
        return Symptom(
            .its, "nodeos does not vote with the finalizer key of its file, although the chain counts it",
            remedy: "\(remedy); if the key is right, nodeos's log says why it does not vote")
    }

    /// nodeos gets blocks, and has a link over which the gate has had the time to see it vote.
    private func wouldShowVotes(on chain: StatusDocument.Chain) -> Bool {
        status.nodeos?.condition == .well && chain.lagBlocks == nil && !chain.linkedNodes.isEmpty
            && chain.headAgeMS.map { $0 <= Thresholds.ownHead } == true && status.peer.uptimeMS > Thresholds.firstVote
    }
}

extension StatusDocument {
    fileprivate func hasVoted(with key: String) -> Bool { nodeos?.finalizers.contains { $0.publicKey == key } == true }
}
