// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha member set`.
public struct SetMemberAct: Act {
    let peer: PeerName
    let site: String?
    let isWitness: Bool?

    /// An empty site means none; nil leaves a value as it is.
    public init(_ peer: PeerName, site: String?, isWitness: Bool?) {
        self.peer = peer
        self.site = site
        self.isWitness = isWitness
    }

    public var name: String { "member-set" }
    public var namedPeer: PeerName? { peer }
    public var endpoint: OperatorEndpoint<MemberSetRequest, MembersDocument> { Endpoints.setMember }
    public var peerThatMustNotLead: PeerName? { isWitness == true ? peer : nil }

    public func settled(in region: RegionView, _ run: ActRun) -> ActOutcome? {
        guard let members = region.leaderStatus.map({ MembersDocument($0) }),
            let member = members.members.first(where: { $0.id == region.peer(named: peer) }),
            site.map({ $0 == member.site ?? "" }) ?? true, isWitness ?? member.witness == member.witness
        else { return nil }
        return run.outcome(.unchanged, "peer \(member.id) is \(member.placement) already; nothing was done")
    }

    public func change(in region: RegionView) throws(CommandError) -> MemberSetRequest {
        MemberSetRequest(id: try region.id(ofPeer: peer), site: site, witness: isWitness)
    }

    public func findings(in region: RegionView, of view: ClusterView) -> [String] {
        guard let outlook = GroupOutlook(region, in: view) else { return [] }
        return outlook.risks { members in
            guard let index = members.firstIndex(where: { $0.id == region.peer(named: peer) }) else { return }
            if let site { members[index].site = site.isEmpty ? nil : site }
            if let isWitness { members[index].isWitness = isWitness }
        }
    }

    public func question(about region: String) -> ActQuestion {
        ActQuestion(text: "Change \(named(peer)) of \(region)?")
    }

    public func outcome(of document: MembersDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        let member = document.members.first { $0.id == region.peer(named: peer) }
        return run.outcome(
            .done,
            "peer \(printable(peer.text)) is \(member?.placement ?? "changed") now; for the files, prodha validate --live prints the lines",
            document.facts)
    }
}

extension MembersDocument.Member {
    fileprivate var placement: String {
        (witness ? "a witness " : "a producer ") + (site.map { "in site \(printable($0))" } ?? "without a site")
    }
}
