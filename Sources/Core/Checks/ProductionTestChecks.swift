// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

// The rows about whether a spare has been tried.

extension Check {
    public static let productionTest = Check(
        "production_test", .fault, about: .production, label: "test failed",
        promise: "nodeos asks for the right signature in a slot of the producer",
        remedy: "on {host}, check producer-name and signature-provider in nodeos's config.ini, and restart nodeos",
        alert: Alert("ProdhaProductionTestFailed"), explainedBy: [.own("nodeos_fits", "clock", "producer_key")]
    ) { facts in
        facts.withProductionTest { test in
            if let failure = test.failure { return .failed(failure.symptom(in: "its production test")) }
            return test.proved ? .passed : .skipped("not tested yet")
        }
    }

    /// The checks of keys and tables are skipped while their facts are missing, and that must not count as a pass. Say the wallets
    /// of peers 1 and 2 are locked, and peer 2 has just started. Peer 1 would hand the lead to it.
    static let firstChecks: Check = Check(
        "first_checks", .fault, about: .reserve, label: "not checked yet",
        promise: "the peer has tested its signer, and has read nodeos's tables",
        remedy: "wait a few seconds; if this lasts, nodeos or keosd on {host} answers too slowly", alert: nil,
        explainedBy: [.own("snapshot_pause", "nodeos_fits", "signer")]
    ) { facts in
        facts.withChain { _, chain in
            guard chain.awaitsFirstChecks == true else { return .passed }
            if facts.status.raft.role == .leader { return .skipped("it leads, so its blocks will show") }
            return .failed(Symptom(.it, "has not finished its first checks", isExpected: true))
        }
    }

    static let spareTested = Check(
        "spare_tested", .note, about: .reserve, label: "not tested",
        promise: "nodeos was tested since its start and the last change of keys",
        remedy: "wait for a turn of the producer whose blocks come neither early nor late", alert: nil
    ) { facts in
        facts.withProductionTest { test in
            if test.failedBefore, test.failure == nil, test.proved, !facts.status.production.canProduce {
                return .its(
                    "nodeos lost blocks when it last led, and has not done better since",
                    remedy:
                        "correct what prodha history and nodeos's log show, then try it: prodha transfer \(facts.status.peer.id){region}"
                )
            }
            guard !test.proved, test.failure == nil else { return .passed }
            if facts.status.production.canProduce { return .skipped("it leads, so its blocks will show") }
            let untested = "nodeos has had no production test"
            return switch test.hindrance {
            case nil: .its("\(untested) yet")
            case .noGates?:
                .its("\(untested), which needs both gates", remedy: "set nodeos.signer and nodeos.p2p in {file}")
            case .linksPastGate?:
                .its(
                    "\(untested), because it has links past the gate",
                    remedy: "move those links to nodeos.p2p in {file}")
            case .linksUnknown?:
                .its(
                    "\(untested), because it does not report its p2p links",
                    remedy: "on {host}, add plugin = eosio::net_api_plugin to nodeos's config.ini, and restart nodeos")
            case .notScheduled?:
                .its(
                    "nodeos cannot be tested, because the producer is not in the schedule",
                    remedy: "compare producer-name and signature-provider on {host} with a nodeos that has produced")
            default:
                .its(
                    "\(untested) yet, because the group is degraded or changing",
                    remedy: "correct the other findings, and wait for the producer's next turns")
            }
        }
    }
}

extension CheckInput {
    fileprivate func withProductionTest(_ check: (StatusDocument.ProductionTest) -> Check.Outcome) -> Check.Outcome {
        withChain { $1.productionTest.map(check) ?? .skipped("not known yet") }
    }
}
