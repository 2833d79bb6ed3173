// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

/// What operators did to a group and who led it, as its log tells: the latest of each, for the log itself is dropped after
/// a while.
public struct History: Hashable, Sendable {
    public enum Event: Hashable, Sendable {
        case leads(PeerID)
        case transfer(to: PeerID)
        case maintenance(PeerID, isOn: Bool)
        /// `base`: the block that the region goes on from, when the change named one or gave another region up.
        case region(RegionActivity, isPaused: Bool, base: UInt32?)
        case confirm
        /// A switch between regions, from its beginning to its end.
        case switches(OpenSwitch)
        /// Another region, active with that epoch, went on from block `fork` without this one, which had stopped.
        case leftBehind(by: String, epoch: UInt64, fork: UInt32)
        case member(PeerID, GroupMembers.Step)
    }

    /// How something ended that takes its time.
    public struct Ending: Hashable, Sendable {
        public var isDone: Bool
        /// In a few words.
        public var words: String
        /// By the clock of the peer that wrote it, in milliseconds since 1970.
        public var at: Int64
        public var term: Term
    }

    public struct Item: Hashable, Sendable {
        public var index: LogIndex
        public var term: Term
        /// The region's epoch after it.
        public var epoch: UInt64
        public var event: Event
        /// nil where no operator asked for it.
        public var act: OperatorAct?
        /// In milliseconds since 1970, by the clock of the peer that wrote it; nil when the entry does not say.
        public var at: Int64?
        public var ending: Ending?
        /// Of an activation by force.
        public var givenUp: GivenUpRegion?
    }

    /// So many leaders, and so many of all else.
    public static let kept = 100

    /// Oldest first.
    public private(set) var items: [Item] = []

    public init() {}

    /// The change that was asked for under this name.
    public func item(of operation: String) -> Item? { items.last { $0.act?.operation == operation } }

    mutating func add(_ item: Item) {
        if case .leads(let peer) = item.event, let at = item.at {
            end(
                before: item.term,
                with: { .init(isDone: $0 == peer, words: "peer \(peer) leads", at: at, term: item.term) })
        }
        items.append(item)
        let same = items.count { $0.isOfLeaders == item.isOfLeaders }
        if same > Self.kept, let oldest = items.firstIndex(where: { $0.isOfLeaders == item.isOfLeaders }) {
            items.remove(at: oldest)
        }
    }

    /// A transfer of an earlier term ends with the next leader, whoever it is.
    private mutating func end(before term: Term, with ending: (PeerID) -> Ending) {
        for at in items.indices where items[at].ending == nil && items[at].term < term {
            if case .transfer(let target) = items[at].event { items[at].ending = ending(target) }
        }
    }

    /// False when there is nothing of that name that takes its time, or it has ended.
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

extension History.Item {
    var isOfLeaders: Bool { if case .leads = event { true } else { false } }
}

// MARK: - In snapshots

extension History: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.number(UInt64(items.count))
        for item in items {
            out.number(item.index)
            out.number(item.term)
            out.number(item.epoch)
            out.value(item.event)
            out.flags(item.act != nil, item.at != nil, item.ending != nil, item.givenUp != nil)
            out.value(item.act)
            out.value(item.at)
            if let ending = item.ending {
                out.flags(ending.isDone)
                out.text(ending.words)
                out.value(ending.at)
                out.number(ending.term)
            }
            out.value(item.givenUp)
        }
    }

    public init(from input: inout BinaryDecoder) throws {
        for _ in try 0..<input.count(atMost: 2 * Self.kept) {
            var item = try Item(
                index: input.number(), term: input.number(), epoch: input.number(), event: input.value())
            let has = try input.flags(count: 4)
            if has[0] { item.act = try input.value() }
            if has[1] { item.at = try input.value() }
            if has[2] {
                item.ending = try Ending(
                    isDone: input.flag(), words: input.text(), at: input.value(), term: input.number())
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
            out.number(epoch)
            out.number(UInt64(fork))
        case .member(let peer, let step):
            out.byte(9)
            out.value(peer)
            out.byte(step.rawValue)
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
        case 8: self = try .leftBehind(by: input.text(), epoch: input.number(), fork: input.height())
        case 9: self = try .member(input.value(), require(GroupMembers.Step(rawValue: input.byte())))
        default: throw MalformedBytes()
        }
    }
}
