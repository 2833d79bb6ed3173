// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Use only what libzstd 1.4 has, the version of Ubuntu 22.04.
#include <zstd.h>
#include <zstd_errors.h>
