// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import HTTP
import NIOCore
import NIOHTTP1
import Networking
import Vocabulary

/// Authenticates and authorizes requests to the API.
struct Access {
    /// The authenticated identity of a caller.
    enum Caller: Hashable {
        case nobody
        case reader(name: String)
        case `operator`(name: String)
        /// Has a certificate from the authority in `api.tls.client_ca_file`.
        case certificate(subject: String)
        /// Connected through the unix socket, whose file mode controls access.
        case user(LocalAccount?)
        /// Is root or this peer's own user, on loopback. That counts only where no credentials are configured.
        case account(LocalAccount)
        /// Has the certificate of a peer in `regions`.
        case peer
        /// Was authenticated by the peer that forwarded the request.
        case vouched

        var hasCredentials: Bool {
            switch self {
            case .nobody, .account, .peer: false
            case .reader, .operator, .certificate, .user, .vouched: true
            }
        }

        /// How the caller authenticated, for the history.
        var proof: String? {
            switch self {
            // A voucher includes this in its `from`.
            case .nobody, .vouched, .peer: nil
            case .reader(let name), .operator(let name): name.isEmpty ? "token" : "token of \(name)"
            // The distinguishing part of a subject is at its end.
            case .certificate(let subject): "certificate \(subject.suffix(80))"
            case .user(nil): "unix socket"
            case .user(let account?): "unix socket, \(account)"
            case .account(let account): "\(account)"
            }
        }
    }

    enum Verdict: Hashable {
        case permitted(Caller)
        /// The route needs a token, and the request has none.
        case tokenMissing
        /// The request has an unknown token.
        case tokenWrong
        /// No credentials are configured, and the caller is neither root nor this peer's own user.
        case wrongAccount
        /// The caller is known but lacks the permission.
        case forbidden
    }

    /// The permission and origin of a caller, as stated by the peer that forwarded its request.
    struct Voucher {
        var permission: Permission
        var from: String
        /// The caller showed no credentials to the forwarding peer.
        var isAnonymous = false
    }

    var operators: TokenList?
    var readers: TokenList?
    var groupTokens: GroupTokens = GroupTokens()
    /// The hash of this machine's `RootToken`, which works here even before the group knows it.
    var rootTokenHash: String?
    /// Operators can authenticate by a client certificate or by the unix socket.
    var hasOtherAuthentication = false

    var servesRemoteClients = false

    /// Otherwise the API is on loopback, and the caller's account decides.
    var hasCredentials: Bool { operators != nil || readers != nil || hasOtherAuthentication }

    static func load(_ configuration: Configuration) throws -> Access {
        let operators = try configuration.tokenFile.map { try TokenList(file: $0) }
        let readers = try configuration.readTokenFile.map { try TokenList(file: $0, isOfGroup: true) }
        if let operators, let readers, operators.sharesToken(readers) {
            throw PlainError(
                "\(configuration.readTokenFile ?? ""): a token of it is also in \(configuration.tokenFile ?? ""): "
                    + "who may read could also operate")
        }
        return Access(
            operators: operators, readers: readers, rootTokenHash: rootTokenHash(of: configuration),
            hasOtherAuthentication: configuration.apiTLS?.clientCAFile != nil || configuration.apiUnixSocket != nil,
            servesRemoteClients: configuration.servesRemoteClients)
    }

    static func rootTokenHash(of configuration: Configuration) -> String? {
        RootToken(tokenFile: configuration.tokenFile, secretFile: configuration.rootSecretFile).map {
            tokenHash($0.text.utf8)
        }
    }

    func verdict(_ need: Permission, _ request: Request) -> Verdict {
        if case .nothing = need { return .permitted(.nobody) }
        if let voucher = request.voucher as? Voucher {
            // A peer without credentials must not be a way around this one's.
            if voucher.isAnonymous, hasCredentials, need.covers(.inspecting) { return .tokenMissing }
            return voucher.permission.covers(need) ? .permitted(.vouched) : .forbidden
        }
        let certified: Caller? = request.certified as? Caller
        if need == .chain, servesRemoteClients || request.origin.isLocal || certified == .peer {
            return .permitted(.nobody)
        }
        if need == .peering, request.origin.isLocal || certified == .peer { return .permitted(.nobody) }
        if request.origin == .unixSocket { return .permitted(.user(request.clientAccount)) }
        if let certified, certified != .peer { return .permitted(certified) }
        let authorization = request.headers["authorization"]
        if !hasCredentials, request.origin.isLocal {
            if let account = request.clientAccount, account.isPrivileged { return .permitted(.account(account)) }
            if need == .reading { return .permitted(.nobody) }
            // Only a token of the group can be valid here.
            if authorization.first.flatMap(caller) == nil { return .wrongAccount }
        }
        guard let header = authorization.first else {
            // Local callers may read without a token.
            if case .reading = need, request.origin.isLocal { return .permitted(.nobody) }
            return .tokenMissing
        }
        guard authorization.count == 1, let caller = caller(header) ?? root(of: request) else { return .tokenWrong }
        if case .operating = need, case .reader = caller { return .forbidden }
        return .permitted(caller)
    }

    /// Whether the caller has proved who it is, so that its request need not wait among unauthenticated ones.
    func isTrusted(_ request: Request) -> Bool {
        let isAnonymous: Bool
        if let voucher = request.voucher as? Voucher {
            guard voucher.permission.covers(.inspecting) else { return false }
            isAnonymous = voucher.isAnonymous
        } else {
            guard case .permitted(let caller) = verdict(.inspecting, request) else { return false }
            isAnonymous = !caller.hasCredentials
        }
        // A proxy may run as root, so an account does not speak for what any client may ask.
        return !isAnonymous
            || !hasCredentials && Self.guardedPaths.contains(ForwardedPath(request.path)?.path ?? request.path)
    }

    private static let guardedPaths = Set(Endpoints.all.filter { $0.permission.covers(.reading) }.map(\.path))

    /// The caller's highest permission, for forwarding its request. It is at least `reading`.
    func permission(of request: Request) -> (Permission, Caller) {
        // Browsers may not change anything.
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
        let presented: ArraySlice<UInt8> = Array(authorization.utf8).dropFirst(scheme.utf8.count)
        // Always compare with both lists, so that the timing reveals nothing.
        let (asOperator, asReader) = (operators?.owner(of: presented), readers?.owner(of: presented))
        let ofFiles: Caller? = asOperator.map { .operator(name: $0.name) } ?? asReader.map { .reader(name: $0.name) }
        return groupTokens.caller(with: presented, ofFiles: ofFiles)
    }

    /// Each peer that root's commands call sees that token. So it counts only from the group's own machines, and is of no
    /// use to whoever holds a machine that has been removed.
    private func root(of request: Request) -> Caller? {
        guard let hash = request.headers.first(name: RootToken.header).map({ tokenHash($0.utf8) }),
            request.origin.isLocal || request.certified as? Caller == .peer
                || request.remoteAddress.map(groupTokens.isOfPeer) == true
        else { return nil }
        return hash == rootTokenHash ? .operator(name: "root") : groupTokens.root(withHash: hash)
    }
}

/// Counts the requests with a wrong token. They are refused at once: `Token.length` rules out guessing, and a client would take a
/// slow refusal for an outage.
struct WrongTokens {
    private(set) var count: UInt64 = 0
    private var warnings = WarningLimiter(interval: .seconds(60))

    /// Counts one. Once a minute, returns the number of wrong tokens since the last warning.
    mutating func add(at now: ContinuousClock.Instant) -> Int? {
        count += 1
        return warnings.pass("", at: now).map { $0 + 1 }
    }
}

extension Request {
    /// The caller's address, for logs and the history.
    var originText: String {
        if let voucher = voucher as? Access.Voucher { return voucher.from }
        return origin == .unixSocket ? "this machine" : remoteAddress?.plainHost ?? "?"
    }
}
