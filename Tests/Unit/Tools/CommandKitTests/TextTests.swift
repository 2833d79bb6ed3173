// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Foundation
import Operations
import ScratchFiles
import Testing
import Vocabulary

@testable import CommandKit

/// What bash prints for a script, as if it were pasted: a failure does not end the shell.
@Suite struct ShellCommandTests {
    @Test(arguments: [
        "", "main net", "a;echo${IFS}ran;", "it's", "a\\'; echo ran", "$(echo ran)", "`echo ran`", "*", "~", "#a",
        "{a,b}",
        "[::1]:8988", "a\nb'\n", "\u{1b}[2J7", "a\u{202e}b", "'\u{301}", "a\u{a0}b", "!!", "=ls", "\"",
    ])
    func theShellPassesEveryValueOnUnchanged(_ value: String) throws {
        let command = shell("printf '<%s>' \(value) a\(value)b")
        #expect(command.isPrintable)
        #expect(try Array(bash(command).utf8) == Array("<\(value)><a\(value)b>".utf8))
    }

    @Test(arguments: ["/etc/nodeos/config.ini", "east-1.tar", "prodha@2", "10.0.0.1:9876", "a,b", "/home/josé/a_b"])
    func ordinaryValuesGetNoQuotes(_ value: String) { #expect(shell("ls \(value)") == "ls " + value) }

    @Test func pastedLinesStopAtTheFirstFailure() throws {
        func output(_ commands: ShellCommand...) throws -> String {
            try bash(ShellCommand.lines(commands).joined(separator: "\n"))
        }
        #expect(try output("echo a", "true", "echo b") == "a\nb\n")
        #expect(try output("echo a", "false", "echo b") == "a\n")
    }

    @Test func aValueWithALeadingDashIsNoOption() {
        let value = "-R x"
        #expect(shell("chmod 600 \(value)") == "chmod 600 './-R x'")
        #expect(shell("prodha resume --region \(value)") == "prodha resume --region='-R x'")
        #expect(shell("systemctl start prodha@\(value)") == "systemctl start prodha@'-R x'")
    }
}

@Suite struct TerminalTextTests {
    private static let foreign = "a\u{1b}[31m\r\u{7f}\u{9b}\u{202e}\u{e0041}\nb"
    private static let masked = "a?[31m??????b"

    @Test func onlyOwnSequencesAreWritten() throws {
        let pipe = Pipe()
        let text = Style.coloured.red("x\u{1b}[0m\r\u{9b}\u{202e}") + "\t\u{241b}[2J\n"
        try StandardOutput.write(text, to: pipe.fileHandleForWriting.fileDescriptor)
        try pipe.fileHandleForWriting.close()
        let written = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        #expect(written == "\u{1b}[31mx?[0m???\u{1b}[0m\t\u{241b}[2J\n")
    }

    @Test func noValueForgesALine() {
        #expect([Self.foreign].printedLines == Self.masked + "\n")
        #expect(wrapped(Self.foreign, width: 80) == [Self.masked])
        #expect(folded(Self.foreign, width: 80) == Self.masked + "\n")
        #expect(tsvRow([Self.foreign + "\t"]) == Self.masked + "?\n")
        #expect(ConfirmationPrompt(text: Self.foreign).prompt == Self.masked + " [y/N] ")
        #expect(Diagnostic(file: Self.foreign, error: "x").description == Self.masked + ":1:1: error: x")
    }

    @Test func documentsKeepEveryCharacterAsAnEscape() throws {
        let encoded = printableJSON(Array(try JSONEncoder().encode(Self.foreign)))
        for json in [Tree.string(Self.foreign).json(), String(decoding: encoded, as: UTF8.self)] {
            #expect(json.isPrintable)
            #expect(try JSONDecoder().decode(String.self, from: Data(json.utf8)) == Self.foreign)
        }
        #expect(Tree.string("\u{202e}\u{e0041}").yaml() == #""\u202e\U000e0041""# + "\n")
    }
}
