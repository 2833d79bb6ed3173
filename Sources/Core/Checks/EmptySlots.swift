// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

extension StatusDocument.EmptySlots {
    var symptom: Symptom { symptom(in: "its slots") }

    func symptom(in occasion: String) -> Symptom {
        let key = key ?? "a key"
        return switch requests {
        case .missing:
            Symptom(
                .its, "nodeos asked for no signature in \(occasion)",
                remedy:
                    "on {host}, check producer-name, signature-provider (key, address and secret), keosd-provider-timeout and "
                    + "max-irreversible-block-age in nodeos's config.ini, and restart nodeos; its log says why it does not produce"
            )
        case .unknownKey:
            Symptom(
                .its, "nodeos asked for a signature of \(key), which the signer lacks",
                remedy:
                    "on {host}, add that key to nodeos.signer.keys in {file}, then: systemctl reload {service}; or remove its "
                    + "signature-provider from nodeos's config.ini, and restart nodeos")
        case .abandoned:
            Symptom(
                .its, "nodeos did not wait for the signature in \(occasion)",
                remedy: "on {host}, set keosd-provider-timeout = 1000 in nodeos's config.ini, and restart nodeos")
        case .ownKey:
            Symptom(
                .its, "nodeos signed a block by itself in \(occasion), so it has the private key",
                remedy:
                    "on {host}, let signature-provider in nodeos's config.ini name the gate, with KEOSD:, and restart nodeos"
            )
        case .unused:
            Symptom(
                .its, "nodeos got signatures of \(key), and no block followed",
                remedy:
                    "on {host}, read nodeos's log, check keosd-provider-timeout in its config.ini, and restart nodeos")
        default: Symptom(.its, "nodeos asked for signatures of \(key), and got none")
        }
    }
}
