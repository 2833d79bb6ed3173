// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

// The binary form of the replicated state in snapshots. The first byte is the version:
//
//   4  the group, the region, the head, maintenance and the history
//   5  those, and the members
//   6  those of 4, the region's `Authorship`, and the members if there are any
//   7  those of 6, with a provisional block before the members
//   8  the `RefusedMessages`, followed by a whole snapshot of another version
//   9  the `SharedConfiguration`, followed by a whole snapshot of version 4 to 7
//
// A state is written in the lowest version that holds it, because peers of wire version 8 refuse any other.

extension Snapshot {
    fileprivate static let versionWithRefusals: UInt8 = 8
    fileprivate static let versionWithConfiguration: UInt8 = 9

    /// The two parts that the store keeps in a table each. The first is empty below version 8.
    public func splittingOffRefusals() -> (refusals: [UInt8], rest: Snapshot) {
        var input = BinaryDecoder(rest: state[...])
        guard (try? input.byte()) == Self.versionWithRefusals, (try? input.bytes()) != nil else { return ([], self) }
        return (state.dropLast(input.rest.count), Snapshot(index: index, term: term, state: Array(input.rest)))
    }
}

extension GroupState: BinaryCodable {
    private static let snapshotVersions: ClosedRange<UInt8> = 4...7

    public func snapshot() -> Snapshot { Snapshot(index: index, term: term, state: encoded()) }

    /// Returns nil unless the bytes are a snapshot of a known version.
    public init?(_ snapshot: Snapshot) {
        self.init(encoded: snapshot.state)
        index = snapshot.index
        term = snapshot.term
    }

    private var lowestVersion: UInt8 {
        if provisional != nil { return 7 }
        if region.authorship != authorshipInHistory { return 6 }
        return members == nil ? 4 : 5
    }

    public func encode(to out: inout BinaryEncoder) {
        if !refusedMessages.isEmpty {
            out.byte(Snapshot.versionWithRefusals)
            out.bytes(refusedMessages.encoded())
        }
        if !configuration.isEmpty {
            out.byte(Snapshot.versionWithConfiguration)
            out.value(configuration)
        }
        let version = lowestVersion
        out.byte(version)
        out.bytes(groupID?.bytes ?? [])
        out.byte(producers.rawValue)
        out.bytes(chainID?.bytes ?? [])
        out.value(region.epoch)
        out.value(region.activity)
        out.flags(region.isPaused)
        // An unused field.
        out.number(0)
        out.number(UInt64(refused.count))
        for index in refused { out.number(index) }
        out.optional(head)
        out.optional(region.pause)
        out.number(UInt64(maintenance.count))
        // Sorted, so that equal states have equal bytes.
        for (peer, act) in maintenance.sorted(by: { $0.key < $1.key }) {
            out.value(peer)
            out.value(act)
        }
        out.value(history)
        region.encodeVersion4Fields(to: &out)
        if version >= 6 {
            out.flags(members != nil, region.authorship.isActiveByFiles)
            out.value(region.authorship.commandEpoch)
        }
        if let doubt { out.value(doubt) }
        if let members {
            out.number(membersAt)
            out.value(members)
        }
    }

    public init(from input: inout BinaryDecoder) throws {
        var version = try input.byte()
        if version == Snapshot.versionWithRefusals {
            refusedMessages = try require(RefusedMessages(encoded: input.bytes()))
            version = try input.byte()
            try require(!refusedMessages.isEmpty)
        }
        if version == Snapshot.versionWithConfiguration {
            configuration = try input.value()
            version = try input.byte()
            try require(!configuration.isEmpty)
        }
        try require(Self.snapshotVersions.contains(version))
        let group = try input.bytes()
        groupID = GroupID(bytes: group)
        try require(group.isEmpty || group.count == 16)
        producers = try require(ChainProducers(rawValue: input.byte()))
        chainID = try input.blockID()?.checksum
        region = try RegionState(epoch: input.value(), activity: input.value(), isPaused: input.flag())
        try require(input.number() == 0)
        for _ in try 0..<input.count(atMost: Self.refusedKept) { try refused.append(input.number()) }
        head = try input.optional()
        region.pause = try input.optional()
        for _ in try 0..<input.count(atMost: Self.mostInMaintenance) {
            let peer: PeerID = try input.value()
            try require(maintenance.keys.allSatisfy { $0 < peer })
            maintenance[peer] = try input.value()
        }
        history = try input.value()
        try region.decodeVersion4Fields(from: &input)
        var hasMembers = version == 5
        region.authorship = authorshipInHistory
        if version >= 6 {
            let has = try input.flags(count: 2)
            hasMembers = has[0]
            region.authorship = try Authorship(isActiveByFiles: has[1], commandEpoch: input.value())
            if version >= 7 { doubt = try input.value() as ProvisionalBlock }
            try require(lowestVersion == version)
        }
        if hasMembers {
            membersAt = try input.number()
            members = try input.value()
        }
    }
}

extension Head: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.number(index)
        out.number(term)
        out.bytes(bytes)
    }

    public init(from input: inout BinaryDecoder) throws {
        index = try input.number()
        term = try input.number()
        bytes = try input.bytes()
        block = try BlockRef(BlockHeader(parsingPrefixOf: bytes))
    }
}

extension ProvisionalBlock: BinaryCodable {
    func encode(to out: inout BinaryEncoder) {
        out.value(block)
        out.flags(origin != .survival)
        if case .lateCommit(let first) = origin { out.number(first) }
    }

    init(from input: inout BinaryDecoder) throws {
        block = try input.value()
        origin = try input.flag() ? .lateCommit(from: input.number()) : .survival
        if case .lateCommit(let first) = origin { try require(first > 0 && first <= block.index) }
    }
}

extension RegionState {
    fileprivate func encodeVersion4Fields(to out: inout BinaryEncoder) {
        out.value(activatedEpoch)
        out.number(activatedAt)
        out.number(confirmedAt)
        out.blockID(base)
        out.flags(openSwitch != nil, superseded != nil, lastDrill != nil, inherited != nil)
        out.value(openSwitch)
        if let superseded {
            out.value(superseded.by)
            out.number(UInt64(superseded.orphanedFrom))
            out.blockID(superseded.head)
            out.value(superseded.at)
        }
        if let lastDrill {
            out.value(lastDrill.at.unixMilliseconds)
            out.optional(lastDrill.gapMS)
        }
        if let inherited { out.blockID(inherited) }
    }

    fileprivate mutating func decodeVersion4Fields(from input: inout BinaryDecoder) throws {
        activatedEpoch = try input.value()
        activatedAt = try input.number()
        confirmedAt = try input.number()
        base = try input.blockID()
        let has = try input.flags(count: 4)
        if has[0] { openSwitch = try input.value() }
        if has[1] {
            superseded = try Superseded(
                by: input.value(), orphanedFrom: input.height(), head: input.blockID(), at: input.value())
        }
        if has[2] { lastDrill = try Drill(at: input.time(), gapMS: input.optional()) }
        if has[3] { inherited = try require(input.blockID()) as BlockID }
    }
}
