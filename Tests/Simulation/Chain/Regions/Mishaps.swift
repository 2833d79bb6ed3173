// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Operations
import ReplicatedState
import Simulation
import Vocabulary

// The episodes in which a command is killed, only some links fail, or the operator is wrong.

extension TwoRegionRun {
    /// From the end of a command, or of a network partition, until the peers have ended its switch.
    private static let finishingTime = milliseconds(10_000)
    /// Until `status` takes a silent region for one that may be lost.
    private static let silenceTime = milliseconds(7000)
    /// Those of a planned switch up to the activation: two to begin, the stop and the hand-over.
    private static let requestsToActivate = 5

    func expectClosedSwitch() {
        script.expect("the peers finish a switch", within: Self.finishingTime) { [self] in
            let regions = [active, active.other]
            if let open = regions.first(where: { $0.state.map { $0.openSwitch != nil } ?? true }) {
                return "it is open in \(open.name)"
            }
            guard let producer = regions.first(where: \.canProduce), producer.other.state?.activity == .standby else {
                return "\(regions.map { "\($0.name) says \($0.whyNotProducing ?? "that it produces")" })"
            }
            active = producer
            return nil
        }
    }

    // MARK: - The command is killed

    func playKilledCommand(afterRequests lives: Int, then sequel: TwoRegionPlan.Sequel) {
        let (old, new, start) = (active, active.other, now)
        checkers.count(sequel.rawValue)
        command(
            FailoverRequest(.planned, region: new.name), to: new, checker: "a switchover succeeds",
            lives: sequel == .newRegionLost ? Self.requestsToActivate : lives)
        // Its last request is still on its way.
        script.sleep(milliseconds(100))
        if sequel != .nothing {
            script.then { new.cut([.apis]) }
            script.sleep(milliseconds(1000))
            expectNoStepWithoutContact()
        }
        script.then { [self] in
            guard sequel != .newRegionLost || new.state?.activity != .active else {
                demand.excuse(1, during: start..<now, for: "a switchover")
                active = new
                watchNextTurn(within: Self.longestWaitForTurn)
                return script.then { [self] in loseUnheardRegion() }
            }
            new.isCutOff = false
            expectClosedSwitch()
            script.then { [self] in
                checkers.count(
                    active === old ? "switches that the peers rolled back" : "switches that the peers completed")
                demand.excuse(during: start..<now, for: "killed commands")
            }
        }
    }

    /// An operator may have forced the other region meanwhile.
    private func expectNoStepWithoutContact() {
        script.then { [self] in
            let epochs = { [self] in [active, active.other].map { $0.state?.epoch } }
            let before = epochs()
            script.sleep(random.milliseconds(6000...12_000))
            script.then { [self] in
                checkers.check(
                    epochs() == before, "no step without contact", "the epochs have gone from \(before) to \(epochs())")
            }
        }
    }

    /// Its blocks have outlasted the contact, so a switch is possible once they have stopped.
    private func loseUnheardRegion() {
        let (start, epoch) = (now, active.state?.activatedEpoch)
        active.lose(by: .power)
        watchNextTurn(within: .max)
        script.then { [self] in
            demand.excuse(during: start..<now, for: "disasters")
            play(.plain, activatedAt: epoch)
        }
    }

    // MARK: - Some links fail

    /// The standby region loses these links, but still hears the active one or gets its blocks.
    func playPartialPartition(of links: [TwoRegionPlan.Link]) {
        let standby = active.other
        for link in links { checkers.count(link.rawValue) }
        standby.cut(links)
        script.sleep(Self.silenceTime)
        watchNextTurn(within: .max)
        script.sleep(random.milliseconds(0...(chain.isSole ? 2000 : 25_000)))
        script.then { [self] in
            let isSaid = !links.contains(.apis) || standby.screen.contains("only its API is unreachable")
            checkers.check(
                isSaid && !standby.advice.contains { $0.acceptsLoss }, "a region whose blocks arrive is not lost",
                "at \(now.inSeconds) s, the status says: \(standby.screen)")
        }
        check(.force(standby), in: standby) { [self] preflight in
            checkers.check(!preflight.passes, "a region whose blocks arrive is not lost", "a forced switch would begin")
            standby.heal()
        }
    }

    // MARK: - The operator is wrong

    /// Only the standby region is cut off. Its operator follows `status`, and forces a switch.
    func play(_ mistake: TwoRegionPlan.Mistake) {
        let (right, wrong) = (active, active.other)
        checkers.count(mistake.ending.rawValue)
        wrong.lose(by: .partition)
        script.sleep(Self.silenceTime + random.milliseconds(0...3000))
        script.then { [self] in wrong.giveUp(activatedAt: .largest, reachable: [chain.network]) }
        followAdvice(in: wrong)
        script.then { [self] in
            wrong.giveUp(activatedAt: wrong.state?.activatedEpoch ?? .largest, reachable: [chain.network])
        }
        script.sleep(random.milliseconds(0...6000))
        if mistake.deactivates { call(.state(.deactivate, RegionRequest()), in: wrong) { $0.activity == .standby } }
        // The epochs of forced switches count seconds.
        script.sleep(random.milliseconds(1000...4000))
        script.then { [self] in takeBack(mistake, for: right) }
        script.then(wrong.heal)
        script.expect("a forced switch can be taken back", within: Self.recoveryTime) { [self] in
            guard let state = wrong.state, state.activity == .standby else { return "\(wrong.name) is not standby" }
            return chain.isSole && !wrong.orphans.isEmpty && state.superseded == nil
                ? "\(wrong.name) has recorded no loss" : nil
        }
        script.then { [self] in
            // Other producers have chosen the branch, so a planned switch was enough. It hands on the last committed block
            // even if the chain has dropped that, and no later activation knows of a loss.
            if !chain.isSole, wrong.state?.superseded == nil {
                wrong.giveUp(activatedAt: .largest, reachable: [chain.network])
            }
            restoreNodeos(of: wrong, snapshot: nil)
        }
        expectHealth()
        switchOver(.planned, isImmediate: false)
    }

    private func takeBack(_ mistake: TwoRegionPlan.Mistake, for right: Region) {
        let (wrong, start) = (right.other, now)
        let documented = FailoverRequest(.planned, region: right.name, acceptsLoss: true, keepsOwnBranch: true)
        guard mistake.ending != .beforeHealing else {
            return command(documented, to: right, checker: "a forced switch can be taken back")
        }
        wrong.heal()
        script.sleep(random.milliseconds(4000...8000))
        if mistake.ending == .afterLossOfNewRegion {
            script.then { wrong.lose(by: .power) }
            script.sleep(Self.silenceTime)
        }
        if mistake.followsAdvice {
            followAdvice(in: right)
        } else {
            command(
                documented, to: right, checker: "a forced switch can be taken back",
                lives: mistake.deactivates && mistake.ending == .afterHealing ? mistake.lives : .max)
            script.sleep(milliseconds(100))
        }
        if mistake.ending == .afterHealing { expectClosedSwitch() } else { expectProduction() }
        script.then { [self] in
            checkers.check(active === right, "a forced switch can be taken back", "\(wrong.name) produces")
            demand.excuse(during: start..<now, for: "mistakes")
        }
    }

    /// Gives the first switch to this region that `status` prints there. None of the printed ones may be refused.
    private func followAdvice(in region: Region) {
        script.then { [self] in
            let advice = region.advice
            for request in advice { expectToPass(request, in: region, checker: "no remedy is refused") { _ in } }
            // If all regions are standby and on one branch, the screen names one of them as an example.
            guard var request = advice.first(where: { $0.region == region.name }) ?? advice.first else {
                return checkers.check(false, "no remedy is refused", "the status has none: \(region.screen)")
            }
            request.region = region.name
            checkers.count("remedies followed")
            command(request, to: region, checker: "no remedy is refused")
        }
    }
}
