// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

/// The most recent operator actions and leaders of a group. It is part of the state, so it survives log compaction.
public struct History: Hashable, Sendable {
    public enum Event: Hashable, Sendable {
        case leads(PeerID)
        case transfer(to: PeerID)
        case maintenance(PeerID, isOn: Bool)
        /// `base` is the block from which the region continues, if the change named one or gave up another region.
        case region(RegionActivity, isPaused: Bool, base: UInt32?)
        case confirm
        /// A switch between regions, from its beginning to its end.
        case switches(OpenSwitch)
        /// Another region, activated at `epoch`, continued from block `fork` after this one had stopped.
        case leftBehind(by: String, epoch: Epoch, fork: UInt32)
        case member(PeerID, GroupMembers.Step)
        /// What one command has changed in the shared configuration, in this region or another.
        case configuration(String)
    }

    /// Fills in the result of a transfer or a switch.
    public struct Ending: Hashable, Sendable {
        public var isDone: Bool
        /// A short description of the result.
        public var summary: String
        /// Unix milliseconds, by the clock of the peer that wrote the entry.
        public var at: Int64
        public var term: Term
    }

    public struct Item: Hashable, Sendable {
        public var index: LogIndex
        public var term: Term
        /// The region's epoch after the event.
        public var epoch: Epoch
        public var event: Event
        /// Nil if no operator requested it.
        public var act: OperatorAct?
        /// Unix milliseconds, by the clock of the peer that wrote the entry. Nil if the entry has no time.
        public var at: Int64?
        public var ending: Ending?
        /// Set for a forced activation.
        public var givenUp: GivenUpRegion?

        var isLeaderChange: Bool { if case .leads = event { true } else { false } }
    }

    /// The history keeps this many leader changes, and as many other events.
    public static let kept = 100

    /// Oldest first.
    public private(set) var items: [Item] = []

    public init() {}

    /// The change that was requested with this operation id.
    public func item(of operation: String) -> Item? { items.last { $0.act?.operation == operation } }

    mutating func add(_ item: Item) {
        if case .leads(let peer) = item.event, let at = item.at {
            // A transfer of an earlier term ends with the next leader, whoever it is.
            for index in items.indices where items[index].ending == nil && items[index].term < item.term {
                guard case .transfer(let target) = items[index].event else { continue }
                items[index].ending = Ending(
                    isDone: target == peer, summary: "peer \(peer) leads", at: at, term: item.term)
            }
        }
        items.append(item)
        let same = items.count { $0.isLeaderChange == item.isLeaderChange }
        if same > Self.kept, let oldest = items.firstIndex(where: { $0.isLeaderChange == item.isLeaderChange }) {
            items.remove(at: oldest)
        }
    }

    /// Records the result of a transfer or a switch. Returns false if none is open with this operation id.
    mutating func end(_ operation: String, with ending: Ending) -> Bool {
        guard
            let at = items.lastIndex(where: { item in
                switch item.event {
                case .transfer, .switches: item.act?.operation == operation && item.ending == nil
                default: false
                }
            })
        else { return false }
        items[at].ending = ending
        return true
    }
}

extension GroupState {
    /// Nil unless the region is standby, and prodha itself made it so because somebody else had continued the chain.
    public var reasonOfAutomaticStandby: String? {
        let change = history.items.last { if case .region = $0.event { true } else { false } }
        guard region.activity == .standby, region.superseded == nil, let act = change?.act else { return nil }
        return act.who == OperatorAct.prodha ? act.reason : nil
    }
}

// MARK: - In snapshots

extension History: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.number(UInt64(items.count))
        for item in items {
            out.number(item.index)
            out.number(item.term)
            out.value(item.epoch)
            out.value(item.event)
            out.flags(item.act != nil, item.at != nil, item.ending != nil, item.givenUp != nil)
            out.value(item.act)
            out.value(item.at)
            if let ending = item.ending {
                out.flags(ending.isDone)
                out.text(ending.summary)
                out.value(ending.at)
                out.number(ending.term)
            }
            out.value(item.givenUp)
        }
    }

    public init(from input: inout BinaryDecoder) throws {
        for _ in try 0..<input.count(atMost: 2 * Self.kept) {
            var item = try Item(
                index: input.number(), term: input.number(), epoch: input.value(), event: input.value())
            let has = try input.flags(count: 4)
            if has[0] { item.act = try input.value() }
            if has[1] { item.at = try input.value() }
            if has[2] {
                item.ending = try Ending(
                    isDone: input.flag(), summary: input.text(), at: input.value(), term: input.number())
            }
            if has[3] { item.givenUp = try input.value() }
            items.append(item)
        }
    }
}

extension History.Event: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        switch self {
        case .leads(let leader):
            out.byte(1)
            out.value(leader)
        case .transfer(let target):
            out.byte(2)
            out.value(target)
        case .maintenance(let peer, let isOn):
            out.byte(isOn ? 3 : 4)
            out.value(peer)
        case .region(let activity, let isPaused, let base):
            out.byte(5)
            out.value(activity)
            out.flags(isPaused)
            out.number(base.map { UInt64($0) + 1 } ?? 0)
        case .confirm: out.byte(6)
        case .switches(let note):
            out.byte(7)
            out.value(note)
        case .leftBehind(let name, let epoch, let fork):
            out.byte(8)
            out.text(name)
            out.value(epoch)
            out.number(UInt64(fork))
        case .member(let peer, let step):
            out.byte(9)
            out.value(peer)
            out.byte(step.rawValue)
        case .configuration(let summary):
            out.byte(10)
            out.text(summary)
        }
    }

    public init(from input: inout BinaryDecoder) throws {
        switch try input.byte() {
        case 1: self = try .leads(input.value())
        case 2: self = try .transfer(to: input.value())
        case 3: self = try .maintenance(input.value(), isOn: true)
        case 4: self = try .maintenance(input.value(), isOn: false)
        case 5:
            let activity: RegionActivity = try input.value()
            let isPaused = try input.flag()
            let base = try input.count(atMost: Int(UInt32.max) + 1)
            self = .region(activity, isPaused: isPaused, base: base > 0 ? UInt32(base - 1) : nil)
        case 6: self = .confirm
        case 7: self = try .switches(input.value())
        case 8: self = try .leftBehind(by: input.text(), epoch: input.value(), fork: input.height())
        case 9: self = try .member(input.value(), require(GroupMembers.Step(rawValue: input.byte())))
        case 10: self = try .configuration(input.text())
        default: throw MalformedBytes()
        }
    }
}
