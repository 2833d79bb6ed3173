// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DemoAndBench
import Foundation
import NodeosFaults
import Testing

import struct Raft.SplitMix64

@testable import Harness

extension Guarded {
    /// Faults of all kinds at once. Clients wait at every peer, nodeos answers with errors, and some names of other nodes
    /// never resolve. Rivals and wrong answers are judged by what outside nodes and clients see.
    ///
    /// `PRODHA_SEED` chooses other rounds. It does not repeat the errors or the peers' reactions.
    @Suite struct RandomFaultTests {
        private let seed = ProcessInfo.processInfo.environment["PRODHA_SEED"].flatMap(UInt64.init) ?? 1

        /// In each round a leader's gate gets a backlog, a leader is cut off with a block for which a client waits, and an
        /// unlisted node sends false copies. The two leaders are the same unless the first cut strands no client. After
        /// some rounds, all peers are flooded.
        @Test func aSoleProducersChainHasNoRivalAndNoWrongAnswer() async throws {
            let faults = try LastingFaults()
            defer { faults.stop() }
            try await withPromises(
                .longLease, in: .survivors, environment: DeadNames.environment, prepare: faults.insert
            ) { chain in
                var run = RandomFaults(chain: chain, network: try faults.network, random: SplitMix64(seed: seed))
                for _ in 0..<longRounds {
                    for ending in RandomFaults.Ending.allCases.shuffled(using: &run.random) {
                        try await run.play(ending)
                    }
                }
                try await faults.errors.allHaveCome()
                try await DeadNames.haveHung(in: chain)
            }
        }

        @Test func aChainWithOtherProducersHasNoRivalAndNoWrongAnswer() async throws {
            let faults = try LastingFaults()
            defer { faults.stop() }
            func prepare(_ group: GuardedChain) throws {
                try faults.insert(into: group)
                for peer in group.cluster.peers {
                    try peer.edit { $0["leadership_expiry_ms"] = GroupSettings.longLeaseMilliseconds }
                }
            }
            try await RivalChain.run(environment: DeadNames.environment, prepare: prepare) { chain in
                try await chain.elect([RivalChain.name, "eosio"])
                var run = RandomRivalFaults(chain: chain, network: try faults.network, random: SplitMix64(seed: seed))
                try await Promises(chain.machines, in: .otherProducers).check(against: chain.rival) {
                    for _ in 0..<longRounds {
                        for fault in RandomRivalFaults.Fault.allCases.shuffled(using: &run.random) {
                            try await run.play(fault)
                        }
                    }
                }
                try await DeadNames.haveHung(in: chain.group)
            }
        }
    }
}

/// What stands between the peers, their nodeos and the name service for a whole run.
private final class LastingFaults {
    let errors = ErrorProxies(oneIn: 10)
    private let relay: Relay
    private var inserted: Network?

    init() throws { relay = try Relay() }

    var network: Network { get throws { try #require(inserted) } }

    func insert(into chain: GuardedChain) throws {
        inserted = try Network(chain.cluster, through: relay)
        try errors.insert(into: chain)
        try DeadNames.insert(into: chain)
    }

    func stop() {
        relay.stop()
        errors.stop()
    }
}

private struct RandomRivalFaults {
    enum Fault: CaseIterable {
        case orphanedBlock
        /// An unlisted node is nearer to the rival than one follower is.
        case alteredCopies
        case flood
    }

    let chain: RivalChain
    let network: Network
    var random: SplitMix64

    mutating func play(_ fault: Fault) async throws {
        print("random faults: \(fault)")
        switch fault {
        case .orphanedBlock: try await chain.orphanBlockBehindBacklog(by: network)
        case .alteredCopies: try await sendAlteredCopiesFirst()
        case .flood:
            try await Flood.costsNoElection(in: chain.group) { [chain] in try await chain.rivalBuildsOnNewBlock() }
        }
        try await chain.groupMakesATurn()
    }

    private mutating func sendAlteredCopiesFirst() async throws {
        let machine = chain.group.others(than: try await chain.group.producer()).shuffled(using: &random)[0]
        var sent: [(Alteration, [String: Int])] = []
        chain.cutOff([machine])
        for alteration in Alteration.allCases.shuffled(using: &random) {
            // The copies must be of the rival's blocks: the peer has the group's own in its log, and never needs a copy.
            try await eventually("the rival has some slots left", within: RivalChain.patience) {
                let info = try await chain.rival.info()
                let slot = try Heights.slot(try #require(info["head_block_time"]?.string))
                return info["head_block_producer"]?.string == RivalChain.name && slot % 12 < 8
            }
            sent.append((alteration, try await chain.sendCopies(alteration, to: machine)))
        }
        try chain.relay.restore()
        for (alteration, found) in sent { try await machine.findsTransactions(found, despite: alteration) }
    }
}

private struct RandomFaults {
    /// What follows when the leader has been cut off.
    enum Ending: CaseIterable {
        case leaderReturns
        case leaderSurvives
        /// The others have made blocks in the place of its last one.
        case replacedLeaderSurvives
        case followerSurvives
    }

    let chain: GuardedChain
    let network: Network
    var random: SplitMix64

    mutating func play(_ ending: Ending) async throws {
        print("random faults: \(ending)")
        let first = try await chain.producer()
        let (slow, fast) = try await first.watchWithBacklog(
            beside: chain.others(than: first).shuffled(using: &random)[0])
        defer { for link in [slow, fast] { link.stop() } }
        try await chain.advances(by: .random(in: 2...5, using: &random))
        let stranded = try await chain.strandLeader(by: network)
        let answer = Harness.Guarded<Response?>(nil)
        Task { if let response = try? await stranded.client.value { answer.withLock { $0 = response } } }
        defer { stranded.client.cancel() }
        let others = chain.others(than: stranded.survivor).shuffled(using: &random)
        if ending != .leaderSurvives {
            for other in others { other.send(SIGCONT, to: .prodha) }
            // The survivor's nodeos needs two blocks to leave its own: see Documentation/internals/recovery.md.
            try await chain.advances(by: .random(in: 3...6, using: &random))
        }
        try await sendFalseCopies()
        if ending == .leaderReturns {
            try network.join()
        } else {
            let survivor = ending == .followerSurvives ? others[0] : stranded.survivor
            try await letSurvive(survivor)
            try await check(answer.withLock { $0 })
            try await rebuildGroup(around: survivor)
        }
        try await chain.settles()
        try await check(answer.withLock { $0 })
        try await check([slow, fast])
        guard ending == .leaderReturns || Int.random(in: 0..<4, using: &random) == 0 else { return }
        try await Flood.costsNoElection(in: chain) { [chain] in try await chain.advances(by: 10) }
    }

    /// Each gate gets its nodeos's head without the signature, and the chain's head with other contents.
    private mutating func sendFalseCopies() async throws {
        let info = try await chain.outside.info()
        let real = try await chain.outside.block(try #require(info["head_block_id"]?.string)).bytes
        for machine in chain.machines where machine.peer.runs {
            let forged = try await machine.nodeos.block(try await machine.nodeos.head().id).unsignedCopy
            let altered = Alteration.allCases.randomElement(using: &random)?.apply(to: real)
            for copy in [forged, altered].compactMap(\.self) {
                try await machine.receiveFromUnlistedNode([copy], claiming: info)
            }
        }
    }

    private mutating func letSurvive(_ survivor: Machine) async throws {
        for machine in chain.others(than: survivor) { try await machine.kill(.prodha) }
        try network.join()
        try await survivor.peer.survive()
        if Int.random(in: 0..<3, using: &random) == 0 {
            try await survivor.kill(.prodha)
            try await survivor.restart(.prodha)
        }
        try await sendFalseCopies()
    }

    private mutating func rebuildGroup(around survivor: Machine) async throws {
        try await chain.activate(at: survivor.peer)
        for machine in chain.others(than: survivor).shuffled(using: &random) {
            try await machine.restart(.prodha)
            try await eventually("peer \(machine.peer.id) rejoins") {
                try await machine.peer.post("/v1/prodha/rejoin", ["id": .int(machine.peer.id)]).status == 200
            }
        }
        try await chain.cluster.allVote()
    }

    /// The stranded client's transaction is in a signed block and expires much later, so nothing can prove a refusal. If the
    /// client has been told a block, the outside node's chain has that block.
    private func check(_ answer: Response?) async throws {
        guard let answer, !answer.leavesOutcomeOpen else { return }
        guard answer.status == 202, let number = answer.json?["block_num"]?.int else {
            throw Violation(description: "the stranded client is refused: \(answer)")
        }
        let kept = try await value("the chain has a confirmed block") { try await chain.outside.id(at: number) }
        guard kept != answer.json?["block_id"]?.string else { return }
        throw Violation(description: "the chain lacks a confirmed block of height \(number)")
    }

    /// Whatever a link was sent or told of is in the outside node's chain.
    private func check(_ links: [LinkWatch]) async throws {
        let goal = try await chain.outside.head().number
        for link in links {
            link.set(isSlow: false)
            try await eventually("the link has caught up, or has ended") {
                link.seen.hasEnded || link.seen.blocks.contains { $0.number >= goal }
            }
        }
        for id in Set(links.flatMap { $0.seen.blocks.map(\.id) + $0.seen.named }) {
            let kept = try await value("the chain has that height") {
                try await chain.outside.id(at: Int(id.blockNumber))
            }
            #expect(kept == id.hex, "a node has got a rival of block \(id.blockNumber)")
        }
    }
}
