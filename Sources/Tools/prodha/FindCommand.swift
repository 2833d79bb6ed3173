// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Console
import Operations

struct FindCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "find",
        abstract: "Look up a transaction or a block.",
        discussion: """
            Asks the peers of all regions whether a transaction is committed, waits or has expired, and whether a block is \
            in the chain. It also finds both in the record of what a forced switch has lost. Peers remember only recent \
            transactions, so "unknown" is no proof that one was never executed.

            Examples:
              prodha find 8df5b0ac59b198b418b43826572e51d2409acd90a43ec49accf8ff02d4234367
              prodha find 1034


            """
                + OutcomeKind.help(
                    [.usage, .unreachable, .denied, .badConfiguration],
                    own: [
                        .done: "it is committed, or in the chain", .failed: "the result could not be written",
                        .degraded: "it is not, or that is unknown",
                    ]))

    @Argument(
        help: ArgumentHelp("The id of a transaction or of a block, or a block's number.", valueName: "id"),
        transform: Self.searchTerm)
    var term: SearchTerm

    @OptionGroup var target: TargetOptions

    private static func searchTerm(_ text: String) throws -> SearchTerm {
        guard let term = SearchTerm(text) else { throw ValidationError("give 64 hex digits, or a block's number") }
        return term
    }

    func execute() throws {
        let result = try target.client().find(term)
        try target.print(target.report(of: SearchResult.self).text(result))
        throw ExitCode(result.exitCode)
    }
}
