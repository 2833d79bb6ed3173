// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import PackagePlugin

/// A build plug-in that gives the executable the constant `builtFromCommit`. Only the executable has it, so a new commit
/// compiles no other module.
///
/// The manifest's `Context.gitInformation` and a prebuild command would both name an old commit, because SwiftPM caches
/// their results.
@main
struct CommitStamp: BuildToolPlugin {
    /// `git archive` replaces this text with the commit (see .gitattributes).
    private static let archived = "$Format:%H$"

    /// The arguments are the package's folder, the commit of an archive, and the file to write. The test for `.git` keeps
    /// git from answering for a repository further up. An unchanged file is not written, so nothing is compiled again.
    private static let script = """
        commit=$2
        if [ -e "$1/.git" ]; then commit=$(git -C "$1" rev-parse HEAD 2>/dev/null); fi
        case $commit in
        '' | *[!0-9a-f]*) value=nil ;;
        *) value=\\"$(printf %.7s "$commit")\\" ;;
        esac
        line="let builtFromCommit: String? = $value"
        mkdir -p "${3%/*}"
        [ "$(cat "$3" 2>/dev/null)" = "$line" ] || echo "$line" > "$3"
        """

    func createBuildCommands(context: PluginContext, target _: Target) -> [Command] {
        let root = context.package.directoryURL
        let output = context.pluginWorkDirectoryURL.appending(path: "Commit.swift")
        return [
            .buildCommand(
                displayName: "Recording the commit", executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", root.path, Self.archived, output.path],
                inputFiles: [Self.gitFolder(of: root) ?? root.appending(path: "Package.swift")], outputFiles: [output])
        ]
    }

    /// Git creates a lock file in this folder whenever `HEAD` moves, which changes the folder's time. In a linked work
    /// tree, `.git` is a file that names the folder.
    private static func gitFolder(of root: URL) -> URL? {
        let entry = root.appending(path: ".git")
        var path = entry.path
        if let link = try? String(contentsOf: entry, encoding: .utf8), link.hasPrefix("gitdir: ") {
            let named = String(link.dropFirst("gitdir: ".count).prefix { !$0.isNewline })
            path = named.hasPrefix("/") ? named : root.appending(path: named).path
        }
        return FileManager.default.fileExists(atPath: path) ? URL(filePath: path, directoryHint: .notDirectory) : nil
    }
}
