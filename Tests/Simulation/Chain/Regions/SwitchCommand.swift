// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import Guard
import Raft
import ReplicatedState
import Simulation
import SwitchEngine
import Vocabulary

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
    /// As `SwitchJob.neededNodeos`.
    private let neededNodeos: Int
    private var engine: RegionSwitch
    /// Counts the requests that have ended, so that a late answer is ignored.
    private var requests = 0
    private(set) var ending: SwitchEnding?

    /// It is killed when it has sent so many more requests.
    private var lives: Int
    /// The operator has given `--old-region-stopped`.
    var hasSeenStop = false
    var isKilled: Bool { lives == 0 }

    /// - Parameter known: the highest epoch that its checks have seen.
    init(_ record: SwitchRecord, to new: Region, known: Epoch, waitsForTurn: Bool, lives: Int) {
        old = new.others.first { $0.name == record.from } ?? new.other
        (self.new, self.waitsForTurn, self.lives) = (new, waitsForTurn, lives)
        neededNodeos = max(1, min(new.run.plan.group.quorum, new.machines.count { $0.peer?.usableHead != nil }))
        engine = RegionSwitch(record, known: known, timeOfDay: new.run.timeline.time.unixMilliseconds)
        read()
    }

    private var timeline: Timeline { new.run.timeline }
    private func delay(to side: Side) -> Time { side == .to || engine.fromIsLost ? Self.nearDelay : old.distance }

    /// A round of statuses, and one more request to the old region's leader for its report or its last block.
    private func read() {
        guard !isKilled else { return }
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
        let directive = engine.next(from: from, to: to, at: now)
        for beat in engine.heartbeats(at: now) {
            (beat.to == .to ? new : old).receive(beat.call(packedBase: nil, givenUp: nil), operation: beat.operation) {
                _ in
            }
        }
        switch directive {
        case .wait(let until, _): timeline.after(milliseconds(max(1, until - now))) { [self] in read() }
        case .send(let request): send(request)
        case .ended(let ending):
            timeline.note { "the switch ends: \(ending)" }
            self.ending = ending
        }
    }

    private func send(_ request: SwitchRequest) {
        timeline.note { "the switch sends \(request.operation) to \(request.region)" }
        lives -= 1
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
            let call = request.call(packedBase: base?.bytes, givenUp: nil, hasSeenStop: hasSeenStop)
            region.receive(call, operation: request.operation) { reply in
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
        facts.chain = SwitchEngine.Chain(
            heads, needed: neededNodeos,
            last: from.flatMap { $0.activity == .active ? nil : $0.head } ?? engine.lastBlock,
            height: [from?.head, headOfChain].compactMap(\.self).map(\.blockNum).max())
        let wait = chain.plan.nextOwnSlot(after: timeline.time).time - timeline.time
        facts.awaitsTurn = new.canProduce && wait > Self.longestWaitForTurn
        return facts
    }
}

extension Peer {
    fileprivate var usableHead: BlockReference? { nodeosDocument.usableHead }
}
