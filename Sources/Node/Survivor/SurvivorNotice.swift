// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

/// The refusal that tells a peer that a survivor continues its group. The peer parses the text, so it is part of the wire
/// format.
struct SurvivorNotice: Hashable {
    private static let prefix = "a survivor continues the group as "
    private static let suffix = ", and takes this peer along"

    var group: GroupID
    /// The peer was linked to the survivor when the operator gave the command, so it rejoins without another one.
    var takesAlong = false

    var text: String { "\(Self.prefix)\(group)\(takesAlong ? Self.suffix : "")" }
}

extension SurvivorNotice {
    init?(text: String) {
        guard text.hasPrefix(Self.prefix) else { return nil }
        let takesAlong = text.hasSuffix(Self.suffix)
        let hex = text.dropFirst(Self.prefix.count).dropLast(takesAlong ? Self.suffix.count : 0)
        guard let group = (try? Hex.decode(String(hex))).flatMap(GroupID.init) else { return nil }
        self.init(group: group, takesAlong: takesAlong)
    }
}
