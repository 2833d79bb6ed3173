// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension StatusDocument.SignerTest {
    /// Nil if no keosd is known to be involved.
    /// - Parameter remoteKeosds: those on other machines than the peer's.
    func remedy(remoteKeosds: [String]) -> String? {
        guard let keosd else { return nil }
        let reload = "in {file}, then: systemctl reload {service}"
        switch httpStatus {
        // keosd accepts only its own address in the header Host, unless it has an alias.
        case 400:
            return "add http-alias = \(printable(keosd)) to keosd's config.ini, and restart and unlock it; "
                + "or on {host}, write keosd's IP address into nodeos.signer's keosd_url \(reload)"
        case 404: return "on {host}, remove the path from nodeos.signer's keosd_url \(reload)"
        default: break
        }
        // Without --wallet-url, cleos starts another keosd.
        func cleos(_ action: String) -> String {
            shell("cleos --wallet-url \("http://" + keosd) wallet \(action) -n WALLET")
        }
        // keosd's answer is the same for a locked wallet and for a key that it lacks.
        let sequel =
            httpStatus == nil
            ? "if keosd does not answer, first start it or repair the network to it"
            : "if no wallet has the key: \(cleos("import"))"
        let place = remoteKeosds.contains(keosd) ? "" : "on {host}: "
        return "\(place)\(cleos("unlock")); \(sequel); or on {host}, correct nodeos.signer \(reload)"
    }
}
