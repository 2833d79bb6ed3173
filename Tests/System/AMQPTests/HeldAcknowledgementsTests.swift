// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Testing

@testable import AMQP

/// An acknowledgement is sent only after the broker has confirmed everything that was published before it.
@Suite struct HeldAcknowledgementsTests {
    private let start = NIODeadline.now()

    @Test func anAcknowledgementWaitsForEarlierPublications() {
        var held = HeldAcknowledgements()
        held.hold(1)
        #expect(held.release() == [1], "nothing was published")
        held.notePublication(to: "client", at: start)
        held.notePublication(to: "client", at: start)
        held.hold(2)
        held.notePublication(to: "client", at: start)
        held.hold(3)
        #expect(held.release().isEmpty && !held.isEmpty)
        held.settle(2, isMultiple: false)
        #expect(held.release().isEmpty, "the first is not confirmed")
        held.settle(1, isMultiple: false)
        #expect(held.release() == [2])
        held.settle(3, isMultiple: false)
        #expect(held.release() == [3] && held.isEmpty)
    }

    @Test func oneConfirmMayBeForMany() {
        var held = HeldAcknowledgements()
        for tag in UInt64(1)...5 {
            held.notePublication(to: "client", at: start)
            held.hold(tag)
        }
        held.settle(3, isMultiple: true)
        #expect(held.release() == [1, 2, 3])
        held.settle(5, isMultiple: false)
        #expect(held.release().isEmpty, "in order")
        held.settle(5, isMultiple: true)
        #expect(held.release() == [4, 5])
    }

    /// A reply queue that is full or has lost its majority does not block other clients.
    @Test func anUndeliverableReplyIsNotWaitedFor() {
        var held = HeldAcknowledgements()
        held.notePublication(to: "full", at: start)
        held.notePublication(to: "well", at: start)
        held.hold(1)
        #expect(held.settle(1, isMultiple: false) == ["full"])
        #expect(held.release().isEmpty)
        #expect(held.settle(2, isMultiple: false) == ["well"])
        #expect(held.release() == [1])
        held.notePublication(to: "without a majority", at: start)
        held.notePublication(to: "late", at: start + .seconds(5))
        held.hold(2)
        #expect(held.giveUp(at: start + .seconds(9)).isEmpty)
        #expect(held.giveUp(at: start + .seconds(11)) == ["without a majority"])
        #expect(held.release().isEmpty)
        #expect(held.giveUp(at: start + .seconds(16)) == ["late"])
        #expect(held.release() == [2])
    }
}
