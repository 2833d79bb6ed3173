// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule
import NIOCore

/// A bounded queue that serves first the sender whose elements have cost least (start-time fair queueing). When it is
/// full, the sender that has the most in it loses its newest element. So any number of senders that flood the queue
/// neither delay nor displace one that asks for little.
struct FairQueue<Sender: Hashable & Sendable, Element: Sendable> {
    /// An idle sender saves up so much.
    static var credit: TimeAmount { .milliseconds(2) }
    /// Beyond so many senders, the costs of all are forgotten.
    private static var maxAccounts: Int { 4096 }

    private struct Backlog {
        var elements: Deque<(element: Element, bytes: Int)> = []
        var bytes = 0
    }

    private let maxCount: Int
    private let maxBytes: Int
    private var backlogs: [Sender: Backlog] = [:]
    /// The senders that have a backlog, ordered by their accounts. The first one is served next.
    private var turns: Deque<(sender: Sender, account: TimeAmount)> = []
    /// What each sender has cost, counted from `progress` at its arrival.
    private var accounts: [Sender: TimeAmount] = [:]
    /// The account of a sender that has been waiting all the time.
    private var progress = TimeAmount.zero
    private(set) var count = 0
    private(set) var bytes = 0

    init(maxCount: Int, maxBytes: Int) {
        self.maxCount = maxCount
        self.maxBytes = maxBytes
    }

    var isEmpty: Bool { turns.isEmpty }

    /// Returns the elements for which there is no room, which may include the new one.
    mutating func add(_ element: Element, bytes size: Int, from sender: Sender) -> [Element] {
        if backlogs[sender] == nil { giveTurn(to: sender) }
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

    mutating func next() -> (element: Element, sender: Sender)? {
        guard let (sender, account) = turns.popFirst(), let first = backlogs[sender]?.elements.popFirst() else {
            return nil
        }
        progress = max(progress, account)
        if subtract(first.bytes, from: sender) { giveTurn(to: sender) }
        return (first.element, sender)
    }

    /// Takes out the first of the sender's elements that matches. Returns whether there was one.
    mutating func remove(from sender: Sender, where matches: (Element) -> Bool) -> Bool {
        guard let index = backlogs[sender]?.elements.firstIndex(where: { matches($0.element) }) else { return false }
        return remove(at: index, from: sender) != nil
    }

    mutating func charge(_ cost: TimeAmount, to sender: Sender) {
        let before = account(of: sender)
        // Work for which nobody had to wait leaves no lasting debt.
        if turns.isEmpty { progress = max(progress, before) }
        // Otherwise a stream of new senders would keep the others waiting for ever.
        if before < progress { progress += .nanoseconds(cost.nanoseconds / Int64(turns.count + 1)) }
        if accounts.count >= Self.maxAccounts { accounts = [:] }
        accounts[sender] = before + cost
        guard backlogs[sender] != nil, let turn = turns.firstIndex(where: { $0.sender == sender }) else { return }
        turns.remove(at: turn)
        giveTurn(to: sender)
    }

    private func account(of sender: Sender) -> TimeAmount {
        let least = progress - Self.credit
        return max(accounts[sender] ?? least, least)
    }

    private mutating func giveTurn(to sender: Sender) {
        let account = account(of: sender)
        turns.insert((sender, account), at: turns.lastIndex { $0.account <= account }.map { $0 + 1 } ?? 0)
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
        guard let last = backlogs[sender]?.elements.indices.last else { return nil }
        return remove(at: last, from: sender)
    }

    private mutating func remove(at index: Int, from sender: Sender) -> Element? {
        guard let removed = backlogs[sender]?.elements.remove(at: index) else { return nil }
        if !subtract(removed.bytes, from: sender), let turn = turns.lastIndex(where: { $0.sender == sender }) {
            turns.remove(at: turn)
        }
        return removed.element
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
