// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

/// The members of a group as its log has them since their first change. Until then the configuration files name them.
public struct GroupMembers: Hashable, Sendable {
    public struct Member: Hashable, Sendable {
        public var id: PeerID
        /// Where the others connect, as `peers[].address` has it.
        public var address: String
        /// Its API, as `peers[].api` has it.
        public var api: String
        public var site: String?
        public var isWitness: Bool
        /// It has no vote yet.
        public var isLearner: Bool

        public init(
            id: PeerID, address: String = "", api: String = "", site: String? = nil, isWitness: Bool = false,
            isLearner: Bool = false
        ) {
            self.id = id
            self.address = address
            self.api = api
            self.site = site
            self.isWitness = isWitness
            self.isLearner = isLearner
        }
    }

    public static let most = 128
    public static let fewestVoters = 3

    /// In ascending order of their ids.
    public private(set) var members: [Member]
    public private(set) var quorum: Int
    /// A new member gets a higher id than any had before, so it is never taken for a former one.
    public private(set) var highestID: PeerID
    /// A removed peer that must not stop yet: peers that do not know that the removal is committed may need its vote.
    public private(set) var departing: Member?

    /// The members that a group begins with.
    public init(_ members: [Member], quorum: Int) {
        self.members = members.sorted { $0.id < $1.id }
        self.quorum = quorum
        highestID = self.members.last?.id ?? PeerID(0)
    }

    public subscript(_ peer: PeerID) -> Member? { members.first { $0.id == peer } }

    /// The members, and the peer that is departing.
    public var linked: [Member] { members + (departing.map { [$0] } ?? []) }

    /// A peer with a higher id than all so far was not removed: it joins later in the log.
    public func wasRemoved(_ peer: PeerID) -> Bool { peer <= highestID && !linked.contains { $0.id == peer } }

    public var voters: [PeerID] { members.filter { !$0.isLearner }.map(\.id) }

    public var raft: Members {
        Members(
            voters: voters, learners: members.filter(\.isLearner).map(\.id), departing: departing?.id, quorum: quorum)
    }

    /// A witness has no nodeos. It votes and stores, and leads only until another peer has all committed entries.
    public func isWitness(_ peer: PeerID) -> Bool { members.contains { $0.id == peer && $0.isWitness } }

    public enum Step: UInt8, Hashable, Sendable, CaseIterable {
        /// A new member gets the log, and has no vote yet.
        case join = 1
        /// It has caught up, and gets its vote. With an operator's act, its site or witness changes instead: peers of
        /// wire version 8 refuse any further step, and take the members from any known one.
        case vote
        case leave
        /// A quorum knows that it has left, so it stops.
        case release
    }

    /// The same members, of whom only this one has a vote.
    func reduced(to survivor: PeerID) -> GroupMembers {
        var next = self
        for index in members.indices { next.members[index].isLearner = members[index].id != survivor }
        (next.quorum, next.departing) = (1, nil)
        return next
    }

    func placing(_ peer: PeerID, site: String?, isWitness: Bool) -> GroupMembers {
        var next = self
        for index in members.indices where members[index].id == peer {
            (next.members[index].site, next.members[index].isWitness) = (site, isWitness)
        }
        return next
    }

    /// The members after the step; nil if the step is not possible now.
    func after(_ step: Step, of member: Member) -> GroupMembers? {
        guard departing?.id == (step == .release ? member.id : nil) else { return nil }
        var next = self
        let at = members.firstIndex { $0.id == member.id }
        switch step {
        case .join:
            guard member.id > highestID, members.count < Self.most, !members.contains(where: \.isLearner) else {
                return nil
            }
            next.members.append(member)
            next.members[members.count].isLearner = true
            next.highestID = member.id
        case .vote:
            guard let at, members[at].isLearner else { return nil }
            next.members[at].isLearner = false
        case .leave:
            guard let at, members[at].isLearner || voters.count > Self.fewestVoters else { return nil }
            next.departing = next.members.remove(at: at)
        case .release: next.departing = nil
        }
        // The configured quorum stays until the number of voters changes.
        if next.voters.count != voters.count { next.quorum = next.voters.count / 2 + 1 }
        return next
    }
}

extension GroupState {
    /// Whether the peer leads only if no other can: it is in maintenance, or has no nodeos.
    /// - Parameter first: the members that the group began with.
    public func hasLowPriority(_ peer: PeerID, first: GroupMembers) -> Bool {
        maintenance[peer] != nil || (members ?? first).isWitness(peer)
    }
}

/// The payload of an entry of the kind `members`.
public struct MemberChange: Hashable, Sendable {
    /// The entry of the previous change, or 0. This change is refused if another one came in between.
    public var expects: LogIndex
    public var step: GroupMembers.Step
    public var peer: PeerID
    /// All members after it.
    public var members: GroupMembers
    /// In milliseconds since 1970, by the clock of the peer that wrote it.
    public var at: Int64
    /// Who asked for it; nil for what a group does by itself.
    public var act: OperatorAct?
}

extension MemberChange: BinaryCodable {
    private static let version: UInt8 = 1

    public func encode(to out: inout BinaryEncoder) {
        out.byte(Self.version)
        out.number(expects)
        out.byte(step.rawValue)
        out.value(peer)
        out.value(members)
        out.value(at)
        out.optional(act)
    }

    public init(from input: inout BinaryDecoder) throws {
        try require(input.byte() == Self.version)
        try self.init(
            expects: input.number(), step: require(GroupMembers.Step(rawValue: input.byte())), peer: input.value(),
            members: input.value(), at: input.value(), act: input.optional())
    }
}

extension GroupMembers: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.number(UInt64(quorum))
        out.value(highestID)
        out.number(UInt64(linked.count))
        for member in linked.sorted(by: { $0.id < $1.id }) {
            out.value(member.id)
            out.text(member.address)
            out.text(member.api)
            out.text(member.site ?? "")
            out.flags(member.isWitness, member.isLearner, member == departing)
        }
    }

    public init(from input: inout BinaryDecoder) throws {
        try self.init([], quorum: input.count(atMost: Self.most))
        highestID = try input.value()
        for _ in try 0..<input.count(atMost: Self.most) {
            var member = try Member(id: input.value(), address: input.text(), api: input.text(), site: input.text())
            try require(member.id <= highestID && linked.allSatisfy { $0.id < member.id })
            if member.site == "" { member.site = nil }
            let flags = try input.flags(count: 3)
            member.isWitness = flags[0]
            member.isLearner = flags[1]
            if flags[2] {
                try require(departing == nil)
                departing = member
            } else {
                members.append(member)
            }
        }
        try require(quorum > voters.count / 2 && quorum <= voters.count)
    }
}
