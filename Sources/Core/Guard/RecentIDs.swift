// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule

/// A set of limited size that evicts its oldest id when it is full.
public struct RecentIDs<ID: Hashable> {
    private let limit: Int
    private var ids: Set<ID> = []
    private var order: Deque<ID> = []

    public init(limit: Int) { self.limit = limit }

    public var latestFirst: [ID] { order.reversed() }

    public func contains(_ id: ID) -> Bool { ids.contains(id) }

    /// Returns false if the id is already known.
    @discardableResult
    public mutating func insert(_ id: ID) -> Bool {
        guard ids.insert(id).inserted else { return false }
        order.append(id)
        if order.count > limit { ids.remove(order.removeFirst()) }
        return true
    }
}

extension RecentIDs: Sendable where ID: Sendable {}
