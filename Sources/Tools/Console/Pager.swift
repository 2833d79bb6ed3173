// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import POSIX

/// The program that shows a result which is longer than the screen.
struct Pager {
    /// The first that is installed. `more` is part of every system.
    private static let usual = #""$(command -v less || command -v pager || echo more)""#

    private let command: String
    private let environment: [String: String]

    /// Nil if the operator has switched it off with an empty variable.
    init?(environment: [String: String]) {
        command = environment["PRODHA_PAGER"] ?? environment["PAGER"] ?? Self.usual
        guard !command.trimmed.isEmpty else { return nil }
        // R passes colours on, and X leaves the text on the screen, where its commands can be copied.
        self.environment = environment.merging(["LESS": "FRX"]) { own, _ in own }
    }

    /// Whether the text and a prompt below it need more rows than there are.
    static func isLong(_ text: String, rows: Int, columns: Int) -> Bool {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        return rows > 1 && Screen.height(of: lines, columns: columns) > rows
    }

    /// Blocks until the operator has left the pager. Returns false if it has failed, and so may have shown nothing.
    func show(_ text: String) -> Bool {
        guard let input = try? makePipe() else { return false }
        let ending: Child.Ending? = TerminalProgram(command, environment: environment).run(input: input.read) {
            close(input.read)
            // It fails if the operator quits early.
            try? StandardOutput.write(text, to: input.write)
            close(input.write)
        }
        // The last two are a pager that the operator has left with ^C.
        return [.exit(0), .unknown, .signal(SIGINT), .exit(128 + SIGINT)].contains(ending)
    }
}
