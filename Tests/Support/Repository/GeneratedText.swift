// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation

extension Repository {
    package struct MissingSection: Error {
        let path: String
        let start: String
    }

    /// Tests run in parallel, and several of them write sections of one page.
    private static let writing = NSLock()

    /// Whether a file, or its section between `<!-- NAME -->` and `<!-- end -->`, consists of these lines.
    /// `PRODHA_UPDATE_SNAPSHOTS=1` writes them there first.
    package static func isUpToDate(_ path: String, section name: String? = nil, lines: [String]) throws -> Bool {
        let marks = name.map { ("<!-- \($0) -->\n", "<!-- end -->") }
        return try isUpToDate(path, between: marks, text: lines.map { $0 + "\n" }.joined())
    }

    /// The same for any text and any marks.
    package static func isUpToDate(_ path: String, between marks: (start: String, end: String)?, text: String) throws
        -> Bool
    {
        writing.lock()
        defer { writing.unlock() }
        var content = try String(contentsOf: file(path), encoding: .utf8)
        var range = content.startIndex..<content.endIndex
        if let marks {
            guard let start = content.firstRange(of: marks.start)?.upperBound,
                let end = content[start...].firstRange(of: marks.end)?.lowerBound
            else { throw MissingSection(path: path, start: marks.start) }
            range = start..<end
        }
        guard ProcessInfo.processInfo.environment["PRODHA_UPDATE_SNAPSHOTS"] == "1" else {
            return content[range] == text
        }
        content.replaceSubrange(range, with: text)
        try content.write(to: file(path), atomically: true, encoding: .utf8)
        return true
    }
}

/// The lines of a table in Markdown.
package func markdownTable(_ head: [String], _ rows: [[String]]) -> [String] {
    func line(_ cells: [String]) -> String { "| \(cells.joined(separator: " | ")) |" }
    return [line(head), "|" + String(repeating: "---|", count: head.count)] + rows.map(line)
}
