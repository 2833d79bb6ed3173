// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Testing
import Vocabulary

@testable import Operations
@testable import StatusFixtures

@Suite struct ActivateTests {
    @Test func anActivationWaitsForTheFirstEpoch() async throws {
        let net = Loopback()
        let state = NIOLockedValueBox((looks: 0, expected: [Epoch?]()))
        let port = try await net.serve { request in
            let response: Response = state.withLockedValue { state in
                guard request.method != .POST else {
                    let body = try? OperatorRequest<RegionRequest>(json: request.body.readableBytesView)
                    state.expected.append(body?.change.expects)
                    return .json(.forbidden, ErrorDocument(.forbidden).json())
                }
                state.looks += 1
                var leader = PeerFixture.leader(1)
                (leader.active, leader.can, leader.reason) = (false, false, .regionStandby)
                leader.epoch = state.looks > 2 ? 1 : 0
                return .json(.ok, leader.status.json())
            }
            return net.loop.makeSucceededFuture(response)
        }
        let client = net.client(.directory(try directory("east", [port])))
        let outcome = await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                let runner = OperationRunner(client, timeoutMS: 30_000)
                continuation.resume(
                    returning: runner.activate(StartWord(), OperationRequest(RequestMetadata(operation: "test-1"))))
            }
        }
        #expect(state.withLockedValue(\.expected) == [1], "\(outcome)")
    }
}
