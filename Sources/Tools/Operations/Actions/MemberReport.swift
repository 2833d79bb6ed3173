// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// The members of one region, as `prodha member list` prints them.
public struct RegionMembers: Sendable {
    let region: RegionView
    /// According to the leader, or else to the most up-to-date peer. Nil if no peer answers.
    public let members: MembersDocument?

    public init(_ region: RegionView) {
        self.region = region
        members = region.respondents.first?.status.map { MembersDocument($0) }
    }
}

extension Report<RegionMembers> {
    public func text(_ groups: [RegionMembers]) -> String {
        format.text(table: groups.map(table).joined(separator: "\n"), document: document(groups), tsv: tsv(groups))
    }

    private func table(_ group: RegionMembers) -> String {
        guard let members = group.members else { return warningLines(group.region.synopsis).printedLines }
        let heading =
            "\(printable(group.region.label)): \(counted(members.members.count, "peer")), \(members.quorumText)"
        let listing = Listing(
            titles: ["id", "address", "api", "site", "state"], numbers: [0], expendable: [2],
            rows: members.members.map { member in
                [
                    "\(member.id)", printable(member.address), printable(member.api), printable(member.site ?? ""),
                    member.state(leader: members.leaderID),
                ]
            }, width: width)
        return (wrapped(heading, width: width).map(style.bold) + listing.lines(style)).printedLines
    }

    private func document(_ groups: [RegionMembers]) -> Tree {
        let regions: [Tree] = groups.map { group in
            [
                "name": group.region.name, "index": group.members?.index, "quorum_size": group.members?.quorumSize,
                "leader_id": group.members?.leaderID, "members": Tree(encoding: group.members?.members ?? []),
            ]
        }
        return ["schema_version": 1, "regions": regions]
    }

    private func tsv(_ groups: [RegionMembers]) -> String {
        let rows = groups.flatMap { group in
            (group.members?.members ?? []).map { member -> TSVRow in
                [group.region.name, member.id, member.address, member.api, member.site, member.witness, member.voter]
            }
        }
        return tsvTable(["region", "id", "address", "api", "site", "witness", "voter"], rows)
    }
}

extension MembersDocument.Member {
    fileprivate func state(leader: Int) -> String {
        let parts = [id == leader ? "leads" : nil, witness ? "witness" : nil, voter ? nil : "joining, no vote yet"]
        return parts.compactMap { $0 }.joined(separator: ", ")
    }
}

extension MembersDocument {
    /// "the group has peers 1, 2 and 3, and 2 of them are a quorum".
    var text: String { "the group has \(peerNames(members.map(\.id))), and \(quorumText)" }
    var quorumText: String { "\(quorumSize) \(quorumSize == 1 ? "is" : "are") a quorum" }

    var facts: Tree {
        [
            "index": index, "quorum_size": quorumSize,
            "members": members.map(\.id),
        ]
    }
}
