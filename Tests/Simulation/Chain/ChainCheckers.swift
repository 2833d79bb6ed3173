// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import ReplicatedState
import Simulation
import Vocabulary

/// What must hold on a chain, besides all that `Checkers` demands of the group and `ChainAudience` of the guarantees. These
/// checks look inside the peers, so they also see a mistake that had no effect outside.
final class ChainCheckers {
    /// A fault or an operator's act explains changes of leader for so long.
    private static let aftermath = milliseconds(20_000)

    private let plan: ChainPlan
    private let timeline: Timeline
    private(set) var broken: (checker: String, facts: String)?
    private(set) var counts: [String: Int] = [:]

    private var elections: [Time] = []
    private var renewingHost: Int?
    private var lastElected: Int?
    private var operatorActs: [Time] = []
    private var shortTurns: Set<Turn> = []
    /// The ends of turns of which the chain has dropped blocks, as of the turn before.
    private var repeatedLosses: [Time] = []
    private var electionsAfterStaleLeaders: Set<Time> = []

    init(_ plan: ChainPlan, on timeline: Timeline) {
        self.plan = plan
        self.timeline = timeline
    }

    func check(_ holds: Bool, _ checker: String, _ facts: @autoclosure () -> String) {
        if !holds, broken == nil { broken = (checker, facts()) }
    }

    func count(_ name: String, _ number: Int = 1) { counts[name, default: 0] += number }

    // MARK: - Blocks

    /// A signature leaves a gate.
    func signs(_ request: SigningRequest, with signature: Signature, _ peer: Peer) {
        check(
            signature == Signature(for: request), "the signature that was asked for",
            "peer \(peer.host + 1) answers with that of another key or digest")
        let obstacle = peer.process.replica?.obstacle(at: peer.now)
        check(
            obstacle == nil, "signatures need the lease",
            "peer \(peer.host + 1) signs despite \(obstacle?.rawValue ?? "")")
    }

    /// A message leaves a gate.
    func leaves(_ message: P2PMessage, from host: Int) {
        switch message {
        case .block(let block) where block.isSignedByGate:
            check(block.isCommitted, "only committed blocks are public", "\(block) leaves peer \(host + 1)")
        case .vote(let vote) where vote.block.isSignedByGate:
            check(
                vote.block.isCommitted, "only committed blocks are public",
                "a vote for \(vote.block) leaves peer \(host + 1)")
        default: break
        }
    }

    func isShown(_ block: Block, by host: Int) {
        count("heads shown")
        check(
            block.isCommitted || !block.isSignedByGate, "only committed blocks are shown",
            "the API of peer \(host + 1) shows \(block)")
    }

    /// A peer reports that another nodeos has the key.
    func alarm(of host: Int, about id: BlockID, in chain: Chain) {
        count("alarms")
        check(
            chain.block(id)?.isSignedByGate == false, "no false alarm",
            "peer \(host + 1) says that the group did not commit block \(id.blockNumber)")
    }

    /// Call this at the end of the run. A group that expects to make all blocks must have stopped, and must know why.
    func checkUnexpectedProducers(in chain: Chain, peers: [Peer]) {
        guard plan.othersAreVotedIn != nil else { return }
        count("others voted in")
        let forked = chain.committedBlocks.first { !chain.network.head.descends(from: $0) }
        check(forked == nil, "no fork of other producers", "the chain has left \(forked?.description ?? "")")
        let silent = peers.filter { $0.nodeosGuard.unexpectedProducersText($0.facts) == nil }.map { $0.host + 1 }
        check(silent.isEmpty, "other producers are reported", "peers \(silent) do not say which line to write")
    }

    func stoodBy(hasOtherNodeosProduced: Bool) {
        count("regions that stood by")
        check(hasOtherNodeosProduced, "no false alarm", "the region becomes standby for a survivor that does not exist")
    }

    /// Call this at the end of the run.
    func checkInterlude(in chain: Chain) {
        guard plan.interlude != nil, let last = chain.lastBlockOfPlainNodeos else { return }
        let rival = chain.committedBlocks.first { !$0.descends(from: last) && !last.descends(from: $0) }
        check(rival == nil, "one chain", "the group's \(rival ?? last) competes with another nodeos's \(last)")
    }

    // MARK: - Finalizer keys

    /// Each change of the key changes the chain's finalizer policy.
    func activatesFinalizer(on host: Int, disturbed: Range<Time>?, faults: [PlannedFault]) {
        count("finalizer actions")
        let hasReason =
            timeline.time >= plan.finalizerDelay ?? .max || disturbed != nil
            || faults.contains(where: \.mayMoveLeadership)
        check(hasReason, "no needless change of finalizer", "peer \(host + 1) replaces a key that votes")
    }

    func expectVotes(from machine: Machine?) {
        check(machine?.peer != nil, "the producer votes", "the active finalizer key is still that of a lost machine")
    }

    // MARK: - Transactions

    /// A response of nodeos leaves its peer.
    func reveals(replyTo transaction: Transaction, executedOn block: Block) {
        check(
            block.isCommitted || !block.isSignedByGate, "replies rest on committed blocks",
            "the reply to transaction \(transaction.number) rests on \(block)")
    }

    func demands(_ holds: Bool, _ state: String, of transaction: Transaction) {
        count("transactions that had to be \(state)")
        check(
            holds, "transactions make progress",
            "transaction \(transaction.number) is not \(state) at \(timeline.time.inSeconds) s")
    }

    // MARK: - The comparison with a plain producer

    /// A leader that renews its term stays the leader, and must lose no block.
    func noteElection(of host: Int, isStale: (_ host: Int) -> Bool) {
        defer { (renewingHost, lastElected) = (nil, host) }
        // A deposed leader may try to renew, too. If it is elected later, the leader has changed.
        guard renewingHost != host || lastElected != host else { return count("renewed terms") }
        count("elections")
        elections.append(timeline.time)
        if lastElected.map(isStale) == true { electionsAfterStaleLeaders.insert(timeline.time) }
    }

    func elections(since start: Time) -> Int { elections.count { $0 >= start } }

    var lastElection: Time { elections.last ?? 0 }

    func noteRenewal(by host: Int) { renewingHost = host }

    func noteOperator() { operatorActs.append(timeline.time) }

    /// The blocks that the network has kept. If it was left behind, those that the plain producer has made.
    typealias PlainResult = (blocks: [Block], hasLeftNetworkBehind: Bool)

    /// In each turn the group keeps as many blocks as a plain producer, less one for each change of leader.
    /// - Parameters:
    ///   - disturbed: when the group may have lacked a quorum or a healthy nodeos.
    ///   - faults: for the message, and for `blocksBehindLateFork`.
    func compare(_ chain: Chain, plain: PlainResult, disturbed: Range<Time>?, faults: [PlannedFault]) {
        let guarded =
            plain.hasLeftNetworkBehind || isExcused(chain, by: disturbed) ? chain.committedBlocks : chain.keptBlocks
        for turn in plan.ownTurns {
            // A turn is still open to a fork during the next one.
            if disturbed?.overlaps(turn.start..<turn.end + Turn.length) == true { continue }
            let isInTurn = { (block: Block) in Turn(containing: block.slot) == turn }
            let (kept, expected) = (guarded.count(where: isInTurn), plain.blocks.count(where: isInTurn))
            let changes = elections.count {
                (turn.start - milliseconds(1000)..<turn.end + milliseconds(1000)).contains($0)
                    && followsFault($0, disturbed: disturbed, faults: faults)
            }
            count("turns compared")
            count("blocks of the group", kept)
            count("blocks of the plain producer", expected)
            count("changes of leader in turns", changes)
            let recent = faults.filter { (turn.start - 2 * Turn.length..<turn.end).contains($0.at) }
            let unavoidable = plan.turnsWithUnavoidableLoss.contains(turn) ? 1 : 0
            guard kept + max(changes, unavoidable) < expected else { continue }
            let excused =
                changes > 0
                ? blocksBehindLateFork(in: turn, of: chain, after: recent) : lateLastBlocks(of: turn, after: recent)
            if excused > 0, changes > 0 {
                count("short turns after a change of leader during a fork")
                count("blocks lost to those forks", expected - kept)
            }
            if excused > 0, changes == 0 { count("last blocks that a short hang made late") }
            check(
                !plan.isStrict && kept + changes + excused >= expected, "as many blocks as a plain producer",
                "the turn at \(turn.start.inSeconds) s has \(kept) blocks instead of \(expected), with \(changes) changes of"
                    + " leader, after \(recent)")
        }
    }

    /// Whether the network missed a block for good while all gates were down. Then only the log shows what the group made.
    private func isExcused(_ chain: Chain, by disturbed: Range<Time>?) -> Bool {
        guard !plan.isStrict, chain.isNetworkLeftBehind, disturbed?.contains(chain.network.head.slot.time) == true
        else { return false }
        count("runs in which bad times left the network behind")
        return true
    }

    /// A hang of the leader's nodeos that ends before the turn's last block is overdue moves no leadership. That block
    /// comes too late for the next producer, as it would from a plain nodeos. A hand-over would have lost it, too.
    private func lateLastBlocks(of turn: Turn, after faults: [PlannedFault]) -> Int {
        let lateButNotOverdue = turn.end - milliseconds(100)..<turn.end + milliseconds(350)
        let isLate = faults.contains { fault in
            guard case .machine(.nodeosHangs(let length, _), hitsLeader: true) = fault.kind else { return false }
            return lateButNotOverdue.contains(fault.at + length)
        }
        return isLate ? 1 : 0
    }

    /// The one case in which a change of leader may cost more than a block: the previous producer's last blocks came late,
    /// and the turn began without them. They are the better branch until the turn has as many. A producing nodeos ignores
    /// them, but a paused one follows them, and cannot be made to go back. Documentation/reference/automatic-failover.md states this.
    /// - Returns: how many blocks the turn has left out.
    private func blocksBehindLateFork(in turn: Turn, of chain: Chain, after faults: [PlannedFault]) -> Int {
        guard faults.contains(where: \.delaysOthersBlocks),
            let first = chain.committedBlocks.first(where: { Turn(containing: $0.slot) == turn }),
            let before = sequence(first: chain.network.head, next: \.parent).first(where: { $0.slot < first.slot })
        else { return 0 }
        return max(0, Int(before.number) - Int(first.number) + 1)
    }

    func noteSettled(_ turn: Turn, dropped: Int) {
        guard dropped > 1, shortTurns.insert(turn).inserted else { return }
        if plan.ownTurns.filter({ $0 < turn }).suffix(3).contains(where: shortTurns.contains) {
            repeatedLosses.append(turn.end)
        }
    }

    /// Call this at the end of the run. The comparison with a plain producer shows that the spared peer leads in the end.
    func checkTries() {
        guard let handicaps = plan.handicaps else { return }
        // While no peer makes any block, each is tried again after a minute.
        let end = handicaps.hitsAll && handicaps.kind != .endsTurnsLate ? handicaps.from + milliseconds(60_000) : .max
        let (changes, others) = (
            elections.count { (handicaps.from..<end).contains($0) }, plan.group.peers - plan.group.witnesses - 1
        )
        // A leader may leave after one late block, which proves nothing. If all others fail, too, it gets a second try.
        check(
            changes <= (handicaps.hitsAll ? 2 * others + 1 : others), "one try for each peer",
            "leadership has changed \(changes) times among \(others + 1) nodeos")
    }

    /// Otherwise a group could buy itself lost blocks with changes of leader.
    func checkElections(disturbed: Range<Time>?, faults: [PlannedFault]) {
        for time in elections where !followsFault(time, disturbed: disturbed, faults: faults) {
            // A leader must hand over for these results, but the change may cost no block.
            let isAfterStaleLeader = electionsAfterStaleLeaders.contains(time)
            count(isAfterStaleLeader ? "hand-overs of a nodeos without a new block" : "hand-overs for short turns")
            check(
                isAfterStaleLeader || Self.isAftermath(time, of: repeatedLosses), "no needless change of leader",
                "a peer was elected at \(time.inSeconds) s, after \(faults.filter { $0.at < time }.suffix(2))")
        }
    }

    private func followsFault(_ time: Time, disturbed: Range<Time>?, faults: [PlannedFault]) -> Bool {
        let causes = [0] + faults.filter(\.mayMoveLeadership).map(\.at) + operatorActs
        return disturbed?.contains(time) == true || Self.isAftermath(time, of: causes)
    }

    private static func isAftermath(_ time: Time, of causes: [Time]) -> Bool {
        causes.contains { ($0..<$0 + aftermath).contains(time) }
    }
}
