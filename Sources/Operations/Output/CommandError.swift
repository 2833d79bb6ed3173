// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Configuration

/// An error that ends a command.
public struct CommandError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The error's name in JSON output.
    public var name: String
    public var exitCode: Int32
    public var description: String
    /// The warnings and errors of the configuration file. Only errors of peer discovery have this list.
    public var findings: [Diagnostic]?

    package static func usage(_ message: String) -> Self { Self(name: "usage", exitCode: 64, description: message) }
    package static func unreachable(_ message: String) -> Self {
        Self(name: "unreachable", exitCode: 69, description: message)
    }
    static func denied(_ message: String) -> Self { Self(name: "unauthorized", exitCode: 77, description: message) }
    static func credentials(_ message: String) -> Self { Self(name: "credentials", exitCode: 78, description: message) }

    package static func cannotWrite(_ message: String) -> Self {
        Self(name: "cannot_write", exitCode: 74, description: message)
    }

    static func badConfiguration(_ message: String, findings: [Diagnostic]? = nil) -> Self {
        Self(name: "bad_configuration", exitCode: 78, description: message, findings: findings)
    }

    static func unknownRegion(_ name: String, known: [String]) -> Self {
        let hint = known.isEmpty ? "" : "; there is \(enumeration(known.map { printable($0) }))"
        return Self(name: "unknown_region", exitCode: 64, description: "there is no region \(printable(name))\(hint)")
    }

    public var document: Tree {
        let error: Tree =
            findings == nil
            ? ["name": name, "message": description, "exit_code": exitCode]
            : ["name": name, "message": description, "exit_code": exitCode, "findings": findings]
        return ["schema_version": 1, "error": error]
    }
}

extension CommandError {
    package init(_ message: String, name: String, exitCode: Int32) {
        self.init(name: name, exitCode: exitCode, description: message)
    }

    /// Ends a command without a message, because it is already printed or cannot be.
    package static func silent(exitCode: Int32) -> Self { Self("", name: "", exitCode: exitCode) }

    /// Writes the error to standard error, and returns the exit code.
    package func report(isJSON: Bool) -> Int32 {
        let lines = isJSON ? [document.json()] : (findings ?? []).map(\.description) + ["prodha: \(self)"]
        if !description.isEmpty { Invocation.current.sink.writeError(lines.joinedLines) }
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
