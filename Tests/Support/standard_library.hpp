// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// What most of BoringSSL's files include. Tests/fast_compiler.py compiles it once.
#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
