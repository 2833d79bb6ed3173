// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope
import Gate
import Keys

/// Puts the other producers into the schedule of the demonstration's new chain.
struct ProducerElection: Sendable {
    private static let pause = Duration.seconds(1)

    let node: NodeosAPI

    /// Runs until the schedule is active. Transactions are lost while no peer produces, so it repeats them; the chain
    /// refuses or ignores those that it already has.
    func run() async throws {
        let key = try PrivateKey(text: DevelopmentKey.privateText)
        let keys = DemoTurns.schedule.map {
            (name: $0, key: $0 == DemoTurns.own ? DevelopmentKey.publicText : OtherProducersKey.publicText)
        }
        let contract = HostCallContract.schedule
        while await node.schedule() != DemoTurns.schedule {
            if let info = await node.info() {
                await node.send(try TransactionFlow.action("setcode", contract.installation(), on: info, key))
                for name in DemoTurns.others {
                    await node.send(try TransactionFlow.newAccount(Name(name), on: info, key))
                }
                await node.send(
                    try TransactionFlow.action(contract.action, HostCallContract.proposal(keys), on: info, key))
            }
            try await Task.sleep(for: Self.pause)
        }
    }
}
