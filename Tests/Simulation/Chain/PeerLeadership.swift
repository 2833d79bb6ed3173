// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Guard
import Leadership
import ProducerHA
import Raft
import Simulation

// Gives `HandOverPolicy` its facts, and carries out the waits that `Drain` asks for.

extension Peer {
    struct HandOvers {
        typealias Waiter = (number: Int, work: (Peer) -> Void)

        var policy = HandOverPolicy()
        var drain = Drain()
        var forNextBlock: [Waiter] = []
        var forCommit: [Waiter] = []
        var waiters = 0
        var endsAfterTransfer: (() -> Void)?
    }

    private var isHandingOver: Bool {
        process.replica?.raft.transfer != nil || isDraining || !leadership.forNextBlock.isEmpty
    }

    func considerHandOver() {
        guard isLeader, let replica = process.replica else { return }
        let isOverdue = isBlockOverdue
        var facts = HandOverPolicy.Facts(wallClock: wallClock)
        facts.isHandingOver = isHandingOver
        facts.hasNodeos = true
        facts.hasNodeosFault = isOverdue || !isHealthy
        guard case .handOver(let successor, let reason) = leadership.policy.decide(replica, facts, at: now) else {
            return
        }
        note {
            "hands over to \(successor) for its \(reason): obstacle \(obstacle?.rawValue ?? "none"), lag \(lag ?? 0),"
                + " overdue \(isOverdue), lacks votes \(lacksVotes), steady \(isNodeosSteady)"
        }
        guard reason == .nodeos else { return handOver(to: successor) }
        drain(hangs: isOverdue) { $0.perform { $0.step(.transfer(to: successor), at: $1) } }
    }

    func handOver(to successor: PeerID) {
        guard isLeader, !isHandingOver else { return }
        drainAfterNextBlock { $0.perform { $0.step(.transfer(to: successor), at: $1) } }
    }

    /// What SIGTERM does. The process then ends by `exit`.
    func shutDown(exit: @escaping () -> Void) {
        let retire = { (peer: Peer) in
            peer.leadership.endsAfterTransfer = exit
            peer.perform { $0.shutDown(at: $1) }
            peer.after(0) { if $0.process.replica?.raft.transfer == nil { $0.exitWhenPaused() } }
        }
        if isLeader { drainAfterNextBlock(then: retire) } else { retire(self) }
    }

    private func exitWhenPaused(patience: Int = 100) {
        guard let exit = leadership.endsAfterTransfer else { return }
        guard !isNodeosKnownPaused, nodeosStatus.isReachable, patience > 0 else { return after(0) { _ in exit() } }
        after(milliseconds(10)) { $0.exitWhenPaused(patience: patience - 1) }
    }

    func transferEnded(_ outcome: TransferOutcome) {
        guard outcome != .busy, let replica = process.replica else { return }
        if isDraining, replica.raft.transfer == nil, !replica.isShuttingDown { undrain() }
        exitWhenPaused()
    }

    /// A peer that came without data votes from the next term on.
    func renewTermIfAwaited() {
        guard process.replica?.voterAwaitsNextTerm == true, !isHandingOver, turnEndsIn ?? .zero == .zero else { return }
        drainAfterNextBlock { peer in
            peer.run.checkers.noteRenewal(by: peer.host)
            peer.perform { $0.step(.renewTerm, at: $1) }
            peer.after(0) { $0.undrain() }
        }
    }

    // MARK: - Draining

    private func drainAfterNextBlock(then work: @escaping (Peer) -> Void) {
        let isProducing = obstacleToProducing == nil && nodeosStatus.isReadyToProduce
        guard leadership.drain.waitsForNextBlock(isProducing: isProducing, at: now) else { return drain(then: work) }
        wait(in: \.forNextBlock, atMost: Drain.longestWaitForNextBlock) { $0.drain(then: work) }
    }

    private func drain(hangs: Bool = false, then work: @escaping (Peer) -> Void) {
        let mustWait = leadership.drain.begin(
            hasUncommittedSignature: outstandingDigest != nil, canDeliver: !hangs && nodeosStatus.isReachable)
        follow()
        if mustWait { wait(in: \.forCommit, atMost: Drain.longestWaitForCommit, work) } else { work(self) }
    }

    private func undrain() {
        leadership.drain.end()
        follow()
    }

    /// After each commit of a block.
    func resumeDrains() {
        leadership.drain.sawBlock(asLeader: isLeader, at: now)
        resume(\.forNextBlock)
        if outstandingDigest == nil { resume(\.forCommit) }
    }

    private typealias Waiters = WritableKeyPath<HandOvers, [HandOvers.Waiter]>

    private func wait(in list: Waiters, atMost limit: Duration, _ work: @escaping (Peer) -> Void) {
        leadership.waiters += 1
        let number = leadership.waiters
        leadership[keyPath: list].append((number, work))
        at(now + limit) { peer in
            guard let index = peer.leadership[keyPath: list].firstIndex(where: { $0.number == number }) else { return }
            peer.leadership[keyPath: list].remove(at: index)
            work(peer)
        }
    }

    private func resume(_ list: Waiters) {
        let waiters = leadership[keyPath: list]
        leadership[keyPath: list] = []
        for waiter in waiters { waiter.work(self) }
    }
}
