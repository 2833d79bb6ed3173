// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// By how much a machine's clock may differ from the other peers': half a slot. Beyond it, the check `clock` fails, and
/// a leader hands over.
public let clockTolerance = Duration.milliseconds(250)
