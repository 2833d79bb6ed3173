// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Vocabulary

/// The settings of a systemd unit, read as systemd.syntax(7) describes.
struct SystemdUnit {
    struct Setting {
        var name: String
        var value: String
        var line: Int
    }

    private let settings: [Setting]

    init(_ text: String) { settings = Self.settings(in: text) }

    static func settings(in text: String) -> [Setting] {
        var (settings, pending, first) = ([Setting](), "", 1)
        let lines = text.trimmingPrefix("\u{FEFF}").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        // Unlike a shell, systemd skips a comment inside a continued line.
        for (number, line) in zip(1..., lines.map(\.trimmed) + [""]) where !line.hasPrefix("#") && !line.hasPrefix(";")
        {
            if pending.isEmpty { first = number }
            pending += line.hasSuffix("\\") ? "\(line.dropLast()) " : line
            guard !line.hasSuffix("\\") else { continue }
            if let equals = pending.firstIndex(of: "=") {
                settings.append(
                    Setting(
                        name: pending[..<equals].trimmed, value: pending[equals...].dropFirst().trimmed, line: first))
            }
            pending = ""
        }
        return settings
    }

    /// An empty value discards the earlier ones.
    subscript(name: String) -> [Setting] {
        settings.filter { $0.name == name }.reversed().prefix { !$0.value.isEmpty }.reversed()
    }

    /// Nil if it is not known before the service runs.
    var user: String? { Self.isTrue(self["DynamicUser"].last?.value ?? "") ? nil : self["User"].last?.value ?? "root" }

    /// The paths of its command are not those of the machine.
    var hasOwnRoot: Bool { !(self["RootDirectory"] + self["RootImage"]).isEmpty }

    /// It may write only to the folders that it names.
    var isConfined: Bool {
        self["ProtectSystem"].last?.value == "strict"
            || ["ReadOnlyPaths", "ReadOnlyDirectories", "TemporaryFileSystem"].contains { !self[$0].isEmpty }
    }

    static func isTrue(_ value: String) -> Bool {
        ["1", "yes", "y", "true", "t", "on"].contains(value.lowercased())
    }
}
