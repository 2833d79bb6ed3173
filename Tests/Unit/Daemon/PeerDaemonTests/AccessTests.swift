import APITypes
import Foundation
import HTTP
// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Logging
import NIOCore
import NIOHTTP1
import Networking
import Raft
import Testing
import Vocabulary

@testable import Configuration
@testable import PeerDaemon
@testable import Transport

/// The permissions that tokens, certificates and the unix socket grant.
@Suite struct AccessTests {
    private static let operatorToken = "operator-0123456789"
    private static let readToken = "reader-0123456789-abc"

    private func file(_ text: String, mode: Int = 0o600) throws -> String {
        let file = FileManager.default.temporaryDirectory.appending(path: "prodha-token-\(UUID())")
        try Data(text.utf8).write(to: file)
        try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: file.path)
        return file.path
    }

    private func access(_ operators: String?, _ readers: String?) throws -> Access {
        Access(
            operators: try operators.map { try TokenList(file: file($0)) },
            readers: try readers.map { try TokenList(file: file($0)) })
    }

    @Test func onlyAProofLetsARequestPassUnauthenticatedOnes() throws {
        func isTrusted(_ access: Access, _ path: String, _ token: String? = nil) -> Bool {
            let headers = token.map { [("authorization", "Bearer \($0)")] } ?? []
            return access.isTrusted(
                Request(method: .GET, path: path, headers: .init(headers), origin: .loopback, clientAccount: root))
        }
        let (guarded, open) = (try access(Self.operatorToken, Self.readToken), try access(nil, nil))
        let tokens = [Self.operatorToken, Self.readToken, "wrong-0123456789-wrong", nil]
        #expect(tokens.map { isTrusted(guarded, Endpoints.status.path, $0) } == [true, true, false, false])
        #expect(isTrusted(open, Endpoints.commitBlock.path) && !isTrusted(open, "/v1/chain/send_transaction"))
    }

    @Test func theGroupAddsTokensAndRevokesThoseOfFilesButNotRoots() throws {
        var access = try access(Self.operatorToken, nil)
        access.rootTokenHash = tokenHash("own".utf8)
        let items: [SharedConfiguration.Item] = [
            .token(hash: tokenHash(Self.operatorToken.utf8), name: "", .revoked),
            .token(hash: tokenHash("alice".utf8), name: "alice", .operating),
            .token(hash: tokenHash("grafana".utf8), name: "grafana", .reading),
            .rootToken(.init(region: "default", id: 2), hash: tokenHash("present".utf8)),
            .rootToken(.init(region: "default", id: 3), hash: tokenHash("removed".utf8)),
            .rootToken(.init(region: "gone", id: 1), hash: tokenHash("abroad".utf8)),
            .peer(.init(region: "default", id: 3), nil, certificateName: "default-3"),
        ]
        let act = OperatorAct(operation: "op", who: "", from: "", reason: "", at: 1)
        access.groupTokens = GroupTokens(.init(SharedConfiguration().entries(for: items, act)), in: Configuration())
        func verdict(_ token: String, root: String? = nil, from origin: ClientOrigin = .loopback) -> Access.Verdict {
            let headers = [("authorization", "Bearer \(token)")] + (root.map { [(RootToken.header, $0)] } ?? [])
            return access.verdict(
                .operating, Request(method: .POST, path: "/", headers: .init(headers), origin: origin))
        }
        #expect(verdict("alice") == .permitted(.operator(name: "alice")) && verdict("grafana") == .forbidden)
        #expect(verdict(Self.operatorToken) == .tokenWrong)
        let roots = ["own", "present", "removed", "abroad", "guessed"].map { verdict(Self.operatorToken, root: $0) }
        let permitted: [Access.Verdict] = ["root", "root at default/2"].map { .permitted(.operator(name: $0)) }
        #expect(roots == permitted + [.tokenWrong, .tokenWrong, .tokenWrong])
        #expect(verdict(Self.operatorToken, root: "present", from: elsewhere) == .tokenWrong)
        #expect(verdict("present") == .tokenWrong)
    }

    @Test func clientsOfTheChainCannotReadTheSharedConfiguration() throws {
        var access = try access(Self.operatorToken, nil)
        access.servesRemoteClients = true
        var request = Request(method: .GET, path: Endpoints.regionConfiguration.path, origin: elsewhere)
        #expect(access.verdict(Endpoints.regionConfiguration.permission, request) == .tokenMissing)
        request.certified = Access.Caller.peer
        #expect(access.verdict(Endpoints.regionConfiguration.permission, request) == nobody)
    }

    private func verdicts(
        _ access: Access, _ headers: [String] = [], from origin: ClientOrigin = .loopback, subject: String? = nil,
        user: UInt32? = nil
    ) -> [Access.Verdict] {
        var request = Request(method: .GET, path: "/", headers: .init(headers.map { ("authorization", $0) }))
        request.certified = subject.map { Access.Caller.certificate(subject: $0) }
        request.clientAccount = user.map(LocalAccount.init)
        request.origin = origin
        return [Permission.nothing, .reading, .operating].map { access.verdict($0, request) }
    }

    private let nobody = Access.Verdict.permitted(.nobody)
    private let root = LocalAccount(id: 0)
    private let elsewhere = ClientOrigin.network([10, 0, 0, 1])

    /// Another peer forwards a call with its caller's permission. This peer's own credentials then do not apply.
    @Test func aForwardedCallHasThePermissionOfItsCaller() throws {
        let closed = try access(Self.operatorToken, Self.readToken)
        let needs = [Permission.nothing, .reading, .inspecting, .operating]
        for (permission, most) in [(Permission.reading, 2), (.inspecting, 3), (.operating, 4)] {
            var request = Request(method: .GET, path: "/")
            request.origin = .network([10, 0, 0, 1])
            request.voucher = Access.Voucher(permission: permission, from: "alice")
            let permitted = needs.filter {
                if case .permitted = closed.verdict($0, request) { true } else { false }
            }
            #expect(permitted.count == most, "\(permission): \(permitted)")
        }
    }

    @Test func eachCallNeedsItsToken() throws {
        let both = try access("bob " + Self.operatorToken + "\n", Self.readToken)
        let (asOperator, asReader) = ("Bearer \(Self.operatorToken)", "bearer \(Self.readToken)")
        for origin in [.loopback, elsewhere, .unknown] {
            let bob = Access.Verdict.permitted(.operator(name: "bob"))
            #expect(verdicts(both, [asOperator], from: origin) == [nobody, bob, bob])
            #expect(
                verdicts(both, [asReader], from: origin) == [nobody, .permitted(.reader(name: "")), .forbidden])
            for wrong in [
                asOperator + "x", String(asOperator.dropLast()), "Basic \(Self.operatorToken)", "Bearer ", "",
                "Bearer  \(Self.operatorToken)", Self.operatorToken, "Bearer \(Self.operatorToken.uppercased())",
                asOperator + " ", "Bearer bob \(Self.operatorToken)",
            ] {
                #expect(verdicts(both, [wrong], from: origin) == [nobody, .tokenWrong, .tokenWrong], "\(wrong)")
            }
            // Two tokens in one request are ambiguous.
            #expect(verdicts(both, [asOperator, asReader], from: origin)[2] == .tokenWrong)
        }
        #expect(verdicts(both, from: .loopback) == [nobody, nobody, .tokenMissing])
        #expect(verdicts(both, from: elsewhere) == [nobody, .tokenMissing, .tokenMissing])
        #expect(verdicts(both, from: .unknown) == [nobody, .tokenMissing, .tokenMissing])
        // With a reader's token alone nobody operates.
        let readOnly = try access(nil, Self.readToken)
        #expect(verdicts(readOnly, [asOperator])[2] == .tokenWrong)
        #expect(verdicts(readOnly, [asReader])[2] == .forbidden)
        #expect(verdicts(readOnly)[2] == .tokenMissing)
    }

    @Test func withoutCredentialsOnlyRootAndTheOwnUserChangeAnything() throws {
        for user in [0, geteuid()] {
            let account = Access.Verdict.permitted(.account(LocalAccount(id: user)))
            #expect(verdicts(Access(), user: user) == [nobody, account, account])
            #expect(verdicts(try access(Self.operatorToken, nil), user: user)[2] == .tokenMissing)
        }
        for user in [geteuid() + 1, nil] { #expect(verdicts(Access(), user: user) == [nobody, nobody, .wrongAccount]) }
        // A reload has removed the tokens of an API that listens on the network.
        #expect(verdicts(Access(), from: elsewhere) == [nobody, .tokenMissing, .tokenMissing])
    }

    @Test func anotherHostNeedsCredentialsForTheChainUnlessClientsAreWanted() throws {
        var access = try access(Self.operatorToken, Self.readToken)
        var request = Request(method: .GET, path: "/", origin: elsewhere)
        #expect(access.verdict(.chain, request) == .tokenMissing)
        #expect(access.verdict(.chain, Request(method: .GET, path: "/", origin: .loopback)) == nobody)
        request.certified = Access.Caller.peer
        #expect(
            [.chain, .reading, .operating].map { access.verdict($0, request) } == [
                nobody, .tokenMissing, .tokenMissing,
            ])
        #expect(!access.isTrusted(request))
        // A peer passes its caller's token on.
        request.headers = ["authorization": "Bearer \(Self.readToken)"]
        #expect(access.verdict(.reading, request) == .permitted(.reader(name: "")))
        request.certified = nil
        #expect(access.verdict(.chain, request) == .permitted(.reader(name: "")))
        access.servesRemoteClients = true
        #expect(access.verdict(.chain, Request(method: .GET, path: "/", origin: elsewhere)) == nobody)
    }

    @Test func aCertificateOrTheSocketIsAsGoodAsAToken() throws {
        for access in [try access(Self.operatorToken, Self.readToken), Access(hasOtherAuthentication: true)] {
            let alice = Access.Verdict.permitted(.certificate(subject: "/CN=alice"))
            #expect(verdicts(access, from: elsewhere, subject: "/CN=alice") == [nobody, alice, alice])
            let user = Access.Verdict.permitted(.user(LocalAccount(id: 1000)))
            #expect(verdicts(access, from: .unixSocket, user: 1000) == [nobody, user, user])
            // Once any authentication is configured, anonymous callers are restricted.
            #expect(verdicts(access, from: .loopback) == [nobody, nobody, .tokenMissing])
            #expect(verdicts(access, from: elsewhere) == [nobody, .tokenMissing, .tokenMissing])
        }
    }

    @Test func everyTokenHasItsOwner() throws {
        let one = "first-token-0123456789"
        let two = "second-token-0123456789"
        let three = "third-token-0123456789"
        let list = try TokenList(file: file("# people\nalice \(one)\r\n\n  bob@x\t\(two)\n\(three)"))
        #expect(list.owners.map(\.name) == ["alice", "bob@x", ""])
        for (token, name) in [(one, "alice"), (two, "bob@x"), (three, "")] {
            #expect(list.owner(of: token.utf8)?.name == name)
        }
        #expect(list.owner(of: "alice".utf8) == nil && list.owner(of: "alice \(one)".utf8) == nil)
        #expect(Access.Caller.operator(name: "alice").proof == "token of alice")
    }

    @Test(arguments: [
        ("", 0o600, "no token"), ("\n# nothing\n", 0o600, "no token"), ("short", 0o600, "line 1 is no token"),
        ("alice operator-0123456789\nx", 0o600, "line 2 is no token"),
        ("one blank too many 0123456789", 0o600, "line 1 is no token"),
        ("ä0123456789012345678", 0o600, "line 1 is no token"), ("ä operator-0123456789", 0o600, "line 1 is no token"),
        (String(repeating: "n", count: 65) + " operator-0123456789", 0o600, "line 1 is no token"),
        (String(repeating: "x", count: 513), 0o600, "line 1 is no token"),
        ("a operator-0123456789\nb operator-0123456789", 0o600, "line 2 has the name or the token"),
        ("a operator-0123456789\na operator-012345678X", 0o600, "line 2 has the name or the token"),
        ("operator-0123456789", 0o640, "chmod 600"), ("operator-0123456789", 0o604, "chmod 600"),
        ("operator-0123456789", 0o700, "chmod 600"),
    ])
    func anInvalidOrWorldReadableTokenFileIsRefused(_ text: String, _ mode: Int, _ words: String) throws {
        let path = try file(text, mode: mode)
        let error = #expect(throws: PlainError.self) { try TokenList(file: path) }
        #expect(error?.description.contains(words) == true && error?.description.contains(path) == true, "\(error)")
        for word in text.split(whereSeparator: \.isWhitespace) where word.count > 10 {
            #expect(error?.description.contains(word) == false, "the error does not contain the token")
        }
    }

    @Test func filesAreBounded() throws {
        let lines = (0..<65).map { "name\($0) operator-0123456789-\($0)" }
        #expect(try TokenList(file: file(lines.dropLast().joined(separator: "\n"))).owners.count == 64)
        #expect(throws: PlainError.self) { try TokenList(file: file(lines.joined(separator: "\n"))) }
        #expect(throws: PlainError.self) { try TokenList(file: file(String(repeating: "#", count: 1 << 20))) }
    }

    @Test func aMissingOrIrregularTokenFileIsReported() {
        #expect(throws: PlainError("/nowhere: No such file or directory")) {
            try TokenList(file: "/nowhere")
        }
        #expect(throws: PlainError("/tmp: it is not a regular file")) {
            try TokenList(file: "/tmp")
        }
    }

    @Test func theLongestAndTheShortestTokenAreTaken() throws {
        for count in [Token.length.lowerBound, Token.length.upperBound] {
            let text = String(repeating: "k", count: count)
            for end in ["", "\n", "\r\n"] {
                let token = try #require(try TokenList(file: file(text + end)).owners.first?.token)
                #expect(token.matches(text.utf8) && !token.matches((text + "k").utf8))
                #expect(!token.matches((text.dropLast() + "l").utf8) && !token.matches(("l" + text.dropFirst()).utf8))
            }
        }
    }

    @Test func wrongTokensAreCountedAndReportedOnceAMinute() {
        var wrong = WrongTokens()
        let start = ContinuousClock.now
        let logged = [0, 1, 59, 60, 61, 120].map { wrong.add(at: start + .seconds($0)) }
        #expect(logged == [1, nil, nil, 3, nil, 2] && wrong.count == 6)
    }

    @Test func expiringCertificatesAreReportedOnceADay() {
        let day: Int64 = 86400
        var certificates = OwnCertificates()
        certificates.byUse = [(.api, OwnCertificate(subject: "/CN=a", expiresAt: 30 * day))]
        let problems = ProblemLog(Logger(label: "test"))
        func logged(_ seconds: Int64) -> [String] {
            let now = Instant(nanoseconds: 0) + .seconds(seconds)
            let warnings = certificates.warnings(atUnixSeconds: seconds)
            return warnings.filter { problems.update(.certificate($0.use), holds: true, at: now) != nil }.map(\.text)
        }
        #expect(logged(10 * day).isEmpty && logged(16 * day).isEmpty)
        #expect(logged(17 * day).first?.contains("the API, /CN=a, expires in 13 days and 0 hours") == true)
        #expect(logged(17 * day + 80_000).isEmpty)
        #expect(logged(30 * day).first?.contains("has expired") == true)
    }
}
