// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Gate
import Guard
import Logging
import NIOCore
import Raft
import RegionRules
import ReplicatedState
import Transactions
import Vocabulary

/// Makes a record whenever another region supersedes this one, has it compared with the continued chain, and keeps it
/// until an operator discards it. Each peer does this by itself: the replicated state forgets a loss at the next
/// activation, and a record can be too large for a snapshot.
final class LossKeeper {
    /// No saved record ever gives way. A further one stays in memory, and is saved when one has been discarded.
    static let mostSaved = 8
    /// Of those that are not saved, the oldest gives way.
    private static let mostUnsaved = 8
    /// How long a request waits for the first comparison of a new record.
    private static let firstComparison = TimeAmount.seconds(2)

    private let group: any Group
    private let beacon: RegionBeacon?
    private let attachment: NodeosAttachment?
    private let files: LossFiles
    /// Oldest first.
    private var kept: [(loss: KeptLoss, comparer: LossComparer)] = []
    private var discardedName: String?
    private var unreadable: [String] = []
    /// What the guard was told last.
    private var shared: SharedBlock?
    private let waiters = Waiters<Void>()

    /// Reads the stored records. One that cannot be read is reported, and does not keep the peer from starting.
    init(_ group: any Group, beacon: RegionBeacon?, attachment: NodeosAttachment?) {
        self.group = group
        self.attachment = attachment
        self.beacon = beacon
        files = LossFiles(dataDirectory: group.settings.atStart.dataDirectory)
        discardedName = files.discardedName
        var names: [String] = []
        do { names = try files.names() } catch { unreadable.append("\(error)") }
        for name in names {
            do { keep(try KeptLoss(stored: name, group, files: files)) } catch { unreadable.append("\(error)") }
        }
        kept.sort { $0.loss.record.superseded.epoch < $1.loss.record.superseded.epoch }
        for text in unreadable { group.logger.error("a record of a loss cannot be read: \(text)") }
    }

    private func keep(_ loss: KeptLoss) { kept.append((loss, LossComparer(loss, group: group, beacon: beacon))) }

    // MARK: - Events

    /// Call this for each accepted entry. The state may already be past the loss that it records.
    func applied(_ entry: Entry) {
        guard let recorded = entry.supersession else { return }
        let present = group.replica.state.region.superseded
        add(present.flatMap { $0.by == recorded.by ? $0 : nil } ?? recorded, through: entry.index)
        group.eventLoop.assumeIsolated().execute(advance)
    }

    /// Call this at the start, and then once a second.
    func advance() {
        if let superseded = group.replica.state.region.superseded {
            add(superseded, through: group.replica.state.index)
        }
        for (loss, comparer) in kept {
            let saved = kept.count { $0.loss !== loss && ($0.loss.isSaved || $0.loss.isBusy) }
            let obstacle = "this peer keeps \(Self.mostSaved) records already; discard one with prodha discard-loss"
            loss.advance(
                unless: saved < Self.mostSaved ? nil : obstacle, isUrgent: loss.record.isSettled, done: advance)
            comparer.advance(done: advance)
        }
        reportSharedBlock()
        waiters.resume(with: ())
    }

    private func reportSharedBlock() {
        guard let record = latest, let id = record.lastSharedBlock else { return }
        let block = SharedBlock(id, inChainOf: record.superseded.epoch)
        if exchange(&shared, with: block) != block { attachment?.handle(.group(.foundInChain(block))) }
    }

    private func add(_ superseded: RegionState.Superseded, through last: LogIndex) {
        let name = KeptLoss.name(of: .init(superseded))
        guard name != discardedName, !kept.contains(where: { $0.loss.name == name }) else { return }
        if kept.count(where: { !$0.loss.isSaved }) >= Self.mostUnsaved,
            let oldest = kept.firstIndex(where: { !$0.loss.isSaved })
        {
            let epoch = kept.remove(at: oldest).loss.record.superseded.epoch
            group.logger.error("the record of the loss at epoch \(epoch) could never be saved, and is dropped")
        }
        keep(KeptLoss(superseded, through: last, group, files: files))
    }

    // MARK: - Requests

    var savedEpochs: [Epoch] { kept.filter(\.loss.isSaved).map(\.loss.record.superseded.epoch) }

    var lostTransactions: [LostTransactions] { kept.compactMap(\.loss.record.lostTransactions) }

    /// Completes when each record has been read and compared once, or after `firstComparison`.
    func firstVerdicts() -> EventLoopFuture<Void> {
        advance()
        let isReady = { [self] in kept.allSatisfy { $0.comparer.hasTried && ($0.loss.isSaved || !$0.loss.isBusy) } }
        guard !isReady(), !waiters.isFull else { return group.eventLoop.makeSucceededVoidFuture() }
        return waiters.wait(on: group.eventLoop, atMost: Self.firstComparison, fallback: (), isReady: isReady)
    }

    var summaries: [LossRecordDocument] {
        kept.map { loss, comparer in
            let reading = loss.isRead ? nil : "its blocks are still being read from the log"
            var summary = loss.record.summary(
                isSaved: loss.isSaved, problems: [loss.problem ?? reading, comparer.problem].compactMap(\.self))
            summary.decided = summary.decided && loss.isRead
            return summary
        }
    }

    var notes: [String] {
        let discarded = isPresentLossDiscarded ? ["the record of the latest loss was discarded"] : []
        return discarded + unreadable.map { "a record of a loss cannot be read: \($0)" }
    }

    private var presentName: String? { group.replica.state.region.superseded.map { KeptLoss.name(of: .init($0)) } }
    private var isPresentLossDiscarded: Bool { presentName != nil && presentName == discardedName }

    /// The record of the loss in the region's state, or else the newest one.
    var latest: LossRecord? { kept.last { presentName ?? $0.loss.name == $0.loss.name }?.loss.record }

    func loss(atEpoch epoch: Epoch) -> KeptLoss? { kept.last { $0.loss.record.superseded.epoch == epoch }?.loss }

    /// A packed block of any record.
    func block(_ id: BlockID) -> EventLoopFuture<[UInt8]?> {
        for (loss, _) in kept {
            guard let place = loss.record.blocks.firstIndex(where: { $0.id == id }) else { continue }
            return loss.packedBlocks(at: place..<place + 1).map { $0[0]?.bytes }
        }
        return group.eventLoop.makeSucceededFuture(nil)
    }

    /// If the files cannot be deleted, the record stays listed, so that the operator can try again.
    func discard(_ loss: KeptLoss, _ act: OperatorAct) -> EventLoopFuture<Void> {
        let isPresent = loss.name == presentName
        return loss.discard(remembering: isPresent).assumeIsolated().map { [self] in
            if isPresent { discardedName = loss.name }
            kept.removeAll { $0.loss === loss }
            group.logger.notice(
                "the record of the loss at epoch \(loss.record.superseded.epoch) was discarded",
                metadata: ["who": "\(act.who)", "from": "\(act.from)", "reason": "\(act.reason)"])
            advance()
        }.nonisolated()
    }
}
