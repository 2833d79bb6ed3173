// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import POSIX
import Vocabulary

/// The program that a script or unit starts as nodeos, found as that start would find it. root's own PATH
/// may lack the program, or lead to another version.
struct NodeosProgram {
    /// Those that decide which program and which libraries are run.
    static let variables = ["PATH", "LD_LIBRARY_PATH"]
    /// systemd.exec(5).
    private static let pathOfUnits = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

    /// As the command has it.
    let name: String
    private let call: ScriptCommand
    private let isOfUnit: Bool

    /// Nil if it is not known, or is in a container.
    init?(_ script: StartScript) {
        guard let call = script.commands.first(where: { $0.nodeos != nil }), let (launcher, arguments) = call.nodeos,
            !launcher.isInContainer,
            let name = call.words.dropLast(arguments.count).compactMap(\.known).last(where: ScriptCommand.isNodeos)
        else { return nil }
        (self.name, self.call, isOfUnit) = (name, call, script.unit != nil)
    }

    /// The values of `variables` with which nodeos runs. What only running the script would show stays unreplaced.
    func environment(as account: Account) -> [String: String] {
        var environment = isOfUnit ? [:] : Self.loginEnvironment(of: account)
        let (inherited, home) = (environment["PATH"] ?? Self.pathOfUnits, account.home ?? "$HOME")
        environment["PATH"] = call.searchPaths.joined(separator: ":").replacing("$PATH", with: inherited)
            .replacing("$HOME", with: home).replacing("~/", with: "\(home)/")
        return environment
    }

    /// Nil if it is not in that PATH.
    func path(in environment: [String: String]) -> String? {
        guard !name.contains("/") else { return name.resolved(in: call.folder) }
        let files = (environment["PATH"] ?? "").split(separator: ":").compactMap {
            "\($0)/\(name)".resolved(in: call.folder)
        }
        return files.first { file in
            var status = stat()
            return stat(file, &status) == 0 && status.st_mode & S_IFMT == S_IFREG && access(file, X_OK) == 0
        }
    }

    /// Whether the script certainly fails to find it. Another shell, such as that of tmux, may have a PATH of its own.
    func isMissing(for account: Account) -> Bool {
        guard !name.contains("/"), call.outer.isEmpty,
            call.nodeos?.0.has("env", "su", "sudo", "runuser", "tmux") == false
        else { return false }
        let environment = environment(as: account)
        return environment["PATH"]?.contains(where: "$`".contains) == false && path(in: environment) == nil
    }

    /// A script is started in a login shell. A profile may print text of its own, so the lines have a mark.
    private static func loginEnvironment(of account: Account) -> [String: String] {
        let print = variables.map { #"printf '\nprodha-%s\n' "\#($0)=${\#($0):-}""# }.joined(separator: "; ")
        let login: ShellCommand =
            geteuid() == 0 ? NodeosService.login(as: "\(account.name)", running: print) : "bash -lc \(print)"
        let lines = (MachineShell.output(of: "\(login) 2> /dev/null") ?? "").split(separator: "\n")
        return values(in: lines.filter { $0.hasPrefix("prodha-") }.map { $0.trimmingPrefix("prodha-") })
    }

    /// Those of `variables` among entries of the form NAME=VALUE.
    static func values(in entries: [Substring]) -> [String: String] {
        let pairs = entries.map { $0.split(separator: "=", maxSplits: 1).map(String.init) }
        return Dictionary(pairs.filter { $0.count == 2 && variables.contains($0[0]) }.map { ($0[0], $0[1]) }) { $1 }
    }
}

extension NodeosService {
    /// Refuses if the script would not find nodeos, as when only `.bashrc` extends the PATH. Call it before nodeos is stopped.
    func requireProgram() throws(CommandError) {
        guard case .script(let script) = manager, let file = try? definition(),
            let program = NodeosProgram(StartScript(file, at: file.path, read: file.neighbour)),
            let account = script.isForRoot ? Account(user: 0) : account, program.isMissing(for: account)
        else { return }
        throw .refused(
            .cannotRestartNodeos,
            "\(script.path) calls \(program.name), which is not in the PATH of a login as \(account.name). Write its whole path "
                + "into the script, or set PATH in that user's .profile, or give --restart the command that starts nodeos"
        )
    }
}
