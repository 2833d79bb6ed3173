// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import Operations
import Raft
import ReplicatedState
import Simulation
import SwitchEngine
import Vocabulary

// The episodes in which a region is lost: the standby, the active one for a time, and the active one in a disaster.

extension TwoRegionRun {
    /// From a forced command to the first block, if no block is missing.
    private static let forcedTime = milliseconds(2000)
    /// So much longer if blocks must be fetched, and again if announced ones never come (`BootstrapProgress.fetchTime`).
    private static let fetchTime = milliseconds(3000)

    // MARK: - The standby is off

    func playStandbyOff(_ disturbances: [TwoRegionPlan.Disturbance]) {
        let standby = active.other
        checkers.count("standby regions off")
        standby.lose(by: .power)
        disturbances.forEach(disturbActiveRegion)
        script.then(standby.heal)
    }

    /// The region keeps its quorum and a usable nodeos, so it must go on without the other one.
    private func disturbActiveRegion(_ disturbance: TwoRegionPlan.Disturbance) {
        script.sleep(random.milliseconds(0...(chain.isSole ? 3000 : 14_000)))
        script.expect("the active region becomes whole", within: Self.recoveryTime) { [self] in
            let healthy = active.leader?.replica.peersWithHealthyNodeos.count ?? 0
            let isWhole = !active.group.interchangeablePeers.isEmpty && healthy == active.machines.count - 1
            return isWhole ? nil : "the leader of \(active.name) has \(healthy) healthy spares"
        }
        script.then { [self] in
            timeline.note { "fault in \(active.name): \(disturbance)" }
            checkers.count(disturbance.rawValue)
            let (start, elections) = (now, active.group.report.elections)
            let length = random.milliseconds(500...3000)
            switch disturbance {
            case .leaderKilled: hit(leader: true, with: .peerKilled(length: length))
            case .leaderRestarts: hit(leader: true, with: .peerRestarts(after: length))
            case .followerRestarts: hit(leader: false, with: .peerRestarts(after: length))
            case .transfer: hit(leader: true, with: .transfer)
            case .pause, .leaderKilledInPause: pause(killsLeader: disturbance == .leaderKilledInPause)
            }
            // A leader that hands over first waits for its next block.
            script.sleep(milliseconds(1000))
            expectProduction()
            script.then { [self] in
                demand.excuse(active.group.report.elections - elections, during: start..<now, for: "changes of leader")
            }
        }
        watchNextTurn(within: Self.longestWaitForTurn)
    }

    private func hit(leader hitsLeader: Bool, with fault: MachineFault) {
        let victims = active.machines.filter { ($0 === active.leader) == hitsLeader }
        active.run.inject(fault, into: random.pick(victims), successors: active.group.interchangeablePeers)
    }

    private func pause(killsLeader: Bool) {
        let start = now
        call(.pause) { $0.isPaused }
        script.sleep(random.milliseconds(500...TwoRegionPlan.returnGate / 1_000_000 + 4000))
        if killsLeader {
            script.then { [self] in hit(leader: true, with: .peerKilled(length: milliseconds(1000))) }
            script.sleep(milliseconds(2000))
        }
        call(.resume) { !$0.isPaused }
        script.then { [self] in demand.excuse(during: start..<now, for: "pauses") }
    }

    private func call(_ verb: RegionCall.Verb, until isDone: @escaping (RegionState) -> Bool) {
        call(.state(verb, RegionRequest()), in: active, until: isDone)
    }

    // MARK: - The active region is absent

    func playOutage(_ loss: TwoRegionPlan.Loss, isConfirmed: Bool) {
        let (region, start) = (active, now)
        lose(region, by: loss)
        bringBack(region, absentSince: start, by: loss, isUnheard: true)
        if isConfirmed {
            script.then { [self] in
                checkers.count("regions confirmed by an operator")
                region.mustAsk = false
                let before = region.state?.confirmedAt ?? 0
                call(.confirm) { $0.confirmedAt > before }
            }
        } else {
            script.then { region.isCutOff = false }
        }
        expectProduction(within: Self.recoveryTime)
        script.then { [self] in
            // Without `enable-stale-production`, a restarted nodeos waits for another producer's block.
            let end = chain.producesOnStaleHead ? now : Turn(containing: BlockTimestamp(at: now).next).end
            demand.excuse(during: start..<end, for: "outages")
        }
        watchNextTurn(within: Self.longestWaitForTurn)
        script.then { region.isCutOff = false }
    }

    private func lose(_ region: Region, by loss: TwoRegionPlan.Loss) {
        timeline.note { "\(region.name) is lost: \(loss)" }
        checkers.count(loss.rawValue)
        region.lose(by: loss)
    }

    /// Leaves the region cut off from the other one's peers.
    private func bringBack(_ region: Region, absentSince: Time, by loss: TwoRegionPlan.Loss, isUnheard: Bool) {
        script.sleep(until: absentSince + TwoRegionPlan.returnGate + random.milliseconds(1000...4000))
        script.then { [self] in
            timeline.note { "\(region.name) returns" }
            // A region that has kept its quorum cannot know of a forced switch.
            region.mustAsk = loss != .partition
            region.start()
            guard isUnheard else { return }
            if region.mustAsk { checkers.count("returns without an answer") }
            let returnedAt = now
            script.sleep(random.milliseconds(3000...8000))
            script.then { [self] in
                // A signer is invisible until it signs, and the chain may prefer the shorter branch of that first turn.
                guard !chain.isSole, !region.mustAsk, region.other.state?.activity == .active,
                    let rival = region.blocks.first(where: { $0.committedAt ?? 0 > returnedAt })
                else { return }
                let turn = Turn(containing: rival.slot)
                demand.excuse(during: turn.start..<turn.end, for: "first collisions")
            }
        }
    }

    // MARK: - The active region is lost

    /// - Parameter known: the active region's epoch of activation, if it is down already.
    func play(_ disaster: TwoRegionPlan.Disaster, activatedAt known: Epoch? = nil) {
        let (old, new) = (active, active.other)
        let (epoch, snapshot) = (
            known ?? old.state?.activatedEpoch ?? .unset, disaster.hasOldSnapshot ? chain.network.root : nil
        )
        if let fault = disaster.standbyFault { weaken(new, by: fault) }
        script.then { [self] in
            // Among other producers, only a loss in the own turn leaves blocks behind.
            guard !chain.isSole, disaster.lastBlocks != .everywhere, nextOwnTurn.start - now <= Self.longestWaitForTurn
            else { return }
            script.sleep(until: nextOwnTurn.start + random.milliseconds(0...5000))
        }
        script.then { [self] in
            let start = now
            keepLastBlocks(disaster.lastBlocks, from: new)
            script.then { [self] in lose(old, by: disaster.loss) }
            script.sleep(random.milliseconds(100...3000))
            expectToPass(.force(new), in: new, checker: "a forced switch succeeds") { [self] in
                force(from: old, after: $0, activatedAt: epoch, lostSince: start)
            }
            script.then { [self] in
                new.start()
                restoreNodeos(of: new, snapshot: nil)
            }
            watchNextTurn(within: 0)
            disaster.disturbances.forEach(disturbActiveRegion)
            script.then { [self] in
                bringBack(
                    old, absentSince: start + milliseconds(2000), by: disaster.loss, isUnheard: disaster.returnsUnheard)
            }
        }
        script.then { old.isCutOff = false }
        script.expect("a lost region becomes standby", within: Self.takeOverTime) {
            old.state.map { $0.activity == .standby } == true ? nil : "\(old.name) is not"
        }
        script.sleep(random.milliseconds(0...5000))
        script.then { [self] in restoreNodeos(of: old, snapshot: snapshot) }
        expectClosedSwitch()
        guard disaster.strikesAgain else { return failBack() }
        expectHealth()
        script.then { [self] in
            checkers.count("new regions lost after the old one's return")
            play(.plain)
        }
    }

    private func weaken(_ region: Region, by fault: TwoRegionPlan.StandbyFault) {
        checkers.count(fault.rawValue)
        let machine = random.pick(region.machines)
        switch fault {
        case .nodeosDown: machine.nodeos.stop()
        case .machineDown: region.cutPower(of: machine.host)
        }
        script.sleep(random.milliseconds(1500...4000))
    }

    /// For the time of up to three blocks, the producer's blocks reach only the nodes that are to have them.
    private func keepLastBlocks(_ place: TwoRegionPlan.LastBlocks, from standby: Region) {
        checkers.count(place.rawValue)
        let running = standby.machines.map(\.nodeos).filter(\.isRunning)
        let holder: Nodeos?
        switch place {
        case .everywhere: return
        case .atOneStandbyNodeos: holder = random.pick(running)
        case .atOutsideNode: holder = chain.network
        case .nowhere: holder = nil
        case .behindStaleLinks:
            for port in running.flatMap(\.ports) where port.isUp && port.far?.nodeos.machine?.region !== standby {
                port.far?.isStale = true
            }
            return script.sleep(random.milliseconds(1500...3000))
        }
        let length = random.milliseconds(400...1500)
        // The holder passes its blocks on once it has applied them.
        let end = now + length + milliseconds(80)
        for nodeos in running + [chain.network] where nodeos !== holder {
            // The gates see the blocks of a node that they can reach.
            if holder == nil { nodeos.missesOwnBlocksUntil = end } else { nodeos.dropsOwnBlocksUntil = end }
        }
        script.sleep(length)
    }

    private func force(from old: Region, after preflight: Preflight, activatedAt epoch: Epoch, lostSince: Time) {
        let (new, start) = (old.other, now)
        checkers.count("forced switches")
        let reachable = new.machines.filter { $0.peer != nil }.map(\.nodeos).filter(\.isRunning) + [chain.network]
        old.giveUp(activatedAt: epoch, reachable: reachable)
        let highest = reachable.map(\.best).max { $0.number < $1.number } ?? chain.first
        let lastOwn = sequence(first: highest, next: \.parent).first { $0.header.producer == ChainPlan.ownProducer }
        let mustFetch = lastOwn.map { last in !reachable.allSatisfy { $0.has(last) } } ?? false
        if mustFetch { checkers.count("forced switches that had to fetch blocks") }
        // The lost region may have named a head that nobody can deliver any more.
        let waitsInVain = new.machines.contains { $0.peer?.links.announcedHeight ?? 0 > highest.number }
        if waitsInVain { checkers.count("forced switches with a head that cannot be had") }
        let time = Self.forcedTime + Self.fetchTime * Time([mustFetch, waitsInVain].count { $0 })
        demand.excuse(during: lostSince..<start + time - milliseconds(1000), for: "disasters")
        carryOut(preflight, to: new, checker: "a forced switch succeeds")
        script.then { [self] in
            // Among other producers, the chain chooses between branches. `ChainAudience` sees a height that is signed again.
            guard chain.isSole, let base = new.state?.base.flatMap(chain.block) else { return }
            checkers.check(
                base.descends(from: highest), "a forced switch takes all blocks",
                "\(new.name) has started from \(base), and could reach \(highest)")
        }
        expectProduction()
    }

    /// nodeos never leaves an irreversible block, so one that has an orphaned one needs a snapshot.
    func restoreNodeos(of region: Region, snapshot: Block?) {
        for nodeos in region.machines.map(\.nodeos) {
            script.then { [self] in
                guard nodeos.root.isOrphaned, !chain.network.has(nodeos.root) else { return }
                checkers.count("nodeos restored")
                nodeos.stop()
                script.sleep(random.milliseconds(200...1500))
                script.then { nodeos.start(.fromSnapshot, snapshot: snapshot) }
            }
        }
    }

    private func failBack() {
        expectHealth()
        // The command refuses to go back until the chain has passed the orphaned blocks.
        let obstacle = { [self] () -> String? in
            guard let ours = active.group.regionFacts?.head, let theirs = active.other.group.regionFacts?.head else {
                return "a region has no leader"
            }
            let height = chain.isSole ? ours.blockNum : chain.network.head.number - 2
            return ours == theirs || height > theirs.blockNum ? nil : "\(active.other.name) has \(theirs)"
        }
        script.then { [self] in
            if obstacle() != nil { checkers.count("failbacks that waited for a higher block") }
            script.expect("the chain passes the orphaned blocks", within: Self.recoveryTime, unless: obstacle)
        }
        script.then { [self] in
            let heights = [active, active.other].map { $0.group.regionFacts?.head?.blockNum ?? 0 }
            if heights[0] < heights[1] { checkers.count("failbacks to a lower base") }
        }
        switchOver(.planned, isImmediate: false)
        script.then { [self] in checkers.count("failbacks") }
    }
}
