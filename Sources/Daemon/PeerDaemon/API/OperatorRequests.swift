// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import RegionRules
import ReplicatedState
import Vocabulary

// What all routes that change the replicated state have in common: they parse the body, record who is asking, and
// translate a refusal into an error document.

/// The error response with which a handler rejects a request.
struct Rejection: Error {
    let response: Response

    init(_ kind: ErrorKind, _ message: String? = nil, details: [String: JSONValue] = [:]) {
        response = .error(kind, message: message, details: details)
    }

    static func malformed(_ message: String) -> Rejection { Rejection(.malformedRequest, message) }
}

extension APISection {
    /// Parses and checks the body of an operator's request, and gives `handler` the change and who asks for it.
    func operation<Body, Result>(
        _ endpoint: OperatorEndpoint<Body, Result>, _ handler: @escaping (Body, OperatorAct) throws -> Answer<Result>
    ) -> ServedEndpoint {
        func parse(_ request: Request, _ caller: Access.Caller) throws -> Answer<Result> {
            let bytes = Array(request.body.readableBytesView)
            let body = try OperatorRequest<Body>(json: bytes.isEmpty ? Array("{}".utf8) : bytes)
            try body.metadata.validate()
            let record = act(request, caller, body.metadata)
            guard record.automaticChange == nil else {
                throw Rejection.malformed("this who and operation mark prodha's own changes; choose another operation")
            }
            return try handler(body.change, record)
        }
        return serve(endpoint, withCaller: parse)
    }

    /// Records who makes a request, and from where.
    func act(_ request: Request, _ caller: Access.Caller, _ metadata: RequestMetadata = .init()) -> OperatorAct {
        OperatorAct(
            operation: metadata.operation ?? String(UInt64.random(in: .min ... .max), radix: 16),
            who: metadata.who ?? "",
            from: request.originText + (caller.proof.map { " (\($0))" } ?? ""), reason: metadata.reason ?? "",
            at: Clock.unixMilliseconds())
    }

    func requireLeadership() throws {
        if let refusal = group.replica.refusalOfRequests { throw rejection(for: refusal) }
    }

    /// The history's record of an earlier request with the same operation id. Such a request is not repeated.
    func earlier(_ act: OperatorAct) -> History.Item? { group.replica.state.history.item(of: act.operation) }

    /// A rejection that also tells the caller which peer leads.
    func rejection(_ kind: ErrorKind, _ message: String? = nil) -> Rejection {
        Rejection(kind, message, details: ["leader_id": .integer(group.replica.leaderID)])
    }

    func rejection(for refusal: ChangeRefusal) -> Rejection {
        switch refusal {
        case .notLeader: rejection(.notLeader)
        case .termNotApplied: rejection(CommitBlockReason(.termNotApplied).error)
        case .busy: rejection(.busy)
        case .noBase(let why): rejection(.busy, why)
        case .doesNotFit(.epochChanged(let epoch)): Rejection(.epochChanged, details: ["epoch": JSONValue(epoch)])
        case .doesNotFit(.switchRunning): Rejection(.switchRunning, details: openSwitchDetails)
        case .doesNotFit(.noSuchSwitch): Rejection(.noSuchSwitch, details: openSwitchDetails)
        case .member(let why): rejection(.memberRefused, "\(why)")
        case .doesNotFit(let refusal):
            Rejection(.busy, "the group has changed since the request was made (\(refusal)); check prodha status")
        }
    }

    func rejection(for refusal: RegionRules.Refusal) -> Rejection {
        switch refusal {
        case .group(let refusal): rejection(for: refusal)
        case .malformed(let why): Rejection.malformed(why)
        case .objection(let kind, let why): rejection(kind, why)
        }
    }

    func memberRefused(_ why: String) -> Rejection { rejection(.memberRefused, withoutEffect(why)) }

    /// The response when leadership was lost before the change was known to be committed.
    func outcomeUnknown<Content>(_ act: OperatorAct) -> APIReply<Content> {
        .error(
            .outcomeUnknown,
            message: "whether it was done is unknown; look for the operation \(act.operation) in the history",
            details: ["leader_id": .integer(group.replica.leaderID), "operation": .string(act.operation)])
    }

    private var openSwitchDetails: [String: JSONValue] {
        guard let open = group.replica.state.region.openSwitch else { return [:] }
        return [
            "switch": .string(open.id), "from": .string(open.from), "to": .string(open.to),
            "who": .string(open.act.who), "began_at": .string(open.act.at.description),
        ]
    }
}

extension RequestMetadata {
    fileprivate func validate() throws {
        let fields = [
            ("operation", operation, OperatorAct.longestName), ("who", who, OperatorAct.longestName),
            ("reason", reason, OperatorAct.longestReason),
        ]
        for case (let name, let text?, let limit) in fields {
            guard text.utf8.count <= limit else { throw Rejection.malformed("\(name) is over \(limit) bytes") }
            guard text.isLine(ofAtMost: limit) else {
                throw Rejection.malformed("operation, who and reason are each one line of text")
            }
        }
        if operation == "" { throw Rejection.malformed("operation is empty") }
    }
}
