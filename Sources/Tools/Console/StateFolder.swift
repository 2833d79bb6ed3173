// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials

/// The folder for files that outlive a session: `$XDG_STATE_HOME/prodha`, else `~/.local/state/prodha`.
enum StateFolder {
    /// Makes the folder if necessary. Nil if it cannot be made, or neither variable is set.
    static func path(_ environment: [String: String]) -> String? {
        let given = environment["XDG_STATE_HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
        let home = environment["HOME"].flatMap { $0.hasPrefix("/") ? $0 + "/.local/state" : nil }
        guard let base = given ?? home else { return nil }
        let folder = base + "/prodha"
        let made: Void? = try? FileManager.default.createDirectory(
            atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        return made.map { folder }
    }
}
