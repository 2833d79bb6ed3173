// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Console
import Testing

struct UnknownCommandTests {
    private struct Root: ParsableCommand {
        static let configuration = CommandConfiguration(subcommands: [Status.self])
    }

    private struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(commandName: "status")
    }

    @Test(arguments: [
        ("switchover", "failover"), ("failback", "failover"), ("restore", "reinit"), ("list", "status"),
        ("edit-config", "config edit"),
    ])
    func theFieldsWordLeadsToTheCommand(word: String, command: String) {
        for words in [[word], ["help", word]] {
            #expect(Root.unknownCommand(in: words)?.reason.contains("; \(command) ") == true)
        }
    }

    @Test(arguments: [["help"], ["help", "status"], ["help", "--help"], ["status"]])
    func helpForAKnownCommandIsNoMistake(words: [String]) {
        #expect(Root.unknownCommand(in: words) == nil)
    }
}
