// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import Node
import Operations
import POSIX

struct ReloadCommand: Command {
    static let configuration = CommandConfiguration(
        commandName: "reload",
        abstract: "Check the files of a local peer, and make it reload them.",
        discussion: """
            Reads the configuration file as the peer would, with the peer's own command line, and the files that it \
            names. Sends SIGHUP to the peer only if there are no errors. This is what `systemctl reload prodha@1` \
            does.

            Example:
              prodha reload $(pidof prodha)

            Exit codes: 0 the signal was sent; 64 usage; 69 the process is not a peer of this user; 78 wrong \
            configuration, the peer keeps its present settings.
            """)

    @Argument(help: ArgumentHelp("The peer's process id.", valueName: "pid"))
    var process: Int32

    func execute() throws {
        func refuse(_ reason: String) -> CommandError {
            CommandError("process \(process) \(reason)", name: "no_peer", exitCode: ExitCode.unreachable.rawValue)
        }
        guard process > 1, let words = ProgramArguments.read(from: "/proc/\(process)/cmdline") else {
            throw refuse("does not exist, or this user cannot inspect it")
        }
        guard let command = try? Prodha.parseAsRoot(words) as? RunCommand else { throw refuse("is no `prodha run`") }
        // Resolve relative paths from the peer's working directory, if it is accessible.
        _ = chdir("/proc/\(process)/cwd")
        guard let configuration = try command.load() else { throw ExitCode.badConfiguration }
        if let refusal = Daemon.refusalOfReload(of: configuration) {
            throw CommandError(refusal, name: "bad_configuration", exitCode: ExitCode.badConfiguration.rawValue)
        }
        guard kill(process, SIGHUP) == 0 else { throw refuse("takes no signal: \(errorText())") }
    }
}
