// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Operations
import Vocabulary

/// Ties a command that changes local files to the peer of this machine.
///
/// Peer 3's nodeos has crashed, and the operator types `reinit --self 3` on the machine of peer 1, which leads. Judged by
/// peer 3, the nodeos here would be a dead follower's, and would be stopped.
struct OwnMachine {
    /// The peer that the machine's file names.
    var named: Int?
    /// The peers whose addresses the machine has. Behind NAT there is none, and a tunnel puts another one on loopback.
    var local: [(id: Int, isLoopback: Bool)]

    /// The peer of this machine, if that is evidently another one than `id`.
    func peer(insteadOf id: Int) -> Int? {
        let real = local.filter { !$0.isLoopback }.map(\.id)
        if real.count == 1 { return real[0] == id ? nil : real[0] }
        if let named { return named == id ? nil : named }
        return real.isEmpty || real.contains(id) ? nil : real[0]
    }
}

extension OwnMachine {
    init(_ configuration: Configuration, named: Int?) {
        self.init(named: named, local: configuration.peersOfThisMachine.map { ($0.id, $0.address.isLoopback) })
    }
}

extension Configuration {
    /// "peer 2 of east, on bp2 (10.0.0.2)", for the plan of a command that changes this machine.
    package var machineText: String {
        "peer \(selfID) of \(regionName), on \(Invocation.hostName)" + (selfPeer.map { " (\($0.address.host))" } ?? "")
    }
}
