// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation

/// Tests of whole processes take an hour together, and need the programs that `make test-packages` installs. So a plain
/// `swift test` skips them. `Tests/run` and the Makefile ask for them.
package enum SystemTests {
    package static let areWanted = ProcessInfo.processInfo.environment["PRODHA_SYSTEM_TESTS"] == "1"
}
