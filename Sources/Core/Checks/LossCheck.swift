// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension Check {
    /// The finding outlasts the failback, so that the group does not look healthy before somebody has told the senders.
    public static let lostTransactions: Check = Check(
        "lost_transactions", .warning, about: .group, label: "transactions lost",
        promise: "no record of a forced switch has a transaction that the chain lacks",
        remedy:
            "tell their senders, and then run discard-loss; to list them: prodha history --loss{region}",
        alert: Alert("ProdhaTransactionsLost")
    ) { facts in
        let reports: [LostTransactions] = facts.all.flatMap { $0.production.lostTransactions ?? [] }
        // Each peer searches the chain by itself, and the one that has come furthest has found most.
        let counts: [Epoch: Int] = Dictionary(reports.map { ($0.epoch, $0.count) }, uniquingKeysWith: min)
        return Outcome(
            counts.filter { $0.value > 0 }.sorted { $0.key < $1.key }.map { epoch, count in
                Symptom(
                    "the chain lacks \(counted(count, "transaction")) of blocks that a forced switch has orphaned",
                    remedy:
                        "tell their senders, and then run discard-loss \(epoch){region}; to list them: prodha history --loss{region}",
                    relation: .unrelated)
            })
    }
}
