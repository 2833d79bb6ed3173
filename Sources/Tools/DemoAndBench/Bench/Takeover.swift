// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// A client that commits one entry after the other while the leader changes. It tries the members in turn.
struct TakeoverClient {
    /// After this time without a response, the client tries the next member.
    private static let timeout = Duration.milliseconds(250)

    let group: BenchGroup
    let bytes: Int
    var target: LocalPeer
    var sockets: [LocalPeer: Socket] = [:]

    /// Commits for a second, signals the leader, and continues until other members have accepted 20 commits. Returns
    /// the longest time between two commits around the signal.
    mutating func longestGap(whileSending signal: Int32, to leader: LocalPeer) throws -> Duration {
        let signalAt = ContinuousClock.now + .seconds(1)
        let deadline = signalAt + .seconds(30)
        while .now < signalAt { try commit(before: deadline) }
        var last = ContinuousClock.now
        group.send(signal, to: leader)
        var longest = Duration.zero
        var commitsByOthers = 0
        while commitsByOthers < 20 {
            try commit(before: deadline)
            longest = max(longest, .now - last)
            last = .now
            if target != leader { commitsByOthers += 1 }
        }
        return longest
    }

    /// Sends the next entry until a member commits it. That member is `target` afterwards.
    private mutating func commit(before deadline: ContinuousClock.Instant) throws {
        let request = try group.nextRequest(bytes: bytes)
        while .now < deadline {
            try checkInterruption()
            let outcome = try (try? send(request)).map(group.program.outcome)
            if outcome == .committed { return }
            if outcome == nil { sockets[target] = nil } else { usleep(1_000) }
            if outcome != .retry { target = group.member(after: target) }
        }
        throw LabError("nobody took over within 30 s; see \(group.directory)")
    }

    private mutating func send(_ request: [UInt8]) throws -> PlainHTTP.Answer {
        let socket = try sockets[target] ?? target.connect()
        sockets[target] = socket
        let deadline = ContinuousClock.now + Self.timeout
        try socket.send(request, deadline: deadline)
        return try PlainHTTP.answer(from: socket, deadline: deadline)
    }
}
