// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Harness
import Testing

/// The system tests of `make test`. They have a target of their own, so that it need not compile all the others.
@Suite(.serialized, .timeLimit(.minutes(30)), .enabled(if: SystemTests.areWanted, "PRODHA_SYSTEM_TESTS=1 is not set"))
enum Smoke {}
