// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Foundation
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import ScratchFiles
import Testing
import Vocabulary

@testable import Configuration
@testable import Operations
@testable import StatusFixtures

/// A fake peer with canned responses.
private struct FakePeer: Sendable {
    var fixture: PeerFixture
    var history: HistoryDocument
    var configuration: ConfigurationDocument
    var daemonLog: DaemonLogDocument
    var events: TimelineDocument
    var metrics = "# TYPE prodha_term gauge\nprodha_term 7\n"
    /// The number of log entries, counted from 1, and the first one that has not been compacted.
    var entries = 5
    var firstKept: UInt64 = 1

    /// - Parameter members: the peer IDs of the group.
    init(_ fixture: PeerFixture, of members: [Int] = [1, 2, 3]) {
        self.fixture = fixture
        self.fixture.members = members
        let (region, id) = (fixture.region, fixture.id)
        history = HistoryDocument(
            region: region, entries: [HistoryEntry(index: 2, term: 1, epoch: 1, at: nil, event: .leads, peer: 2)])
        configuration = ConfigurationDocument(
            region: region, peer: id, file: "group.json", configuration: ["self": .integer(Int64(id))])
        daemonLog = DaemonLogDocument(
            region: region, peer: id, dropped: 0, lines: ["first line", "last line of \(id)"])
        events = TimelineDocument(
            events: [
                EventDocument(
                    id: "1-1", at: UTCInstant(unixMilliseconds: PeerFixture.now), type: .role, region: region, peer: id,
                    message: "peer 2 leads", details: ["term": .integer(7)])
            ])
    }

    func entry(_ index: UInt64) -> LogEntryDocument {
        LogEntryDocument(
            index: index, term: 7, kind: .block, size: 200,
            block: .init(
                number: UInt32(index), id: "aa", previous: "bb", producer: "bp",
                timestamp: UTCInstant(unixMilliseconds: PeerFixture.now + Int64(index) * 500)))
    }

    /// Answers a request as a real peer would.
    func response(to request: Request) -> Response {
        func number(_ name: String) -> UInt64? { request.query[name].flatMap(UInt64.init) }
        switch request.path {
        case "/v1/prodha/status":
            var status = fixture.status
            status.group = fixture.knows
            return .json(.ok, status.json())
        case "/v1/prodha/history": return .json(.ok, history.json())
        case "/v1/prodha/configuration": return .json(.ok, configuration.json())
        case "/v1/prodha/daemon_log": return .json(.ok, daemonLog.json())
        case "/v1/prodha/timeline": return .json(.ok, events.json())
        case "/metrics": return .text(.ok, metrics)
        case "/v1/prodha/log":
            let limit = min(number("limit") ?? 100, 1000)
            let last = min(number("to") ?? .max, UInt64(entries))
            let first = max(number("from") ?? (last >= limit ? last - limit + 1 : 1), firstKept)
            let page = LogDocument(
                firstIndex: firstKept, lastIndex: UInt64(entries), commitIndex: UInt64(entries),
                entries: first <= last ? (first...last).prefix(Int(limit)).map(entry) : [])
            return .json(.ok, page.json())
        default: return .json(.notFound, ErrorDocument(.notFound).json())
        }
    }
}

/// Holds responses back until the test releases them.
private final class HeldResponses: Sendable {
    private let promises = NIOLockedValueBox<[(EventLoopPromise<Response>, Response)]>([])

    func hold(_ loop: any EventLoop, _ response: Response) -> EventLoopFuture<Response> {
        let promise = loop.makePromise(of: Response.self)
        promises.withLockedValue { $0.append((promise, response)) }
        return promise.futureResult
    }

    var count: Int { promises.withLockedValue { $0.count } }

    func release() {
        let all = promises.withLockedValue { promises in
            defer { promises = [] }
            return promises
        }
        for (promise, response) in all { promise.succeed(response) }
    }
}

/// Unpacks the archive with tar, and returns its files by their paths within the bundle's folder.
private func unpacked(_ bundle: SupportBundle) async throws -> [String: [UInt8]] {
    let folder = try temporaryFolder()
    defer { try? FileManager.default.removeItem(at: folder) }
    try bundle.write(to: folder.appending(path: "x.tar.gz").path)
    #expect(try await run("gzip", "--test", "x.tar.gz", in: folder).code == 0)
    let list = try await run("tar", "--list", "--gzip", "--file", "x.tar.gz", in: folder)
    #expect(list.code == 0)
    let names = list.text.split(separator: "\n").map(String.init)
    #expect(
        names == [SupportBundle.manifestName].map { "\(bundle.folder)/\($0)" }
            + bundle.files.map { "\(bundle.folder)/\($0.name)" })
    #expect(Set(names).count == names.count)
    let got = try await run("tar", "--extract", "--gzip", "--file", "x.tar.gz", in: folder)
    #expect(got.code == 0 && got.output.isEmpty, "\(got.text)")
    let inside = folder.appending(path: bundle.folder)
    let sums = try await run("sha256sum", "--check", "--strict", SupportBundle.manifestName, in: inside)
    #expect(sums.code == 0, "\(sums.text)")
    var files: [String: [UInt8]] = [:]
    for name in names {
        let path = folder.appending(path: name)
        files[String(name.dropFirst(bundle.folder.count + 1))] = Array(try Data(contentsOf: path))
        let mode = try FileManager.default.attributesOfItem(atPath: path.path)[.posixPermissions] as? Int
        #expect(mode == 0o600, "\(name)")
    }
    #expect(
        FileManager.default.subpaths(atPath: folder.path)?.contains { $0.split(separator: "/").contains("..") } == false
    )
    return files
}

private func text(_ files: [String: [UInt8]], _ name: String) throws -> String {
    String(decoding: try #require(files[name], "no \(name) in \(files.keys.sorted())"), as: UTF8.self)
}

/// One sample of each kind of secret.
private enum Secret {
    static let token = "operator-0123456789"
    static let all = [
        String(token.prefix(10)), "hunter2", "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3",
        "MHcCAQEEIBsecretsecret",
        "aGlkZGVuaGlkZGVu",
    ]
    static let text =
        "amqp://bp:hunter2@h Bearer hunter2hunter2 password=hunter2 \(token) 5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3 "
        + "-----BEGIN PRIVATE KEY-----\nMHcCAQEEIBsecretsecret\n-----END PRIVATE KEY----- end of it"
    static let key = [
        "-----BEGIN PRIVATE KEY-----", "MHcCAQEEIBsecretsecret", "aGlkZGVuaGlkZGVu", "-----END PRIVATE KEY-----",
    ]
}

@Suite struct BundleTests {
    private let net = Loopback()
    private static let parts = [
        "configuration.json", "daemon.log", "events.jsonl", "group.json", "history.json", "log.jsonl", "metrics.txt",
        "status.json",
    ]

    private func serve(_ fake: FakePeer) async throws -> Int {
        let loop = net.loop
        return try await net.serve { loop.makeSucceededFuture(fake.response(to: $0)) }
    }

    private func collect(
        _ source: PeerSource, timeout: Duration = .seconds(5), logEntries: Int = 100,
        limits: SupportBundle.Limits = .usual
    ) async throws -> SupportBundle {
        let collector = BundleCollector(
            net.client(source, timeout: timeout, token: Secret.token), logEntries: logEntries, toolVersion: "9.8.7",
            limits: limits)
        return try await offloaded { try collector.collect() }
    }

    @Test func theBundleContainsTheFilesOfEveryPeer() async throws {
        let ports = [
            try await serve(FakePeer(.follower(1))), try await serve(FakePeer(.leader(2))),
            try await serve(FakePeer(.follower(3))),
        ]
        let bundle = try await collect(.directory(try directory("east", ports)))
        #expect(bundle.gaps.isEmpty && bundle.exitCode == 0)
        #expect(bundle.folder.wholeMatch(of: /prodha-bundle-east-\d{8}T\d{6}Z/) != nil, "\(bundle.folder)")
        let files = try await unpacked(bundle)
        let expected =
            ["MANIFEST", "status.txt", "status.json", "doctor.txt", "doctor.json", "incident.txt"]
            + (1...3).flatMap { id in Self.parts.map { "east/peer-\(id)/\($0)" } }
        #expect(files.keys.sorted() == expected.sorted())
        #expect(try text(files, "status.txt").contains("peer 2 leads"))
        #expect(try text(files, "incident.txt").contains("peer 2 leads"))
        let json = try text(files, "east/peer-3/status.json")
        #expect(try StatusDocument(json: json) == PeerFixture.follower(3).status)
        #expect(
            try HistoryDocument(json: text(files, "east/peer-3/history.json")) == FakePeer(.follower(3)).history)
        #expect(
            try ConfigurationDocument(json: text(files, "east/peer-2/configuration.json"))
                == FakePeer(.leader(2)).configuration)
        #expect(try text(files, "east/peer-1/daemon.log") == "first line\nlast line of 1\n")
        #expect(try text(files, "east/peer-1/metrics.txt") == FakePeer(.leader(2)).metrics)
        let log = try text(files, "east/peer-1/log.jsonl").split(separator: "\n")
        #expect(log.count == 5 && log.last?.contains("\"index\":5") == true, "\(log)")
        let manifest = try text(files, "MANIFEST")
        #expect(manifest.contains("by prodha 9.8.7") && manifest.contains("# nothing was left out"), "\(manifest)")
        for (name, bytes) in files where name != "MANIFEST" {
            #expect(manifest.contains("  \(name)\n") && manifest.contains(", \(bytes.count) bytes"), "\(manifest)")
        }
    }

    /// The other region never answers, and the timeout is longer than the test may take.
    @Test(.timeLimit(.minutes(1)), arguments: [nil, "west"] as [String?])
    func theLogAndTheTimelineOfOneRegionWaitForNoOther(region: String?) async throws {
        var fixture: PeerFixture = .leader(1)
        fixture.region = region ?? "east"
        let answering: Int = try await serve(FakePeer(fixture, of: [1]))
        let silent: Int = try await net.listen(writing: "", thenClose: false)
        let api: ServiceURL = try ServiceURL(parsing: "http://127.0.0.1:\(region == nil ? silent : answering)")
        let west: Region = Region(name: "west", peers: [.init(id: 1, api: api)])
        let source: PeerSource = .directory(try directory("east", [region == nil ? answering : silent], others: [west]))
        let client: ClusterClient = net.client(source, timeout: .seconds(90))
        let (entries, regions): (Int, [String?]) = try await offloaded {
            var entries: Int = 0
            try client.readLog(LogRange(limit: 9), region: region, peer: nil, follows: false, note: { _ in }) {
                entries += $0.count
            }
            let incident: Incident = try client.incident(region: region ?? "east", lastSeconds: nil) { _ in }
            return (entries, incident.items.map(\.region))
        }
        #expect(entries == 5 && Set(regions) == [fixture.region])
    }

    /// The peers answer only once all requests have arrived, so a sequential collector would time out.
    @Test func allPartsAreRequestedConcurrently() async throws {
        let held = HeldResponses()
        let loop = net.loop
        var ports: [Int] = []
        for id in 1...3 {
            let fake = FakePeer(id == 2 ? .leader(2) : .follower(id))
            ports.append(
                try await net.serve { request in
                    let response = fake.response(to: request)
                    // On a busy machine, a status is also requested through another peer.
                    if request.path.hasSuffix("/v1/prodha/status") { return loop.makeSucceededFuture(response) }
                    let answer = held.hold(loop, response)
                    if held.count == 3 * 6 { held.release() }
                    return answer
                })
        }
        let bundle = try await collect(.directory(try directory("east", ports)), timeout: .seconds(10))
        held.release()
        #expect(bundle.gaps.isEmpty, "\(bundle.gaps)")
    }

    @Test func missingPartsAreReportedAndTheRestIsCollected() async throws {
        let held = HeldResponses()
        let loop = net.loop
        defer { held.release() }
        let strange = FakePeer(.follower(4), of: Array(1...5))
        let ports = [
            try await serve(FakePeer(.leader(1), of: Array(1...5))),
            try net.closedPort(),
            // Takes the connection and says nothing.
            try await net.listen(writing: "", thenClose: false),
            // This peer returns a valid status, and every other request fails.
            try await net.serve { request in
                let response = strange.response(to: request)
                switch request.path {
                case "/v1/prodha/status": return loop.makeSucceededFuture(response)
                case "/metrics": return loop.makeSucceededFuture(.json(.ok, [0xff, 0xfe]))
                case "/v1/prodha/history": return loop.makeSucceededFuture(.text(.ok, "<html>"))
                case "/v1/prodha/timeline":
                    return loop.makeSucceededFuture(
                        .json(.ok, [UInt8](repeating: 0x20, count: ClusterClient.maxAnswerBytes + 1)))
                case "/v1/prodha/configuration":
                    let deep = String(repeating: "[", count: 400) + String(repeating: "]", count: 400)
                    return loop.makeSucceededFuture(
                        .text(.ok, #"{"region":"east","peer":4,"file":"x","configuration":{"a":\#(deep)}}"#))
                case "/v1/prodha/daemon_log":
                    return loop.makeSucceededFuture(.json(.notFound, ErrorDocument(.notFound).json()))
                default: return held.hold(loop, response)
                }
            },
            try await net.listen(writing: "SSH-2.0-OpenSSH_9.2\r\n\u{1b}[2J", thenClose: false),
        ]
        let bundle = try await collect(.directory(try directory("east", ports)), timeout: .seconds(3))
        #expect(bundle.exitCode == 2)
        let missing = Dictionary(uniqueKeysWithValues: bundle.gaps.map { ($0.name, $0.missing ?? "") })
        let reasons = [
            "east/peer-2": "connection refused", "east/peer-3": "no answer within 3000 ms",
            "east/peer-4/history.json": "it is not JSON", "east/peer-4/metrics.txt": "it is not UTF-8 text",
            "east/peer-4/events.jsonl": "over 4194304 bytes",
            "east/peer-4/configuration.json": "it is nested more than 16 levels deep",
            "east/peer-4/daemon.log": "HTTP 404 not_found", "east/peer-4/log.jsonl": "no answer within 3000 ms",
            "east/peer-5": "not a status: not HTTP",
        ]
        #expect(missing.keys.sorted() == reasons.keys.sorted())
        for (name, why) in reasons { #expect(missing[name]?.hasPrefix(why) == true, "\(name): \(missing)") }
        let files = try await unpacked(bundle)
        #expect(files.keys.filter { $0.hasPrefix("east/peer-1/") }.count == Self.parts.count)
        #expect(
            files.keys.filter { $0.hasPrefix("east/peer-4/") }.sorted() == [
                "east/peer-4/group.json", "east/peer-4/status.json",
            ])
        let manifest = try text(files, "MANIFEST")
        for (name, why) in missing {
            let line = manifest.split(separator: "\n").first { $0.hasPrefix("# \(name): ") }
            #expect(line?.hasSuffix(": \(why)") == true, "\(name) in \(manifest)")
        }
        for format in OutputFormat.allCases {
            let shown = Report<SupportBundle>(format: format, width: 100).text(bundle, path: "/tmp/x.tar.gz")
            for name in missing.keys { #expect(shown.contains(name), "\(shown)") }
            #expect(format == .tsv || shown.contains("/tmp/x.tar.gz"), "\(shown)")
            if format == .tsv { #expect(shown.split(separator: "\n").count == bundle.items.count + 1) }
        }
    }

    @Test func withoutAnyStatusThereIsNoBundle() async throws {
        let denied = ErrorDocument(.unauthorized).json()
        let refusing = try await net.serve(status: .unauthorized) { _, _ in denied }
        let closed = [try net.closedPort(), try net.closedPort()]
        for (ports, code) in [([refusing, closed[0]], Int32(77)), (closed, 69)] {
            do {
                _ = try await collect(.directory(try directory("east", ports)))
                Issue.record("there is a bundle")
            } catch let failure as CommandError {
                #expect(failure.exitCode == code && "\(failure)".hasPrefix("no bundle was made: "), "\(failure)")
            }
        }
        // If another peer answers, the peer that denies access is reported as a gap.
        let well = try await serve(FakePeer(.leader(1), of: [1, 2]))
        let bundle = try await collect(.directory(try directory("east", [well, refusing])))
        #expect(bundle.gaps.map { $0.missing?.hasPrefix("HTTP 401 unauthorized") } == [true])
    }

    // MARK: - The log

    @Test(arguments: [(100, 2500, 1), (2300, 2500, 1), (5000, 2500, 700), (1, 1, 1)])
    func theNewestLogEntriesAreCollectedInOrder(_ log: (Int, Int, Int)) async throws {
        let (wanted, entries, firstKept) = log
        var fake = FakePeer(.leader(1), of: [1])
        (fake.entries, fake.firstKept) = (entries, UInt64(firstKept))
        let bundle = try await collect(.directory(try directory("east", [try await serve(fake)])), logEntries: wanted)
        let files = try await unpacked(bundle)
        let indices = try text(files, "east/peer-1/log.jsonl").split(separator: "\n").map {
            try #require($0.firstMatch(of: /"index":(\d+)/).flatMap { Int($0.1) })
        }
        #expect(indices == Array(max(firstKept, entries - wanted + 1)...entries))
        #expect(bundle.gaps.isEmpty)
    }

    @Test func anInterruptedLogIsReportedAndAnEndlessOneIsCutOff() async throws {
        let held = HeldResponses()
        let loop = net.loop
        defer { held.release() }
        var fake = FakePeer(.leader(1), of: [1])
        fake.entries = 2500
        let cut = try await net.serve { [fake] request in
            let response = fake.response(to: request)
            let isFurther = request.query["to"] != nil
            return isFurther ? held.hold(loop, response) : loop.makeSucceededFuture(response)
        }
        // This peer returns the same page for every request.
        let endless = try await net.serve { [fake] request in
            var request = request
            if request.path == "/v1/prodha/log" { request.query = Query() }
            return loop.makeSucceededFuture(fake.response(to: request))
        }
        let bundle = try await collect(
            .directory(try directory("east", [cut, endless])), timeout: .seconds(3), logEntries: 2000)
        let gaps = bundle.gaps.filter { $0.name.hasSuffix("log.jsonl") }
        #expect(gaps.map(\.missing) == ["1000 entries only: no answer within 3000 ms"])
        let files = try await unpacked(bundle)
        #expect(try text(files, "east/peer-1/log.jsonl").split(separator: "\n").count == 1000)
        #expect(try text(files, "MANIFEST").contains("; 1000 entries only: no answer within 3000 ms\n"))
    }

    @Test func eachPageOfTheLogHasItsOwnTimeout() async throws {
        let loop = net.loop
        var fake = FakePeer(.leader(1), of: [1])
        fake.entries = 4000
        let slow = try await net.serve { [fake] request in
            let delay = TimeAmount.milliseconds(request.path == Endpoints.log.path ? 1600 : 0)
            return loop.scheduleTask(in: delay) { fake.response(to: request) }.futureResult
        }
        let bundle = try await collect(
            .directory(try directory("east", [slow])), timeout: .seconds(6), logEntries: 4000)
        #expect(bundle.gaps.isEmpty)
    }

    // MARK: - Bounds

    @Test func oversizedPartsAreTruncatedOrOmittedAndReported() async throws {
        var fake = FakePeer(.leader(1), of: [1])
        fake.daemonLog.lines = (0..<1000).map { "line \($0)" }
        fake.metrics = String(repeating: "m 1\n", count: 2000)
        let source = PeerSource.directory(try directory("east", [try await serve(fake)]))
        let bundle = try await collect(source, limits: .init(part: 6000, all: 100_000))
        let missing = Dictionary(uniqueKeysWithValues: bundle.gaps.map { ($0.name, $0.missing ?? "") })
        #expect(missing["east/peer-1/metrics.txt"] == "it has 8000 bytes, the limit is 6000")
        let files = try await unpacked(bundle)
        let log = try text(files, "east/peer-1/daemon.log")
        #expect(log.hasSuffix("line 998\nline 999\n") && log.utf8.count <= 6000 && log.hasPrefix("line "))
        let kept = log.split(separator: "\n").count
        #expect(missing["east/peer-1/daemon.log"] == "\(1000 - kept) older lines are cut off")
        #expect(try text(files, "MANIFEST").contains("; \(1000 - kept) older lines are cut off\n"))
        #expect(missing.count { !$0.key.hasPrefix("doctor.") } == 2 && bundle.exitCode == 2)

        let small = try await collect(source, limits: .init(part: 6000, all: 1500))
        let size: Int = small.files.reduce(0) { $0 + ($1.bytes?.count ?? 0) }
        #expect(size <= 1500)
        #expect(small.gaps.contains { $0.missing == "the bundle is limited to 1500 bytes" })
        #expect(small.files.count + small.gaps.filter { $0.bytes == nil }.count == small.items.count)
        _ = try await unpacked(small)
    }

    @Test func namesFromOutsideStayInTheFolder() async throws {
        let region = "../../" + String(repeating: "ü/", count: 100)
        let fake = FakePeer(.leader(1) { $0.region = region }, of: [1])
        let bundle = try await collect(.api(api(try await serve(fake))))
        let files = try await unpacked(bundle)
        #expect(
            files.keys.allSatisfy { !$0.hasPrefix(".") && !$0.contains("/.") && $0.utf8.allSatisfy { $0 < 0x80 } },
            "\(files.keys)")
        for (name, expected) in [("", "_"), (".", "_"), ("..", "_."), ("-x", "_x"), ("a b/c", "a_b_c"), ("e.1", "e.1")]
        {
            #expect(SupportBundle.fileName(name) == expected)
        }
        // Colliding names are made unique.
        var twice = SupportBundle(region: "x", made: UTCInstant(unixMilliseconds: 0), toolVersion: "1")
        for _ in 1...3 { twice.add("a", "one of three", text: "") }
        twice.add("MANIFEST", "no manifest", text: "x")
        #expect(try await unpacked(twice).count == 5)
    }

    // MARK: - Secrets

    @Test func theBundleContainsNoSecrets() async throws {
        var fake = FakePeer(
            .leader(1) { fixture in
                fixture.nodeos = .init(
                    http: Secret.text, reachable: false, condition: "unreachable", production: "unknown")
                fixture.nodeos?.problem = Secret.text
                fixture.queueTrouble = Secret.text
                fixture.version = "amqp://bp:hunter2@h"
                fixture.knows = [
                    KnownStatus(
                        id: 2, ageMS: 5, status: PeerFixture.follower(2) { $0.queueTrouble = Secret.text }.status)
                ]
            })
        let act = OperatorAct(
            operation: "a", who: Secret.token, from: "x", reason: Secret.text, at: 0)
        fake.fixture.pause = act
        fake.history.entries[0].act = act
        fake.history.entries[0].outcome = Secret.text
        fake.configuration.configuration = [
            "a": .array([.string(Secret.text)]), "password": .string("hunter2"), Secret.text: .null,
        ]
        fake.configuration.file = Secret.text
        fake.daemonLog.lines = ["before", Secret.text] + Secret.key + ["after"]
        fake.events.events[0].message = Secret.text
        fake.events.events[0].details = ["reason": .string(Secret.text), "token": .string("hunter2")]
        fake.metrics += "# \(Secret.text)\nx{a=\"\(Secret.token)\"} 1\n"
        let bad = ErrorDocument(ErrorKind(name: Secret.text, status: 500, what: Secret.text)).json()
        let ports = [try await serve(fake), try await net.serve(status: .internalServerError) { _, _ in bad }]
        let bundle = try await collect(.directory(try directory("east", ports)))
        let files = try await unpacked(bundle)
        for (name, bytes) in files {
            let text = String(decoding: bytes, as: UTF8.self)
            for secret in Secret.all { #expect(!text.contains(secret), "\(secret) is in \(name):\n\(text)") }
        }
        for format in OutputFormat.allCases {
            let shown = Report<SupportBundle>(format: format, width: 100).text(bundle, path: "x")
            for secret in Secret.all { #expect(!shown.contains(secret), "\(secret) is in \(shown)") }
        }
        // The text around the secrets is kept.
        for part in Self.parts where !["log.jsonl", "group.json"].contains(part) {
            let text = try text(files, "east/peer-1/\(part)")
            #expect(text.contains("***") && (part == "metrics.txt" || text.contains("end of it")), "\(part): \(text)")
        }
        #expect(try text(files, "east/peer-1/daemon.log").hasSuffix("\n***\nafter\n"))
        for name in files.keys where name.hasSuffix(".json") {
            #expect(throws: Never.self) { try JSONSerialization.jsonObject(with: Data(files[name] ?? [])) }
        }
        for line in try text(files, "east/peer-1/events.jsonl").split(separator: "\n") {
            #expect(throws: Never.self) { try EventDocument(json: String(line)) }
        }
    }
}
