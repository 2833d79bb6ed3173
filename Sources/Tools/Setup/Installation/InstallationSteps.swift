// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Vocabulary

/// A paragraph for the operator, with its commands.
struct SetupStep: Hashable, Sendable, Codable {
    var text: [String]
    /// Nil if the commands belong to no machine of the group.
    var host: String?
    var commands: [String]

    init(_ text: [String], on machine: GroupPlan.Machine? = nil, _ commands: [ShellCommand] = []) {
        (self.text, host, self.commands) = (text, machine?.address.host, commands.map(\.description))
    }

    var lines: [String] { text + ShellCommand.lines(commands.map(ShellCommand.init(stringLiteral:))) }
}

extension ShellCommand {
    static func enabling(_ units: [String]) -> Self { units.reduce("systemctl enable --now") { "\($0) \($1)" } }
}

/// The commands that put the archives of `prodha setup` to work, in an order that keeps the chain going.
struct InstallationSteps {
    /// The machine whose plain nodeos produces now.
    struct Producer {
        var machine: GroupPlan.Machine
        var listener: HostPort?
        /// Nil if it makes all blocks, or has no chain API.
        var turn: Turn?
    }

    /// The turn after which a plain nodeos can be restarted.
    struct Turn: Codable {
        var url: String
        var producers: [String]
    }

    let plan: GroupPlan
    /// By the name of each machine that has a nodeos.
    let services: [String: NodeosService]

    var preface: SetupStep {
        var lines = ["Install the package on each machine, copy its archive there, and run these commands as root."]
        if !services.isEmpty {
            lines.append("The old config.ini is kept beside the new one, with .~1~ after its name.")
        }
        if services.values.contains(where: { $0.isAssumed || $0.manager == .unknown && !$0.isInContainer }) {
            lines.append("If no systemd unit runs nodeos, add --nodeos-script with the path of its start script.")
        }
        return SetupStep(lines)
    }

    static func start(of machine: GroupPlan.Machine) -> ShellCommand {
        "prodha setup --install \(machine.name).tar --start"
    }

    func step(for machine: GroupPlan.Machine, heading: String? = nil, then last: [ShellCommand] = []) -> SetupStep {
        let service: NodeosService? = services[machine.name]
        var text: [String] = [heading ?? "On \(machine.address.host):"]
        if let moved = service?.movedOptions { text.append("First remove \(moved) from nodeos's command line.") }
        guard service?.manager == .unknown, service?.isInContainer == true else {
            return SetupStep(text, on: machine, [Self.start(of: machine)] + last)
        }
        return SetupStep(
            text + ["Set NODEOS_RESTART to the command that restarts nodeos's container."], on: machine,
            [#"prodha setup --start --restart "${NODEOS_RESTART:?}" --install \#(machine.name).tar"#] + last)
    }

    /// - Parameter preparation: what must be done before the group produces.
    func start(after old: Producer?, preparation: [SetupStep]) -> [SetupStep] {
        let script = SetupStep(["If you have a failover script, switch it off for good."])
        let others = plan.machines.filter { $0 != old?.machine }.map { step(for: $0) }
        let steps = preparation + (old == nil ? [] : [script]) + [preface] + others
        let region = old?.machine.region ?? plan.regions[0].name
        let operators = plan.machines.first { $0.region == region && $0 != old?.machine } ?? plan.machines[0]
        let activate: ShellCommand = "prodha activate\(plan.configOption)"
        guard let old else {
            return steps + [SetupStep(["Then, on \(operators.address.host):"], on: operators, [activate])]
        }
        let host = old.machine.address.host
        guard let listener = old.listener else {
            let heading =
                "If \(host) produces now, production stops with these commands there, and continues with the last:"
            // Among other producers, the chain shows the stop only in the next turn.
            let last: ShellCommand = old.turn == nil ? activate : "\(activate) --old-producer-stopped"
            return steps + [step(for: old.machine, heading: heading, then: [last])]
        }
        return steps + [
            SetupStep(
                [
                    "If no nodeos produces now, leave out --take-over, and activate last.",
                    "If \(host) produces now, run this on \(operators.address.host), and leave it waiting:",
                ], on: operators, ["\(activate) --take-over \(listener)"]),
            step(for: old.machine, heading: "Last, on \(host):"),
        ]
    }
}
