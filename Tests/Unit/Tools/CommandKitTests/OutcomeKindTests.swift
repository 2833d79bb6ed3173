// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Repository
import Testing

@Suite struct OutcomeKindTests {
    @Test func theManualListsEachExitCodeOnce() throws {
        let kinds = OutcomeKind.allCases.filter { $0 == .done || !$0.isSuccess }
        #expect(kinds.map(\.exitCode) == [0, 1, 2, 3, 4, 5, 6, 64, 69, 74, 77, 78, 130])
        let table = markdownTable(["code", "meaning"], kinds.map { ["\($0.exitCode)", $0.meaning] })
        let isUpToDate = try Repository.isUpToDate(
            "Documentation/guides/operations.md", section: "exit codes", lines: table)
        #expect(isUpToDate, "PRODHA_UPDATE_SNAPSHOTS=1 writes it anew")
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
