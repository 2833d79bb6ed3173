// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import NIOHTTP1
import Testing

@testable import PeerDaemon
@testable import Transactions

@Suite struct UnknownOutcomeResponseTests {
    private func response(to refusal: String, trouble: String? = nil) throws -> [UInt8] {
        let unknown = TransactionTracker.Unknown(
            id: nil, expiration: nil, mayBeHandedIn: true, trouble: trouble,
            refusal: NodeosReply(status: 500, body: Array(refusal.utf8)), blocks: nil, isShuttingDown: false)
        let response = Response(.unknown(unknown))
        #expect(response.status.code == 408)
        guard case .bytes(let body) = response.body else { return [] }
        return Array(body.readableBytesView)
    }

    /// An encoder would sort the members, and drop the spaces.
    @Test func theRefusalIsCopiedWithoutBeingParsed() throws {
        let refusal = #"{"message": "no", "error": {"code": 3050003}}"#
        let json = try response(to: refusal, trouble: #""refusal":null"#)
        #expect(json.firstRange(of: refusal.utf8) != nil)
        let document = try ErrorDocument(json: json)
        #expect(document.error.details["refusal"] == ["message": "no", "error": ["code": 3_050_003]])
        #expect(document.message.hasSuffix(#"("refusal":null); this refusal is not final: no"#))
    }

    @Test(arguments: ["<html>", #"{"message":"no"}, "more":{}"#, "{\"message\":\"a\nb\"}"])
    func aMalformedRefusalIsLeftOut(refusal: String) throws {
        #expect(try ErrorDocument(json: response(to: refusal)).error.details["refusal"] == .null)
    }
}
