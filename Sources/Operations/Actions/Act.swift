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
    public enum Kind: String, Hashable, Sendable {
        case done
        /// It was so already.
        case unchanged
        /// Nothing was done.
        case refused
        /// It was tried, and things are as before.
        case failed
        case unknown
        /// The operator did not wait for it; nothing was done.
        case interrupted
        /// Nobody could be asked; nothing was done.
        case unreachable
        /// The command itself makes no sense here.
        case usage
        /// The peer wants another token, or one at all.
        case denied

        public var exitCode: Int32 {
            switch self {
            case .done, .unchanged: 0
            case .failed: 1
            case .refused: 3
            case .unknown: 5
            case .usage: 64
            case .unreachable: 69
            case .denied: 77
            case .interrupted: 130
            }
        }
    }

    public var kind: Kind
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
    public var facts: [Tree.Field]

    init(
        _ kind: Kind, reason: String? = nil, _ message: String, operation: String, region: String? = nil,
        activeRegion: String? = nil, facts: [Tree.Field] = []
    ) {
        self.activeRegion = activeRegion
        self.kind = kind
        self.reason = reason
        self.message = message
        self.operation = operation
        self.region = region
        self.facts = facts
    }

    public var document: Tree {
        .map([
            .init("schema_version", .integer(1)), .init("outcome", .string(kind.rawValue)),
            .init("reason", Tree(reason)), .init("message", .string(message)), .init("operation", .string(operation)),
            .init("region", Tree(region)), .init("active_region", Tree(activeRegion)),
            .init("exit_code", .integer(Int64(kind.exitCode))), .init("facts", .map(facts)),
        ])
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
