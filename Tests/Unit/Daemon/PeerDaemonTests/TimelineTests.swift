// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import Guard
import Logging
import NIOConcurrencyHelpers
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import PeerDaemon

private func event(_ type: EventType, _ message: String, _ details: [String: JSONValue] = [:], at time: Int64 = 0)
    -> EventDocument
{
    EventDocument(
        id: "x-1", at: UTCInstant(unixMilliseconds: time), type: type, region: "east", peer: 1, message: message,
        details: details)
}

/// As the next run of the peer reads it.
private func stored(_ announcement: Announcement) throws -> EventDocument {
    try EventDocument(json: event(announcement.type, announcement.text, announcement.details).json())
}

@Suite final class TimelineTests {
    private let folder: URL = FileManager.default.temporaryDirectory.appending(path: "timeline-\(UUID())")
    private var file: TimelineFile { TimelineFile(directory: folder.path) }

    init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }
    deinit { try? FileManager.default.removeItem(at: folder) }

    private func open(sync: (@Sendable (Int32) -> Int32)? = nil) -> Timeline {
        var file: TimelineFile = file
        file.sync = sync ?? file.sync
        return Timeline(file, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func run(recording events: [EventDocument]) {
        let timeline: Timeline = open()
        for event in events { timeline.record(event) }
        timeline.close()
    }

    private func reopened() throws -> TimelineDocument { try TimelineDocument(json: open().json()) }

    @Test func theEventsOfAllRunsAreKeptInOrderInAFileOfAFixedSize() throws {
        let events: [EventDocument] = [event(.process, "starts"), event(.peer, "a link"), event(.finding, "full } ")]
        run(recording: Array(events[..<2]) + [event(.commit, "block", ["block_id": "07"]), event(.check, "repeated")])
        #expect(try Data(contentsOf: URL(filePath: file.path)).count == TimelineFile.size)
        run(recording: [events[2]])
        #expect(try reopened() == TimelineDocument(events: events))
        #expect(try Data(contentsOf: URL(filePath: file.path)).count == TimelineFile.size)
    }

    @Test func aFlappingLinkOverwritesNoFinding() throws {
        let finding: EventDocument = event(.finding, "full")
        let links: [EventDocument] = (1...TimelineDocument.kept + 10).map { event(.peer, "link", at: Int64($0)) }
        run(recording: [finding] + links.dropLast(5))
        run(recording: links.suffix(5))
        let expected: TimelineDocument = TimelineDocument(completeSince: links[10].at, events: [finding] + links[10...])
        #expect(try reopened() == expected)
    }

    @Test func aDamagedLineCostsOnlyItsOwnEvent() throws {
        run(recording: ["one", "two", "three"].map { event(.finding, $0) })
        let text: String = try String(contentsOfFile: file.path, encoding: .utf8)
        try text.replacingOccurrences(of: "two", with: "twx").write(
            toFile: file.path, atomically: false, encoding: .utf8)
        run(recording: [event(.finding, "four")])
        #expect(try reopened().events.map(\.message) == ["one", "three", "four"])
    }

    @Test func aLongEventIsCutAndKeepsItsDetails() throws {
        let long: String = String(repeating: "\"ä", count: 3000)
        run(recording: [event(.finding, long, ["remedy": .string(long), "state": "began"]), event(.nodeos, long)])
        let events: [EventDocument] = try reopened().events
        #expect(events.map { $0.message.hasPrefix("\"ä\"ä") && $0.message.hasSuffix("...") } == [true, true])
        #expect(events.first?.details["state"] == "began")
    }

    @Test(.timeLimit(.minutes(1))) func recordingAndReadingContinueWhileTheDiskHangs() throws {
        let (hangs, resumes): (DispatchSemaphore, DispatchSemaphore) = (.init(value: 0), .init(value: 0))
        let timeline: Timeline = open { _ in
            hangs.signal()
            resumes.wait()
            resumes.signal()
            return 0
        }
        timeline.record(event(.finding, "one"))
        hangs.wait()
        timeline.record(event(.finding, "two"))
        #expect(try TimelineDocument(json: timeline.json()).events.count == 2)
        resumes.signal()
        timeline.close()
        #expect(try reopened().events.count == 2)
    }

    @Test(.timeLimit(.minutes(1))) func aFailedWriteIsReportedAndRepeated() throws {
        let (isSyncing, resumes): (DispatchSemaphore, DispatchSemaphore) = (.init(value: 0), .init(value: 0))
        let fails: NIOLockedValueBox<Bool> = NIOLockedValueBox(true)
        let timeline: Timeline = open { _ in
            isSyncing.signal()
            resumes.wait()
            errno = ENOSPC
            return fails.withLockedValue { $0 } ? -1 : 0
        }
        timeline.record(event(.finding, "one"))
        isSyncing.wait()
        // The next attempt must write the event again.
        try FileManager.default.removeItem(atPath: file.path)
        resumes.signal()
        isSyncing.wait()
        #expect(try TimelineDocument(json: timeline.json()).problem?.contains("No space left") == true)
        fails.withLockedValue { $0 = false }
        resumes.signal()
        timeline.close()
        #expect(try TimelineDocument(json: timeline.json()).problem == nil && reopened().events.count == 1)
    }
}

@Suite struct TimelineRecordTests {
    @Test func aStartSaysHowTheLastRunEnded() throws {
        func start(_ boot: String?, after earlier: [Announcement]) throws -> Announcement {
            ProcessRecord.start(of: PeerID(1), version: "1", bootID: boot, after: try earlier.map(stored))
        }
        let (first, stop): (Announcement, Announcement) = (try start("a", after: []), ProcessRecord.stop(of: PeerID(1)))
        let texts: [String] = try [
            first, start("a", after: [first, stop]), start("b", after: [first, stop]), start("a", after: [first]),
            start(nil, after: [first]), start("b", after: [first]),
        ].map { String($0.text.trimmingPrefix("peer 1 starts with prodha 1")) }
        let crash: String = ", after its process had ended without a shutdown"
        #expect(
            texts == ["", "", ", after a reboot", crash, crash, ", after a power failure or a crash of its machine"])
    }

    @Test func aFindingThatIsOpenAtARestartEndsOnce() throws {
        let episodes: [MessageReport.Episode] = [2, 3].map {
            let check: CheckMessage = CheckMessage(
                name: "disk_space", peer: $0, severity: "fault", finding: "\($0) is full", remedy: "free it",
                peers: [$0],
                sources: [.max])
            return MessageReport.Episode(id: .min + Int64($0), check: check)
        }
        var record: FindingRecord = FindingRecord(restoring: [])
        let events: [EventDocument] = try (record.update(open: episodes) + record.update(open: [episodes[1]])).map(
            stored)
        #expect(events.map(\.message) == ["fault: 2 is full", "fault: 3 is full", "resolved: 2 is full"])
        record = FindingRecord(restoring: events)
        #expect(record.open == [episodes[1]] && FindingRecord.endedEpisodes(in: events) == [episodes[0].id])
        #expect(record.update(open: [episodes[1]]).isEmpty)
        #expect(record.update(open: []).map(\.text) == ["resolved: 3 is full"])
    }

    @Test func aSilentRegionIsDatedByItsLastAnswerAndEndsOnlyWhenItIsHeard() throws {
        var record: SilenceRecord = SilenceRecord(restoring: [])
        let changes: [(event: Announcement, at: UTCInstant)] = [9, 10, 11].compactMap { (seconds: Int64) in
            record.update("east", silence: .seconds(seconds), uptime: .seconds(60), at: 5000 + 1000 * seconds)
        }
        #expect(changes.map(\.event.text) == ["warning: region east does not answer"])
        #expect(changes.first?.at.unixMilliseconds == 5000)
        record = SilenceRecord(restoring: try changes.map { try stored($0.event) })
        let texts: [String?] = [nil, .zero, .zero].map { (silence: Duration?) in
            record.update("east", silence: silence, uptime: .seconds(1), at: 90_000)?.event.text
        }
        #expect(texts == [nil, "resolved: region east does not answer", nil])
    }

    @Test func aRestoreIsRecordedOnceAcrossARestartOfThePeer() throws {
        var work: MachineWork = MachineWork(
            id: "a", kind: .restore, origin: .automatic, parts: ["nodeos"], who: "root",
            beganAt: UTCInstant(unixMilliseconds: 5))
        var record: RepairRecord = RepairRecord(restoring: [])
        let begun: [(event: Announcement, at: UTCInstant?)] = record.update([work]) + record.update([work])
        #expect(begun.map(\.event.text) == ["automatic restore of nodeos begins"] && begun.first?.at == work.beganAt)
        record = RepairRecord(restoring: try begun.map { try stored($0.event) })
        (work.state, work.message) = (.failed, "no snapshot")
        #expect(record.update([work]).map(\.event.text) == ["automatic restore of nodeos has failed: no snapshot"])
        #expect(record.update([work]).isEmpty)
        record = RepairRecord(restoring: Array(repeating: event(.finding, "", at: 6), count: TimelineDocument.kept))
        #expect(record.update([work]).isEmpty)
    }

    @Test func aGapIsRecordedOnceWhenItHasStoppedGrowing() {
        func gap(endingAt time: Int64) -> HistoryEntry {
            HistoryEntry(index: 7, term: 1, epoch: 1, at: UTCInstant(unixMilliseconds: time), event: .missedSlots)
        }
        var record: GapRecord = GapRecord(startingAt: UTCInstant(unixMilliseconds: 10))
        let taken: [[HistoryEntry]] = [20, 30, 30, 30].map {
            record.takeEnded(of: [gap(endingAt: 5), gap(endingAt: $0)])
        }
        #expect(taken == [[], [], [gap(endingAt: 30)], []])
    }

    @Test func onlyTheDeparturesOfThePresentGroupAreRestored() throws {
        let groups: [GroupID] = try [1, 2].map { try #require(GroupID(bytes: Array(repeating: $0, count: 16))) }
        let departure: Departures.Departure = .init(term: 4, isHandOver: true, reason: "nodeos died", isFailure: true)
        let events: [EventDocument] = [try stored(departure.announcement(in: groups[0]))]
        #expect(groups.map { Departures(restoring: events, of: $0).latest } == [[departure], []])
    }
}

/// Peer 1 leads term 4, and peer 2 term 6.
@Suite struct FailoverMessageTests {
    private func leads(_ peer: Int, term: UInt64) -> HistoryEntry {
        HistoryEntry(index: term * 10, term: term, epoch: 1, at: nil, event: .leads, peer: peer)
    }

    private var entries: [HistoryEntry] { [leads(1, term: 4), leads(2, term: 6)] }

    private func departures(_ loss: LossReason, handOverIsFailure: Bool? = nil, term: Term = 4) -> Departures {
        var departures: Departures = Departures()
        let now: Instant = Instant(nanoseconds: 0)
        if let handOverIsFailure { departures.intend("why", isFailure: handOverIsFailure, at: now) }
        if let departure = departures.departure(from: term, of: PeerID(1), after: loss, at: now) {
            departures.add(departure)
        }
        return departures
    }

    @Test func aChangeAfterAFaultOrWithoutAReasonIsAFailover() {
        let reasons: [String?] = [
            departures(.storageBlocked), departures(.higherTerm(6), handOverIsFailure: true),
            departures(.higherTerm(6)),
        ].map { $0.failover(to: 6, in: entries)?.reason }
        #expect(
            reasons == [
                "peer 1 stepped down: its disk is full or hangs", "peer 1 handed over: why",
                "peer 1 lost its leadership",
            ])
    }

    @Test func aPlannedChangeAndTheFirstLeaderAreNoFailover() {
        #expect(Departures().failover(to: 4, in: entries) == nil)
        for planned in [departures(.higherTerm(6), handOverIsFailure: false), departures(.renewed)] {
            var follower: Departures = Departures()
            var report: PeerReport = PeerReport(chain: .init(acceptsOtherProducers: false))
            report.departures = planned.latest
            for departure in PeerReport(encoded: report.encoded())?.departures ?? [] { follower.add(departure) }
            #expect(planned.failover(to: 6, in: entries) == nil && follower.failover(to: 6, in: entries) == nil)
        }
        var transfer: HistoryEntry = HistoryEntry(index: 41, term: 4, epoch: 1, at: nil, event: .transfer, peer: 2)
        #expect(Departures().failover(to: 6, in: [entries[0], transfer, entries[1]]) == nil)
        transfer.result = .failed
        #expect(Departures().failover(to: 6, in: [entries[0], transfer, entries[1]]) != nil)
    }

    @Test func aWitnessThatLeadsInBetweenMakesNoSecondMessage() {
        let history: [HistoryEntry] = [leads(1, term: 4), leads(3, term: 5), leads(2, term: 6)]
        let known: Departures = departures(.resigned, term: 5)
        #expect([5, 6].map { known.failover(to: $0, in: history).map { [$0.from, $0.leader] } } == [[1, 2], nil])
    }
}
