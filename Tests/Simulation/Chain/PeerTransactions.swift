// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Queue
import Raft
import ReplicatedState
import Simulation
import Transactions

// Carries out the decisions of `TransactionTracker`, `AppliedBlocks`, `ChainReader` and `PendingReply`.

extension Peer {
    struct Tracking {
        var tracker: TransactionTracker
        var applied: AppliedBlocks
        /// Only among other producers.
        var reader: ChainReader<BlockCopy>?
        var leader: TransactionTracker.Leader?
        var timer: Instant?
        /// Each takes whether a block was committed, and ignores a second call.
        var pendingReplies: [(Peer, Bool) -> Void] = []

        init(isSole: Bool) {
            tracker = TransactionTracker(source: isSole ? .wholeLog : .irreversibleBlocks)
            applied = AppliedBlocks(awaitsFinality: !isSole)
            reader = isSole ? nil : ChainReader()
        }
    }

    typealias Outcome = TransactionTracker.Outcome

    func handIn(_ transaction: Transaction) {
        let handIn = TransactionTracker.HandIn(
            ticket: UInt64(transaction.number), call: .sendTransaction, body: transaction.body,
            transaction: TransactionCall.sendTransaction.transaction(in: transaction.body), wait: .committed,
            deadline: now + .seconds(60))
        note { "gets transaction \(transaction.number)" }
        track(.handedIn(handIn))
    }

    func followLeaderWithTransactions() {
        let term = process.replica?.raft.hardState.term ?? 0
        let leader = process.replica?.raft.leader.map { TransactionTracker.Leader(peer: $0, term: term) }
        guard leader != transactions.leader else { return }
        transactions.leader = leader
        track(.leader(leader))
    }

    // MARK: - Blocks

    func followWithTransactions(_ action: ReplicatedState.Action) {
        let lastKnown = transactions.reader?.lastRead ?? transactions.tracker.index.last?.id
        let actions = transactions.applied.follow(action) {
            AppliedBlocks.Facts(
                state: machine.replica.state, lastKnown: lastKnown,
                keepsFinalBlocksAtBase: nodeosGuard.keepsFinalBlocks(upTo:atBase:),
                keepsFinalBlocksAfterSnapshot: nodeosGuard.keepsFinalBlocks(afterSnapshotOf:))
        }
        actions.forEach(carryOut)
    }

    private func carryOut(_ action: AppliedBlocks.Action) {
        switch action {
        case .parse(let bytes, let job):
            endWaitForCommit(sawCommit: true)
            let block = (try? BlockHeader(parsingPrefixOf: bytes)).flatMap { run.chain.block($0.id) }
            transactions.applied.parsed(job, as: block?.receipts).forEach(carryOut)
        case .pass(let step): take(step)
        case .awaitFinality(let block): readChain(.committed(block))
        case .forget:
            track(.orphaned)
            feedQueue(.gap)
            readChain(.reset)
        }
    }

    private func take(_ step: IrreversibleBlocks.Step) {
        switch step {
        case .block(let block):
            track(.committed(block))
            feedQueue(.committed(block))
        case .gap:
            track(.gap)
            feedQueue(.gap)
        }
    }

    /// A block has passed the gate on its way in.
    func shelve(_ block: Block) {
        guard transactions.reader != nil, block.header.producer != ChainPlan.ownProducer else { return }
        let copy = run.firstCopy(of: block)
        readChain(.offered(copy, id: block.id, size: copy.size))
    }

    func followChainWithTransactions(_ facts: NodeosGuard.Facts) {
        guard transactions.reader != nil else { return }
        let status = nodeosGuard.status
        let chain = NodeosChain(
            isTrusted: nodeosGuard.hasFinalBlocks(facts), head: status.head, headTime: status.headTime,
            irreversible: status.irreversible, wallClock: machine.wallClock)
        readChain(.nodeos(chain))
    }

    private func readChain(_ event: ChainReader<BlockCopy>.Event) {
        let now = now
        for action in transactions.reader?.step(event, at: now) ?? [] {
            switch action {
            case .pass(let step): take(step)
            case .pause: after(milliseconds(1)) { $0.readChain(.resumed) }
            case .check(let offered, let id): readChain(.checked(id, offered.proved))
            case .fetch(let id):
                machine.read(timeout: ChainReader<Never>.fetchTimeout) { nodeos -> BlockReading in
                    let receipts = nodeos.chain.block(id).flatMap { nodeos.canShow($0) ? $0.receipts : nil }
                    return receipts.map(BlockReading.block) ?? .unavailable("unknown block")
                } then: {
                    $0.readChain(.fetched(id, $1 ?? .later))
                }
            case .cannotRead: break
            }
        }
    }

    // MARK: - The tracker

    private func track(_ event: TransactionTracker.Event) {
        for action in transactions.tracker.step(event, at: now) {
            switch action {
            case .send(let attempt, let leader, _, let body):
                guard let transaction = run.chain.transactionsByBody[body] else { continue }
                send(transaction, to: leader.value - 1) { $0.track(.outcome(attempt, $1)) }
            case .answer(let ticket, let answer):
                let transaction = run.chain.transactions[Int(ticket)]
                run.tellClient(of: transaction, answer, by: host)
                transaction.onAnswer.take()?(self, answer)
                if case .committed = answer { run.perhapsRepeat(transaction) }
            case .ended, .resent: break
            }
        }
        guard let wake = transactions.tracker.nextWake, transactions.timer.map({ wake < $0 }) ?? true else { return }
        transactions.timer = wake
        at(wake) { peer in
            guard peer.transactions.timer == wake else { return }
            peer.transactions.timer = nil
            peer.track(.tick)
        }
    }

    private func send(_ transaction: Transaction, to leader: Int, then done: @escaping (Peer, Outcome) -> Void) {
        guard leader != host else { return execute(transaction) { outcome in self.after(0) { done($0, outcome) } } }
        let group = run.group
        guard group.isLinked(host, to: leader) else { return after(0) { done($0, .notTaken("no link")) } }
        var isOver = false
        let end = { (peer: Peer, outcome: Outcome) in
            guard !isOver else { return }
            isOver = true
            done(peer, outcome)
        }
        after(TransactionTracker.peerTime.inNanoseconds) { end($0, .unknown("no answer")) }
        guard let there = group.delay(from: host, to: leader) else { return }
        run.machines[leader]?.peer?.after(there) { [host] leader in
            leader.execute(transaction) { outcome in
                if let back = group.delay(from: leader.host, to: host) { self.after(back) { end($0, outcome) } }
            }
        }
    }

    // MARK: - The local nodeos

    func execute(_ transaction: Transaction, then done: @escaping (Outcome) -> Void) {
        guard nodeosGuard.visibleObstacle(facts) == nil else {
            return done(.notTaken("does not produce"))
        }
        let since = replyFacts.run
        machine.call(timeout: TransactionTracker.nodeosTime) { [unowned nodeos, unowned run] respond in
            run.execute(transaction, at: nodeos) { respond(.success(($0, nodeos.head))) }
        } then: { (peer, result: Result<(NodeosReply, Block), NodeosFailure>) in
            switch result {
            case .success(let (reply, head)):
                peer.release(PendingReply(reply, since: since, revealsTrace: !transaction.isQueued)) {
                    [unowned run = peer.run, host = peer.host] in
                    if case .answered = $0, !transaction.isQueued {
                        run.reveal(head, .reply, by: host)
                        run.checkers.reveals(replyTo: transaction, executedOn: head)
                    }
                    done($0)
                }
            case .failure(.unreachable(let why)): done(.notTaken(why))
            case .failure(let failure): done(.unknown(failure.description))
            }
        }
    }

    private var replyFacts: PendingReply.Facts {
        PendingReply.Facts(
            run: .init(term: machine.replica.raft.term, orphanedBlocks: nodeosGuard.orphanedBlocks),
            committedSlot: machine.replica.state.head?.block.slot,
            isBlockOpen: nodeosGuard.mayHaveOpenBlock, hasOtherProducers: !run.plan.expectsAllBlocks,
            mayProduce: { [self] in nodeosGuard.obstacleToProducing(facts) == nil })
    }

    private func release(_ reply: PendingReply, then done: @escaping (Outcome) -> Void) {
        if let outcome = reply.outcomeAtOnce(replyFacts) { return done(outcome) }
        run.checkers.count("replies that waited for a commit")
        var pending = Optional(reply)
        let end = { (peer: Peer, sawCommit: Bool) in
            if let reply = pending.take() { done(reply.outcomeAfterWait(sawCommit: sawCommit, peer.replyFacts)) }
        }
        transactions.pendingReplies.append(end)
        at(now + PendingReply.longestWait) { end($0, false) }
    }

    func endWaitForCommit(sawCommit: Bool) {
        let pending = transactions.pendingReplies
        transactions.pendingReplies = []
        for end in pending { end(self, sawCommit) }
    }
}
