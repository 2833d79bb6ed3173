// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation

/// The checkout in which the tests were built.
package enum Repository {
    package static let root = URL(filePath: #filePath).appending(path: "../../../..").standardized

    /// - Parameter path: from the root, such as `Documentation/reference/api.md`.
    package static func file(_ path: String) -> URL { root.appending(path: path) }

    /// Blocks and transactions that were recorded from a real nodeos.
    package static let recordings = file("Tests/Unit/Formats/AntelopeTests/Fixtures")
}
