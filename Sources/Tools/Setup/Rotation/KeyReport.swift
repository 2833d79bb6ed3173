// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Keys

/// The result of `prodha key`. It has no secret.
public struct KeyReport: Sendable {
    var isChanged: Bool
    /// Those of this machine's gate, afterwards.
    var keys: [PublicKey]
    /// The peers that are not known to have an added key.
    var lacking: [String] = []
    var lines: [String]

    public var text: String { lines.printedLines }

    public var document: Tree {
        [
            "schema_version": 1, "changed": isChanged, "keys": keys.map(\.description), "peers_without_key": lacking,
            "message": lines.joined(separator: "\n"),
        ]
    }
}
