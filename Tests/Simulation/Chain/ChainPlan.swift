// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Whole peers on a chain: a group of the `Simulation` library, each peer with the product's decisions about its nodeos,
// beside models of nodeos and of other producers. Each seed runs twice: once with the group, and once with a plain nodeos
// in its place, under the same faults of the chain.
//
// Read in this order: ChainPlan and FaultPlan (what a seed decides), Block, Nodeos and Port (the models), Peer (what
// carries out the guard's actions), Chain and GuardedRun (the runs), ChainCheckers (what must hold),
// Moments (plans that are written, not drawn). The folder Regions puts two groups on one chain.

import Antelope
import Guard
import Keys
import Raft
import ReplicatedState
import Simulation

/// Nanoseconds since the run began, or a length of time in them.
typealias Time = Int64

func milliseconds(_ count: Int64) -> Time { count * 1_000_000 }

/// Everything that one run on a chain starts from.
public struct ChainPlan: Sendable {
    enum Software: Sendable { case leap, spring }

    static let ownProducer = Name(rawValue: 1 << 59)
    static let signingKeys = [
        "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV",
        "EOS7s7hn59GKtNjiQ2t9CHwB9RWsdNDNecnqm9ZthD1TYrpQTFPp4",
    ].compactMap { try? PublicKey(text: $0) }
    private static let ownKeyName = signingKeys[0].text
    /// The slot in which the run begins.
    static let firstSlot: UInt32 = 1000

    public let seed: UInt64
    /// The comparison with a plain producer makes no exception.
    public var isStrict = false
    /// Only `ChainAudience` can fail the run.
    var isJudgedFromOutside = false
    var duration = milliseconds(82_500)
    var group: Plan
    var software: Software
    var hasSavanna: Bool
    var hasBlockLog: Bool
    /// Empty if the group makes all blocks.
    var otherProducers: [Name]
    /// `enable-stale-production`. Without it, a nodeos produces only once it has seen a recent block.
    var producesOnStaleHead: Bool
    /// Two nodeos make different blocks for one slot. Empty blocks can have the same id.
    var blocksDiffer: Bool
    /// `keosd-provider-timeout`.
    let signingTimeout: Time
    /// One way between a producer and the rest of the network.
    var distance: Time
    /// How long Spring takes from accepting a block's header to applying the block.
    var applyTime: Time

    /// The order of the producers from a turn on, in ascending order of turns.
    var schedules: [(from: Turn, producers: [Name])]
    /// The own producer needs its first key before this turn, both keys in it, and the second one after it.
    var keyChange: Turn?
    /// The group has no `nodeos.producers`, and is alone in the schedule until this turn.
    var othersAreVotedIn: Turn?
    /// A sole producer's files have `nodeos.producers`, as setup writes them by default.
    var namesSoleProducer = false
    /// The other producers have the same key, so only their blocks show that they are others.
    var othersShareKey = false
    /// `nodeos.finalizer.delay`. Nil: only one nodeos has a finalizer key.
    var finalizerDelay: Time?
    var interlude: Interlude?
    /// False: all nodes dial in, so no gate believes the head in a handshake.
    var gatesDial = true
    /// By so much a former producer's last block reaches the leader's nodeos late.
    var lagOfLastBlock: Time?
    /// Only one of the returning machines hears of a survivor's blocks, and it may not become the leader.
    var oneHearsSurvivor = false
    var handicaps: Handicaps?
    var signerTrouble: SignerTrouble?
    var hasSilentSpare = false
    /// In each of these turns the leader rightly stays although its nodeos stalls for a slot. A plain nodeos with that
    /// stall would lose the slot, too, but the plain producer is spared.
    var turnsWithUnavoidableLoss: Set<Turn> = []
    var faults: [PlannedFault] = []
    /// If there are any, the run is judged by `runLastingFaults`.
    var lastingFaults: [LastingFault] = []
    /// Its time counts from the beginning of the first production test.
    var faultInTest: PlannedFault?
    /// All faults of a `World` hit the group during this time.
    var badTimes: Range<Time>?

    public init(seed: UInt64) {
        self.seed = seed
        var random = SplitMix64(seed: seed &* 0xD1B5_4A32_D192_ED03)
        software = random.pick([.leap, .spring, .spring])
        hasSavanna = software == .spring && random.chance(2, in: 3)
        hasBlockLog = random.chance(1, in: 2)
        otherProducers = Self.names(ofOthers: random.pick([0, 2, 2, 2, 3]))
        producesOnStaleHead = otherProducers.isEmpty || random.chance(1, in: 4)
        blocksDiffer = random.chance(3, in: 4)
        signingTimeout = milliseconds(random.pick([300, 1000, 1000]))
        distance = milliseconds(random.pick([1, 10, 20]))
        applyTime = milliseconds(random.pick([1, 5, 20]))
        schedules = [(Turn(number: 0), ([Self.ownProducer] + otherProducers).shuffled(using: &random))]

        // The product's default timings, on a network and disks that suit them.
        group = Plan(seed: random.next())
        group.peers = random.pick([3, 3, 3, 3, 3, 4, 5])
        group.quorum = group.peers / 2 + 1
        group.witnesses = random.pick([0, 0, 0, 1])
        group.spares = random.pick([0, 0, 0, 0, 0, 2])
        group.producers = otherProducers.isEmpty ? .sole : .several
        (group.heartbeatInterval, group.electionTimeout) = (.milliseconds(50), .milliseconds(250))
        (group.leaseLength, group.shortestLease) = (.milliseconds(750), .milliseconds(300))
        (group.maxClockDrift, group.clockSpread) = (0.01, 0.001)
        group.settingsDiffer = random.chance(1, in: 10)
        group.network.kind = .streams
        group.network.delay = 100_000..<1_000_000
        (group.sites, group.distance) = (3, milliseconds(random.pick([0, 0, 5])))
        group.syncTime = 100_000..<milliseconds(random.pick([1, 3]))
        group.limits = Limits()
        group.snapshotDistance = random.pick([15, 50, 7200])
        group.blockInterval = .milliseconds(250)
        group.faultInterval = .milliseconds(random.pick([400, 1000, 2500]))
        group.checksReturn = true
        drawFaults(&random)
        if hasSavanna, !expectsAllBlocks {
            finalizerDelay = random.pick([nil, milliseconds(10_000), milliseconds(600_000)])
        }
        if isSole, hasBlockLog, random.chance(1, in: 3) { drawInterlude(&random) }
        guard othersAreVotedIn == nil else { return }
        if random.chance(1, in: 25) {
            // Only other producers can drop blocks.
            let kind = random.pick(Handicap.unreported.filter { !isSole || $0 != .endsTurnsLate })
            giveHandicaps(kind, from: random.milliseconds(8000...26_000), hitsAll: random.chance(1, in: 3))
        } else if interlude == nil, random.chance(1, in: isSole ? 4 : 30) {
            let kind: SignerTrouble.Kind = random.pick([.failsOnce, .failsForGood, .erratic, .erratic, .erratic])
            giveSignerTrouble(kind, from: random.milliseconds(12_000...18_000))
        }
    }

    /// Leaves three peers with nodeos, and nothing that disturbs them or the chain.
    mutating func removeFaults() {
        (faults, badTimes, keyChange, othersAreVotedIn, othersShareKey) = ([], nil, nil, nil, false)
        (interlude, finalizerDelay, handicaps, signerTrouble) = (nil, nil, nil, nil)
        (group.peers, group.quorum, group.witnesses, group.spares) = (3, 2, 0, 0)
        group.settingsDiffer = false
    }

    static func names(ofOthers count: UInt64) -> [Name] { (0..<count).map { Name(rawValue: ($0 + 7) << 59) } }

    var isSole: Bool { otherProducers.isEmpty }
    var expectsAllBlocks: Bool { isSole && !namesSoleProducer || othersAreVotedIn != nil }
    var guarded: GuardedProducers { expectsAllBlocks ? .all : .only([Self.ownProducer]) }

    func schedule(in turn: Turn) -> [Name] { (schedules.last { $0.from <= turn } ?? schedules[0]).producers }

    func producer(in turn: Turn) -> Name {
        let producers = schedule(in: turn)
        return producers[turn.number % producers.count]
    }

    /// As the schedule shows it.
    func keyName(of producer: Name) -> String {
        othersShareKey || producer == Self.ownProducer ? Self.ownKeyName : "key of \(producer.rawValue)"
    }

    /// The numbers of the keys that sign a block of the own producer.
    func keys(in turn: Turn) -> [Int] {
        guard let keyChange, turn >= keyChange else { return [0] }
        return turn == keyChange ? [0, 1] : [1]
    }

    /// The turns whose blocks are counted: the group has begun before them, and the chain has settled after them.
    var ownTurns: [Turn] {
        let first = Turn(containing: BlockTimestamp(at: milliseconds(10_500)))
        let last = Turn(containing: BlockTimestamp(at: duration)) + -2
        return (first.number...last.number).map(Turn.init).filter { producer(in: $0) == Self.ownProducer }
    }

    /// By how much a block is signed after its turn has begun, if it is not full before.
    func signingTime(ofBlock index: Int) -> Time {
        // Spring spreads `produce-block-offset-ms` of 450 over the turn. Leap 4 uses 80 % of each slot.
        software == .spring ? 462_500_000 * Time(index + 1) : milliseconds(500 * Int64(index) + 400)
    }
}

extension ChainPlan: CustomStringConvertible {
    public var description: String {
        let chain = "\(software)\(hasSavanna ? " with Savanna" : "")\(hasBlockLog ? "" : " without a block log")"
        let votedIn = othersAreVotedIn.map { "; others are voted in at \($0.start.inSeconds) s" } ?? ""
        let bad = badTimes.map { "; bad times from \($0.lowerBound.inSeconds) to \($0.upperBound.inSeconds) s" } ?? ""
        let signer = signerTrouble.map { "; signer \($0.kind) from \($0.time.lowerBound.inSeconds) s" } ?? ""
        return
            "\(chain), \(otherProducers.count) other producers, \(group.peers) peers (\(group.witnesses) witnesses)"
            + votedIn + bad + signer
            + (handicaps.map { "; \($0.kind) on \($0.hitsAll ? "all" : "some") from \($0.from.inSeconds) s" } ?? "")
    }
}

/// Twelve slots of one producer.
struct Turn: Hashable, Comparable, Sendable {
    static let slots = Int(ProducerSchedule.turn)
    static let length = milliseconds(6000)

    let number: Int

    /// When nodeos starts the first block, one slot before that block's time.
    var start: Time { BlockTimestamp(slot: UInt32(max(number * Self.slots - 1, 0))).time }
    var end: Time { start + Self.length }

    static func < (a: Turn, b: Turn) -> Bool { a.number < b.number }
    static func + (turn: Turn, count: Int) -> Turn { Turn(number: turn.number + count) }
}

extension Turn {
    init(containing slot: BlockTimestamp) { number = Int(slot.slot) / Self.slots }
}

extension BlockTimestamp {
    /// The slot that contains this time.
    init(at time: Time) {
        let sinceEpoch = time + milliseconds(500) * Time(ChainPlan.firstSlot)
        self.init(slot: UInt32(sinceEpoch / milliseconds(500)))
    }

    var time: Time { milliseconds(500) * (Time(slot) - Time(ChainPlan.firstSlot)) }
    var next: BlockTimestamp { BlockTimestamp(slot: slot + 1) }
}

extension Time {
    /// This time in milliseconds since 1970.
    var unixMilliseconds: Int64 { BlockTimestamp(slot: ChainPlan.firstSlot).unixMilliseconds + self / 1_000_000 }
    var inSeconds: Double { Double(self / 1_000_000) / 1000 }
}
