// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// This module holds the replicated state of a group of block producers, and the decisions based on it: whether a block
// fits, and whether a peer may produce. The same log gives the same state on every peer and in every version. `Replica`
// connects the state to the consensus core. This file has the kinds of log entry.

import Antelope
import Raft
import Vocabulary

extension EntryKind {
    /// A whole packed signed_block.
    public static let block = EntryKind(rawValue: 1)
    /// A change of the region's state: `RegionChange`.
    public static let region = EntryKind(rawValue: 2)
    /// What operators did, and who led: `Record`.
    public static let operation = EntryKind(rawValue: 3)
    /// The group's identity: `GroupSettings`.
    public static let settings = EntryKind(rawValue: 4)
    /// A membership change: `MemberChange`.
    public static let members = EntryKind(rawValue: 5)

    /// Whether entries of this kind can have a `turn`. Such entries are rare.
    public var mayTurn: Bool { self == .region || self == .operation }

    public var name: String {
        switch self {
        case .noop: "noop"
        case .block: "block"
        case .region: "region"
        case .operation: "operation"
        case .settings: "settings"
        case .members: "members"
        default: "kind_\(rawValue)"
        }
    }
}

/// Which blocks of the chain the group holds.
public enum ChainProducers: UInt8, Sendable {
    /// Every block: each follows the one before.
    case sole = 0
    /// Only the blocks of the group's own producer accounts: heights and time slots rise.
    case several = 1

    /// The setting in terms of the configuration file.
    public var text: String {
        switch self {
        case .sole: "all blocks of the chain (no nodeos.producers)"
        case .several: "the blocks of some producers (nodeos.producers)"
        }
    }
}

/// The first thing a new group commits. A later entry may change `producers` from `sole` to `several`, and nothing else.
public struct GroupSettings: BinaryCodable, Hashable, Sendable {
    public var groupID: GroupID
    public var producers: ChainProducers
    /// The chain of the group's nodeos. Nil if the group was bootstrapped without one.
    public var chainID: Checksum256?

    public init(groupID: GroupID, producers: ChainProducers, chainID: Checksum256? = nil) {
        self.groupID = groupID
        self.producers = producers
        self.chainID = chainID
    }

    public func encode(to out: inout BinaryEncoder) {
        out.byte(chainID == nil ? 1 : 2)
        out.bytes(groupID.bytes)
        out.byte(producers.rawValue)
        if let chainID { out.bytes(chainID.bytes) }
    }

    public init(from input: inout BinaryDecoder) throws {
        let version = try input.byte()
        try require((1...2).contains(version))
        groupID = try require(GroupID(bytes: input.bytes()))
        producers = try require(ChainProducers(rawValue: input.byte()))
        if version == 2 { chainID = try require(Checksum256(input.bytes())) as Checksum256 }
    }
}

/// A compare-and-set of the region's state. It is refused unless `expects` is the current epoch.
public struct RegionChange: BinaryCodable, Hashable, Sendable {
    public var expects: Epoch
    /// The new epoch, which must be greater than `expects`.
    public var epoch: Epoch
    public var activity: RegionActivity
    public var isPaused: Bool
    /// A packed signed_block that becomes the head, or nil to leave the head alone.
    public var base: [UInt8]?
    /// Nil for a change that the group makes by itself.
    public var act: OperatorAct?
    /// If set, the change is refused unless this switch is open.
    public var switchID: String?
    /// Accepts the change even if only the epoch changes, which fences off requests that expect the previous epoch. For
    /// an active region, it counts as a new activation.
    public var renews = false
    /// The region that has taken over from this one.
    public var superseder: RegionReport?
    /// Only with a superseder: the height from which this region's blocks may be orphaned.
    public var orphanedFrom: UInt32 = 0
    /// The operator confirms that no other region is active, or accepts the risk. It also marks the rebase of an active region.
    public var isForced = false
    /// The region that a forced activation gives up.
    public var givenUp: GivenUpRegion?

    public init(
        expects: Epoch, epoch: Epoch, activity: RegionActivity, isPaused: Bool, base: [UInt8]? = nil,
        act: OperatorAct? = nil, switchID: String? = nil, renews: Bool = false, superseder: RegionReport? = nil,
        orphanedFrom: UInt32 = 0, isForced: Bool = false, givenUp: GivenUpRegion? = nil
    ) {
        self.isForced = isForced
        self.givenUp = givenUp
        self.expects = expects
        self.epoch = epoch
        self.activity = activity
        self.isPaused = isPaused
        self.base = base
        self.act = act
        self.switchID = switchID
        self.renews = renews
        self.superseder = superseder
        self.orphanedFrom = superseder == nil ? 0 : orphanedFrom
    }

    /// Makes a change that keeps the region's activity a rebase.
    public mutating func rebase(onto block: [UInt8]) {
        base = block
        // Otherwise it would look like an activation, for which the other regions have vouched (`BranchChange.isBlind`).
        if activity == .active { (isForced, renews) = (true, false) }
    }

    /// True if the log rejoins the chain with this change, so that its orphaned blocks no longer count.
    public var discardsOrphans: Bool { superseder == nil && (activity == .active || base != nil) }

    public var branchChange: BranchChange {
        BranchChange(
            orphanedFrom: superseder == nil ? nil : orphanedFrom, discardsOrphans: discardsOrphans, base: base,
            isBlind: isForced || activity != .active || followsForcedSwitch, isActive: activity == .active)
    }

    /// This planned switch skips the epoch of a forced one. The region may never have heard which of its blocks were
    /// orphaned then.
    private var followsForcedSwitch: Bool { switchID != nil && epoch.includesForcedSwitch(after: expects) }

    /// The lowest form that holds this change. Form 1 has the state and the base, form 2 also the operator's act, and form 3
    /// also what concerns other regions.
    private var version: UInt8 {
        if switchID != nil || renews || superseder != nil || isForced || givenUp != nil { return 3 }
        return act == nil ? 1 : 2
    }

    public func encode(to out: inout BinaryEncoder) {
        out.byte(version)
        out.value(expects)
        out.value(epoch)
        out.value(activity)
        out.flags(isPaused)
        out.flags(base != nil)
        if let base { out.bytes(base) }
        if version == 3 { out.flags(act != nil, switchID != nil, renews, superseder != nil, isForced, givenUp != nil) }
        out.value(act)
        if let switchID { out.text(switchID) }
        if let superseder {
            out.value(superseder)
            out.number(UInt64(orphanedFrom))
        }
        out.value(givenUp)
    }

    public init(from input: inout BinaryDecoder) throws {
        let version = try input.byte()
        try self.init(expects: input.value(), epoch: input.value(), activity: input.value(), isPaused: input.flag())
        if try input.flag() { base = try input.bytes() }
        if version == 2 { act = try input.value() }
        if version == 3 {
            let has = try input.flags(count: 6)
            if has[0] { act = try input.value() }
            if has[1] { switchID = try input.text() }
            renews = has[2]
            if has[3] {
                superseder = try input.value()
                orphanedFrom = try input.height()
            }
            isForced = has[4]
            if has[5] { givenUp = try input.value() }
        }
        try require(version == self.version)
    }
}

/// How an entry changes which of the log's blocks belong to the chain. Every cache of blocks must apply it.
public struct BranchChange: Hashable, Sendable {
    /// Another region may have continued without the blocks from this height on.
    public var orphanedFrom: UInt32?
    /// The orphaned blocks no longer count as part of the log's chain.
    public var discardsOrphans: Bool
    /// A packed signed_block from which the log continues. It need not follow the head.
    public var base: [UInt8]?
    /// The base was set without an answer of the other regions, so one of them may have left earlier blocks behind.
    public var isBlind = false
    /// The region is active afterwards, so its next blocks follow the base.
    public var isActive = false
}

extension Entry {
    /// Nil if the entry does not affect earlier blocks.
    public var branchChange: BranchChange? {
        switch kind {
        case .region: return RegionChange(encoded: payload)?.branchChange
        case .operation:
            guard case .leftBehind(_, let first, _) = Record(encoded: payload) else { return nil }
            return BranchChange(orphanedFrom: first, discardsOrphans: false)
        default: return nil
        }
    }

    /// The packed block of a block entry, or the base of a region change.
    public var block: [UInt8]? {
        switch kind {
        case .block: payload
        case .region: RegionChange(encoded: payload)?.base
        default: nil
        }
    }

    /// The id of `block`. Nil if there is none, or if its header is truncated.
    public var blockID: BlockID? { block.flatMap { try? BlockHeader(parsingPrefixOf: $0).id } }

    /// The height of the block in a block entry, read from the packed header without checking the rest; nil for entries
    /// of other kinds. The header begins with slot (4 bytes), producer (8) and confirmed (2); then comes the previous
    /// block's id, whose first four bytes are its number, big endian (Leap, `block_header.cpp`).
    public var blockHeight: UInt32? {
        guard kind == .block, payload.count >= 18 else { return nil }
        return payload[14..<18].reduce(UInt32(0)) { $0 << 8 | UInt32($1) } &+ 1
    }
}
