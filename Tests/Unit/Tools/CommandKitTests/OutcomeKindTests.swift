// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Foundation
import Repository
import Testing

@Suite struct OutcomeKindTests {
    @Test func theManualListsEachExitCodeOnce() throws {
        let kinds = OutcomeKind.allCases.filter { $0 == .done || !$0.isSuccess }
        #expect(kinds.map(\.exitCode) == [0, 1, 2, 3, 4, 5, 6, 64, 69, 74, 77, 78, 130])
        let page = try String(contentsOf: Repository.file("Documentation/reference/commands.md"), encoding: .utf8)
        let rows: [String] = page.components(separatedBy: "\n").filter { $0.hasPrefix("| ") }
        let listed: [Int32] = rows.compactMap { Int32($0.components(separatedBy: " ")[1]) }
        // They are no outcomes: a peer exits with the first two, and `after-turn` with the third.
        let further: [Int32] = [70, 75, 127]
        #expect(listed == (kinds.map(\.exitCode) + further).sorted())
        for kind in kinds {
            let start = "| \(kind.exitCode) | \(kind.meaning) |"
            let isListed = rows.contains { $0.hasPrefix(start) }
            #expect(isListed, "commands.md has no row that begins with \(start)")
        }
    }

    @Test(arguments: OutcomeKind.allCases.filter { !$0.isSuccess })
    func aRefusalKeepsItsKindAndItsReason(_ kind: OutcomeKind) {
        let error = CommandError.refused(.noRoom, "the disk is full", as: kind)
        #expect(
            error.kind == kind && error.cause == .noRoom && error.name == kind.rawValue
                && error.reason == "the disk is full")
        #expect("\(error)" == "nothing was done: the disk is full")
        #expect("\(CommandError(kind, "the disk is full"))" == "the disk is full")
    }
}
