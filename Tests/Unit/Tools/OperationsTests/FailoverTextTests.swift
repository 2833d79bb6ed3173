// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import NIOConcurrencyHelpers
import Testing
import Vocabulary

@testable import Operations

/// What `prodha failover` prints without `--verbose`.
@Suite struct FailoverTextTests {
    @Test func aPlannedSwitchShowsFourStages() async throws {
        var alice = Operator(try await FakeRegions())
        alice.isVerbose = false
        #expect(try await alice(FailoverRequest(.planned, region: "west", confirmation: "west")).kind == .done)
        let told = alice.told.withLockedValue { $0 }
        #expect(told.first == "Planned switch from east to west:")
        #expect(
            told.compactMap { $0.firstMatch(of: /^[0-9:]{8}Z (.*)/).map { String($0.1) } } == [
                "[1/4] Prepare both regions, while east still produces.", "[2/4] Stop east after its last block.",
                "[3/4] Start west from that block.", "[4/4] Check that west makes blocks.",
            ])
        #expect(!told.contains { $0.contains("epoch") || $0.contains("(within") }, "\(told)")
    }

    @Test(arguments: [40, 60, 80], [false, true])
    func aForcedPlanFitsTheTerminalAndAlwaysNamesTheLoss(width: Int, isVerbose: Bool) async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["east"]?.isSilent = true }
        let outcome = try await Operator(fakes)(FailoverRequest(.forced, region: "west", isDryRun: true))
        let text = Report<FailoverReport>(format: .table, width: width).text(outcome, isVerbose: isVerbose)
        #expect(text.split(separator: "\n").allSatisfy { $0.count <= width }, "\(text)")
        let words = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        #expect(words.contains("Unreachable is not stopped") && words.contains("heard it 7.0 s ago"), "\(text)")
        #expect(words.contains("if it fails:") == isVerbose, "\(text)")
    }

    @Test(arguments: 12...30) func noWordIsBrokenAndEachFitsIfItCan(width: Int) {
        let text = "set leadership_expiry_ms again"
        let lines = hanging("remedy: ", wrapped(text, width: width - 8, indent: 2), within: width)
        #expect(lines.flatMap { $0.split(separator: " ") }.joined(separator: " ") == "remedy: \(text)")
        #expect(width < 20 || lines.allSatisfy { $0.count <= width }, "\(lines)")
    }

    @Test func aRepaintedScreenCountsTheRowsOfALongLine() {
        var screen = Screen()
        _ = screen.repaint(["one", String(repeating: "x", count: 81)], rows: 24, columns: 80)
        #expect(TerminalText.rendered(screen.repaint([], rows: 24, columns: 80)).hasPrefix("\u{1b}[3A"))
    }

    @Test func foldingKeepsIndentationAndLinesThatFit() {
        #expect(folded("a  b", width: 18) == "a  b\n")
        let joined = [
            "/etc/a  b\u{d4e}", "it'\u{301}s  $(x) y", "\u{301}a  long name", "/\u{301}a/long/path", "\u{d4e}'a  b",
        ]
        for path in joined + ["/etc/main  net/it's  here", "/a/path/that/is/longer/than/a/line", "ends with\\"] {
            let word = shell("\(path)")
            #expect(wrapped("peer 1's file: \(word) it's bad", width: 8) == ["peer 1's", "file:", word, "it's bad"])
        }
        #expect(folded("   one two three four five", width: 18) == "   one two three\n     four five\n")
    }
}
