// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// An error's name, its HTTP status and its meaning.
public struct ErrorKind: Hashable, Sendable {
    public let name: String
    public let status: Int
    /// One sentence: what happened, what is known now, what to do.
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

    // The request is at fault.
    public static let malformedRequest = Self(
        "malformed_request", 400, "The request cannot be understood; nothing was done; correct it.")
    public static let malformedBlock = Self(
        "malformed_block", 400,
        "The bytes are not a packed signed_block; nothing was appended; send the block as the chain packs it.")
    public static let unauthorized = Self(
        "unauthorized", 401, "The call needs a token; nothing was done; give one that is configured.")
    public static let forbidden = Self(
        "forbidden", 403, "This token or address may not make this call; nothing was done; use an operator's token.")
    public static let misdirected = Self(
        "misdirected_request", 421, "The request names a host that this API is not; nothing was done; use its address.")
    public static let notFound = Self("not_found", 404, "There is nothing at this path; check its spelling.")
    public static let blockNotFound = Self(
        "block_not_found", 404, "The block is no longer, or not yet, in this peer's log; ask the chain, or wait for it."
    )
    public static let methodNotAllowed = Self(
        "method_not_allowed", 405, "The path does not take this method; nothing was done; see Allow.")
    public static let requestTimeout = Self(
        "request_timeout", 408, "The request did not arrive whole in time; nothing was done; send it again.")
    public static let waitTimeout = Self(
        "wait_timeout", 408, "The block was not committed within the time given; ask again.")
    public static let transactionUnknown = Self(
        "transaction_unknown", 408,
        "Whether a block will hold it is unknown; ask /v1/prodha/transaction, or send the same one again.")
    public static let bodyTooLarge = Self(
        "body_too_large", 413, "The body is over the limit of this call; nothing was done.")
    public static let headersTooLarge = Self(
        "headers_too_large", 431, "The head of the request is over the limit; nothing was done.")

    // The group's state does not allow the request.
    public static let notLeader = Self("not_leader", 409, "This peer does not lead; nothing was done; ask the leader.")
    public static let noQuorum = Self(
        "no_quorum", 409, "The group has no quorum; nothing was done; bring back the peers that are down.")
    public static let epochChanged = Self(
        "epoch_changed", 409,
        "The region's epoch is not the expected one; nothing was done; look at what changed and decide again.")
    public static let busy = Self(
        "busy", 409,
        "Another change, or a hand-over, is under way; nothing was done; wait for its end and send it again.")
    public static let switchRunning = Self(
        "switch_running", 409,
        "Another switch between regions has begun and not ended; nothing was done; see it through first, with "
            + "failover --resume or --rollback.")
    public static let noSuchSwitch = Self(
        "no_such_switch", 409,
        "The switch that this is a step of is not, or no longer, open in this region; nothing was done.")
    public static let otherRegionActive = Self(
        "other_region_active", 409,
        "Another region says that it is active; nothing was done; use failover, which stops it first.")
    public static let otherRegionSilent = Self(
        "other_region_silent", 409,
        "Another region cannot be asked whether it is active; nothing was done; reach it, or force the switch.")
    public static let baseRefused = Self(
        "base_refused", 409, "The region cannot go on from that block; nothing was done; see the message.")
    public static let transferRefused = Self(
        "transfer_refused", 409, "The other peer could not take over; nothing was done; leadership stays.")
    public static let memberRefused = Self(
        "member_refused", 409, "The members of the group cannot be changed in this way; nothing was done.")
    public static let maintenanceRefused = Self(
        "maintenance_refused", 409,
        "No other peer could lead; nothing was done; end another peer's maintenance, or bring one up, first.")
    public static let transferFailed = Self(
        "transfer_failed", 409, "The other peer did not take over in time; ask status which peer leads now.")
    public static let unknownPeer = Self(
        "unknown_peer", 409, "The group has no such peer; nothing was done; see its configuration.")
    public static let outcomeUnknown = Self(
        "outcome_unknown", 409, "Leadership was lost on the way; whether it was done is unknown; ask the new leader.")

    // This peer is at fault.
    public static let internalError = Self(
        "internal_error", 500, "This peer could not serve the request; its log says why.")
    public static let overloaded = Self(
        "overloaded", 503, "This peer is overloaded; nothing was done; send it again.")
    public static let tooManyConnections = Self(
        "too_many_connections", 503,
        "All connections of this peer are taken; nothing was done; close some and try again.")
    public static let unhealthy = Self(
        "unhealthy", 503, "The peer is not in the state that was asked for; the reason is in details.")

    // The peer to which the request was forwarded is at fault.
    public static let peerUnreachable = Self(
        "peer_unreachable", 502,
        "This peer cannot reach the one that was asked for; nothing was done; ask that one, or by way of another.")
    public static let peerSilent = Self(
        "peer_silent", 504,
        "The peer that was asked for gave no answer; whether it was done is unknown; check prodha status.")

    /// All errors, for the reference. Those of `commit_block` come last, and repeat three of the names.
    public static let catalogue: [ErrorKind] =
        [
            malformedRequest, malformedBlock, unauthorized, forbidden, misdirected, notFound, blockNotFound,
            methodNotAllowed, requestTimeout, waitTimeout, transactionUnknown, bodyTooLarge, headersTooLarge, notLeader,
            noQuorum, epochChanged, busy, switchRunning, noSuchSwitch, otherRegionActive, otherRegionSilent,
            baseRefused, transferRefused, maintenanceRefused, memberRefused, transferFailed, unknownPeer,
            outcomeUnknown, internalError, overloaded, tooManyConnections, unhealthy, peerUnreachable, peerSilent,
        ] + CommitBlockReason.known.map(\.error)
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
