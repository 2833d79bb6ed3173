// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Leadership
import NIOCore
import ProducerHA
import Raft
import Transactions

// Leadership transfers: choosing a successor, and handing over to it.

/// The result of this peer's request to become the leader.
enum LeadershipOutcome: Equatable {
    case leads
    case stillFollows
    case refused(by: PeerID, why: String)
}

extension Node {
    // MARK: - Choosing a successor

    /// Why the peer could not take over at once, or nil if it could.
    func obstacleToLeading(_ peer: PeerID) -> String? {
        replica.obstacleToLeading(peer, hasNodeos: attachment != nil)?.description
    }

    /// Lists the obstacle of each peer that has one.
    func obstaclesToLeading(_ peers: [PeerID]) -> String {
        peers.compactMap { peer in obstacleToLeading(peer).map { "peer \(peer): \($0)" } }.joined(separator: "; ")
    }

    /// The best of these peers that could take over now.
    func successor(among peers: [PeerID]) -> PeerID? {
        replica.readySuccessor(among: peers, hasNodeos: attachment != nil, at: Clock.now())
    }

    // MARK: - Handing over

    var isHandingOver: Bool {
        replica.raft.transfer != nil || attachment.map { $0.isDraining || !$0.nextBlockWaiters.isEmpty } ?? false
    }

    /// Transfers leadership after all signed blocks are committed.
    /// - Parameter drained: a drain that has already begun. Without it, draining begins after the next block.
    func handOver(to peer: PeerID, after drained: EventLoopFuture<Void>? = nil) {
        guard let attachment, isLeader else { return handle(.transfer(to: peer)) }
        let drained = drained ?? attachment.drainAfterNextBlock()
        drained.assumeIsolated().whenComplete { _ in self.handle(.transfer(to: peer)) }
    }

    /// Records the request in the log, and then transfers leadership. The outcome is nil if recording failed.
    func transfer(to peer: PeerID, _ act: OperatorAct) -> EventLoopFuture<(ChangeAnswer, TransferOutcome?)> {
        var isBusy: Bool { !transferWaiters.isEmpty || isHandingOver }
        guard !isBusy, transferOperation == nil else { return eventLoop.makeSucceededFuture((.refused(.busy), nil)) }
        transferOperation = act.operation
        let recorded = change(.record(.transfer(to: peer, act)), within: .seconds(2))
        return recorded.assumeIsolated().flatMap { [self] answer -> EventLoopFuture<(ChangeAnswer, TransferOutcome?)> in
            guard case .applied = answer else { return eventLoop.makeSucceededFuture((answer, nil)) }
            guard !isBusy else { return eventLoop.makeSucceededFuture((answer, .busy)) }
            let outcome = transferWaiters.wait(on: eventLoop)
            handOver(to: peer)
            return outcome.map { (answer, $0) }
        }.always { _ in self.transferOperation = nil }.nonisolated()
    }

    /// Asks the leader to hand over to this peer, and to record who requested it.
    func takeLeadership(_ act: OperatorAct) -> EventLoopFuture<LeadershipOutcome> {
        if isLeader { return eventLoop.makeSucceededFuture(.leads) }
        guard let leader = replica.raft.leader, let links, !replica.isInMaintenance(id), !leadershipWaiters.isFull
        else { return eventLoop.makeSucceededFuture(.stillFollows) }
        // The leader may take one election timeout to drain, and this peer one to be elected.
        let timeout = settings.raft.electionTimeout.upperBound * 3
        // One more second leaves time for the second attempt below.
        let outcome = leadershipWaiters.wait(
            on: eventLoop, atMost: TimeAmount(timeout + .seconds(1)), fallback: .stillFollows)
        let call = PeerCall.handOver(record: Record.transfer(to: id, act).encoded())
        links.call(call.encoded(), to: leader, timeout: timeout).assumeIsolated().whenComplete { [self] result in
            switch (try? result.get()).flatMap(HandOverReply.init) {
            case .done: break
            case .refused(let why): leadershipWaiters.resume(with: .refused(by: leader, why: why))
            // The leader did not answer, or runs an older version. Ask with a Raft message, which records nothing.
            case nil: handle(.requestLeadership)
            }
        }
        return outcome
    }

    /// Serves another peer's `takeLeadership`. `record` is the encoded log record of the request.
    func handOver(to peer: PeerID, asRecorded record: [UInt8]) -> EventLoopFuture<HandOverReply> {
        let refused = { self.eventLoop.makeSucceededFuture(HandOverReply.refused($0)) }
        guard case .transfer(let target, let act) = Record(encoded: record), target == peer else {
            return refused("the request is not understood")
        }
        guard isLeader else { return refused("it does not lead") }
        if let obstacle = obstacleToLeading(peer) { return refused(obstacle) }
        return transfer(to: peer, act).map { recorded, outcome in
            switch (recorded, outcome) {
            case (.applied, .leaderIs(peer)?): .done
            case (.applied, let outcome?): .refused(outcome.text)
            case (.applied, nil), (.leadershipLost, _): .refused("it has just lost leadership")
            case (.refused, _): .refused("it is busy with another change")
            }
        }
    }

    /// After a failed transfer there is no new leader whose record would close it in the history.
    func recordFailedTransfer(_ outcome: TransferOutcome) {
        guard let operation = transferOperation, isLeader else { return }
        if case .leaderIs = outcome { return }
        change(.record(.transferFailed(operation: operation, why: outcome.text, at: Clock.unixMilliseconds())))
    }

    /// Adds this peer's leadership to the history, once for each term.
    func recordLeadership(of term: Term) {
        guard isLeader, replica.raft.term == term, recordedTerm < term else { return }
        recordedTerm = term
        change(.record(.leads(id, at: Clock.unixMilliseconds())))
    }

    // MARK: - Stepping down

    /// Stops this peer's part in the group. A leader hands over first, within the deadlines of a transfer.
    func shutDown() -> EventLoopFuture<Void> {
        blockWaiters.resume(with: false, readyOrNot: true)
        let done = eventLoop.makeSucceededVoidFuture()
        let drained = isLeader ? attachment?.drainAfterNextBlock() ?? done : done
        return drained.assumeIsolated().flatMap { [self] in
            perform { $0.shutDown(at: $1) }
            return replica.raft.transfer == nil ? done : transferWaiters.wait(on: eventLoop).map { _ in }
        }.nonisolated()
    }
}
