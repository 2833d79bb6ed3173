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
        var lines = [
            "Install the package on each machine, copy its archive there, and run these commands as root (sudo -s)."
        ]
        if services.values.contains(where: \.isAssumed) {
            lines.append(
                "Without --nodeos-script, they assume the unit, the user and the folder of nodeos: check those.")
        }
        if !services.isEmpty {
            lines.append("The old config.ini is kept beside the new one, with .~1~ after its name.")
        }
        return SetupStep(lines)
    }

    /// - Parameter wait: a command that runs the one that stops nodeos.
    /// - Parameter replaced: the id of the member that leaves when this machine has its vote.
    func step(
        for machine: GroupPlan.Machine, heading: String? = nil, wait: ShellCommand = "", then last: [ShellCommand] = [],
        replacing replaced: Int? = nil
    ) -> SetupStep {
        let service = services[machine.name]
        // Such an archive has no record that would name the user.
        let user: ShellCommand =
            service.flatMap { $0.isAssumed || $0.configFile == nil ? " --nodeos-user \($0.owner)" : nil } ?? ""
        var commands = (service?.precondition ?? []) + ["prodha setup --install \(machine.name).tar\(user)"]
        if let service {
            commands += service.install("\(plan.folder)/nodeos.ini")
            commands += service.restart(after: wait)
        }
        commands.append(.enabling([plan.unit] + (service == nil ? [] : plan.timers(of: machine))))
        if let replaced {
            commands.append(
                "prodha member replace \(replaced) \(machine.id) \(machine.address)\(machine.memberOptions)\(plan.configOption)"
            )
        }
        let text = [heading ?? "On \(machine.address.host):"] + (service?.remarks ?? [])
        let start: ShellCommand
        if service?.isCertain ?? (machine.joins || services.values.contains(where: \.isCertain)) {
            start = "prodha setup --install \(machine.name).tar --start"
        } else if service?.manager == .unknown, service?.configFile != nil {
            // The machine then knows the command for each later restart.
            start = #"prodha setup --start --restart "${NODEOS_RESTART:?}" --install \#(machine.name).tar"#
        } else {
            return SetupStep(text, on: machine, commands + last)
        }
        return SetupStep(
            text + ["  # --start does all this:"] + commands.map { "  #   \($0)" }, on: machine, [start] + last)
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
        let wait: ShellCommand =
            old.turn.map { "prodha after-turn \($0.url) \($0.producers.joined(separator: ",")) " } ?? ""
        guard let listener = old.listener else {
            let heading =
                "If \(host) produces now, production stops with these commands there, and continues with the last:"
            // Among other producers, the chain shows the stop only in the next turn.
            let last: ShellCommand = old.turn == nil ? activate : "\(activate) --old-producer-stopped"
            return steps + [step(for: old.machine, heading: heading, wait: wait, then: [last])]
        }
        return steps + [
            SetupStep(
                ["If \(host) produces now, run this on \(operators.address.host), and leave it waiting:"],
                on: operators,
                ["\(activate) --take-over \(listener)"]),
            step(for: old.machine, heading: "Last, on \(host):", wait: wait),
            SetupStep([
                "If no nodeos produces now, the order does not matter: leave out \(old.turn == nil ? "" : "after-turn and ")--take-over, and activate last."
            ]),
        ]
    }
}
