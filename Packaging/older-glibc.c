// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

#include <complex.h>

// Swift's runtime refers to hypotf, which has a new symbol version in glibc 2.35. Nothing else would keep the program from
// running with 2.34, the glibc of RHEL 9. The C standard defines cabsf as the same function, and that has its old version.
__attribute__((visibility("hidden"))) float hypotf(float x, float y) { return cabsf(__builtin_complex(x, y)); }
