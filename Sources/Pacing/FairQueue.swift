// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule

/// A bounded queue in which senders take turns. When it is full, the sender that has the most in it loses its newest
/// element. So a sender that floods the queue neither delays nor displaces those that ask for little.
struct FairQueue<Sender: Hashable & Sendable, Element: Sendable> {
    private struct Backlog {
        var elements: Deque<(element: Element, bytes: Int)> = []
        var bytes = 0
    }

    private let maxCount: Int
    private let maxBytes: Int
    private var backlogs: [Sender: Backlog] = [:]
    /// The senders that have a backlog. The first one is served next.
    private var turns: Deque<Sender> = []
    private(set) var count = 0
    private(set) var bytes = 0

    init(maxCount: Int, maxBytes: Int) {
        self.maxCount = maxCount
        self.maxBytes = maxBytes
    }

    var isEmpty: Bool { turns.isEmpty }

    /// Returns the elements for which there is no room, which may include the new one.
    mutating func add(_ element: Element, bytes size: Int, from sender: Sender) -> [Element] {
        if backlogs[sender] == nil { turns.append(sender) }
        backlogs[sender, default: Backlog()].elements.append((element, size))
        backlogs[sender]?.bytes += size
        count += 1
        bytes += size
        var dropped: [Element] = []
        while count > maxCount || bytes > maxBytes, let element = dropNewest(of: heaviest(preferring: sender)) {
            dropped.append(element)
        }
        return dropped
    }

    mutating func next() -> Element? {
        guard let sender = turns.popFirst(), let first = backlogs[sender]?.elements.popFirst() else { return nil }
        if subtract(first.bytes, from: sender) { turns.append(sender) }
        return first.element
    }

    /// The sender that has the most of what is short.
    private func heaviest(preferring newcomer: Sender) -> Sender {
        func weight(_ backlog: Backlog) -> Int { bytes > maxBytes ? backlog.bytes : backlog.elements.count }
        var heaviest = (sender: newcomer, weight: backlogs[newcomer].map(weight) ?? 0)
        for (sender, backlog) in backlogs where weight(backlog) > heaviest.weight {
            heaviest = (sender, weight(backlog))
        }
        return heaviest.sender
    }

    private mutating func dropNewest(of sender: Sender) -> Element? {
        guard let last = backlogs[sender]?.elements.popLast() else { return nil }
        if !subtract(last.bytes, from: sender), let turn = turns.lastIndex(of: sender) { turns.remove(at: turn) }
        return last.element
    }

    /// Accounts for a removed element. Returns whether the sender has more.
    private mutating func subtract(_ size: Int, from sender: Sender) -> Bool {
        count -= 1
        bytes -= size
        backlogs[sender]?.bytes -= size
        if backlogs[sender]?.elements.isEmpty == true { backlogs[sender] = nil }
        return backlogs[sender] != nil
    }
}
