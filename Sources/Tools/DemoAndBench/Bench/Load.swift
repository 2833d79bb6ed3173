// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc

/// A closed-loop load on one group: each client sends its next commit when the last one is answered. The results of all
/// runs add up.
final class Load {
    private struct Client {
        var socket: Socket
        var request: [UInt8] = []
        /// When `request` was first sent; nil if the client has finished.
        var sentAt: ContinuousClock.Instant?

        func send() throws { try socket.send(request, deadline: .now + Load.timeout) }
    }

    /// How many requests are built in advance: for each second of a run, and at most.
    private static let preparedRequests = (oneClient: 5_000.0, many: 40_000.0, most: 150_000)
    private static let preparedBytes = 64 << 20
    private static let timeout = Duration.seconds(10)

    let group: BenchGroup
    let bytes: Int
    let clients: Int
    /// For each commit, the time from the first byte sent to the last one received, including retries.
    private var latencies: [Duration] = []
    private var seconds = 0.0
    private var retries = 0
    private var leadersLost = 0

    init(_ group: BenchGroup, bytes: Int, clients: Int) {
        self.group = group
        self.bytes = bytes
        self.clients = clients
    }

    var result: BenchDocument.Commits {
        .init(
            bytes: bytes, clients: clients, count: latencies.count,
            perSecond: seconds > 0 ? (Double(latencies.count) / seconds).toTenths : 0, latencyUS: .init(latencies),
            again: retries, leadersLost: leadersLost)
    }

    /// Runs for a duration, or until `limit` commits have been sent.
    /// - Parameters:
    ///   - readers: additional clients that read the leader's events.
    ///   - pace: the least time between two commits. Only for one client, since nothing is read during the pause.
    func run(for duration: Duration, limit: Int = .max, readers: Int = 0, pace: Duration = .zero) throws {
        let rate = clients == 1 ? Self.preparedRequests.oneClient : Self.preparedRequests.many
        let expected = Int(duration / .seconds(1) * rate)
        try group.prepare(min(limit, expected, Self.preparedRequests.most, Self.preparedBytes / bytes), bytes: bytes)

        var leader = try group.awaitLeader()
        var writers = try (0..<clients).map { _ in Client(socket: try leader.connect()) }
        let readers = try (0..<readers).map { _ in
            Client(socket: try leader.connect(), request: group.program.eventsRequest)
        }
        for reader in readers { try reader.send() }
        let start = ContinuousClock.now
        var lastAnswer = start
        var begun = 0
        func sendNext(_ client: inout Client) throws {
            client.sentAt = nil
            guard .now < start + duration, begun < limit else { return }
            Pause.until(start + pace * begun)
            client.request = try group.nextRequest(bytes: bytes)
            client.sentAt = .now
            try client.send()
            begun += 1
        }
        for index in writers.indices { try sendNext(&writers[index]) }
        polling: while writers.contains(where: { $0.sentAt != nil }) {
            var polled = (writers + readers).map { pollfd(fd: $0.socket.descriptor, events: Int16(POLLIN), revents: 0) }
            if poll(&polled, nfds_t(polled.count), 1000) <= 0 {
                try group.check()
                guard .now - lastAnswer < Self.timeout else {
                    throw LabError("\(group.name) answered nothing for 10 s")
                }
            }
            try checkInterruption()
            for (reader, entry) in zip(readers, polled[clients...]) where entry.revents != 0 {
                if try reader.socket.receive(deadline: .now + Self.timeout).isEmpty { throw SocketError.closed }
            }
            for index in writers.indices where polled[index].revents != 0 {
                let answer = try PlainHTTP.answer(from: writers[index].socket, deadline: .now + Self.timeout)
                switch try group.program.outcome(answer) {
                case .committed:
                    lastAnswer = .now
                    latencies.append(lastAnswer - (writers[index].sentAt ?? lastAnswer))
                    try sendNext(&writers[index])
                case .retry:
                    retries += 1
                    try writers[index].send()
                case .notLeader:
                    leadersLost += 1
                    leader = try group.awaitLeader()
                    for other in writers.indices { writers[other].socket = try leader.connect() }
                    for writer in writers where writer.sentAt != nil { try writer.send() }
                    continue polling
                }
            }
        }
        seconds += (lastAnswer - start) / .seconds(1)
    }
}
