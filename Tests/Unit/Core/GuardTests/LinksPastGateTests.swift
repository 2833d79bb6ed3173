// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing
import Vocabulary

@testable import Guard
@testable import Leadership
@testable import Raft
@testable import ReplicaFixtures
@testable import ReplicatedState

/// The peer leads, and its nodeos is healthy.
@Suite struct LinksPastGateTests {
    private static let mark = NodeosConnection.gateMark
    private let dialled = NodeosConnection(peer: "api:9876:blk", p2pAddress: "api:9876 - 1f", os: "linux")
    private let accepted = NodeosConnection(peer: "", p2pAddress: "seed:9876 - 2e", os: "linux")
    private let gated = NodeosConnection(peer: "", p2pAddress: "relay:9876 - 3d", os: mark)
    private let peer: GuardRig

    init() throws {
        peer = try GuardRig()
        peer.nodeosStatus.chainID = .zero
        peer.becomeLeader()
        peer.value.orders.mayProduce = true
    }

    /// - Returns: the addresses that the guard disconnects.
    @discardableResult private func list(_ connections: [NodeosConnection]?) -> [String] {
        // New orders make `NodeosControl` derive its status from answers, which this rig has not given it.
        let control = peer.value.control
        defer { peer.value.control = control }
        return peer.value.step(.nodeos(.connections(connections)), peer.facts).flatMap { action -> [String] in
            if case .disconnect(let addresses) = action { addresses } else { [] }
        }
    }

    private func isSigned() -> Bool {
        let request = SigningRequest(number: 1, digest: .zero, key: peer.key, connection: 1)
        var value = peer.value
        value.signer.confirmedPaused()
        return value.step(.signing(.requested(request)), peer.facts).contains {
            if case .sign = $0 { true } else { false }
        }
    }

    @Test func aDialledLinkIsClosedAndCostsNoHandOver() {
        #expect(list([gated]) == [] && isSigned())
        #expect(list([gated, dialled]) == ["api:9876:blk"])
        #expect(!isSigned() && peer.isHealthy && peer.value.orders.mayProduce)
        #expect(peer.value.connectionsInterval == .zero && peer.value.linksPastGate.stayingAddresses == [])
        #expect(list([gated]) == [] && isSigned())
        #expect(peer.value.linksPastGate.closedAddresses == ["api:9876:blk"])
    }

    @Test(arguments: [false, true]) func nothingIsSignedWhileALinkPastTheGateStays(isDialled: Bool) {
        for _ in 0..<2 { #expect(list([gated, isDialled ? dialled : accepted]) == (isDialled ? [dialled.peer] : [])) }
        #expect(!isSigned() && !peer.value.orders.mayProduce)
        #expect(peer.value.obstacleToProducing(peer.facts) == .nodeosLinkPastGate)
        #expect(peer.value.linksPastGate.stayingAddresses == [isDialled ? "api:9876:blk" : "seed:9876"])
        #expect(peer.value.fitness(peer.facts) == .faulty && peer.value.connectionsInterval == .milliseconds(500))
        list([gated])
        #expect(isSigned() && peer.isHealthy && peer.value.orders.mayProduce)
    }

    @Test func aLeaderWhoseLinkStaysHandsOverToAPeerWithoutOne() throws {
        let (trio, healthy) = (try Trio.serving(), try GuardRig())
        healthy.nodeosStatus.chainID = .zero
        list([accepted])
        for (rig, id) in [(peer, PeerID(1)), (healthy, PeerID(2))] {
            trio.replicas[0].keep(rig.value.report(votingKeys: [], rig.facts), of: id, at: trio.now)
        }
        var policy = HandOverPolicy()
        let decision = policy.decide(trio.replicas[0], peer.value.handOverFacts(peer.facts), at: trio.now)
        #expect(decision == .handOver(to: PeerID(2), .nodeos))
    }

    @Test(arguments: [false, true]) func theGatesOwnLinksAreNeverTakenForOthers(nodeosDialsGate: Bool) {
        let links = LinksPastGate(nodeosDialsGate: nodeosDialsGate)
        func judge(_ peer: String, os: String) -> LinksPastGate.Link? {
            links.linkPastGate(NodeosConnection(peer: peer, p2pAddress: os.isEmpty ? "" : "b:2 - 1f", os: os))
        }
        for peer in ["", "127.0.0.2:9875:blk", "[::1]:9875", "host.containers.internal:19875"] {
            #expect(judge(peer, os: Self.mark) == nil)
        }
        // The gate has connected, and has no handshake to pass on yet.
        #expect(judge("", os: "") == nil)
        #expect(judge("gate:9875", os: "") == (nodeosDialsGate ? nil : .dialled(address: "gate:9875")))
        #expect(judge("far:9875", os: "linux") == .dialled(address: "far:9875"))
        #expect(judge("", os: "linux") == .accepted(address: "b:2"))
    }

    @Test func aLinkCountsWhileNodeosIsSlowAndEndsWithIt() {
        list([accepted])
        peer.nodeosStatus.condition = .unreachable("no answer in time")
        peer.noteStatus()
        #expect(peer.value.linksPastGate.stay && !peer.value.linksPastGate.isCurrent)
        peer.nodeosStatus.isPortClosed = true
        peer.noteStatus()
        #expect(!peer.value.linksPastGate.exist && peer.value.linksPastGate.stayingAddresses == nil)
    }

    @Test func aNodeosWithoutTheNetAPIGetsSignaturesAndIsAskedAgainAfterARestart() {
        list(nil)
        #expect(isSigned() && peer.value.linksPastGate.stayingAddresses == nil)
        #expect(peer.value.connectionsInterval == .seconds(60))
        peer.value.nodeosEnded()
        #expect(peer.value.connectionsInterval == .milliseconds(500))
    }

    @Test func aFollowersLinkIsClosedToo() {
        (peer.facts.groupObstacle, peer.value.orders.mayProduce) = (.notLeader, false)
        #expect(list([dialled]) == [dialled.peer])
        #expect(list([]) == [] && peer.value.connectionsInterval == .seconds(3))
    }
}
