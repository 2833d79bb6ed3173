// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Harness
import Testing

/// The tests with a real broker. They run serially, because some count threads and file descriptors.
@Suite(.serialized, .enabled(if: SystemTests.areWanted, "PRODHA_SYSTEM_TESTS=1 is not set"))
struct BrokerTests {}
