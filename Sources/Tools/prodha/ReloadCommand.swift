// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import FoundationEssentials
import Glibc
import Operations
import POSIX
import PeerDaemon

struct ReloadCommand: Command, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "reload",
        abstract: "Check the files of a local peer, and make it reload them.",
        discussion: """
            Reads the configuration file as the peer would, with the peer's own command line, and the files that it \
            names. Sends SIGHUP to the peer only if there are no errors. This is what `systemctl reload prodha` \
            does. Without a process id, it reloads each peer of this machine that runs with the configuration file.

            Examples:
              prodha reload
              prodha reload $(pidof prodha)


            """
                + OutcomeKind.help(
                    [.usage],
                    own: [
                        .done: "the signal was sent", .unreachable: "there is no such peer that this user may signal",
                        .badConfiguration: "wrong configuration, the peer keeps its present settings",
                    ]))

    @Argument(help: ArgumentHelp("The peer's process id.", valueName: "pid"))
    var process: Int32?

    @Option(
        help: ArgumentHelp(
            "The file that the peer runs with. Default: /etc/prodha/group.yaml or group.json.", valueName: "file"),
        completion: .configurationFile)
    var config: String?

    var printsErrorsAsJSON: Bool { Invocation.current.defaultFormat == .json }

    func confirmation(region _: String) -> Confirmation? {
        .ofThisMachine(ConfirmationPrompt(text: "Let the peer on this machine read its files again?"))
    }

    func validate() throws {
        if process != nil, config != nil { throw ValidationError("give a process id or --config, not both") }
    }

    func execute() throws {
        if let process { return try reload(process) }
        let file = config ?? (try? usualFile())
        let peers = file.map(Self.peers(runningWith:)) ?? []
        guard !peers.isEmpty else {
            throw Self.noPeer(
                "no peer \(file.map { "with the file \($0) " } ?? "")runs on this machine, or this user cannot inspect it; "
                    + "run this as root (sudo) on the peer's own machine")
        }
        for process in peers {
            try reload(process)
            let document: Tree = ["schema_version": 1, "process": process]
            let line = printsErrorsAsJSON ? document.json() : "the peer with process id \(process) reloads its files"
            try Invocation.current.print([line].printedLines, isJSON: printsErrorsAsJSON)
        }
    }

    private func reload(_ process: Int32) throws {
        func refuse(_ reason: String) -> CommandError { Self.noPeer("process \(process) \(reason)") }
        guard process > 1, let words = ProgramArguments.read(from: "/proc/\(process)/cmdline") else {
            throw refuse("does not exist, or this user cannot inspect it")
        }
        guard let command = try? Prodha.parseAsRoot(words) as? RunCommand else { throw refuse("is no `prodha run`") }
        // Resolve relative paths from the peer's working directory, if it is accessible.
        let before = open(".", O_RDONLY | O_CLOEXEC)
        defer {
            _ = fchdir(before)
            close(before)
        }
        _ = chdir("/proc/\(process)/cwd")
        guard let configuration = try Self.asPeer(command.load) else { throw ExitCode.badConfiguration }
        if let refusal = Daemon.refusalOfReload(of: configuration) {
            throw CommandError(.badConfiguration, refusal)
        }
        guard kill(process, SIGHUP) == 0 else { throw refuse("takes no signal: \(errorText())") }
    }

    /// The processes of `prodha run` whose file is this very one, also if they see it under another path.
    private static func peers(runningWith file: String) -> [Int32] {
        func identity(_ path: String) -> [UInt]? {
            var status = stat()
            return stat(path, &status) == 0 ? [UInt(status.st_dev), UInt(status.st_ino)] : nil
        }
        // Other programs have a subcommand `run`, too, and may not survive SIGHUP.
        func name(_ process: String) -> Data? { try? Data(contentsOf: URL(filePath: "/proc/\(process)/comm")) }
        guard let wanted = identity(file), let ownName = name("self") else { return [] }
        let processes = fileNames(in: "/proc").compactMap { Int32($0) }
        return processes.sorted().filter { process in
            guard name("\(process)") == ownName, let words = ProgramArguments.read(from: "/proc/\(process)/cmdline"),
                words.first == "run", let command = try? Prodha.parseAsRoot(words) as? RunCommand,
                let own = try? asPeer(command.file)
            else { return false }
            return identity("/proc/\(process)/\(own.hasPrefix("/") ? "root" : "cwd")/\(own)") == wanted
        }
    }

    /// A peer without `--config` reads this machine's file, and not that of the console's session.
    private static func asPeer<Value>(_ body: () throws -> Value) rethrows -> Value {
        var invocation = Invocation.current
        invocation.peers.defaultSource = nil
        return try Invocation.$current.withValue(invocation, operation: body)
    }

    private static func noPeer(_ message: String) -> CommandError {
        CommandError(.unreachable, cause: .noPeer, message)
    }
}
