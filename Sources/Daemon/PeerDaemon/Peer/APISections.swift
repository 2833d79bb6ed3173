// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Gives each section of the API the parts of the peer that it uses.

extension RunningPeer {
    func makeAPI() -> NodeAPI {
        let members = MemberAPI(group: node, live: live, membership: membership, snapshot: snapshot)
        let sections: [any APISection] = [
            StatusAPI(
                group: node, attachment: attachment, live: live, membership: membership, reports: reports,
                traffic: apiTraffic, snapshot: snapshot),
            LogAPI(group: node),
            BlockAPI(
                group: node, attachment: attachment, beacon: regions.beacon, head: head, traffic: apiTraffic,
                losses: losses),
            TransactionAPI(
                group: node, transactions: transactions, relay: RegionRelay(node, beacon: regions.beacon)),
            OperatorAPI(group: node, transfers: transfers, membership: membership, leaders: leaders, slots: slots),
            members,
            SurvivorAPI(group: node, regions: regions, survivors: survivors, members: { members.members }),
            RegionAPI(group: node, calls: regionCalls, sync: sync, gatePort: membership.gatePort),
            ConfigurationAPI(group: node, live: live, sync: sync),
            LossAPI(group: node, losses: losses),
            MachineAPI(group: node),
            SnapshotAPI(group: node, attachment: attachment, live: live),
        ]
        let admission = Admission(group: node, live: live, traffic: apiTraffic)
        return NodeAPI(sections, admission: admission, attachment: attachment, beacon: regions.beacon)
    }
}
