// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import ArgumentParser
import Console
import Glibc
import Operations

struct ConsoleCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "console",
        abstract: "Work with a running group in an interactive session.",
        discussion: """
            A session has the commands of the command line, with short forms, completion and help for the present line \
            (?). Its prompt shows the state of the connected peer, and events in the group appear above the line. It \
            is read-only until `enable`, and asks before it changes production. ^C stops waiting for an answer, but \
            does not undo a request that a peer has received. A switch between regions continues when the session \
            ends; `attach` follows it.

            Without a terminal, or with --command, commands are carried out without questions until one fails, whose \
            exit code is returned. Typed lines are kept in $XDG_STATE_HOME/prodha/lines.

            Examples:
              prodha console
              prodha console -c status -c "log -n 3"

            Exit codes: 0 the session was ended, or all commands succeeded; 64 usage; 74 the transcript cannot be \
            written; 78 the configuration file cannot be used.
            """)

    @Argument(
        help: ArgumentHelp(
            "The peer to connect to: an id, REGION/ID or an API. Default: the leader.", valueName: "peer"),
        completion: .peers)
    var to: String?

    @Option(
        name: [.customShort("c"), .customLong("command")],
        help: ArgumentHelp("Run this command and exit. Can be repeated.", valueName: "command"))
    var commands: [String] = []

    @Flag(help: "Without a terminal: continue after a command that failed.")
    var keepGoing = false

    @Option(
        help: ArgumentHelp("Append all input and output to this file, with times.", valueName: "file"),
        completion: .file())
    var transcript: String?

    @OptionGroup var target: TargetOptions

    func execute() throws {
        let invocation = Invocation.current
        let environment = invocation.environment
        // An API in place of a peer's name is enough to find the group.
        let hasNoSource =
            target.config == nil && target.peer == nil
            && ["PRODHA_CONFIG", "PRODHA_PEER"].allSatisfy { (environment[$0] ?? "").isEmpty }
        var found = target
        if hasNoSource, let to, Int(to) == nil { found.peer = to }
        let options = try SessionOptions(
            root: Prodha.self,
            // The session's commands inherit --no-color through the environment.
            environment: target.noColor ? environment.merging(["NO_COLOR": "1"]) { $1 } : environment,
            source: found.source(), credentials: target.credentials.choice, peer: hasNoSource ? nil : to,
            timeout: target.timeout.duration, format: target.output, transcript: transcript)
        if commands.isEmpty, isatty(STDIN_FILENO) == 1, invocation.terminal.kind != .none {
            throw ExitCode(try ConsoleLoop(options).run())
        }
        throw ExitCode(try Script.run(commands.isEmpty ? nil : commands, keepsGoing: keepGoing, options))
    }
}
