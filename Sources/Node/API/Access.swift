// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Configuration
import HTTP
import Logging
import NIOCore
import Raft
import Transport

/// Who may make which call of the API.
struct Access {
    /// What a call needs.
    enum Need {
        /// Nothing: whether the peer is well, and nodeos's own calls, whose transactions carry their signatures.
        case nothing
        /// To see.
        case reading
        /// To see what is not for everybody on the machine either: a log, a configuration.
        case inspecting
        /// To change something.
        case operating
    }

    /// Who makes a call, as far as it was proved.
    enum Caller: Hashable {
        case nobody
        case reader(name: String)
        case `operator`(name: String)
        /// By a certificate of the authority that `api.tls.client_ca_file` names.
        case certificate(subject: String)
        /// By the unix socket, whose file says who may.
        case user(UInt32?)
        /// Another peer of the group says who it is, and what it may.
        case vouched

        var isReader: Bool { if case .reader = self { true } else { false } }

        /// How the caller proved who it is, for the log of what was done; nil: not at all.
        var proof: String? {
            switch self {
            // Who vouches says all, in the place of the address.
            case .nobody, .vouched: nil
            case .reader(let name), .operator(let name): name.isEmpty ? "token" : "token of \(name)"
            // What tells them apart stands at the end.
            case .certificate(let subject): "certificate \(subject.suffix(80))"
            case .user(nil): "unix socket"
            case .user(let id?): "unix socket, uid \(id)"
            }
        }
    }

    enum Verdict: Hashable {
        case permitted(Caller)
        /// No token was shown where one is needed.
        case tokenMissing
        /// What was shown is none of the tokens.
        case tokenWrong
        /// A token, and not one for this call.
        case notForThis
    }

    /// What another peer of the group says of a caller whose call it passes on.
    struct Voucher {
        var permission: ForwardedCall.Permission
        var from: String

        func covers(_ need: Need) -> Bool {
            switch (need, permission) {
            case (.nothing, _), (.reading, _), (_, .operating), (.inspecting, .inspecting): true
            case (.inspecting, .reading), (.operating, .reading), (.operating, .inspecting): false
            }
        }
    }

    var operators: TokenList?
    var readers: TokenList?
    /// Operators can authenticate by a client certificate or by the unix socket.
    var hasOtherDoor = false

    /// Everybody who can reach the API may make every request.
    var isOpen: Bool { operators == nil && readers == nil && !hasOtherDoor }

    static func load(_ configuration: Configuration) throws -> Access {
        let operators = try configuration.tokenFile.map(TokenList.init(file:))
        let readers = try configuration.readTokenFile.map(TokenList.init(file:))
        if let operators, let readers, operators.hasTokenOf(readers) {
            throw TokenFileError(
                path: configuration.readTokenFile ?? "",
                problem: "a token of it is also in \(configuration.tokenFile ?? ""): who may read could also operate")
        }
        return Access(
            operators: operators, readers: readers,
            hasOtherDoor: configuration.apiTLS?.clientCAFile != nil || configuration.apiUnixSocket != nil)
    }

    func verdict(_ need: Need, _ request: Request) -> Verdict {
        if case .nothing = need { return .permitted(.nobody) }
        if let voucher = request.voucher as? Voucher {
            return voucher.covers(need) ? .permitted(.vouched) : .notForThis
        }
        if request.origin == .unixSocket { return .permitted(.user(request.clientUser)) }
        if let subject = request.clientSubject { return .permitted(.certificate(subject: subject)) }
        if isOpen { return .permitted(.nobody) }
        let authorization = request.headers["authorization"]
        guard let header = authorization.first else {
            // Who is on the machine may look. To change something more is needed there too.
            if case .reading = need, request.origin.isLocal { return .permitted(.nobody) }
            return .tokenMissing
        }
        guard authorization.count == 1, let caller = caller(header) else { return .tokenWrong }
        if case .operating = need, caller.isReader { return .notForThis }
        return .permitted(caller)
    }

    /// The most that the caller of this one may do, who may read.
    func permission(of request: Request) -> (ForwardedCall.Permission, Caller) {
        // What changes something is not for browsers.
        if !request.isFromABrowser, case .permitted(let caller) = verdict(.operating, request) {
            return (.operating, caller)
        }
        if case .permitted(let caller) = verdict(.inspecting, request) { return (.inspecting, caller) }
        if case .permitted(let caller) = verdict(.reading, request) { return (.reading, caller) }
        return (.reading, .nobody)
    }

    private func caller(_ authorization: String) -> Caller? {
        let scheme = "bearer "
        guard authorization.prefix(scheme.count).lowercased() == scheme else { return nil }
        let shown = authorization.utf8.dropFirst(scheme.utf8.count)
        // Both are compared, whichever it is.
        let (asOperator, asReader) = (operators?.owner(of: shown), readers?.owner(of: shown))
        return asOperator.map { .operator(name: $0.name) } ?? asReader.map { .reader(name: $0.name) }
    }
}

/// Who shows wrong tokens waits for the answer, so that trying many takes long.
struct WrongTokens {
    static let delay = TimeAmount.seconds(1)
    /// Calls that wait so at once. More are answered at once, as too many.
    static let most = 64

    private(set) var waiting = 0
    private(set) var count: UInt64 = 0
    private var complaints = Complaints(interval: .seconds(60))

    /// False: too many wait already.
    mutating func begin() -> Bool {
        count += 1
        guard waiting < Self.most else { return false }
        waiting += 1
        return true
    }

    mutating func end() { waiting -= 1 }

    /// How many there were since the last line of the log, when it is time for one: once a minute.
    mutating func complaint(at now: Instant) -> Int? {
        complaints.pass("token", at: .uptimeNanoseconds(UInt64(now.nanoseconds))).map { $0 + 1 }
    }
}

extension NodeAPI {
    func guarded(_ need: Access.Need, _ handler: @escaping Handler) -> Router.Handler {
        guarded(need) { request, _ in try handler(request) }
    }

    /// Runs `handler` only for authorized callers, and turns the errors that it throws into responses.
    func guarded(
        _ need: Access.Need, _ handler: @escaping (Request, Access.Caller) throws -> Answer
    ) -> Router.Handler {
        { request in
            do {
                // Following a link must not change anything.
                if need == .operating, request.isFromABrowser {
                    throw Rejection(.forbidden, "browsers may not make this call; nothing was done")
                }
                switch node.access.verdict(need, request) {
                // The router serves HEAD wherever it serves GET.
                case .permitted where need == .operating && request.method == .HEAD:
                    throw Rejection(.forbidden, "a HEAD request must not change anything; nothing was done")
                case .permitted(let caller): return try handler(request, caller)
                case .tokenMissing: throw Rejection(.unauthorized)
                case .notForThis: throw Rejection(.forbidden)
                case .tokenWrong: return refuseToken(request)
                }
            } catch {
                // Any other error means that the body, or a value in it, could not be parsed.
                return answer((error as? Rejection ?? .malformed("\(error)")).response)
            }
        }
    }

    /// A call that no call of this API is, whatever it asks for: one that a page in a browser makes, or that names another
    /// host. nil when all is well.
    func refusalOfStrangers(_ request: Request) -> Response? {
        if request.isFromAPage {
            return .error(.forbidden, message: "web pages may not call this API; nothing was done")
        }
        // Load balancers name the service that they check for, or themselves.
        guard !request.path.hasPrefix(Self.healthPath), let name = node.settings.apiNames.foreignName(in: request)
        else { return nil }
        return .error(
            .misdirected,
            message: "this API is not called \(printable(name)); nothing was done; use its address, or add the name to "
                + "api.host_names")
    }

    private func refuseToken(_ request: Request) -> EventLoopFuture<Response> {
        let response = Response.error(.unauthorized, message: "the token is none of this peer's; nothing was done")
        if let times = node.wrongTokens.complaint(at: Clock.now()) {
            node.logger.warning(
                "a call of the API with a wrong token, \(printable(request.path)) from \(request.originText)\(times > 1 ? "; \(times) in all lately" : "")"
            )
        }
        guard node.wrongTokens.begin() else { return answer(.error(.overloaded, message: "too many wrong tokens")) }
        return node.eventLoop.assumeIsolated().scheduleTask(in: WrongTokens.delay) { node.wrongTokens.end() }
            .futureResult.map { response }
    }
}

extension Request {
    /// Where the caller is, in words.
    var originText: String {
        if let voucher = voucher as? Access.Voucher { return voucher.from }
        return switch origin {
        case .unixSocket: "this machine"
        case .loopback, .network, .unknown: remoteAddress?.ipAddress ?? "?"
        }
    }
}
