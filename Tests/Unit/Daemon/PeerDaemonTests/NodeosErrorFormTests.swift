// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import HTTP
import NIOCore
import NIOHTTP1
import Testing

@testable import PeerDaemon

@Suite struct NodeosErrorFormTests {
    private func body(_ response: Response, at path: String?) throws -> NSDictionary {
        guard case .bytes(let bytes) = NodeosErrorForm.apply(to: response, at: path).body else { return [:] }
        return try #require(JSONSerialization.jsonObject(with: Data(bytes.readableBytesView)) as? NSDictionary)
    }

    @Test(
        arguments: ErrorKind.catalogue, ["/v1/chain/send_transaction", "/v1/prodha/peer/east/2/v1/chain/get_info", nil])
    func everyErrorGetsAListOfDetailsAndKeepsItsFacts(_ kind: ErrorKind, path: String?) throws {
        let message = #"a ","name":"trap"#
        let details: [String: JSONValue] = ["id": .string("ab"), "name": .string(message)]
        let json = try body(.error(kind, message: message, details: details), at: path)
        let error = try #require(json["error"] as? NSDictionary)
        #expect(json["code"] as? Int == kind.status && error["name"] as? String == kind.name && error["code"] == nil)
        #expect((error["details"] as? [NSDictionary])?.map { $0["message"] as? String } == [message])
        #expect(json["prodha"] as? [String: String] == ["id": "ab", "name": message])
    }

    @Test func otherRoutesAndTheErrorsOfNodeosStayAsTheyAre() throws {
        #expect(try body(.error(.overloaded), at: "/v1/prodha/status")["prodha"] == nil)
        let refusal = #"{"code":500,"message":"x","error":{"code":3050003,"name":"a","what":"b","details":[]}}"#
        let response = Response(status: .internalServerError, headers: [:], body: ByteBuffer(string: refusal))
        #expect(try body(response, at: "/v1/chain/send_transaction") == body(response, at: "/"))
    }
}
