// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Counts the slow calls for a message, and the sessions that have left it doubtful. Each session begins with the messages
/// that the last one has not finished, and one that stalls nodeos ends its session. So nodeos gets them only so often.
struct CostlyAttempts {
    /// Fewer would also hit a message that has only met a nodeos which hung.
    private static let most = 3

    /// Another peer may finish a message, so the least recent ones are forgotten.
    private let capacity: Int
    private var records: [TransactionID: (count: Int, order: Int)] = [:]
    private var nextOrder = 0

    /// - Parameter limit: the most messages that the broker delivers at a time.
    init(limit: Int) { capacity = 2 * limit }

    func areUsedUp(for id: TransactionID) -> Bool { records[id]?.count ?? 0 >= Self.most }

    mutating func note(_ id: TransactionID) {
        records[id] = ((records[id]?.count ?? 0) + 1, nextOrder)
        nextOrder += 1
        guard records.count > 2 * capacity else { return }
        let recent = records.sorted { $0.value.order > $1.value.order }.prefix(capacity)
        records = Dictionary(uniqueKeysWithValues: recent.map { ($0.key, $0.value) })
    }

    mutating func forget(_ id: TransactionID) { records[id] = nil }
}
