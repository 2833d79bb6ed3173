// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// What a replica wants done, in this order.
public enum Action: Sendable {
    case write(StoreWrite)
    case send(Message, to: PeerID)
    case load(from: LogIndex, through: LogIndex, for: PeerID)
    /// Reports the result of a block or change to its caller.
    case answer(@Sendable () -> Void)
    /// An entry was applied. The block is the new head. It is nil for refused entries, for other kinds of entry, and
    /// for a block that is provisional.
    case applied(Entry, Applied, BlockRef?)
    /// A provisional block has become the head.
    case released(Head)
    /// The log has committed this block, but the next entry to be reported may take it out of the chain. It is never
    /// released.
    case passedOver(BlockID)
    /// The state was replaced by a snapshot, or its head by a block that does not follow the previous one.
    case restored
    /// The log has dropped its blocks of these heights, although fewer than two nodeos are known to have them.
    case droppedBlocks(ClosedRange<UInt32>, LogRetention.Obstacle)
    case notice(Notice)
    /// Ping the peer now, and report `Event.answered`. The last proof of its presence may be a second old.
    case ping(PeerID)
    /// End the link to the peer, so that it is made anew. These are the last actions of a call.
    case closeLink(PeerID, StaleLink)
}

/// Why a link must be made anew.
public enum StaleLink: Sendable {
    /// It may have died long ago, and nobody is asked anew while it has a link.
    case silent
    /// This peer had no group when they greeted. The other one is of another group, or may have joined one.
    case greetedWithoutGroup
}

/// A write to the store. The writes of one call to the replica must become durable together or not at all: a commit
/// index must not be stored without the snapshot that says which of its blocks are provisional.
public enum StoreWrite: Sendable {
    case persist(Persist)
    /// A snapshot of this peer's own, and up to where entries may be dropped.
    case keep(Snapshot, dropThrough: LogIndex, droppedTerm: Term)
    case flag(FlagRecord)
    case watermarks(StoredWatermarks)
    /// Entries up to this index, all of which were written before, are known to be committed. The core's own writes say
    /// so too; this is for a commit that must be remembered even if nothing else is written for a long time.
    case commit(LogIndex)
}

/// Called once, with the result of a block or a change.
public typealias Reply<Answer> = @Sendable (Answer) -> Void

/// The result of submitting a block.
public enum CommitAnswer: Hashable, Sendable {
    case committed(index: LogIndex, term: Term, BlockRef)
    case refused(CommitBlockReason)
    /// The height is committed, and this entry has its block: see `init(repeated:logged:)`.
    case compareWithEntry(LogIndex, BlockRef)

    /// The answer for a block at a height whose committed block is in the log.
    /// - Parameter entry: nil if it was dropped meanwhile.
    public init(repeated block: BlockRef, logged entry: Entry?) {
        guard let entry, let id = entry.blockID else {
            self = .refused(.stale)
            return
        }
        self =
            id == block.id
            ? .committed(index: entry.index, term: entry.term, block) : .refused(.conflictsWithHead)
    }
}

/// A change of the replicated state that an operator or the daemon requests.
public enum Change: Hashable, Sendable {
    case region(RegionChange)
    case record(Record)
    /// - Parameter entries: what other regions must know of it. They are appended just before the change.
    case member(MemberRequest, OperatorAct, entries: [SharedConfiguration.Entry] = [])
    case refusals(RefusedMessages)
}

/// The result of submitting a change.
public enum ChangeAnswer: Hashable, Sendable {
    case applied(index: LogIndex, term: Term)
    /// It was never appended.
    case refused(ChangeRefusal)
    /// It was appended, and then another peer took over: whether it is committed is not known.
    case leadershipLost
}

public enum ChangeRefusal: Hashable, Sendable {
    case notLeader
    /// The new leader does not know yet what was committed before its term.
    case termNotApplied
    /// A conflicting change is uncommitted, leadership is being transferred, or too many entries wait.
    case busy
    case doesNotFit(Refusal)
    case member(MemberRefusal)
    /// The search for the base of an activation has ended at this obstacle, which is given with its remedy.
    case noBase(String)
}
