// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Transport

@Suite struct LinkRefusalTests {
    @Test func refusalsKeepTheirReleasedFormAndOnlyThatFormIsActedOn() throws {
        let one = try #require(GroupID(bytes: Array(1...16)))
        // Its name could be read as a number.
        let two = try #require(GroupID(bytes: Array(repeating: 0, count: 16)))
        let forms: [LinkRefusal: String] = [
            .removed(PeerID(12)): "peer 12 was removed from the group",
            .superseded(by: one, takesAlong: false): "a survivor continues the group as \(one)",
            .superseded(by: two, takesAlong: true):
                "a survivor continues the group as \(two), and takes this peer along",
            .otherGroup(refused: PeerID(0), one, refuser: PeerID(3), two):
                "peer 0 has the data of group \(one) and peer 3 that of group \(two)",
            .wrongDirection(from: PeerID(1), to: PeerID(3)):
                "peer 1 dialled peer 3, which is for the peer with the higher id to do: check that peer 3 can reach peer 1",
        ]
        for (refusal, form) in forms {
            #expect(refusal.encoded == form && LinkRefusal(encoded: form) == refusal)
            for other in [form + "0", "the certificate of " + form, String(form.dropLast()), "peer -1", ""] {
                #expect(LinkRefusal(encoded: other) == .other(other))
            }
        }
    }
}
