// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// The result of one status request.
public struct StatusReply: Hashable, Sendable {
    public var target: PeerTarget
    public var outcome: Result<PeerAnswer, PeerFailure>

    public init(target: PeerTarget, outcome: Result<PeerAnswer, PeerFailure>) {
        self.target = target
        self.outcome = outcome
    }

    public var answer: PeerAnswer? { try? outcome.get() }
    public var failure: PeerFailure? { if case .failure(let failure) = outcome { failure } else { nil } }

    /// The target, with the region and id from its answer.
    public var identifiedTarget: PeerTarget {
        guard let peer = answer?.status.peer else { return target }
        return PeerTarget(region: peer.region, id: peer.id, api: target.api, origin: target.origin)
    }
}

/// A peer's status, and when it arrived.
public struct PeerAnswer: Hashable, Sendable {
    public var status: StatusDocument
    /// The peer's cached statuses of the other peers.
    public var known: [KnownStatus]
    /// By this machine's clock.
    public var at: UTCInstant
    /// Includes the time to connect.
    public var roundTrip: Milliseconds

    /// How many milliseconds the peer's clock is ahead of this machine's, accurate to half the round trip.
    public var clockOffset: Double {
        Double(status.peer.time.unixMilliseconds) - (Double(at.unixMilliseconds) - roundTrip.value / 2)
    }

    public init(status: StatusDocument, known: [KnownStatus] = [], at: UTCInstant, roundTrip: Milliseconds) {
        self.status = status
        self.known = known
        self.at = at
        self.roundTrip = roundTrip
    }

    package var id: Int { status.peer.id }
    package var term: UInt64 { status.raft.term }
    package var members: [Int] { (status.peers.map(\.id) + [id]).sorted() }
    package var leaderID: Int? { status.knownLeader }
}

/// Why a peer returned no status.
public enum PeerFailure: Error, Hashable, Sendable, CustomStringConvertible {
    case refused
    /// The connection failed, but was not refused.
    case cannotConnect(String)
    case noAnswer(withinMS: Int64)
    /// Its API listens on loopback only, so its peer port was tried, with this error.
    case portUnreachable(String)
    /// Its API listens on loopback only, and no peer has a link to it, although its peer port answers.
    case unlinked
    /// The connection closed in the middle of the answer, or before it.
    case brokenOff
    /// The answer is not a status.
    case garbage(String)
    /// `name` is nil unless the body is one of prodha's error documents.
    case httpError(status: Int, name: String?, message: String)
    case otherSchemaVersion(Int)
    case outdated(OutdatedVersion)
    /// A different peer answers at this address.
    case someoneElse(region: String, id: Int)
    /// This client does not support the API's URL.
    case cannotBeCalled(String)
    /// Other peers list this member, but its API address is unknown.
    case notListed

    /// The name in JSON and TSV output.
    public var name: String { texts.name }
    public var message: String { texts.message }
    public var description: String { printable(message) }
    /// Describes the peer in the headline.
    package var adjective: String { texts.adjective }

    private var texts: (name: String, adjective: String, message: String) {
        switch self {
        case .refused: ("connection_refused", "unreachable", "connection refused")
        case .cannotConnect(let text): ("cannot_connect", "unreachable", text)
        case .noAnswer(let limit): ("no_answer", "unreachable", "no answer within \(limit) ms")
        case .portUnreachable(let text): ("cannot_connect", "unreachable", "peer port: \(text)")
        case .unlinked: ("cannot_connect", "not linked", "its peer port answers")
        case .brokenOff: ("broken_off", "unreadable", "the answer broke off; is it http or https?")
        case .garbage(let what): ("garbage", "unreadable", "not a status: \(what)")
        case .httpError(let status, let name?, _):
            ("http_error", isDenial ? "refusing the token" : "unreadable", "HTTP \(status) \(name)")
        case .httpError(let status, nil, _): ("http_error", "unreadable", "HTTP \(status)")
        case .otherSchemaVersion(let number):
            (
                "other_schema_version", "unreadable",
                "it speaks schema version \(number), this tool \(SchemaVersion.current.number)"
            )
        case .outdated(let version): ("outdated_version", "too old", "it \(version)")
        case .someoneElse(let region, let id): ("someone_else", "not found", "peer \(id) of \(region) answers there")
        case .cannotBeCalled(let text): ("cannot_be_called", "not asked", text)
        case .notListed: ("not_listed", "not asked", "the file does not list it")
        }
    }

    package var outdatedVersion: OutdatedVersion? { if case .outdated(let version) = self { version } else { nil } }

    package static let remedyForDenial: String =
        "use sudo on a peer's machine, set PRODHA_TOKEN or PRODHA_TOKEN_FILE to a token from the peers' api.token_file, or give --cert"

    /// The token is missing or was rejected.
    public var isDenial: Bool {
        guard case .httpError(_, let name?, _) = self else { return false }
        return [ErrorKind.unauthorized.name, ErrorKind.forbidden.name].contains(name)
    }

    /// A firewall in front of the API can cause it, whether or not the peer runs.
    package var mayBeOfFirewall: Bool {
        switch self {
        case .refused, .cannotConnect, .noAnswer: true
        default: false
        }
    }

    /// The peer sent nothing at all.
    package var isSilence: Bool {
        switch self {
        case .refused, .cannotConnect, .noAnswer, .notListed, .portUnreachable: true
        // A proxy reports that its upstream is down.
        case .httpError(502...504, name: nil, _): true
        case .brokenOff, .garbage, .httpError, .otherSchemaVersion, .outdated, .someoneElse, .cannotBeCalled, .unlinked:
            false
        }
    }
}

/// The results of one round of status requests.
public struct Inspection: Hashable, Sendable {
    /// One report per peer, in the order of the file.
    public var reports: [StatusReply]
    /// The configuration file's `leader_election_quorum_size`, keyed by the file's own region.
    public var quorumInFile: [String: Int]
    /// Nil unless the command has looked for this machine's peer.
    package var localPeer: MachinePeer?
    /// The peers whose peer ports the command has asked.
    package var triedPorts: [PeerTarget] = []

    /// Peers that were removed from their group are left out, unless they still answer. So are regions that were removed.
    public init(reports: [StatusReply], quorumInFile: [String: Int] = [:]) {
        let members = Dictionary(grouping: reports, by: \.target.region).compactMapValues(\.changedMembers)
        let shared: StatusDocument.SharedState? = reports.latestShared?.shared
        self.reports = reports.filter { report in
            if let shared, let region = report.target.region {
                if shared.removedRegions.contains(region), region != reports.first?.target.region { return false }
                let isRemoved: Bool = report.target.id.map { shared.removedPeers.contains("\(region)/\($0)") } ?? false
                // A region's own log knows best, if any of its peers answers.
                if isRemoved, !reports.contains(where: { $0.target.region == region && $0.answer != nil }) {
                    return false
                }
            }
            guard report.answer == nil, let id = report.target.id, let members = members[report.target.region] else {
                return true
            }
            return members.members.contains { $0.id == id }
        }
        self.quorumInFile = quorumInFile
    }
}

extension StatusDocument {
    package var hasChangedMembers: Bool { raft.membersIndex > 0 }
}

extension [StatusReply] {
    /// The status of a peer that knows the latest change of the shared configuration. Nil if there was none.
    package var latestShared: StatusDocument? { compactMap(\.answer?.status).latestShared }

    /// The members after the latest change that any peer has applied. Nil if they never changed.
    package var changedMembers: MembersDocument? {
        compactMap(\.answer?.status).filter(\.hasChangedMembers)
            .max { $0.raft.membersIndex < $1.raft.membersIndex }.map { MembersDocument($0) }
    }
}
