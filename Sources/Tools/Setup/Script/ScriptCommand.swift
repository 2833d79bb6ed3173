// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import POSIX

/// A word of a command, with its variables replaced.
struct ScriptWord: Hashable, Sendable {
    var text = ""
    /// False if it depends on something that only running the script would show. `text` has that part unreplaced.
    var isKnown = true
    var place: SourcePlace

    var known: String? { isKnown ? text : nil }
    /// `$@`, `$1` and the like: what the script's caller gives it.
    var isScriptArgument: Bool {
        !isKnown && text.wholeMatch(of: /\$([@1-9]|\{([@1-9]:?-|@:\d|\*)\})/) != nil
    }

    func with(text: some StringProtocol) -> Self { Self(text: String(text), isKnown: isKnown, place: place) }

    static func words(of value: ScriptVariables.Value, at place: SourcePlace) -> [Self] {
        let words = value.split(separator: .separator).map { parts in
            parts.reduce(into: Self(place: place)) { word, part in
                if case .text(let text) = part { word.text += text }
                if case .unknown(let text) = part { (word.text, word.isKnown) = (word.text + text, false) }
            }
        }
        // The quotes around an array make no word of their own.
        return value.contains(.separator) ? words.filter { !$0.text.isEmpty } : words
    }
}

/// One command of a start script, and whether it starts nodeos.
struct ScriptCommand: Sendable {
    /// The words of the commands that run this one, such as `su eos -c`.
    var outer: [ScriptWord] = []
    var words: [ScriptWord] = []
    /// The working directory, if it is known.
    var folder: String?
    var isInBackground = false
    /// The script runs it only with one of these as its first argument. Empty if there is no such condition.
    var scriptArguments: [String] = []
    var isInLoop = false
    /// See `ScriptVariables.searchPaths`.
    var searchPaths: [String] = []

    /// The script does not return from it while nodeos runs.
    var waits: Bool {
        let followsLog = words.first?.text == "tail" && words.contains { $0.text.contains(/^(-\w*[fF]|--follow)/) }
        return !isInBackground && (followsLog || ["wait", "fg", "less"].contains(words.first?.text))
    }

    /// Programs that may name nodeos or a script, and do not start it.
    private static let bystanders: Set = [
        "[", "[[", "cat", "chmod", "chown", "cp", "echo", "find", "grep", "install", "journalctl", "killall", "ln",
        "logger",
        "ls", "mkdir", "mv", "pgrep", "pidof", "pkill", "printf", "ps", "rm", "systemctl", "tail", "tar", "test",
        "useradd",
    ]
    /// nodeos ends at once with these.
    private static let queries: Set = ["-h", "--help", "-v", "--version", "--full-version", "--print-default-config"]

    private var isBystander: Bool {
        words.first { $0.text != "sudo" }.map { Self.bystanders.contains($0.text.lastPathPart) } ?? true
    }

    /// What stands before nodeos, and its arguments. Nil if the command does not start it.
    var nodeos: (launcher: Launcher, arguments: [ScriptWord])? {
        guard !isBystander, let start = firstArgument,
            !words[start...].contains(where: { Self.queries.contains($0.text) })
        else { return nil }
        return (Launcher(outer + words[..<start]), Array(words[start...]))
    }

    private var firstArgument: Int? {
        let launcher = Launcher(words)
        if launcher.has("start-stop-daemon", "pm2") {
            return words.contains(where: Self.isNodeos) ? words.firstIndex { $0.text == "--" }.map { $0 + 1 } : nil
        }
        // A user, a session, a container or a folder may be called nodeos, too.
        let naming = ["-u", "--user", "-g", "--group", "--unit", "-S", "-dmS", "-s", "-t", "-M", "su", "-", "-l"]
        let image = launcher.containerImage
        let candidates = words.indices.dropFirst(image ?? 0).filter { index in
            let previous = index == 0 ? "exec" : words[index - 1].text
            guard index == image || !naming.contains(previous), !words[index].text.hasPrefix("-") else { return false }
            guard index + 1 < words.count else {
                return ["env", "exec", "nohup"].contains(previous.lastPathPart) || image != nil
            }
            let next = words[index + 1]
            return next.text != "--" && (next.text.hasPrefix("-") || !next.isKnown && !Self.isNodeos(next))
        }
        // A program in a variable, or the entry point of an image, is recognized by its options.
        let hasOwnOption = words.contains { ["--config-dir", "--data-dir"].contains($0.text.prefix { $0 != "=" }) }
        let program = candidates.first { index in
            Self.isNodeos(words[index])
                || hasOwnOption && (index == image || !words[index].isKnown && !words[index].text.contains("/"))
        }
        return program.map { $0 + 1 }
    }

    private static func isNodeos(_ word: ScriptWord) -> Bool {
        isNodeos(word.text) || !word.isKnown && word.text.wholeMatch(of: /\$\{?NODEOS(_?BIN)?(:.*)?\}?/) != nil
    }

    /// Also with a version, as in `/usr/bin/nodeos-5.0`.
    static func isNodeos(_ path: String) -> Bool {
        let name = path.lastPathPart
        return name.hasPrefix("nodeos") && !path.contains(" -")
            && name.wholeMatch(of: /nodeos([-_.:]?v?\d[\w.-]*)?/) != nil
    }

    /// The word that is a script for another shell, as after `su eos -c`.
    var inlineScript: Int? {
        guard !isBystander else { return nil }
        let isForTmux = Launcher(words).has("tmux")
        return words.indices.dropFirst().last { index in
            ["-c", "-lc", "-ec", "--command"].contains(words[index - 1].text)
                || isForTmux && words[index].text.contains(" ")
        }
    }

    /// The word that may name another script that the command runs.
    var scriptFile: Int? {
        isBystander ? nil : words.firstIndex { $0.text.hasSuffix(".sh") } ?? (words[0].text.contains("/") ? 0 : nil)
    }
}
