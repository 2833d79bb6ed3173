// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Blocks of a chain, made by one producer.
enum Chain {
    /// - Parameter size: in bytes; nil for a block without transactions.
    static func block(
        on previous: BlockRef?, slot: UInt32, confirmed: UInt16 = 0, size: Int? = nil
    ) throws -> [UInt8] {
        let producer = Name(rawValue: 1)
        let timestamp = BlockTimestamp(slot: slot)
        var builder: BlockBuilder
        if let previous {
            builder = BlockBuilder(previous: previous.id, timestamp: timestamp, producer: producer)
        } else {
            builder = try BlockBuilder(startingAt: 100, timestamp: timestamp, producer: producer)
        }
        builder.confirmed = confirmed
        return try size.map { try builder.build(paddedTo: $0) } ?? builder.build()
    }

    static func ref(_ bytes: [UInt8]) throws -> BlockRef { BlockRef(try BlockHeader(parsingPrefixOf: bytes)) }
}

/// Names a caller that waits for an answer.
typealias Ticket = UInt64

/// Three replicas on a perfect network, with perfect disks and one clock.
final class Trio {
    var replicas: [Replica] = []
    var now = Instant(nanoseconds: 1_000_000_000)
    var answers: [Ticket: CommitAnswer] = [:]
    var changes: [Ticket: ChangeAnswer] = [:]
    /// How transfers ended, by the peer that handed over.
    var transfers: [(from: Int, to: PeerID, TransferOutcome)] = []
    /// Messages from and to these peers are lost.
    var cut: Set<Int> = []
    /// Writes of these peers never complete.
    var stalled: Set<Int> = []
    /// The number of writes and messages of each peer so far.
    private(set) var writes = [0, 0, 0]
    private(set) var messages = [0, 0, 0]
    /// The blocks that each peer has passed to its gate and its clients.
    private(set) var published: [[BlockID]] = [[], [], []]
    /// The last snapshot that each peer has stored of its own state.
    private(set) var kept: [Int: Snapshot] = [:]
    /// The commit index in each peer's store.
    private(set) var storedCommits: [Int: LogIndex] = [:]
    /// Each write of the watermarks by a peer, and whether it shared a step with a write of the log.
    private(set) var watermarks: [Int: [(stored: StoredWatermarks, isShared: Bool)]] = [:]
    /// What each peer has announced as dropped from its log.
    private(set) var dropped: [Int: [(heights: ClosedRange<UInt32>, obstacle: LogRetention.Obstacle)]] = [:]
    /// The peers whose state was replaced.
    private(set) var restored: Set<Int> = []
    /// The other ends of the links that peers have asked to close. The links stay open.
    private(set) var closedLinks: [Int] = []
    private var mail: [(from: Int, to: Int, Message, sentAt: Instant)] = []
    /// The messages of these peers stay in the network until `releaseDelayed`.
    var delayed: Set<Int> = []
    private var delayedMail: [(from: Int, to: Int, Message, sentAt: Instant)] = []
    private var ticket: Ticket = 0

    init(
        startsActive: Bool = true, awaitsBootstrap: Bool = false, otherRegions: [String] = [],
        returnGate: Duration? = nil, witnesses: Set<PeerID> = [], limits: Limits = Limits(),
        checksReturn: Bool = false, listensToChain: Bool = false, snapshotDistance: UInt64? = nil,
        snapshotBytes: Int? = nil, retentionLimit: LogRetention.Limit = LogRetention.Limit()
    ) throws {
        for id in 0..<3 {
            var settings = Settings(
                id: PeerID(id), peers: [0, 1, 2].map { PeerID($0) }, quorum: 2, leaseLength: .seconds(1),
                electionTimeout: .seconds(2)..<(.seconds(4)))
            settings.limits = limits
            let raft = RaftCore(settings: settings, recovered: RecoveredLog(), randomSeed: UInt64(id), at: now)
            guard let group = GroupID(bytes: Array(repeating: UInt8(id), count: 16)) else { continue }
            let members = settings.peers.map { GroupMembers.Member(id: $0, isWitness: witnesses.contains($0)) }
            var options = Replica.Options(newGroupID: group, members: .init(members, quorum: 2))
            options.startsActive = startsActive
            options.awaitsBootstrap = awaitsBootstrap
            options.otherRegions = otherRegions
            options.returnGate = returnGate
            if let snapshotDistance { options.snapshotDistance = snapshotDistance }
            if let snapshotBytes { options.snapshotBytes = snapshotBytes }
            options.retentionLimit = retentionLimit
            (options.checksReturn, options.listensToChain) = (checksReturn, listensToChain)
            replicas.append(
                Replica(raft: raft, state: GroupState(), blocks: BlockIndex(), lastSnapshot: 0, options: options))
        }
        for a in 0..<3 {
            for b in 0..<3 where a != b {
                step(a, .linkUp(PeerID(b), emptyDisk: true, group: nil, remembers: .none))
            }
        }
        deliver()
    }

    /// One more machine, with an empty disk, whose file says that it joins.
    func join(_ id: Int) throws {
        precondition(id == replicas.count)
        let peers = [0, 1, 2, id].map { PeerID($0) }
        var settings = Settings(
            id: PeerID(id), peers: peers, quorum: 3, leaseLength: .seconds(1),
            electionTimeout: .seconds(2)..<(.seconds(4)))
        settings.joins = true
        let raft = RaftCore(settings: settings, recovered: RecoveredLog(), randomSeed: UInt64(id), at: now)
        guard let group = GroupID(bytes: Array(repeating: UInt8(id), count: 16)) else { throw NotCommitted() }
        let options = Replica.Options(newGroupID: group, members: .init(peers.map { .init(id: $0) }, quorum: 3))
        replicas.append(
            Replica(raft: raft, state: GroupState(), blocks: BlockIndex(), lastSnapshot: 0, options: options))
        writes.append(0)
        published.append([])
        messages.append(0)
        for other in 0..<id {
            step(other, .linkUp(PeerID(id), emptyDisk: true, group: nil, remembers: .none))
            step(id, .linkUp(PeerID(other), emptyDisk: false, group: replicas[other].state.groupID, remembers: .none))
        }
        deliver()
    }

    /// A trio whose peer 0 leads, and may produce if the region is active.
    static func serving(
        startsActive: Bool = true, awaitsBootstrap: Bool = false, otherRegions: [String] = [],
        witnesses: Set<PeerID> = [], limits: Limits = Limits()
    ) throws -> Trio {
        let trio = try Trio(
            startsActive: startsActive, awaitsBootstrap: awaitsBootstrap, otherRegions: otherRegions,
            witnesses: witnesses, limits: limits)
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        return trio
    }

    /// Peers 0 and 1 come back after a minute, without peer 2.
    static func returned(listensToChain: Bool) throws -> Trio {
        let trio = try Trio(checksReturn: true, listensToChain: listensToChain)
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        guard case .committed = try trio.answer(to: Chain.block(on: nil, slot: 1), at: 0) else { throw NotCommitted() }
        trio.cut = [2]
        trio.returnAfterAMinute()
        return trio
    }

    func returnAfterAMinute() {
        now = now + .seconds(60)
        step(0, .tick)
        elect(0)
        lead(for: .milliseconds(100))
    }

    func elect(_ id: Int) {
        // Only this peer gets ticks, so only its election timer can expire.
        while replicas[id].raft.role != .leader {
            now = now + .milliseconds(500)
            step(id, .tick)
            deliver()
        }
    }

    /// Advances time and delivers the leaders' heartbeats.
    func lead(for length: Duration) {
        let end = now + length
        while now < end {
            now = now + .milliseconds(50)
            for id in replicas.indices where replicas[id].raft.role == .leader { step(id, .tick) }
            deliver()
        }
    }

    func step(_ id: Int, _ event: Event) { perform(replicas[id].step(event, at: now), id) }

    /// Delivers messages until none is left or `isDone` returns true.
    func deliver(until isDone: () -> Bool = { false }) {
        while !mail.isEmpty && !isDone() {
            let (from, to, message, sentAt) = mail.removeFirst()
            guard !cut.contains(from), !cut.contains(to) else { continue }
            // As if the answer to a ping went before each message.
            step(to, .answered(PeerID(from), askedAt: sentAt))
            step(to, .received(message, from: PeerID(from)))
        }
    }

    func releaseDelayed() {
        mail += exchange(&delayedMail, with: [])
        deliver()
    }

    /// The ticket under which the answer comes.
    func commit(_ bytes: [UInt8], at id: Int) throws -> Ticket {
        ticket += 1
        perform(replicas[id].commitBlocks([try handIn(bytes, ticket)], at: now), id)
        return ticket
    }

    private func handIn(_ bytes: [UInt8], _ ticket: Ticket) throws -> Replica.Submission {
        nonisolated(unsafe) let trio = self
        return Replica.Submission(try Chain.ref(bytes), bytes: bytes) { trio.answers[ticket] = $0 }
    }

    /// The tickets of blocks that are handed in at the same time.
    func commit(together blocks: [[UInt8]], at id: Int) throws -> [Ticket] {
        let tickets = blocks.indices.map { ticket + 1 + Ticket($0) }
        ticket += Ticket(blocks.count)
        perform(replicas[id].commitBlocks(try zip(blocks, tickets).map(handIn), at: now), id)
        return tickets
    }

    /// Peer 0 commits a block that one other peer lacks, and is then cut off itself.
    func loseLeader(withBlockUnknownTo id: Int) throws -> BlockRef {
        cut = [id]
        let block = try Chain.block(on: nil, slot: 9)
        guard case .committed = try answer(to: block, at: 0) else { throw NotCommitted() }
        cut = [0]
        return try Chain.ref(block)
    }

    struct NotCommitted: Error {}

    /// The answer, once everything has been delivered.
    func answer(to bytes: [UInt8], at id: Int) throws -> CommitAnswer? {
        let ticket = try commit(bytes, at: id)
        deliver()
        return answers[ticket]
    }

    func change(
        _ id: Int, activity: RegionActivity = .active, isPaused: Bool = false, expects: Epoch? = nil
    ) -> Bool {
        let epoch = replicas[id].state.region.epoch
        let change = RegionChange(
            expects: expects ?? epoch, epoch: epoch.next, activity: activity, isPaused: isPaused)
        let ticket = hand(.region(change), to: id)
        deliver()
        if case .refused = changes[ticket] { return false }
        return true
    }

    /// The ticket under which the answer comes; nothing is delivered yet.
    func hand(_ change: Change, to id: Int) -> Ticket {
        ticket += 1
        nonisolated(unsafe) let trio = self
        let ticket = ticket
        perform(replicas[id].change(change, at: now) { trio.changes[ticket] = $0 }, id)
        return ticket
    }

    /// The answer, once everything has been delivered.
    func answer(to change: Change, at id: Int) -> ChangeAnswer? {
        let ticket = hand(change, to: id)
        deliver()
        return changes[ticket]
    }

    /// Proposes a change of the region and delivers nothing yet.
    func propose(at id: Int, activity: RegionActivity, isPaused: Bool) {
        let epoch = replicas[id].state.region.epoch
        let change = RegionChange(expects: epoch, epoch: epoch.next, activity: activity, isPaused: isPaused)
        perform(replicas[id].change(.region(change), at: now), id)
    }

    func bootstrap(_ id: Int, _ bootstrap: Replica.Bootstrap) {
        perform(replicas[id].bootstrap(bootstrap, at: now), id)
        deliver()
    }

    func shutDown(_ id: Int) { perform(replicas[id].shutDown(at: now), id) }

    func hear(_ report: RegionReport, at id: Int, age: Duration = .zero) {
        perform(replicas[id].hear(report, from: PeerID(4), age: age, at: now), id)
        deliver()
    }

    /// Each peer reports to those that it reaches whether the region is confirmed.
    func exchangeConfirmations() {
        let linked = replicas.indices.filter { !cut.contains($0) }
        for from in linked {
            let activation = replicas[from].confirmedActivation(at: now)
            for to in linked where to != from {
                replicas[to].hear(confirmedActivation: activation, from: PeerID(from), at: now)
            }
        }
    }

    /// - Parameter slot: the time of day is that of this slot now, at every peer.
    func setWallClock(toSlot slot: UInt32) {
        let wall = BlockTimestamp(slot: slot).unixMilliseconds
        for id in replicas.indices { replicas[id].setWallClock(aheadBy: wall - now.nanoseconds / 1_000_000) }
    }

    func obstacle(_ id: Int) -> CanProduceReason? { replicas[id].obstacle(at: now) }

    func perform(_ actions: [Action], _ id: Int) {
        for action in actions {
            switch action {
            case .write(.persist(let persist)):
                writes[id] += 1
                storedCommits[id] = persist.hardState.commit
                if !stalled.contains(id) { step(id, .persisted(through: persist.sequence)) }
            case .send(let message, let to):
                messages[id] += 1
                let letter = (id, to.value, message, now)
                if delayed.contains(id) { delayedMail.append(letter) } else { mail.append(letter) }
            case .answer(let answer): answer()
            case .notice(.transferEnded(let peer, let outcome)): transfers.append((id, peer, outcome))
            case .applied(_, _, let block?): published[id].append(block.id)
            case .released(let head): published[id].append(head.block.id)
            case .write(.keep(let snapshot, _, _)): kept[id] = snapshot
            case .write(.commit(let index)): storedCommits[id] = max(storedCommits[id] ?? 0, index)
            case .write(.watermarks(let stored)):
                let isShared: Bool = actions.contains { if case .write(.persist) = $0 { true } else { false } }
                watermarks[id, default: []].append((stored, isShared))
            case .droppedBlocks(let heights, let obstacle): dropped[id, default: []].append((heights, obstacle))
            case .restored: restored.insert(id)
            case .closeLink(let peer, _): closedLinks.append(peer.value)
            case .load, .write, .applied, .passedOver, .notice, .ping: break
            }
        }
    }
}
