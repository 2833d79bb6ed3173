// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Testing

@testable import NodeosAPI
@testable import PeerDaemon

@Suite struct ActivationReadingsTests {
    /// - Returns: "passed", the obstacle, or nil without a result.
    private func result(_ change: (inout ActivationReadings, inout ChainAccount) -> Void) throws -> String? {
        var account = ChainAccount()
        account.permissions = [
            "owner": .init(), "active": .init(parent: "owner"),
            "finkeys": .init(parent: "active", links: [.init(contract: "eosio", action: "actfinkey")]),
        ]
        var readings = ActivationReadings(acceptsTransactions: true, account: account, isKeySufficient: true)
        change(&readings, &account)
        if case .some(.some) = readings.account { readings.account = account }
        let test = readings.test(of: try Name("bp"), permission: try Name("finkeys"), contract: try Name("eosio"))
        return test.map { $0.obstacle?.rawValue ?? "passed" }
    }

    @Test func eachObstacleIsNamed() throws {
        #expect(try result { _, _ in } == "passed")
        #expect(try result { $1.freeCPU = 2000 } == "passed")
        #expect(try result { $1.freeCPU = 1999 } == "no_cpu")
        #expect(try result { $1.freeNET = 0 } == "no_net")
        #expect(try result { $1.permissions["finkeys"] = nil } == "no_permission")
        #expect(try result { $1.permissions["finkeys"]?.links = [] } == "not_linked")
        #expect(try result { readings, _ in readings.account = .some(nil) } == "no_account")
        #expect(try result { readings, _ in readings.isKeySufficient = false } == "wrong_key")
        #expect(try result { readings, _ in readings.acceptsTransactions = false } == "refuses_transactions")
    }

    @Test func aQuestionWithoutAnAnswerIsNoPass() throws {
        #expect(try result { readings, _ in readings.account = nil } == nil)
        #expect(try result { readings, _ in readings.isKeySufficient = nil } == nil)
        #expect(try result { readings, _ in readings.acceptsTransactions = nil } == nil)
    }

    @Test(arguments: [
        (#""actor_blacklist":["bp"]"#, true), (#""actor_blacklist":["other"]"#, false),
        (#""actor_whitelist":["other"]"#, true), (#""actor_whitelist":["bp"],"actor_blacklist":["bp"]"#, false),
        (#""contract_blacklist":["eosio"]"#, true), (#""contract_whitelist":["eosio.token"]"#, true),
        (#""action_blacklist":[["eosio","actfinkey"]]"#, true), (#""action_blacklist":[["eosio","setcode"]]"#, false),
    ])
    func aListOfNodeosThatRefusesTheActivationIsAnObstacle(lists: String, isRefused: Bool) throws {
        let test = try ActivationReadings().test(
            of: Name("bp"), permission: Name("finkeys"), contract: Name("eosio"),
            lists: BlockLists(json: Array("{\(lists)}".utf8)))
        #expect(test?.obstacle == (isRefused ? .blacklisted : nil))
    }
}
