// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import ReplicatedState
import Simulation
import Vocabulary

/// A time in which a nodeos outside the group makes a sole producer's blocks. The group must neither compete with it, nor
/// continue anywhere but at its last block.
enum Interlude: Sendable {
    /// It has produced before the group existed.
    case formerProducer(until: Time)
    /// All peers die. One machine goes on alone, and the others return without reaching it. If they return at its end, the
    /// group is whole, and only the chain shows what has happened.
    case survivor(from: Time, othersReturnAt: Time, until: Time)

    var time: Range<Time> {
        switch self {
        case .formerProducer(let end): 0..<end
        case .survivor(let start, _, let end): start..<end
        }
    }
}

extension ChainPlan {
    /// There is no other fault, so that the chain has no other reason to fork.
    mutating func drawInterlude(_ random: inout SplitMix64) {
        (faults, badTimes, group.spares, group.settingsDiffer) = ([], nil, 0, false)
        // Between two blocks, so that all committed ones are public.
        let turn = Turn(containing: BlockTimestamp(at: random.milliseconds(12_000...24_000)))
        let start = turn.start + signingTime(ofBlock: 3) + milliseconds(200)
        let back = start + random.milliseconds(2000...6000)
        interlude = random.pick([
            .formerProducer(until: start),
            .survivor(from: start, othersReturnAt: back, until: back + random.milliseconds(8000...16_000)),
            .survivor(from: start, othersReturnAt: back + milliseconds(3000), until: back + milliseconds(3000)),
        ])
        oneHearsSurvivor = random.pick([false, true])
    }
}

extension GuardedRun {
    /// How long the group may take to continue the chain after the other nodeos has stopped.
    private static let takeOverTime = milliseconds(8000)

    func beginPlainNodeos() {
        guard let spare else { return }
        guard let interlude = plan.interlude else { return spare.stop() }
        var takeOverTime = Self.takeOverTime
        // The whole group must first find the blocks, and an operator must activate it.
        if case .survivor(_, let back, let end) = interlude, back == end { takeOverTime *= 2 }
        disturbed = interlude.time.lowerBound..<interlude.time.upperBound + takeOverTime
        timeline.after(interlude.time.upperBound) { spare.production.isPaused = true }
        guard case .survivor(let start, let back, let end) = interlude else {
            // A nodeos finishes one more block after its pause.
            if let lag = plan.lagOfLastBlock { lagLeader(from: interlude.time.upperBound, for: lag) }
            return checkers.count("former producers")
        }
        checkers.count(back == end ? "returns of a whole group" : "survivors")
        spare.production.isPaused = true
        spare.startBlock()
        timeline.after(start) { [self] in
            let survivor = chain.random.pick(machines.compactMap { $0?.host })
            for host in machines.indices {
                group.kill(host)
                group.start(host, after: (host == survivor ? end : back) - start)
            }
            spare.resume()
            guard plan.oneHearsSurvivor else { return }
            let others = machines.compactMap(\.self).filter { $0.host != survivor || back == end }.dropFirst()
            for (nodeos, port) in chain.own where others.contains(where: { $0.nodeos === nodeos }) {
                port.cutUntil = back == end ? .max : end
            }
        }
    }

    private func lagLeader(from start: Time, for length: Time) {
        timeline.after(start) { [self] in
            guard let machine = group.leader.flatMap({ machines[$0] }) else { return }
            inject(.nodeosLags(length: length), into: machine, successors: [])
        }
    }

    func stoodByForSurvivor() {
        if let region { return checkers.stoodBy(hasOtherNodeosProduced: region.isGivenUp) }
        checkers.stoodBy(hasOtherNodeosProduced: chain.lastBlockOfPlainNodeos != nil)
        guard !keepsRegionStandby else { return }
        keepsRegionStandby = true
        // A whole group had to find the blocks through the one peer that hears them.
        for (_, port) in chain.own where port.cutUntil == .max { port.cutUntil = 0 }
        timeline.after(milliseconds(500)) { [self] in activateOnceSurvivorHasStopped() }
    }

    /// What `prodha activate` does.
    private func activateOnceSurvivorHasStopped() {
        let leader = group.leader.flatMap { machines[$0]?.peer }
        let region = leader?.process.replica?.state.region
        keepsRegionStandby = region?.activity != .active
        guard keepsRegionStandby else { return }
        timeline.after(milliseconds(500)) { [self] in activateOnceSurvivorHasStopped() }
        guard let region, let spare, !spare.isRunning || spare.production.isPaused else { return }
        let change = RegionChange(expects: region.epoch, epoch: region.epoch.next, activity: .active, isPaused: false)
        leader?.whenRunning { $0.activate(change, word: .none) { _ in } }
    }
}
