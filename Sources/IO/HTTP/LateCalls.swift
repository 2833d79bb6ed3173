// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Vocabulary

/// Keeps a stalled server from collecting connections. nodeos holds each one until its main thread gets to the call, also if the
/// client has closed it. One new connection a second would be hundreds after a large snapshot.
///
/// So a call that is not answered in time fails, but its connection stays open. Further calls of that URL are not sent until
/// the server answers one, and fail at their own deadlines. A call may also have been lost, so one is sent now and then.
final class LateCalls {
    /// The pause between such calls.
    private static let firstPause = RetryPause(first: .seconds(4), longest: .seconds(256), factor: 4)
    /// For each URL.
    private static let mostOpen = 8

    private struct Stall {
        /// Oldest first.
        var late: [Exchange] = []
        var held: [(exchange: Exchange, send: () -> Void)] = []
        /// One late call proves no stall, so the next one is sent at once.
        var nextCall = NIODeadline.distantPast
        var pause = firstPause
    }

    private var stalls: [String: Stall] = [:]

    /// Calls `send` now, or when the server answers again.
    func admit(_ exchange: Exchange, send: @escaping () -> Void) {
        let url = exchange.call.url.description
        guard var stall = stalls[url] else { return send() }
        let isDue = stall.nextCall <= .now()
        if isDue {
            stall.nextCall = .now() + TimeAmount(stall.pause.next())
        } else {
            stall.held = stall.held.filter { !$0.exchange.isOver } + [(exchange, send)]
        }
        stalls[url] = stall
        exchange.isHeld = !isDue
        if isDue { send() }
    }

    func becameLate(_ exchange: Exchange) {
        let url = exchange.call.url.description
        stalls[url, default: Stall()].late.append(exchange)
        if stalls[url]?.late.count ?? 0 > Self.mostOpen { stalls[url]?.late.removeFirst().abandon() }
    }

    /// The server has answered the call, or has closed or refused its connection.
    func settled(_ exchange: Exchange) {
        guard !stalls.isEmpty, let stall = stalls.removeValue(forKey: exchange.call.url.description) else { return }
        for other in stall.late where other !== exchange { other.abandon() }
        for (held, send) in stall.held where !held.isOver {
            held.isHeld = false
            send()
        }
    }

    func closeAll() { for late in exchange(&stalls, with: [:]).values.flatMap(\.late) { late.abandon() } }
}
