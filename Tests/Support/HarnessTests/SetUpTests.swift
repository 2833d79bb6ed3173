// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Harness

/// Only a time-out of the set-up gets the mark that makes `Tests/run` retry a test.
struct SetUpTests {
    private func waitInVain() async throws { try await eventually("it starts", within: .zero) { false } }

    @Test func aTimeOutOfTheSetUpIsMarkedEvenInsideAnotherWait() async throws {
        let error = await #expect(throws: SetUpTimedOut.self) {
            try await eventually("it works", within: .zero) {
                try await settingUp { try await waitInVain() }
                return true
            }
        }
        #expect(error?.description.hasPrefix("set-up timed out: it starts: not within") == true)
    }

    @Test func noOtherFailureIsMarked() async throws {
        await #expect(throws: TimedOut.self) { try await settingUp(if: false) { try await waitInVain() } }
        await #expect(throws: DidNotLast.self) { try await settingUp { try await always("one leader") { false } } }
        await #expect(throws: Violation.self) {
            try await settingUp { try await eventually("it starts") { throw Violation(description: "a fork") } }
        }
    }

    @Test func aPeerThatExitsAtItsStartIsNotRetriedAndASignalEndsTheSetUp() async throws {
        try await withCluster { cluster in
            let peer = cluster.peers[0]
            try await peer.start(program: "/bin/false")
            await #expect(throws: CannotStart.self) { try await peer.serves() }
            #expect(cluster.isStarting)
            try await peer.kill()
            #expect(!cluster.isStarting)
        }
    }
}
