// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc

/// Commits as fast as clients can have them, each client with one at a time.
struct Load {
    /// Of each commit, from the first byte sent to the last one received, repetitions included.
    var latencies: [Duration] = []
    var elapsed = Duration.zero
    /// Requests that had to be sent again.
    var again = 0
    /// How often another member took over.
    var leadersLost = 0

    static func += (one: inout Load, other: Load) {
        one.latencies += other.latencies
        one.elapsed += other.elapsed
        one.again += other.again
        one.leadersLost += other.leadersLost
    }

    /// So many requests are made beforehand, as far as memory allows.
    private static let preparedRequests = (oneClient: 5_000, many: 40_000, most: 150_000)
    private static let preparedBytes = 64 << 20
    private static let patience = Duration.seconds(10)

    /// Runs for a duration, or until there are `limit` commits.
    /// - Parameters:
    ///   - readers: clients that read the leader's events beside it.
    ///   - pace: from one commit to the next, at least. Only for one client, since nothing is read while it waits.
    static func run(
        _ group: BenchGroup, bytes: Int, clients: Int, readers: Int = 0, for duration: Duration, limit: Int = .max,
        pace: Duration = .zero
    ) throws -> Load {
        let rate = Double(clients == 1 ? preparedRequests.oneClient : preparedRequests.many)
        let expected = Int(min(duration / .seconds(1) * rate, Double(preparedRequests.most)))
        try group.prepare(min(limit, expected, preparedBytes / bytes), bytes: bytes)

        func connect(_ count: Int, to member: Int) throws -> [LoadConnection] {
            try (0..<count).map { _ in try LoadConnection(port: group.ports[member] ?? 0) }
        }
        let leader = try group.awaitLeader()
        var connections = try connect(clients, to: leader)
        let listeners = try connect(readers, to: leader)
        for listener in listeners { try listener.send(group.eventsRequest) }
        var load = Load()
        var begun = 0
        var requests = [[UInt8]](repeating: [], count: clients)
        let start = ContinuousClock.now
        var sentAt = [ContinuousClock.Instant?](repeating: nil, count: clients)
        var lastAnswer = start
        func begin(_ client: Int) throws {
            guard .now < start + duration, begun < limit else {
                sentAt[client] = nil
                return
            }
            while case let rest = start + pace * begun - .now, rest > .zero {
                if group.isStopped() { throw BenchStopped() }
                usleep(UInt32(min(rest, .milliseconds(100)) / .microseconds(1)))
            }
            requests[client] = try group.nextRequest(bytes: bytes)
            sentAt[client] = .now
            try connections[client].send(requests[client])
            begun += 1
        }
        for client in 0..<clients { try begin(client) }
        var waiting = (connections + listeners).map(\.waiting)
        while sentAt.contains(where: { $0 != nil }) {
            if poll(&waiting, nfds_t(waiting.count), 1000) <= 0 {
                try group.check()
                guard .now - lastAnswer < patience else {
                    throw BenchFailure("\(group.name) answered nothing for 10 s")
                }
            }
            if group.isStopped() { throw BenchStopped() }
            for (at, listener) in listeners.enumerated() where waiting[clients + at].revents != 0 {
                try listener.drop()
                waiting[clients + at] = listener.waiting
            }
            for client in 0..<clients where waiting[client].revents != 0 {
                defer { waiting[client] = connections[client].waiting }
                guard let answer = try connections[client].proceed() else { continue }
                switch try group.outcome(answer) {
                case .committed:
                    lastAnswer = .now
                    load.latencies.append(lastAnswer - (sentAt[client] ?? lastAnswer))
                    try begin(client)
                case .retry:
                    load.again += 1
                    try connections[client].send(requests[client])
                case .notLeader:
                    load.leadersLost += 1
                    connections = try connect(clients, to: try group.awaitLeader())
                    for other in 0..<clients where sentAt[other] != nil { try connections[other].send(requests[other]) }
                    waiting = (connections + listeners).map(\.waiting)
                }
            }
        }
        load.elapsed = lastAnswer - start
        return load
    }
}
