// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

// The replicated state of a group, and how log entries change it. Records.swift applies `operation` entries.

/// The fields of a block's header that decide whether it fits on the head.
public struct BlockRef: Hashable, Sendable {
    public var number: UInt32
    public var id: BlockID
    public var previous: BlockID
    public var slot: BlockTimestamp
    public var producer: Name

    public init(_ header: BlockHeader) {
        number = header.number
        id = header.id
        previous = header.previous
        slot = header.timestamp
        producer = header.producer
    }

    /// Of a block whose header nobody has.
    init(id: BlockID, slot: BlockTimestamp) {
        (number, self.id, previous, self.slot, producer) = (id.blockNumber, id, .zero, slot, Name(rawValue: 0))
    }
}

/// The last committed block, with its bytes.
public struct Head: Hashable, Sendable {
    public var block: BlockRef
    public var bytes: [UInt8]
    /// The entry that made it the head.
    public var index: LogIndex
    public var term: Term
}

/// Why an entry was not applied.
public enum Refusal: Hashable, Sendable {
    /// A committed block of this height has another id.
    case conflictsWithHead
    /// The block does not follow the head.
    case unlinkable
    /// At or below the head.
    case stale
    /// The region's epoch is this one, and not the expected one.
    case epochChanged(Epoch)
    /// The requested state is already in effect.
    case changesNothing
    case alreadySet
    /// More than `GroupState.mostInMaintenance`.
    case tooMany
    /// Another switch is open.
    case switchRunning
    /// The change names a switch that is not open.
    case noSuchSwitch
    case malformed
    /// This version does not know or use the entry's kind.
    case unknownKind
}

public enum Applied: Hashable, Sendable {
    case accepted
    case refused(Refusal)
}

/// The replicated state after the entry at `index`.
public struct GroupState: Hashable, Sendable {
    public internal(set) var index: LogIndex = 0
    public internal(set) var term: Term = 0
    public internal(set) var groupID: GroupID?
    public internal(set) var producers = ChainProducers.sole
    public internal(set) var chainID: Checksum256?
    /// The last block that is proved to be committed.
    public internal(set) var head: Head?
    /// A later block that may or may not be part of the chain: see ProvisionalBlock.swift.
    var doubt: ProvisionalBlock?
    public internal(set) var region = RegionState()
    /// The latest refused entries, oldest first; at most `refusedKept`.
    public internal(set) var refused: [LogIndex] = []

    /// Peers in maintenance, and who requested it.
    public internal(set) var maintenance: [PeerID: OperatorAct] = [:]
    public internal(set) var history = History()
    /// Nil until the first membership change.
    public internal(set) var members: GroupMembers?
    /// The entry of the last membership change, or 0.
    public internal(set) var membersAt: LogIndex = 0
    public internal(set) var refusedMessages = RefusedMessages()
    public internal(set) var configuration: SharedConfiguration = SharedConfiguration()

    public static let refusedKept = 64
    public static let mostInMaintenance = 64

    public init() {}

    /// Applies the next entry. One that does not fit is recorded as refused and changes nothing else.
    /// - Parameter block: the entry's block, if it was decoded before.
    public mutating func apply(_ entry: Entry, decoded block: BlockRef? = nil) -> Applied {
        invariant(entry.index == index + 1, "entry \(entry.index) applied after \(index)")
        index = entry.index
        term = entry.term
        let applied =
            if let origin = doubt?.origin {
                change(by: entry, decoded: block, beside: origin)
            } else {
                change(by: entry, decoded: block)
            }
        if case .refused = applied {
            refused.append(entry.index)
            if refused.count > Self.refusedKept { refused.removeFirst() }
        }
        return applied
    }

    /// The block stays provisional until an entry says what has become of it.
    private mutating func change(by entry: Entry, decoded block: BlockRef?, beside origin: ProvisionalBlock.Origin)
        -> Applied
    {
        let proved = head
        settle()
        let applied = change(by: entry, decoded: block)
        let isDecided = applied == .accepted && origin.isDecided(by: entry)
        if !isDecided { unsettle(to: proved, as: origin) }
        return applied
    }

    private mutating func change(by entry: Entry, decoded known: BlockRef?) -> Applied {
        switch entry.kind {
        case .noop: if let additions = RefusedMessages(encoded: entry.payload) { refusedMessages.add(additions) }
        case .block:
            guard let block = known ?? (try? BlockHeader(parsingPrefixOf: entry.payload)).map(BlockRef.init) else {
                return .refused(.malformed)
            }
            if let refusal = refusal(of: block) { return .refused(refusal) }
            // This is the group's first block.
            if head == nil { region.inherit(block.previous, over: nil) }
            head = Head(block: block, bytes: entry.payload, index: entry.index, term: entry.term)
        case .region:
            guard let change = RegionChange(encoded: entry.payload) else { return .refused(.malformed) }
            return apply(change, entry)
        case .settings:
            guard let settings = GroupSettings(encoded: entry.payload) else { return .refused(.malformed) }
            let admitsOtherProducers =
                producers == .sole && settings.producers == .several && settings.groupID == groupID
                && settings.chainID == chainID
            let changesChain =
                mayChangeChain && settings.groupID == groupID && settings.producers == producers
                && settings.chainID != nil && settings.chainID != chainID
            guard groupID == nil || admitsOtherProducers || changesChain else { return .refused(.alreadySet) }
            groupID = settings.groupID
            producers = settings.producers
            chainID = settings.chainID
        case .operation:
            guard let record = Record(encoded: entry.payload) else { return .refused(.malformed) }
            return apply(record, entry)
        case .members:
            guard let change = MemberChange(encoded: entry.payload) else { return .refused(.malformed) }
            guard change.expects == membersAt else { return .refused(.changesNothing) }
            (members, membersAt) = (change.members, entry.index)
            if change.step == .leave { maintenance[change.peer] = nil }
            if change.step != .release {
                addToHistory(.member(change.peer, change.step), entry, act: change.act, at: change.at)
            }
        default: return .refused(.unknownKind)
        }
        return .accepted
    }

    /// Why a block does not fit on the head; nil if it does. The first block of a group always fits.
    public func refusal(of block: BlockRef) -> Refusal? {
        guard let head = head?.block else { return nil }
        if block.number == head.number { return block.id == head.id ? .stale : .conflictsWithHead }
        if block.number < head.number { return .stale }
        switch producers {
        case .sole: return block.number == head.number + 1 && block.previous == head.id ? nil : .unlinkable
        case .several: return block.slot > head.slot ? nil : .unlinkable
        }
    }

    private mutating func apply(_ change: RegionChange, _ entry: Entry) -> Applied {
        if let id = change.switchID, id != region.openSwitch?.id { return .refused(.noSuchSwitch) }
        guard change.expects == region.epoch, change.epoch > region.epoch else {
            return .refused(.epochChanged(region.epoch))
        }
        guard change.epoch <= Epoch.largest else { return .refused(.malformed) }
        let changesHead = change.base.map { $0 != head?.bytes } ?? false
        let isNew = region.epoch == .unset
        let changesState = change.activity != region.activity || change.isPaused != region.isPaused
        guard isNew || changesHead || changesState || change.renews else { return .refused(.changesNothing) }
        let ownHead = head?.block.id
        if let base = change.base {
            guard let header = try? BlockHeader(parsingPrefixOf: base) else { return .refused(.malformed) }
            head = Head(block: BlockRef(header), bytes: base, index: entry.index, term: entry.term)
            region.base = header.id
            region.inherit(header.id, over: ownHead)
        }
        if change.isPaused != region.isPaused { region.pause = change.isPaused ? change.act : nil }
        let wasActive = region.activity == .active
        if change.activity == .active, !wasActive || change.renews {
            if change.base == nil { region.base = head?.block.id }
            region.activatedEpoch = change.epoch
            region.activatedAt = entry.index
            // An edited file or a plain activation does not confirm that the other regions have stopped.
            if change.switchID != nil || change.isForced { region.confirmedAt = entry.index }
        }
        region.authorship.note(change, activates: region.activatedAt == entry.index)
        if let superseder = change.superseder {
            region.superseded = .init(
                by: superseder, orphanedFrom: change.orphanedFrom, head: ownHead,
                at: change.act?.at.unixMilliseconds ?? 0)
        }
        if change.discardsOrphans { region.superseded = nil }
        region.epoch = change.epoch
        region.activity = change.activity
        region.isPaused = change.isPaused
        // When an active region is reactivated, its head does not show which blocks of either region are orphaned.
        let isBase = change.base != nil || change.givenUp != nil && !wasActive
        let base = isBase ? region.base?.blockNumber : nil
        let event = History.Event.region(change.activity, isPaused: change.isPaused, base: base)
        addToHistory(event, entry, act: change.act, givenUp: change.givenUp)
        return .accepted
    }

    /// The group has a chain, but has never been active and has no block, so nothing in its log belongs to that chain.
    public var mayChangeChain: Bool { chainID != nil && !region.activatedEpoch.isSet && lastBlock == nil }

    /// A rebase after the activation has replaced this region's last block by one of the chain.
    public var wasRebased: Bool {
        lastBlock.map { $0.index > region.activatedAt && $0.block.id == region.base } ?? false
    }

    /// The region is active without a switch, force or confirmation, and has made no block on its base. Another one may
    /// have been activated at the same moment.
    var isStartingByItself: Bool {
        // A new group knew no other region, whatever an operator has confirmed since.
        let isUnvouched = region.confirmedAt < region.activatedAt || region.activatedEpoch == .first
        let hasNoBlock = lastBlock?.index ?? 0 <= region.activatedAt || wasRebased
        return region.activity == .active && isUnvouched && hasNoBlock
    }

    /// Whether the reporting region continued without blocks that this stopped region produced: it was activated later,
    /// and forked below this region's head or at a different block of that height. False once that is recorded.
    public func isOrphaned(by report: RegionReport) -> Bool {
        // An active region first becomes standby. One that was never active has produced nothing.
        let hasStopped = region.activity != .active && region.activatedEpoch.isSet
        let wasActivatedLater = report.activatedEpoch > region.activatedEpoch
        // The other region repeats its report, and each of its activations is recorded once.
        let isUnrecorded = report.activatedEpoch > region.superseded?.by.activatedEpoch ?? .unset
        return hasStopped && wasActivatedLater && isUnrecorded && hasBlocksBeyondFork(of: report)
    }

    func hasBlocksBeyondFork(of report: RegionReport) -> Bool {
        guard let head = lastBlock, let fork = report.inherited else { return false }
        // Blocks up to `inherited` came from another region, so they cannot be orphaned here.
        let hasOwnBlocks = head.block.number > region.inherited?.blockNumber ?? 0
        let hasSameHead = head.block.id == report.head
        guard hasOwnBlocks, !wasRebased, !hasSameHead else { return false }

        let forksBelowHead = fork.blockNumber < head.block.number
        let forksBesideHead = fork.blockNumber == head.block.number && fork != head.block.id
        return forksBelowHead || forksBesideHead
    }

    mutating func addToHistory(
        _ event: History.Event, _ entry: Entry, act: OperatorAct? = nil, at: Int64? = nil, givenUp: GivenUpRegion? = nil
    ) {
        history.add(
            History.Item(
                index: entry.index, term: entry.term, epoch: region.epoch, event: event, act: act,
                at: at ?? act?.at.unixMilliseconds,
                givenUp: givenUp))
    }
}
