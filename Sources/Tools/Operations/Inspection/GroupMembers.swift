// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Vocabulary

extension MembersDocument {
    /// The quorum size to write into configuration files. It counts a joining member, which will soon be a voter.
    var quorumForFiles: Int { members.allSatisfy(\.voter) ? quorumSize : members.count / 2 + 1 }
}

/// The members of a group, as lines to paste into a configuration file.
public struct MemberLines: Sendable {
    public var members: MembersDocument
    /// The peer whose file the lines are for.
    public var new: (region: String, id: Int)

    /// Formats the lines as JSON if the file's name ends in `.json`, otherwise as YAML.
    public func text(for file: String?) -> String {
        let isJSON = file?.hasSuffix(".json") == true
        func pair(_ key: String, _ value: some TreeValue) -> String {
            "\(isJSON ? quoted(key) : key): \(value.document.json())"
        }
        func safe(_ text: String) -> String { printable(text, limit: 300) }
        var settings = [pair("region", safe(new.region)), pair("self", new.id), pair("joins", true)]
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
