// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import Testing
import Vocabulary

@testable import NodeosAPI

@Suite struct AccountCallTests {
    private func answer<Answer>(_ call: NodeosCall<Answer>, _ json: String, status: Int = 200) throws -> Answer {
        let server = ServiceURL(endpoint: HostPort(host: "nodeos", port: 8888))
        return try NodeosResponse(call: call, server: server, status: status, body: ByteBuffer(string: json)).answer()
    }

    private func account(cpu: String = #"{"used":-1,"max":-1}"#, links: [String: String] = [:]) throws -> ChainAccount {
        let permissions = [("owner", ""), ("active", "owner"), ("ops", "active"), ("keys", "ops"), ("vote", "active")]
            .map { #"{"perm_name":"\#($0)","parent":"\#($1)","linked_actions":[\#(links[$0] ?? "")]}"# }
        let json = """
            {"cpu_limit":\(cpu),"voter_info":null,"permissions":[\(permissions.joined(separator: ","))],
            "eosio_any_linked_actions":[\(links["eosio.any"] ?? "")]}
            """
        return try #require(try answer(.account(Name("bp")), json))
    }

    @Test func whatAnAccountHasUsedRecoversWithTime() throws {
        #expect(try account().freeCPU == nil)
        #expect(try account(cpu: #"{"used":0,"available":0,"max":0,"current_used":0}"#).freeCPU == 0)
        #expect(try account(cpu: #"{"used":900,"available":0,"max":800,"current_used":300}"#).freeCPU == 500)
        #expect(try account(cpu: #"{"used":900,"max":800}"#).freeCPU == 0)
        #expect(try account(cpu: #"{"used":1,"max":"9000000001"}"#).freeCPU == 9_000_000_000)
    }

    @Test func anActionNeedsItsLinkedPermissionOrAHigherOne() throws {
        let (action, contract) = (#"{"account":"eosio","action":"actfinkey"}"#, #"{"account":"eosio"}"#)
        func permitted(_ links: [String: String]) throws -> [String] {
            let account = try account(links: links)
            return try ["owner", "active", "ops", "keys", "vote"].filter {
                account.permits("actfinkey", of: try Name("eosio"), to: try Name($0))
            }
        }
        #expect(try permitted([:]) == ["owner", "active"])
        #expect(try permitted(["keys": action]) == ["owner", "active", "ops", "keys"])
        #expect(try permitted(["vote": contract]) == ["owner", "active", "vote"])
        #expect(try permitted(["vote": contract, "ops": action]) == ["owner", "active", "ops"])
        #expect(try permitted(["owner": action]) == ["owner"])
        #expect(try permitted(["eosio.any": action]).count == 5)
    }

    @Test func onlyTheExpectedErrorsAreAnswers() throws {
        func error(_ code: Int) -> String { #"{"error":{"code":\#(code),"what":"no"}}"# }
        #expect(try answer(.acceptsTransactions, error(3_200_006), status: 400))
        #expect(try !answer(.acceptsTransactions, error(3_110_001), status: 500))
        #expect(try answer(.account(Name("bp")), error(3_060_002), status: 400) == nil)
        #expect(throws: NodeosFailure.self) { try answer(.acceptsTransactions, error(0), status: 404) }
        #expect(throws: NodeosFailure.self) { try answer(.account(Name("bp")), "{}") }
    }
}
