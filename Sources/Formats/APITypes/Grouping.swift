// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Grouping that keeps the order of first appearance, so that output does not change from run to run.
extension Array {
    package func grouped<Key: Hashable>(by key: (Element) -> Key) -> [(key: Key, elements: [Element])] {
        let groups = Dictionary(grouping: self, by: key)
        return map(key).uniqued().map { ($0, groups[$0, default: []]) }
    }

    package func uniqued<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
        var seen: Set<Key> = []
        return filter { seen.insert(key($0)).inserted }
    }
}

extension Array where Element: Hashable {
    package func uniqued() -> [Element] { uniqued { $0 } }

    /// The first value wins a tie.
    package var mostFrequent: Element? { grouped { $0 }.max { $0.elements.count < $1.elements.count }?.key }
}
