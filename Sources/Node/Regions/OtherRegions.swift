// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import ProducerHA
import Raft

// What this peer concludes from the reports of the other regions.

extension Node {
    /// Why this region must not be activated, except by a switch or by force.
    func objectionToActivation() -> (kind: ErrorKind, why: String)? {
        let now = Clock.now()
        switch replica.regions.objection(toActivating: replica.state.region, at: now) {
        case nil: return nil
        case .switchIsOpen: return (.switchRunning, openSwitchText ?? "a switch has begun and not ended")
        case .hasHandedOver:
            return (.switchRunning, "this region has handed over, and the other one may just become active")
        case .isSilent(let name):
            let heardAt = replica.regions.heard[name].map { $0.currentAt ?? $0.at }
            let heard = heardAt.map { "was heard \(Int64((now - $0).inSeconds)) s ago" } ?? "has not been heard"
            return (.otherRegionSilent, "whether region \(name) is active is not known: it \(heard)")
        case .isActive(let name, let epoch):
            return (
                .otherRegionActive,
                "region \(name) says that it is active (epoch \(epoch)); prodha failover stops it first"
            )
        }
    }

    /// The base of an activation without nodeos: the last block of the region that was active since, or nil for this
    /// region's own head. Fails if that block has not been fetched.
    func baseWithoutNodeos() throws -> [UInt8]? {
        switch replica.regions.continuation(of: replica.state) {
        case .ownHead: return nil
        case .block(let id):
            if let block = beacon?.block(id) { return block }
            throw PlainError(
                "another region has come to block \(id.blockNumber), \(id.hex), which this peer has not fetched yet: "
                    + "try again in a second, or name it as base")
        case .overtaken(let region, let head):
            throw PlainError(
                "region \(region) was active after this one, and ended at block \(head.blockNumber), \(head.hex): what this "
                    + "region has beyond is not the chain's; force it, and name the block to go on from as base")
        }
    }

    func regionsHeard(at now: Instant) -> Int {
        replica.regions.heard.values.count { $0.currentAt.map { now - $0 <= RegionWatch.reportAge } ?? false }
    }

    /// Announces the beginning and the end of a conflict between two active regions.
    func announceConflict() {
        let isContested = replica.regions.isContested(replica.state.region)
        guard isContested != isInConflict else { return }
        isInConflict = isContested
        let message =
            isContested
            ? "ALARM: another region is active too; this one stops"
            : "no other region is active any more, or this one is not"
        announce(.region, message, ["conflict": .bool(isContested)], level: isContested ? .critical : .notice)
    }

    var otherRegionDocuments: [StatusDocument.OtherRegion] {
        let now = Clock.now()
        return replica.regions.others.map { name in
            let heard = replica.regions.heard[name]
            return .init(
                name: name, ageMS: heard.map { Milliseconds(now - $0.at) },
                report: heard.map { RegionReportDocument($0.report, peer: $0.sourcePeer) },
                held: beacon?.held(of: name).map { BlockReference($0) },
                peers: beacon?.contacts(with: name, at: now))
        }
    }
}
