// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Configuration
import Vocabulary

/// An error that ends a command.
public struct CommandError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The error's name in JSON output.
    public var name: String
    public var exitCode: Int32
    /// The message, without the statement that nothing was changed. A command that fails later than the step that has thrown
    /// this error passes on only the reason.
    public var reason: String
    package var isRefusal: Bool = false
    /// The warnings and errors of the configuration file. Only errors of peer discovery have this list.
    public var findings: [Diagnostic]?

    /// The message tells of a `DeniedRead`.
    public private(set) var namesDenial = false

    package init(_ message: String, name: String, exitCode: Int32, findings: [Diagnostic]? = nil) {
        reason = message
        self.name = name
        self.exitCode = exitCode
        self.findings = findings
    }

    public var description: String { isRefusal ? "nothing was changed: \(reason)" : reason }

    package static func usage(_ message: String) -> Self { Self(message, name: "usage", exitCode: 64) }
    package static func unreachable(_ message: String) -> Self { Self(message, name: "unreachable", exitCode: 69) }
    package static func cannotWrite(_ message: String) -> Self { Self(message, name: "cannot_write", exitCode: 74) }
    package static func denied(_ message: String) -> Self { Self(message, name: "unauthorized", exitCode: 77) }
    package static func credentials(_ message: String) -> Self { Self(message, name: "credentials", exitCode: 78) }

    package static func denied(_ consequence: String, _ denial: DeniedRead) -> Self {
        var error = denied("\(consequence), and \(denial)")
        error.namesDenial = true
        return error
    }

    package static func badConfiguration(_ message: String, findings: [Diagnostic]? = nil) -> Self {
        Self(message, name: "bad_configuration", exitCode: 78, findings: findings)
    }

    /// - Parameter otherwise: the remedy if no command is similar.
    package static func unknownCommand(_ word: String, among names: [String], otherwise: String) -> Self {
        let remedy = likelyWord(for: word, among: names).map { "did you mean \($0)?" } ?? otherwise
        return .usage("there is no command \(printable(Scrubber.quotable(word), limit: 80)); \(remedy)")
    }

    package static func unknownRegion(_ name: String, known: [String]) -> Self {
        Self(unknownRegionText(name, known: known), name: "unknown_region", exitCode: 64)
    }

    public var document: Tree {
        var error: Tree = ["name": name, "message": description, "exit_code": exitCode]
        if let findings { error = error.updated(with: ["findings": findings]) }
        return ["schema_version": 1, "error": error]
    }

    /// Ends a command without a message, because it is already printed or cannot be.
    package static func silent(exitCode: Int32) -> Self { Self("", name: "", exitCode: exitCode) }

    /// Writes the error to standard error, and returns the exit code.
    package func report(isJSON: Bool) -> Int32 {
        // A finding may end with a line to be copied, so only the message is folded.
        let message = folded("prodha: \(self)", width: Invocation.current.errorTerminal.width)
        let text = isJSON ? document.json() + "\n" : (findings ?? []).map(\.description).printedLines + message
        if !description.isEmpty { Invocation.current.sink.writeError(text) }
        return exitCode
    }
}

extension Diagnostic: TreeValue {
    public var document: Tree {
        [
            "severity": severity.rawValue, "file": file, "line": line, "column": column, "key": key,
            "message": message, "suggestion": suggestion,
        ]
    }
}
