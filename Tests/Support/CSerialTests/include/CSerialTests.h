// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The module has no interface: linking it into the test bundle is enough.
