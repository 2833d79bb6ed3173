// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import POSIX

/// The settings of a systemd unit, or of Podman's `.container` file, read as systemd.syntax(7) describes.
struct SystemdUnit {
    struct Setting {
        var name: String
        var value: String
        var line: Int

        var unquoted: String {
            value.count > 1 && value.first == value.last && ["\"", "'"].contains(value.first)
                ? String(value.dropFirst().dropLast()) : value
        }
    }

    private let settings: [Setting]
    private let file: String
    /// Where the unit is installed, if that is known, and otherwise `file`.
    private let path: String

    /// Nil if the file is no unit.
    init?(_ file: InputFile) {
        guard !file.text.hasPrefix("#!") else { return nil }
        (settings, self.file) = (Self.settings(in: file.text), file.name)
        path = Self.path(of: file)
        guard settings.contains(where: { $0.name == "ExecStart" }) || file.text.contains("[Container]") else {
            return nil
        }
    }

    /// `systemctl cat` begins with the path, which for an instance is that of its template. The instance is then in the name under
    /// which the operator has saved the text, or in the path of a drop-in.
    private static func path(of file: InputFile) -> String {
        let headings = file.text.split(whereSeparator: \.isNewline).filter { $0.hasPrefix("# /") }.map {
            $0.dropFirst(2)
        }
        guard file.text.hasPrefix("# /"), let first = headings.first, first.hasSuffix(".service") else {
            return file.name
        }
        guard first.hasSuffix("@.service") else { return String(first) }
        let template = String(first.dropLast(".service".count))
        let instance = ([file.name[...]] + headings).flatMap { $0.split(separator: "/") }.lazy.compactMap { part in
            part.wholeMatch(of: /(.*?@)(.+)\.service(?:\.d)?/).flatMap { $0.1 == template.lastPathPart ? $0.2 : nil }
        }
        return "\(template)\(instance.first ?? "").service"
    }

    /// The name of a template whose instance is not known, like `nodeos@`.
    var template: String? { path.hasSuffix("@.service") ? String(path.lastPathPart.dropLast(".service".count)) : nil }

    /// A continued value keeps its backslashes and line breaks, so that each word has its own line.
    static func settings(in text: String) -> [Setting] {
        var (settings, pending, first) = ([Setting](), "", 1)
        let lines = text.trimmingPrefix("\u{FEFF}").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (number, line) in zip(1..., lines.map(\.trimmed) + [""]) {
            if pending.isEmpty { first = number }
            // Unlike a shell, systemd skips a comment inside a continued line.
            if line.hasPrefix("#") || line.hasPrefix(";") {
                if !pending.isEmpty { pending += "\\\n" }
            } else if line.hasSuffix("\\") {
                pending += "\(line.dropLast()) \\\n"
            } else {
                pending += line
                if let equals = pending.firstIndex(of: "=") {
                    settings.append(
                        Setting(
                            name: pending[..<equals].trimmed, value: pending[equals...].dropFirst().trimmed, line: first
                        ))
                }
                pending = ""
            }
        }
        return settings
    }

    /// An empty value discards the earlier ones.
    subscript(name: String) -> [Setting] {
        settings.filter { $0.name == name }.reversed().prefix { !$0.value.isEmpty }.reversed()
    }

    /// The commands that start the service.
    var commands: [Setting] {
        guard var image = self["Image"].last else { return self["ExecStart"] }
        let options = ["Network", "Volume", "Mount", "User"].flatMap { name in
            self[name].map { "--\(name.lowercased())=\($0.value)" }
        }
        let rest = (self["PodmanArgs"] + [image] + self["Exec"]).map(\.value)
        image.value = (["podman run"] + options + rest).joined(separator: " ")
        return [image]
    }

    /// Without `.service`. Nil if the file's name does not show it, as that of a template does not.
    var name: String? {
        let names = path.split(separator: "/").suffix(2).compactMap {
            $0.wholeMatch(of: /(.*[^@])\.(service|service\.d|container)/)?.1
        }
        return names.last.map(String.init)
    }

    /// The user whose own service manager runs the unit.
    var manager: String? { path.contains("/.config/") ? path.homeFolder?.lastPathPart : nil }

    /// Nil if it is not known before the service runs.
    var user: String? {
        guard !Self.isTrue(self["DynamicUser"].last?.value ?? "") else { return nil }
        return expanded(self["User"].last?.value ?? manager ?? "root")
    }

    /// The paths of its command are not those of the machine.
    var hasOwnRoot: Bool { !(self["RootDirectory"] + self["RootImage"]).isEmpty }

    /// It may write only to the folders that it names.
    var isConfined: Bool {
        self["ProtectSystem"].last?.value == "strict"
            || ["ReadOnlyPaths", "ReadOnlyDirectories", "TemporaryFileSystem"].contains { !self[$0].isEmpty }
    }

    var workingFolder: String? {
        expanded(String((self["WorkingDirectory"].last?.value ?? (manager == nil ? "/" : "%h")).trimmingPrefix("-")))?
            .resolved(in: nil)
    }

    /// Those of `%i` and the like that are known.
    var specifiers: [String: String] {
        var all = manager == nil ? ["%E": "/etc", "%S": "/var/lib", "%h": "/root"] : ["%h": path.homeFolder ?? ""]
        all["%i"] = name?.split(separator: "@").dropFirst().first.map(String.init)
        return all
    }

    /// Nil if an unknown specifier remains.
    func expanded(_ value: String) -> String? {
        let text = specifiers.reduce(value) { $0.replacing($1.key, with: $1.value) }
        return text.contains("%") ? nil : text
    }

    var isolation: Launcher.Isolation? {
        ["PrivateNetwork", "NetworkNamespacePath"].compactMap { self[$0].last }.first {
            Self.isolates($0.name, $0.value)
        }.map {
            Launcher.Isolation(
                place: SourcePlace(file: file, line: $0.line), cause: $0.name, remedy: "remove this line")
        }
    }

    static func isolates(_ name: String, _ value: String) -> Bool {
        name == "NetworkNamespacePath" || name == "PrivateNetwork" && isTrue(value)
    }

    static func isTrue(_ value: String) -> Bool {
        ["1", "yes", "y", "true", "t", "on"].contains(value.lowercased())
    }
}
