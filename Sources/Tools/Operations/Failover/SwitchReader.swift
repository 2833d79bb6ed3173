// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import SwitchEngine
import Vocabulary

/// Reads the state of both regions for the engine of a switch. It also collects the old region's last block and the
/// new region's first one, which prove that the switch worked.
struct SwitchReader {
    let record: SwitchRecord
    /// A lost region has no entry.
    let groups: [Side: RegionGroup]
    let client: ClusterClient
    /// How many nodeos of the new region must be able to continue the chain.
    let neededNodeos: Int
    let waitsForTurn: Bool
    /// The blocks fetched so far.
    var blocks: [BlockReference: LoggedBlock] = [:]
    /// The answers of the latest round.
    private(set) var latest: [Side: RegionStatus] = [:]
    /// The block from which the new region continued.
    private(set) var base: BlockReference?
    /// The block after `base`, and the peer that supplied it. A follower is independent of the block's producer.
    private(set) var first: (block: LoggedBlock, source: PeerTarget, isIndependent: Bool)?

    /// The first block of a turn that begins within this time reaches a follower before `Step.prove` ends.
    private static let longestWaitForTurnMS = Double(Step.prove.limitMS(fromIsLost: false) - 2000)
    private static let withoutReport = Reading.silent("its leader gives no report of the region")

    mutating func read(for engine: RegionSwitch) -> (from: Reading, to: Reading) {
        let waitForOld = groups[.from]?.requestStatus()
        // A witness can answer before the nodeos that the stop and the hand-over wait for.
        let needsNodeos = !engine.fromIsLost && [.begin, .catchUp, .stop, .hold].contains(engine.step)
        let waitForNew = groups[.to]?.requestStatus { [neededNodeos] in !needsNodeos || $0.showsNodeos(neededNodeos) }
        latest[.from] = waitForOld?()
        latest[.to] = waitForNew?()
        var from = reading(.from)
        if case .facts(let facts) = from {
            // The activation must carry the bytes of the old region's last block.
            if let head = facts.head, facts.activity != .active { fetch(head, from: [.from]) }
            let report = latest[.from]?.leaseHolder.flatMap { try? client.document(Endpoints.region, of: $0.target) }
            from = report.map { .facts(facts.adding($0)) } ?? Self.withoutReport
        }
        let to = reading(.to)
        guard case .facts(var facts) = to, let current = latest[.to], let leader = current.leaseHolder else {
            return (from, to)
        }
        // The engine has not seen this reading yet, which may be the first one after the stop.
        let last: BlockReference? =
            if case .facts(let old) = from, old.activity != .active { old.head } else { engine.lastBlock }
        facts.chain = Chain(
            current, needed: neededNodeos, last: last, height: latest[.from]?.leaseHolder?.status.chainHeight())
        let isActivated = facts.activity == .active && facts.activatedEpoch > record.toExpects
        // The status shows neither a provisional block, which matters before the switch begins, nor the base.
        let needsReport = facts.openSwitch == nil || isActivated
        let report = needsReport ? try? client.document(Endpoints.region, of: leader.target) : nil
        if let report { facts = facts.adding(report) }
        let needsFinalHead = engine.goal == .forward && !engine.fromIsLost && !isActivated
        if report == nil, needsReport, needsFinalHead { return (from, Self.withoutReport) }
        if isActivated {
            if let report, report.activatedEpoch == facts.activatedEpoch { base = report.base }
            if let base { fetch(base, from: [.to, .from]) }
            facts.base = base
            facts.witnessed = witness(current)
            if let proof, proof.isIndependent { facts.gapMS = proof.gapMS }
        }
        return (from, .facts(facts))
    }

    private func reading(_ side: Side) -> Reading {
        guard let current = latest[side] else { return .silent("it cannot be reached") }
        guard let status = current.leaseHolder?.status else { return .silent(current.trouble) }
        let production = status.production
        let activity: RegionActivity = production.state
        guard RegionActivity.known.contains(activity) else {
            return .silent("it says that it is \(printable(activity.rawValue, limit: 20))")
        }
        var facts = RegionFacts(
            name: status.peer.region, epoch: production.epoch, activity: activity, isPaused: production.paused,
            activatedEpoch: production.activatedEpoch, head: production.head?.reference,
            openSwitch: production.switch)
        facts.chainHeight = status.chainHeight()
        facts.looksForSurvivor = production.looksForSurvivor
        facts.isInTurn = waitsForTurn && TurnWait(status) != nil
        let isTurnFar = status.liveChain?.nextTurnInMS.map { $0.value > Self.longestWaitForTurnMS } ?? false
        facts.awaitsTurn = production.canProduce && (isTurnFar || status.nodeos?.scheduled == false)
        let third = status.regions.filter { ![record.from, record.to].contains($0.name) }.compactMap(\.report)
        facts.isSuperseded = production.superseded != nil || third.contains { $0.activatedEpoch > record.fromExpects }
        return .facts(facts)
    }

    private mutating func fetch(_ block: BlockReference, from sides: [Side]) {
        for side in sides where blocks[block] == nil {
            blocks[block] = groups[side]?.block(block, from: latest[side]?.blockSources ?? [])
        }
    }

    /// Returns a block above the base that a follower has. The leader's own copy is only kept for the report.
    private mutating func witness(_ current: RegionStatus) -> BlockReference? {
        if let first, first.isIndependent { return first.block.reference }
        // Without a base, a new block cannot be told from one that existed before the activation.
        guard let base, let leader = current.leaseHolder, leader.status.production.head?.blockNum ?? 0 > base.blockNum
        else {
            return nil
        }
        let number = base.blockNum + 1
        func firstBlock(from peers: [PeerTarget]) -> (block: LoggedBlock, source: PeerTarget)? {
            let found = groups[.to]?.block("num=\(number)", from: peers)
            return found?.block.reference.blockNum == number && found?.block.previous == base.blockID ? found : nil
        }
        if let (block, source) = firstBlock(from: current.blockSources.filter { $0 != leader.target }) {
            first = (block, source, true)
            return block.reference
        }
        if first == nil, let (block, source) = firstBlock(from: [leader.target]) { first = (block, source, false) }
        // With several producers, the next block may be another producer's. Then any later block at a follower counts.
        let heads = current.statuses.filter { $0.peer.id != leader.status.peer.id }.compactMap(\.production.head)
        return heads.filter { $0.blockNum > number }.min { $0.blockNum < $1.blockNum }?.reference
    }

    var proof: FailoverReport.Proof? {
        guard let base, let last = blocks[base], let first, first.block.reference.blockNum == base.blockNum &+ 1 else {
            return nil
        }
        return FailoverReport.Proof(
            last: base, first: first.block.reference, gapMS: first.block.time - last.time,
            source: "\(first.source.name) of \(record.to)", isIndependent: first.isIndependent)
    }
}

extension RegionStatus {
    /// Whether that many usable nodeos have answered, with the leader's, or the region has none.
    func showsNodeos(_ needed: Int) -> Bool { Chain(self, needed: needed, last: nil, height: nil) != .unknown }
}

extension Chain {
    init(_ current: RegionStatus, needed: Int, last: BlockReference?, height: UInt32?) {
        let leader = current.leaseHolder?.status.peer.id
        let heads = current.statuses.compactMap { status in
            status.nodeos?.usableHead.map { NodeosHead($0, isLeaders: status.peer.id == leader) }
        }
        let hasNodeos = current.statuses.contains { $0.nodeos != nil }
        self = hasNodeos ? Chain(heads, needed: needed, last: last, height: height) : .none
    }
}

extension RegionFacts {
    /// Adds what the status lacks, from the report of the same leader.
    func adding(_ report: RegionReportDocument) -> RegionFacts {
        var facts = self
        // A stopped region's report is not current while its last block is provisional.
        facts.isHeadFinal = report.current && report.head == head
        facts.isUnconfirmed = report.unconfirmed == true
        return facts
    }
}
