// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Vocabulary

@testable import Configuration
@testable import PeerDaemon

@Suite struct ForkedRegionTests {
    /// The times are in seconds.
    private func hasForked(_ node: String = "w1:9876", from: Int = 10, to: Int = 20, heard: Int? = 5)
        -> Bool
    {
        func at(_ seconds: Int) -> Instant { Instant(nanoseconds: 0) + .seconds(seconds) }
        var (west, member) = (Region(), Region.Member())
        member.api = ServiceURL(scheme: .https, endpoint: HostPort(host: "w1", port: 9988))
        west.peers = [member]
        return west.hasForked([node: at(from)...at(to)], heardAt: heard.map(at))
    }

    @Test func aLastingForkOfItsMachineSinceItsLastReportCounts() { #expect(hasForked() && hasForked(heard: nil)) }

    @Test func anotherNodeASingleLinkAndAKnownForkDoNot() {
        #expect(!hasForked("w10:9876") && !hasForked(from: 20) && !hasForked(heard: 15))
    }
}
