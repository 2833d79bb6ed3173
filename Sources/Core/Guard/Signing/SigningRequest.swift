// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys

/// nodeos asks for a signature.
package struct SigningRequest: Hashable, Sendable {
    /// Starts at 1; a later request has a greater number.
    package let number: UInt64
    package let digest: Checksum256
    package let key: PublicKey
    let connection: SignaturePermit.Connection

    package init(number: UInt64, digest: Checksum256, key: PublicKey, connection: SignaturePermit.Connection) {
        (self.number, self.digest, self.key, self.connection) = (number, digest, key, connection)
    }
}

package enum SigningResponse: Hashable, Sendable {
    case signed(Signature)
    /// The same digest and key as before.
    case repeated(Signature)
    case refused(SignaturePermit.Refusal)
    case wrongKey
    case signerFailed(reason: String)

    package var signature: Signature? {
        switch self {
        case .signed(let signature), .repeated(let signature): signature
        case .refused, .wrongKey, .signerFailed: nil
        }
    }

    var isOfTest: Bool { self == .refused(.mayNotProduce(.productionTest)) }

    /// nodeos notices that a connection was closed only if a response says so. It would not notice that an idle one has
    /// ended with this process, so its first request to the next process would be lost, and with Spring its time slot.
    package var closesConnection: Bool {
        // On the next connection nodeos first has to confirm its head, which it does by being paused.
        guard case .refused(.mayNotProduce(let obstacle)) = self else { return signature != nil }
        return obstacle.outlook == .standingBy
    }
}
