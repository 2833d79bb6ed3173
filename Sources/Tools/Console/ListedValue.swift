// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser

/// The kinds of value that are completed from the group. An option declares its kind once, for the shells and the console.
public enum ListedValue: String, Sendable {
    case peer, region, site, api
    /// An entry of the log.
    case index

    /// While this is set, a completion answers with its kind. ArgumentParser's description of the commands does not have it.
    @TaskLocal private static var isAskedForKind: Bool = false

    /// - Parameter list: returns the values for a shell, given the words of its line and the index of the incomplete one.
    public func completion(_ list: @escaping @Sendable ([String], Int) -> [String]) -> CompletionKind {
        .custom { words, index, _ in Self.isAskedForKind ? [rawValue] : list(words, index) }
    }

    /// Asks the completion of an argument in the way that a shell does.
    /// - Parameter argument: the name of an option, or `positional@N`.
    static func kind(of argument: String, in path: [String], of root: any ParsableCommand.Type) -> Self? {
        do {
            _ = try $isAskedForKind.withValue(true) {
                try root.parseAsRoot(["---completion"] + path + ["--", argument, "0", "0"])
            }
            return nil
        } catch {
            return Self(rawValue: root.message(for: error))
        }
    }
}
