// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Testing

/// The tests with a real broker. They run serially, because some count threads and file descriptors.
@Suite(.serialized) struct BrokerTests {}
