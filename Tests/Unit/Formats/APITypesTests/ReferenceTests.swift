// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import Repository
import Testing
import Vocabulary

/// Tables of Documentation/reference/api.md that list what the code declares. `PRODHA_UPDATE_SNAPSHOTS=1` writes them anew.
@Suite struct ReferenceTests {
    private static let tables: [(name: String, head: [String], rows: [[String]])] = [
        (
            "can_produce reasons", ["reason", "meaning", "if it lasts"],
            CanProduceReason.known.map { ["`\($0)`", $0.message, $0.remedy ?? ""] }
        ),
        (
            "commit_block reasons", ["name", "what the caller may conclude"],
            CommitBlockReason.known.filter { !CanProduceReason.known.map(\.rawValue).contains($0.rawValue) }
                .map { ["`\($0)`", $0.message] }
        ),
        (
            "errors", ["name", "status", "meaning"],
            ErrorKind.catalogue.dropLast(CommitBlockReason.known.count).map {
                ["`\($0.name)`", "\($0.status)", $0.what]
            }
        ),
    ]

    @Test(arguments: tables.indices)
    func theTableSaysWhatTheCodeDeclares(_ index: Int) throws {
        let (name, head, rows) = Self.tables[index]
        let table = markdownTable(head, rows).map {
            // The page states this once for all rows.
            $0.replacing(/; (nothing was done|the block was not appended)/, with: "")
        }
        let isUpToDate = try Repository.isUpToDate("Documentation/reference/api.md", section: name, lines: table)
        #expect(isUpToDate, "\(name): not what the code declares; PRODHA_UPDATE_SNAPSHOTS=1 writes it anew")
    }
}
