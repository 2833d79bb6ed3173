// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The slots that the log cannot judge when their time comes. They wait here until nodeos's chain has passed them.
///
/// They need a position of their own beside `SlotLedger.next`. Suppose that east makes the blocks up to slot 100 and is lost,
/// and west commits its first one in slot 140. West's log cannot tell where the gap began, and its nodeos may answer later.
struct DeferredSlots {
    enum Reason {
        /// Another region may fill them.
        case standby
        case paused
        /// The region was in service, and nodeos had not reported a schedule since the peer's start.
        case noSchedule

        var cause: MissedSlotCause {
            switch self {
            case .standby: .standby
            case .paused: .paused
            case .noSchedule: .production
            }
        }
    }

    struct Span {
        let reason: Reason
        /// The first slot that has not been judged.
        var next: UInt32
        /// Nil while the reason lasts.
        var end: UInt32?
        /// The slot after the last missed one, unless a block has followed.
        var gapEnd: UInt32?

        fileprivate var isDone: Bool { next >= end ?? .max }
    }

    /// More collect only while nodeos is down. The oldest are then not judged.
    private static let mostSpans = 16

    /// Oldest first. Only the last one can be open.
    private var spans: [Span] = []

    var oldest: Span? { spans.first }
    var lastingReason: Reason? { spans.last.flatMap { $0.end == nil ? $0.reason : nil } }

    /// Defers the slots from this one on, or none of them if `reason` is nil.
    /// - Returns: the slot from which that holds, which is later if this one has been judged.
    @discardableResult
    mutating func change(to reason: Reason?, at slot: UInt32) -> UInt32 {
        guard reason != lastingReason else { return slot }
        var first = slot
        if lastingReason != nil, var open = spans.popLast() {
            first = max(slot, open.next)
            open.end = first
            if !open.isDone { spans.append(open) }
        }
        if let reason { spans = (spans + [Span(reason: reason, next: first)]).suffix(Self.mostSpans) }
        return first
    }

    /// The oldest span has been judged up to this slot.
    mutating func advance(to slot: UInt32, gapEnd: UInt32?) {
        guard !spans.isEmpty else { return }
        (spans[0].next, spans[0].gapEnd) = (max(slot, spans[0].next), gapEnd)
        if spans[0].isDone { spans.removeFirst() }
    }

    mutating func discard(_ reason: Reason) { spans.removeAll { $0.reason == reason } }

    /// Whether a slot of the turn waits for one of these reasons.
    func holds(partOf turn: TurnRecord, for reasons: Reason...) -> Bool {
        spans.contains { span in
            let (first, end) = (max(span.next, turn.start), min(span.end ?? .max, turn.end))
            return first < end && reasons.contains(span.reason)
                && turn.slots[Int(first - turn.start)..<Int(end - turn.start)].contains(.notJudged)
        }
    }
}
