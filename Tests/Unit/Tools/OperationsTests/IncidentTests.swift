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

    private func block(_ number: UInt32, slot: Int64, index: UInt64, term: UInt64) -> LogEntryDocument {
        LogEntryDocument(
            index: index, term: term, kind: .block, size: 200,
            block: .init(number: number, id: "aa", previous: "bb", producer: "bp", timestamp: time(slot * 500)))
    }

    private func clock(_ peer: Int, _ offset: Double) -> Incident.ClockOffset {
        .init(peer: peer, offset: offset, uncertainty: 1)
    }

    /// Peer 1's clock is an hour ahead, but its events of the old term still precede peer 2's events of the new one.
    @Test func eventsAreOrderedByTermWhenClocksDisagree() {
        for knowsOffset in [true, false] {
            let ahead: Int64 = 3_600_000
            let incident = Incident(
                region: "east",
                events: [
                    .init(
                        peer: 1, term: 8, clock: knowsOffset ? clock(1, Double(ahead)) : nil,
                        events: [
                            event(1, ahead, .role, "peer 1 leads", term: 7),
                            event(1, ahead + 10, .peer, "the link to peer 2 is down"),
                            event(1, ahead + 900, .role, "peer 1 leads no more", term: 7),
                        ], missed: false),
                    .init(
                        peer: 2, term: 8, clock: clock(2, 0),
                        events: [
                            event(2, 500, .role, "peer 2 leads", term: 8), event(2, 600, .lease, "lease", term: 8),
                        ],
                        missed: false),
                ], log: [leads(1, ahead + 1, index: 20, term: 7), leads(2, 510, index: 21, term: 8)])
            let words = incident.items.map(\.text)
            #expect(
                words == [
                    "peer 1 leads", "peer 1 leads", "the link to peer 2 is down", "peer 1 leads no more",
                    "peer 2 leads", "peer 2 leads", "lease",
                ], "\(incident.items)")
            #expect(incident.items.map(\.term) == [7, 7, 7, 7, 8, 8, 8])
            if knowsOffset { #expect(incident.items.first?.at == time(0)) }
        }
    }

    private func gap(_ count: Int, index: UInt64, base: UInt32?, _ why: String) -> HistoryEntry {
        HistoryEntry(
            index: index, term: 2, epoch: 1, at: time(2500), event: .missedSlots, base: base,
            about: "\(count) time slots", slots: count, outcome: why)
    }

    /// The empty slots before block 200 are another producer's, which the log does not show.
    @Test func gapsAreThoseOfTheHistory() {
        let log = [
            block(101, slot: 1, index: 12, term: 1), leads(2, 2000, index: 13, term: 2),
            block(102, slot: 7, index: 14, term: 2), block(200, slot: 252, index: 15, term: 2),
        ]
        let gaps = [
            gap(9, index: 3, base: 92, "older than the log"), gap(3, index: 14, base: 102, "lost"),
            gap(2, index: 14, base: 102, "slow"), gap(4, index: 16, base: nil, "it continues"),
        ]
        let items = Incident(region: nil, events: [], log: log, gaps: gaps).items.filter { $0.kind == "gap" }
        let place = "without a block, between block 101 and block 102"
        #expect(
            items.map(\.text) == [
                "3 time slots \(place): lost; 2 time slots \(place): slow",
                "4 time slots without a block: it continues",
            ])
    }

    @Test func theLogShowsTheGapsOfAPeerThatReportsNone() {
        let log = [
            block(101, slot: 1, index: 12, term: 1), leads(2, 2000, index: 13, term: 2),
            block(102, slot: 7, index: 14, term: 2), block(115, slot: 20, index: 15, term: 2),
        ]
        let items = Incident(region: nil, events: [], log: log, gaps: nil).items.filter { $0.kind == "gap" }
        #expect(items.map(\.text) == ["5 time slots without a block, between block 101 and block 102"])
        var history = HistoryDocument(region: "east", entries: [])
        #expect([0, 2, 3].map { log.missedSlots(before: log[$0], history: history) } == [nil, 5, 0])
        history.missedSlots = []
        #expect(log.missedSlots(before: log[2], history: history) == 0)
    }

    @Test func aTransferCostsTheSlotsThatItsFirstBlockEnded() {
        var ofRelease = gap(12, index: 14, base: 102, "slow")
        ofRelease.slots = nil
        let gaps = [
            gap(5, index: 9, base: 99, "earlier"), gap(3, index: 14, base: 102, "handed over"), ofRelease,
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
        var pause = LogEntryDocument(index: 9, term: 3, kind: .region, size: 90)
        pause.region = .init(
            epoch: 4, expects: 3, state: "active", paused: true,
            act: .init(operation: "p", who: "alice", from: "x", reason: "why", at: time(50).unixMilliseconds))
        let events = (1...3).map { peer in
            Incident.PeerEvents(
                peer: peer, term: 3, clock: nil,
                events: [
                    event(peer, 60, .region, "region east is active, paused"), event(peer, 70, .commit, "block"),
                    event(peer, 80, .nodeos, "nodeos is paused"),
                ], missed: peer == 2)
        }
        let incident = Incident(region: "east", events: events, log: [pause])
        #expect(incident.items.count { $0.text.contains("paused (epoch 4) by alice (why)") } == 1)
        #expect(incident.items.count { $0.kind == "region" } == 1)
        #expect(incident.items.count { $0.kind == "nodeos" } == 3)
        #expect(incident.notes == ["peer 2 keeps no events from before its latest ones or its last start"])
        #expect(
            Incident(region: nil, events: events, log: [pause], since: time(55)).items.map(\.kind).contains(
                "region") == false)
    }

    @Test func hostileEventTextFitsTheScreen() {
        let hostile = event(1, 0, "\u{1b}[2J", String(repeating: "wide \u{1b}[31m ", count: 100), term: .max)
        let incident = Incident(
            region: "east",
            events: [.init(peer: 1, term: .max, clock: clock(1, 1e300), events: [hostile], missed: true)],
            log: [])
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
