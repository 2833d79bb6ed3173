// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha member add` and `replace`. A new member gets its vote only after it has caught up, so these commands wait longer
/// than others. They can be repeated, and then skip what is already done.
public struct AddMemberAct: Act {
    let new: MemberAddRequest
    let replaced: PeerName?

    /// - Parameter replaced: the member that is to be removed afterwards.
    public init(_ new: MemberAddRequest, replacing replaced: PeerName? = nil) {
        self.new = new
        self.replaced = replaced
    }

    public var name: String { "member-add" }
    public var namedPeer: PeerName? { replaced }
    public var endpoint: OperatorEndpoint<MemberAddRequest, MembersDocument> { Endpoints.addMember }

    public func settled(in region: RegionView, _ run: ActRun) -> ActOutcome? {
        guard let members = region.leaderStatus.map({ MembersDocument($0) }),
            let member = members.members.first(where: { $0.id == new.id })
        else { return nil }
        guard member.address == new.address else {
            return run.outcome(
                .refused, reason: ErrorKind.memberRefused.name,
                "peer \(new.id) is a member of \(region.label) already, with the address \(printable(member.address)); nothing was done"
            )
        }
        return run.added(new.id, members, .unchanged)
    }

    public func change(in region: RegionView) throws(CommandError) -> MemberAddRequest {
        if let replaced { _ = try region.id(ofPeer: replaced) }
        return new
    }

    public func findings(in region: RegionView, of view: ClusterView) -> [String] {
        guard let outlook = GroupOutlook(region, in: view) else { return [] }
        return outlook.risks { members in
            members.removeAll { $0.id == replaced.flatMap(region.peer(named:)) }
            members.append(
                .init(
                    id: new.id, api: GroupOutlook.place(new.api ?? ""), site: new.site, isWitness: new.witness == true))
        }
    }

    public func question(about region: String) -> ActQuestion {
        let new = "peer \(new.id) (\(printable(new.address, limit: 80)))"
        let text = replaced.map {
            "Add \(new) to \(region), and remove \(named($0)) for good once the new one has its vote?"
        }
        return ActQuestion(text: text ?? "Add \(new) to \(region)?")
    }

    public func outcome(of document: MembersDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        run.added(new.id, document, .done)
    }
}

extension ActRunner {
    /// How long to wait for a new member to get its vote.
    public static let joiningMS: Int64 = 300_000

    private static let joiningInterval = Duration.milliseconds(500)

    /// How many polls in a row may miss the member. A new leader may not have applied the latest change yet.
    private static let maxMissingPolls = 6

    /// Adds a peer and waits until it has its vote. After a timeout, the peer remains a member.
    /// - Parameter show: is called once the group knows the new peer, with the lines for its configuration file.
    public func add(
        _ member: MemberAddRequest, replacing old: PeerName? = nil, region: String?, _ metadata: RequestMetadata,
        waitMS: Int64 = joiningMS, show: (MemberLines) -> Void = { _ in }
    ) -> ActOutcome {
        var outcome = carryOut(AddMemberAct(member, replacing: old), region: region, metadata)
        guard outcome.kind.exitCode == 0 else { return outcome }
        var (hasShownLines, unknown, text) = (false, 0, "")
        let poll = Poll(every: Self.joiningInterval, timeout: .milliseconds(waitMS), progress: progress)
        let result = poll.run { () -> Poll.Step<Void> in
            let region = inspector.clusterView().region(named: outcome.region)
            text = region?.synopsis ?? "no peer answers"
            if let region, let status = region.leaderStatus {
                let members = MembersDocument(status)
                switch members.members.first(where: { $0.id == member.id })?.voter {
                case true?:
                    // The peer had its vote before this command.
                    if outcome.kind == .unchanged, outcome.hasVote { return .done(()) }
                    outcome.kind = .done
                    outcome.message =
                        "peer \(member.id) of \(outcome.region ?? "the group") has its vote; \(members.text). "
                        + "If the other peers' files lack it, prodha setup --update adds it, or prodha validate --live prints the lines"
                    outcome.hasVote = true
                    return .done(())
                case false?:
                    if !hasShownLines { show(MemberLines(members: members, new: (region.label, member.id))) }
                    hasShownLines = true
                    text = problem(of: member.id, in: region) ?? status.progress(ofLearner: member.id)
                    unknown = 0
                case nil where unknown < Self.maxMissingPolls: unknown += 1
                case nil:
                    outcome.kind = .failed
                    outcome.reason = "member_removed"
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
            let members = try? inspector.document(Endpoints.members, of: target).members,
            let problem = members.first(where: { $0.id == id })?.problem
        else { return nil }
        let isLinked = region.leaderStatus?.peers.contains { $0.id == id && $0.connected } == true
        let state = isLinked ? "must reach all members first" : "does not run yet, or has no link to peer \(leader.id)"
        return "peer \(id) \(state): \(printable(problem, limit: 300))"
    }

    /// Adds a peer, waits for its vote, and only then removes another one.
    public func replace(
        _ old: PeerName, with new: MemberAddRequest, region: String?, _ metadata: RequestMetadata, isNow: Bool,
        waitMS: Int64 = joiningMS, show: (MemberLines) -> Void = { _ in }
    ) -> ActOutcome {
        var added = add(new, replacing: old, region: region, metadata, waitMS: waitMS, show: show)
        guard added.kind.exitCode == 0 else { return added }
        guard added.hasVote else {
            added.kind = .failed
            added.reason = "no_vote_yet"
            added.message += ". Peer \(printable(old.text)) stays until then: give the same command again to continue"
            return added
        }
        let (view, region) = (inspector.clusterView(), added.region ?? region)
        if let region = view.region(named: region), region.leaderStatus != nil, region.peer(named: old) == nil {
            added.message =
                "peer \(new.id) has its vote, and there is no peer \(printable(old.text)) in \(region.label); nothing was done"
            added.kind = .unchanged
            return added
        }
        var removed = carryOut(
            RemoveMemberAct(old), region: region, metadata.with(suffix: "remove"), isNow: isNow, isConfirmed: true)
        if removed.kind.exitCode != 0 {
            removed.message =
                "peer \(new.id) has its vote, and peer \(printable(old.text)) was not removed: \(removed.message)"
        }
        return removed
    }
}

extension ActRun {
    fileprivate func added(_ id: Int, _ members: MembersDocument, _ kind: OutcomeKind) -> ActOutcome {
        let votes = members.members.contains { $0.id == id && $0.voter }
        let state = votes ? "has its vote" : "has no vote yet"
        let already = kind == .done ? "" : " already"
        return outcome(
            kind, "peer \(id) is a member of \(region?.label ?? "the group")\(already), and \(state)",
            members.facts.updated(with: ["peer": id, "voter": votes]))
    }
}

extension ActOutcome {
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
