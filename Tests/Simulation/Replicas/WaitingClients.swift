// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Transactions
import Vocabulary

/// Clients that send transactions to one peer, and wait in its `TransactionTracker`. They send theirs again until they
/// are told that it is committed. The tracker gets what `TransactionService` gives it.
final class WaitingClients {
    private unowned let world: World
    private let host: Int
    private var tracker = TransactionTracker()
    /// The start of the peer's process to which the tracker belongs.
    private var life: Int
    private var leader: TransactionTracker.Leader?
    /// Packed, by their clients' tickets.
    private var transactions: [[UInt8]] = []
    /// The clients that have no answer, and do not wait for one now.
    private var retrying: Set<Int> = []
    private var unanswered: Set<Int> = []
    /// What each peer's nodeos has got for its next block.
    private var pools: [Int: Set<Int>] = [:]
    /// What the clients were told.
    private(set) var confirmed: [CommittedTransaction] = []

    var count: Int { unanswered.count }

    init(at host: Int, in world: World) {
        (self.world, self.host, life) = (world, host, world.hosts[host].life)
        restored(host)
    }

    /// A new client comes.
    func add() {
        // It does not expire in the run, and its reference makes it unique.
        let unique = (0..<4).map { UInt8(truncatingIfNeeded: transactions.count >> (8 * $0)) }
        transactions.append([0xff, 0xff, 0xff, 0x7f, 0, 0] + unique + [0, 0, 0, 0, 0, 0])
        retrying.insert(transactions.count - 1)
        unanswered.insert(transactions.count - 1)
        tick()
    }

    func tick() {
        guard let raft = world.hosts[host].replica?.raft, !world.hosts[host].isStopped else { return }
        let new = raft.leader.map { TransactionTracker.Leader(peer: $0, term: raft.term) }
        if new != leader { step(.leader(new)) }
        leader = new
        for client in retrying.sorted() {
            retrying.remove(client)
            let body = body(of: client)
            let handIn = TransactionTracker.HandIn(
                ticket: UInt64(client), call: .sendTransaction, body: body,
                transaction: TransactionCall.sendTransaction.transaction(in: body), wait: .committed,
                deadline: now + .seconds(60))
            step(.handedIn(handIn))
        }
        step(.tick)
    }

    /// The transactions that this peer's nodeos has for a block, except for those that its chain contains.
    func takePool(of peer: Int, isInChain: (TransactionID) -> Bool) -> [[UInt8]] {
        (pools.removeValue(forKey: peer) ?? []).sorted().map { transactions[$0] }.filter { !isInChain(.sha256($0)) }
    }

    // MARK: - The peer

    func published(_ bytes: [UInt8], by peer: Int) {
        if peer == host, let block = CommittedBlock(packed: bytes) { step(.committed(block)) }
    }

    /// The peer has started, or its state came from a snapshot.
    func restored(_ peer: Int) {
        guard peer == host else { return }
        if life != world.hosts[host].life {
            (tracker, life, leader, retrying) = (TransactionTracker(), world.hosts[host].life, nil, unanswered)
        }
        step(.gap)
        if let head = world.hosts[host].replica?.state.head { published(head.bytes, by: host) }
    }

    private var now: Instant { world.hosts[host].clock.reading(at: world.time) }

    private func body(of client: Int) -> [UInt8] {
        Array(#"{"compression":"none","packed_trx":"\#(Hex.encode(transactions[client]))"}"#.utf8)
    }

    private func step(_ event: TransactionTracker.Event) {
        for action in tracker.step(event, at: now) {
            switch action {
            case .send(let attempt, let peer, _, let sent):
                let isReached = peer.value - 1 == host || !world.network.isCut(host, peer.value - 1)
                if isReached, let client = unanswered.first(where: { body(of: $0) == sent }) {
                    pools[peer.value - 1, default: []].insert(client)
                }
                step(.outcome(attempt, .unknown("this nodeos does not answer")))
            case .answer(let ticket, .committed(let place, _)):
                confirmed.append(place)
                unanswered.remove(Int(ticket))
            case .answer(let ticket, _): retrying.insert(Int(ticket))
            case .ended, .resent: break
            }
        }
    }
}
