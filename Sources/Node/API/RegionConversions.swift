// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import ProducerHA
import Raft
import Vocabulary

// Converts between the replicated state of regions and the API's documents.

extension BlockReference {
    init(_ id: BlockID) { self.init(blockNum: id.blockNumber, blockID: id.hex) }
}

extension OpenSwitch {
    var words: String { "\(self.from.isEmpty ? "no region" : self.from) to \(self.to), \(self.kind)" }
}

extension SwitchDocument {
    init(_ begun: OpenSwitch) { self.init(begun.record, act: ActDocument(begun.act)) }
}

extension RegionReport {
    /// Where it went on.
    var forkWords: String {
        History.Event.forkWords(name, from: inherited?.blockNumber, epoch: activatedEpoch)
    }
}

extension History.Event {
    static func forkWords(_ region: String, from fork: UInt32?, epoch: UInt64) -> String {
        "\(region) went on\(fork.map { " from block \($0)" } ?? ""), epoch \(epoch)"
    }
}

extension GivenUpDocument {
    init(_ region: GivenUpRegion) {
        self.init(
            region: region.name, epoch: region.epoch,
            known: region.known.map { known in
                .init(
                    block: BlockReference(known.head), toldBy: known.teller?.value,
                    source: known.source == .beacon ? .beacon : .command, ageMS: Milliseconds(Double(known.ageMS)))
            })
    }
}

extension GivenUpRegion {
    /// nil for words of a later version, and for what the log does not take.
    init?(_ document: GivenUpDocument) {
        guard document.region.utf8.count <= OperatorAct.longestName,
            !document.region.unicodeScalars.contains(where: \.breaksLines)
        else { return nil }
        self.init(name: document.region, epoch: document.epoch)
        guard let known = document.known else { return }
        let source: Source
        switch known.source {
        case .beacon: source = .beacon
        case .command: source = .command
        default: return nil
        }
        guard let head = BlockID(hex: known.block.blockID), head.blockNumber == known.block.blockNum,
            known.toldBy ?? 0 >= 0, let age = UInt64(exactly: known.ageMS.value.rounded())
        else { return nil }
        self.known = .init(head: head, teller: known.toldBy.map { PeerID($0) }, source: source, ageMS: age)
    }
}

extension LossDocument.Superseded {
    init(_ superseded: RegionState.Superseded) {
        self.init(
            by: superseded.by.name, epoch: superseded.by.activatedEpoch,
            base: superseded.by.inherited.map { BlockReference($0) }, head: superseded.head.map { BlockReference($0) },
            at: UTCInstant(unixMilliseconds: superseded.at))
    }
}

extension StatusDocument.Drill {
    init(_ drill: RegionState.Drill) {
        self.init(
            at: UTCInstant(unixMilliseconds: drill.at), gapMS: drill.gapMS.map { Milliseconds(Double($0)) })
    }
}

extension RegionReportDocument {
    /// Without what the replicated state of the peer's own region knows beyond a report.
    init(_ report: RegionReport, peer: PeerID?) {
        self.init(
            region: report.name, peer: peer?.value ?? -1, epoch: report.epoch, state: RegionStanding(report.activity),
            paused: false, activatedEpoch: report.activatedEpoch, current: report.isCurrent, leaderID: -1, term: 0,
            head: report.head.map { BlockReference($0) }, inherited: report.inherited.map { BlockReference($0) })
    }
}

extension RegionReport {
    /// nil for words of a later version, or ids that are none.
    /// - Parameter own: the region that hears it.
    init?(_ document: RegionReportDocument, heardBy own: RegionState, on head: BlockID?) {
        guard let activity = RegionActivity(document.state), document.schemaVersion == .current,
            document.region.utf8.count <= OperatorAct.longestName
        else { return nil }
        var ids: [BlockID?] = []
        for reference in [document.head, document.base, document.inherited] {
            guard let reference else {
                ids.append(nil)
                continue
            }
            guard let id = BlockID(hex: reference.blockID) else { return nil }
            ids.append(id)
        }
        let (base, told) = (ids[1], ids[2])
        // One that goes on from its own last block made what is below itself, and this region may have that all the same: it has
        // what they both were given, and its own last block, if that was given to the other one. A version that does not tell what it has of others says nothing better than its base.
        let isShared = base != nil && (base == own.inherited || base == head)
        self.init(
            name: document.region, epoch: document.epoch, activity: activity, activatedEpoch: document.activatedEpoch,
            isCurrent: document.current, head: ids[0], inherited: isShared ? base : told ?? base)
    }
}
