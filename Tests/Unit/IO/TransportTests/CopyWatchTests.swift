// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Testing

@testable import Transport

@Suite struct CopyWatchTests {
    private func second(_ number: Int64) -> NIODeadline { .uptimeNanoseconds(0) + .seconds(number) }

    private func watch(linkedWith sessions: UInt64...) -> CopyWatch {
        var watch = CopyWatch()
        for session in sessions {
            watch.linked(with: .init(session: session, address: "host\(session)"), at: second(1))
        }
        return watch
    }

    @Test func processesThatTakeTurnsAreCopiesAndRestartsAreNot() {
        #expect(watch(linkedWith: 1, 2, 1, 2).copies(lastHeard: nil, at: second(2)) == ["host1", "host2"])
        #expect(watch(linkedWith: 1, 2, 1, 2).copies(lastHeard: nil, at: second(7)) == [])
        #expect(watch(linkedWith: 1, 2, 3, 4, 4, 4).copies(lastHeard: nil, at: second(2)) == [])
    }

    @Test func aVisitorIsACopyOnlyIfTheLinkedProcessLivesOn() {
        var watch = watch(linkedWith: 1)
        watch.visited(by: .init(session: 2, address: "host2"), at: second(10))
        #expect(watch.copies(lastHeard: second(9), at: second(13)) == [])
        #expect(watch.copies(lastHeard: second(13), at: second(13)) == ["host1", "host2"])
        #expect(watch.copies(lastHeard: second(90), at: second(90)) == [])
    }
}
