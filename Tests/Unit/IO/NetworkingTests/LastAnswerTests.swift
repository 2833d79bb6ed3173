// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Dispatch
import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Testing
import Vocabulary

@testable import Networking

/// A name server that gives one answer for every name, and can be silent until it is released.
private final class NameServer: Sendable {
    let answer = NIOLockedValueBox<Result<String, NameResolver.Failure>>(.success("192.0.2.1"))
    let isSilent = NIOLockedValueBox(false)
    let released = DispatchSemaphore(value: 0)

    func resolver(threads: Int = 256, names: Int = 16, slowAfter: TimeAmount = .hours(1)) -> NameResolver {
        NameResolver(maxOtherNodeThreads: threads, maxKeptNames: names, slowAfter: slowAfter) { _ in
            if self.isSilent.withLockedValue({ $0 }) { self.released.wait() }
            return self.answer.withLockedValue { $0 }.map { [HostPort(host: $0, port: 0).numeric].compactMap(\.self) }
        }
    }
}

extension NameResolver {
    fileprivate func answer(_ name: String, _ owner: Owner = .producer, within limit: TimeAmount = .hours(8))
        async throws -> [String]
    {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        return try await addresses(of: HostPort(host: name, port: 7), owner: owner, within: limit, on: loop).get()
            .map { "\($0.ipAddress ?? ""):\($0.port ?? 0)" }
    }

    fileprivate func kept(of names: String...) -> [String] {
        names.filter { !lastAddresses(of: HostPort(host: $0, port: 7)).isEmpty }
    }
}

@Suite(.timeLimit(.minutes(1))) struct LastAnswerTests {
    private let server = NameServer()

    @Test(arguments: [NameResolver.Failure.serviceFailed("refused"), .unknown("no such name")])
    func aNameKeepsItsLastAnswerUntilThereIsANewOne(failure: NameResolver.Failure) async throws {
        let resolver = server.resolver()
        #expect(try await resolver.answer("api") == ["192.0.2.1:7"])
        server.answer.withLockedValue { $0 = .failure(failure) }
        for _ in 0..<2 { #expect(try await resolver.answer("api") == ["192.0.2.1:7"]) }
        await #expect(throws: failure) { try await resolver.answer("new") }
        server.answer.withLockedValue { $0 = .success("192.0.2.2") }
        #expect(try await resolver.answer("api") == ["192.0.2.2:7"])
    }

    @Test func aSlowLookUpGivesTheLastAnswerAndLaterReplacesIt() async throws {
        let resolver = server.resolver(slowAfter: .milliseconds(1))
        _ = try await resolver.answer("api")
        server.isSilent.withLockedValue { $0 = true }
        #expect(try await resolver.answer("api") == ["192.0.2.1:7"])
        server.answer.withLockedValue { $0 = .success("192.0.2.2") }
        server.released.signal()
        while resolver.lastAddresses(of: HostPort(host: "api", port: 7)).first?.ipAddress != "192.0.2.2" {
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    @Test func onlyTheFirstCallerWaitsForASilentServer() async throws {
        let resolver = server.resolver()
        _ = try await resolver.answer("api")
        server.isSilent.withLockedValue { $0 = true }
        defer { server.released.signal() }
        #expect(try await resolver.answer("api", within: .milliseconds(1)) == ["192.0.2.1:7"])
        #expect(try await resolver.answer("api") == ["192.0.2.1:7"])
    }

    @Test func aNameWithoutAThreadGetsItsLastAnswer() async throws {
        let resolver = server.resolver(threads: 0)
        _ = try await resolver.answer("api")
        #expect(try await resolver.answer("api", .otherNode) == ["192.0.2.1:7"])
    }

    @Test func theUnusedNamesOfOtherNodesAreForgottenFirst() async throws {
        let resolver = server.resolver(names: 3)
        _ = try await resolver.answer("signer")
        for name in ["a", "b", "a", "c"] { _ = try await resolver.answer(name, .otherNode) }
        #expect(resolver.kept(of: "signer", "a", "b", "c") == ["signer", "a", "c"])
    }

    @Test func aFailedNameServerIsNotCalledAnUnknownName() {
        #expect(plainReason(NameResolver.Failure(code: EAI_NONAME)) == "the host name is not known")
        for code in [EAI_AGAIN, EAI_FAIL] {
            #expect(plainReason(NameResolver.Failure(code: code)).hasPrefix("the name server is silent or has failed"))
        }
    }
}
