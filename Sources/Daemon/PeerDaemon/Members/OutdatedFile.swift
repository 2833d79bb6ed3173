// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

extension GroupMembers {
    /// How these members of a file differ from the log's. The log decides while the peer has its data. Without data,
    /// only the file tells a peer how many others it needs to begin a group.
    /// - Parameter group: nil until the members change.
    func outdatedFile(beside group: GroupMembers?) -> String? {
        guard let group else { return nil }
        let ids = [self, group].map { idList($0.members.map(\.id.value)) }
        // A member that is joining will soon count.
        let quorum = group.members.contains(where: \.isLearner) ? group.members.count / 2 + 1 : group.quorum
        var differences: [String] = []
        if ids[0] != ids[1] { differences.append("peers \(ids[0]), now \(ids[1])") }
        if self.quorum != quorum { differences.append("quorum \(self.quorum), now \(quorum)") }
        return differences.isEmpty ? nil : differences.joined(separator: "; ")
    }
}
