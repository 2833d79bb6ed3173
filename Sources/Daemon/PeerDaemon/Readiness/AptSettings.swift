// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ChainFiles
import Glibc
import POSIX

/// The settings of apt, read as apt.conf(5) describes, but without `#include` and `#clear`.
struct AptSettings {
    static let folder = "/etc/apt/apt.conf.d"
    private static let (mostFiles, longestFile) = (200, 64 << 10)

    /// By the whole name, in lower case.
    private var values: [String: (text: String, file: String)] = [:]

    /// In the order in which apt reads them. None unless unattended-upgrades is installed, whose file outlasts its removal.
    static var filesOfUnattendedUpgrades: [String] {
        guard access("/usr/bin/unattended-upgrade", F_OK) == 0 else { return [] }
        let names = fileNames(in: folder).filter(isRead).sorted().prefix(mostFiles)
        return names.map { "\(folder)/\($0)" } + ["/etc/apt/apt.conf"]
    }

    /// apt skips backups, such as `50unattended-upgrades.dpkg-old`.
    static func isRead(_ name: String) -> Bool {
        name.allSatisfy { $0.isLetter || $0.isNumber || "-_.".contains($0) }
            && (!name.contains(".") || name.hasSuffix(".conf"))
    }

    init(reading files: [String]) {
        for file in files {
            let bytes = try? OpenFile(reading: file).bytes(at: 0, count: Self.longestFile)
            add(String(decoding: bytes ?? [], as: UTF8.self), of: file)
        }
    }

    /// The file that switches it on, if one does.
    var automaticReboot: String? {
        guard let reboot = values["unattended-upgrade::automatic-reboot"],
            ["1", "yes", "true", "with", "on", "enable"].contains(reboot.text),
            values["apt::periodic::unattended-upgrade"]?.text != "0", values["apt::periodic::enable"]?.text != "0"
        else { return nil }
        return reboot.file
    }

    mutating func add(_ text: String, of file: String) {
        var (rest, scopes, words) = (text.lowercased()[...], [String](), [String]())
        while let first = rest.first {
            if first == "#" || rest.hasPrefix("//") {
                rest = rest.drop { !$0.isNewline }
            } else if rest.hasPrefix("/*") {
                rest = rest[(rest.dropFirst(2).firstRange(of: "*/")?.upperBound ?? rest.endIndex)...]
            } else if first == "\"" {
                let word = rest.dropFirst().prefix { $0 != "\"" }
                words.append(String(word))
                rest = rest[word.endIndex...].dropFirst()
            } else if "{};".contains(first) {
                if words.count == 2 { values[(scopes + [words[0]]).joined(separator: "::")] = (words[1], file) }
                if first == "{" { scopes.append(words.first ?? "") }
                if first == "}" { _ = scopes.popLast() }
                (rest, words) = (rest.dropFirst(), [])
            } else {
                let word = rest.prefix { !$0.isWhitespace && !"{};\"".contains($0) }
                if !word.isEmpty { words.append(String(word)) }
                rest = rest.dropFirst(max(1, word.count))
            }
        }
    }
}
