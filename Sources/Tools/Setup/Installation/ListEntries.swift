// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The lines of a YAML list whose entries begin with `- `, and have an `id` or a `name`.
struct ListEntries {
    /// The lines before the first entry.
    private let head: [String]
    private var entries: [[String]] = []

    /// - Parameter lines: the first one has the list's key, or begins an entry of an outer list.
    init(_ lines: [String]) {
        let first = lines.dropFirst().firstIndex { $0.drop { $0 == " " }.hasPrefix("- ") } ?? lines.count
        head = Array(lines[..<first])
        let start = lines[first...].first.map { $0.prefix { $0 == " " } + "- " } ?? ""
        for line in lines[first...] {
            if line.hasPrefix(start) { entries.append([]) }
            entries[entries.count - 1].append(line)
        }
    }

    private var indentation: Int { entries.first?.first?.prefix { $0 == " " }.count ?? 0 }

    private static func identity(of entry: [String]) -> Substring? {
        entry.joined(separator: "\n").firstMatch(of: /[\s{,](?:id|name):\s*["']?([^\s,"'}]+)/)?.1
    }

    /// These lines without the entries that `new` lacks, and with those that only it has. All others stay as the operator has
    /// written them, and so does a list in another form.
    func following(_ new: ListEntries) -> [String] {
        guard !entries.isEmpty, !new.entries.isEmpty else { return head + entries.joined() }
        let kept = entries.compactMap { own in
            new.entries.first { Self.identity(of: $0) == Self.identity(of: own) }.map { Self(own).following(Self($0)) }
        }
        let added = new.entries.filter { !entries.map(Self.identity).contains(Self.identity(of: $0)) }
        return head + kept.joined()
            + added.joined().map { String(repeating: " ", count: indentation) + $0.dropFirst(new.indentation) }
    }
}
