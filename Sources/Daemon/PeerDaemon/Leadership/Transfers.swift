// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Guard
import Leadership
import NIOCore
import Raft
import ReplicatedState
import Transport
import Vocabulary

/// The result of this peer's request to become the leader.
enum LeadershipOutcome: Equatable {
    case leads
    case stillFollows
    case refused(by: PeerID, why: String)
}

/// Leadership transfers: chooses a successor, hands over to it, and answers those who wait for the outcome.
final class Transfers {
    private let group: any Group
    private let attachment: NodeosAttachment?
    private let leadershipWaiters = Waiters<LeadershipOutcome>()
    private let transferWaiters = Waiters<TransferOutcome>()
    /// The operation id of the recorded transfer that is in progress.
    private(set) var transferOperation: String?

    init(_ group: any Group, attachment: NodeosAttachment?) {
        self.group = group
        self.attachment = attachment
    }

    // MARK: - Choosing a successor

    /// Why the peer is no successor, or nil if it is one.
    func obstacleToLeading(_ peer: PeerID, need: SuccessionNeed) -> String? {
        group.replica.obstacleToLeading(peer, hasNodeos: attachment != nil, need: need)?.description
    }

    /// Lists the obstacle of each peer that has one.
    func obstaclesToLeading(_ peers: [PeerID], need: SuccessionNeed) -> String {
        peers.compactMap { peer in obstacleToLeading(peer, need: need).map { "peer \(peer): \($0)" } }.joined(
            separator: "; ")
    }

    /// The best successor among these peers.
    func successor(among peers: [PeerID], need: SuccessionNeed) -> PeerID? {
        let possible = group.replica.possibleSuccessors(hasNodeos: attachment != nil, need: need)
        return group.replica.bestSuccessor(among: possible.intersection(peers), at: Clock.now())
    }

    // MARK: - Handing over

    var isHandingOver: Bool { group.replica.raft.transfer != nil || attachment?.nodeosGuard.drain.isBusy == true }

    var facts: HandOverPolicy.Facts {
        attachment.map { $0.nodeosGuard.handOverFacts($0.facts) } ?? .init(wallClock: Clock.unixMilliseconds())
    }

    /// Transfers leadership after all signed blocks are committed.
    func handOver(to peer: PeerID) {
        guard let attachment, group.isLeader, !attachment.nodeosGuard.hasStopped else {
            return group.handle(.transfer(to: peer))
        }
        attachment.handle(.request(.drain(.transfer(to: peer))))
    }

    /// Records the request in the log, and then transfers leadership. The outcome is nil if recording failed.
    func transfer(to peer: PeerID, _ act: OperatorAct) -> EventLoopFuture<(ChangeAnswer, TransferOutcome?)> {
        var isBusy: Bool { !transferWaiters.isEmpty || isHandingOver }
        guard !isBusy, transferOperation == nil else {
            return group.eventLoop.makeSucceededFuture((.refused(.busy), nil))
        }
        transferOperation = act.operation
        let recorded = group.change(.record(.transfer(to: peer, act)), within: .seconds(2))
        return recorded.assumeIsolated().flatMap { [self] answer -> EventLoopFuture<(ChangeAnswer, TransferOutcome?)> in
            guard case .applied = answer else { return group.eventLoop.makeSucceededFuture((answer, nil)) }
            guard !isBusy else { return group.eventLoop.makeSucceededFuture((answer, .busy)) }
            let outcome = transferWaiters.wait(on: group.eventLoop)
            handOver(to: peer)
            return outcome.map { (answer, $0) }
        }.always { _ in self.transferOperation = nil }.nonisolated()
    }

    /// Asks the leader to hand over to this peer, and to record who requested it.
    func takeLeadership(_ act: OperatorAct) -> EventLoopFuture<LeadershipOutcome> {
        if group.isLeader { return group.eventLoop.makeSucceededFuture(.leads) }
        guard let leader = group.replica.raft.leader, let links = group.links, !group.replica.isInMaintenance(group.id),
            !leadershipWaiters.isFull
        else { return group.eventLoop.makeSucceededFuture(.stillFollows) }
        // The leader may take one election timeout to drain, and this peer one to be elected.
        let timeout = group.settings.raft.electionTimeout.upperBound * 3
        // One more second leaves time for the second attempt below.
        let outcome = leadershipWaiters.wait(
            on: group.eventLoop, atMost: TimeAmount(timeout + .seconds(1)), fallback: .stillFollows)
        let call = PeerCall.handOver(record: Record.transfer(to: group.id, act).encoded())
        links.call(call.encoded(), to: leader, timeout: timeout).assumeIsolated().whenComplete { [self] result in
            switch (try? result.get()).flatMap(HandOverReply.init) {
            case .done: break
            case .refused(let why): leadershipWaiters.resume(with: .refused(by: leader, why: why))
            // The call or its answer was lost. Ask with a Raft message, which records nothing.
            case nil: group.handle(.requestLeadership)
            }
        }
        return outcome
    }

    /// Serves another peer's `takeLeadership`. `record` is the encoded log record of the request.
    func handOver(to peer: PeerID, asRecorded record: [UInt8]) -> EventLoopFuture<HandOverReply> {
        let refused = { self.group.eventLoop.makeSucceededFuture(HandOverReply.refused($0)) }
        guard case .transfer(let target, let act) = Record(encoded: record), target == peer else {
            return refused("the request is not understood")
        }
        guard group.isLeader else { return refused("it does not lead") }
        if let obstacle = obstacleToLeading(peer, need: facts.need) { return refused(obstacle) }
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
    private func recordFailedTransfer(_ outcome: TransferOutcome) {
        guard let operation = transferOperation, group.isLeader else { return }
        if case .leaderIs = outcome { return }
        group.change(.record(.transferFailed(operation: operation, why: outcome.text, at: Clock.unixMilliseconds())))
    }

    /// Completes when no handover is in progress. A handover has its own deadlines.
    func handedOver() -> EventLoopFuture<Void> {
        guard isHandingOver else { return group.eventLoop.makeSucceededVoidFuture() }
        return transferWaiters.wait(on: group.eventLoop).map { _ in }
    }

    /// The replica reports that this peer has won an election.
    func becameLeader() { leadershipWaiters.resume(with: .leads) }

    /// The replica reports the end of a transfer.
    func transferEnded(_ outcome: TransferOutcome) {
        // A second transfer that was refused says nothing about the first.
        if case .busy = outcome { return }
        recordFailedTransfer(outcome)
        transferWaiters.resume(with: outcome)
    }

    // MARK: - Stepping down

    /// Stops this peer's part in the group. A leader hands over first, within the deadlines of a transfer.
    func shutDown() -> EventLoopFuture<Void> {
        let done = group.eventLoop.makeSucceededVoidFuture()
        let drained = group.isLeader ? attachment?.drain(for: .shutDown) ?? done : done
        return drained.assumeIsolated().flatMap { [self] in
            group.perform { $0.shutDown(at: $1) }
            return group.replica.raft.transfer == nil ? done : transferWaiters.wait(on: group.eventLoop).map { _ in }
        }.nonisolated()
    }
}
