// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation

extension Repository {
    package struct MissingSection: Error {
        let path: String
        let name: String
    }

    /// Tests run in parallel, and several of them write sections of one page.
    private static let writing = NSLock()

    /// Whether a file, or its section between `<!-- NAME -->` and `<!-- end -->`, consists of these lines.
    /// `PRODHA_UPDATE_SNAPSHOTS=1` writes them there first.
    package static func isUpToDate(_ path: String, section name: String? = nil, lines: [String]) throws -> Bool {
        writing.lock()
        defer { writing.unlock() }
        var content = try String(contentsOf: file(path), encoding: .utf8)
        var range = content.startIndex..<content.endIndex
        if let name {
            guard let start = content.firstRange(of: "<!-- \(name) -->\n")?.upperBound,
                let end = content[start...].firstRange(of: "<!-- end -->")?.lowerBound
            else { throw MissingSection(path: path, name: name) }
            range = start..<end
        }
        let text = lines.map { $0 + "\n" }.joined()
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
