// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule

/// Processes events one after the other. An event that arrives while another one is being processed waits for its turn,
/// so that the resulting actions stay in order. Confined to one thread.
final class EventQueue<Event> {
    private var waiting: Deque<Event> = []
    private var isBusy = false

    /// - Parameter handle: called for `event`, and for all events that arrive meanwhile.
    /// - Returns: false if `event` waits because another call is processing events.
    @discardableResult
    func process(_ event: Event, _ handle: (Event) -> Void) -> Bool {
        waiting.append(event)
        guard !isBusy else { return false }
        isBusy = true
        while let event = waiting.popFirst() { handle(event) }
        isBusy = false
        return true
    }
}
