// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Configuration
import Vocabulary

// Compares the members of a running group with those in a configuration file.

extension MembersDocument {
    /// The quorum size to write into configuration files. It counts a joining member, which will soon be a voter.
    var quorumForFiles: Int { members.allSatisfy(\.voter) ? quorumSize : members.count / 2 + 1 }
}

/// The members of a group, as lines to paste into a configuration file.
public struct MemberLines: Sendable {
    public var members: MembersDocument
    /// The region and id of a new peer, if the lines are for its file.
    public var new: (region: String, id: Int)?

    /// Formats the lines as JSON if the file's name ends in `.json`, otherwise as YAML.
    public func text(for file: String?) -> String {
        let isJSON = file?.hasSuffix(".json") == true
        func pair(_ key: String, _ value: some TreeValue) -> String {
            "\(isJSON ? quoted(key) : key): \(value.document.json())"
        }
        func safe(_ text: String) -> String { printable(text, limit: 300) }
        var settings = new.map { [pair("region", safe($0.region)), pair("self", $0.id), pair("joins", true)] } ?? []
        settings.append(pair("leader_election_quorum_size", members.quorumForFiles))
        let peers = members.members.map { member in
            var pairs = [pair("id", member.id), pair("address", safe(member.address))]
            if !member.api.isEmpty { pairs.append(pair("api", safe(member.api))) }
            if let site = member.site { pairs.append(pair("site", safe(site))) }
            if member.witness { pairs.append(pair("witness", true)) }
            return "{\(pairs.joined(separator: ", "))}"
        }
        guard isJSON else { return (settings + ["peers:"] + peers.map { "  - \($0)" }).joinedLines }
        let list = peers.map { "    \($0)" }.joined(separator: ",\n")
        return (settings.map { "  \($0)," } + ["  \"peers\": [", list, "  ],"]).joinedLines
    }
}

/// A configuration file that predates a membership change. The group's log takes precedence, but peers that lose
/// their data have only their files.
public struct OutdatedFile: TreeValue, Hashable, Sendable {
    public var file: String
    /// What differs: "peers 1, 2 and 3, now 2, 3 and 4; quorum 2, now 3".
    public var difference: String
    public var lines: String

    /// Returns nil if the file matches the group.
    init?(_ directory: PeerDirectory, _ group: MembersDocument) {
        func placement(_ site: String?, _ isWitness: Bool) -> String {
            (isWitness ? "a witness " : "") + (site.map { "in site \(printable($0, limit: 64))" } ?? "without a site")
        }
        var differences: [String] = []
        func compare(_ what: String, _ inFile: String, _ inGroup: String) {
            if inFile != inGroup { differences.append("\(what) \(inFile), now \(inGroup)") }
        }
        compare("peers", idList(directory.peers.map(\.id)), idList(group.members.map(\.id)))
        compare("quorum", "\(directory.quorumSize)", "\(group.quorumForFiles)")
        for member in group.members {
            guard let peer = directory.peers.first(where: { $0.id == member.id }) else { continue }
            compare("peer \(member.id)", placement(peer.site, peer.isWitness), placement(member.site, member.witness))
        }
        guard !differences.isEmpty else { return nil }
        file = directory.file
        difference = differences.joined(separator: "; ")
        lines = MemberLines(members: group).text(for: directory.file)
    }

    public var document: Tree { ["file": file, "difference": difference, "lines": lines] }
}
