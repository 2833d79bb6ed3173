// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// What a route requires, or what a caller may do. Each permission includes those before it.
public enum Permission: String, Codable, CaseIterable, Sendable {
    /// For health checks, and the state of the region.
    case nothing
    /// For reading the chain, which may be private, and for transactions.
    case chain
    /// For the shared configuration, which the peers of other regions read with their certificates.
    case peering
    /// For reading the state.
    case reading
    /// For the log and the configuration, which not every local user may read.
    case inspecting
    /// For changes.
    case operating

    public func covers(_ need: Self) -> Bool { Self.allCases.drop { $0 != need }.contains(self) }
}
