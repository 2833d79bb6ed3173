// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

extension Replica {
    struct NotActivated: Error {}

    /// Peer 1 of three, with the default timings and a nodeos behind both gates. It knows no leader.
    /// - Parameter base: the packed block at which the region is active.
    static func active(at base: [UInt8], producers: ChainProducers = .sole) throws -> Replica {
        var state = GroupState()
        let activation = RegionChange(expects: 0, epoch: 1, activity: .active, isPaused: false, base: base)
        guard state.apply(Entry(index: 1, term: 1, kind: .region, payload: activation.encoded())) == .accepted,
            let group = GroupID(bytes: Array(repeating: 1, count: 16))
        else { throw NotActivated() }
        let settings = Settings(
            id: PeerID(1), peers: [1, 2, 3].map { PeerID($0) }, quorum: 2, leaseLength: .milliseconds(750),
            electionTimeout: .milliseconds(250)..<(.milliseconds(500)))
        var options = Options(newGroupID: group, members: .init(settings.peers.map { .init(id: $0) }, quorum: 2))
        (options.awaitsBootstrap, options.checksReturn, options.listensToChain) = (true, true, true)
        options.producers = producers
        var hardState = HardState()
        (hardState.term, hardState.commit) = (1, 1)
        let log = RecoveredLog(
            hardState: hardState, baseIndex: 1, baseTerm: 1, terms: [], lastIndex: 1, applied: 1, tail: [])
        let raft = RaftCore(settings: settings, recovered: log, randomSeed: 1, at: Instant(nanoseconds: 0))
        return Replica(raft: raft, state: state, blocks: BlockIndex(), lastSnapshot: 1, options: options)
    }
}

extension [UInt8] {
    static func block(on previous: BlockID, slot: UInt32) throws -> [UInt8] {
        try BlockBuilder(previous: previous, timestamp: BlockTimestamp(slot: slot), producer: Name(rawValue: 1)).build()
    }

    /// A block of that number which no log of these tests made.
    static func other(_ number: UInt32) throws -> [UInt8] {
        try BlockBuilder(
            startingAt: number, timestamp: BlockTimestamp(slot: number), producer: Name(rawValue: 1)
        ).build()
    }
}
