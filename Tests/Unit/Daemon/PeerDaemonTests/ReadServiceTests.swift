// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import HTTP
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import NIOHTTP1
import NIOPosix
import Networking
import NodeosAPI
import Testing
import Vocabulary

@testable import PeerDaemon

@Suite struct ReadServiceTests {
    /// The service before a server that stands for nodeos.
    private struct Rig: Sendable {
        struct Seen {
            var calls = 0
            var open = 0
            var mostOpen = 0
        }

        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let epoch = NIOLockedValueBox(ReadEpoch())
        let seen = NIOLockedValueBox(Seen())

        /// - Parameters:
        ///   - permits: whether nodeos is current, by the number of revocations. Later permits are refused.
        ///   - nodeos: answers a call.
        /// - Returns: the bodies of the responses.
        func read(
            _ calls: [String], permits: [Bool] = [true], delay: TimeAmount = .milliseconds(1),
            nodeos: @escaping @Sendable (Request) -> Response = { _ in .text(.ok, "here") }
        ) async throws -> [String] {
            try await loop.flatSubmit {
                let server = HTTPServer(eventLoop: loop, logger: Logger(label: "nodeos")) { request in
                    seen.withLockedValue {
                        ($0.calls, $0.open, $0.mostOpen) = ($0.calls + 1, $0.open + 1, max($0.mostOpen, $0.open + 1))
                    }
                    return loop.scheduleTask(in: delay) {
                        seen.withLockedValue { $0.open -= 1 }
                        return nodeos(request)
                    }.futureResult
                }
                return server.start(host: "127.0.0.1", port: 0).assumeIsolated().flatMap {
                    let service = makeService(port: server.port ?? 0, permits)
                    let answers = calls.map { service.serve(Request(method: .POST, path: "/v1/chain/" + $0)) }
                    return EventLoopFuture.whenAllSucceed(answers, on: loop)
                }.flatMap { answers in server.stop().map { answers.map(Self.text) } }.nonisolated()
            }.get()
        }

        private static func text(of response: Response) -> String {
            if case .bytes(let body) = response.body { String(buffer: body) } else { "" }
        }

        private func makeService(port: Int, _ permits: [Bool]) -> ReadService {
            let url = ServiceURL(endpoint: HostPort(host: "127.0.0.1", port: port))
            let client = NodeosClient(url: url, http: HTTPClient(eventLoop: loop, maxIdleConnectionsPerHost: 32))
            let node = ReadService.Node(
                reader: NodeosReader(client: client, epoch: epoch), epoch: epoch,
                permit: {
                    let revocations = epoch.withLockedValue(\.revocations)
                    guard revocations < permits.count else { return loop.makeFailedFuture(ReadElsewhere.notShown) }
                    return loop.makeSucceededFuture(
                        ReadPermit(isCurrent: permits[Int(revocations)], revocations: revocations))
                }, readElsewhere: { _, _ in loop.makeSucceededFuture(.text(.ok, "elsewhere")) })
            return ReadService(node, queue: WorkQueue(eventLoop: loop, beside: nil))
        }
    }

    private let rig = Rig()

    @Test func readsBeyondThePlacesWaitAndNoneIsRefused() async throws {
        let answers = try await rig.read(Array(repeating: "get_account", count: 100))
        #expect(answers == Array(repeating: "here", count: 100))
        #expect(rig.seen.withLockedValue { $0.calls == 100 && $0.mostOpen <= ChainReads.most })
    }

    @Test func aNodeosThatIsSlowForEachReadGetsFewAtATime() async throws {
        let answers = try await rig.read(
            Array(repeating: "get_block", count: 12), delay: ReadPlaces.longestQuickRead * 2)
        #expect(answers == Array(repeating: "here", count: 12))
        #expect(rig.seen.withLockedValue(\.mostOpen) <= ReadPlaces.range.lowerBound)
    }

    @Test(arguments: [(TimeAmount.milliseconds(101), true), (nil, true), (.zero, false)] as [(TimeAmount?, Bool)])
    func placesGrowOnlyWhileQuickReadsWait(time: TimeAmount?, othersWait: Bool) {
        var places = ReadPlaces()
        let gained = (0..<100).map { _ in places.readEnded(after: .milliseconds(100), othersWait: true) - 1 }
        #expect(places.count == 32 && gained.reduce(0, +) == 28)
        let freed = (0..<32).map { _ in places.readEnded(after: time, othersWait: othersWait) }
        #expect(places.count == 4 && freed == Array(repeating: 0, count: 28) + [1, 1, 1, 1])
    }

    @Test func anAnswerIsDroppedIfNodeosMayHaveBegunToProduceMeanwhile() async throws {
        let answers = try await rig.read(["get_account"], permits: [true]) { [rig] _ in
            rig.epoch.withLockedValue { $0.revocations += 1 }
            return .text(.ok, "uncommitted")
        }
        #expect(answers == ["elsewhere"])
    }

    @Test func aNodeosThatMayBeBehindServesOnlyTheBlocksThatItHas() async throws {
        let calls = ["get_account", "get_info", "get_block", "get_raw_block"]
        let answers = try await rig.read(calls, permits: [false]) {
            .text($0.path.hasSuffix("raw_block") ? .badRequest : .ok, "here")
        }
        #expect(answers == ["elsewhere", "elsewhere", "here", "elsewhere"])
    }

    @Test func clientsShareOneCallForTheInfo() async throws {
        let answers = try await rig.read(Array(repeating: "get_info", count: 50))
        #expect(answers == Array(repeating: "here", count: 50) && rig.seen.withLockedValue(\.calls) == 1)
    }

    @Test func aSharedResultEndsWithItsLifetimeAndWithACommit() {
        let (loop, shared) = (EmbeddedEventLoop(), SharedResult<Int>(lifetime: .milliseconds(20)))
        var made = 0
        func ask(in epoch: ReadEpoch) -> Int {
            _ = shared.value(in: epoch, on: loop) {
                made += 1
                return loop.makeSucceededFuture(made)
            }
            return made
        }
        #expect([ask(in: ReadEpoch()), ask(in: ReadEpoch()), ask(in: ReadEpoch(changes: 1))] == [1, 1, 2])
        loop.advanceTime(by: .milliseconds(20))
        #expect(ask(in: ReadEpoch(changes: 1)) == 3)
    }
}
