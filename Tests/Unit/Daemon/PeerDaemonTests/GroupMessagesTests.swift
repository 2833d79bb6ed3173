// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Foundation
import Raft
import Testing
import Transport
import Vocabulary

@testable import PeerDaemon

/// Peers whose seconds begin at different moments, and whose reports take up to 750 ms.
private struct Network {
    private static let ticksPerSecond = 4

    let ids: [Int]
    var random: SplitMix64
    var running: [Int: GroupMessages] = [:]
    /// These neither send nor read reports.
    var unreporting: Set<Int> = []
    let withoutHook: Set<Int>
    var frozen: Set<Int> = []
    var cuts: Set<Set<Int>> = []
    /// What every peer finds.
    var causes: [CheckMessage] = []
    private(set) var lastSender = 0
    private(set) var largestReport = 0
    private var tick = 0
    private var phases: [Int: Int] = [:]
    private var inFlight: [(due: Int, from: Int, to: Int, report: MessageReport)] = []

    init(seed: UInt64, withoutHook: Set<Int> = []) {
        self.withoutHook = withoutHook
        random = SplitMix64(seed: seed)
        ids = Array(1...(seed.isMultiple(of: 2) ? 3 : 5))
        for id in ids { start(id) }
    }

    mutating func start(_ id: Int) {
        running[id] = GroupMessages(id: PeerID(id), hasHook: !withoutHook.contains(id), seed: random.next())
        phases[id] = .random(in: 0..<3 * Self.ticksPerSecond, using: &random)
    }

    mutating func anyPeer() -> Int { ids.randomElement(using: &random) ?? 1 }

    mutating func isolate(_ id: Int) { cuts = Set(ids.map { [id, $0] }) }

    mutating func settle(_ turn: TurnMessage, on peers: [Int], isSoleProducer: Bool = false) {
        for id in peers { running[id]?.settled(turn, isSoleProducer: isSoleProducer) }
    }

    /// - Returns: the messages that reached an `on_change` program.
    mutating func run(seconds: Int = 30) -> [GroupMessage] {
        var sent: [GroupMessage] = []
        for _ in 0..<seconds * Self.ticksPerSecond {
            tick += 1
            let now = Instant(nanoseconds: 0) + .seconds(tick) / Self.ticksPerSecond
            for item in inFlight where item.due == tick {
                running[item.to]?.hear(item.report, from: PeerID(item.from), at: now)
            }
            inFlight.removeAll { [tick] in $0.due == tick }
            for id in ids where !unreporting.contains(id) && !frozen.contains(id) { sent += step(id, at: now) }
        }
        return sent
    }

    private mutating func step(_ id: Int, at now: Instant) -> [GroupMessage] {
        let (ownTick, causes) = (tick + phases[id, default: 0], causes)
        guard ownTick.isMultiple(of: Self.ticksPerSecond) else { return [] }
        if ownTick.isMultiple(of: 3 * Self.ticksPerSecond) {
            running[id]?.judge(causes: causes, isOver: { !causes.map(\.subject).contains($0.subject) }, at: now)
        }
        let linked = ids.filter { $0 != id && running[$0] != nil && !frozen.contains($0) && !cuts.contains([id, $0]) }
        guard let (messages, report) = running[id]?.step(linked: linked.map { PeerID($0) }, at: now) else { return [] }
        for other in linked { inFlight.append((tick + .random(in: 1...3, using: &random), id, other, report)) }
        if !messages.isEmpty {
            (lastSender, largestReport) = (id, max(largestReport, report.encoded().count))
            #expect(MessageReport(encoded: report.encoded()) == report)
        }
        return report.own.hasHook ? messages : []
    }
}

@Suite struct GroupMessagesTests {
    private static let seeds = Array(UInt64(1)...20)

    private func cause(_ peer: Int, _ severity: Check.Severity = .fault, text: String = "down") -> CheckMessage {
        CheckMessage(name: "peers_answer", peer: peer, severity: severity.rawValue, finding: text, remedy: text)
    }

    private func turn(_ number: Int, cause: String? = "no_quorum") -> TurnMessage {
        TurnMessage(at: UTCInstant(unixMilliseconds: Int64(number) * 6000), slots: 12, made: 0, kept: 0, cause: cause)
    }

    @Test(arguments: seeds) func eachSendersDeathIsSentOnceUntilOnePeerIsLeft(seed: UInt64) {
        var group = Network(seed: seed)
        group.causes = [cause(0)]
        #expect(group.run() == [.began(cause(0))])
        while group.running.count > 1 {
            let dead = group.lastSender
            group.running[dead] = nil
            group.causes.append(cause(dead))
            group.settle(turn(dead), on: group.ids)
            let sent = group.run()
            guard sent.count == 2, Set(sent) == [.began(cause(dead)), .turn(turn(dead))] else {
                Issue.record("after the death of peer \(dead): \(sent)")
                return
            }
        }
        for id in group.ids where group.running[id] == nil { group.start(id) }
        let endings = group.causes.map(GroupMessage.ended)
        group.causes = []
        let sent = group.run()
        #expect(sent.count == endings.count && Set(sent) == Set(endings))
    }

    /// Each fault strikes at a random moment around the message.
    @Test(arguments: seeds) func restartsHangsAndACutLinkRepeatNothingAndLoseNothing(seed: UInt64) {
        var group = Network(seed: seed)
        for round in 1...12 {
            let begins = group.causes.isEmpty
            group.causes = begins ? [cause(0)] : []
            group.settle(turn(round), on: group.ids)
            var sent = group.run(seconds: .random(in: 0...14, using: &group.random))
            let victim = Bool.random(using: &group.random) ? 1 : group.anyPeer()
            switch Int.random(in: 0..<3, using: &group.random) {
            case 0: group.running[victim] = nil
            case 1: group.frozen = [victim]
            default: group.cuts = [[victim, group.anyPeer()]]
            }
            sent += group.run(seconds: .random(in: 0...20, using: &group.random))
            (group.frozen, group.cuts) = ([], [])
            if group.running[victim] == nil { group.start(victim) }
            sent += group.run()
            let expected: Set<GroupMessage> = [begins ? .began(cause(0)) : .ended(cause(0)), .turn(turn(round))]
            #expect(sent.count == 2 && Set(sent) == expected, "round \(round)")
        }
    }

    @Test(arguments: seeds) func aFailoverIsSentOnceAlthoughTheSenderHasDiedAndPeersNoticeItLate(seed: UInt64) {
        var group = Network(seed: seed)
        let failover: FailoverMessage = FailoverMessage(term: 5, from: 1, leader: 2, reason: "peer 1 was lost")
        var sent: [GroupMessage] = group.run()
        group.running[1] = nil
        group.running[3]?.add(failover)
        sent += group.run(seconds: .random(in: 0...20, using: &group.random))
        group.start(1)
        sent += group.run(seconds: 3)
        for id in group.ids { group.running[id]?.add(failover) }
        #expect(sent + group.run() == [.failover(failover)])
    }

    @Test(arguments: seeds) func aFindingEndsOnceAfterAllPeersHaveRestarted(seed: UInt64) {
        var group = Network(seed: seed)
        group.causes = [cause(0)]
        #expect(group.run() == [.began(cause(0))])
        for id in group.ids {
            let open: [MessageReport.Episode] = group.running[id]?.open ?? []
            group.start(id)
            group.running[id]?.restore(open: open, ended: [])
        }
        #expect(group.run() == [])
        group.causes = []
        #expect(group.run() == [.ended(cause(0))])
    }

    @Test(arguments: seeds) func aPeerThatKeepsCrashingDoesNotSilenceTheOthers(seed: UInt64) {
        var group = Network(seed: seed)
        var sent = group.run()
        for round in 0..<10 {
            group.running[1] = nil
            if round == 1 { group.causes = [cause(0)] }
            sent += group.run(seconds: 2)
            group.start(1)
            sent += group.run(seconds: 3)
        }
        #expect(sent == [.began(cause(0))])
    }

    @Test(arguments: seeds) func peersWithoutAReportOrAProgramAreNotChosen(seed: UInt64) {
        var group = Network(seed: seed, withoutHook: [2])
        (group.unreporting, group.causes) = ([1], [cause(0)])
        #expect(group.run() == [.began(cause(0))])
        // The sender may be a witness, which has no nodeos to count turns.
        group.settle(turn(1), on: [2])
        #expect(group.run() == [.turn(turn(1))])
        group.settle(turn(1), on: group.ids)
        #expect(group.run() == [])
    }

    @Test(arguments: seeds) func twoCandidatesWithoutALinkAgreeThroughAThirdPeer(seed: UInt64) {
        var group = Network(seed: seed, withoutHook: [3, 4, 5])
        group.cuts = [[1, 2]]
        #expect(group.run() == [])
        group.settle(turn(1), on: group.ids)
        #expect(group.run() == [.turn(turn(1))])
    }

    @Test(arguments: seeds) func bothSidesOfASplitSendAndTheFindingEndsOnce(seed: UInt64) {
        var group = Network(seed: seed)
        group.isolate(group.anyPeer())
        group.causes = [cause(0)]
        #expect(group.run() == [.began(cause(0)), .began(cause(0))])
        (group.cuts, group.causes) = ([], [])
        #expect(group.run(seconds: 60) == [.ended(cause(0))])
    }

    @Test func aPeerThatWasAwayForManyTurnsDoesNotEndAFindingAgain() {
        var group = Network(seed: 2)
        group.causes = [cause(0)]
        #expect(group.run().count == 1)
        (group.frozen, group.causes) = ([1], [])
        #expect(group.run() == [.ended(cause(0))])
        for number in 1...12 { group.settle(turn(number), on: [2, 3]) }
        #expect(group.run().count == 12)
        group.frozen = []
        #expect(group.run() == [])
    }

    @Test func aFindingIsSentAgainOnlyWhenItBecomesGraver() {
        var group = Network(seed: 2)
        var sent: [GroupMessage] = []
        for severity in [Check.Severity.warning, .fault, .critical, .fault, .critical] {
            group.causes = [cause(2, severity)]
            sent += group.run()
            group.causes = []
            sent += group.run(seconds: 6)
        }
        sent += group.run()
        #expect(
            sent == [
                .began(cause(2, .warning)), .began(cause(2, .fault)), .began(cause(2, .critical)),
                .ended(cause(2, .critical)),
            ])
    }

    private func relay(_ source: UInt32, lostBy peers: [Int]) -> [CheckMessage] {
        peers.map {
            CheckMessage(
                name: "p2p_links", peer: $0, severity: "fault", finding: "", remedy: "", peers: peers, sources: [source]
            )
        }
    }

    @Test(arguments: seeds) func aSharedCauseBeginsAndEndsOnceAlthoughItsSenderDies(seed: UInt64) {
        var group = Network(seed: seed)
        var sent = group.run()
        let phases = [[1], [1, 2], [1, 2, 3], [2, 3], [3]]
        let fatal = Int.random(in: phases.indices, using: &group.random)
        for (index, peers) in phases.enumerated() {
            group.causes = relay(7, lostBy: peers)
            sent += group.run(seconds: .random(in: 1...8, using: &group.random))
            if index == fatal { group.running[1] = nil }
            sent += group.run(seconds: 15)
        }
        #expect(sent == relay(7, lostBy: [1]).map(GroupMessage.began))
        group.causes = []
        #expect(group.run() == [.ended(relay(7, lostBy: [1, 2, 3])[2])])
    }

    @Test func aSoleProducersTurnsAreSentWhenTheirOutcomeChanges() {
        var group = Network(seed: 2)
        let turns = [nil, "no_quorum", "no_quorum", nil, nil].enumerated().map { turn($0, cause: $1) }
        for turn in turns { group.settle(turn, on: group.ids, isSoleProducer: true) }
        #expect(group.run() == [.turn(turns[1]), .turn(turns[3])])
    }

    @Test func manyLongFindingsFitIntoAReportAndLeaveRoomForCriticalOnes() throws {
        var group = Network(seed: 2)
        let text = String(repeating: "\"", count: Finding.longest)
        func cause(_ peer: Int, _ severity: Check.Severity = .fault, text: String) -> CheckMessage {
            var message = self.cause(peer, severity, text: text)
            (message.peers, message.sources) = (Array(1000..<1009), Array(repeating: .max - UInt32(peer), count: 6))
            return message
        }
        group.causes = (0..<100).map { cause($0, text: text) }
        #expect(group.run().count == GroupMessages.mostOpen - GroupMessages.reservedForCritical)
        group.causes += (100..<200).map { cause($0, .critical, text: text) }
        #expect(group.run().count == GroupMessages.reservedForCritical)
        let failover: FailoverMessage = FailoverMessage(
            term: .max, from: 1, leader: 2, reason: String(text.prefix(200)))
        let failovers: Int = try JSONEncoder.ofDocuments().encode(failover).count * GroupMessages.mostFailovers
        #expect(group.largestReport + failovers < LinkLimits.maxReportBytes)
    }

    @Test func theReadersOfOtherReportsIgnoreThisOne() {
        var messages = GroupMessages(id: PeerID(1), hasHook: true, seed: 1)
        let bytes = messages.step(linked: [], at: Instant(nanoseconds: 0)).report.encoded()
        #expect(PeerReport(encoded: bytes) == nil && MemberNews(encoded: bytes) == nil)
        for count in bytes.indices { #expect(MessageReport(encoded: Array(bytes.prefix(count))) == nil) }
    }

    @Test func aTurnsFactsAreMembersOfItsEvent() {
        let expected: [String: JSONValue] = [
            "began_at": "1970-01-01T00:00:06.000Z", "slots": 12, "made": 0, "kept": 0, "cause": "no_quorum",
        ]
        #expect(GroupMessage.turn(turn(1)).details == expected)
        #expect(GroupMessage.turn(turn(1, cause: nil)).details["cause"] == JSONValue.null)
    }
}
