// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Keys

/// What the gates saw of a nodeos that failed to produce, as the leader or in a test.
package enum ProductionFailure: Hashable, Sendable {
    case noRequest
    case unknownKey(PublicKey)
    /// The gate or the signer refused the leader's request.
    case refused(PublicKey)
    /// The gate signed, and no block followed.
    case unused(PublicKey)
    /// In a test, nodeos did not wait even `SigningWait.testDelay` for the response.
    case abandoned(PublicKey)
    /// In a test, nodeos made the block without the gate.
    case ownKey
}
