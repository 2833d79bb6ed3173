// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Logging
import NIOCore
import NIOPosix
import Testing

@testable import AMQP
@testable import Harness

/// Without a broker, the daemon opens one session after the other for as long as it produces.
struct AbsentBrokerTests {
    /// Resident memory in KiB, threads and open files of this process.
    private func resources() throws -> [Int] {
        let lines = try String(contentsOfFile: "/proc/self/status", encoding: .utf8).split(separator: "\n")
        let numbers = try ["RssAnon:", "Threads:"].map { name in
            try #require(
                lines.first { $0.hasPrefix(name) }?.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.first)
        }
        return numbers + [try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").count]
    }

    private func failSessions(_ count: Int, _ settings: AMQPSettings) async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        for _ in 0..<count {
            let event = try await loop.flatSubmit {
                let first = loop.makePromise(of: AMQPEvent.self)
                let consumer = AMQPConsumer(settings, eventLoop: loop, logger: Logger(label: "test")) {
                    first.succeed($0)
                }
                return first.futureResult.assumeIsolated().always { _ in withExtendedLifetime(consumer) {} }
                    .nonisolated()
            }.get()
            guard case .closed(.cannotConnect) = event else { throw Violation(description: "\(event)") }
        }
    }

    /// It measures the whole process, so no other test may run beside it.
    @Test(.enabled(if: CommandLine.arguments.contains("--no-parallel"), "other tests run in this process"))
    func thousandsOfFailedSessionsLeaveNothingBehind() async throws {
        let settings = AMQPSettings(
            host: "127.0.0.1", port: try Ports.free(), password: "guest", virtualHost: "/", queue: "trx", prefetch: 1,
            heartbeatSeconds: 10, connectTimeout: .seconds(60))
        try await failSessions(500, settings)
        let before = try resources()
        try await failSessions(5000, settings)
        try await eventually("the last threads have ended") {
            let growth = zip(try resources(), before).map { $0 - $1 }
            guard growth[0] < 2048, growth[1] < 8, growth[2] < 8 else { throw TimedOut(description: "\(growth) more") }
            return true
        }
    }
}
