// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

// The region flag in the configuration files, and its exchange between peers, as `FlagFollowing` does it in the daemon.

extension World {
    private static let reportInterval: Int64 = 1_000_000_000

    /// The process reads its file, at start and on a reload.
    func readFile(_ host: Int) {
        hosts[host].isFileUnread = hosts[host].isStopped
        guard let isActive = hosts[host].file, !hosts[host].isStopped else { return }
        trace.add(time, host) { "reads \(isActive) in its file" }
        keep(hosts[host].replica?.readFlag(isActive), host)
        reportFlag(host)
    }

    private func keep(_ record: FlagRecord??, _ host: Int) {
        if let record = record ?? nil { submit(.flag(record), host) }
    }

    /// - Parameter other: nil for all.
    func reportFlag(_ host: Int, to other: Int? = nil) {
        guard hosts[host].file != nil, !hosts[host].isStopped, let replica = hosts[host].replica else { return }
        for to in hosts.indices where to != host && other ?? to == to {
            guard let connection = network[to, host].established, network[host, to].cuts == 0 else { continue }
            let delay = Int64.random(in: plan.network.delay, using: &random) + network[host, to].slowness
            let arrival = max(time + delay, network[host, to].lastArrival + 1)
            agenda.add(.flag(from: host, to: to, connection: connection, replica.flagReport), at: arrival)
        }
    }

    func hearFlag(_ edit: FlagState?, from: Int, to: Int, _ connection: Int) {
        guard network[from, to].established == connection, !hosts[to].isStopped else { return }
        hosts[to].replica?.hear(edit, from: PeerID(from + 1))
    }

    /// Once a second.
    func reportFlag(_ host: Int, _ life: Int) {
        guard hosts[host].life == life, hosts[host].replica != nil else { return }
        agenda.add(.reportFlag(host: host, life: life), at: time + Self.reportInterval)
        guard !hosts[host].isStopped else { return }
        reportFlag(host)
        keep(hosts[host].replica?.readFlag(), host)
        followFiles(host)
    }

    /// A run without files has no reports, and its new group must start by itself all the same.
    func activateNewGroup() {
        guard let leader = newestLeader, hosts[leader].file == nil, !hosts[leader].isStopped,
            hosts[leader].replica?.state.awaitsFirstActivation == true
        else { return }
        followFiles(leader)
    }

    private func followFiles(_ host: Int) {
        let now = hosts[host].clock.reading(at: time)
        guard let replica = hosts[host].replica else { return }
        if let successor = replica.successorByFiles(at: now) {
            trace.add(time, host) { "hands over because of its file" }
            return operate(host, .transfer(to: successor))
        }
        guard var change = replica.changeByFiles(at: now) else { return }
        if change.activity == .active {
            guard replica.regions.objection(toActivating: replica.state, at: now) == nil else { return }
            // Beside nodeos a region begins where the chain is.
            change.base = chainHead()
        }
        trace.add(time, host) { "follows the files: \(change.activity), \(change.act?.from ?? "")" }
        hand(.region(change), to: host, at: now)
        onChangeByFiles()
    }
}
