// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// An error's name, its HTTP status and its meaning.
public struct ErrorKind: Hashable, Sendable {
    public let name: String
    public let status: Int
    /// What happened and, unless it is obvious, what to do.
    public let what: String

    public init(name: String, status: Int, what: String) {
        self.name = name
        self.status = status
        self.what = what
    }
}

extension CommitBlockReason {
    public var error: ErrorKind { ErrorKind(name: rawValue, status: 409, what: message) }
}

extension ErrorKind {
    private init(_ name: String, _ status: Int, _ what: String) { self.init(name: name, status: status, what: what) }

    /// An error after which the caller knows that the request has had no effect.
    private static func refusal(_ name: String, _ status: Int, _ reason: String, remedy: String? = nil) -> Self {
        Self(name, status, withoutEffect(reason, remedy: remedy) + ".")
    }

    // The request is at fault.
    public static let malformedRequest: Self = refusal("malformed_request", 400, "The request is invalid")
    public static let malformedBlock: Self = refusal("malformed_block", 400, "This is not a packed signed_block")
    public static let unauthorized: Self = refusal("unauthorized", 401, "The call needs a valid token")
    public static let forbidden: Self = refusal("forbidden", 403, "The call needs an operator")
    public static let misdirected: Self = refusal(
        "misdirected_request", 421, "The host name is not this API's", remedy: "use its address")
    public static let notFound = Self("not_found", 404, "There is no such path.")
    public static let blockNotFound = Self(
        "block_not_found", 404, "The block is not yet, or no longer, in this peer's log.")
    public static let methodNotAllowed: Self = refusal(
        "method_not_allowed", 405, "The method is wrong", remedy: "see Allow")
    public static let requestTimeout: Self = refusal(
        "request_timeout", 408, "The request arrived too slowly", remedy: "send it again")
    public static let waitTimeout = Self("wait_timeout", 408, "The block was not committed in time; ask again.")
    public static let transactionUnknown = Self(
        "transaction_unknown", 408, "The outcome is unknown; ask /v1/prodha/transaction, or send the same one again.")
    public static let bodyTooLarge: Self = refusal("body_too_large", 413, "The body is too large")
    public static let headersTooLarge: Self = refusal("headers_too_large", 431, "The headers are too large")

    // The group's state does not allow the request.
    public static let notLeader: Self = refusal("not_leader", 409, "This peer does not lead", remedy: "ask the leader")
    public static let noQuorum: Self = refusal(
        "no_quorum", 409, "There is no quorum", remedy: "start the missing peers")
    public static let epochChanged: Self = refusal(
        "epoch_changed", 409, "The region has changed meanwhile", remedy: "check it and decide again")
    public static let busy: Self = refusal("busy", 409, "Another change is in progress", remedy: "try again")
    public static let switchRunning: Self = refusal(
        "switch_running", 409, "Another switch is open", remedy: "use failover --resume or --rollback")
    public static let noSuchSwitch: Self = refusal("no_such_switch", 409, "That switch is not open here")
    public static let otherRegionActive: Self = refusal(
        "other_region_active", 409, "Another region is active", remedy: "use failover")
    public static let otherRegionSilent: Self = refusal(
        "other_region_silent", 409, "Another region does not answer", remedy: "reach it, or force the switch")
    public static let blocksArrive: Self = refusal(
        "blocks_arrive", 409, "The producer's blocks arrive from elsewhere", remedy: "stop their signer")
    public static let baseRefused: Self = refusal("base_refused", 409, "The region cannot continue from that block")
    public static let transferRefused: Self = refusal("transfer_refused", 409, "That peer cannot take over")
    public static let memberRefused: Self = refusal("member_refused", 409, "The members cannot change in this way")
    public static let configurationRefused: Self = refusal(
        "configuration_refused", 409, "The shared configuration cannot change in this way")
    public static let maintenanceRefused: Self = refusal(
        "maintenance_refused", 409, "No other peer could lead", remedy: "make one available first")
    public static let snapshotRefused: Self = refusal(
        "snapshot_refused", 409, "This peer's nodeos must not make a snapshot now")
    public static let requestRefused: Self = refusal("request_refused", 409, "This peer cannot ask root for that")
    public static let transferFailed = Self(
        "transfer_failed", 409, "That peer did not take over in time; check prodha status.")
    public static let unknownPeer: Self = refusal("unknown_peer", 409, "The group has no such peer")
    public static let outcomeUnknown = Self(
        "outcome_unknown", 409, "Leadership was lost, so the outcome is unknown; ask the new leader.")

    // This peer is at fault.
    public static let internalError = Self("internal_error", 500, "The outcome is unknown; see this peer's log.")
    public static let overloaded: Self = refusal("overloaded", 503, "This peer is overloaded", remedy: "try again")
    public static let tooManyConnections: Self = refusal(
        "too_many_connections", 503, "All connections are taken", remedy: "close some")
    public static let noActiveRegion = Self(
        "no_active_region", 503, "No active region takes the transaction; nothing was sent; try again, or elsewhere.")
    public static let unhealthy = Self("unhealthy", 503, "The health check failed.")

    // The peer to which the request was forwarded is at fault.
    public static let peerUnreachable: Self = refusal(
        "peer_unreachable", 502, "The call could not be forwarded", remedy: "ask another peer")
    public static let peerSilent = Self(
        "peer_silent", 504, "The forwarded call got no answer, so the outcome is unknown; check prodha status.")

    /// All errors, for the reference. Those of `commit_block` come last, and repeat three of the names.
    public static let catalogue: [ErrorKind] =
        [
            malformedRequest, malformedBlock, unauthorized, forbidden, misdirected, notFound, blockNotFound,
            methodNotAllowed, requestTimeout, waitTimeout, transactionUnknown, bodyTooLarge, headersTooLarge, notLeader,
            noQuorum, epochChanged, busy, switchRunning, noSuchSwitch, otherRegionActive, otherRegionSilent,
            blocksArrive, baseRefused, transferRefused, maintenanceRefused, memberRefused, configurationRefused,
            snapshotRefused, requestRefused,
            transferFailed,
            unknownPeer,
            outcomeUnknown, internalError, overloaded, tooManyConnections, noActiveRegion, unhealthy, peerUnreachable,
            peerSilent,
        ] + CommitBlockReason.known.map(\.error)

    /// Whether nothing was done, and the same request to the leader may soon succeed without anybody's help.
    public static func isTemporary(_ name: String) -> Bool {
        [notLeader, busy, overloaded, tooManyConnections].contains { $0.name == name }
            || name == CanProduceReason.termNotApplied.rawValue
    }
}

/// An error in nodeos's form.
public struct ErrorDocument: Document {
    public struct Details: Codable, Hashable, Sendable {
        public var name: String
        public var what: String
        /// Values for scripts, such as `leader_id` or `epoch`.
        public var details: [String: JSONValue]
    }

    /// The HTTP status.
    public var code: Int
    /// Describes this occurrence of the error.
    public var message: String
    public var error: Details

    /// - Parameter message: nil for the kind's own sentence.
    public init(_ kind: ErrorKind, message: String? = nil, details: [String: JSONValue] = [:]) {
        code = kind.status
        self.message = message ?? kind.what
        error = Details(name: kind.name, what: kind.what, details: details)
    }
}

extension ErrorDocument.Details {
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        name = try container.decode(String.self, forKey: .name)
        what = try container.decodeIfPresent(String.self, forKey: .what) ?? ""
        // nodeos's own errors have a list here.
        let details = try container.decodeIfPresent(JSONValue.self, forKey: .details)
        switch details {
        case .object(let members): self.details = members
        case .null, nil: self.details = [:]
        case .some(let other): self.details = ["details": other]
        }
    }
}
