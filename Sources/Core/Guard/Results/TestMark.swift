// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// The mark in the peer's data directory that nodeos may have signed past the gate in a production test.
///
/// Rule "marked test": a test begins only when the mark is on the disk, and the mark stays until nodeos has asked the gate for a
/// signature. Say peer 2's nodeos has a private key of its own, and prodha dies between the test's resume and its pause. nodeos
/// signs 101b to 110b, and makes them irreversible. If the next process knew nothing of that, it would show those blocks.
enum TestMark: Equatable {
    case stored(isSet: Bool)
    /// One write at a time, so that no earlier removal can follow the write for which a test has waited.
    case storing(isSet: Bool)
    case failed(retryAt: Instant)

    /// Each failure is an error in the log.
    private static let retryDelay: Duration = .seconds(60)

    /// - Returns: whether a write must begin now.
    mutating func beginStoring(isSet: Bool, at now: Instant) -> Bool {
        switch self {
        case .stored(isSet: isSet), .storing: return false
        case .failed(let retryAt) where now < retryAt: return false
        case .stored, .failed:
            self = .storing(isSet: isSet)
            return true
        }
    }

    mutating func storingEnded(hasSucceeded: Bool, at now: Instant) {
        guard case .storing(let isSet) = self else { return }
        self = hasSucceeded ? .stored(isSet: isSet) : .failed(retryAt: now + Self.retryDelay)
    }
}
