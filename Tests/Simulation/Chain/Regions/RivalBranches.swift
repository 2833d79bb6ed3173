// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import Guard
import Operations
import Raft
import ReplicatedState
import Simulation
import Vocabulary

// The episode in which a partition and a forced switch leave a sole producer with two branches. The operator does not know which
// one is right, and follows any remedy that `status` prints. Afterwards, blocks and finality must both continue.

extension TwoRegionPlan {
    struct Rivalry: Sendable {
        /// A third region always stays with the node outside, which has the finalizer of the third place.
        enum Partition: String, CaseIterable, Sendable {
            case standby = "rivalries in which the standby is cut off"
            case active = "rivalries in which the active region is cut off"
            /// The active region keeps its links for a few blocks, which can lock finalizers and make nothing irreversible.
            case both = "rivalries in which both are cut off"
        }

        static let counts = [
            "rivalries of three regions", "rivalries with locks", "branches taken back", "restores by advice",
            "diverged third regions",
        ]

        var partition: Partition
        var deactivates: Bool
        /// So many remedies are chosen freely. Then the operator no longer switches if he can restore instead.
        var freeChoices: Int
    }

    /// Replaces the story.
    mutating func drawRivalry(_ random: inout SplitMix64) {
        drawRegions(random.pick([2, 3]), witnesses: regions[0].witnesses, &random)
        hasFinalizerPolicy = random.chance(2, in: 3)
        if hasFinalizerPolicy { chain.software = .spring }
        (chain.hasSavanna, chain.hasBlockLog, areNodeosLinked) = (hasFinalizerPolicy, true, true)
        let rivalry = Rivalry(
            partition: random.pick(Rivalry.Partition.allCases), deactivates: random.chance(1, in: 3),
            freeChoices: random.pick([0, 1, 2, 3]))
        story = [.rivalBranches(rivalry)]
    }
}

extension TwoRegionRun {
    private enum Remedy {
        case failover(FailoverRequest)
        case reinit(Nodeos)
    }

    /// More than restoring every nodeos twice.
    private static let mostRemedies = 24
    /// For nodeos to change branches, and for peers to compare them.
    private static let settleTime = milliseconds(5000)

    func play(_ rivalry: TwoRegionPlan.Rivalry) {
        let (old, new, start) = (active, active.other, now)
        checkers.count(rivalry.partition.rawValue)
        if regions.count > 2 { checkers.count("rivalries of three regions") }
        if plan.hasFinalizerPolicy { checkers.count("rivalries with locks") }
        for region in regions { region.isInDispute = true }
        for block in old.blocks.suffix(2) { block.isOrphaned = true }
        if rivalry.partition != .active { new.lose(by: .partition) }
        if rivalry.partition == .both { script.sleep(random.milliseconds(0...1600)) }
        script.then { if rivalry.partition != .standby { old.lose(by: .partition) } }
        script.sleep(random.milliseconds(7000...12_000))
        command(.force(new), to: new, checker: "a forced switch succeeds")
        script.sleep(random.milliseconds(0...6000))
        if rivalry.deactivates { call(.state(.deactivate, RegionRequest()), in: new) { $0.activity == .standby } }
        script.sleep(milliseconds(1000))
        script.then { [self] in for region in regions { region.heal() } }
        followAnyRemedy(rivalry, count: 0)
        expectHealth()
        expectFinality()
        script.then { [self] in
            for block in chain.keptBlocks { block.isOrphaned = false }
            for region in regions { region.isInDispute = false }
            demand.excuse(during: start..<now, for: "mistakes")
        }
    }

    private func followAnyRemedy(_ rivalry: TwoRegionPlan.Rivalry, count: Int) {
        script.sleep(Self.settleTime + random.milliseconds(0...2000))
        script.then { [self] in
            restoreNetworkIfForked()
            guard !isOnOneBranch else { return }
            let place = random.pick(regions)
            let remedies = remedies(at: place)
            checkers.check(
                count < Self.mostRemedies, "the remedies lead to one branch", "the status says: \(place.screen)")
            guard count < Self.mostRemedies else { return }
            checkThatNoDivergedRegionIsReady(at: place)
            let restores = remedies.filter { if case .reinit = $0 { true } else { false } }
            let choices = count < rivalry.freeChoices || restores.isEmpty ? remedies : restores
            if !choices.isEmpty { follow(random.pick(choices)) }
            followAnyRemedy(rivalry, count: count + 1)
        }
    }

    private func remedies(at place: Region) -> [Remedy] {
        let restores = place.view.regions.flatMap { view in
            view.findings.rootCauses.filter { $0.check == .nodeosBranch && $0.remedy.contains("prodha reinit") }
                .compactMap { finding in
                    finding.peer.flatMap { region(named: view.name)?.run.machines[$0 - 1]?.nodeos }
                }
        }
        return place.advice.map(Remedy.failover) + restores.map(Remedy.reinit)
    }

    private func region(named name: String?) -> Region? { regions.first { $0.name == name } }

    /// Unlike `prodha reinit`, this refuses nothing, so the advice alone must be safe.
    private func follow(_ remedy: Remedy) {
        switch remedy {
        case .failover(let request):
            guard let target = region(named: request.region) else { return }
            if request.keepsOwnBranch { checkers.count("branches taken back") }
            command(request, to: target, checker: "no remedy is refused")
        case .reinit(let nodeos):
            checkers.count("restores by advice")
            restore(nodeos)
        }
    }

    /// The block that the active region has committed last.
    private var chainEnd: Block? {
        active.canProduce ? active.leader?.replica.state.head.flatMap { chain.block($0.block.id) } : nil
    }

    /// A finalizer keeps its record of votes.
    private func restore(_ nodeos: Nodeos) {
        guard let end = chainEnd, let snapshot = active.machines.map(\.nodeos.root).first(where: end.descends) else {
            return
        }
        timeline.note { "\(nodeos.label) is restored" }
        nodeos.stop()
        nodeos.start(.fromSnapshot, snapshot: snapshot)
    }

    /// The model's status lacks `p2p_fork`, whose remedy is that of a guarded nodeos. So the node outside comes last.
    private func restoreNetworkIfForked() {
        guard let end = chainEnd, !end.descends(from: chain.network.root),
            regions.flatMap(\.machines).allSatisfy({ end.descends(from: $0.nodeos.root) })
        else { return }
        restore(chain.network)
    }

    private var isOnOneBranch: Bool {
        guard let end = chainEnd else { return false }
        let recent = end.ancestor(at: end.number - 3)
        return chain.nodes.allSatisfy { $0.head.descends(from: recent) }
    }

    private func checkThatNoDivergedRegionIsReady(at place: Region) {
        guard let end = chainEnd else { return }
        for view in place.view.regions where view.isActive == false {
            guard let region = region(named: view.name),
                region.machines.allSatisfy({ !end.descends(from: $0.nodeos.root) })
            else { continue }
            if region.blocks.isEmpty { checkers.count("diverged third regions") }
            checkers.check(
                !Preflight(place.view.regions, to: region.name, kind: .planned).passes
                    && view.peers.allSatisfy { $0.status?.nodeos?.usableHead == nil },
                "a diverged nodeos is not usable", "the status says: \(place.screen)")
        }
    }

    private func expectFinality() {
        script.then { [self] in
            let height = chain.network.head.number
            script.expect("finality continues", within: Self.recoveryTime) { [self] in
                chain.network.root.number > height ? nil : "\(chain.network.root) stays the last irreversible one"
            }
        }
    }
}
