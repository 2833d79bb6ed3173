// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import Networking
import Operations
import POSIX
import Vocabulary

/// Runs shell commands as root on the group's machines, over the operator's own ssh and sudo. Secrets go only through
/// standard input.
///
/// A command gets no terminal and ignores SIGPIPE, so it runs to its end even if this process or its connection does not.
final class RemoteShell {
    private enum Access {
        case root, sudo
        case password(String)
    }

    private static let passwordTries: Int = 3

    /// Under sudo, the operator's keys and hosts are still those of the login.
    private let login: Account? =
        geteuid() == 0 ? Invocation.current.environment["SUDO_USER"].flatMap(Account.init(named:)) : nil
    /// For the sockets through which all commands on a machine share one login.
    private let folder: String
    private var access: [String: Access] = [:]
    private var ownHosts: Set<String> = []
    private var lastPassword: String?

    init() throws(CommandError) {
        var template: [CChar] = Array("/tmp/prodha-ssh.XXXXXX".utf8CString)
        guard let path = mkdtemp(&template).map({ String(cString: $0) }),
            login.map({ chown(path, $0.user, $0.group) }) ?? 0 == 0
        else { throw .cannotWrite("a folder in /tmp", number: errno) }
        folder = path
        signal(SIGPIPE, SIG_IGN)
    }

    deinit {
        for host in access.keys where !ownHosts.contains(host) { _ = try? job(ssh(host, ["-O", "exit"])).finish() }
        try? FileManager.default.removeItem(atPath: folder)
    }

    private func ssh(_ host: String, _ options: [String] = []) -> [String] {
        let settings: [String] = [
            "ConnectTimeout=15", "ServerAliveInterval=15", "ControlMaster=auto", "ControlPersist=600",
            "ControlPath=\(folder)/%C",
        ]
        return ["ssh", "-T"] + settings.flatMap { ["-o", $0] } + options + ["--", host]
    }

    private func job(_ words: [String], isLocal: Bool = false) throws(CommandError) -> CapturedJob {
        // ssh asks for passphrases on the terminal. A command on this machine must not get the terminal's ^C.
        guard let login, !isLocal else { return try CapturedJob(words, isolation: isLocal ? .session : .none) }
        return try login.perform { try CapturedJob(words, isolation: .none) }
    }

    private func job(_ command: ShellCommand, on host: String) throws(CommandError) -> CapturedJob {
        let isLocal: Bool = ownHosts.contains(host)
        return try job((isLocal ? ["sh", "-c"] : ssh(host)) + [command.description], isLocal: isLocal)
    }

    /// Logs in, and finds out what sudo needs there.
    func connect(to address: HostPort) throws(CommandError) {
        let host: String = address.host
        guard access[host] == nil else { return }
        if address.isOfThisMachine { ownHosts.insert(host) }
        let test: String = #"[ "$(id -u)" = 0 ] && exit 10; command -v sudo || exit 11; sudo -n -k true || exit 12"#
        let answer: CapturedJob.Result = try job("sh -c \(test)", on: host).finish()
        switch answer.code {
        case 0: access[host] = .sudo
        case 10: access[host] = .root
        case 11: throw .denied("\(host) has no sudo; install it, or log in as root with a line User in ~/.ssh/config")
        case 12: access[host] = .password(try password(for: host))
        default:
            throw .unreachable(
                "cannot log in on \(host): \(answer.lastLines()). Make `ssh \(host)` work, and repeat this")
        }
    }

    private func password(for host: String) throws(CommandError) -> String {
        var reason: String = "it asks for a password, and this command has no terminal"
        for attempt in 0...Self.passwordTries {
            if attempt > 0 {
                guard isatty(STDIN_FILENO) == 1 else { break }
                lastPassword = Self.askSilently("Password for sudo on \(host): ")
            }
            guard let password = lastPassword else { continue }
            let answer: CapturedJob.Result = try job("sudo -S -k -p '' true", on: host).send("\(password)\n".utf8)
                .finish()
            if answer.code == 0 { return password }
            reason = answer.lastLines()
        }
        throw .denied("cannot use sudo on \(host): \(reason)")
    }

    /// Bash gives the terminal its echo back after ^C, too. getpass(3) would switch ^C off.
    private static func askSilently(_ question: String) -> String? {
        let script: String = shell(
            #"{ IFS= read -rsp \#(question) p; echo >&2; } < /dev/tty 2> /dev/tty && echo "=$p""#)
        let answer: CapturedJob.Result? = try? CapturedJob(["bash", "-c", script], isolation: .none).finish()
        return answer?.code == 0 ? answer?.lines.last.map { String($0.dropFirst()) } : nil
    }

    /// The job's input stays open until `finish`.
    func start(_ script: ShellCommand, on host: String) throws(CommandError) -> CapturedJob {
        let command: ShellCommand = "bash -c \(shell("trap '' PIPE; \(script)"))"
        switch access[host] {
        case .root?: return try job(command, on: host)
        case .sudo?, nil: return try job("sudo -n -- \(command)", on: host)
        case .password(let text)?: return try job("sudo -S -k -p '' -- \(command)", on: host).send("\(text)\n".utf8)
        }
    }
}
