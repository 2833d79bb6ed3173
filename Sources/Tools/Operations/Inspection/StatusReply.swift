// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import HTTP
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

    var id: Int { status.peer.id }
    var term: UInt64 { status.raft.term }
    var members: [Int] { (status.peers.map(\.id) + [id]).sorted() }
    /// The leader according to this peer. Its own role takes precedence over its `leader_id`.
    var leaderID: Int? { status.raft.role == .leader ? id : status.raft.leaderID >= 0 ? status.raft.leaderID : nil }
}

extension StatusDocument {
    private struct Schema: Document {
        var schemaVersion: SchemaVersion
    }

    private struct Program: Document {
        struct Peer: DocumentPart {
            var version: String
        }

        var peer: Peer
    }

    /// Checks the versions first, because a status of another one may lack members that this one requires.
    init(supported json: some Collection<UInt8>) throws(PeerFailure) {
        if let schema: SchemaVersion = try? Schema(json: json).schemaVersion, schema != .current {
            throw .otherSchemaVersion(schema.number)
        }
        if let outdated: OutdatedVersion = try? OutdatedVersion(Program(json: json).peer.version) {
            throw .outdated(outdated)
        }
        do { try self.init(json: json) } catch { throw .garbage("\(error)") }
    }
}

/// Why a peer returned no status.
public enum PeerFailure: Error, Hashable, Sendable {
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
    /// Describes the peer in the headline.
    var adjective: String { texts.adjective }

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

    var outdatedVersion: OutdatedVersion? { if case .outdated(let version) = self { version } else { nil } }

    /// The token is missing or was rejected.
    public var isDenial: Bool {
        guard case .httpError(_, let name?, _) = self else { return false }
        return [ErrorKind.unauthorized.name, ErrorKind.forbidden.name].contains(name)
    }

    /// A firewall in front of the API can cause it, whether or not the peer runs.
    var mayBeOfFirewall: Bool {
        switch self {
        case .refused, .cannotConnect, .noAnswer: true
        default: false
        }
    }

    /// The peer sent nothing at all.
    var isSilence: Bool {
        switch self {
        case .refused, .cannotConnect, .noAnswer, .notListed, .portUnreachable: true
        // A proxy reports that its upstream is down.
        case .httpError(502...504, name: nil, _): true
        case .brokenOff, .garbage, .httpError, .otherSchemaVersion, .outdated, .someoneElse, .cannotBeCalled, .unlinked:
            false
        }
    }
}

extension PeerFailure: CustomStringConvertible {
    public var description: String { printable(message) }

    init(_ error: any Error, timeoutMS: Int64) {
        switch error as? HTTPClientError {
        case nil: self = error as? PeerFailure ?? .cannotConnect("\(error)")
        case .badURL(let text): self = .cannotBeCalled(text)
        case .notPassedOn(let text): self = .cannotConnect(text)
        case .cannotConnect(let failure):
            self =
                switch failure.kind {
                case .refused: .refused
                case .timedOut: .noAnswer(withinMS: timeoutMS)
                case .unknownHost: .cannotConnect("host name not known")
                case .other: .cannotConnect(failure.reason)
                }
        case .noAnswer, .cancelled: self = .noAnswer(withinMS: timeoutMS)
        case .closedEarly: self = .brokenOff
        case .badAnswer(let what): self = .garbage("not HTTP (\(what))")
        case .answerTooLarge(let limit): self = .garbage("over \(limit) bytes")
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
    var localPeer: PeerPorts.LocalPeer?
    /// The peers whose peer ports the command has asked.
    var triedPorts: [PeerTarget] = []

    /// Peers that were removed from their group are left out, unless they still answer.
    public init(reports: [StatusReply], quorumInFile: [String: Int] = [:]) {
        let members = Dictionary(grouping: reports, by: \.target.region).compactMapValues(\.changedMembers)
        self.reports = reports.filter { report in
            guard report.answer == nil, let id = report.target.id, let members = members[report.target.region] else {
                return true
            }
            return members.members.contains { $0.id == id }
        }
        self.quorumInFile = quorumInFile
    }
}
