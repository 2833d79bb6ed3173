// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Vocabulary

/// The commands that put the archives of `prodha setup` to work, in an order that keeps the chain going.
struct InstallationSteps {
    /// The machine whose plain nodeos produces now.
    struct Producer {
        var machine: GroupPlan.Machine
        var listener: HostPort?
        var http: HostPort?
        /// Nil if it makes all blocks.
        var names: [String]?
    }

    private static let usualConfigFile = "/etc/nodeos/config.ini"

    let plan: GroupPlan
    let hasNodeos: Bool
    /// The `config.ini` that setup has read. A relative path is taken for a copy.
    var configFile: String?

    private var target: String {
        configFile.flatMap { $0.hasPrefix("/") && $0.hasSuffix(".ini") ? $0 : nil } ?? Self.usualConfigFile
    }

    var preface: [String] {
        ["Install the package on each machine, copy its archive there, and run these commands as root."]
            + (hasNodeos
                ? [
                    "They assume that the unit and the user of nodeos are called nodeos, and that it reads",
                    "\(target). The old file is kept beside it, with .~1~ after its name.",
                ] : [])
    }

    /// - Parameter restartPrefix: a command that runs the restart of nodeos.
    private func commands(for machine: GroupPlan.Machine, restartPrefix: ShellCommand = "") -> [ShellCommand] {
        var commands: [ShellCommand] = ["tar -xkf \(machine.name).tar -C \(UsualFile.folder)"]
        if hasNodeos, !machine.isWitness {
            commands += [
                "install --backup=numbered -m 600 -o nodeos \(plan.folder)/nodeos.ini \(target)",
                "\(restartPrefix)systemctl restart nodeos",
            ]
        }
        return commands + ["systemctl enable --now \(plan.unit(of: machine))"]
    }

    func section(for machine: GroupPlan.Machine) -> [String] {
        ["", "On \(machine.address.host):"] + ShellCommand.lines(commands(for: machine))
    }

    func start(after old: Producer?) -> [String] {
        let lines = preface + plan.machines.filter { $0 != old?.machine }.flatMap(section)
        let region = old?.machine.region ?? plan.regions[0].name
        let operators = plan.machines.first { $0.region == region && $0 != old?.machine } ?? plan.machines[0]
        let activate: ShellCommand = "prodha activate\(plan.configOption)"
        guard let old else {
            return lines + ["", "Then, on \(operators.address.host):"] + ShellCommand.lines([activate])
        }
        let host = old.machine.address.host
        let wait = old.names.flatMap { names in
            old.http.map { http -> ShellCommand in "prodha after-turn http://\(http) \(names.joined(separator: ",")) " }
        }
        let last = commands(for: old.machine, restartPrefix: wait ?? "")
        guard let listener = old.listener else {
            return lines + [
                "", "If \(host) produces now, production stops with these commands there, and goes on with the last:",
            ]
                + ShellCommand.lines(last + [activate])
        }
        var ending = ["", "If \(host) produces now, run this on \(operators.address.host), and leave it waiting:"]
        ending += ShellCommand.lines(["\(activate) --take-over \(listener)"])
        ending += ["", "Last, on \(host):"] + ShellCommand.lines(last)
        return lines + ending + ["", "If no nodeos produces now, do \(host) first, and leave out --take-over."]
    }
}
