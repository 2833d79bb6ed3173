// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import ArgumentParser
import CommandKit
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


            """
                + OutcomeKind.help(
                    [.usage, .denied, .badConfiguration],
                    own: [
                        .done: "the session was ended, or all commands succeeded",
                        .unreachable: "no peer could be asked for the named one, or that of a script does not answer",
                        .cannotWrite: "the transcript cannot be written",
                    ]))

    @Argument(
        help: ArgumentHelp(
            "The peer to connect to: 2, west/2, west-2 or an address. Default: the leader.", valueName: "peer"),
        completion: .peers)
    var to: PeerName?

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

    /// The commands of the session explain a refused token themselves.
    var codesOfDenial: [ExitCode] { [.unreachable] }
    private var choice: TargetChoice { target.choice }
    private var firstPeer: PeerName? { to ?? choice.peerName }

    func validate() throws {
        if to != nil, choice.peerName != nil { throw ValidationError("name the peer once, with or without --peer") }
    }

    /// An address is enough to find the group, unless this machine's group has a peer there. The address may be that
    /// of its peer port, and its API may listen on loopback only.
    private func source(_ environment: [String: String]) throws -> PeerSource {
        let isSourceGiven =
            choice != TargetChoice() || ["PRODHA_CONFIG", "PRODHA_PEER"].contains { environment[$0]?.isEmpty == false }
        guard !isSourceGiven, let to else { return try choice.source(environment: environment) }
        if to.isAddress, let usual = try? choice.source(environment: environment),
            (try? target.client(for: usual).locate(to)) != nil
        {
            return usual
        }
        return try TargetChoice(peer: to).source(environment: environment)
    }

    func execute() throws {
        let invocation = Invocation.current
        let environment = invocation.environment
        let options = try SessionOptions(
            root: Prodha.self,
            // The session's commands inherit --no-color through the environment.
            environment: target.noColor ? environment.merging(["NO_COLOR": "1"]) { $1 } : environment,
            source: source(environment), credentials: target.credentials.choice, peer: firstPeer,
            timeout: target.timeout.duration, format: target.output, transcript: transcript)
        if commands.isEmpty, isatty(STDIN_FILENO) == 1, invocation.terminal.kind != .none {
            throw ExitCode(try ConsoleLoop(options).run())
        }
        throw ExitCode(try Script.run(commands.isEmpty ? nil : commands, keepsGoing: keepGoing, options))
    }
}
