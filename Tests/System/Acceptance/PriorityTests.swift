// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

extension Acceptance {
    @Suite(
        .enabled("this process may not raise a priority") {
            // `nice` only warns if it is refused.
            let tried = try? await Finished.running(
                ["/usr/bin/nice", "-n", "-30", "/bin/true"], in: URL(filePath: "/"))
            return tried?.errors.isEmpty == true
        })
    struct PriorityTests {
        /// The nice value of the thread with this name: field 19 in proc_pid_stat(5), where the name is field 2.
        private func niceness(ofThread name: String, in pid: pid_t) throws -> Int? {
            try FileManager.default.contentsOfDirectory(atPath: "/proc/\(pid)/task").lazy
                .compactMap { try? String(contentsOfFile: "/proc/\(pid)/task/\($0)/stat", encoding: .utf8) }
                .first { $0.contains("(\(name)") }
                .flatMap { Int($0.split(separator: " ")[18]) }
        }

        @Test(arguments: [(0, -10), (3, 3)])
        func aPeerRaisesItsPriorityUnlessTheOperatorChoseOne(given: Int, expected: Int) async throws {
            try await withCluster(.calm) { cluster in
                let peer = cluster.peers[0]
                let launcher = cluster.directory.appending(path: "launcher")
                try "#!/bin/sh\nexec nice -n $((\(given) - $(nice))) '\(try Program.path())' \"$@\"\n"
                    .write(to: launcher, atomically: true, encoding: .utf8)
                try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: launcher.path)
                try await peer.start(program: launcher.path)
                try await peer.serves()
                let pid = try #require(peer.pid)
                #expect(try niceness(ofThread: "NIO-ELT", in: pid) == expected)
                #expect(try niceness(ofThread: "store", in: pid) == expected)
            }
        }
    }
}
