// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Logging
import NIOCore
import ProducerHA
import Raft
import Transactions

// What operators change, and what is written down about it.

extension Node {
    // MARK: - The region

    /// Changes the region's state. A change that ends production comes after what was signed before it, if that can be
    /// committed in time: else nodeos is left with a block that nobody else has.
    @discardableResult
    func changeRegion(_ change: RegionChange) -> EventLoopFuture<ChangeAnswer> {
        let region = replica.state.region
        let produces = region.activity == .active && !region.isPaused
        let ends = produces && (change.activity != .active || change.isPaused)
        guard ends, let attachment, replica.raft.role == .leader else { return self.change(.region(change)) }
        guard !isHandingOver else { return eventLoop.makeSucceededFuture(.refused(.busy)) }
        let node = NIOLoopBound(self, eventLoop: eventLoop)
        return attachment.drain().flatMap { node.value.change(.region(change)) }.map { answer in
            node.value.attachment?.undrain()
            return answer
        }
    }

    // MARK: - Transfers

    /// Why the peer could not take over at once, nil when it could.
    func obstacleToLeading(_ peer: PeerID) -> String? {
        guard peer != replica.raft.id else { return nil }
        guard let progress = replica.raft.progress[peer] else { return "it is not in this group" }
        if replica.groupMembers.isWitness(peer) { return "it is a witness, which has no nodeos" }
        if replica.isInMaintenance(peer) { return "it is in maintenance" }
        if replica.isForbidden(peer) { return "its file says is_active_raft_cluster: false" }
        guard progress.isLinked else { return "it cannot be reached" }
        guard progress.isVoter, replica.raft.members.voters.contains(peer) else {
            return "its vote does not count yet, since it came without data"
        }
        let behind = replica.raft.lastIndex - min(progress.match, replica.raft.lastIndex)
        if behind > Self.mostBehind { return "it is \(behind) entries behind" }
        if attachment != nil, replica.state.region.activity == .active, !replica.peersWithWellNodeos.contains(peer) {
            return "its nodeos is not well"
        }
        return nil
    }

    /// By how many entries a peer may be behind and still become the leader on an operator's word.
    static let mostBehind: UInt64 = 20

    /// Why none of these could, peer by peer; of those that could nothing is said.
    func obstaclesToLeading(_ peers: [PeerID]) -> String {
        peers.compactMap { peer in obstacleToLeading(peer).map { "peer \(peer): \($0)" } }.joined(separator: "; ")
    }

    /// The peer that an operator who names none would choose.
    func successor(among peers: [PeerID]) -> PeerID? {
        let able = Set(peers.filter { $0 != replica.raft.id && obstacleToLeading($0) == nil })
        return able.isEmpty ? nil : replica.bestSuccessor(among: able, at: Clock.now())
    }

    /// Hands leadership over and writes down that it was asked for, first. nil: that could not be written down.
    func transfer(to peer: PeerID, _ act: OperatorAct) -> EventLoopFuture<(ChangeAnswer, TransferOutcome?)> {
        guard transferWaiters.isEmpty, !isHandingOver, transferAsked == nil else {
            return eventLoop.makeSucceededFuture((.refused(.busy), nil))
        }
        transferAsked = act.operation
        let node = NIOLoopBound(self, eventLoop: eventLoop)
        return change(.record(.transfer(to: peer, act)), within: .seconds(2)).flatMap { answer in
            guard case .applied = answer else {
                node.value.transferAsked = nil
                return node.value.eventLoop.makeSucceededFuture((answer, nil))
            }
            return node.value.transfer(to: peer).map { outcome in
                node.value.transferAsked = nil
                return (answer, outcome)
            }
        }
    }

    /// Another peer asks for leadership, on an operator's word that it was given.
    func handOver(to peer: PeerID, asRecorded record: [UInt8]) -> EventLoopFuture<HandOverReply> {
        func refused(_ why: String) -> EventLoopFuture<HandOverReply> {
            eventLoop.makeSucceededFuture(.refused(why))
        }
        guard case .transfer(let target, let act) = Record(encoded: record), target == peer else {
            return refused("the request is not understood")
        }
        guard replica.raft.role == .leader else { return refused("it does not lead") }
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

    /// The leader of before still leads: nobody else would write that down.
    func recordFailedTransfer(_ outcome: TransferOutcome) {
        guard let operation = transferAsked, replica.raft.role == .leader else { return }
        if case .leaderIs = outcome { return }
        change(.record(.transferFailed(operation: operation, why: outcome.text, at: Clock.unixMilliseconds())))
    }

    /// Once a term, by its leader.
    func recordLeadership(of term: Term) {
        let raft = replica.raft
        guard raft.role == .leader, raft.term == term, recordedTerm < term else { return }
        recordedTerm = term
        change(.record(.leads(raft.id, at: Clock.unixMilliseconds())))
    }

    /// A leader whose own file says that the region is to stop, and not a quorum of files: another peer can produce.
    func leaveLeadershipForFile() {
        let now = Clock.now()
        guard !isHandingOver, maintenanceHandOvers.isOver(now),
            let successor = replica.successorByFiles(at: now)
        else { return }
        maintenanceHandOvers.start(now)
        logger.notice("may not produce, since its file says false: hands leadership to peer \(successor)")
        handOver(to: successor)
    }

    // MARK: - Maintenance

    /// A leader in maintenance leads only as long as nobody else can.
    func leaveLeadershipForMaintenance() {
        leaveLeadershipForFile()
        guard replica.raft.role == .leader, !replica.state.maintenance.isEmpty,
            replica.isInMaintenance(settings.raft.id), !isHandingOver,
            !replica.isShuttingDown, case let now = Clock.now(), maintenanceHandOvers.isOver(now)
        else { return }
        maintenanceHandOvers.start(now)
        guard let successor = successor(among: others) else {
            logger.warning("is in maintenance and leads nevertheless: no other peer could take over")
            return
        }
        logger.notice("is in maintenance: hands leadership to peer \(successor)")
        handOver(to: successor)
    }
}
