// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// A turn that is over, as the event `turn` has it.
struct TurnMessage: DocumentPart {
    /// Its first slot.
    var at: UTCInstant
    var slots: Int
    var made: Int
    /// Nil if nodeos cannot report it.
    var kept: Int?
    /// Why blocks were lost, as a name and as a sentence. Both are nil for a full turn.
    var cause: String?
    var explanation: String?

    /// The same on all peers.
    var id: Int64 { at.unixMilliseconds }
}

/// A change of leader after a fault, as the event `failover` has it.
struct FailoverMessage: DocumentPart {
    /// The term that began.
    var term: UInt64
    var from: Int
    var leader: Int
    var reason: String

    /// The same on all peers, and far below the id of any turn.
    var id: Int64 { Int64(clamping: term) }
}

/// An event for people, which one peer sends for the whole group.
enum GroupMessage: Hashable {
    case began(CheckMessage)
    case ended(CheckMessage)
    case turn(TurnMessage)
    case failover(FailoverMessage)

    var type: EventType {
        switch self {
        case .began, .ended: .check
        case .turn: .turn
        case .failover: .failover
        }
    }

    var text: String {
        switch self {
        case .began(let check): return "\(check.severity): \(check.finding); remedy: \(check.remedy)"
        case .ended(let check): return "resolved: \(check.finding)"
        case .failover(let failover):
            let again: String = failover.leader == failover.from ? " again" : ""
            return "failover: peer \(failover.leader) leads\(again), because \(failover.reason)"
        case .turn(let turn):
            let kept = turn.kept.map { ", \($0) kept" } ?? ", as far as one peer can see"
            let cause = turn.explanation.map { ": \($0)" } ?? ""
            return "turn of \(turn.at): \(turn.made) of \(turn.slots) blocks made\(kept)\(cause)"
        }
    }

    var details: [String: JSONValue] {
        func number(_ value: Int?) -> JSONValue { value.map { .integer(Int64($0)) } ?? .null }
        switch self {
        case .began(let check), .ended(let check):
            return [
                "state": self == .began(check) ? "began" : "ended", "name": .string(check.name),
                "peer": number(check.peers.count > 1 ? nil : check.peer), "peers": .array(check.peers.map(number)),
                "severity": .string(check.severity), "finding": .string(check.finding),
                "remedy": .string(check.remedy),
            ]
        case .failover(let failover):
            return [
                "term": JSONValue(failover.term), "from": number(failover.from), "leader_id": number(failover.leader),
                "reason": .string(failover.reason),
            ]
        case .turn(let turn):
            return [
                "began_at": .string("\(turn.at)"), "slots": number(turn.slots), "made": number(turn.made),
                "kept": number(turn.kept), "cause": turn.cause.map(JSONValue.string) ?? .null,
            ]
        }
    }
}
