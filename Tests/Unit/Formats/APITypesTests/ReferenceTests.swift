// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import Repository
import Testing
import Vocabulary

/// Tables of Documentation/reference/api.md that list what the code declares. `PRODHA_UPDATE_SNAPSHOTS=1` writes them anew.
@Suite(.serialized) struct ReferenceTests {
    private static let page = Repository.file("Documentation/reference/api.md")

    private static let tables: [(name: String, head: String, rows: [[String]])] = [
        (
            "can_produce reasons", "| reason | meaning |\n|---|---|",
            CanProduceReason.known.map { ["`\($0)`", $0.message] }
        ),
        (
            "commit_block reasons", "| name | what the caller may conclude |\n|---|---|",
            CommitBlockReason.known.filter { !CanProduceReason.known.map(\.rawValue).contains($0.rawValue) }
                .map { ["`\($0)`", $0.message] }
        ),
        (
            "errors", "| name | status | meaning |\n|---|---|---|",
            ErrorKind.catalogue.dropLast(CommitBlockReason.known.count).map {
                ["`\($0.name)`", "\($0.status)", $0.what]
            }
        ),
    ]

    @Test(arguments: tables.indices)
    func theTableSaysWhatTheCodeDeclares(_ index: Int) throws {
        let (name, head, rows) = Self.tables[index]
        let table = ([head] + rows.map { "| \($0.joined(separator: " | ")) |" }).joined(separator: "\n")
            // The page states this once for all rows.
            .replacing(/; (nothing was done|the block was not appended)/, with: "")
        let text = try String(contentsOf: Self.page, encoding: .utf8)
        let start = try #require(text.range(of: "<!-- \(name) -->\n"))
        let end = try #require(text.range(of: "\n<!-- end -->", range: start.upperBound..<text.endIndex))
        guard text[start.upperBound..<end.lowerBound] != table else { return }
        if ProcessInfo.processInfo.environment["PRODHA_UPDATE_SNAPSHOTS"] == "1" {
            let new = text.replacingCharacters(in: start.upperBound..<end.lowerBound, with: table)
            return try new.write(to: Self.page, atomically: true, encoding: .utf8)
        }
        Issue.record("\(name): not what the code declares; PRODHA_UPDATE_SNAPSHOTS=1 writes it anew")
    }
}
