// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

extension StatusDocument {
    /// Whether the local nodeos has shown that it would produce, by a test or by a real block.
    public struct ProductionTest: Codable, Hashable, Sendable {
        public struct Hindrance: Word {
            public let rawValue: String
            public init(rawValue: String) { self.rawValue = rawValue }

            public static let noGates: Self = "no_gates"
            public static let linksPastGate: Self = "links_past_gate"
            public static let linksUnknown: Self = "links_unknown"
            public static let notScheduled: Self = "not_scheduled"
            public static let groupUnsettled: Self = "group_unsettled"
        }

        /// Since nodeos started, and since the keys last changed.
        public var proved = false
        @Nullable public var failure: EmptySlots?
        /// It has lost blocks as the leader, or failed a test, and has not proved itself since.
        public var failedBefore = false
        /// Why no test could be made now.
        @Nullable public var hindrance: Hindrance?
        /// Both are null if there was none since this peer started.
        @Nullable public var lastPassAt: UTCInstant?
        @Nullable public var lastBlockAt: UTCInstant?

        public init() {}
    }
}
