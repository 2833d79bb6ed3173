// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Glibc
import POSIX
import Vocabulary

/// A temporary file that the operator changes in an editor.
package struct Draft {
    /// The first that is installed. `editor` is Debian's link to the system's choice.
    private static let usualEditor: String = #""$(command -v editor || command -v nano || echo vi)""#

    package let path: String

    package init(_ text: String) throws(CommandError) {
        let folder: String = Invocation.current.environment["TMPDIR"].flatMap { $0.isEmpty ? nil : $0 } ?? "/tmp"
        path = "\(folder)/prodha-\(String(UInt64.random(in: .min ... .max), radix: 36)).yaml"
        do { try AtomicFile(path, replaces: false, isDurable: false).write(Array(text.utf8)) } catch {
            throw .cannotWrite("cannot write \(path): \(error.cause); set TMPDIR to another folder")
        }
    }

    /// Blocks until the operator has left the editor, and returns the text.
    package func edit() throws(CommandError) -> String {
        let environment: [String: String] = Invocation.current.environment
        let editor: String =
            ["VISUAL", "EDITOR"].lazy.compactMap { environment[$0] }.first { !$0.isEmpty } ?? Self.usualEditor
        guard TerminalProgram(editor + #" "$1""#, environment: environment).run(arguments: [path]) == .exit(0) else {
            throw .refused(.commandFailed, "the editor has failed; name another one in EDITOR")
        }
        guard let text = try? String(contentsOfFile: path, encoding: .utf8) else {
            throw .refused(.commandFailed, "\(path) is gone, or is not UTF-8")
        }
        return text
    }

    package func discard() { unlink(path) }
}
