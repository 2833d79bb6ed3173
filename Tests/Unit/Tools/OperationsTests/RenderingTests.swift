// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import Testing
import Vocabulary

@testable import Checks
@testable import CommandKit
@testable import Operations
@testable import StatusFixtures

private let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Snapshots")

/// Compares with a file, byte for byte; PRODHA_UPDATE_SNAPSHOTS=1 writes it anew.
private func compare(_ text: String, _ name: String, _ location: SourceLocation = #_sourceLocation) throws {
    let file = folder.appending(path: name)
    if ProcessInfo.processInfo.environment["PRODHA_UPDATE_SNAPSHOTS"] == "1" {
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }
    let expected = try? Data(contentsOf: file)
    #expect(expected == Data(text.utf8), "\(name) differs; this is how it is now:\n\(text)", sourceLocation: location)
}

private enum Scene: String, CaseIterable {
    case well, degraded, twoLeaders, fiveByTwo, halfway, overtaken, nodeos

    /// Numbers the size of a large chain's, with nine-digit block numbers.
    private func big(_ fixture: inout PeerFixture) {
        fixture.commit = 4_318_204
        fixture.head = 412_345_678
        fixture.term = 112
        fixture.uptime = 1_209_600_000
    }

    var view: ClusterView {
        switch self {
        case .well:
            return ClusterView(
                Inspection(
                    reports: hearingEachOther(
                        [PeerFixture.follower(1, change: big), .leader(change: big), .follower(3, change: big)].map(
                            \.report)
                            + standby("west"))))
        case .degraded:
            return ClusterView(
                Inspection(
                    reports: [
                        missing(1), .init(target: missing(2).target, outcome: .failure(.noAnswer(withinMS: 2000))),
                    ]
                        + [
                            PeerFixture.leader(3) {
                                $0.members = [1, 2, 3, 4, 5]
                                $0.quorum = 3
                                $0.cutOff = [1]
                                $0.knows = [
                                    .init(id: 1),
                                    .init(
                                        id: 2, ageMS: 12_400, status: PeerFixture.follower(2) { $0.commit = 97 }.status),
                                ]
                            },
                            .follower(4) {
                                $0.members = [1, 2, 3, 4, 5]
                                $0.quorum = 3
                                $0.leader = 3
                                $0.commit = 20
                                $0.cutOff = [1]
                            },
                        ].map(\.report) + [
                            missing(
                                5,
                                .httpError(
                                    status: 503, name: "too_many_connections",
                                    message: "All connections of this peer are taken; nothing was done."))
                        ]))
        case .twoLeaders:
            return ClusterView(
                Inspection(
                    reports: [
                        PeerFixture.leader(1) {
                            $0.term = 6
                            $0.cutOff = [2, 3]
                        },
                        .leader {
                            $0.cutOff = [1]
                            $0.epoch = 4
                        },
                        .follower(3) {
                            $0.cutOff = [1]
                            $0.epoch = 4
                            $0.version = "0.7.0"
                        },
                    ].map(\.report), quorumInFile: ["east": 3]))
        case .fiveByTwo:
            let reports = ["east", "west"].flatMap { region in
                (1...5).map { id in
                    PeerFixture(
                        id: id, region: region, role: id == 2 ? .leader : .follower, quorum: 3,
                        members: [1, 2, 3, 4, 5],
                        active: region == "east", can: id == 2 && region == "east",
                        reason: id != 2 ? .notLeader : region == "east" ? nil : .regionStandby, lease: id == 2
                    ).report
                }
            }
            return ClusterView(Inspection(reports: hearingEachOther(reports)))
        case .halfway:
            var regions = TwoRegions()
            regions.eachOfEast {
                $0.active = false
                $0.state = .activating
                $0.epoch = 5
                $0.can = false
                $0.lease = $0.role == .leader
                $0.reason = $0.role == .leader ? .regionStandby : .notLeader
                $0.openSwitch = running
            }
            regions.eachOfWest { $0.openSwitch = running }
            return regions.view
        case .overtaken:
            var regions = TwoRegions()
            regions.silent["west"] = [1: silence, 2: silence, 3: .refused]
            regions.eachOfEast {
                $0.active = false
                $0.state = .standby
                $0.epoch = 1_000_001
                $0.can = false
                $0.lease = $0.role == .leader
                $0.reason = $0.role == .leader ? .regionStandby : .notLeader
                $0.superseded = .init(
                    by: "west", epoch: 1_000_000, base: BlockReference(blockNum: 1030, blockID: "00"),
                    head: BlockReference(blockNum: 1034, blockID: "00"))
                $0.lastDrill = .init(at: PeerFixture.now - 12 * 86_400_000, gapMS: 812)
                $0.hears = [
                    .init(name: "west", ageMS: 1200, report: report("west", epoch: 1_000_000, activated: 1_000_000))
                ]
            }
            return regions.view
        case .nodeos:
            func beside(_ condition: NodeosCondition, _ problem: String?) -> StatusDocument.Nodeos {
                var nodeos = StatusDocument.Nodeos(
                    http: "http://127.0.0.1:8888", reachable: condition != "unreachable", condition: condition)
                nodeos.problem = problem
                return nodeos
            }
            func voting(_ nodeos: StatusDocument.Nodeos) -> StatusDocument.Nodeos {
                var nodeos = nodeos
                nodeos.head = BlockReference(blockNum: 1034, blockID: "0000040a5c")
                nodeos.lastIrreversibleBlockNum = 1032
                let key = "PUB_BLS_82P3oM1u0IEv64u9i4vSzvg1-QDl4Fb2n50Mp8Sk7Fr1"
                nodeos.finalizers = [
                    .init(publicKey: key, lastVoteBlockNum: 1034, lastVoteMS: Milliseconds(310), shared: false)
                ]
                var activation = StatusDocument.FinalizerActivation(finalizerKey: key, state: .active)
                activation.transactionID = "5e8f"
                nodeos.finalizerActivation = activation
                return nodeos
            }
            return ClusterView(
                Inspection(
                    reports: [
                        PeerFixture.follower(1) { $0.nodeos = beside("unreachable", "connection refused\u{1b}[2J") },
                        .leader {
                            $0.can = false
                            $0.reason = .nodeosSignerFailed
                            $0.lease = true
                            $0.nodeos = beside(
                                "well", "no signature can be made: keosd at 127.0.0.1:8900 has no unlocked wallet")
                        },
                        .follower(3) { $0.nodeos = voting(beside("well", nil)) },
                    ].map(\.report)))
        }
    }
}

@Suite struct RenderingTests {
    @Test(arguments: Scene.allCases, [60, 80, 100, 160])
    fileprivate func theStatusTableMatchesItsSnapshot(_ scene: Scene, width: Int) throws {
        let lines = StatusScreen(width: width).lines(scene.view)
        #expect(lines.allSatisfy { $0.count <= width })
        try compare(lines.map { $0 + "\n" }.joined(), "\(scene.rawValue)-\(width).txt")
    }

    @Test(arguments: Scene.allCases)
    fileprivate func theStatusDocumentsMatchTheirSnapshots(_ scene: Scene) throws {
        // YAML renders the same tree as JSON, so one scene is enough for it.
        for format in [OutputFormat.json, .tsv] + (scene == .well ? [.yaml] : []) {
            let text = Report<ClusterView>(format: format, width: 100).text(scene.view)
            try compare(text, "\(scene.rawValue).\(format.rawValue)")
        }
    }

    @Test func coloursDoNotMoveAnything() throws {
        for scene in Scene.allCases {
            let plain = StatusScreen(width: 80).lines(scene.view)
            let coloured = StatusScreen(width: 80, style: .coloured).lines(scene.view)
            #expect(coloured != plain)
            let stripped = coloured.map { TerminalText.rendered($0).replacing(/\u{1b}\[[0-9;]*m/, with: "") }
            #expect(stripped == plain)
        }
    }

    @Test func aLongPathBelowARowStaysWhole() {
        let path = String(repeating: "/folder", count: 12)
        var nodeos = StatusDocument.Nodeos(http: "http://127.0.0.1:8888", reachable: true, condition: "well")
        nodeos.problem = "cannot read \(path)"
        let view = ClusterView(Inspection(reports: [PeerFixture.leader { $0.nodeos = nodeos }.report]))
        let lines = StatusScreen(width: 60).lines(view).filter { $0.contains("/folder") }
        #expect(!lines.isEmpty && lines.allSatisfy { $0.contains(path) })
    }

    @Test(arguments: Scene.allCases)
    fileprivate func aLowWindowShowsEveryFindingAndSaysWhatIsLeftOut(_ scene: Scene) {
        func findings(_ lines: [String]) -> [String] { lines.filter { $0.hasPrefix("! ") || $0.contains("remedy:") } }
        let view = scene.view
        let (all, least) = (StatusScreen(width: 80).lines(view), StatusScreen(width: 80, height: 1).lines(view))
        #expect((least == all) == (view.verdict != .degraded))
        for height in min(least.count, all.count)...all.count {
            let lines = StatusScreen(width: 80, height: height).lines(view)
            #expect(lines.count <= height && findings(lines) == findings(all))
            #expect(lines == all || lines.last?.hasSuffix("prodha status --all") == true)
        }
    }

    @Test func twoRegionsOfFiveFitOnOneScreen() {
        #expect(StatusScreen(width: 80).lines(Scene.fiveByTwo.view).count < 24)
    }

    @Test(arguments: Scene.allCases)
    fileprivate func anyWidthShowsEveryPeer(_ scene: Scene) {
        let view = scene.view
        for width in [1, 20, 30, 40, 47, 61, 79, 300] {
            let lines = StatusScreen(width: width).lines(view)
            let rows = lines.filter { $0.hasPrefix("* ") || $0.hasPrefix("x ") || $0.hasPrefix("  ") }
            #expect(rows.count >= view.regions.reduce(0) { $0 + $1.total }, "\(width) columns")
            #expect(lines.allSatisfy { $0.count <= max(20, width) || !$0.trimmed.contains(" ") }, "\(width) columns")
        }
    }

    @Test func indentedAndOneLineJSONHaveTheSameContent() throws {
        for scene in Scene.allCases {
            let tree = scene.view.document
            let lines = try JSONDecoder().decode(JSONValue.self, from: Data(tree.json().utf8))
            let oneLine = try JSONDecoder().decode(JSONValue.self, from: Data(tree.json(.oneLine).utf8))
            #expect(lines == oneLine)
            #expect(!tree.json(.oneLine).contains("\n"))
        }
    }

    @Test func wholeStatusDocumentsAreInTheJSON() throws {
        let fixture = PeerFixture.leader()
        let view = ClusterView(Inspection(reports: [fixture.report]))
        let data = Data(view.document.json().utf8)
        let root = try #require(try JSONSerialization.jsonObject(with: data) as? [String: Any])
        let regions = try #require(root["regions"] as? [[String: Any]])
        let peers = try #require(regions[0]["peers"] as? [[String: Any]])
        let status = try JSONSerialization.data(withJSONObject: try #require(peers[0]["status"]))
        #expect(try StatusDocument(json: status) == fixture.status)
    }

    @Test func yamlQuotesWhatAReaderCouldMistake() {
        let tree: Tree = [
            "a": "yes", "b": "1", "c": "a: b", "d": "", "e": "x\ny\u{1}\"\\", "f": "plain_word-1", "g": Tree.list([]),
            "h": Tree.list([.list([.integer(1), .null]), ["k": true, "l": Tree.number(0.5)]]), "null": "-",
        ]
        #expect(
            tree.yaml() == """
                a: "yes"
                b: "1"
                c: "a: b"
                d: ""
                e: "x\\ny\\u0001\\"\\\\"
                f: plain_word-1
                g: []
                h:
                  - - 1
                    - null
                  - k: true
                    l: 0.5
                "null": "-"

                """)
    }

    @Test func tsvHasOneRowPerPeerAndAllFieldsInEach() {
        for scene in Scene.allCases {
            let rows = scene.view.tsv.split(separator: "\n").map {
                $0.split(separator: "\t", omittingEmptySubsequences: false)
            }
            #expect(rows.count == 1 + scene.view.regions.reduce(0) { $0 + $1.total })
            #expect(Set(rows.map(\.count)).count == 1)
        }
    }
}

@Suite struct ScreenTests {
    @Test func aRepaintErasesThePreviousScreen() {
        var screen = Screen()
        let first = screen.repaint(["one", "two", "three"], rows: 24, columns: 80)
        #expect(TerminalText.rendered(first) == "\u{1b}[Kone\n\u{1b}[Ktwo\n\u{1b}[Kthree\n\u{1b}[J")
        #expect(TerminalText.rendered(screen.repaint(["1"], rows: 24, columns: 80)) == "\u{1b}[3A\r\u{1b}[K1\n\u{1b}[J")
        #expect(TerminalText.rendered(screen.repaint(["2"], rows: 24, columns: 80)) == "\u{1b}[1A\r\u{1b}[K2\n\u{1b}[J")
    }

    @Test func aNewSizeStartsAfresh() {
        var screen = Screen()
        _ = screen.repaint(["one", "two"], rows: 24, columns: 80)
        #expect(
            TerminalText.rendered(screen.repaint(["one"], rows: 24, columns: 60))
                == "\u{1b}[H\u{1b}[2J\u{1b}[Kone\n\u{1b}[J")
    }

    @Test func moreLinesThanRowsAreCutAndCounted() {
        var screen = Screen()
        let text = screen.repaint((1...10).map(String.init), rows: 5, columns: 80)
        #expect(text.split(separator: "\n").count == 5)
        #expect(text.contains("(7 more lines: the window is too low)"))
    }

    @Test func coloursAreUsedOnlyOnAFullTerminal() {
        let full = Terminal(kind: .full)
        #expect(full.style(noColor: false, environment: [:]) == .coloured)
        #expect(full.style(noColor: false, environment: ["NO_COLOR": ""]) == .coloured)
        #expect(full.style(noColor: false, environment: ["NO_COLOR": "1"]) == .plain)
        #expect(full.style(noColor: true, environment: [:]) == .plain)
        #expect(Terminal(kind: .dumb).style(noColor: false, environment: [:]) == .plain)
        #expect(Terminal(kind: .none).style(noColor: false, environment: [:]) == .plain)
        // Output to a pipe is not wrapped.
        #expect(Terminal(kind: .none).width > 10_000)
    }
}

/// Snapshots of the history, the log and the incident report.
@Suite struct StoryTests {
    private func time(_ seconds: Int64) -> UTCInstant { UTCInstant(unixMilliseconds: PeerFixture.now + 1000 * seconds) }

    private func act(_ operation: String, _ seconds: Int64, _ reason: String) -> OperatorAct {
        OperatorAct(
            operation: operation, who: "alice@ops-1", from: "127.0.0.1 (token)", reason: reason,
            at: time(seconds).unixMilliseconds)
    }

    private var histories: [RegionHistory] {
        [
            RegionHistory(
                region: "east", peerID: 2,
                entries: [
                    .init(index: 2, term: 1, epoch: 1, at: time(0), event: .active, base: 412_345_678),
                    .init(index: 3, term: 1, epoch: 1, at: time(1), event: .leads, peer: 2),
                    .init(
                        index: 90, term: 1, epoch: 1, at: time(40), event: .transfer, peer: 3,
                        act: act("transfer-1", 40, "kernel"), result: .failed, outcome: "peer 2 leads",
                        durationMS: 2300),
                    .init(
                        index: 120, term: 1, epoch: 2, at: time(60), event: .pause,
                        act: act("pause-1", 60, "the disk of peer 1 is changed, see the ticket of last week")),
                    .init(
                        index: 130, term: 1, epoch: 2, at: time(70), event: .maintenanceOn, peer: 1,
                        act: act("maintenance-1", 70, "")),
                ], note: "as peer 2 has it, which does not lead: what is newest may be missing"),
            RegionHistory(region: "west", peerID: nil, entries: [], note: "west is unreachable"),
            RegionHistory(
                region: "north", peerID: 1,
                entries: [
                    .init(
                        index: 7, term: 1, epoch: 1_000_000, at: time(90), event: .active, base: 1030,
                        givenUp: lostEast, act: act("s1/activate", 90, "east burns"))
                ]),
        ]
    }

    private let lostEast = GivenUpRegion(
        region: "east",
        known: .init(
            block: BlockReference(blockNum: 1034, blockID: "0000040a5ca1ab1e0000000000000000"), toldBy: 2,
            source: .beacon, ageMS: 1200))

    private var entries: [LogEntryDocument] {
        var entries = [LogEntryDocument(index: 1, term: 1, kind: .noop, size: 0)]
        var region = LogEntryDocument(index: 2, term: 1, kind: .region, size: 40)
        region.region = .init(
            epoch: 2, expects: 1, state: "active", paused: true, base: nil, act: act("pause-1", 60, "disk swap"))
        var operation = LogEntryDocument(index: 3, term: 1, kind: .operation, size: 18)
        operation.operation = .init(event: .leads, peer: 2, at: time(1))
        var forced = LogEntryDocument(index: 4, term: 1, kind: .region, size: 240)
        forced.region = .init(
            epoch: 1_000_000, expects: 2, state: "active", paused: false, base: 1030,
            act: act("s1/activate", 90, "east burns"), givenUp: lostEast)
        entries += [region, operation, forced]
        for number in UInt32(412_345_678)...412_345_679 {
            entries.append(
                LogEntryDocument(
                    index: UInt64(number - 412_345_674), term: 12, kind: .block, size: 200,
                    block: .init(
                        number: number, id: "1893e34e5ca1ab1e", previous: "1893e34d5ca1ab1e", producer: "eosio",
                        timestamp: time(Int64(number - 412_345_670)))))
        }
        return entries
    }

    private var incident: Incident {
        func event(_ peer: Int, _ seconds: Int64, _ type: EventType, _ message: String, _ term: Int64) -> EventDocument
        {
            EventDocument(
                id: "x-1", at: time(seconds), type: type, region: "east", peer: peer, message: message,
                details: ["term": .integer(term)])
        }
        let east: RegionTimeline = RegionTimeline(
            region: "east",
            peers: [
                .init(
                    peer: 2, clock: .init(region: "east", peer: 2, offset: -12.5, uncertainty: 0.6),
                    document: TimelineDocument(events: [
                        event(2, 5, .peer, "the link to peer 1 is down: no answer within 1500 ms", 1),
                        event(2, 6, .role, "peer 2 leads", 12),
                    ]))
            ],
            history: KnownHistory(
                document: HistoryDocument(
                    region: "east", entries: histories[0].entries,
                    missedSlots: [
                        HistoryEntry(
                            index: 135, term: 12, epoch: 1, at: time(79), event: .missedSlots, base: 412_345_679,
                            about: "1 time slot", slots: 1, outcome: "the leader made no block")
                    ])), notes: ["peer 1 does not answer: connection refused; last heard 5.2 s ago"])
        return Incident([east])
    }

    @Test func aBlockOfALargeChainTakesOneLineOf80Columns() throws {
        var entry = try #require(entries.last { $0.block != nil })
        (entry.index, entry.term, entry.size) = (123_456_789, 2345, 1_048_576)
        entry.block?.producer = "eosnationftw"
        var log = LogReport(Report(format: .table, width: 80))
        let lines = log.text([entry]).split(separator: "\n")
        #expect(
            lines.count == 2 && lines[1].count <= 80
                && lines[1].hasSuffix("412345679 5ca1ab1e eosnationftw 2026-09-21T14:13:29.000Z"), "\(lines)")
    }

    @Test(arguments: [60, 80, 100])
    func theTablesMatchTheirSnapshots(_ width: Int) throws {
        var log = LogReport(Report(format: .table, width: width))
        for (name, text) in [
            ("history", Report<RegionHistory>(format: .table, width: width).text(histories)),
            ("log", log.text(entries)),
            ("incident", Report<Incident>(format: .table, width: width).text(incident)),
        ] {
            #expect(text.split(separator: "\n").allSatisfy { $0.count <= width }, "\(text)")
            try compare(text, "\(name)-\(width).txt")
        }
    }

    @Test(arguments: [(OutputFormat.json, "json"), (.yaml, "yaml"), (.tsv, "tsv")])
    func theDocumentsMatchTheirSnapshots(_ format: OutputFormat, _ suffix: String) throws {
        var log = LogReport(Report(format: format, width: 80))
        try compare(Report<RegionHistory>(format: format, width: 80).text(histories), "history.\(suffix)")
        try compare(log.text(entries), "log.\(suffix)")
        try compare(Report<Incident>(format: format, width: 80).text(incident), "incident.\(suffix)")
    }
}
