// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import ReplicatedState
import Vocabulary

// Converts between the replicated state of regions and the API's documents.

extension RegionReport {
    /// Describes where the region continued.
    package var forkText: String { Self.forkText(name, from: inherited?.blockNumber, epoch: activatedEpoch) }

    package static func forkText(_ region: String, from fork: UInt32?, epoch: Epoch) -> String {
        "\(region) continued\(fork.map { " from block \($0)" } ?? ""), epoch \(epoch)"
    }
}

extension Replica {
    /// As the API shows it: -1 for none.
    package var leaderID: Int64 { raft.leader.map { Int64($0.value) } ?? -1 }
}

extension LossDocument.Superseded {
    package init(_ superseded: RegionState.Superseded) {
        self.init(
            by: superseded.by.name, epoch: superseded.by.activatedEpoch,
            base: superseded.by.inherited.map { BlockReference($0) }, head: superseded.head.map { BlockReference($0) },
            at: UTCInstant(unixMilliseconds: superseded.at))
    }
}

extension RegionReportDocument {
    /// Fills in only the members that a `RegionReport` has.
    package init(_ report: RegionReport, peer: PeerID?) {
        self.init(
            region: report.name, peer: peer?.value ?? -1, epoch: report.epoch, state: report.activity,
            paused: false, activatedEpoch: report.activatedEpoch, current: report.isCurrent, leaderID: -1, term: 0,
            head: report.head.map { BlockReference($0) }, inherited: report.inherited.map { BlockReference($0) })
        survivedAt = report.survivedAt.map(UTCInstant.init(unixMilliseconds:))
        chainID = report.chainID?.description
    }

    /// What a peer tells the other regions; nil before its group has begun.
    package init?(of replica: Replica, named name: String, at now: Instant) {
        guard let report = replica.regionReport(named: name, at: now) else { return nil }
        let own = replica.state.region
        self.init(report, peer: replica.raft.id)
        paused = own.isPaused
        base = own.base.map { BlockReference($0) }
        leaderID = Int(replica.leaderID)
        term = replica.raft.term
        unconfirmed = replica.isRegionUnconfirmed ? true : nil
        self.switch = own.openSwitch
        // The route needs no token, so it must not reveal who began the switch, or why.
        self.switch?.act.who = ""
        self.switch?.act.from = ""
        self.switch?.act.reason = ""
    }
}

extension RegionReport {
    /// Returns nil for a document from a later version, or with a malformed block id.
    /// - Parameter own: the state of the region that receives the report.
    package init?(_ document: RegionReportDocument, heardBy own: RegionState, on head: BlockID?) {
        guard RegionActivity.known.contains(document.state), document.schemaVersion == .current,
            document.region.utf8.count <= OperatorAct.longestName
        else { return nil }
        let blocks = [document.head, document.base, document.inherited].compactMap { $0 }
        guard blocks.allSatisfy({ BlockID(hex: $0.blockID) != nil }) else { return nil }
        func id(_ block: BlockReference?) -> BlockID? { block.flatMap { BlockID(hex: $0.blockID) } }
        let base = id(document.base)
        // If this region also has the other region's base (both inherited it, or it is this region's head), they share
        // the chain up to it, even where the other region produced those blocks.
        let isShared = base != nil && (base == own.inherited || base == head)
        self.init(
            name: document.region, epoch: document.epoch, activity: document.state,
            activatedEpoch: document.activatedEpoch,
            isCurrent: document.current, head: id(document.head),
            inherited: isShared ? base : id(document.inherited) ?? base,
            isOfFollower: document.leaderID != document.peer, survivedAt: document.survivedAt?.unixMilliseconds,
            chainID: document.chainID.flatMap { Checksum256(hex: $0) })
    }
}
