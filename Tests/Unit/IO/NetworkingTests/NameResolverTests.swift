// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Dispatch
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Testing
import Vocabulary

@testable import Networking

/// A name service in which names that begin with "dead" hang until they are released, and all others are 127.0.0.1.
/// The name "slow" hangs before that answer.
private final class NameService: Sendable {
    private let asked = NIOLockedValueBox<[String]>([])
    private let entered = DispatchSemaphore(value: 0)
    private let released = DispatchSemaphore(value: 0)

    var questions: [String] { asked.withLockedValue { $0 } }

    func resolver(maxOtherNodeThreads: Int = 256) -> NameResolver {
        NameResolver(maxOtherNodeThreads: maxOtherNodeThreads) { name in
            self.asked.withLockedValue { $0.append(name) }
            if name.hasPrefix("dead") || name == "slow" {
                self.entered.signal()
                self.released.wait()
            }
            return name.hasPrefix("dead") ? .failure(.unknown("no such name")) : .success([address("127.0.0.1")])
        }
    }

    func waitUntilHanging(_ count: Int) { for _ in 0..<count { entered.wait() } }
    func release(_ count: Int) { for _ in 0..<count { released.signal() } }
}

private func address(_ host: String, _ port: Int = 0) -> SocketAddress {
    guard let address = HostPort(host: host, port: port).numeric else { preconditionFailure(host) }
    return address
}

extension NameResolver {
    fileprivate func ask(_ name: String, _ owner: Owner = .producer, within limit: TimeAmount = .hours(1))
        -> EventLoopFuture<[SocketAddress]>
    {
        addresses(
            of: HostPort(host: name, port: 7), owner: owner, within: limit,
            on: MultiThreadedEventLoopGroup.singleton.next())
    }
}

@Suite(.timeLimit(.minutes(1))) struct NameResolverTests {
    private let service = NameService()

    private func expect(_ failure: NameResolver.Failure, _ answers: [EventLoopFuture<[SocketAddress]>]) async {
        for answer in answers { await #expect(throws: failure) { try await answer.get() } }
    }

    @Test func aNameDoesNotWaitBehindDeadNames() async throws {
        let resolver = service.resolver()
        let dead = (0..<100).map { resolver.ask("dead\($0)", .otherNode) }
        service.waitUntilHanging(100)
        #expect(try await resolver.ask("seed", .otherNode).get() == [address("127.0.0.1", 7)])
        service.release(100)
        await expect(.unknown("no such name"), dead)
    }

    @Test func otherNodesHaveALimitOnThreadsAndTheProducerHasNone() async throws {
        let resolver = service.resolver(maxOtherNodeThreads: 4)
        let dead = (0..<20).map { resolver.ask("dead\($0)", .otherNode) }
        service.waitUntilHanging(4)
        #expect(try await resolver.ask("signer").get() == [address("127.0.0.1", 7)])
        service.release(20)
        await expect(.unknown("no such name"), Array(dead[..<4]))
        await expect(.busy, Array(dead[4...]))
        #expect(service.questions.count == 5)
    }

    @Test func namesThatFailedLeaveThreadsForThoseThatResolve() async throws {
        let resolver = service.resolver(maxOtherNodeThreads: 4)
        service.release(8)
        for number in 0..<8 { await expect(.unknown("no such name"), [resolver.ask("dead\(number)", .otherNode)]) }
        let dead = (0..<8).map { resolver.ask("dead\($0)", .otherNode) }
        #expect(try await resolver.ask("seed", .otherNode).get() == [address("127.0.0.1", 7)])
        service.release(8)
        await expect(.unknown("no such name"), Array(dead[..<2]))
        await expect(.busy, Array(dead[2...]))
    }

    @Test func callersOnAllLoopsShareOneLookUpEvenAfterSomeGaveUp() async {
        let resolver = service.resolver()
        await expect(.noAnswer, [resolver.ask("dead", within: .milliseconds(1))])
        let callers = (0..<10).map { _ in resolver.ask("dead") }
        service.release(11)
        await expect(.unknown("no such name"), callers)
        #expect(service.questions == ["dead"])
    }

    @Test func anAddressNeedsNoLookUp() async throws {
        let resolver = service.resolver(maxOtherNodeThreads: 0)
        for host in ["192.0.2.1", "::1"] {
            #expect(try await resolver.ask(host, .otherNode).get() == [address(host, 7)])
        }
        #expect(service.questions.isEmpty)
    }

    @Test func aLoopShutsDownWhileItsLookUpHangs() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let outcome = NIOLockedValueBox<NameResolver.Failure?>(nil)
        service.resolver().addresses(of: HostPort(host: "dead", port: 7), within: .hours(1), on: group.next())
            .whenFailure { error in outcome.withLockedValue { $0 = error as? NameResolver.Failure } }
        service.waitUntilHanging(1)
        try await group.shutdownGracefully()
        #expect(outcome.withLockedValue { $0 } == .noAnswer)
        service.release(1)
    }

    @Test func listeningAndConnectingByNameGoOnBesideADeadName() async throws {
        let resolver = service.resolver()
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        func connect(_ name: String, _ port: Int) -> EventLoopFuture<any Channel> {
            loop.flatSubmit {
                ClientBootstrap(group: loop)
                    .connect(to: HostPort(host: name, port: port), within: .hours(1), on: loop, names: resolver)
            }
        }
        let dead = connect("dead", 7)
        service.waitUntilHanging(1)
        let server = try await loop.flatSubmit {
            ServerBootstrap(group: loop).bind(to: HostPort(host: "listener", port: 0), on: loop, names: resolver)
        }.get()[0]
        let port = try #require(server.localAddress?.port)
        for host in ["nodeos", "127.0.0.1"] { try await connect(host, port).get().close() }
        try await server.close()
        service.release(1)
        await #expect(throws: NameResolver.Failure.unknown("no such name")) { _ = try await dead.get() }
        #expect(service.questions == ["dead", "listener", "nodeos"])
    }

    @Test func aLookUpWithALimitOfItsOwnMayOutlastTheConnections() async throws {
        let resolver = service.resolver()
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let server = try await ServerBootstrap(group: loop).bind(to: address("127.0.0.1")).get()
        let place = HostPort(host: "slow", port: try #require(server.localAddress?.port))
        let connections = [TimeAmount.hours(1), nil].map { limit in
            loop.flatSubmit {
                ClientBootstrap(group: loop)
                    .connect(to: place, within: .seconds(1), afterLookUpOf: limit, on: loop, names: resolver)
            }
        }
        await #expect(throws: NameResolver.Failure.noAnswer) { _ = try await connections[1].get() }
        service.release(1)
        try await connections[0].get().close()
        try await server.close()
    }
}
