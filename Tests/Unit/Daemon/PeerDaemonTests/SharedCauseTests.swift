// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Raft
import Testing
import Vocabulary

@testable import PeerDaemon
@testable import StatusFixtures

/// From the peers' statuses to the events of the sender. Peer 2 leads.
@Suite struct SharedCauseTests {
    private var peers = [PeerFixture.follower(1), .leader(), .follower(3)].map { fixture in
        var status = fixture.status
        status.nodeos = .init(http: "http://127.0.0.1:8888", reachable: true)
        status.nodeos?.signer = .init(publicKeys: ["EOS6MRy"])
        status.nodeos?.p2p = .init()
        status.evidence = .init(service: "prodha@\(fixture.id)")
        status.evidence.chain = .init()
        status.evidence.chain?.amongOthers = true
        status.evidence.chain?.linkedNodes = ["relay"]
        return status
    }
    private var watch = FindingWatch()
    private var messages = GroupMessages(id: PeerID(1), hasHook: true, seed: 1)
    private var now = Instant(nanoseconds: 0)
    private var sent: [GroupMessage] = []

    private var summary: [String] {
        sent.map {
            switch $0 {
            case .began(let check): "+\(check.name) \(check.peers)"
            case .ended(let check): "-\(check.name) \(check.peers)"
            case .turn, .failover: $0.type.rawValue
            }
        }
    }

    private mutating func run(seconds: Int = 30) {
        let time = UTCInstant(unixMilliseconds: PeerFixture.now)
        let assessment = Assessment(CheckInput(peers[0], others: Array(peers[1...]), now: time))
        for _ in 0..<seconds {
            now = now + .seconds(1)
            messages.judge(watch.update(assessment, at: now.sinceOrigin).lasting, in: assessment, at: now)
            sent += messages.step(linked: [], at: now).send
        }
    }

    /// The peer's only relay is dead. Nil brings it back.
    private mutating func loseRelay(_ address: String?, on peer: Int) {
        var entry = StatusDocument.P2P.Peer(address: address ?? "")
        (entry.failures, entry.lastFailure) = (2, "error \(peer)")
        peers[peer - 1].nodeos?.p2p?.peers = address == nil ? [] : [entry]
        peers[peer - 1].evidence.chain?.linkedNodes = address == nil ? ["relay"] : []
    }

    @Test(arguments: [[1, 2, 3], [2, 3, 1], [3, 1, 2]], [0, 4])
    mutating func aDeadRelayIsOneMessageThatNamesAllPeers(order: [Int], secondsApart: Int) throws {
        for address in ["10.0.0.9:9876", nil] {
            for peer in order {
                loseRelay(address, on: peer)
                run(seconds: secondsApart)
            }
            run(seconds: 90)
        }
        try #require(summary == ["+p2p_links [1, 2, 3]", "-p2p_links [1, 2, 3]"])
        for message in sent {
            #expect(message.text.contains("on peers 1, 2 and 3,") && message.details["severity"] == "critical")
            #expect(message.details["peer"] == JSONValue.null && message.details["peers"] == .array([1, 2, 3]))
        }
    }

    @Test(arguments: [["10.0.0.8:9876", "10.0.0.9:9876"], ["127.0.0.1:9000", "127.0.0.1:9000"]])
    mutating func twoRelaysAreTwoCauses(addresses: [String]) {
        loseRelay(addresses[0], on: 1)
        loseRelay(addresses[1], on: 3)
        run()
        loseRelay(nil, on: 3)
        run()
        #expect(summary == ["+p2p_links [1]", "+p2p_links [3]", "-p2p_links [3]"])
    }

    @Test mutating func aCauseThatSpreadsLaterOrReplacesAnotherIsSent() {
        loseRelay("10.0.0.9:9876", on: 1)
        run(seconds: 90)
        loseRelay("10.0.0.9:9876", on: 3)
        run()
        loseRelay(nil, on: 1)
        loseRelay("10.0.0.8:9876", on: 3)
        run()
        #expect(summary == ["+p2p_links [1]", "+p2p_links [1, 3]", "-p2p_links [1, 3]", "+p2p_links [3]"])
    }

    /// After a reload, the old error stands beside the new address for a moment.
    @Test mutating func anotherSourceThatDoesNotLastIsNotSent() {
        for (address, seconds) in [("10.0.0.9:9876", 30), ("10.0.0.8:9876", 3), (nil, 30)] {
            loseRelay(address, on: 1)
            run(seconds: seconds)
        }
        #expect(summary == ["+p2p_links [1]", "-p2p_links [1]"])
    }

    /// Peer 1 calls its keosd on loopback.
    @Test(arguments: [true, false]) mutating func aKeosdIsOneCauseOnlyIfItIsShared(isShared: Bool) {
        if isShared { peers[2].evidence.services = [.init(.keosd, at: "10.0.0.1:8900")] }
        for index in [0, 2] { peers[index].evidence.chain?.signerTest = .init(problem: "locked") }
        run()
        #expect(summary == (isShared ? ["+signer [1, 3]"] : ["+signer [1]", "+signer [3]"]))
    }

    @Test mutating func aNewKeyOnTheChainIsOneCause() {
        for index in peers.indices {
            peers[index].evidence.chain?.authorities = [
                .init(producer: "bp", stage: "pending", threshold: 1, weight: 0, missingKeys: ["EOS8"])
            ]
        }
        run()
        #expect(summary == ["+producer_key [1, 2, 3]"])
    }
}
