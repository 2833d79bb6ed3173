// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// Names the situations in which the guarantees of Documentation/reference/concepts.md do not hold.
extension RegionView {
    /// Emptied peers that are a quorum of such a file begin a second group.
    var outdatedFileNotices: [String] {
        answers.grouped(by: \.status.raft.outdatedFile).compactMap { difference, peers in
            guard let difference else { return nil }
            let subject = "the file\(peers.count == 1 ? "" : "s") of \(peerNames(peers.map(\.id)))"
            return "\(subject) \(peers.count == 1 ? "is" : "are") older than the members of the group "
                + "(\(printable(difference))), so peers that lose their data can begin a second group: write the lines "
                + "of prodha validate --live, and reload"
        }
    }

    /// nodeos may leave its own block for another one of that height only when the other's child arrives. If every nodeos
    /// that runs is in that position, nobody can make the child.
    var stopOnOrphanedBlock: Symptom? {
        let attached = answers.filter { $0.status.nodeos?.reachable == true }
        func waitsForChild(_ peer: PeerAnswer) -> Bool {
            // A nodeos that cannot follow for another reason reports it as its problem.
            guard let nodeos = peer.status.nodeos, nodeos.condition == .diverged, nodeos.problem == nil else {
                return false
            }
            return nodeos.distance == 0 && peer.status.production.regionActive
        }
        guard producers.isEmpty, let block = attached.first?.status.nodeos?.head?.blockNum,
            attached.allSatisfy(waitsForChild)
        else { return nil }
        let names = peerNames(attached.map(\.id))
        return Symptom(
            "the nodeos of \(names) holds an abandoned block \(block), and leaves it only for block \(UInt64(block) + 1), "
                + "which no running nodeos can make",
            remedy:
                "bring back the peer that made the committed block \(block); only if it is lost, on the machine of this nodeos: prodha reinit"
        )
    }
}
