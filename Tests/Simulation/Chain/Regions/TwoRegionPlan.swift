// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Two regions of whole peers on one chain, and in one episode three. A seed draws a deployment and a story; an operator acts the story out, and demands
// that each step succeeds.
//
// Read in this order: TwoRegionPlan (what a seed decides), Region (one group with its machines, and what must hold of it),
// Beacon and RegionCalls (what the daemon does between regions), Statuses, Commands and SwitchCommand (`prodha status` and
// `prodha failover`), Script, TwoRegionRun, Switchovers, Outages, Mishaps and RivalBranches (the episodes), SlotDemand (which slots must have a block).

import Antelope
import Raft
import ReplicatedState
import Simulation

/// Everything that one run of two regions on a chain starts from.
public struct TwoRegionPlan: Sendable {
    enum Standing: String, CaseIterable, Sendable {
        case sole = "sole producers"
        case oneOfFive = "producers among 5"
        case oneOf21 = "producers among 21"
        case outsideSchedule = "producers outside the schedule"
    }

    enum Episode: Sendable {
        case switchover(Switchover)
        /// The standby region has no power, while these things happen in the active one.
        case standbyOff([Disturbance])
        /// The active region is absent for a time, and nobody switches. It returns while it cannot hear the other one.
        case outage(Loss, isConfirmed: Bool)
        case disaster(Disaster)
        case killedCommand(afterRequests: Int, Sequel)
        case partialPartition([Link])
        case mistake(Mistake)
        case rivalBranches(Rivalry)
    }

    /// What follows the death of a planned switch's command.
    enum Sequel: String, CaseIterable, Sendable {
        case nothing = "commands killed"
        case apisCut = "commands killed before the APIs were cut"
        /// The same just after the activation, and later the new region is lost.
        case newRegionLost = "new regions lost while their switch was open"
    }

    /// The links of a region, which can fail separately.
    enum Link: String, CaseIterable, Sendable {
        case apis = "cuts of the APIs"
        case p2p = "cuts of the p2p links between the regions"
        case outside = "cuts from the outside node"
    }

    /// A switch is forced to a standby region that is only cut off.
    struct Mistake: Sendable {
        enum Ending: String, CaseIterable, Sendable {
            case beforeHealing = "forced switches taken back during the partition"
            case afterHealing = "forced switches taken back after the partition"
            case afterLossOfNewRegion = "forced switches taken back after the new region's loss"
        }

        var deactivates: Bool
        var ending: Ending
        /// The operator takes the command from `status`, and not from the manual.
        var followsAdvice: Bool
        /// If both regions are standby, the manual's command is killed after so many requests.
        var lives: Int
    }

    struct Switchover: Sendable {
        var isDrill = false
        /// `--now`: the command does not wait for the end of the own turn.
        var isImmediate = false
        /// Before the command, the chain drops so many blocks at the end of an own turn.
        var droppedBlocks = 0
        /// The standby region's nodeos never get those blocks.
        var doesStandbyMissThem = false
    }

    enum Disturbance: String, CaseIterable, Sendable {
        case leaderKilled = "leaders killed"
        case leaderRestarts = "leaders restarted"
        case followerRestarts = "followers restarted"
        case transfer = "transfers"
        case pause = "pauses"
        case leaderKilledInPause = "leaders killed in a pause"
    }

    /// How a region is lost. In each case, nothing of it reaches the chain or the other region.
    enum Loss: String, CaseIterable, Sendable {
        case power = "losses of power"
        /// Its machines still reach each other, and go on.
        case partition = "partitions of a region"
        /// All peers are stopped, as by a hypervisor.
        case freeze = "frozen regions"
        /// All machines but one lose their power.
        case quorum = "losses of a quorum"
    }

    /// Which nodes outside a lost region have its last blocks.
    enum LastBlocks: String, CaseIterable, Sendable {
        case everywhere = "losses after all blocks have spread"
        case atOneStandbyNodeos = "last blocks at one standby nodeos"
        case atOutsideNode = "last blocks at an outside node"
        case behindStaleLinks = "last blocks behind stale links"
        case nowhere = "last blocks in the lost region alone"
    }

    enum StandbyFault: String, CaseIterable, Sendable {
        case nodeosDown = "forced switches with a nodeos down"
        case machineDown = "forced switches with a machine down"
    }

    /// The active region is lost, a switch is forced, the lost region returns and is restored, and production fails back.
    struct Disaster: Sendable {
        var loss: Loss
        var lastBlocks: LastBlocks
        var standbyFault: StandbyFault?
        /// In the new region, while the old one is still lost.
        var disturbances: [Disturbance]
        /// The lost region's nodes reach the chain some seconds before its peers hear the other region.
        var returnsUnheard: Bool
        /// Its nodeos are restored from a snapshot that was taken before the loss.
        var hasOldSnapshot: Bool
        /// Instead of the failback, the new region is lost, too.
        var strikesAgain = false

        static let plain = Disaster(
            loss: .power, lastBlocks: .everywhere, disturbances: [], returnsUnheard: false, hasOldSnapshot: false)
    }

    static let names = ["east", "west", "north"]
    /// The default of `return_gate_ms`.
    static let returnGate = milliseconds(10_000)

    let seed: UInt64
    var standing: Standing
    /// Its group is a placeholder for those of `regions`.
    var chain: ChainPlan
    /// The first one starts active.
    var regions: [Plan]
    /// One way between the regions.
    var distance: Time
    /// Each nodeos has p2p links to those of the other region, besides that to the network.
    var areNodeosLinked: Bool
    /// See `FinalizerPolicy`.
    var hasFinalizerPolicy = false
    var story: [Episode] = []

    public init(seed: UInt64, mayHaveRivalry: Bool = true) {
        self.seed = seed
        var random = SplitMix64(seed: seed &* 0xA076_1D64_78BD_642F)
        // A round of 21 producers takes two minutes, so those runs are the most expensive.
        standing = random.pick([
            .sole, .sole, .sole, .sole, .oneOfFive, .oneOfFive, .oneOfFive, .oneOf21, .outsideSchedule,
        ])
        distance = milliseconds(random.pick([1, 5, 15]))
        areNodeosLinked = random.chance(1, in: 2)
        chain = ChainPlan(seed: random.next())
        chain.removeFaults()
        regions = []
        drawSchedule(&random)
        // Each nodeos needs a finalizer key of its own, or a region could not vote without the other one.
        if chain.hasSavanna, !chain.isSole { chain.finalizerDelay = milliseconds(random.pick([10_000, 600_000])) }
        let witnesses = random.pick([0, 1])
        drawRegions(2, witnesses: witnesses, &random)
        drawStory(&random)
        if mayHaveRivalry, standing == .sole, random.chance(1, in: 3) { drawRivalry(&random) }
    }

    mutating func drawRegions(_ count: Int, witnesses: Int, _ random: inout SplitMix64) {
        let names = Self.names.prefix(count)
        regions = names.map { [chain] name in
            var group = chain.group
            (group.seed, group.witnesses) = (random.next(), witnesses)
            group.region = Plan.Region(
                name: name, others: names.filter { $0 != name }, startsActive: name == names.first,
                returnGate: .nanoseconds(Self.returnGate))
            return group
        }
    }

    var hasWitnesses: Bool { regions[0].witnesses > 0 }

    private mutating func drawSchedule(_ random: inout SplitMix64) {
        let others: UInt64 =
            switch standing {
            case .sole: 0
            case .oneOfFive, .outsideSchedule: 4
            case .oneOf21: 20
            }
        chain.otherProducers = ChainPlan.names(ofOthers: others)
        chain.group.producers = chain.isSole ? .sole : .several
        chain.producesOnStaleHead = chain.isSole || random.chance(1, in: 4)
        // An own turn comes early, so that the story begins before it as often as after it.
        let ownTurn = Turn(containing: BlockTimestamp(at: random.milliseconds(6000...30_000)))
        var order = chain.otherProducers
        order.insert(ChainPlan.ownProducer, at: ownTurn.number % (order.count + 1))
        chain.schedules = [(Turn(number: 0), order)]
        guard standing == .outsideSchedule else { return }
        // Whichever region is active by then must make the producer's first turn.
        chain.schedules = [(Turn(number: 0), chain.otherProducers), (ownTurn + 10, order)]
    }

    private mutating func drawStory(_ random: inout SplitMix64) {
        func disturbances(_ count: ClosedRange<Int>) -> [Disturbance] {
            (0..<Int.random(in: count, using: &random)).map { _ in random.pick(Disturbance.allCases) }
        }
        func switchover(mayDrop: Bool) -> Episode {
            var switchover = Switchover(isDrill: random.chance(1, in: 3))
            switchover.isImmediate = !chain.isSole && random.chance(1, in: 3)
            if mayDrop, [.oneOfFive, .oneOf21].contains(standing), random.chance(1, in: 2) {
                (switchover.droppedBlocks, switchover.doesStandbyMissThem) = (
                    Int.random(in: 1...3, using: &random), random.chance(1, in: 2)
                )
            }
            return .switchover(switchover)
        }
        var story: [Episode] = []
        let kind = Int.random(in: 0..<15, using: &random)
        if kind < 3 || random.chance(1, in: 4) { story.append(switchover(mayDrop: true)) }
        switch kind {
        case 0...2: story.append(switchover(mayDrop: false))
        case 3, 4: story.append(.standbyOff(disturbances(1...3)))
        case 5: story.append(.outage(random.pick([.power, .freeze, .quorum]), isConfirmed: random.chance(1, in: 2)))
        case 10, 11:
            story.append(
                .killedCommand(afterRequests: Int.random(in: 1...7, using: &random), random.pick(Sequel.allCases)))
        case 12:
            let links: [Link] = random.pick([
                [.apis], [.apis, .p2p], [.apis, .outside], [.p2p], [.outside], [.p2p, .outside],
            ])
            story.append(.partialPartition(links))
            if links != [.apis] { areNodeosLinked = true }
        case 13, 14:
            let mistake = Mistake(
                deactivates: random.chance(2, in: 3), ending: random.pick(Mistake.Ending.allCases),
                followsAdvice: random.chance(1, in: 2), lives: random.pick([1, 2, .max]))
            story.append(.mistake(mistake))
        default:
            let disaster = Disaster(
                loss: random.pick([.power, .partition] + Loss.allCases), lastBlocks: random.pick(LastBlocks.allCases),
                standbyFault: random.pick([nil, nil] + StandbyFault.allCases), disturbances: disturbances(0...1),
                returnsUnheard: random.chance(1, in: 2), hasOldSnapshot: random.chance(1, in: 2),
                strikesAgain: random.chance(1, in: 5))
            story.append(.disaster(disaster))
            if disaster.lastBlocks == .atOneStandbyNodeos { areNodeosLinked = true }
        }
        self.story = story
        // Without a block log, nobody can send a sole producer's block again that the network has missed.
        if chain.isSole, kind >= 5 { chain.hasBlockLog = true }
    }
}

extension ChainPlan {
    /// The producer must be in the last schedule.
    func nextOwnSlot(after time: Time) -> BlockTimestamp {
        var slot = BlockTimestamp(at: time).next
        while producer(in: Turn(containing: slot)) != Self.ownProducer { slot = slot.next }
        return slot
    }
}

extension TwoRegionPlan: CustomStringConvertible {
    public var description: String {
        let software = "\(chain.software)\(chain.hasSavanna ? " with Savanna" : "")"
        let episodes = "\(story)".replacing(/ChainSimulation\.(TwoRegionPlan\.)?(\w+\.)?/, with: "")
        return "\(software)\(chain.hasBlockLog ? "" : " without a block log"), \(standing), "
            + "\(hasWitnesses ? "witnesses" : "three nodeos")\(areNodeosLinked ? ", linked" : ""), \(regions.count) regions; "
            + episodes
    }
}
