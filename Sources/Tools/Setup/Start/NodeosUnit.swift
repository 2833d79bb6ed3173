// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import POSIX
import Vocabulary

/// A systemd unit that may run nodeos, as systemd describes it now.
struct NodeosUnit: Equatable {
    /// Without `.service`.
    var name: String
    /// The user whose own service manager runs it.
    var owner: String?

    var systemctl: ShellCommand { owner.map { "systemctl --user -M \($0)@" } ?? "systemctl" }

    /// Without those that are empty, and empty if systemd does not answer.
    func properties(_ names: ShellCommand) -> [String: String] {
        Dictionary(SystemdUnit.settings(in: show(names)).filter { !$0.value.isEmpty }.map { ($0.name, $0.value) }) {
            "\($0) \($1)"
        }
    }

    private func show(_ names: ShellCommand) -> String {
        MachineShell.output(of: "\(systemctl) show -p \(names) \(name) 2> /dev/null") ?? ""
    }

    var isConfined: Bool { SystemdUnit(show("ProtectSystem,ReadOnlyPaths,TemporaryFileSystem")).isConfined }

    /// The files that decide with which arguments it starts nodeos. Empty if systemd knows no such unit.
    var files: [String] {
        properties("FragmentPath,DropInPaths,EnvironmentFiles,ExecStart").flatMap { name, value in
            name == "ExecStart"
                ? value.matches(of: /path=(\/\S+)/).map(\.1) : value.split(separator: " ").filter { $0.hasPrefix("/") }
        }.map(String.init)
    }
}

extension NodeosUnit {
    /// The unit that a file is named for. Nil if the name is that of no unit, or of a template without its instance.
    init?(file: String) {
        guard let name = file.lastPathPart.wholeMatch(of: /(.*[^@])\.(?:service|container)/)?.1 else { return nil }
        self.init(name: String(name), owner: file.contains("/.config/") ? file.homeFolder?.lastPathPart : nil)
    }

    /// The unit that a process is in, from the text of its `/proc/PID/cgroup` (cgroups(7)).
    init?(controlGroups: String) {
        guard let path = controlGroups.matches(of: /(?m)^\d+:(?:name=systemd)?:(.*\.service)$/).first?.1,
            !String(path).lastPathPart.hasPrefix("user@")
        else { return nil }
        let user: Substring? = path.firstMatch(of: /\/user@(\d+)\.service\//)?.1
        self.init(
            name: String(String(path).lastPathPart.dropLast(".service".count)),
            owner: user.map { Account(named: String($0))?.name ?? String($0) })
    }

    /// Whether it exists to run this nodeos. One that was started from cron or a login is in a unit, too, and a stop of that
    /// would end much else.
    func runs(_ process: NodeosProcess) -> Bool {
        let wrappers: [NodeosProcess] = process.ancestors.prefix { ["sh", "bash", "dash"].contains($0.programName) }
        let main: String? = properties("MainPID")["MainPID"]
        return ([process] + wrappers).contains { "\($0.id)" == main }
    }
}
