// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension GroupPlan {
    /// The ports that each machine's firewall must admit, and from where.
    /// - Parameter gate: where the group's other gates connect to that of a machine.
    func firewallStep(gate: @escaping (Machine) -> HostPort?) -> SetupStep {
        let callers = regions.count > 1 ? "all machines, clients and Prometheus" : "its region, clients and Prometheus"
        let uses: [(from: String, port: (Machine) -> Int?)] = [
            ("the other machines of its region", { $0.address.port }),
            ("the other machines that have a nodeos", { gate($0)?.port }),
            (callers, { isAPIOpen ? Self.api($0).port : nil }),
        ]
        let lines = uses.flatMap { use in
            machines.grouped(by: use.port).compactMap { port, sharing -> String? in
                let place =
                    sharing == machines
                    ? "each machine"
                    : sharing == guarded ? "each machine with a nodeos" : enumeration(sharing.map(\.address.host))
                return port.map { "  \($0) on \(place), from \(use.from)" }
            }
        }
        return SetupStep(["Open these TCP ports in the firewalls:"] + lines)
    }
}
