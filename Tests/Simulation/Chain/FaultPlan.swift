// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Simulation

/// A fault of the chain. It hits the group and the plain producer alike.
enum ChainFault: Sendable {
    /// The last blocks of a turn reach the others only after the next turn has begun.
    case lateBlocks(Turn, count: Int)
    case absentProducer(Turn)
    /// Transactions fill each block of the turn at once, so that it ends seconds early.
    case backlog(Turn)
    /// All machines of the producer lose their links to the network.
    case cutOff(length: Time)
    /// Nothing from the network reaches them for a time, and then all of it does.
    case allLag(length: Time)
    case allNodeosRestart(fromSnapshot: Bool)
    case allNodeosStall(length: Time)
    /// A load under which whichever nodeos produces stalls for a second in every fourth slot.
    case overload(length: Time)
    /// Unlisted nodes send forged blocks and votes, and old blocks, and close their links.
    case unlistedNodes(length: Time, atLeaderOnly: Bool)
}

/// A fault of one of the group's machines. It leaves a quorum and a healthy nodeos, and the plain producer is spared.
enum MachineFault: Sendable {
    case nodeosLags(length: Time)
    /// - isFrozen: the whole process, not only the main thread.
    case nodeosHangs(length: Time, isFrozen: Bool)
    case nodeosRestarts(Nodeos.Start, after: Time)
    case peerKilled(length: Time)
    /// By SIGTERM.
    case peerRestarts(after: Time)
    case peerCutOff(length: Time)
    case transfer
    /// Each signature takes this long from now on.
    case slowSigner(Time)
}

/// A fault of all the group's machines, which the plain producer is spared.
enum GroupFault: Sendable {
    /// The peers are restarted one by one.
    case rollingRestart(withSnapshots: Bool)
    /// One commit takes this long.
    case slowCommit(length: Time)
    /// All peers are down, and a plain nodeos with the key makes the turn.
    case turnByHand(Turn)
    /// The machine with the active finalizer key dies for good.
    case finalizerIsLost
}

struct PlannedFault: Sendable, CustomStringConvertible {
    enum Kind: Sendable {
        case chain(ChainFault)
        case machine(MachineFault, hitsLeader: Bool)
        case group(GroupFault)
    }

    let at: Time
    let kind: Kind

    private var text: String {
        switch kind {
        case .chain(let fault): "\(fault)"
        case .machine(let fault, _): "\(fault)"
        case .group(let fault): "\(fault)"
        }
    }

    /// The name in the report.
    var name: String { String(text.prefix { $0 != "(" }) }

    var description: String {
        var victim = ""
        if case .machine(_, let hitsLeader) = kind { victim = hitsLeader ? " of the leader" : " of a follower" }
        return "\(text.replacing("ChainSimulation.", with: ""))\(victim) at \(at.inSeconds) s"
    }

    /// Whether other producers' blocks reach all of the group's nodeos late.
    var delaysOthersBlocks: Bool {
        switch kind {
        case .chain(.lateBlocks), .chain(.allLag), .chain(.cutOff): true
        case .chain, .machine, .group: false
        }
    }

    /// Whether the fault can give a leader a reason to hand over, or end its leadership.
    var mayMoveLeadership: Bool {
        switch kind {
        case .chain(.absentProducer), .chain(.backlog), .chain(.unlistedNodes), .chain(.lateBlocks): false
        case .chain(.cutOff), .chain(.allLag), .chain(.allNodeosRestart), .chain(.allNodeosStall), .chain(.overload),
            .machine, .group:
            true
        }
    }
}

extension ChainPlan {
    mutating func drawFaults(_ random: inout SplitMix64) {
        if !isSole, random.chance(1, in: 20) { return voteOthersIn(&random) }
        if !isSole, random.chance(1, in: 3) { drawScheduleChange(&random) }
        if random.chance(1, in: 4) { keyChange = random.pick(ownTurns) }
        if random.chance(1, in: 3) {
            let start = random.milliseconds(8000...35_000)
            badTimes = start..<start + random.milliseconds(6000...14_000)
        }
        // Among others, the own turns are at least three turns apart. A sole producer gets as much time to recover.
        var previous: Turn?
        for turn in ownTurns.filter({ $0.start > Turn.length * 2 }) where previous.map({ turn >= $0 + 3 }) ?? true {
            previous = turn
            let (chain, machine) = (drawChainFault(around: turn, &random), drawMachineFault(around: turn, &random))
            switch Int.random(in: 0..<10, using: &random) {
            case 0...2: faults += [chain]
            case 3...6: faults += [machine]
            case 7: faults += [chain, machine]
            default: faults += drawGroupFault(around: turn, &random)
            }
        }
    }

    /// There is no other fault, so that the chain has no reason to drop a block of the group.
    private mutating func voteOthersIn(_ random: inout SplitMix64) {
        let turn = Turn(containing: BlockTimestamp(at: random.milliseconds(24_000...48_000)))
        schedules = [(Turn(number: 0), [Self.ownProducer]), (turn, schedules[0].producers)]
        (othersAreVotedIn, othersShareKey) = (turn, random.chance(1, in: 2))
        group.producers = .sole
    }

    /// The order changes, or the producer is voted out and later in again.
    private mutating func drawScheduleChange(_ random: inout SplitMix64) {
        let (all, turn) = (schedules[0].producers, random.pick(ownTurns) + Int.random(in: 1...2, using: &random))
        schedules.append((turn, otherProducers))
        schedules.append((turn + Int.random(in: 2...5, using: &random), all.shuffled(using: &random)))
    }

    private func drawChainFault(around turn: Turn, _ random: inout SplitMix64) -> PlannedFault {
        // Links fail midway between two blocks. A commit takes some milliseconds, and no count is to depend on those.
        func gap(before index: Int, of turn: Turn) -> Time {
            turn.start + signingTime(ofBlock: index) - milliseconds(200)
        }
        func fault(_ fault: ChainFault, at time: Time) -> PlannedFault { PlannedFault(at: time, kind: .chain(fault)) }
        let (count, index) = (Int.random(in: 1...5, using: &random), Int.random(in: 0..<Turn.slots, using: &random))
        let length = milliseconds(500) * Time.random(in: 2...16, using: &random)
        switch Int.random(in: isSole ? 0..<3 : 0..<12, using: &random) {
        case 0: return fault(.backlog(turn), at: turn.start - Turn.length)
        case 1:
            let unlistedNodes = ChainFault.unlistedNodes(
                length: milliseconds(15_000), atLeaderOnly: random.chance(1, in: 2))
            return fault(unlistedNodes, at: turn.start - milliseconds(9000))
        case 2: return fault(.cutOff(length: length), at: gap(before: index, of: turn + random.pick([-1, 0])))
        case 3, 4: return fault(.lateBlocks(turn, count: count), at: gap(before: Turn.slots - count, of: turn))
        case 5, 6:
            return fault(.lateBlocks(turn + -1, count: count), at: gap(before: Turn.slots - count, of: turn + -1))
        case 7: return fault(.absentProducer(turn + random.pick([-1, 1])), at: turn.start - Turn.length * 2)
        case 8: return fault(.backlog(turn + -1), at: turn.start - Turn.length * 2)
        case 9: return fault(.allLag(length: length), at: gap(before: index, of: turn + -1))
        default:
            return fault(
                .allNodeosRestart(fromSnapshot: random.chance(1, in: 2)),
                at: turn.start - random.milliseconds(6000...9000))
        }
    }

    private func drawMachineFault(around turn: Turn, _ random: inout SplitMix64) -> PlannedFault {
        var time = turn.start + random.milliseconds(-5000...5500)
        let length = random.milliseconds(500...6000)
        let fault: MachineFault
        switch Int.random(in: isSole ? 2..<10 : 0..<10, using: &random) {
        case 0, 1:
            time = turn.start - random.milliseconds(0...8000)
            fault = .nodeosLags(length: turn.end - time + random.milliseconds(0...1000))
        case 2, 3: fault = .nodeosHangs(length: length, isFrozen: random.chance(1, in: 2))
        case 4, 5: fault = .nodeosRestarts(random.pick([.clean, .afterKill, .fromSnapshot]), after: length)
        case 6: fault = .peerKilled(length: length * 2)
        case 7: fault = .peerRestarts(after: length)
        case 8: fault = .peerCutOff(length: length)
        default: fault = .transfer
        }
        return PlannedFault(at: time, kind: .machine(fault, hitsLeader: random.chance(3, in: 4)))
    }

    private func drawGroupFault(around turn: Turn, _ random: inout SplitMix64) -> [PlannedFault] {
        switch Int.random(in: isSole ? 0..<2 : 0..<3, using: &random) {
        case 0 where signingTimeout >= milliseconds(1000):
            let time = turn.start + random.milliseconds(0...300)
            let slowCommit = PlannedFault(at: time, kind: .group(.slowCommit(length: random.milliseconds(250...400))))
            return [PlannedFault(at: turn.start - Turn.length, kind: .chain(.backlog(turn))), slowCommit]
        // More hand-overs without a whole turn would make the leader bear a later hang for longer.
        case 1 where turn == ownTurns.last:
            return [PlannedFault(at: turn.start, kind: .chain(.overload(length: Turn.length)))]
        case 2: return [PlannedFault(at: turn.start - milliseconds(3000), kind: .group(.turnByHand(turn)))]
        default:
            let restart = GroupFault.rollingRestart(withSnapshots: random.chance(1, in: 2))
            return [PlannedFault(at: turn.start - milliseconds(11_000), kind: .group(restart))]
        }
    }
}
