// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Harness

extension Smoke {
    /// Afterwards the harness checks that no acknowledged block is missing and that no height has two ids.
    @Suite(.timeLimit(.minutes(5))) struct LostLeaderTests {
        @Test func aKilledLeaderCostsNoAcknowledgedBlock() async throws {
            try await withCluster { cluster in
                try await cluster.start()
                let watch = LeaseWatch(cluster)
                try await alongside(watch.run, stop: watch.stop) {
                    try await cluster.underLoad { load in
                        for _ in 0..<rounds {
                            let leader = try await cluster.leader()
                            try await load.advances()
                            try await leader.kill()
                            try await load.advances()
                            let height = try await cluster.leader().committedHeight()
                            try await leader.startAndServe()
                            try await leader.reaches(height)
                            try await load.advances()
                        }
                    }
                }
                try watch.check()
            }
        }
    }
}
