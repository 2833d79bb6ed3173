// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// The members of a group with their links, to judge what a change would leave behind.
struct MemberOutlook: Hashable {
    struct Member: Hashable {
        var id: Int
        var api = ""
        var site: String?
        var isWitness = false
        var isVoter = true
        var isUp = true
        /// It is known to have neither a nodeos nor another producer.
        var lacksNodeos = false
    }

    var members: [Member]
    var quorum: Int
    /// Pairs of running members that are not linked.
    var missingLinks: Set<Set<Int>> = []
    var regionNames: [String] = []
    var preferredSite: String?

    private var voters: [Member] { members.filter(\.isVoter) }

    private var canFindBase: Bool { voters.count { !$0.isWitness } >= quorum }

    /// A member whose loss would leave the group without a leader that can produce.
    var indispensable: Int? {
        voters.map(\.id).first { lost in
            let rest = voters.filter { $0.isUp && $0.id != lost }
            return !rest.contains { leader in
                !leader.isWitness && rest.count { !missingLinks.contains([leader.id, $0.id]) } >= quorum
            }
        }
    }

    /// What `prodha validate` would refuse in files with these members.
    private var mistakes: [String] {
        var found: [String] = []
        if members.count(where: { !$0.isWitness }) < 2 { found.append("fewer than two peers would have a nodeos") }
        for site in Set(members.compactMap(\.site)).intersection(regionNames).sorted() {
            found.append("the site \(printable(site)) would have the name of a region")
        }
        if let home = preferredSite, !members.contains(where: { $0.site == home && !$0.isWitness }) {
            found.append("no peer with a nodeos would stand in the preferred site \(printable(home))")
        }
        for (api, owners) in members.grouped(by: \.api) where owners.count > 1 && !api.isEmpty {
            found.append("\(peerNames(owners.map(\.id))) would share the API \(printable(api))")
        }
        return found.map { "\($0), which makes the files invalid" }
    }

    /// What is worse in `next` than now.
    func risks(of next: MemberOutlook) -> [String] {
        var risks = next.mistakes.filter { !mistakes.contains($0) }
        if canFindBase, !next.canFindBase {
            risks.append("fewer peers than a quorum would have a nodeos, so the region could not be activated")
        }
        if indispensable == nil, let peer = next.indispensable {
            let down = next.voters.filter { !$0.isUp }.map { "peer \($0.id) is down" }
            let gaps = next.missingLinks.filter { $0.isSubset(of: next.voters.map(\.id)) }
                .map { "\(peerNames($0.sorted())) have no link" }.sorted()
            let causes = down + gaps
            risks.append(
                "the group would no longer survive the loss of peer \(peer)"
                    + (causes.isEmpty ? "" : " (\(causes.joined(separator: ", ")))"))
        }
        for member in next.members where member.lacksNodeos && !member.isWitness {
            guard members.contains(where: { $0.id == member.id && $0.isWitness }) else { continue }
            risks.append("peer \(member.id) could lead without a nodeos: configure one there first")
        }
        return risks
    }

    func changing(_ change: (inout [Member]) -> Void) -> MemberOutlook {
        var next = self
        change(&next.members)
        if next.voters.count != voters.count { next.quorum = next.voters.count / 2 + 1 }
        return next
    }
}

/// A `MemberOutlook` of a running group.
struct GroupOutlook {
    private let present: MemberOutlook

    init?(_ region: RegionView, in view: ClusterView) {
        guard let status = region.leaderStatus else { return nil }
        let group = MembersDocument(status)
        let members = group.members.map { member in
            let peer = region.peers.first { $0.id == member.id }
            return MemberOutlook.Member(
                id: member.id, api: Self.place(member.api), site: member.site, isWitness: member.witness,
                isVoter: member.voter, isUp: peer?.isRunning ?? false,
                lacksNodeos: peer?.status?.production.control == .nobody)
        }
        let running = Set(members.filter(\.isUp).map(\.id))
        let gaps = region.answers.flatMap { answer in
            answer.status.peers.filter { !$0.connected && running.contains($0.id) }.map { Set([answer.id, $0.id]) }
        }
        present = MemberOutlook(
            members: members, quorum: group.quorumSize, missingLinks: Set(gaps),
            regionNames: view.regions.compactMap(\.name),
            preferredSite: status.raft.preferredSite)
    }

    static func place(_ api: String) -> String { String(api.split(separator: "://").last ?? "") }

    var voters: Int { present.members.count(where: \.isVoter) }

    /// What would be worse after this change of the members.
    func risks(of change: (inout [MemberOutlook.Member]) -> Void) -> [String] {
        present.risks(of: present.changing(change))
    }
}
