// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ProducerHA
import Raft
import Vocabulary

/// Problems that no event announces, and that the log repeats once a minute for as long as they last.
struct LastingProblems {
    /// As the configuration file had them when it was last read.
    var membersInFile: GroupMembers
    private var fileWarnings = OnceAMinute()
    private var diskWarnings = OnceAMinute()

    init(membersInFile: GroupMembers) { self.membersInFile = membersInFile }

    /// How the file differs from the group's log. The log decides while the peer has its data. Without data, only the
    /// file tells a peer how many others it needs to begin a group.
    /// - Parameter group: nil until the members change.
    func outdatedFile(beside group: GroupMembers?) -> String? {
        guard let group else { return nil }
        let ids = [membersInFile, group].map { idList($0.members.map(\.id.value)) }
        // A member that is joining will soon count.
        let quorum = group.members.contains(where: \.isLearner) ? group.members.count / 2 + 1 : group.quorum
        var differences: [String] = []
        if ids[0] != ids[1] { differences.append("peers \(ids[0]), now \(ids[1])") }
        if membersInFile.quorum != quorum { differences.append("quorum \(membersInFile.quorum), now \(quorum)") }
        return differences.isEmpty ? nil : differences.joined(separator: "; ")
    }

    mutating func warnings(members: GroupMembers?, isBacklogged: Bool, at now: Instant) -> [String] {
        var warnings: [String] = []
        if let difference = outdatedFile(beside: members), fileWarnings.isDue(now) {
            warnings.append(
                """
                the configuration file is older than the members of the group (\(difference)): peers that lose their data \
                and start with such files can begin a second group; write the lines of prodha validate --live, and reload
                """)
        }
        if isBacklogged, diskWarnings.isDue(now) {
            warnings.append(
                "the disk does not finish its writes, so this peer takes no part in the group; check the disk")
        }
        return warnings
    }
}
