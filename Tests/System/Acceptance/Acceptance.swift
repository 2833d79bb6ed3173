// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Harness
import Testing

// Black-box tests of prodha's guarantees, with real processes, sockets and disks.
//
// `Tests/Support/Harness` starts the peers, plays the block producer and the HTTP client, and checks after each test that the
// peers' logs agree and that no acknowledged block is missing. A test never relies on how long something takes: it
// waits for what must come about, within generous bounds (`Bound`).
//
//     PRODHA          the program; without it, `prodha` beside the test bundle
//     PRODHA_ROUNDS   how often the tests that kill peers do so, 2 by default

/// Only one group runs at a time, because two groups on two cores would disturb each other's elections.
@Suite(.serialized, .timeLimit(.minutes(5)), .enabled(if: SystemTests.areWanted, "PRODHA_SYSTEM_TESTS=1 is not set"))
enum Acceptance {}
