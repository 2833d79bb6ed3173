// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// What the operator vouches for with the options of `activate`, `confirm` and `survive`. See `RegionRequest`.
public struct StartWord: Sendable {
    private let producerStopped: Bool?
    private let keyStolen: Bool?
    private let acceptLoss: Bool?

    public init(hasOldProducerStopped: Bool = false, isKeyStolen: Bool = false, acceptsLoss: Bool = false) {
        producerStopped = hasOldProducerStopped ? true : nil
        keyStolen = isKeyStolen ? true : nil
        acceptLoss = acceptsLoss ? true : nil
    }

    /// Sentences that continue the outcome's last one.
    var effects: String {
        (keyStolen == true ? ". For 24 hours it also signs beside any other signer: change the key now" : "")
            + (acceptLoss == true ? ". It gives up any blocks that only outside nodes have" : "")
    }

    func add(to request: inout RegionRequest) {
        (request.producerStopped, request.keyStolen, request.acceptLoss) = (producerStopped, keyStolen, acceptLoss)
    }

    func add(to request: inout OwnPeerRequest) {
        (request.producerStopped, request.keyStolen, request.acceptLoss) = (producerStopped, keyStolen, acceptLoss)
    }
}
