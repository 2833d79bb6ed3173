// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

// Operators who change the shared configuration, and its way between the regions, as `ConfigurationSync` has it in the daemon.

/// The changes that a group's operators have asked for.
struct SettingChanges {
    var open: [Ticket: [SharedConfiguration.Entry]] = [:]
    /// Those that were reported done, each with the entry that has it.
    var done: [(index: LogIndex, entries: [SharedConfiguration.Entry])] = []

    var all: [SharedConfiguration.Entry] { done.flatMap(\.entries) }
}

extension World {
    /// Sets or unsets one of a few keys, or adds or revokes one of a few tokens, so that changes collide.
    func changeSharedSetting(_ host: Int) {
        guard let replica = hosts[host].replica else { return }
        let name = "\(random.pick([1, 2, 3]))"
        let item: SharedConfiguration.Item =
            random.chance(1, in: 3)
            ? .token(hash: name, name: name, random.pick([.operating, .reading, .revoked]))
            : .setting(key: name, value: random.chance(1, in: 4) ? nil : "\(tickets)")
        let operation = "\(plan.region?.name ?? "")-\(tickets)"
        // The clocks of the regions may differ by seconds.
        let at = time / 1_000_000 + Int64.random(in: 0...5000, using: &random)
        let act = OperatorAct(operation: operation, who: "simulator", from: "here", reason: "", at: at)
        let entries = (replica.proposedConfiguration ?? replica.state.configuration).entries(for: [item], act)
        guard !entries.isEmpty else { return }
        trace.add(time, host) { "is asked for \(item)" }
        settingChanges.open[tickets + 1] = entries
        hand(.record(.configuration(ConfigurationChange(entries))), to: host, at: hosts[host].clock.reading(at: time))
    }

    func settingChanged(_ ticket: Ticket, _ answer: ChangeAnswer) {
        guard let entries = settingChanges.open.removeValue(forKey: ticket), case .applied(let index, _) = answer else {
            return
        }
        report.sharedSettingsChanged += 1
        settingChanges.done.append((index, entries))
    }

    /// Whatever has happened to a peer's process, disk and snapshots, its state has the changes of the entries that it has applied.
    func checkSharedConfiguration() {
        for (host, machine) in hosts.enumerated() {
            guard let state = machine.replica?.inPlace({ $0.state }) else { continue }
            let due = settingChanges.done.filter { $0.index <= state.index }.flatMap(\.entries)
            let missing = state.configuration.news(among: due)
            checkers.check(
                missing.isEmpty, "shared settings last",
                "peer \(host + 1) lacks \(missing.map(\.item)) at \(state.index)")
            let admitted = state.configuration.peers(of: "").map(\.id)
            let added = state.members?.members.map(\.id.value).filter { $0 > plan.peers } ?? []
            checkers.check(
                added.allSatisfy(admitted.contains), "members are admitted",
                "peer \(host + 1) has the new members \(added), and admits \(admitted)")
        }
    }

    /// The entry that goes with a change of members.
    func announcement(of request: MemberRequest, by replica: Replica, _ act: OperatorAct) -> [SharedConfiguration.Entry]
    {
        let address = HostPort(host: "10.0.0.\(request.peer.value)", port: 8988)
        var place: SharedConfiguration.Place?
        if case .add = request { place = .init(address: address, api: ServiceURL(endpoint: address)) }
        let peer = SharedConfiguration.PeerKey(region: "", id: request.peer.value)
        return replica.state.configuration.entries(for: [.peer(peer, place, certificateName: "\(peer)")], act)
    }
}

extension TwoRegions {
    func hear(configuration: SharedConfiguration, _ asker: Asker) {
        let world = enter(asker.region)
        let host = world.hosts[asker.host]
        guard host.life == asker.life, !host.isStopped, time <= asker.patience,
            let actions = host.replica?.adopt(configuration, at: host.clock.reading(at: time))
        else { return }
        world.perform(actions, asker.host)
        world.check()
    }

    /// Whether the leaders of both regions have the same configuration, with every change that was reported done in either.
    var isConfigurationSpread: Bool {
        guard worlds.allSatisfy({ $0.plan.region?.others != [] }) else { return true }
        let known = worlds.map { world in world.newestLeader.flatMap { world.hosts[$0].replica?.state.configuration } }
        guard let first = known[0], first == known[1] else { return false }
        return first.news(among: worlds.flatMap(\.settingChanges.all)).isEmpty
    }
}
