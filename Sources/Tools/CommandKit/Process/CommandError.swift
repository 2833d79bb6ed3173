// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Configuration
import Vocabulary

/// An error that ends a command.
public struct CommandError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Nil if the exit code says all.
    public let cause: FailureCause?
    public let exitCode: Int32
    /// The message, without the statement that the command had no effect. A command that fails later than the step that has thrown
    /// this error passes on only the reason.
    public var reason: String { paragraph(sentences) }
    private var sentences: [String]
    private var isRefusal: Bool = false
    /// The warnings and errors of the configuration file. Only errors of peer discovery have this list.
    public var findings: [Diagnostic]?

    /// The message tells of a `DeniedRead`.
    public private(set) var namesDenial = false

    package init(_ kind: OutcomeKind, cause: FailureCause? = nil, _ message: String, findings: [Diagnostic]? = nil) {
        self.init(message, cause: cause, exitCode: kind.exitCode, findings: findings)
    }

    /// Passes on the exit code of another command or of the daemon's code.
    package init(_ message: String, cause: FailureCause? = nil, exitCode: Int32, findings: [Diagnostic]? = nil) {
        sentences = [message]
        self.cause = cause
        self.exitCode = exitCode
        self.findings = findings
    }

    /// The error's name in JSON output.
    public var name: String { cause?.name ?? kind.rawValue }
    public var kind: OutcomeKind { OutcomeKind.allCases.first { $0.exitCode == exitCode } ?? .failed }
    public var description: String { isRefusal ? kind.withoutEffect(reason) : reason }

    /// The command ends before it has changed anything, and its message says so.
    package static func refused(
        _ cause: FailureCause, _ reason: String, as kind: OutcomeKind = .refused, findings: [Diagnostic]? = nil
    ) -> Self {
        var error: Self = Self(kind, cause: cause, reason, findings: findings)
        error.isRefusal = true
        return error
    }

    /// The same error, with a sentence about what only the caller knows.
    package func followed(by sentence: String) -> Self {
        var error: Self = self
        error.sentences.append(sentence)
        return error
    }

    package static func notConfirmed(_ reason: String = "it was not confirmed") -> Self {
        .refused(.notConfirmed, reason)
    }

    package static func usage(_ message: String) -> Self { Self(.usage, message) }
    package static func halfway(_ message: String) -> Self { Self(.halfway, message) }
    package static func unreachable(_ message: String) -> Self { Self(.unreachable, message) }
    package static func cannotWrite(_ message: String) -> Self { Self(.cannotWrite, message) }
    package static func denied(_ message: String) -> Self { Self(.denied, cause: .unauthorized, message) }
    package static func credentials(_ message: String) -> Self { Self(.badConfiguration, cause: .credentials, message) }
    package static func commandFailed(_ message: String) -> Self { Self(.failed, cause: .commandFailed, message) }

    package static func denied(_ consequence: String, _ denial: DeniedRead) -> Self {
        var error = denied("\(consequence), and \(denial)")
        error.namesDenial = true
        return error
    }

    package static func badConfiguration(_ message: String, findings: [Diagnostic]? = nil) -> Self {
        Self(.badConfiguration, message, findings: findings)
    }

    /// The words that the field or other tools use for a task, with the command that does it here.
    private static let usualWords: [String: String] = [
        "switchover": "failover --region REGION moves production to another region, and transfer to another machine",
        "failback": "failover --region REGION moves production back",
        "drill": "failover --region REGION --drill makes one",
        "restore": "reinit restores a nodeos from a snapshot",
        "list": "status shows the peers, and member list their addresses",
        "edit-config": "config edit changes the group's settings",
        "show-config": "config show shows the group's settings",
        "validate": "prodha validate checks the files",
    ]

    /// - Parameter otherwise: the remedy if no command is similar.
    package static func unknownCommand(_ word: String, among names: [String], otherwise: String) -> Self {
        let remedy = usualWords[word] ?? likelyWord(for: word, among: names).map { "did you mean \($0)?" } ?? otherwise
        return .usage("there is no command \(printable(Scrubber.quotable(word), limit: 80)); \(remedy)")
    }

    package static func unknownRegion(_ name: String, known: [String]) -> Self {
        Self(.usage, cause: .unknownRegion, unknownRegionText(name, known: known))
    }

    public var document: Tree {
        var error: Tree = ["name": name, "message": description, "exit_code": exitCode]
        if let findings { error = error.updated(with: ["findings": findings]) }
        return ["schema_version": 1, "error": error]
    }

    /// Ends a command without a message, because it is already printed or cannot be.
    package static func silent(exitCode: Int32) -> Self { Self("", exitCode: exitCode) }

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
