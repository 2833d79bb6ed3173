// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers

/// Collects nodeos's replies for the node's loop. Waking that loop costs more than its work on a reply, so it is woken for a
/// whole batch, unless nodeos is about to run out of calls. Used on any thread.
struct ReplyInbox<Reply: Sendable>: Sendable {
    private struct State {
        var replies: [Reply] = []
        var openCalls: Int = 0
        var isLoopWoken: Bool = false
    }

    private let batch: Int
    private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

    init(batch: Int) { self.batch = batch }

    /// The next reply may stay here without waking the loop, so the loop must look by itself.
    var mayHoldReplies: Bool { state.withLockedValue { $0.openCalls + $0.replies.count > batch } }

    func callsBegan(_ count: Int) { state.withLockedValue { $0.openCalls += count } }

    /// Returns whether the caller must wake the loop.
    func add(_ reply: Reply) -> Bool {
        state.withLockedValue { state in
            state.replies.append(reply)
            state.openCalls -= 1
            guard state.replies.count >= batch || state.openCalls < batch else { return false }
            return !exchange(&state.isLoopWoken, with: true)
        }
    }

    func takeAll() -> [Reply] {
        state.withLockedValue { state in
            state.isLoopWoken = false
            return exchange(&state.replies, with: [])
        }
    }
}
