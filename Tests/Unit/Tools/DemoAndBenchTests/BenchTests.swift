// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Foundation
import Glibc
import Testing

@testable import DemoAndBench
@testable import Harness

@Suite struct BenchFigureTests {
    /// The nearest rank: the smallest sample that so many of a thousand do not exceed.
    @Test func percentilesUseTheNearestRank() {
        func latency(_ samples: [Int]) -> BenchDocument.Latency { .init(samples.map { .microseconds($0) }) }
        #expect(latency([]) == .init(p50: 0, p90: 0, p99: 0, p999: 0, max: 0))
        #expect(latency((1...1000).reversed()) == .init(p50: 500, p90: 900, p99: 990, p999: 999, max: 1000))
        #expect(latency([5000] + (1...1000)) == .init(p50: 501, p90: 901, p99: 991, p999: 1000, max: 5000))
        #expect(latency([7]) == .init(p50: 7, p90: 7, p99: 7, p999: 7, max: 7))
    }

    @Test func timesHaveTheirMedian() {
        func times(_ milliseconds: [Int]) -> BenchDocument.Times { .init(milliseconds.map { .milliseconds($0) }) }
        #expect(times([3, 1, 9]) == .init(count: 3, min: 1, median: 3, max: 9))
        #expect(times([1, 2]).median == 1.5)
        #expect(times([]) == .init(count: 0, min: 0, median: 0, max: 0))
    }

    private func document() -> BenchDocument {
        func latency(_ scale: Double) -> BenchDocument.Latency {
            .init(p50: scale, p90: 2 * scale, p99: 4 * scale, p999: 8 * scale, max: 1000 * scale)
        }
        var group = BenchDocument.Group(name: "prodha")
        group.commits = [
            .init(bytes: 256, clients: 1, count: 100, perSecond: 1000.5, latencyUS: latency(500), again: 0),
            .init(
                bytes: 262_144, clients: 64, count: 100, perSecond: 10, latencyUS: latency(90_000), again: 3,
                leadersLost: 2),
        ]
        group.busy = .init(
            seconds: 30, elections: 1,
            commits: [.init(bytes: 256, clients: 1, count: 9, perSecond: 3, latencyUS: latency(2000), again: 0)])
        group.failoverMS = .init(count: 3, min: 700, median: 751.4, max: 800)
        group.used = .init(residentBytes: 30_000_000, anonymousBytes: 8_000_000, processorPercent: 0)
        return BenchDocument(
            version: "prodha <1>", machine: .init(system: "Linux", processors: 2), peers: 3, rounds: 1,
            floor: .init(
                bytes: 256, syncUS: latency(100), syncAtOnceUS: latency(200), roundTripUS: latency(50), commitUS: 250),
            groups: [group])
    }

    @Test func theTableShowsEachResultRelativeToTheFloor() {
        let text = document().table
        #expect(text.contains("durable commit                 250\n"), "\(text)")
        #expect(
            text.contains(
                "prodha 256 B x1                500      1000      2000      4000    500000      1001      2.00\n"),
            "\(text)")
        #expect(text.contains("prodha 256 KB x64            90000"), "\(text)")
        #expect(text.contains("  leaders lost in the middle of it: 2\n"), "\(text)")
        #expect(text.contains("\nbusy 30 s, us ") && text.contains("prodha: 1 election\n"), "\(text)")
        #expect(
            text.contains("prodha 256 B x1               2000      4000      8000     16000   2000000         3"),
            "\(text)")
        #expect(text.contains("prodha leader killed           700       751       800         3\n"), "\(text)")
        #expect(text.contains("prodha after it all           30.0       8.0\n"), "\(text)")
    }

    /// Every point lies within the plot, slower ones higher, and the file is well-formed XML.
    @Test func pictureShowsAllThatWasMeasured() throws {
        let picture = document().picture
        let parser = XMLReader(picture)
        #expect(parser.isWell, "\(picture)")
        #expect(parser.lines.count == 3)
        for line in parser.lines {
            let points = line.split(separator: " ").map { $0.split(separator: ",").compactMap { Double($0) } }
            #expect(points.count == 5 && points.allSatisfy { $0.count == 2 })
            #expect(points.allSatisfy { (0...760).contains($0[0]) && (30...390).contains($0[1]) }, "\(line)")
            for (one, next) in zip(points, points.dropFirst()) { #expect(next[0] > one[0] && next[1] <= one[1]) }
        }
    }
}

/// Whether a text is XML, and the points of the polylines in it.
private final class XMLReader: NSObject {
    private(set) var lines: [String] = []
    private(set) var isWell = false

    init(_ text: String) {
        super.init()
        var open: [Substring] = []
        isWell = true
        for part in text.split(separator: "<").dropFirst(text.hasPrefix("<") ? 0 : 1) {
            guard let end = part.firstIndex(of: ">") else {
                isWell = false
                return
            }
            let tag = part[..<end]
            let name = tag.prefix { $0 != " " && $0 != "/" }
            if tag.hasPrefix("/") {
                isWell = isWell && open.popLast() == tag.dropFirst()
            } else if !tag.hasSuffix("/") {
                open.append(name)
            }
            isWell = isWell && tag.count { $0 == "\"" }.isMultiple(of: 2)
            if name == "polyline", let points = tag.firstRange(of: "points=\"") {
                lines.append(String(tag[points.upperBound...].prefix { $0 != "\"" }))
            }
        }
        isWell = isWell && open.isEmpty
    }
}

/// Runs the program with small workloads. The tests check that each figure exists, not its value.
@Suite(.serialized, .timeLimit(.minutes(3)), .enabled(if: SystemTests.areWanted, "PRODHA_SYSTEM_TESTS=1 is not set"))
struct BenchRunTests {
    private let directory = FileManager.default.temporaryDirectory.appending(path: "bench-\(UUID().uuidString)")

    init() throws { try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true) }

    private func run(_ words: [String]) async throws -> Finished {
        try await Program.run(
            ["bench", "--directory", directory.path] + words, in: directory, within: .seconds(150))
    }

    private var leftovers: [String] { (try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? [] }

    @Test func everythingIsMeasuredAndNothingIsLeftBehind() async throws {
        let finished = try await run([
            "--rounds", "2", "--seconds", "0.3", "--sizes", "256,70000", "--clients", "8", "--kills", "1", "--entries",
            "300", "--busy", "1", "--output", "json",
        ])
        #expect(finished.ending == .exit(0), "\(finished.errors)")
        let document = try BenchDocument(json: finished.output)
        let floor = try #require(document.floor)
        #expect(floor.commitUS > 0 && floor.syncUS.p50 > 0 && floor.commitUS >= floor.roundTripUS.p50)
        let group = try #require(document.groups.first)
        #expect(document.groups.count == 1 && group.commits.map(\.bytes) == [256, 70_000, 256])
        #expect(group.commits.map(\.clients) == [1, 1, 8])
        for commits in group.commits {
            #expect(commits.count > 0 && commits.perSecond > 0)
            let latency = commits.latencyUS
            #expect(0 < latency.p50 && latency.p50 <= latency.p99 && latency.p99 <= latency.max)
        }
        #expect(group.failoverMS?.count == 1 && group.handOverMS?.count == 1 && group.recoveryMS?.count == 3)
        #expect(group.recoveredEntries ?? 0 >= 300)
        let busy = try #require(group.busy)
        #expect(busy.commits.map(\.clients) == [1, 8] && busy.commits.allSatisfy { $0.count > 0 })
        #expect(group.idle?.residentBytes ?? 0 > 1 << 20 && group.used?.anonymousBytes ?? 0 > 0)
        #expect(leftovers == [], "\(leftovers)")
    }

    @Test func onlyTheSelectedMeasurementRuns() async throws {
        let finished = try await run(["--only", "floor", "--rounds", "1"])
        #expect(
            finished.ending == .exit(0) && finished.output.contains("durable commit"),
            "\(finished.output)\(finished.errors)")
        #expect(!finished.output.contains("commits, us") && !finished.output.contains("leader killed"))
        #expect(leftovers == [])
    }

    @Test func invalidOptionsAreReported() async throws {
        for (words, message) in [
            (["--peers", "2"], "--peers is a number from 3 to 9"), (["--sizes", "100"], "--sizes"),
            (["--only", "speed"], "there is no measurement named speed"), (["--only", ","], "names no measurement"),
            (["--seconds", "0"], "--seconds"),
        ] {
            let finished = try await run(words)
            #expect(finished.ending == .exit(64) && finished.errors.contains(message), "\(finished.errors)")
        }
        let missing = try await run(["--only", "floor", "--etcd", "/nowhere/etcd"])
        #expect(
            missing.ending == .exit(1) && missing.errors.contains("cannot start /nowhere/etcd"), "\(missing.errors)")
        #expect(leftovers == [])
    }
}
