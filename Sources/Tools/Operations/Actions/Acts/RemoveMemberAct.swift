// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha member remove`.
public struct RemoveMemberAct: Act {
    /// The group enforces the same limit.
    private static let fewestVoters = 3

    let peer: PeerName
    let isForced: Bool

    /// - Parameter isForced: proceeds even if the remaining reachable peers are not a quorum.
    public init(_ peer: PeerName, isForced: Bool = false) {
        self.peer = peer
        self.isForced = isForced
    }

    public var name: String { "member-remove" }
    public var namedPeer: PeerName? { peer }
    public var endpoint: OperatorEndpoint<MemberRemoveRequest, MembersDocument> { Endpoints.removeMember }
    public var peerThatMustNotLead: PeerName? { peer }

    public func settled(in region: RegionView, _ run: ActRun) -> ActOutcome? {
        guard let members = region.leaderStatus.map({ MembersDocument($0) }), let id = region.peer(named: peer),
            !members.members.contains(where: { $0.id == id })
        else { return nil }
        return run.outcome(.unchanged, "peer \(id) is not a member of \(region.label) any more; nothing was done")
    }

    public func change(in region: RegionView) throws(CommandError) -> MemberRemoveRequest {
        MemberRemoveRequest(id: try region.id(ofPeer: peer), force: isForced ? true : nil)
    }

    public func findings(in region: RegionView, of view: ClusterView) -> [String] {
        // The group itself refuses to go below three voters, and no consent changes that.
        guard !isForced, let outlook = GroupOutlook(region, in: view), outlook.voters > Self.fewestVoters else {
            return []
        }
        return outlook.risks { members in members.removeAll { $0.id == region.peer(named: peer) } }
    }

    public func question(about region: String) -> ActQuestion {
        guard isForced else {
            return ActQuestion(
                text:
                    "Remove \(named(peer)) from \(region) for good? Its machine can return only as a new peer, without data."
            )
        }
        return ActQuestion(
            text:
                "If too few of the other peers answer, \(region) stops producing until more of them are back. Type the "
                + "name of the peer (\(printable(peer.text, limit: 80))) to remove it all the same: ",
            expected: peer.text)
    }

    public func objectionToHandOver(in region: RegionView, _ run: ActRun) -> ActOutcome? {
        let voters = region.leaderStatus.map { MembersDocument($0).members.count(where: \.voter) } ?? 0
        if voters <= Self.fewestVoters {
            return run.outcome(
                .refused, reason: ErrorKind.memberRefused.name,
                "a group has at least \(Self.fewestVoters) peers with a vote: add another one first; nothing was done")
        }
        return nil
    }

    public func outcome(of document: MembersDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        run.outcome(
            .done,
            "peer \(printable(peer.text)) is removed from \(region.label) and its process ends: disable its service "
                + "(systemctl disable); \(document.text)",
            document.facts)
    }
}
