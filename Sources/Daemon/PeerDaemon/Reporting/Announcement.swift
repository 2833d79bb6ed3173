// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Logging
import Raft
import RegionRules
import ReplicatedState
import Vocabulary

/// A line of the log, and an event with the same text and details.
struct Announcement {
    var type: EventType
    var text: String
    var details: [String: JSONValue]
    var level: Logger.Level

    init(_ type: EventType, _ text: String, _ details: [String: JSONValue] = [:], level: Logger.Level = .notice) {
        self.type = type
        self.text = text
        self.details = details
        self.level = level
    }

    /// - Parameter id: this peer.
    static func of(_ notice: Notice, at id: PeerID) -> Announcement? {
        switch notice {
        case .becameLeader(let term):
            Self(.role, "peer \(id) leads", ["term": JSONValue(term), "leader_id": JSONValue(id)])
        case .lostLeadership(let term, let reason):
            Self(.role, "peer \(id) stepped down: \(reason.text)", ["term": JSONValue(term)])
        case .leaderChanged(let peer, _) where peer == id: nil
        case .leaderChanged(let peer, let term):
            Self(
                .role, peer.map { "peer \(id) follows peer \($0)" } ?? "peer \(id) knows no leader",
                ["term": JSONValue(term), "leader_id": peer.map { JSONValue($0) } ?? -1],
                level: peer == nil ? .info : .notice)
        case .leaseAcquired(let term): Self(.lease, "peer \(id) holds the lease", ["term": JSONValue(term)])
        case .transferEnded(let peer, let outcome):
            Self(.transfer, "transfer to peer \(peer): \(outcome.text)", ["peer": JSONValue(peer)])
        case .voteGained(let term):
            Self(.peer, "peer \(id) has a vote from term \(term) on", ["term": JSONValue(term)])
        case .writesLost(let has, let remembered, let peer):
            Self(
                .peer,
                """
                the data directory of peer \(id) has lost writes: it ends with write \(has), and peer \(peer) was told of \
                write \(remembered). Files were truncated, or an old copy was restored. The peer has no vote until it has \
                caught up with the group; check its disk
                """, level: .critical)
        }
    }

    static func of(dropped heights: ClosedRange<UInt32>, because obstacle: LogRetention.Obstacle, at id: PeerID)
        -> Announcement
    {
        let reason: String =
            switch obstacle {
            case .limitReached: "the log has reached its limit"
            case .diskNearlyFull: "its disk is nearly full"
            }
        return Self(
            .nodeos,
            """
            peer \(id) has dropped blocks \(heights.lowerBound) to \(heights.upperBound) from its log, because \(reason). \
            Fewer than two working nodeos report them as irreversible, so one disk may have the only copy: bring a second \
            nodeos up to date, see prodha status
            """,
            [
                "dropped_from": .integer(Int64(heights.lowerBound)),
                "dropped_through": .integer(Int64(heights.upperBound)),
            ],
            level: .error)
    }

    static func of(refused entry: Entry, because refusal: String) -> Announcement {
        Self(
            .commit, "entry \(entry.index), \(entry.kind.name), did not fit and changed nothing: \(refusal)",
            ["index": JSONValue(entry.index), "term": JSONValue(entry.term)], level: .warning)
    }

    static func of(_ change: RegionChange, at index: LogIndex, in region: String) -> Announcement {
        Self(
            .region, "region \(region) is \(change.activity)\(change.isPaused ? ", paused" : "")",
            (change.act?.details ?? [:]).merging([
                "epoch": JSONValue(change.epoch), "state": .string(change.activity.description),
                "paused": .bool(change.isPaused), "index": JSONValue(index),
            ]) { $1 })
    }

    static func of(_ change: MemberChange) -> Announcement {
        let what =
            switch change.step {
            case .join: "joins the group, and has no vote yet"
            case .vote:
                change.act == nil ? "has caught up, and its vote counts" : "has another address, site or witness"
            case .leave: "is removed from the group"
            case .release: "is no longer needed, and stops"
            }
        return Self(
            .member, "peer \(change.peer) \(what)",
            (change.act?.details ?? [:]).merging([
                "peer": JSONValue(change.peer), "quorum_size": .integer(Int64(change.members.quorum)),
            ]) { $1 })
    }

    static func of(_ record: Record, in region: String) -> Announcement? {
        switch record {
        case .maintenance(let peer, let isOn, let act):
            Self(
                .maintenance, "maintenance of peer \(peer) \(isOn ? "begins" : "ends")",
                act.details.merging(["peer": JSONValue(peer), "on": .bool(isOn)]) { $1 })
        case .transfer(let peer, let act):
            Self(
                .transfer, "leadership is to go to peer \(peer)", act.details.merging(["peer": JSONValue(peer)]) { $1 })
        case .confirm(_, let act): Self(.region, "an operator confirms that no other region is active", act.details)
        case .switchBegins(let begun):
            Self(
                .region, "a switch begins: \(begun.summary)",
                begun.act.details.merging(["switch": .string(begun.id)]) { $1 })
        case .switchEnds(let end):
            Self(
                .region, "the switch is \(end.isDone ? "done" : "rolled back"): \(end.summary)",
                ["switch": .string(end.id)])
        case .leftBehind(let report, _, _):
            Self(
                .region, "region \(region) was superseded: \(report.forkText)",
                ["by": .string(report.name), "their_epoch": JSONValue(report.activatedEpoch)])
        // `ConfigurationSync` announces a change when the peer first hears of it.
        case .leads, .transferFailed, .configuration: nil
        }
    }
}

extension OperatorAct {
    var details: [String: JSONValue] {
        ["operation": .string(operation), "who": .string(who), "from": .string(from), "reason": .string(reason)]
    }
}

extension JSONValue {
    init(_ number: UInt64) { self = .integer(Int64(clamping: number)) }
    init(_ epoch: Epoch) { self.init(epoch.number) }
    init(_ peer: PeerID) { self = .integer(Int64(peer.value)) }

    /// The value as it appears in a log line.
    var plainText: String {
        switch self {
        case .null: "null"
        case .bool(let value): "\(value)"
        case .integer(let value): "\(value)"
        case .number(let value): "\(value)"
        case .string(let value): value
        case .array(let values): values.map(\.plainText).joined(separator: ",")
        case .object(let members):
            members.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.plainText)" }.joined(separator: ",")
        }
    }
}

extension LossReason {
    var text: String {
        switch self {
        case .higherTerm(let term): "term \(term) has begun"
        case .quorumLost: "no quorum answered"
        case .stalled: "one slow peer stalled commits; a new term can continue without it"
        case .handOverFailed: "it had given up its lease, and its successor did not take over"
        case .storageBlocked: "its disk is full or hangs"
        case .resigned: "the other peers need a new term, because it is a witness or was away"
        case .renewed: "it begins a new term, in which another peer has its vote"
        case .retired: "it is shutting down"
        case .writesLost: "its disk has lost writes"
        case .notAMember: "it is not a member of the group any more"
        }
    }
}

extension TransferOutcome {
    var text: String {
        switch self {
        case .leaderIs(let peer): "peer \(peer) leads"
        case .targetBehind: "it did not catch up in time; leadership stays"
        case .notLeader: "this peer does not lead"
        case .notAMember: "no such peer in this group"
        case .targetUnreachable: "it cannot be reached; leadership stays"
        case .targetHasNoVote: "it has no vote yet, because it started without data; leadership stays"
        case .targetIsWitness: "it is a witness, which has no nodeos; leadership stays"
        case .busy: "another transfer is under way"
        case .unknown: "the lease was given up, and no other leader is known yet"
        }
    }
}
