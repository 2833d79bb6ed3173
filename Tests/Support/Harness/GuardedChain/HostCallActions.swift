// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench

extension HostCallContract {
    /// The action that installs the contract on the account `eosio`.
    func install() throws -> EosioAction { EosioAction(name: "setcode", data: try installation()) }

    func call(_ data: [UInt8]) -> EosioAction { EosioAction(name: action, data: data) }

    static func propose(_ producers: [(name: String, key: String)]) throws -> EosioAction {
        schedule.call(try proposal(producers))
    }
}
