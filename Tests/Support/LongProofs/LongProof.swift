// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

extension Trait where Self == ConditionTrait {
    /// These suites take many minutes, so a plain `swift test` skips them. `Tests/run` and the Makefile ask for them.
    package static var longProof: Self {
        .enabled(
            if: ProcessInfo.processInfo.environment["PRODHA_LONG_PROOFS"] == "1",
            "it is a long proof; PRODHA_LONG_PROOFS=1 runs it")
    }
}
