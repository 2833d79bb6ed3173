// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// The next leader activates its finalizer key with an ordinary transaction, which the chain bills to the producer. On a public
// chain, CPU and NET are often rented by the day, so an activation that has worked once can fail weeks later.
extension Check {
    package static let finalizerActivation: Check = Check(
        "finalizer_activation", .warning, about: .reserve, label: "cannot activate",
        promise: "nodeos and the chain would accept the transaction that activates the finalizer key",
        remedy:
            "give the account of nodeos.finalizer CPU, NET and the permission for actfinkey; prodha doctor says which",
        alert: Alert("ProdhaFinalizerActivation"),
        explainedBy: [.own("nodeos_fits", "nodeos_branch", "nodeos_head")]
    ) { facts in
        facts.withChain { nodeos, chain in
            guard nodeos.finalizerActivation != nil else { return .skipped("nodeos.finalizer is not set") }
            guard let test = chain.activationTest else { return .skipped("not tested yet") }
            // `finalizer_key` then has the same finding, as a fault.
            if nodeos.finalizerActivation?.state == .failed { return .skipped("the activation itself has failed") }
            return test.symptom.map(Outcome.failed) ?? .passed
        }
    }
}

extension StatusDocument.ActivationTest {
    /// Nil if the test has passed.
    var symptom: Symptom? {
        guard let obstacle else { return nil }
        let (reason, remedy): (String, String?) = explanation(of: obstacle)
        let isOfMachine: Bool = [.refusesTransactions, .blacklisted, .wrongKey].contains(obstacle)
        return Symptom(.its, "finalizer key cannot be activated: \(reason)", remedy: remedy)
            .from(isOfMachine ? [] : ["the account \(account)"])
    }

    private func explanation(of obstacle: Obstacle) -> (reason: String, remedy: String?) {
        let (name, level): (String, String) = (printable(account, limit: 13), printable(permission, limit: 13))
        let restart: String = "in {file}, then: systemctl restart {service}"
        return switch obstacle {
        case .refusesTransactions:
            (
                "nodeos takes no transactions",
                "on {host}, write api-accept-transactions = true into nodeos's config.ini, then: prodha restart nodeos {name}{config}"
            )
        case .blacklisted:
            (
                "a whitelist or blacklist of nodeos refuses actfinkey of \(name)",
                "on {host}, correct that list in nodeos's config.ini, then: prodha restart nodeos {name}{config}"
            )
        case .noAccount: ("the chain has no account \(name)", "on {host}, correct nodeos.finalizer.account \(restart)")
        case .noPermission:
            (
                "the account \(name) has no permission \(level)",
                "create it with cleos set account permission; or on {host}, correct nodeos.finalizer.permission \(restart)"
            )
        case .wrongKey:
            (
                "the key of nodeos.finalizer.key_file does not satisfy \(name)@\(level)",
                "give the permission that key with cleos set account permission; or on {host}, correct the key \(restart)"
            )
        case .notLinked:
            ("actfinkey needs a higher permission than \(name)@\(level)", "link it with cleos set action permission")
        case .noCPU: ("the account \(name) has too little CPU", "stake or rent CPU for \(name)")
        case .noNET: ("the account \(name) has too little NET", "stake or rent NET for \(name)")
        default: (printable(obstacle.rawValue, limit: 40), nil)
        }
    }
}
