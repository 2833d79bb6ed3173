// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

// What a leader proposes: blocks, changes, and the first entries of a new group. Each proposal is first applied to
// `proposed`, so an entry that would be refused is never appended.

extension Replica {
    // MARK: - Blocks

    /// A packed block, which was checked to be well formed, and the caller who waits for it.
    public struct Submission: Sendable {
        public var block: BlockRef
        public var bytes: [UInt8]
        public var reply: Reply<CommitAnswer>

        public init(_ block: BlockRef, bytes: [UInt8], reply: @escaping Reply<CommitAnswer>) {
            self.block = block
            self.bytes = bytes
            self.reply = reply
        }
    }

    /// Proposes blocks that arrived together, in any order. All that fit become one write and one message to each
    /// follower.
    public mutating func commitBlocks(_ submissions: [Submission], at now: Instant) -> [Action] {
        for submission in submissions.sorted(by: { $0.block.number < $1.block.number }) {
            if let answer = proposeBlock(submission, at: now) { actions.append(.answer { submission.reply(answer) }) }
        }
        if !gathered.isEmpty {
            let proposals = gathered.map { Proposal(kind: $0.kind, payload: $0.payload) }
            gathered = []
            gatheredBytes = 0
            drive(.propose(proposals), at: now)
        }
        return takeActions()
    }

    /// - Returns: nil if the block is proposed; its caller then waits for the commit.
    private mutating func proposeBlock(_ submission: Submission, at now: Instant) -> CommitAnswer? {
        let block = submission.block
        guard raft.role == .leader else { return .refused(.init(obstacle(at: now) ?? .noLeader)) }
        // A committed block stays committed, whatever may prevent new ones, unless another region went on without it.
        if let head = state.head, hasCommitted(height: block.number) {
            if block == head.block { return .committed(index: head.index, term: head.term, block) }
            if block.number == head.block.number { return .refused(.conflictsWithHead) }
            if let index = blocks.index(ofHeight: block.number) { return .compareWithEntry(index, block) }
            return .refused(.stale)
        }
        // The manual tells a producer to send its block again after this reason.
        if checksReturn(at: now), obstacle(at: now) == .askingMembers { return .refused(.init(.termNotApplied)) }
        if let obstacle = obstacle(at: now) { return .refused(.init(obstacle)) }
        guard let next = proposed else { return .refused(.init(.termNotApplied)) }
        // An uncommitted change of the region already counts: no block may follow it.
        switch next.region.activity {
        case .standby, .activating, .unknown: return .refused(.init(.regionStandby))
        case .active: if next.region.isPaused { return .refused(.init(.regionPaused)) }
        }
        if let coming = pendingBlock(number: block.number) {
            guard coming.block == block else { return .refused(.conflictsWithHead) }
            wait(submission, for: coming.index)
            return nil
        }
        switch next.refusal(of: block) {
        case nil: break
        case .conflictsWithHead, .stale: return .refused(.conflictsWithHead)
        case .unlinkable, .epochChanged, .changesNothing, .alreadySet, .tooMany, .switchRunning, .noSuchSwitch,
            .malformed, .unknownKind:
            return .refused(.unlinkable)
        }
        guard raft.acceptsProposals(beyond: gathered.count, bytes: gatheredBytes) else {
            return .refused(.overloaded)
        }
        let entry = entry(of: Proposal(kind: .block, payload: submission.bytes))
        guard proposed?.apply(entry, decoded: block) == .accepted else {
            impossible("block \(block.number) fits and is refused")
        }
        wait(submission, for: entry.index)
        gathered.append(entry)
        gatheredBytes += entry.payload.count
        return nil
    }

    private mutating func wait(_ submission: Submission, for index: LogIndex) {
        let (block, reply) = (submission.block, submission.reply)
        waiting[index, default: []].append { term in
            reply(term.map { .committed(index: index, term: $0, block) } ?? .refused(.leadershipLost))
        }
    }

    /// A block that is appended and not applied yet.
    private func pendingBlock(number: UInt32) -> (index: LogIndex, block: BlockRef)? {
        guard let top = proposed?.head?.block.number, number <= top else { return nil }
        let appended = raft.entriesInMemory(from: state.index + 1, through: raft.lastIndex)
        for entry in appended + gathered where entry.kind == .block {
            if let header = try? BlockHeader(parsingPrefixOf: entry.payload), header.number == number {
                return (entry.index, BlockRef(header))
            }
        }
        return nil
    }

    // MARK: - Changes

    public mutating func change(
        _ change: Change, at now: Instant, reply: @escaping Reply<ChangeAnswer> = { _ in }
    ) -> [Action] {
        if let refusal = proposeChange(change, at: now, reply) { actions.append(.answer { reply(.refused(refusal)) }) }
        return takeActions()
    }

    private mutating func proposeChange(
        _ change: Change, at now: Instant, _ reply: @escaping Reply<ChangeAnswer>
    ) -> ChangeRefusal? {
        guard raft.role == .leader else { return .notLeader }
        guard let next = proposed else { return .termNotApplied }
        guard raft.acceptsProposals() else { return .busy }
        let proposal: Proposal
        let isUnderWay: Bool
        switch change {
        case .member(let request, let act, let entries):
            return proposeMembers(request, act, with: entries, at: now, reply)
        case .region(var change):
            // A deactivation must end the wait of a new group, although its region is standby already.
            if change.activity == .standby, next.awaitsFirstActivation { change.renews = true }
            proposal = Proposal(kind: .region, payload: change.encoded())
            // The base was checked against the committed blocks, and would replace one that is on its way.
            let isBlockPending = next.lastBlock?.index != state.lastBlock?.index
            isUnderWay = next.region != state.region || change.base != nil && isBlockPending
        case .record(let record):
            proposal = Proposal(kind: .operation, payload: record.encoded())
            isUnderWay = record.isAffected(byPending: next, over: state)
        case .refusals(let additions):
            proposal = Proposal(kind: .noop, payload: additions.encoded())
            isUnderWay = false
        }
        // Whether this change fits is certain only once the other one is committed.
        if isUnderWay { return .busy }
        return propose(proposal, at: now, reply)
    }

    /// - Returns: nil if the proposal was appended; only then is `reply` called.
    @discardableResult
    mutating func propose(_ proposal: Proposal, at now: Instant, _ reply: Reply<ChangeAnswer>? = nil) -> ChangeRefusal?
    {
        guard var next = proposed else { return .termNotApplied }
        guard raft.acceptsProposals() else { return .busy }
        let entry = entry(of: proposal)
        if case .refused(let refusal) = next.apply(entry) { return .doesNotFit(refusal) }
        if let reply {
            waiting[entry.index] = [{ reply($0.map { .applied(index: entry.index, term: $0) } ?? .leadershipLost) }]
        }
        proposed = next
        drive(.propose([proposal]), at: now)
        return nil
    }

    /// The entry that the proposal becomes if it is appended next.
    private func entry(of proposal: Proposal) -> Entry {
        Entry(
            index: raft.lastIndex + 1 + LogIndex(gathered.count), term: raft.term, kind: proposal.kind,
            payload: proposal.payload)
    }

    /// Changes a group that held all blocks of its chain into one among other producers.
    public mutating func admitOtherProducers(at now: Instant) -> [Action] {
        guard let proposed, let groupID = proposed.groupID, proposed.producers == .sole else { return [] }
        let settings = GroupSettings(groupID: groupID, producers: .several, chainID: proposed.chainID)
        propose(Proposal(kind: .settings, payload: settings.encoded()), at: now)
        return takeActions()
    }

    /// Gives a region that has never been active the chain of the active one. Say west is added on empty machines, whose nodeos
    /// begin the built-in chain, and its peers start before east can be asked. If west kept that chain, it would refuse every nodeos
    /// that is restored from east.
    mutating func joinChainOfActiveRegion(at now: Instant) {
        guard let proposed, proposed.mayChangeChain, let groupID = proposed.groupID,
            let chain = regions.chainOfActiveRegion(at: now), chain != proposed.chainID
        else { return }
        let settings = GroupSettings(groupID: groupID, producers: proposed.producers, chainID: chain)
        propose(Proposal(kind: .settings, payload: settings.encoded()), at: now)
    }

    // MARK: - A new group

    /// Where a new group begins on an existing chain.
    public struct Bootstrap: Hashable, Sendable {
        public var chainID: Checksum256
        /// The packed block that becomes the head, if the region starts active.
        public var base: [UInt8]?
        /// In place of `base`.
        public var assumedHead: AssumedHead?

        public init(chainID: Checksum256, base: [UInt8]?) {
            self.chainID = chainID
            self.base = base
        }
    }

    /// The block from which a group without any block continues, if no nodeos can give its bytes. It is in no log. The group's
    /// first block names it as its parent, and until that one is committed, each new leader searches for the chain's end again.
    public struct AssumedHead: Hashable, Sendable {
        public let id: BlockID
        let slot: BlockTimestamp

        public init(id: BlockID, slot: BlockTimestamp) { (self.id, self.slot) = (id, slot) }
    }

    /// Only for the copy on which the guard decides, so that it keeps nodeos at that block as at any other head.
    public mutating func showAssumedHead() {
        guard let assumedHead, state.lastBlock == nil, state.region.activity == .active,
            state.region.activatedEpoch == assumedHead.activation
        else {
            return
        }
        let block = BlockRef(id: assumedHead.block.id, slot: assumedHead.block.slot)
        state.head = Head(block: block, bytes: [], index: state.region.activatedAt, term: state.term)
    }

    /// What the leader of a new group must learn from nodeos before it can bootstrap the group.
    public enum Need: Hashable, Sendable {
        /// The chain; the region begins as standby.
        case chain
        /// The chain, and the block that an active region begins at.
        case base
    }

    /// nil unless this peer leads.
    public var need: Need? {
        guard options.awaitsBootstrap, pendingBootstrap == nil, let proposed else { return nil }
        if proposed.groupID == nil || proposed.region.epoch == .unset { return beginsActive ? .base : .chain }
        let hasHead = proposed.head != nil || assumedHead?.activation == proposed.region.activatedEpoch
        return proposed.region.activity == .active && !hasHead ? .base : nil
    }

    /// Begins a new group, or gives an active region without any block its first one, if this peer still leads and
    /// needs it.
    public mutating func bootstrap(_ bootstrap: Bootstrap, at now: Instant) -> [Action] {
        guard let need, bootstrap.base != nil || bootstrap.assumedHead != nil || need == .chain else { return [] }
        pendingBootstrap = bootstrap
        bootstrapIfNew(at: now)
        if let block = bootstrap.assumedHead, let region = proposed?.region {
            assumedHead = (block, region.activatedEpoch)
        } else if let region = proposed?.region, region.activity == .active, proposed?.head == nil {
            // The group has begun without a block.
            let change = RegionChange(
                expects: region.epoch, epoch: region.epoch.next, activity: .active, isPaused: region.isPaused,
                base: bootstrap.base)
            propose(Proposal(kind: .region, payload: change.encoded()), at: now)
        }
        return takeActions()
    }

    /// An active region that was rebuilt begins above the epochs of the others, if they are standby and have no later
    /// block. Otherwise one that was active before, if only for a drill, would supersede it.
    private func firstEpoch(at now: Instant) -> Epoch {
        let reports = regions.heard.values.map(\.report)
        let given = pendingBootstrap?.base.flatMap { try? BlockHeader(parsingPrefixOf: $0).number }
        let base = given ?? pendingBootstrap?.assumedHead?.id.blockNumber ?? .max
        let wouldBeSuperseded = beginsActive && reports.contains { $0.activatedEpoch.isSet }
        // A higher epoch wins, so it must not be taken while another region produces, or has blocks that this one lacks.
        let othersStandBy =
            regions.objection(toActivating: GroupState(), at: now) == nil
            && reports.allSatisfy { $0.activity == .standby }
        let hasAllBlocks = reports.allSatisfy { $0.head?.blockNumber ?? 0 <= base }
        guard wouldBeSuperseded, othersStandBy, hasAllBlocks else { return .first }
        return regions.epochOfActivation(RegionState())
    }

    /// Gives a new group its name and its region's state.
    mutating func bootstrapIfNew(at now: Instant) {
        if options.awaitsBootstrap && pendingBootstrap == nil { return }
        if let proposed, proposed.groupID == nil {
            let joined = beginsActive ? nil : regions.chainOfActiveRegion(at: now)
            let settings = GroupSettings(
                groupID: options.newGroupID, producers: options.producers,
                chainID: pendingBootstrap.map { joined ?? $0.chainID })
            propose(Proposal(kind: .settings, payload: settings.encoded()), at: now)
        }
        if let proposed, proposed.region.epoch == .unset {
            let change = RegionChange(
                expects: .unset, epoch: firstEpoch(at: now), activity: beginsActive ? .active : .standby,
                isPaused: false, base: beginsActive ? pendingBootstrap?.base : nil, act: markOfMissingFounders(at: now))
            propose(Proposal(kind: .region, payload: change.encoded()), at: now)
        }
        if proposed?.groupID != nil, proposed?.region.epoch != .unset { pendingBootstrap = nil }
    }
}
