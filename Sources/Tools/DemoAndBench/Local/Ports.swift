// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials
import Glibc
import NIOConcurrencyHelpers

/// Allocates free local ports, each only once. They lie below the ephemeral range, where an outgoing connection could
/// take a port while its server is down.
package enum Ports {
    /// `PRODHA_PORTS=2/3` restricts this process to the second third of the range, for tests that run in parallel.
    private static let candidates: Range<Int> = {
        let limits = readFile("/proc/sys/net/ipv4/ip_local_port_range").split(whereSeparator: \.isWhitespace)
        let firstOutgoing = limits.first.flatMap { Int($0) } ?? 32_768
        let all = 10_000..<(firstOutgoing > 12_000 ? firstOutgoing : 32_768)
        let share = (ProcessInfo.processInfo.environment["PRODHA_PORTS"] ?? "").split(separator: "/")
            .compactMap { Int($0) }
        guard share.count == 2, share[1] > 0, (1...share[1]).contains(share[0]) else { return all }
        let size = all.count / share[1]
        return all.lowerBound + (share[0] - 1) * size..<all.lowerBound + share[0] * size
    }()

    private static let given = NIOLockedValueBox<Set<Int>>([])

    /// Returns a free port. The ports at the offsets `companions` above it are reserved, too.
    package static func free(companions: [Int] = []) throws -> Int {
        try given.withLockedValue { given in
            for _ in 0..<1000 {
                let port = Int.random(in: candidates)
                let all = [port] + companions.map { port + $0 }
                guard all.allSatisfy({ candidates.contains($0) && !given.contains($0) && isFree($0) }) else { continue }
                given.formUnion(all)
                return port
            }
            throw LabError("there is no free port on 127.0.0.1")
        }
    }

    package static func free(_ count: Int) throws -> [Int] { try (0..<count).map { _ in try free() } }

    package static func isFree(_ port: Int) -> Bool { (try? Listener(port: port)) != nil }
}
