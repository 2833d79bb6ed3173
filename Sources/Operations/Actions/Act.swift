// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

/// A change that an operator requests from one group. `ActRunner` carries it out.
public enum Act: Hashable, Sendable {
    case pause, resume
    /// - Parameter takeOver: where the nodeos that produces now listens. The region becomes active when that one ends.
    case activate(takeOver: HostPort? = nil)
    case deactivate
    /// Without a peer, the leader chooses the best one, within `site` if that is given.
    case transfer(to: PeerName?, site: String? = nil)
    case maintenance(PeerName, isOn: Bool)
    /// Confirms that no other region is producing.
    case confirm
    /// - Parameter replacing: the member that is to be removed afterwards.
    case addMember(MemberAddRequest, replacing: PeerName? = nil)
    /// - Parameter isForced: proceeds even if the remaining reachable peers are not a quorum.
    case removeMember(PeerName, isForced: Bool = false)
    /// An empty site means none; nil leaves a value as it is.
    case setMember(PeerName, site: String?, isWitness: Bool?)

    public var name: String {
        switch self {
        case .pause: "pause"
        case .resume: "resume"
        case .activate: "activate"
        case .deactivate: "deactivate"
        case .setMember: "member-set"
        case .transfer: "transfer"
        case .maintenance: "maintenance"
        case .confirm: "confirm"
        case .addMember: "member-add"
        case .removeMember: "member-remove"
        }
    }
}

/// A peer as the operator names it: by id, by `region/id`, or by address.
public typealias PeerName = String

public struct ActOutcome: Hashable, Sendable {
    public var kind: OutcomeKind
    /// The error's name; nil when all is well.
    public var reason: String?
    /// One or two sentences.
    public var message: String
    public var operation: String
    /// The region that was to be changed.
    public var region: String?
    /// The region that was active before the act, if one is known.
    public var activeRegion: String?
    /// Facts for scripts.
    public var facts: Tree

    public var document: Tree {
        [
            "schema_version": 1, "outcome": kind.rawValue, "reason": reason, "message": message, "operation": operation,
            "region": region, "active_region": activeRegion, "exit_code": kind.exitCode, "facts": facts,
        ]
    }
}

extension OperatorAct {
    /// "by alice@bp1 at 12:00:00Z: new disk".
    public func attribution(isDated: Bool = true) -> String {
        let name = who.isEmpty ? from : who
        return "by \(printable(name.isEmpty ? "somebody" : name))" + (isDated ? " at \(at)" : "")
            + (reason.isEmpty ? "" : " (\(printable(reason)))")
    }
}
