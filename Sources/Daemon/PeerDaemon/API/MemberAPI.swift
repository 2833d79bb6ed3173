// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import HTTP
import NIOCore
import Raft
import ReplicatedState
import Transport
import Vocabulary

/// The routes that list, add and remove the members of the group.
struct MemberAPI: APISection {
    let group: any Group
    let live: LiveSettings
    let membership: Membership
    let snapshot: () -> PeerSnapshot

    var routes: [ServedEndpoint] {
        [
            serve(Endpoints.members, by: { _ in answer(members) }),
            operation(Endpoints.addMember, addMember),
            operation(Endpoints.removeMember, removeMember),
            operation(Endpoints.setMember, setMember),
        ]
    }

    var members: APIReply<MembersDocument> {
        var document = MembersDocument(snapshot().status)
        for index in document.members.indices {
            document.members[index].problem = problem(of: PeerID(document.members[index].id))
        }
        return .document(document)
    }

    private func problem(of peer: PeerID) -> String? {
        guard let link = group.links?.links[peer] else { return nil }
        guard link.connectedSince != nil else { return link.lastFailure }
        guard group.replica.raft.members.learners.contains(peer), let missing = membership.missingLinks(of: peer),
            !missing.isEmpty
        else { return nil }
        return "it has no link to peer \(idList(missing.map(\.value))); its log says why"
    }

    private func setMember(_ body: MemberSetRequest, _ act: OperatorAct) throws -> Answer<MembersDocument> {
        let peer = PeerID(body.id)
        guard let old = group.replica.groupMembers[peer] else {
            throw memberRefused(MemberRefusal.unknownPeer.message(about: peer))
        }
        guard body.site?.isLine(ofAtMost: 255) ?? true else {
            throw Rejection.malformed("site is not one line of at most 255 bytes")
        }
        let site = body.site.map { $0.isEmpty ? nil : $0 } ?? old.site
        let move: SharedConfiguration.Item? = try body.address.map { try self.move(old, to: $0, api: body.api) }
        return try change(of: peer, act) {
            membership.change(.place(peer, site: site, isWitness: body.witness ?? old.isWitness), announcing: move, act)
        }
    }

    private func move(_ member: GroupMembers.Member, to address: String, api: String?) throws
        -> SharedConfiguration.Item
    {
        if let outdated = membership.outdatedPeer { throw memberRefused(ConfigurationSync.upgradeAdvice(outdated)) }
        let old: Peer = live.configuration.peer(member)
        // Other regions may call the API at another address than this region does.
        let oldAPI: ServiceURL =
            live.configuration.regions.first { $0.name == group.settings.region }?.peers.first { $0.id == old.id }?.api
            ?? old.api
        var new: Peer = old
        new.address = try HostPort(parsing: address)
        let usual: HostPort = HostPort(host: new.address.host, port: oldAPI.port)
        new.api = try ServiceURL(
            api ?? "\(usual)", hasTLS: oldAPI.scheme == .https || live.configuration.opensAPIToRegions)
        if let why = membership.conflict(of: new) { throw memberRefused(why) }
        let former: [HostPort] =
            (known(old.id)?.place?.former ?? []) + [old.address, old.api.endpoint, oldAPI.endpoint]
        return item(of: old.id, at: .init(address: new.address, api: new.api, former: former.uniqued()))
    }

    private func known(_ id: Int) -> SharedConfiguration.ChangedPeer? {
        live.shared.peers(of: group.settings.region).first { $0.id == id }
    }

    private func item(of id: Int, at place: SharedConfiguration.Place?) -> SharedConfiguration.Item {
        let key: SharedConfiguration.PeerKey = .init(region: group.settings.region, id: id)
        return .peer(key, place, certificateName: known(id)?.certificateName ?? key.usualCertificateName)
    }

    private func addMember(_ body: MemberAddRequest, _ act: OperatorAct) throws -> Answer<MembersDocument> {
        let peer = try Peer(body, hasTLS: live.configuration.tlsForRegions != nil)
        guard body.certificateName.map({ !$0.isEmpty && $0.isLine(ofAtMost: 255) }) ?? true else {
            throw Rejection.malformed("certificate_name is not 1 to 255 bytes of one line")
        }
        if let why = membership.conflict(of: peer) { throw memberRefused(why) }
        return try change(of: PeerID(peer.id), act) { membership.add(peer, certificateName: body.certificateName, act) }
    }

    private func removeMember(_ body: MemberRemoveRequest, _ act: OperatorAct) throws -> Answer<MembersDocument> {
        try change(of: PeerID(body.id), act) {
            membership.change(
                .remove(PeerID(body.id), isForced: body.force == true), announcing: item(of: body.id, at: nil), act)
        }
    }

    private func change(of peer: PeerID, _ act: OperatorAct, propose: () -> EventLoopFuture<ChangeAnswer>) throws
        -> Answer<MembersDocument>
    {
        try requireLeadership()
        if earlier(act) != nil { return answer(members) }
        return propose().assumeIsolated().map { result in
            switch result {
            case .applied: members
            case .refused(.member(let why)): .rejected(memberRefused(why.message(about: peer)))
            case .refused(let refusal): .rejected(rejection(for: refusal))
            case .leadershipLost: outcomeUnknown(act)
            }
        }.nonisolated()
    }
}

extension MemberRefusal {
    func message(about peer: PeerID) -> String {
        switch self {
        case .idTooLow(let highest):
            "the id of a new peer must be above \(highest), the highest that the group ever had, so that no former peer is taken for it"
        case .unknownPeer: "there is no peer \(peer) in this group"
        case .leads: "peer \(peer) leads: hand over first, with prodha transfer"
        case .unfinished(let other): "peer \(other) is new and has no vote yet: wait for it, or remove it"
        case .noQuorum(let answering, let needed):
            "\(answering) of the other peers answer, and \(needed) would have to: the group would stand still"
        case .tooMany: "a group has at most \(GroupMembers.most) peers"
        case .tooFew: "a group has at least \(GroupMembers.fewestVoters) peers with a vote: add another one first"
        }
    }
}

extension Peer {
    /// - Parameter hasTLS: whether its API uses TLS, unless the request names a scheme.
    init(_ request: MemberAddRequest, hasTLS: Bool) throws {
        self.init()
        guard (0...Int(Int32.max)).contains(request.id) else {
            throw Rejection.malformed("id is not 0 to 2147483647")
        }
        id = request.id
        address = try HostPort(parsing: request.address)
        let text = request.api ?? HostPort(host: address.host, port: address.port + 1000).description
        api = try ServiceURL(text, hasTLS: hasTLS)
        if let site = request.site, site.isEmpty || !site.isLine(ofAtMost: 255) {
            throw Rejection.malformed("site is not 1 to 255 bytes of one line")
        }
        site = request.site
        isWitness = request.witness ?? false
    }
}

extension ServiceURL {
    fileprivate init(_ text: String, hasTLS: Bool) throws {
        try self.init(parsing: text.contains("://") ? text : "\(hasTLS ? "https" : "http")://\(text)")
    }
}
