// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import Guard
import RegionRules
import ReplicatedState
import Vocabulary

// The local nodeos in status, log and metrics.

extension NodeosStatus {
    /// The text for the log. It changes only if the change matters to a person.
    var logText: String {
        switch condition {
        case .unreachable(let why): return "does not answer: \(why)"
        case .wrongChain(let chain): return "is on another chain than the group, \(chain)"
        case .unsupported(let why): return "is not supported: \(why)"
        case .behind: return "is behind the group"
        case .diverged(let head):
            return "has a head that the group did not commit: block \(head.blockNumber)"
        case .well: break
        }
        if clockOffset != nil { return "has a clock that differs by seconds from this machine's" }
        if isWithoutVotes { return "does not produce: no finalizers' votes come in; see its p2p links" }
        switch production {
        case .resumed: return "produces"
        case .paused: return "is paused"
        case .pausing, .unknown: return "is healthy"
        }
    }
}

extension NodeosAttachment {
    var document: StatusDocument.Nodeos {
        let (status, facts) = (status, facts)
        // If there are several problems, the last one below is reported.
        var document = StatusDocument.Nodeos(
            http: settings.http.description, reachable: status.isReachable,
            condition: status.condition.name, production: status.production.rawValue)
        document.chainID = status.chainID.map { "\($0)" }
        document.head = status.head.map { head in
            let isShown = mayShow(head, madeBy: status.headProducer, at: status.headTime)
            return BlockReference(blockNum: head.blockNumber, blockID: isShown ? head.hex : "")
        }
        document.lastIrreversibleBlockNum = status.irreversible?.blockNumber
        document.distance = status.distance
        let clockOffset = status.clockOffset ?? p2p?.nodeosClockOffset
        document.clockOffsetMS = clockOffset.map { Milliseconds(.milliseconds($0)) }
        switch status.condition {
        case .unreachable(let why), .unsupported(let why): document.problem = why
        case .wrongChain, .behind, .diverged, .well: document.problem = status.problem
        }
        if status.isWithoutVotes {
            document.problem =
                "no finalizers' votes have come in for seconds: this machine may be cut off from the chain; see its p2p links"
        }
        document.finalizerActivation = nodeosGuard.finalizer.map { .init($0) }
        document.finalizers = p2p?.finalizers ?? []
        if let shared = document.finalizers.first(where: \.shared) {
            document.problem =
                "another nodeos votes with the finalizer key \(shared.publicKey), too: two nodes with one key can vote against each "
                + "other; give each nodeos a key of its own"
        }
        document.describeBranch(at: nodeosGuard, facts)
        if nodeosGuard.isHeadStampedAhead(facts) {
            document.problem =
                "its last block is stamped ahead of this machine's clock by 7 s or more: set nodeos's clock"
        } else if facts.isClockOff {
            document.problem = "this machine's clock differs from those of the other peers by more than 5 s: set it"
        } else if let clockOffset, abs(clockOffset) > NodeosTiming.maxPlausibleClockSkew, status.condition != .well {
            let direction = clockOffset > 0 ? "ahead of" : "behind"
            document.problem =
                "nodeos's clock is \(abs(clockOffset) / 1000) s \(direction) this machine's: set it, or restart nodeos"
        }
        switch nodeosGuard.signer.trouble {
        case .wrongKey:
            document.problem =
                "nodeos asks for signatures of a key that nodeos.signer does not have: compare that with "
                + "nodeos's signature-provider"
        case .signer(let why): document.problem = "no signature can be made: \(why)"
        case nil: break
        }
        if let text = nodeosGuard.obstacleToStarting(facts)?.text { document.problem = text }
        describeChain(in: &document)
        document.signer = signing?.port.counters
        document.signer?.outstanding = nodeosGuard.outstandingDigest != nil
        document.p2p = p2p?.status
        return document
    }
}
