// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension PeerFixture {
    static let finalizerKey = "PUB_BLS_82P3oM1u0IEv64u9i4vSzvg1"

    static func inDays(_ days: Int64) -> UTCInstant {
        UTCInstant(unixMilliseconds: PeerFixture.now + days * 86_400_000)
    }

    /// The status of a peer among other producers, with Savanna, whose every check applies and passes.
    var withNodeos: StatusDocument {
        var status = status
        status.peer.certificates = [.init(use: "peers", subject: "/CN=east-\(id)", expiresAt: Self.inDays(300))]
        var nodeos = StatusDocument.Nodeos(
            http: "http://127.0.0.1:8888", reachable: true, production: can ? "resumed" : "paused")
        nodeos.head = BlockReference(blockNum: 412_345_678, blockID: "18")
        (nodeos.lastIrreversibleBlockNum, nodeos.scheduled) = (412_345_676, true)
        nodeos.signer = .init(publicKeys: ["EOS6MRy"])
        nodeos.p2p = .init()
        nodeos.finalizerActivation = .init(
            finalizerKey: "PUB_BLS_\(id)", state: can ? .active : .waiting)
        nodeos.finalizers =
            can
            ? [.init(publicKey: Self.finalizerKey, lastVoteBlockNum: 412_345_678, lastVoteMS: 90, shared: false)] : []
        (status.nodeos, status.production.control) = (nodeos, .nodeos)
        var chain = StatusDocument.Chain()
        (chain.version, chain.blockLists, chain.nodeID) = ("v1.2.2", "5e8f", "node\(id)")
        (chain.headAgeMS, chain.irreversibleAgeMS, chain.nextTurnInMS) = (310, 500, 13_500)
        (chain.amongOthers, chain.expectsLinks, chain.linkedNodes) = (true, true, ["node1", "node2", "outside"])
        (chain.linksPastGate, chain.unregistered, chain.finalizerRegistered, chain.blocksWithoutVotes) = (
            [], [], true, 0
        )
        chain.turns = Self.turns(kept: 12, 11)
        chain.roundMS = 126_000
        chain.signerTest = .init(problem: nil)
        chain.activationTest = .init(account: "bp", permission: "finkeys", obstacle: nil)
        chain.productionTest = .init()
        chain.productionTest?.proved = true
        chain.authorities = [.init(producer: "bp", stage: "active", threshold: 1, weight: 1, missingKeys: [])]
        chain.activeFinalizers = [.init(producer: "bp", publicKey: Self.finalizerKey, blocksSinceVote: nil)]
        var evidence = StatusDocument.Evidence(service: "prodha@\(id)")
        (evidence.chain, evidence.files, evidence.clockOffsetMS) = (chain, .init(), 3)
        evidence.disk = .init(freeBytes: 500 << 30, totalBytes: 1000 << 30, path: "/var/lib/prodha")
        (evidence.file, evidence.services) = ("/etc/prodha/group.yaml", [])
        evidence.stopLimit = StopLimit(unit: "nodeos", timeoutMS: 90_000)
        evidence.writeMS = 2
        evidence.takesRequests = true
        status.evidence = evidence
        return status
    }

    /// Turns of twelve blocks, a round apart.
    static func turns(kept: Int..., roundsAgo: Int = 0) -> [StatusDocument.Turn] {
        kept.enumerated().map { index, count in
            let age = Int64(kept.count - index + roundsAgo) * 126_000
            return .init(at: UTCInstant(unixMilliseconds: PeerFixture.now - age), slots: 12, made: 12, kept: count)
        }
    }
}
