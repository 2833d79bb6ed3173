// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Gate
import Guard
import Vocabulary

// What the production test needs from the daemon, and what the status shows of it.

extension NodeosAttachment {
    /// Call this once a second.
    func reviewProductionTests(probe: NodeosProbe?) {
        var hindrance: ProductionTest.Hindrance? {
            let links = nodeosGuard.linksPastGate
            guard p2p?.linkEvidence.reachesNodeos == true, links.isCurrent else { return .groupUnsettled }
            guard links.areListed else { return .linksUnknown }
            return links.exist ? .linksPastGate : nil
        }
        handle(.request(.hinderTests(hindrance)))
        if let probe { handle(.signing(.signerWasTested(works: !probe.signerHasFailed))) }
    }

    var productionTestStatus: StatusDocument.ProductionTest {
        var document = StatusDocument.ProductionTest()
        switch nodeosGuard.productionTestResult {
        case .passed: document.proved = true
        case .failed(let failure): document.failure = .init(failure)
        case nil: break
        }
        document.hindrance = nodeosGuard.hindranceToTest(facts).map {
            switch $0 {
            case .linksPastGate: .linksPastGate
            case .linksUnknown: .linksUnknown
            case .notScheduled: .notScheduled
            case .groupUnsettled: .groupUnsettled
            }
        }
        document.failedBefore = nodeosGuard.record.hasFailure
        document.lastPassAt = nodeosGuard.productionTest.lastPass.map { UTCInstant(unixMilliseconds: $0) }
        document.lastBlockAt = nodeosGuard.productionTest.lastBlock.map { UTCInstant(unixMilliseconds: $0) }
        return document
    }
}

extension StatusDocument.EmptySlots {
    init(_ failure: ProductionFailure) {
        switch failure {
        case .noRequest: self.init(requests: .missing, key: nil)
        case .unknownKey(let key): self.init(requests: .unknownKey, key: "\(key)")
        case .refused(let key): self.init(requests: .refused, key: "\(key)")
        case .unused(let key): self.init(requests: .unused, key: "\(key)")
        case .abandoned(let key): self.init(requests: .abandoned, key: "\(key)")
        case .ownKey: self.init(requests: .ownKey, key: nil)
        }
    }
}
