// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Checks
import CommandKit
import Operations
import Testing

@testable import Console
@testable import StatusFixtures

private let grammar = Grammar(
    commands: [
        .init(
            name: "status", help: "Show every peer.",
            options: [.init(names: ["-w", "--watch"], help: "Again.", value: nil)]),
        .init(
            name: "transfer", help: "Move leadership.",
            options: [
                .init(names: ["--to"], help: "The new leader.", value: .peer),
                .init(names: ["--region"], help: "The region.", value: .region),
                .init(names: ["--reason"], help: "Why.", value: .text),
            ]),
        .init(
            name: "maintenance", help: "Keep a peer from leading.",
            arguments: [
                .init(name: "STATE", help: "Begin or end.", value: .words(["on", "off"])),
                .init(name: "PEER", help: "The peer.", value: .peer),
            ]),
        .init(name: "log", help: "Show the log.", options: [.init(names: ["--from"], help: "First.", value: .index)]),
        .init(
            name: "validate", help: "Check files.",
            arguments: [.init(name: "FILE", help: "Files.", value: .file, isRepeating: true)]),
    ] + Builtin.commands)

private func completer(_ reports: [StatusReply] = reports(of: .follower(1), .leader(), .follower(3)) + standby("west"))
    -> Completer
{
    Completer(grammar: grammar, view: ClusterView(Inspection(reports: reports)), region: "east")
}

private func reports(of fixtures: PeerFixture...) -> [StatusReply] { fixtures.map(\.report) }

@Suite struct CompleterTests {
    private func words(_ line: String, _ completer: Completer = completer()) -> [String] {
        completer.offer(line).candidates.map(\.word)
    }

    @Test func eachSubcommandIsExplainedWithItsOwnArguments() {
        let peer = Grammar.Argument(name: "PEER", help: "The peer.", value: .peer)
        var completer = completer()
        completer.grammar.commands.append(
            .init(
                name: "member", help: "",
                subcommands: [
                    .init(name: "list", help: "Show them."),
                    .init(name: "remove", help: "Remove one.", arguments: [peer]),
                ]))
        #expect(completer.help("member ", width: 80) == "  list    Show them.\n  remove  Remove one.\n")
        #expect(words("member remove ", completer) == ["1", "2", "3"])
        #expect(words("member list ", completer) == [])
    }

    @Test func commandsAreOfferedByTheirBeginning() {
        #expect(words("t") == ["transfer", "timing"])
        #expect(words("").count == grammar.commands.count)
        #expect(words("nonsense") == [])
        #expect(words("nonsense ") == [])
    }

    @Test func optionsAreOfferedOnceEach() {
        #expect(words("transfer --") == ["--to", "--region", "--reason"])
        #expect(words("transfer --to 1 --re") == ["--region", "--reason"])
        #expect(words("tr --region east --re") == ["--reason"], "a short form is the command it stands for")
        #expect(words("status -") == ["--watch"])
    }

    @Test func valuesAreCompletedFromTheLiveGroup() {
        #expect(words("transfer --to ") == ["1", "2", "3"])
        #expect(words("transfer --region west --to ") == ["1", "2", "3"])
        #expect(words("transfer --to west/") == ["west/1", "west/2", "west/3"])
        #expect(words("transfer --to ea") == ["east/1", "east/2", "east/3"])
        #expect(words("transfer --region nowhere --to ") == [])
        #expect(words("transfer --region ") == ["east", "west"])
        #expect(words("transfer --region=w") == ["--region=west"])
        #expect(words("connect ") == ["1", "2", "3", "west/1", "west/2", "west/3"])
        #expect(words("maintenance o") == ["on", "off"])
        #expect(words("maintenance on ").prefix(3) == ["1", "2", "3"])
        #expect(words("log --from ") == ["120", "110", "20"])
        #expect(completer().offer("validate ").takesFile)
        #expect(completer().offer("validate a.json ").takesFile, "validate takes several files")
    }

    @Test func watchCompletesTheCommandInside() {
        #expect(words("watch 5 st") == ["status"])
        #expect(words("watch log --from ") == ["120", "110", "20"])
        #expect(words("watch status u") == ["until"])
        #expect(words("watch status until c") == ["changes"])
        #expect(words("watch status until ok ") == [])
    }

    @Test func helpDescribesAValueThatCannotBeListed() {
        #expect(completer().help("transfer --reason ", width: 80) == "  TEXT  Why.\n")
        #expect(completer().help("maintenance ", width: 80) == "  on   Begin or end.\n  off  Begin or end.\n")
        #expect(completer().help("quit ", width: 80) == "  nothing known can come next\n")
        let lines = completer().help("", width: 40).split(separator: "\n")
        #expect(lines.allSatisfy { $0.count <= 40 } && lines.count == grammar.commands.count)
    }

    @Test func aPeerThatIsDeadIsOfferedAndSaysSo() {
        let dead = completer([missing(1)] + reports(of: .leader(), .follower(3)))
        let help = dead.help("transfer --to ", width: 80)
        #expect(help.contains("1  10.0.0.1:9988, does not answer") && help.contains("2  10.0.0.2:9988, leads"))
        #expect(words("transfer --to ", Completer(grammar: grammar)) == [])
    }

    @Test func anAbbreviationMustBeUnambiguous() throws {
        #expect(try grammar.command("st").name == "status")
        #expect(try grammar.command("log").name == "log")
        #expect(throws: CommandError.usage("t can be transfer, timing")) { try grammar.command("t") }
        #expect(throws: CommandError.usage("there is no command ; help lists all, and other programs need a shell")) {
            try grammar.command("")
        }
        let transfer = try grammar.command("transfer")
        #expect(try transfer.expanded(["--t", "2", "--reg=east"]) == ["--to", "2", "--region=east"])
        #expect(throws: CommandError.self) { try transfer.expanded(["--re", "x"]) }
        #expect(try transfer.expanded(["--", "--re", "--unknown"]) == ["--", "--re", "--unknown"])
    }
}
