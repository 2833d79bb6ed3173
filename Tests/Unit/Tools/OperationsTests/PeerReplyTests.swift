// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import NIOCore
import NIOHTTP1
import Testing

@testable import HTTP
@testable import Operations

@Suite struct PeerReplyTests {
    private func kind(_ status: Int, _ body: [UInt8] = []) -> PeerReply.Kind {
        PeerReply { HTTPAnswer(status: .init(statusCode: status), headers: [:], body: ByteBuffer(bytes: body)) }.kind
    }

    @Test func anErrorSaysWhetherTheRequestMayBeRepeatedOrHaveBeenCarriedOut() {
        let errors: [ErrorKind] = [.overloaded, .busy, .memberRefused, .forbidden, .outcomeUnknown, .internalError]
        #expect(
            errors.map { kind($0.status, ErrorDocument($0).json()) } == [
                .postponed, .postponed, .refused, .denied, .unknown, .failed,
            ])
        #expect([200, 401, 404, 504].map { kind($0) } == [.done, .denied, .failed, .unknown])
    }

    @Test func onlyARequestThatWasSentHasAnUnknownOutcome() {
        #expect(PeerReply { throw HTTPClientError.notPassedOn("peer 2") }.kind == .notSent)
        #expect(PeerReply { throw HTTPClientError.cancelled }.kind == .unknown)
    }
}
