// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Testing
import Vocabulary

@testable import Guard
@testable import Raft
@testable import ReplicaFixtures
@testable import ReplicatedState

/// A guard whose facts and whose knowledge of nodeos a test sets. At first nodeos is healthy and paused, and the group's
/// head is block 100.
final class GuardRig {
    /// What `advanceProofs` can ask for.
    enum ProofAction: Equatable {
        case ask(NodeosRequest)
        case judged(ProofQueue.Ticket, [P2POutgoingVerdict])
        case failed(ProofQueue.Ticket, reason: String)
        case named(ProofQueue.Ticket, mayLeave: Bool)
    }

    var value: NodeosGuard
    var facts: NodeosGuard.Facts
    let key: PublicKey
    private var lastTicket: ProofQueue.Ticket = 0

    init(isJustStarted: Bool = false, producers: GuardedProducers = .all) throws {
        key = try PublicKey(text: "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV")
        let replica = try Replica.active(at: .other(100))
        facts = .init(replica, links: [], latestVotes: LatestVotes(), now: Instant(nanoseconds: 0), wallClock: 0)
        facts.groupObstacle = nil
        value = NodeosGuard(.init(producers: producers, signingKeys: [key], finalizer: nil), facts)
        value.control.status = NodeosStatus(condition: .well)
        (value.control.production, value.control.unhealthy) = (.paused, HeldSince())
        if isJustStarted { value.control.knownBy = value.control.pausedBy + 1 } else { value.firstHeight = 0 }
    }

    var nodeosStatus: NodeosStatus {
        get { value.status }
        set { value.control.status = newValue }
    }

    var groupState: GroupState {
        get { facts.state }
        set { facts.replica.state = newValue }
    }

    var isHealthy: Bool { value.isHealthy(facts) }
    var couldTakeOver: Bool { value.couldTakeOver(facts) }

    func becomeLeader() {
        var raft = facts.replica.raft
        raft.role = .leader
        var follower = Raft.Progress(next: raft.lastIndex + 1, isLinked: true)
        (follower.isVoter, follower.match) = (true, raft.lastIndex)
        for peer in facts.others { raft.progress[peer] = follower }
        facts.replica = Replica(
            raft: raft, state: groupState, blocks: BlockIndex(), lastSnapshot: 1, options: facts.replica.options)
    }

    func noteStatus() { value.noteStatus(nodeosStatus, facts) }

    func sign(_ digest: Checksum256, as signature: Signature) throws {
        let request = SigningRequest(number: 1, digest: digest, key: key, connection: 1)
        value.signer.confirmedPaused()
        for event in [SignatureGate.Event.requested(request), .signed(request, signature, keepsQueueOrder: true)] {
            _ = value.signer.step(event, .init(obstacle: nil, isCommitting: false, now: facts.now))
        }
        try #require(value.outstandingDigest == digest)
    }

    func listenForSurvivor() {
        becomeLeader()
        facts.groupObstacle = .askingMembers
        _ = value.survivorSearch.listening.step(upTo: 100, having: 100, delay: .zero, timeout: nil, at: facts.now)
    }

    func judgeIncoming(_ block: BlockHeader, signature: Signature?, isFromUnlistedNode: Bool) -> P2PIncomingVerdict {
        value.judgeIncoming(block, signature: signature, isFromUnlistedNode: isFromUnlistedNode, facts)
    }

    func submit(outgoing blocks: [NodeosHeader]) -> ProofQueue.Ticket {
        lastTicket += 1
        value.submit(outgoing: blocks, lastTicket, facts)
        return lastTicket
    }

    func submit(naming id: BlockID) -> ProofQueue.Ticket {
        lastTicket += 1
        value.submit(naming: id, lastTicket, facts)
        return lastTicket
    }

    func proofAnswered(_ result: Result<NodeosAnswer, NodeosFailure>) { value.proofAnswered(result, facts) }

    func advanceProofs() -> [ProofAction] {
        value.advanceProofs(facts)
        defer { value.actions = [] }
        return value.actions.compactMap {
            switch $0 {
            case .call(.proof, let request): .ask(request)
            case .verdict(.judged(let ticket, let verdicts)): .judged(ticket, verdicts)
            case .verdict(.failed(let ticket, let reason)): .failed(ticket, reason: reason)
            case .verdict(.named(let ticket, let mayLeave)): .named(ticket, mayLeave: mayLeave)
            default: nil
            }
        }
    }
}
