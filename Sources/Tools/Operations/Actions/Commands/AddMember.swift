// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// `prodha member add` and `replace`. A new member gets its vote only after it has caught up, so these commands wait longer
// than others. They can be repeated, and then skip what is already done.

extension ConfirmationPrompt {
    public static func adding(_ new: MemberAddRequest, to region: String, replacing old: PeerName?) -> Self {
        let addition: String = "Add peer \(new.id) (\(shown(new.address))) to \(shown(region))"
        guard let old else { return Self(text: "\(addition)?") }
        return Self(text: "\(addition), and remove peer \(shown(old.text)) for good once the new one has its vote?")
    }
}

extension OperationRunner {
    /// How long to wait for a new member to get its vote.
    public static let joiningMS: Int64 = 300_000

    private static let joiningInterval = Duration.milliseconds(500)

    /// How many polls in a row may miss the member. A new leader may not have applied the latest change yet.
    private static let maxMissingPolls = 6

    /// Makes the peer a member, without waiting for its vote.
    /// - Parameter old: the member that is to be removed afterwards.
    private func admit(_ new: MemberAddRequest, replacing old: PeerName?, _ request: OperationRequest) -> CommandResult
    {
        perform(request, naming: old) { attempt in
            let region: RegionView = attempt.region
            if let members = attempt.members, let member = members.members.first(where: { $0.id == new.id }) {
                guard member.address == new.address else {
                    throw CommandError.refused(
                        .peerError(.memberRefused),
                        "peer \(new.id) is a member of \(region.label) already, with the address \(printable(member.address))"
                    )
                }
                return attempt.run.added(new.id, members, .unchanged)
            }
            let replaced: Int? = try old.map(attempt.id(of:))
            let risks: [String]? = GroupOutlook(region, in: attempt.view)?.risks { members in
                members.removeAll { $0.id == replaced }
                members.append(
                    .init(
                        id: new.id, api: GroupOutlook.place(new.api ?? ""), site: new.site,
                        isWitness: new.witness == true))
            }
            try attempt.requireNo(risks ?? [])
            try attempt.confirm(.adding(new, to: region.label, replacing: old))
            return attempt.run.added(new.id, try attempt.send(Endpoints.addMember, new), .done)
        }
    }

    /// Adds a peer and waits until it has its vote. After a timeout, the peer remains a member.
    /// - Parameter show: is called once the group knows the new peer, with the lines for its configuration file.
    public func add(
        _ member: MemberAddRequest, replacing old: PeerName? = nil, _ request: OperationRequest,
        waitMS: Int64 = joiningMS, show: (MemberLines) -> Void = { _ in }
    ) -> CommandResult {
        var outcome: CommandResult = admit(member, replacing: old, request)
        guard outcome.kind.isSuccess else { return outcome }
        var (hasShownLines, unknown, text) = (false, 0, "")
        let poll = Poll(every: Self.joiningInterval, timeout: .milliseconds(waitMS), progress: progress)
        let result = poll.run { () -> Poll.Step<Void> in
            let region = client.clusterView().region(named: outcome.region)
            text = region?.synopsis ?? "no peer answers"
            if let region, let status = region.leaderStatus {
                let members = MembersDocument(status)
                switch members.members.first(where: { $0.id == member.id })?.voter {
                case true?:
                    // The peer had its vote before this command.
                    if outcome.kind == .unchanged, outcome.hasVote { return .done(()) }
                    outcome.kind = .done
                    outcome.message =
                        "peer \(member.id) of \(outcome.region ?? "the group") has its vote; \(members.text)"
                    outcome.facts = members.facts.updated(with: ["peer": member.id, "voter": true])
                    return .done(())
                case false?:
                    if !hasShownLines { show(MemberLines(members: members, new: (region.label, member.id))) }
                    hasShownLines = true
                    text = problem(of: member.id, in: region) ?? status.progress(ofLearner: member.id)
                    unknown = 0
                case nil where unknown < Self.maxMissingPolls: unknown += 1
                case nil:
                    outcome.kind = .failed
                    outcome.cause = .memberRemoved
                    outcome.message = "peer \(member.id) was removed from the group meanwhile"
                    return .done(())
                }
            } else {
                unknown = 0
            }
            return .waiting("waiting: \(text)")
        }
        guard result.value == nil else { return outcome }
        outcome.message =
            "peer \(member.id) is a member of \(outcome.region ?? "the group"), and gets its vote by itself once it runs and has caught up. "
            + "It has none yet: \(text)"
        outcome.hasVote = false
        return outcome
    }

    /// What the leader knows about a newcomer that does not get on.
    private func problem(of id: Int, in region: RegionView) -> String? {
        guard let leader = region.leader, let target = region.target(of: leader.id),
            let members = try? client.document(Endpoints.members, of: target).members,
            let problem = members.first(where: { $0.id == id })?.problem
        else { return nil }
        let isLinked = region.leaderStatus?.peers.contains { $0.id == id && $0.connected } == true
        let state = isLinked ? "must reach all members first" : "does not run yet, or has no link to peer \(leader.id)"
        return "peer \(id) \(state): \(printable(problem, limit: 300))"
    }

    /// Adds a peer, waits for its vote, and only then removes another one.
    public func replace(
        _ old: PeerName, with new: MemberAddRequest, _ request: OperationRequest,
        waitMS: Int64 = joiningMS, show: (MemberLines) -> Void = { _ in }
    ) -> CommandResult {
        var added: CommandResult = add(new, replacing: old, request, waitMS: waitMS, show: show)
        guard added.kind.isSuccess else { return added }
        guard added.hasVote else {
            added.kind = .failed
            added.cause = .noVoteYet
            added.message += ". Peer \(printable(old.text)) stays until then: give the same command again to continue"
            return added
        }
        let (view, region): (ClusterView, String?) = (client.clusterView(), added.region ?? request.region)
        if let region = view.region(named: region), region.leaderStatus != nil, region.peer(named: old) == nil {
            added.message = OutcomeKind.unchanged.withoutEffect(
                "peer \(new.id) has its vote, and there is no peer \(printable(old.text)) in \(region.label)")
            added.kind = .unchanged
            return added
        }
        var removed: CommandResult = remove(old, request.step("remove", in: region))
        if !removed.kind.isSuccess {
            removed.message =
                "peer \(new.id) has its vote, and peer \(printable(old.text)) was not removed: \(removed.message)"
        }
        return removed
    }
}

extension OperationRun {
    fileprivate func added(_ id: Int, _ members: MembersDocument, _ kind: OutcomeKind) -> CommandResult {
        let votes = members.members.contains { $0.id == id && $0.voter }
        let state = votes ? "has its vote" : "has no vote yet"
        let already = kind == .done ? "" : " already"
        return result(
            kind, "peer \(id) is a member of \(region?.label ?? "the group")\(already), and \(state)",
            members.facts.updated(with: ["peer": id, "voter": votes]))
    }
}

extension CommandResult {
    fileprivate var hasVote: Bool {
        get { facts.fields.contains(.init(key: "voter", value: .bool(true))) }
        set { facts = facts.updated(with: ["voter": newValue]) }
    }
}

extension StatusDocument {
    /// Explains, from the leader's status, why a new member has no vote yet.
    fileprivate func progress(ofLearner id: Int) -> String {
        guard let link = peers.first(where: { $0.id == id }), link.connected else {
            return "peer \(id) does not run yet, or has no link to peer \(peer.id)"
        }
        let missing = raft.commitIndex - min(raft.commitIndex, link.matchIndex ?? 0)
        return link.state == .snapshot || missing > 0
            ? "peer \(id) is catching up, \(counted(Int(clamping: missing), "entry", "entries")) to go"
            : "peer \(id) has caught up and is about to get its vote"
    }
}
