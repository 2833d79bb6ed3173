// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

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
}

/// The last committed block, with its bytes.
public struct Head: Hashable, Sendable {
    public var block: BlockRef
    public var bytes: [UInt8]
    /// The entry that made it the head.
    public var index: LogIndex
    public var term: Term
}

public enum Refusal: Hashable, Sendable {
    /// A committed block of this height has another id.
    case conflictsWithHead
    /// The block does not follow the head.
    case unlinkable
    /// At or below the head.
    case stale
    /// The region's state was changed before, to this epoch.
    case epochChanged(UInt64)
    /// It asked for the state that stands.
    case changesNothing
    case alreadySet
    /// More than `GroupState.mostInMaintenance`.
    case tooMany
    /// Another switch is open.
    case switchRunning
    /// The switch that it is a step of is not open.
    case noSuchSwitch
    case malformed
    /// Of a kind that this version does not know, or does not use.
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
    public internal(set) var head: Head?
    public internal(set) var region = RegionState()
    /// The latest refused entries, oldest first; at most `refusedKept`.
    public internal(set) var refused: [LogIndex] = []

    /// Peers in maintenance, and who requested it.
    public internal(set) var maintenance: [PeerID: OperatorAct] = [:]
    public internal(set) var history = History()
    /// Nil until they change for the first time.
    public internal(set) var members: GroupMembers?
    /// The entry that changed them last; 0: none did.
    public internal(set) var membersAt: LogIndex = 0

    public static let refusedKept = 64
    public static let mostInMaintenance = 64

    public init() {}

    /// Applies the next entry. One that does not fit is recorded as refused and changes nothing else.
    /// - Parameter block: the entry's block, if it was decoded before.
    public mutating func apply(_ entry: Entry, saying block: BlockRef? = nil) -> Applied {
        invariant(entry.index == index + 1, "entry \(entry.index) applied after \(index)")
        index = entry.index
        term = entry.term
        let applied = change(by: entry, saying: block)
        if case .refused = applied {
            refused.append(entry.index)
            if refused.count > Self.refusedKept { refused.removeFirst() }
        }
        return applied
    }

    private mutating func change(by entry: Entry, saying known: BlockRef?) -> Applied {
        switch entry.kind {
        case .noop: return .accepted
        case .block:
            guard let block = known ?? (try? BlockHeader(parsingPrefixOf: entry.payload)).map(BlockRef.init) else {
                return .refused(.malformed)
            }
            if let refusal = refusal(of: block) { return .refused(refusal) }
            // The first one of all.
            if head == nil { region.inherit(block.previous, over: nil) }
            head = Head(block: block, bytes: entry.payload, index: entry.index, term: entry.term)
        case .region:
            guard let change = RegionChange(encoded: entry.payload) else { return .refused(.malformed) }
            return apply(change, entry)
        case .settings:
            guard let settings = GroupSettings(encoded: entry.payload) else { return .refused(.malformed) }
            guard groupID == nil else { return .refused(.alreadySet) }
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
                note(.member(change.peer, change.step), entry, act: change.act, at: change.at)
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
        guard change.epoch <= RegionState.largestEpoch else { return .refused(.malformed) }
        let changesHead = change.base.map { $0 != head?.bytes } ?? false
        let isNew = region.epoch == 0
        guard
            isNew || changesHead || change.renews || change.activity != region.activity
                || change.isPaused != region.isPaused
        else { return .refused(.changesNothing) }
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
            // Files and calls that name no switch are nobody's word on other regions.
            if change.switchID != nil || change.isForced { region.confirmedAt = entry.index }
        }
        if let superseder = change.superseder {
            region.superseded = .init(
                by: superseder, lostFrom: change.lostFrom, head: ownHead, at: change.act?.at.unixMilliseconds ?? 0)
        }
        if change.settlesWhatWasLost { region.superseded = nil }
        region.epoch = change.epoch
        region.activity = change.activity
        region.isPaused = change.isPaused
        // One that is active anew lost nothing by where it stands, nor does that say what the other one lost.
        let isBase = change.base != nil || change.givenUp != nil && !wasActive
        let base = isBase ? region.base?.blockNumber : nil
        let event = History.Event.region(change.activity, isPaused: change.isPaused, base: base)
        note(event, entry, act: change.act, givenUp: change.givenUp)
        return .accepted
    }

    /// This region stopped, and that one became active later and has others' blocks only up to one below this region's last
    /// block, or another one of its height: it went on without blocks that this region made. False where it was noted already.
    public func isLeftBehind(by report: RegionReport) -> Bool {
        guard region.activity != .active, region.activatedEpoch > 0, report.activatedEpoch > region.activatedEpoch,
            report.activatedEpoch > region.superseded?.by.activatedEpoch ?? 0,
            let head, let fork = report.inherited,
            // It made none, or was given one after those that it made.
            head.block.number > region.inherited?.blockNumber ?? 0, head.block.id != report.head,
            head.index <= region.activatedAt || head.block.id != region.base
        else { return false }
        return fork.blockNumber < head.block.number || fork.blockNumber == head.block.number && fork != head.block.id
    }

    mutating func note(
        _ event: History.Event, _ entry: Entry, act: OperatorAct? = nil, at: Int64? = nil, givenUp: GivenUpRegion? = nil
    ) {
        history.add(
            History.Item(
                index: entry.index, term: entry.term, epoch: region.epoch, event: event, act: act,
                at: at ?? act?.at.unixMilliseconds,
                givenUp: givenUp))
    }
}
