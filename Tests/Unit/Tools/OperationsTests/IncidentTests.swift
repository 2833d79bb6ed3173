// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Testing
import Vocabulary

@testable import Operations
@testable import StatusFixtures

/// One time line out of several, whose clocks disagree.
@Suite struct IncidentTests {
    private func time(_ milliseconds: Int64) -> UTCInstant {
        UTCInstant(unixMilliseconds: PeerFixture.now + milliseconds)
    }

    private func event(_ peer: Int, _ at: Int64, _ type: EventType, _ message: String, term: Int64? = nil)
        -> EventDocument
    {
        EventDocument(
            id: "x-1", at: time(at), type: type, region: "east", peer: peer, message: message,
            details: term.map { ["term": .integer($0)] } ?? [:])
    }

    private func leads(_ peer: Int, _ at: Int64, index: UInt64, term: UInt64) -> LogEntryDocument {
        var entry = LogEntryDocument(index: index, term: term, kind: .operation, size: 18)
        entry.operation = .init(event: .leads, peer: peer, at: time(at))
        return entry
    }

    private func led(by peer: Int, _ at: Int64, index: UInt64, term: UInt64) -> HistoryEntry {
        HistoryEntry(index: index, term: term, epoch: 1, at: time(at), event: .leads, peer: peer)
    }

    private func history(_ entries: [HistoryEntry], gaps: [HistoryEntry]? = []) -> KnownHistory {
        KnownHistory(document: HistoryDocument(region: "east", entries: entries, missedSlots: gaps))
    }

    private func block(_ number: UInt32, slot: Int64, index: UInt64, term: UInt64) -> LogEntryDocument {
        LogEntryDocument(
            index: index, term: term, kind: .block, size: 200,
            block: .init(number: number, id: "aa", previous: "bb", producer: "bp", timestamp: time(slot * 500)))
    }

    private func clock(_ peer: Int, _ offset: Double) -> Incident.ClockOffset {
        .init(peer: peer, offset: offset, uncertainty: 1)
    }

    private func peer(_ id: Int, ahead: Double = 0, _ events: [EventDocument]) -> RegionTimeline.PeerTimeline {
        .init(peer: id, clock: clock(id, ahead), document: TimelineDocument(events: events))
    }

    /// Peer 1's clock was an hour ahead, and may have been set since. Its old term still precedes the new one.
    @Test(arguments: [true, false]) func eventsAreOrderedByTermWhenClocksDisagree(isStillAhead: Bool) {
        let ahead: Int64 = 3_600_000
        let incident = RegionTimeline(
            region: "east",
            peers: [
                peer(
                    1, ahead: isStillAhead ? Double(ahead) : 0,
                    [
                        event(1, ahead, .role, "1 leads", term: 7),
                        event(1, ahead + 900, .role, "1 stepped down", term: 7),
                    ]),
                peer(2, [event(2, 500, .role, "2 leads", term: 8), event(2, 600, .lease, "lease", term: 8)]),
            ], history: history([led(by: 1, ahead + 1, index: 20, term: 7), led(by: 2, 510, index: 21, term: 8)]))
        #expect(
            incident.items.map(\.text) == [
                "1 leads", "peer 1 leads", "1 stepped down", "2 leads", "peer 2 leads", "lease",
            ])
        #expect(incident.items.map(\.term) == [7, 7, 7, 8, 8, 8])
        if isStillAhead { #expect(incident.items.first?.at == time(0)) }
    }

    /// Peer 3 was down from term 7 to term 8, and its timeline has an event of a former group.
    @Test func theStartOfAPeerThatMissedATermStandsAtItsTime() {
        let events: [EventDocument] = [
            event(3, -50, .role, "former", term: 90), event(3, 10, .role, "follows 1", term: 7),
            event(3, 900, .process, "starts"), event(3, 950, .role, "follows 2", term: 8),
        ]
        let leaders: KnownHistory = history([led(by: 1, 0, index: 20, term: 7), led(by: 2, 500, index: 21, term: 8)])
        let items: [Incident.Item] = RegionTimeline(region: nil, peers: [peer(3, events)], history: leaders).items
        #expect(items.map(\.text) == ["former", "peer 1 leads", "follows 1", "peer 2 leads", "starts", "follows 2"])
        #expect(items.map(\.term) == [0, 7, 7, 8, 8, 8])
    }

    @Test func aLeaderThatStepsDownLatePullsNoEventBeforeItsSuccessor() {
        let peers: [RegionTimeline.PeerTimeline] = [
            peer(1, [event(1, 90_000, .role, "stepped down", term: 7)]), peer(2, [event(2, 9000, .disk, "full")]),
        ]
        let items: [Incident.Item] = RegionTimeline(
            region: nil, peers: peers, history: history([led(by: 2, 500, index: 21, term: 8)])
        ).items
        #expect(items.map(\.text) == ["stepped down", "peer 2 leads", "full"])
    }

    private func finding(_ peer: Int, _ at: Int64, _ text: String, episode: String, _ state: String) -> EventDocument {
        var finding: EventDocument = event(peer, at, .finding, text)
        finding.details = ["episode": .string(episode), "state": .string(state)]
        return finding
    }

    /// Peer 2 was down at the first end, and learned of it during the second outage. That has an episode for each peer.
    @Test func eachOutageIsListedOnceAndApartFromTheNext() {
        let ofFirst: [EventDocument] = [
            finding(1, 0, "down", episode: "a", "began"), finding(1, 20_000, "resolved", episode: "a", "ended"),
            finding(1, 40_000, "down", episode: "b", "began"), finding(1, 40_000, "down", episode: "c", "began"),
        ]
        let ofSecond: [EventDocument] = [
            finding(2, 700, "down", episode: "a", "began"), finding(2, 60_000, "resolved", episode: "a", "ended"),
            finding(2, 60_000, "down", episode: "b", "began"),
        ]
        let items: [Incident.Item] = RegionTimeline(
            region: nil, peers: [peer(2, ofSecond), peer(1, ofFirst)], history: history([])
        ).items
        #expect(items.map(\.text) == ["down", "resolved", "down"] && items.map(\.at) == [0, 20_000, 40_000].map(time))
    }

    @Test func aStoredReasonOrGapIsListedUnlessTheHistoryHasIt() {
        var leader: HistoryEntry = led(by: 2, 500, index: 21, term: 8)
        leader.outcome = "lost"
        var gaps: [EventDocument] = [event(1, -900, .gap, "old gap"), event(1, 2500, .gap, "listed gap")]
        for index in gaps.indices { gaps[index].details = ["index": 22] }
        let reasons: [EventDocument] = [
            event(1, -800, .departure, "old", term: 3), event(1, 499, .departure, "lost", term: 7),
        ]
        let known: KnownHistory = history(
            [led(by: 1, 0, index: 20, term: 7), leader], gaps: [gap(2, index: 22, base: nil, "slow")])
        let texts: [String] = RegionTimeline(
            region: nil, peers: [peer(1, gaps + reasons), peer(2, reasons)], history: known
        ).items.map(\.text)
        #expect(
            texts.sorted() == [
                "2 time slots without a block: slow", "old", "old gap", "peer 1 leads", "peer 2 leads (lost)",
            ])
    }

    @Test func theGapsOfAStandbyStayApartAlthoughItsIndexStandsStill() {
        var gaps: [HistoryEntry] = [gap(8, index: 4, base: 20, "stopped"), gap(9, index: 4, base: 70, "stopped")]
        gaps[1].at = time(26_500)
        let known: KnownHistory = history([led(by: 1, 0, index: 4, term: 2)], gaps: gaps)
        #expect(RegionTimeline(region: nil, peers: [], history: known).items.map(\.at) == [0, 2500, 26_500].map(time))
    }

    @Test func theRegionsAreMergedByTimeWhateverTheirTerms() {
        let east: RegionTimeline = RegionTimeline(
            region: "east", peers: [],
            history: history([led(by: 1, 0, index: 1, term: 50), led(by: 2, 20, index: 2, term: 51)]))
        let west: RegionTimeline = RegionTimeline(
            region: "west", peers: [peer(4, ahead: 1000, [event(4, 1010, .process, "starts")])], history: nil)
        let incident: Incident = Incident([east, west])
        #expect(incident.items.map(\.region) == ["east", "west", "east"])
        #expect(incident.notes.count == 2 && incident.notes.allSatisfy { $0.hasPrefix("west: ") })
        #expect(
            incident.completeSince == nil
                && Report<Incident>(format: .table, width: 200).text(incident).contains("west/4  starts"))
    }

    private func gap(_ count: Int, index: UInt64, base: UInt32?, _ why: String) -> HistoryEntry {
        HistoryEntry(
            index: index, term: 2, epoch: 1, at: time(2500), event: .missedSlots, base: base,
            about: "\(count) time slots", slots: count, outcome: why)
    }

    @Test func gapsAreThoseOfTheHistory() {
        let gaps = [
            gap(9, index: 3, base: 92, "long ago"), gap(3, index: 14, base: 102, "lost"),
            gap(2, index: 14, base: 102, "slow"), gap(4, index: 16, base: nil, "it continues"),
        ]
        #expect(
            RegionTimeline(region: nil, peers: [], history: history([], gaps: gaps)).items.map(\.text) == [
                "9 time slots without a block, at block 92: long ago",
                "3 time slots without a block, at block 102: lost; 2 time slots without a block, at block 102: slow",
                "4 time slots without a block: it continues",
            ])
        #expect(
            RegionTimeline(region: nil, peers: [], history: history([], gaps: nil)).notes == [
                "no peer that answers counts missed slots"
            ])
    }

    @Test func aTransferCostsTheSlotsThatItsFirstBlockEnded() {
        let gaps = [
            gap(5, index: 9, base: 99, "earlier"), gap(3, index: 14, base: 102, "handed over"),
            gap(12, index: 14, base: 102, "slow"),
            gap(2, index: 14, base: 90, "dropped"),
        ]
        func cost(_ gaps: [HistoryEntry]?) -> Int? {
            HistoryDocument(region: "east", entries: [], missedSlots: gaps)
                .missedSlots(before: block(102, slot: 7, index: 14, term: 2))
        }
        #expect([cost(gaps), cost([]), cost(nil)] == [15, 0, nil])
    }

    /// Every peer reports the same change.
    @Test func aChangeInTheLogIsListedOnce() {
        let act = OperatorAct(operation: "p", who: "alice", from: "x", reason: "why", at: time(50).unixMilliseconds)
        let pause = history([HistoryEntry(index: 9, term: 3, epoch: 4, at: time(50), event: .pause, act: act)])
        let events = (1...3).map { peer in
            self.peer(
                peer,
                [
                    event(peer, 50, .region, "region east is active, paused"), event(peer, 70, .commit, "block"),
                    event(peer, 80, .nodeos, "nodeos is paused"),
                ])
        }
        let incident = RegionTimeline(region: "east", peers: events, history: pause)
        #expect(incident.items.filter { $0.kind == "region" }.map(\.text) == ["pause (epoch 4) by alice (why)"])
        #expect(incident.items.count { $0.kind == "nodeos" } == 3)
        #expect(incident.notes.isEmpty && incident.completeSince == nil)
        #expect(
            !RegionTimeline(region: nil, peers: events, history: pause, since: time(55)).items.contains {
                $0.kind == "region"
            })
    }

    @Test func aFailedTransferIsShownAtItsRequestAndAtItsEnd() {
        let transfer = HistoryEntry(
            index: 9, term: 3, epoch: 1, at: time(50), event: .transfer, peer: 2, result: .failed, outcome: "too slow",
            durationMS: 700)
        let items = RegionTimeline(region: nil, peers: [], history: history([transfer])).items
        #expect(items.map(\.kind) == ["transfer", "transfer_failed"] && items.map(\.at) == [time(50), time(750)])
        #expect(items.last?.text == "transfer failed: too slow")
    }

    private let day: Int64 = 86_400_000

    /// A year with a change of leader and an action on every third day.
    private var year: KnownHistory {
        let entries = (22..<122).flatMap { (step: Int64) in
            [
                led(by: 1, 3 * step * day, index: UInt64(2 * step), term: UInt64(step)),
                HistoryEntry(
                    index: UInt64(2 * step + 1), term: UInt64(step), epoch: 1, at: time((3 * step + 1) * day),
                    event: .maintenanceOn, peer: 2),
            ]
        }
        var known = history(entries)
        known.add([], countedBy: 1, since: time(300 * day))
        return known
    }

    @Test(arguments: [(0, 5), (66, 4), (67, 3), (300, 2), (350, 1), (360, 0)] as [(Int64, Int)])
    func theTimelineSaysFromWhenEachSourceIsComplete(since: Int64, notes: Int) {
        var events: [RegionTimeline.PeerTimeline] = [
            peer(1, [event(1, 0, .repair, "restored"), event(1, 350 * day, .process, "starts")]),
            peer(2, [event(2, 0, .finding, "full"), event(2, 360 * day, .peer, "down")]),
        ]
        events[1].document.completeSince = time(360 * day)
        let incident = RegionTimeline(region: nil, peers: events, history: year, since: time(since * day))
        let expected = [
            ("actions", 67), ("leaders", 66), ("missed slots", 300), ("the events of peer 1", 350),
            ("the events of peer 2", 360),
        ]
        .filter { Int64($0.1) > since }.map { "\($0.0) are complete from \(time(Int64($0.1) * day)) on" }
        #expect(incident.notes.map { String($0.prefix { $0 != "," }) } == expected && expected.count == notes)
        #expect(incident.completeSince == (notes == 0 ? nil : time(360 * day)))
    }

    @Test func aTimelineThatLacksASourceIsCompleteFromNoTime() {
        let events = [peer(1, [event(1, day, .process, "starts")])]
        for incident in [
            RegionTimeline(region: nil, peers: events, history: nil),
            RegionTimeline(region: nil, peers: events, history: year, notes: ["peer 2 returned no events"]),
        ] {
            #expect(!Incident([incident]).isComplete && Incident([incident]).completeSince == nil)
        }
    }

    /// Peer 2 has run longer than the leader, and has been cut off since the fourth day.
    @Test func anOlderPeerOnlyAddsTheMissedSlotsBeforeTheLeadersStart() {
        func gap(_ index: UInt64, day number: Int64) -> HistoryEntry {
            HistoryEntry(index: index, term: 1, epoch: 1, at: time(number * day), event: .missedSlots)
        }
        var known = history([led(by: 1, 0, index: 1, term: 1)])
        known.add([gap(20, day: 2), gap(40, day: 5)], countedBy: 1, since: time(3 * day))
        known.add([gap(10, day: 1), gap(20, day: 2), gap(30, day: 4)], countedBy: 2, since: time(day))
        #expect(known.document.missedSlots?.map(\.index) == [10, 20, 40])
        #expect(known.horizons.map(\.start) == [time(day)])
    }

    @Test func aPartOfAYearsHistoryCanBeChosen() {
        var selection = HistorySelection(limit: 3)
        #expect(selection.entries(of: year).map(\.index) == [241, 242, 243] && selection.notes(about: year).isEmpty)
        (selection.since, selection.limit) = (time(363 * day), nil)
        #expect(selection.entries(of: year).map(\.index) == [242, 243] && selection.notes(about: year).isEmpty)
        selection.since = time(0)
        #expect(selection.entries(of: year).count == 200 && selection.notes(about: year).count == 3)
    }

    @Test func hostileEventTextFitsTheScreen() {
        let hostile = event(1, 0, "\u{1b}[2J", String(repeating: "wide \u{1b}[31m ", count: 100), term: .max)
        let incident = Incident([
            RegionTimeline(region: "east", peers: [peer(1, ahead: 1e300, [hostile])], history: nil)
        ])
        for width in [20, 60, 200] {
            let text = Report<Incident>(format: .table, width: width).text(incident)
            #expect(!text.contains("\u{1b}"))
            #expect(text.split(separator: "\n").allSatisfy { $0.count <= max(width, 36) }, "\(width): \(text)")
        }
        for format in OutputFormat.allCases {
            #expect(!Report<Incident>(format: format, width: 80).text(incident).isEmpty)
        }
    }
}
