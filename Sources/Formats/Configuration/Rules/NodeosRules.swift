// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Keys
import Vocabulary

// The rules of the `nodeos` object: the p2p gate and the signature gate.

extension NodeosSettings.P2P {
    /// Every address on which the gate listens, with its key.
    var allListeners: [(key: String, endpoint: HostPort)] {
        let single = [("group_listen", groupListen), ("local_listen", localListen)]
        return listeners.map { ("listen", $0.address) }
            + single.compactMap { key, address in address.map { (key, $0) } }
    }
}

extension ConfigurationRules {
    mutating func checkNodeos() {
        let nodeos = configuration.nodeos
        if let gate = ["p2p", "signer", "finalizer"].first(where: { findings.has("nodeos.\($0)") }),
            !findings.has("nodeos.http")
        {
            findings.error(
                "nodeos.\(gate)", "nodeos.http is not given, and prodha needs it to reach nodeos",
                "give nodeos.http, like \"http://127.0.0.1:8888\"")
        }
        if let p2p = nodeos.p2p { check(p2p) }
        if nodeos.signer != nil { checkSigner() }
        if findings.checksFiles, findings.isValid("nodeos", "external_producer_control") { checkControl(nodeos) }
    }

    private mutating func check(_ p2p: NodeosSettings.P2P) {
        if !findings.has("nodeos.p2p.node"), !findings.has("nodeos.p2p.local_listen") {
            findings.error(
                "nodeos.p2p.node", "the p2p gate has no way to the local nodeos",
                "give node, where nodeos listens, or local_listen, where nodeos connects")
        }
        if let local = p2p.localListen, !local.isLoopback, findings.checksFiles,
            findings.isValid("nodeos.p2p.local_listen")
        {
            findings.error(
                "nodeos.p2p.local_listen",
                "\(local) is not loopback: whoever reaches it would count as the local nodeos",
                "write \("127.0.0.1:\(local.port)".quoted)")
        }
        for (key, endpoint) in p2p.allListeners {
            listeners.append(("the p2p gate (\(key))", endpoint, "nodeos.p2p.\(key)"))
        }
        configuration.findMemberHosts()
    }

    private mutating func checkSigner() {
        let key = "nodeos.signer.listen"
        if !findings.has(key) {
            // Without knowing which peer this is, there is no default.
            guard configuration.apiListen != .unknown else { return }
            let port = configuration.apiListen.port + defaultPortStep
            configuration.nodeos.signer?.listen = HostPort(host: "127.0.0.1", port: port)
            if port > Port.range.upperBound {
                findings.error(
                    key, "the default port of the signature gate would be \(port), over \(Port.range.upperBound)",
                    "give \(key), like \"127.0.0.1:9000\"")
            }
        }
        guard let signer = configuration.nodeos.signer else { return }
        if !signer.listen.isLoopback, findings.isValid(key) {
            findings.error(
                key, "\(signer.listen) is not loopback: whoever reaches the signature gate could have blocks signed",
                "write \("127.0.0.1:\(signer.listen.port)".quoted)")
        }
        listeners.append(("the signature gate", signer.listen, key))
        var seen: Set<PublicKey> = []
        for (index, entry) in ([signer.first] + signer.others).enumerated() {
            let path = index == 0 ? "nodeos.signer" : "nodeos.signer.keys[\(index - 1)]"
            let choice = "give one of key_file and keosd_url"
            switch (findings.has("\(path).key_file"), findings.has("\(path).keosd_url")) {
            case (false, false): findings.error("\(path).key_file", "\(path) has nothing to sign with", choice)
            case (true, true): findings.error("\(path).keosd_url", "both key_file and keosd_url are given", choice)
            default: break
            }
            if entry.keosdURL?.endpoint.collides(with: signer.listen) == true {
                findings.error(
                    "\(path).keosd_url", "\(signer.listen) is the signature gate itself",
                    "give the address of the keosd that has the key, or key_file")
            }
            if findings.checksFiles, let url = entry.keosdURL { checkKeosd(url, at: "\(path).keosd_url") }
            if let publicKey = entry.publicKey, !seen.insert(publicKey).inserted {
                findings.error("\(path).public_key", "\(publicKey) is listed twice", "keep one")
            }
        }
    }

    /// Another path may be that of a proxy, or of a signer that only behaves like keosd.
    private func checkKeosd(_ url: ServiceURL, at key: String) {
        let remedy = "write \("http://\(url.endpoint)".quoted)"
        let segments = url.path.split(separator: "/")
        let isOfKeosd = segments == ["v1"] || segments.starts(with: ["v1", "wallet"])
        if url.scheme != .http {
            findings.error(key, "prodha reaches a keosd by http:// only", "\(remedy), with keosd's http-server-address")
        } else if isOfKeosd, !url.path.hasPrefix(SigningSecret.route) {
            findings.error(key, "keosd signs at \(SigningSecret.route), and not at \(url.path.quoted)", remedy)
        } else if segments.isEmpty || isOfKeosd, url.endpoint == configuration.nodeos.http?.endpoint {
            findings.error(
                key, "\(url.endpoint) is nodeos.http, and nodeos has no wallet", "write keosd's http-server-address")
        }
    }

    /// Reports a file that lets nodeos produce without the group's permission.
    private func checkControl(_ nodeos: NodeosSettings) {
        guard nodeos.http != nil else {
            guard !configuration.hasExternalControl, selfPeer?.isWitness != true else { return }
            findings.warn(
                "nodeos",
                "no nodeos is attached, so this group keeps none from producing: each that has the producer's key makes "
                    + "blocks of its own",
                "give nodeos.http, nodeos.signer and nodeos.p2p; if another program asks can_produce before each block, "
                    + "write \"external_producer_control\": true")
            return
        }
        let missing = (nodeos.signer == nil ? ["nodeos.signer"] : []) + (nodeos.p2p == nil ? ["nodeos.p2p"] : [])
        if !missing.isEmpty {
            findings.error(
                "nodeos",
                "\(enumeration(missing)) \(missing.count == 1 ? "is" : "are") not given: nodeos can sign, or its blocks can "
                    + "get out, past this group", "give nodeos.signer and nodeos.p2p")
        }
    }
}
