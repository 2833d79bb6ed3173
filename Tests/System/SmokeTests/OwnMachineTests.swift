// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Smoke {
    @Suite struct OwnMachineTests {
        @Test(arguments: [["restart", "peer", "--yes"], ["reinit", "--yes"], ["snapshot"]])
        func aCommandForThisMachineRefusesAnotherPeersName(_ command: [String]) async throws {
            try await withCluster { cluster in
                let file = try cluster.peer(1).configurationFile.path
                let done = try await Program.run(command + ["--config", file, "--peer", "2"], in: cluster.directory)
                #expect(done.ending == .exit(64) && done.errors.contains("/2 as an argument"), "\(done)")
            }
        }
    }
}
