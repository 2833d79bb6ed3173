// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

#include <stdlib.h>

// `swift test` starts all tests at once. Many of ours block a thread of the shared pool while they wait for a socket,
// so on a few cores they would starve each other. Swift Testing can limit a whole run only by this variable, or by
// `--no-parallel`, which a package cannot pass. A value that is already set stays.
__attribute__((constructor)) static void run_tests_one_at_a_time(void) {
    setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "1", 0);
}
