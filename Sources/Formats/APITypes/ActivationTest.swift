// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

extension StatusDocument {
    /// Whether nodeos and the chain would accept the transaction with which this peer activates its finalizer key.
    public struct ActivationTest: Codable, Hashable, Sendable {
        public struct Obstacle: Word {
            public let rawValue: String
            public init(rawValue: String) { self.rawValue = rawValue }

            /// nodeos takes no transactions through its API.
            public static let refusesTransactions: Self = "refuses_transactions"
            /// A whitelist or blacklist of nodeos refuses the account, the contract or the action.
            public static let blacklisted: Self = "blacklisted"
            public static let noAccount: Self = "no_account"
            public static let noPermission: Self = "no_permission"
            /// The key of `nodeos.finalizer.key_file` does not satisfy the permission.
            public static let wrongKey: Self = "wrong_key"
            /// The action needs a higher permission.
            public static let notLinked: Self = "not_linked"
            public static let noCPU: Self = "no_cpu"
            public static let noNET: Self = "no_net"
        }

        public var account: String
        public var permission: String
        /// Null if the transaction would be accepted.
        @Nullable public var obstacle: Obstacle?

        public init(account: String, permission: String, obstacle: Obstacle?) {
            self.account = account
            self.permission = permission
            self.obstacle = obstacle
        }
    }
}
