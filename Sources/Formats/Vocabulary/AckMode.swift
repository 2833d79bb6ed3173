// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// When the message broker may forget a message. The names are those of EOSIO-Taurus.
public enum AckMode: String, Hashable, Sendable, CaseIterable {
    /// When a committed block contains the transaction. Nothing is lost.
    case inBlock = "in_block"
    /// When nodeos has executed the transaction into the current block. A peer's crash loses transactions that are
    /// not in a committed block.
    case executed
    /// Immediately. A peer's crash loses messages in progress.
    case received
}
