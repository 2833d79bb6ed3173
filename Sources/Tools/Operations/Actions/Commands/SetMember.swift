// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Vocabulary

extension ConfirmationPrompt {
    public static func changing(_ peer: PeerName, of region: String) -> Self {
        Self(text: "Change peer \(shown(peer.text)) of \(shown(region))?")
    }
}

extension OperationRunner {
    /// `prodha member set`. An empty site means none; nil leaves a value as it is.
    public func setMember(
        _ peer: PeerName, site: String?, isWitness: Bool?, address: String? = nil, api: String? = nil,
        _ request: OperationRequest
    ) -> CommandResult {
        perform(request, naming: peer) { attempt in
            let id: Int = try attempt.id(of: peer)
            var change: MemberSetRequest = MemberSetRequest(id: id, site: site, witness: isWitness)
            let old: MembersDocument.Member? = attempt.members?.members.first { $0.id == id }
            if let address {
                // Without the leader's list, the peer's port is not known.
                _ = try attempt.leader()
                (change.address, change.api) = (try Self.address(address, keepingPortOf: old), api)
            }
            if let member = old, change.address ?? member.address == member.address, api == nil,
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
            let answer: MembersDocument = try attempt.send(Endpoints.setMember, change)
            let placement: String = answer.members.first { $0.id == id }?.placement ?? "changed"
            let place: String = change.address.map { ", at \(printable($0))" } ?? ""
            return attempt.run.done("peer \(printable(peer.text)) is \(placement) now\(place)", answer.facts)
        }
    }

    /// - Parameter text: a host, or `host:port`.
    private static func address(_ text: String, keepingPortOf member: MembersDocument.Member?) throws -> String {
        let port: Int? = member.flatMap { try? HostPort(parsing: $0.address).port }
        do { return try HostPort(parsing: text, usualPort: port ?? 0).description } catch {
            throw CommandError.usage("--address: \(error)")
        }
    }
}

extension MembersDocument.Member {
    fileprivate var placement: String {
        (witness ? "a witness " : "a producer ") + (site.map { "in site \(printable($0))" } ?? "without a site")
    }
}
