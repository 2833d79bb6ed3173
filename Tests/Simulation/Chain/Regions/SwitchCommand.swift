// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Failover
import Guard
import ProducerHA
import Raft
import Simulation

/// Stands in for `prodha failover` after its checks: reads both regions, asks the product's `RegionSwitch`, and sends its
/// requests. It runs on a machine of the new region.
final class SwitchCommand {
    /// One way to a peer of the new region.
    private static let nearDelay: Time = 300_000
    /// `RegionGroup.Limits.answerMS`.
    private static let answerTime = milliseconds(2000)
    /// `SwitchReader.longestWaitForTurnMS`.
    private static let longestWaitForTurn = milliseconds(8000)

    private let old: Region
    private let new: Region
    private let waitsForTurn: Bool
    private var engine: RegionSwitch
    /// Counts the requests that have ended, so that a late answer is ignored.
    private var requests = 0
    private(set) var ending: SwitchEnding?

    /// Nil unless the regions that it needs have a leader.
    init?(_ kind: SwitchKind, to new: Region, id: String, waitsForTurn: Bool) {
        (old, self.new, self.waitsForTurn) = (new.other, new, waitsForTurn)
        guard let target = new.group.regionFacts, let host = new.group.leader else { return nil }
        let heard = new.group.hosts[host].replica?.regions.heard[old.name]?.report.epoch ?? .unset
        guard let oldEpoch = kind == .forced ? heard : old.group.regionFacts?.epoch else { return nil }
        let record = SwitchRecord(
            id: id, kind: kind, from: old.name, to: new.name, fromExpects: oldEpoch, toExpects: target.epoch)
        engine = RegionSwitch(record, known: heard, timeOfDay: new.run.timeline.time.unixMilliseconds)
        read()
    }

    private var timeline: Timeline { new.run.timeline }
    private func delay(to side: Side) -> Time { side == .to || engine.fromIsLost ? Self.nearDelay : old.distance }

    /// A round of statuses, and one more request to the old region's leader for its report or its last block.
    private func read() {
        let delay = delay(to: .from)
        timeline.after(delay) { [self] in
            let from = readOldRegion()
            let readings = [from, readNewRegion(after: from)].map {
                $0.map(Reading.facts) ?? .silent("no leader answers")
            }
            timeline.after(3 * delay) { [self] in decide(from: readings[0], to: readings[1]) }
        }
    }

    private func decide(from: Reading, to: Reading) {
        let now = timeline.time / 1_000_000
        switch engine.next(from: from, to: to, at: now) {
        case .wait(let until, _): timeline.after(milliseconds(max(1, until - now))) { [self] in read() }
        case .send(let request): send(request)
        case .ended(let ending):
            timeline.note { "the switch ends: \(ending)" }
            self.ending = ending
        }
    }

    private func send(_ request: SwitchRequest) {
        timeline.note { "the switch sends \(request.operation) to \(request.region)" }
        let base = request.base.flatMap { BlockID(hex: $0.blockID) }.flatMap(new.run.chain.block)
        let (region, delay, number) = (request.to == .to ? new : old, delay(to: request.to), requests)
        let end = { [self] (reply: RegionReply) in
            guard requests == number else { return }
            requests += 1
            if case .refused(let error, let why) = reply { engine.refused(request, with: error, because: why ?? error) }
            read()
        }
        timeline.after(Self.answerTime) { end(.unknown) }
        timeline.after(delay) { [self] in
            region.receive(request.call(packedBase: base?.bytes, givenUp: nil), operation: request.operation) { reply in
                self.timeline.after(delay) { end(reply) }
            }
        }
    }

    // MARK: - What `SwitchReader` makes of the statuses

    private func readOldRegion() -> RegionFacts? {
        guard !engine.fromIsLost, var facts = old.group.regionFacts else { return nil }
        let restOfTurn = old.leader?.peer.flatMap { $0.nodeosGuard.turnEndsIn($0.facts) }
        facts.chainHeight = old.run.chain.isSole ? nil : old.leader?.peer?.usableHead?.blockNum
        facts.isInTurn = waitsForTurn && restOfTurn ?? .zero > .zero
        return facts
    }

    private func readNewRegion(after from: RegionFacts?) -> RegionFacts? {
        guard var facts = new.group.regionFacts else { return nil }
        let heads = new.machines.compactMap { machine in
            machine.peer?.usableHead.map { NodeosHead($0, isLeaders: machine === new.leader) }
        }
        let chain = new.run.chain
        let headOfChain = chain.isSole ? nil : old.leader?.peer?.usableHead
        facts.chain = Failover.Chain(
            heads, needed: new.run.plan.group.quorum,
            last: from.flatMap { $0.activity == .active ? nil : $0.head } ?? engine.lastBlock,
            height: [from?.head, headOfChain].compactMap(\.self).map(\.blockNum).max())
        let wait = chain.plan.nextOwnSlot(after: timeline.time).time - timeline.time
        facts.awaitsTurn = new.canProduce && wait > Self.longestWaitForTurn
        return facts
    }
}

extension Peer {
    /// As the status shows it: without an id that is not proved to be public.
    fileprivate var usableHead: BlockReference? {
        let status = nodeosGuard.status
        if case .diverged = status.condition { return nil }
        guard status.isReachable, !nodeosGuard.isOrphaned(facts), let head = status.head else { return nil }
        let isShown = nodeosGuard.mayShow(head, madeBy: status.headProducer, at: status.headTime, facts)
        return BlockReference(blockNum: head.blockNumber, blockID: isShown ? head.hex : "")
    }
}
