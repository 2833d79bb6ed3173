// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Operations

/// The settings of a systemd unit, read as systemd.syntax(7) describes.
struct SystemdUnit {
    private var settings: [(name: String, value: String)] = []

    /// Nil if the lines have no `ExecStart=`.
    init?(lines: [Substring]) {
        var pending = ""
        // Unlike a shell, systemd skips a comment inside a continued line.
        for line in lines.map(\.trimmed) + [""] where !line.hasPrefix("#") && !line.hasPrefix(";") {
            pending += line
            guard !line.hasSuffix("\\") else {
                pending.removeLast()
                pending += " "
                continue
            }
            if let equals = pending.firstIndex(of: "=") {
                settings.append((pending[..<equals].trimmed, pending[equals...].dropFirst().trimmed))
            }
            pending = ""
        }
        guard settings.contains(where: { $0.name == "ExecStart" }) else { return nil }
    }

    /// The variables, then the commands that start the service.
    var script: String {
        // The variables of an `EnvironmentFile` override those of the unit.
        let variables = values(of: "EnvironmentFile").isEmpty ? values(of: "Environment") : []
        return (variables.map { "export \($0)" } + values(of: "ExecStart")).joined(separator: "\n")
    }

    /// An empty value discards the earlier ones.
    private func values(of name: String) -> [String] {
        settings.filter { $0.name == name }.map(\.value).reversed().prefix { !$0.isEmpty }.reversed()
    }
}
