// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

/// Something that an operator wants of a region's group.
public enum Act: Hashable, Sendable {
    case pause, resume
    /// To that peer, or to the best one, of that site or of any.
    case transfer(to: PeerName?, site: String? = nil)
    case maintenance(PeerName, isOn: Bool)
    /// The operator's word that no other region produces.
    case confirm
    /// - Parameter replacing: the member that is to be removed afterwards.
    case addMember(MemberAddRequest, replacing: PeerName? = nil)
    /// - Parameter isForced: although the others that answer are no quorum then.
    case removeMember(PeerName, isForced: Bool = false)

    /// As the command is called.
    public var name: String {
        switch self {
        case .pause: "pause"
        case .resume: "resume"
        case .transfer: "transfer"
        case .maintenance: "maintenance"
        case .confirm: "confirm"
        case .addMember: "member-add"
        case .removeMember: "member-remove"
        }
    }
}

/// A peer as an operator calls it: its id, `region/id`, or where it is reached.
public struct PeerName: Hashable, Sendable {
    public var text: String
    public init(_ text: String) { self.text = text }
}

/// What became of an act.
public struct ActOutcome: Hashable, Sendable {
    public var kind: OutcomeKind
    /// The error's name; nil when all is well.
    public var reason: String?
    /// One or two sentences.
    public var message: String
    public var operation: String
    /// The region that was to be changed.
    public var region: String?
    /// The region that was active before; nil: none is known to have been.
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

extension ActDocument {
    /// "by alice@bp1 at 12:00:00Z: new disk".
    public func words(isDated: Bool = true) -> String {
        let name = who.isEmpty ? from : who
        return "by \(printable(name.isEmpty ? "somebody" : name))" + (isDated ? " at \(at)" : "")
            + (reason.isEmpty ? "" : " (\(printable(reason)))")
    }
}

extension Tree {
    /// The members of an object.
    var fields: [Field] { if case .map(let fields) = self { fields } else { [] } }

    /// Appends the members of `other` to this object, replacing those with the same key.
    func updated(with other: Tree) -> Tree {
        .map(fields.filter { field in !other.fields.contains { $0.key == field.key } } + other.fields)
    }
}
