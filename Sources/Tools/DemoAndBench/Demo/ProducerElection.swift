// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope
import Keys
import NodeosAPI

/// Puts the other producers into the schedule of the demonstration's new chain.
struct ProducerElection: Sendable {
    private static let pause = Duration.seconds(1)

    let node: NodeosClient

    /// Runs until the schedule is active. Transactions are lost while no peer produces, so it repeats them; the chain
    /// refuses or ignores those that it already has.
    func run() async throws {
        let key = try PrivateKey(text: DevelopmentKey.privateText)
        let keys = DemoTurns.schedule.map {
            (name: $0, key: $0 == DemoTurns.own ? DevelopmentKey.publicText : OtherProducersKey.publicText)
        }
        let contract = HostCallContract.schedule
        while await node.ask(.schedule)?.turns.producers.map({ "\($0)" }) != DemoTurns.schedule {
            if let info = await node.ask(.info) {
                await node.ask(
                    .transaction(try TransactionFlow.action("setcode", contract.installation(), on: info, key)))
                for name in DemoTurns.others {
                    await node.ask(.transaction(try TransactionFlow.newAccount(Name(name), on: info, key)))
                }
                await node.ask(
                    .transaction(
                        try TransactionFlow.action(contract.action, HostCallContract.proposal(keys), on: info, key)))
            }
            try await Task.sleep(for: Self.pause)
        }
    }
}
