// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// How a peer's nodeos has fared as the producer. Peers report it, and a successor is chosen by it.
public struct LeadingRecord: Hashable, Sendable {
    /// The last term in which it lost blocks or failed its production test; nil once it has proved itself again.
    public var failedInTerm: Term?
    /// How many blocks of a turn it would lose now, as far as that is known.
    public var expectedLoss: UInt8
    /// Its status says that it is not ready, for a reason that `NodeosFitness` does not show.
    public var failsCheck: Bool

    public init(failedInTerm: Term? = nil, expectedLoss: UInt8 = 0, failsCheck: Bool = false) {
        (self.failedInTerm, self.expectedLoss, self.failsCheck) = (failedInTerm, expectedLoss, failsCheck)
    }

    public var makesNoBlocks: Bool { expectedLoss >= ProducerSchedule.turn }
}
