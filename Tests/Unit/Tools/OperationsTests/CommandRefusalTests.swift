// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Foundation
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Testing
import Vocabulary

@testable import Operations
@testable import StatusFixtures

/// Peer 2 leads.
@Suite struct CommandRefusalTests {
    private let request = OperationRequest(RequestMetadata(operation: "test-1"))

    /// - Parameter respond: gets a peer's id and the path of each request other than for its status.
    private func result(
        statuses: [StatusDocument] = [PeerFixture.follower(1), .leader(), .follower(3)].map(\.withNodeos),
        respond: @escaping @Sendable (Int, String) -> Response,
        _ command: @escaping @Sendable (OperationRunner) -> CommandResult
    ) async throws -> CommandResult {
        let net = Loopback()
        var ports: [Int] = []
        for status in statuses {
            ports.append(
                try await net.serve { request in
                    let isStatus = request.path == Endpoints.status.path
                    return net.loop.makeSucceededFuture(
                        isStatus ? .json(.ok, status.json()) : respond(status.peer.id, request.path))
                })
        }
        let client = net.client(.directory(try directory("east", ports)))
        return await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                continuation.resume(returning: command(OperationRunner(client, timeoutMS: 30_000)))
            }
        }
    }

    @Test func aRefusedTransferNamesTheFaultOfTheSuccessor() async throws {
        var statuses = [PeerFixture.follower(1), .leader(), .follower(3)].map(\.withNodeos)
        statuses[2].nodeos?.reachable = false
        let refusal = ErrorDocument(.transferRefused, message: "peer 3 could not take over: its nodeos has a fault")
        let result = try await result(
            statuses: statuses, respond: { _, _ in .json(.conflict, refusal.json()) },
            { $0.transfer(to: PeerName("3"), request) })
        #expect(result.kind == .refused && result.cause == .peerError(.transferRefused))
        #expect(result.message == "nothing was done: peer 3 could not take over: its nodeos does not answer")
    }

    @Test func aRefusedTransferToAnyPeerNamesTheFaultOfEach() async throws {
        var statuses = [PeerFixture.follower(1), .leader(), .follower(3)].map(\.withNodeos)
        for index in [0, 2] { statuses[index].nodeos?.reachable = false }
        let refusal = ErrorDocument(.transferRefused)
        let result = try await result(
            statuses: statuses, respond: { _, _ in .json(.conflict, refusal.json()) }, { $0.transfer(request) })
        #expect(result.message.hasSuffix("peer 1: its nodeos does not answer; peer 3: its nodeos does not answer"))
    }

    @Test func aSettingIsNotChangedUntilEachPeerThatAnswersHasCheckedIt() async throws {
        let paths = NIOLockedValueBox<[String]>([])
        let respond: @Sendable (Int, String) -> Response = { peer, path in
            guard peer == 3, path == Endpoints.checkSettings.path else {
                paths.withLockedValue { $0.append(path) }
                return .json(.ok, SettingsDocument(region: "east", peer: peer, settings: [], warnings: nil).json())
            }
            // The first check fails, and the second finds that the file does not fit.
            let isFirst = paths.withLockedValue { paths in
                defer { paths.append("check") }
                return !paths.contains("check")
            }
            let kind: ErrorKind = isFirst ? .internalError : .configurationRefused
            return .json(HTTPResponseStatus(statusCode: kind.status), ErrorDocument(kind).json())
        }
        let result = try await result(respond: respond) {
            $0.setSettings([.init(key: "logging_level", value: .integer(4))], request)
        }
        #expect(result.cause == .peerError(.configurationRefused), "\(result)")
        #expect(!paths.withLockedValue { $0.contains(Endpoints.setSettings.path) })
    }
}
