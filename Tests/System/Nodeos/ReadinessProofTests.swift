// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

/// The settings of the test that a group is ready for a failover whenever `status` is green.
private enum Proof {
    private static let environment = ProcessInfo.processInfo.environment

    static let rounds = environment["PRODHA_PROOF_ROUNDS"].flatMap(Int.init) ?? 4
    static let seed = environment["PRODHA_PROOF_SEED"].flatMap(UInt64.init) ?? 1
    /// The limits of ten seconds and one slot hold on a machine with a free core. Without this they are only printed.
    static let isTimed = environment["PRODHA_PROOF_TIMED"] == "1"
    /// A pattern for the names of the spoils whose remedies are tried, and of the hidden ones; by default all.
    static let spoils = environment["PRODHA_PROOF_FAULTS"] ?? "."
    static let healthyMinutes = environment["PRODHA_HEALTHY_MINUTES"].flatMap(Int.init) ?? 2
}

/// SplitMix64. The choices of a seed must not depend on the version of the standard library.
private struct Dice {
    var state: UInt64

    mutating func pick<Element>(_ elements: [Element]) -> Element {
        state &+= 0x9E37_79B9_7F4A_7C15
        var value = (state ^ state >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return elements[Int((value ^ value >> 31) % UInt64(elements.count))]
    }

    /// Takes each element once before it takes any again.
    mutating func deal<Element>(from deck: inout [Element], refilledWith all: [Element]) -> Element {
        if deck.isEmpty { deck = all }
        return deck.remove(at: pick(Array(deck.indices)))
    }
}

/// Not below `Guarded`, whose time limit a long run would exceed.
@Suite(
    .serialized, .enabled("needs PRODHA_SYSTEM_TESTS=1 and a nodeos: see Tests/README.md") { await Nodeos.isWanted() })
struct ReadinessProofTests {
    /// Each round injects one or two faults, and `status` must name each cause that it can know. Then a machine whose loss
    /// `doctor` says that the group survives is killed, and the outside node must get final blocks.
    @Test(.enabled(if: FakeClock.library != nil, "there is no libfaketime: install the Debian package faketime"))
    func greenMeansReady() async throws {
        try #require(InjectedFault.harmful.count >= 25)
        var dice = Dice(state: Proof.seed)
        let pattern = try Regex(Proof.spoils)
        let hidden = InjectedFault.hidden.filter { $0.name.contains(pattern) }
        var (hiddenLeft, harmfulLeft): ([InjectedFault], [InjectedFault]) = ([], [])
        try await Scene.run { scene in
            try await scene.verdict("a new group is ready", until: \.isGreen)
            for round in 1...Proof.rounds {
                let places = [dice.pick([0, 1, 2]), dice.pick([0, 1]), dice.pick([0, 1, 2])]
                let outcome: String
                if round % 2 == 1, !hidden.isEmpty {
                    let spoil = dice.deal(from: &hiddenLeft, refilledWith: hidden)
                    outcome = try await play(hidden: spoil, dice.pick(spoil.exposures), follower: places[1], in: scene)
                } else {
                    let isHarmless = round % 8 == 4
                    let pool = isHarmless ? InjectedFault.harmless : InjectedFault.harmful
                    var spoils = [isHarmless ? dice.pick(pool) : dice.deal(from: &harmfulLeft, refilledWith: pool)]
                    if dice.pick([false, true]) { spoils.append(dice.pick(pool.filter(spoils[0].goesWith))) }
                    outcome = try await play(spoils, places: places, in: scene)
                }
                print("round \(round) of \(Proof.rounds), seed \(Proof.seed): \(outcome)")
                fflush(nil)
                try await scene.mend()
            }
        }
    }

    @Test(.enabled(if: FakeClock.library != nil, "there is no libfaketime: install the Debian package faketime"))
    func eachSpoilIsTheOnlyCauseAndItsRemedyHealsTheGroup() async throws {
        let pattern = try Regex(Proof.spoils)
        let spoils = (InjectedFault.harmful + InjectedFault.failingTheTest).filter { $0.name.contains(pattern) }
        try await Scene.run { scene in
            try await scene.verdict("a new group is ready", until: \.isGreen)
            for spoil in spoils {
                await #expect(throws: Never.self, "\(spoil.name)") { try await heal(spoil, in: scene) }
                try await scene.mend()
            }
        }
    }

    /// The faults of one peer that no other part of it would notice.
    private static let checksAgainstLeading: Set = [
        "p2p_gate", "p2p_node", "producer_key", "production_test", "signer",
    ]

    @Test func aLeaderThatIsNotReadyHandsOverBeforeItsBlocksFail() async throws {
        try await Scene.run { scene in
            try await scene.verdict("a new group is ready", until: \.isGreen)
            let first = try await scene.chain.producer()
            // No block needs the second key, so only the check notices that its keosd is gone.
            try await scene.reload(first) { document in
                let keosd = JSON.string("http://127.0.0.1:\(scene.closedPort)")
                document["nodeos.signer.keys"] = [["public_key": .string(RivalChain.key), "keosd_url": keosd]]
            }
            try await eventually("another peer leads", within: .seconds(90)) { try await scene.leader() !== first }
            #expect(first.peer.log.contains("which is ready: it fails the check signer"))
            _ = try scene.restoreFiles()
            first.peer.send(SIGHUP)
            try await scene.verdict("the group is ready again", until: \.isGreen)
            let transfer = try await scene.prodha(["transfer", "\(first.peer.id)"])
            #expect(transfer.ending == .exit(0), "\(transfer)")
        }
    }

    private func heal(_ spoil: InjectedFault, in scene: Scene) async throws {
        let victim = scene.chain.others(than: try await scene.chain.producer())[0]
        try await spoil.apply(scene, victim)
        try await scene.verdict("it is the only cause, with its remedy") { verdict in
            guard let cause = verdict.causes.first, verdict.causes.count == 1,
                verdict.findings.first?.check == cause.check
            else { return false }
            return spoil.checks.contains(cause.check) && spoil.isAt(victim, peer: cause.peer)
                && spoil.remedy.allSatisfy { $0.isPart(of: cause.remedy, for: victim) }
        }
        print("\(spoil.name):\n\(try await scene.prodha(["status"]).output)")
        fflush(nil)
        if !spoil.checks.isDisjoint(with: Self.checksAgainstLeading) {
            let transfer = try await scene.prodha(["transfer", "\(victim.peer.id)"])
            #expect(transfer.ending == .exit(3), "\(spoil.name): \(transfer)")
        }
        for step in spoil.remedy { try await step.act(scene, victim) }
        try await scene.verdict("its remedy heals the group") {
            $0.isGreen && ($0.hasTested(victim) || !spoil.checks.contains("production_test"))
        }
    }

    /// - Parameter places: which machine a single spoil gets, which follower the first one gets otherwise, and which
    ///   machine is killed. The leader is place 0.
    private func play(_ spoils: [InjectedFault], places: [Int], in scene: Scene) async throws -> String {
        let leader = try await scene.chain.producer()
        let followers = scene.chain.others(than: leader)
        let victims =
            spoils.count == 1 && !spoils[0].needsFollower
            ? [([leader] + followers)[places[0]]] : [followers[places[1]], followers[1 - places[1]]]
        // A fault that removes a vote comes last, so that a restart for the other fault does not break the quorum.
        let plan = zip(spoils, victims).sorted { $0.0.reach == .machine && $1.0.reach != .machine }
        for (spoil, victim) in plan {
            try await spoil.apply(scene, victim)
            try await scene.chain.cluster.waitForVotes(unless: spoil.reach != .machine)
        }
        let what = plan.map { "\($0.name) (peer \($1.peer.id)\($1 === leader ? ", the leader" : ""))" }
            .joined(separator: " and ")
        guard spoils.contains(where: { !$0.checks.isEmpty }) else {
            try await scene.verdict("\(what): status is green", until: \.isGreen)
            return "\(what): green; " + (try await killMachine(at: places[2], in: scene, mustSurvive: true))
        }
        let start = ContinuousClock.now
        try await scene.verdict("\(what): status names the cause") { verdict in
            !verdict.isGreen
                && plan.allSatisfy { spoil, victim in
                    verdict.findings.contains {
                        spoil.checks.contains($0.check) && spoil.isAt(victim, peer: $0.peer)
                    }
                }
        }
        let time = ContinuousClock.now - start
        if Proof.isTimed { #expect(time <= .seconds(10), "\(what)") }
        let named = "\(what): named after \(Int(time / .milliseconds(1))) ms"
        // A paused group makes no blocks to judge by.
        if spoils.contains(where: { $0.reach == .group }) { return named }
        return "\(named); " + (try await killMachine(at: places[2], in: scene, mustSurvive: false))
    }

    private func play(hidden spoil: InjectedFault, _ exposure: Exposure, follower: Int, in scene: Scene) async throws
        -> String
    {
        let followers = scene.chain.others(than: try await scene.chain.producer())
        let victims = exposure == .onBothSpares ? followers : [followers[follower]]
        var story = "\(spoil.name) (\(victims.map { "peer \($0.peer.id)" }.joined(separator: " and ")))"
        func isNamed(in verdict: Scene.Verdict) -> Bool {
            !verdict.isGreen
                && victims.allSatisfy { victim in
                    verdict.causes.contains {
                        $0.peer == victim.peer.id && (spoil.checks.isEmpty || spoil.checks.contains($0.check))
                    }
                }
        }
        for victim in victims { try await spoil.apply(scene, victim) }
        if exposure == .leading {
            let victim = victims[0].peer
            let height = try await scene.chain.outside.head().number
            let hasLed = try await value("\(story): it leads, or is known to be unfit", within: .seconds(90)) {
                () -> Bool? in
                if try await victim.status()["raft.role"]?.string == "leader" { return true }
                let leader = try await scene.chain.producer().peer
                if try await leader.post("/v1/prodha/transfer", ["to": .int(victim.id)]).status == 200 { return true }
                // Right after a restart, a nodeos is unfit for a moment.
                try await scene.chain.advances(by: 2)
                guard try await scene.chain.outside.head().number > height + 12 else { return nil }
                return isNamed(in: try await scene.verdict()) ? false : nil
            }
            let lost = try await slotsLost(since: height, in: scene, "\(story): after its try")
            story += hasLed ? ": its try cost \(lost) slots" : ": it was not allowed to lead"
        }
        var causes: [String] = []
        try await scene.verdict("\(story): status names the peer, or has tested it") { verdict in
            causes = verdict.causes.map(\.check)
            return isNamed(in: verdict)
                || spoil.checks.isEmpty && verdict.isGreen && victims.allSatisfy(verdict.hasTested)
        }
        if !spoil.checks.isEmpty {
            try await eventually("\(story): another peer leads", within: .seconds(90)) {
                let leader = try await scene.leader()
                return !victims.contains { $0 === leader }
            }
        }
        story += "; status: \(causes.isEmpty ? "green" : causes.joined(separator: ", ")); "
        return story + (try await killMachine(at: 0, in: scene, mustSurvive: exposure != .onBothSpares))
    }

    /// Tries the promise of `doctor`, if it makes one. `Scene.mend` starts the machine again.
    private func killMachine(at place: Int, in scene: Scene, mustSurvive: Bool) async throws -> String {
        let chain = scene.chain
        let (machine, survives) = try await value("doctor says that the group survives", within: .seconds(90)) {
            () -> (Machine, Bool)? in
            try await chain.advances(by: 1)
            let leader = try await scene.leader()
            let machine = ([leader] + chain.others(than: leader))[place]
            let survives = try await scene.survives(lossOf: machine)
            return survives || !mustSurvive ? (machine, survives) : nil
        }
        let name = "peer \(machine.peer.id)\(place == 0 ? ", the leader," : "")"
        guard survives else { return "without \(name) nothing is promised" }
        let height = try await chain.outside.head().number
        // All links and signatures of its nodeos end with it. Killing that, too, would only add a replay.
        if machine.peer.runs { try await machine.kill(.prodha) }
        let lost = try await slotsLost(since: height, in: scene, "without \(name) as doctor promised")
        if Proof.isTimed { #expect(lost <= 1) }
        return "the death of \(name) cost \(lost) slots"
    }

    /// Waits until blocks that were made from now on are final at the outside node.
    private func slotsLost(since height: Int, in scene: Scene, _ when: String) async throws -> Int {
        let outside = scene.chain.outside
        // Two blocks may be under way.
        let goal = try await outside.head().number + 4
        try await eventually("\(when), block \(goal) becomes final", within: .seconds(60)) {
            try await outside.info()["last_irreversible_block_num"]?.int ?? 0 >= goal
        }
        return try await Heights.missedSlots(outside, height...goal)
    }

    /// Half of the time in the schedule, and half outside.
    @Test func aHealthyGroupHasNoFindingAndNoWarning() async throws {
        try await RivalChain.run { chain in
            let peers = chain.machines.map(\.peer)
            func status() async throws -> Finished {
                try await Program.run(["status", "--config", peers[0].configurationFile.path], in: peers[0].directory)
            }
            func watch(_ phase: String) async throws {
                let end = ContinuousClock.now + .seconds(Proof.healthyMinutes * 30)
                var looks = (all: 0, green: 0)
                while ContinuousClock.now < end {
                    let finished = try await status()
                    #expect(finished.ending == .exit(0), "\(phase), \(Date()): \(finished.output)")
                    looks = (looks.all + 1, looks.green + (finished.ending == .exit(0) ? 1 : 0))
                    try await Task.sleep(for: .milliseconds(4700))
                }
                print(
                    "\(phase): status was green in \(looks.green) of \(looks.all) looks\n\(try await status().output)")
                fflush(nil)
            }
            try await chain.elect(["eosio", RivalChain.name])
            try await chain.groupMakesATurn()
            try await eventually("the group is ready") { try await status().ending == .exit(0) }
            let starts = peers.map(\.log.count)
            try await watch("in the schedule")
            try await chain.voteOut()
            try await watch("outside the schedule")
            for (peer, start) in zip(peers, starts) {
                let warnings = peer.log.dropFirst(start).split(separator: "\n").filter {
                    $0.prefix(40).contains(/\b(warning|error|critical)\b/) || $0.contains(/check \w+ fails/)
                }
                #expect(warnings.isEmpty, "peer \(peer.id): \(warnings.prefix(10))")
            }
        }
    }
}

/// How a hidden spoil gets the chance to do harm.
private enum Exposure {
    case onOneSpare, onBothSpares
    /// Its peer is made the leader without waiting for a production test.
    case leading
}

extension InjectedFault {
    fileprivate var exposures: [Exposure] {
        checks.isEmpty ? [.leading] : reach == .group ? [.onOneSpare] : [.onOneSpare, .onBothSpares, .leading]
    }

    /// A broken link has two ends.
    fileprivate func isAt(_ victim: Machine, peer: Int?) -> Bool {
        peer ?? victim.peer.id == victim.peer.id || checks == ["peer_links"]
    }

    /// Whether both causes can be seen at once, on different followers.
    fileprivate func goesWith(_ other: InjectedFault) -> Bool {
        let reaches = [reach, other.reach]

        return other.name != name && reaches.contains(.machine)
    }
}

extension Cluster {
    /// Waits until every peer follows a leader again, as after a restart.
    fileprivate func waitForVotes(unless isHopeless: Bool) async throws {
        guard !isHopeless else { return }
        for peer in peers {
            try await eventually("peer \(peer.id) is in the quorum") {
                try await peer.status()["evidence.in_quorum"]?.bool == true
            }
        }
    }
}
