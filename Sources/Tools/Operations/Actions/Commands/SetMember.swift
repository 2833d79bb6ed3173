// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

extension ConfirmationPrompt {
    public static func changing(_ peer: PeerName, of region: String) -> Self {
        Self(text: "Change peer \(shown(peer.text)) of \(shown(region))?")
    }
}

extension OperationRunner {
    /// `prodha member set`. An empty site means none; nil leaves a value as it is.
    public func setMember(_ peer: PeerName, site: String?, isWitness: Bool?, _ request: OperationRequest)
        -> CommandResult
    {
        perform(request, naming: peer) { attempt in
            let id: Int = try attempt.id(of: peer)
            if let member = attempt.members?.members.first(where: { $0.id == id }),
                site.map({ $0 == member.site ?? "" }) ?? true, isWitness ?? member.witness == member.witness
            {
                return attempt.run.unchanged("peer \(id) is \(member.placement) already")
            }
            let risks: [String]? = GroupOutlook(attempt.region, in: attempt.view)?.risks { members in
                guard let index = members.firstIndex(where: { $0.id == id }) else { return }
                if let site { members[index].site = site.isEmpty ? nil : site }
                if let isWitness { members[index].isWitness = isWitness }
            }
            try attempt.requireNo(risks ?? [])
            try attempt.confirm(.changing(peer, of: attempt.region.label))
            if isWitness == true, try attempt.leader().id == id { try attempt.handOver() }
            let answer: MembersDocument = try attempt.send(
                Endpoints.setMember, MemberSetRequest(id: id, site: site, witness: isWitness))
            let placement: String = answer.members.first { $0.id == id }?.placement ?? "changed"
            return attempt.run.done(
                "peer \(printable(peer.text)) is \(placement) now; for the files, prodha validate --live prints the lines",
                answer.facts)
        }
    }
}

extension MembersDocument.Member {
    fileprivate var placement: String {
        (witness ? "a witness " : "a producer ") + (site.map { "in site \(printable($0))" } ?? "without a site")
    }
}
