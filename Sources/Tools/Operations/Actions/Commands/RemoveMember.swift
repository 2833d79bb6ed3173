// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

extension ConfirmationPrompt {
    public static func removing(_ peer: PeerName, from region: String, isForced: Bool) -> Self {
        guard isForced else {
            return Self(
                text:
                    "Remove peer \(shown(peer.text)) from \(shown(region)) for good? Its machine can return only as a new "
                    + "peer, without data.")
        }
        return Self(
            text:
                "If too few of the other peers answer, \(shown(region)) stops producing until more of them are back. Type "
                + "the name of the peer (\(shown(peer.text))) to remove it all the same: ",
            expected: peer.text)
    }
}

extension OperationRunner {
    /// The group enforces the same limit.
    private static let fewestVoters: Int = 3

    /// `prodha member remove`.
    /// - Parameter isForced: proceeds even if the remaining reachable peers are not a quorum.
    public func remove(_ peer: PeerName, isForced: Bool = false, _ request: OperationRequest) -> CommandResult {
        perform(request, naming: peer) { attempt in
            let region: RegionView = attempt.region
            let id: Int = try attempt.id(of: peer)
            if let members = attempt.members?.members, !members.contains(where: { $0.id == id }) {
                return attempt.run.unchanged("peer \(id) is not a member of \(region.label) any more")
            }
            // The group itself refuses to go below three voters, and no consent changes that.
            if !isForced, let outlook = GroupOutlook(region, in: attempt.view), outlook.voters > Self.fewestVoters {
                try attempt.requireNo(outlook.risks { members in members.removeAll { $0.id == id } })
            }
            try attempt.confirm(.removing(peer, from: region.label, isForced: isForced))
            if try attempt.leader().id == id {
                // The group would refuse the removal only after the hand-over.
                guard attempt.members?.members.count(where: \.voter) ?? 0 > Self.fewestVoters else {
                    throw CommandError.refused(
                        .peerError(.memberRefused),
                        "a group has at least \(Self.fewestVoters) peers with a vote: add another one first")
                }
                try attempt.handOver()
            }
            let answer: MembersDocument = try attempt.send(
                Endpoints.removeMember, MemberRemoveRequest(id: id, force: isForced ? true : nil))
            return attempt.run.done(
                "peer \(printable(peer.text)) is removed from \(region.label) and its process ends: disable its service "
                    + "(systemctl disable); \(answer.text)",
                answer.facts)
        }
    }
}
