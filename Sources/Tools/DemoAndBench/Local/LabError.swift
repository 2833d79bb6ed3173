// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Why a demonstration, a benchmark or a test cannot start or continue.
package struct LabError: Error, CustomStringConvertible {
    package let description: String
    /// The last lines of the log that explains the error.
    let log: [String]

    package init(_ description: String, logFile: String? = nil) {
        self.description = description
        log = logFile.map { lastLines(of: $0) } ?? []
    }
}
