// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Operations

@Suite struct SwitchJournalTests {
    @Test func aReaderFollowsTheWriterToTheOutcome() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "\(UUID()).jsonl").path
        defer { unlink(path) }
        #expect(throws: CommandError.self) { _ = try SwitchJournal.Reader(path) }
        let writer = try SwitchJournal.Writer(path)
        let reader = try SwitchJournal.Reader(path)
        writer.progress("begin")
        #expect(reader.isAlive && reader.next() == [.init(says: "begin")])
        for _ in 0..<300 { writer.progress(String(repeating: "x", count: 2000)) }
        #expect(reader.next().count == 300)
        let second = #expect(throws: CommandError.self) { _ = try SwitchJournal.Writer(path) }
        #expect(second?.exitCode == 74)
        let outcome = FailoverOutcome(.rolledBack, "rolled back")
        writer.ended(outcome)
        #expect(reader.next() == [.init(ended: outcome.document.json(.oneLine), words: "rolled back", exitCode: 4)])
    }
}
