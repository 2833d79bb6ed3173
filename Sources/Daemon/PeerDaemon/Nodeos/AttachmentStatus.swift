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
        document.finalizerActivation = nodeosGuard.finalizer.map { .init($0) }
        document.finalizers = p2p?.finalizers ?? []
        document.describeFaults(at: nodeosGuard, facts)
        // A nodeos whose clock is far off rejects all blocks, and then only the p2p gate sees the cause.
        if let clockOffset, abs(clockOffset) > NodeosTiming.maxPlausibleClockSkew, status.condition != .well {
            document.problem = nodeosGuard.description(of: .nodeosClockOff, facts)
        }
        describeChain(in: &document)
        document.signer = signing?.port.counters
        document.signer?.outstanding = nodeosGuard.outstandingDigest != nil
        document.p2p = p2p?.status
        return document
    }
}
