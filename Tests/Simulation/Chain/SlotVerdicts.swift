// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import ReplicatedState
import Simulation
import Slots

// Drives each peer's `SlotWatch`, and compares its verdicts with the chain.

/// The ledger of one process, which is kept for the end of the run.
final class SlotBook {
    let host: Int
    var watch: SlotWatch
    var announced: [SettledTurn] = []

    init(on machine: Machine) { (host, watch) = (machine.host, SlotWatch(start: machine.presentSlot, machine.replica)) }
}

extension Peer {
    func followWithSlots(_ action: ReplicatedState.Action) {
        switch action {
        case .applied(let entry, .accepted, let block):
            slots.watch.applied(entry, block, mayBeDropped: nodeosGuard.mayBlocksBeDropped)
        case .restored: slots.watch.restored(machine.replica.state)
        default: break
        }
    }

    func followWithSlots(_ status: NodeosStatus, _ facts: NodeosGuard.Facts) {
        slots.watch.saw(status, of: nodeosGuard, facts)
        askAboutSlots(facts)
    }

    func judgeSlots(_ facts: NodeosGuard.Facts) {
        let moment = SlotWatch.Facts(
            now: now, slot: machine.presentSlot, otherClocks: machine.otherClocks, lastContact: process.lastContact)
        let turns = slots.watch.tick(machine.replica, nodeosGuard, moment)
        askAboutSlots(facts)
        for turn in turns {
            note { "settles \(turn)" }
            slots.announced.append(turn)
            if let event = turn.guardEvent { handle(event) }
        }
    }

    private func askAboutSlots(_ facts: NodeosGuard.Facts) {
        guard let height = slots.watch.nextQuestion(to: nodeosGuard, facts) else { return }
        machine.read {
            $0.shownBlock(at: height)
        } then: { (peer, answer: Block??) in
            guard let block = answer else { return peer.slots.watch.questionFailed() }
            peer.note { "finds \(block?.description ?? "no block") at height \(height)" }
            _ = peer.slots.watch.answered(block.map { ($0.id, $0.slot) })
            peer.askAboutSlots(peer.facts)
        }
    }
}

extension GuardedRun {
    /// Short turns excuse a change of leader. The chain says which are short, and not a ledger.
    func watchForShortTurns() {
        for turn in plan.ownTurns where !plan.expectsAllBlocks {
            // A group that is cut off learns only later which of its blocks the chain has dropped.
            for delay in [milliseconds(4000), milliseconds(10_000)] {
                timeline.after(turn.end + delay) { [self] in noteDroppedBlocks(of: turn) }
            }
        }
    }

    private func noteDroppedBlocks(of turn: Turn) {
        let made = chain.committedBlocks.filter { Turn(containing: $0.slot) == turn }
        for case let machine? in machines {
            let head = machine.nodeos.head
            guard let last = made.last, head.number > last.number + 1 else { continue }
            checkers.noteSettled(turn, dropped: made.count { !head.descends(from: $0) })
        }
    }

    /// Call this at the end of the run.
    func checkLedgers() {
        // A group that has stopped for unexpected producers counts their slots, too.
        guard plan.othersAreVotedIn == nil else { return }
        let truth = SlotTruth(of: chain)
        for book in slotBooks {
            checkVerdicts(of: book, truth)
            checkAnnouncements(of: book, truth)
        }
    }

    private func checkVerdicts(of book: SlotBook, _ truth: SlotTruth) {
        let accounts = book.watch.ledger.accounts
        var lost = 0
        for record in accounts.turns {
            for (number, state) in zip(record.start..., record.slots) where state != .notJudged {
                // A block that was committed after its slot was counted leaves it lost, until nodeos has verified it.
                let verdict: TurnRecord.Slot =
                    if case .committed = state, let cause = record.counted[number] { .lost(cause) } else { state }
                let slot = BlockTimestamp(slot: number)
                if case .lost(let cause) = verdict, cause.isCounted {
                    lost += 1
                    checkers.count(cause == .dropped ? "verdicts of dropped" : "verdicts of missed")
                }
                // The last turn is still open to a fork.
                guard Turn(containing: slot).end < plan.duration - Turn.length else { continue }
                checkers.count("verdicts on slots")
                checkers.check(
                    truth.allows(verdict, in: slot), "the ledger is right",
                    "peer \(book.host + 1) calls the slot at \(slot.time.inSeconds) s \(verdict)")
            }
        }
        let counted = Int(accounts.counts.values.reduce(0, +))
        checkers.check(
            counted == lost, "the ledger is right", "peer \(book.host + 1) has counted \(counted) of \(lost) lost slots"
        )
    }

    /// A peer that has run through a whole turn and until the end has announced it once, with the right numbers.
    private func checkAnnouncements(of book: SlotBook, _ truth: SlotTruth) {
        guard machines[book.host]?.peer?.slots === book, plan.hasBlockLog, plan.badTimes == nil, plan.interlude == nil
        else { return }
        let start = BlockTimestamp(slot: book.watch.ledger.accounts.start).time
        for turn in plan.ownTurns where turn.start > start + Turn.length && turn.end < plan.duration - 3 * Turn.length {
            let first = BlockTimestamp(at: turn.start).next
            let found = book.announced.filter { $0.at == first.instant }
            let kept = truth.kept.count { Turn(containing: $0) == turn }
            checkers.check(
                found.count == 1 && found[0].slots == Turn.slots && found[0].kept ?? kept == kept,
                "the ledger is complete",
                "peer \(book.host + 1) says \(found) of the turn at \(turn.start.inSeconds) s, which has \(kept) blocks"
            )
        }
    }
}

/// What has really become of the producer's slots.
private struct SlotTruth {
    let plan: ChainPlan
    /// The group has made and committed a block in these. The base of an activation may be another nodeos's block.
    let made: Set<BlockTimestamp>
    /// The chain has a block of the producer in these, whoever made it.
    let filled: Set<BlockTimestamp>
    /// The chain has the group's block in these. A sole producer's chain is its log.
    let kept: Set<BlockTimestamp>
    /// The log and the chain have another nodeos's block in these. A peer that ends before it has verified one still calls it committed.
    let adopted: Set<BlockTimestamp>

    init(of chain: Chain) {
        plan = chain.plan
        made = Set(chain.committedBlocks.filter(\.isSignedByGate).map(\.slot))
        kept = plan.isSole ? made : Set(chain.keptBlocks.filter { $0.isCommitted && $0.isSignedByGate }.map(\.slot))
        adopted = Set(chain.keptBlocks.filter { $0.isCommitted && !$0.isSignedByGate }.map(\.slot))
        filled = Set((chain.keptBlocks + (plan.isSole ? chain.committedBlocks : [])).map(\.slot))
    }

    func allows(_ verdict: TurnRecord.Slot, in slot: BlockTimestamp) -> Bool {
        switch verdict {
        case .notJudged: true
        case .kept: filled.contains(slot)
        case .committed, .unverifiable: made.contains(slot) || adopted.contains(slot)
        case .lost(.dropped): made.contains(slot) && !kept.contains(slot)
        case .lost:
            plan.producer(in: Turn(containing: slot)) == ChainPlan.ownProducer && !kept.contains(slot)
        }
    }
}
