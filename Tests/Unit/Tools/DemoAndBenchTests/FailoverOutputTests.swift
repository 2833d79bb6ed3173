// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials
import POSIX
import Testing

@testable import DemoAndBench

struct FailoverOutputTests {
    private func shown(_ lines: [String]) -> [String] {
        var output = FailoverOutput()
        return lines.compactMap { output.take($0) } + output.rest
    }

    @Test func theStepsAndTheResultOfASwitchAreShown() {
        let lines = [
            "Planned switch from east to west:", "  1. Prepare both regions.", "15:43:11Z [1/4] Prepare both regions.",
            "  east: not_leader", "15:43:12Z [2/4] Stop east.",
            "west is active now",
        ]
        #expect(
            shown(lines) == [
                "[1/4] Prepare both regions.", "  east: not_leader", "[2/4] Stop east.",
                "west is active now",
            ])
    }

    @Test func theLastLinesOfARefusalAreShown() {
        let lines = (1...20).map { "\($0). of the plan" } + ["prodha: refused, nothing was done"]
        let shown = shown(lines)
        #expect(shown.count == FailoverOutput.keptLines)
        #expect(shown.last == "prodha: refused, nothing was done")
    }

    @Test func onlyNewCompleteLinesAreRead() throws {
        let path = "/tmp/prodha-output-\(UInt64.random(in: 0...UInt64.max))"
        func write(_ text: String) throws { try Data(text.utf8).write(to: URL(fileURLWithPath: path)) }
        defer { try? FileManager.default.removeItem(atPath: path) }
        try write("of an earlier command\n")
        var file = GrowingFile(path)
        #expect(file.takeLines() == [])
        try write("of an earlier command\none\ntw")
        #expect(file.takeLines() == ["one"])
        try write("of an earlier command\none\ntwo\n\nthree\n")
        #expect(file.takeLines() == ["two", "", "three"])
    }
}
