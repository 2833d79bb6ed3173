// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CommandKit
import Operations
import Testing

@testable import Console

@Suite struct ShellWordsTests {
    @Test(
        arguments: [
            ("status", ["status"]), ("  log   -n 5  ", ["log", "-n", "5"]), ("", []), ("   ", []),
            ("pause --reason 'new disk'", ["pause", "--reason", "new disk"]),
            ("pause --reason=\"it's \\\"x\\\"\"", ["pause", "--reason=it's \"x\""]), ("a'b c'd", ["ab cd"]),
            ("''", [""]), ("x \"\" y", ["x", "", "y"]), ("a\\ b", ["a b"]), ("'a\\'", ["a\\"]),
            ("Straße 北", ["Straße", "北"]),
        ] as [(String, [String])])
    func aLineIsSplitAsInAShell(_ line: String, _ words: [String]) throws {
        #expect(try ShellWords.all(of: line) == words)
    }

    @Test func anOpenQuoteIsAMistakeAndNeverHalfAWord() {
        #expect(throws: CommandError.usage("the quote ' has no end")) {
            try ShellWords.all(of: "pause --reason 'new disk")
        }
        #expect(throws: CommandError.usage("the quote \" has no end")) { try ShellWords.all(of: "\"") }
        #expect(throws: CommandError.usage("the line ends with a backslash")) { try ShellWords.all(of: "status \\") }
    }

    @Test(
        arguments: [
            ("transfer \u{2013}yes", "long dash"), ("status -\u{2014}watch", "long dash"),
            ("transfer \u{201c}2\u{201d}", "straight quotes"), ("`prodha status`", "backticks"),
            ("pause --reason Tom\u{2019}s 2026\u{2013}27", nil),
        ] as [(String, String?)])
    func pastedCharactersGetAHint(_ line: String, _ expected: String?) throws {
        let hint = ShellWords.hintAtPasting(try ShellWords.all(of: line))
        #expect(expected.map { hint?.contains($0) == true } ?? (hint == nil))
    }

    @Test func aPartOfALineKnowsTheWordThatIsBeingTyped() {
        #expect(ShellWords(partOf: "log --fr") == words(["log"], "--fr", nil))
        #expect(ShellWords(partOf: "log ") == words(["log"], nil, nil))
        #expect(ShellWords(partOf: "pause --reason 'new di") == words(["pause", "--reason"], "new di", "'"))
    }

    private func words(_ complete: [String], _ last: String?, _ quote: Character?) -> ShellWords {
        var words = ShellWords(partOf: "")
        (words.complete, words.last, words.openQuote) = (complete, last, quote)
        return words
    }
}

@Suite struct WatchRequestTests {
    @Test func secondsCommandAndConditionAreTakenApart() throws {
        var order = try WatchRequest(["5", "log", "-n", "3", "until", "changes"])
        #expect(order.period == .seconds(5))
        #expect(order.command == ["log", "-n", "3"])
        #expect(order.condition == .changes)
        order = try WatchRequest(["status"])
        #expect(order.period == .seconds(2))
        #expect(order.condition == nil)
        #expect(try WatchRequest(["status", "until", "peer 2 leads"]).condition == .contains("peer 2 leads"))
    }

    @Test(arguments: [
        [], ["5"], ["0", "status"], ["1e9", "status"], ["nan", "status"], ["status", "until"], ["until", "ok"],
        ["status", "until", "ok", "x"],
    ])
    func anInvalidWatchRequestIsRefused(_ words: [String]) {
        #expect(throws: CommandError.self) { try WatchRequest(words) }
    }

    @Test func conditionsDecideWhenAWatchEnds() {
        #expect(
            WatchRequest.Condition.ok.isMet(exitCode: 0, output: "", first: "")
                && !WatchRequest.Condition.ok.isMet(exitCode: 2, output: "", first: ""))
        #expect(
            WatchRequest.Condition.fails.isMet(exitCode: 2, output: "", first: "")
                && !WatchRequest.Condition.fails.isMet(exitCode: 0, output: "", first: ""))
        #expect(
            WatchRequest.Condition.changes.isMet(exitCode: 0, output: "b", first: "a")
                && !WatchRequest.Condition.changes.isMet(exitCode: 0, output: "a", first: "a"))
        #expect(
            WatchRequest.Condition.contains("x").isMet(exitCode: 0, output: "axb", first: "")
                && !WatchRequest.Condition.contains("x").isMet(exitCode: 0, output: "ab", first: ""))
    }
}
