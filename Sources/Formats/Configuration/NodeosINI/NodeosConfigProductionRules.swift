// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Keys
import Vocabulary

// Checks nodeos's options for signing, block production and finality.

/// A value of `signature-provider`: `KEY=TYPE:DATA`.
public struct NodeosSignatureProvider {
    public var publicKey: String
    /// `KEY`, `KEOSD` or something else.
    public var type: String
    /// The URL of a keosd, or a private key.
    public var data: String

    public init?(_ text: String) {
        guard let equals = text.firstIndex(of: "=") else { return nil }
        // A finalizer key may itself end in `=`, so the last of several is the separator.
        let specification = text[equals...].drop { $0 == "=" }
        guard let colon = specification.firstIndex(of: ":") else { return nil }
        publicKey = String(text[..<specification.startIndex].dropLast())
        type = String(specification[..<colon])
        data = String(specification[colon...].dropFirst())
    }

    public var isFinalizer: Bool { publicKey.hasPrefix("PUB_BLS_") }
}

extension NodeosConfigRules {
    private static let option = "signature-provider"
    private static let near = ["producer-name", "plugin"]
    /// The signature gate's address with the default ports.
    private static let defaultGate = HostPort(host: "127.0.0.1", port: 10988)

    private var signer: NodeosSettings.Signer? { peer?.nodeos.signer }

    /// The URL as it is suggested, without the secret.
    private var gateURL: String {
        let secret = signer?.secretFile.map { "/<content of \($0)>" } ?? ""
        return "http://\(signer?.listen ?? Self.defaultGate)\(SigningSecret.route)\(secret)"
    }

    // MARK: - Signatures

    func checkSigning() {
        let key = signer?.keys.first?.publicKey
        let providers = config[Self.option].map { ($0, NodeosSignatureProvider($0.value)) }
        var isReported = false
        for (entry, provider) in providers where provider?.isFinalizer != true {
            guard let provider else {
                isReported = true
                report(entry, "nodeos cannot read this signature provider, and does not start", write: value(key))
                continue
            }
            if let problem = problem(with: provider) ?? problemWithSecret(entry) {
                let own = try? PublicKey(text: provider.publicKey)
                let wanted = signer?.keys.contains { $0.publicKey == own } == false ? key : own
                isReported = isReported || wanted == key
                report(entry, problem, write: value(wanted))
            }
        }
        if providers.allSatisfy({ $1?.isFinalizer == true }) {
            add(
                Self.option, value(key), near: Self.near,
                "nodeos has no signature-provider, and no key of its own that the chain knows")
        }
        // The findings above have already advised a line for the first key.
        let advised = isReported || providers.allSatisfy { $1?.isFinalizer == true } ? key : nil
        let provided = Set(providers.compactMap { $1.flatMap { try? PublicKey(text: $0.publicKey) } })
        for key in (signer?.keys ?? []).map(\.publicKey) where !provided.contains(key) && key != advised {
            add(
                Self.option, value(key), near: [Self.option] + Self.near,
                "nodeos.signer in prodha's file has \(key), but nodeos has no provider for it and makes no block with it"
            )
        }
        checkTimeout()
    }

    /// Compares the end of the URL with the gate's secret, if that can be read here.
    private func problemWithSecret(_ entry: Entry) -> String? {
        guard let signer, let route = entry.verbatim.firstRange(of: SigningSecret.route) else { return nil }
        let path = String(entry.verbatim[route.lowerBound...])
        // A gate without a secret ignores one, so that nodeos can get it first.
        guard let file = signer.secretFile else { return nil }
        if path == SigningSecret.route { return "nodeos sends no secret, so the signature gate refuses it" }
        guard let secret = try? SigningSecret(file: file), !secret.admits(path: path) else { return nil }
        return "nodeos sends another secret than the one in \(file.quoted), so the signature gate refuses it"
    }

    /// The secret is of no use if others can read nodeos's copy.
    func checkPrivacy() {
        let entry = config[Self.option].first { $0.value.contains("\(SigningSecret.route)/") }
        guard let entry else { return }
        report(
            entry, "every user of this machine can read the signature gate's secret in this file",
            "give the file to nodeos's user, and \(findings.file.adviceToMakePrivate)")
    }

    private func problem(with provider: NodeosSignatureProvider) -> String? {
        let key = try? PublicKey(text: provider.publicKey)
        if provider.type == "KEY" {
            return
                "the private key of \(key == nil ? "a producer" : provider.publicKey) is here: nodeos signs without prodha"
        }
        if provider.type != "KEOSD" {
            return "\(provider.type.quoted) is no kind of signature provider that prodha can stand behind"
        }
        if let signer, !signer.keys.contains(where: { $0.publicKey == key }) {
            let keys = signer.keys.map(\.publicKey.description).joined(separator: ", ")
            return "nodeos asks for a key that nodeos.signer in prodha's file does not have; it has \(keys)"
        }
        if key == nil { return "\(provider.publicKey.quoted) is no public key, and nodeos does not start" }
        let url = try? ServiceURL(parsing: provider.data)
        guard let url, url.scheme == .http,
            [SigningSecret.route, "\(SigningSecret.route)/\(String.hidden)"].contains(url.path),
            url.endpoint.isLoopback,
            signer?.listen.serves(url.endpoint) ?? true
        else {
            let gate =
                signer.map { "the signature gate of this peer, \($0.listen)" }
                ?? "a signature gate, which is on loopback"
            return "nodeos asks \(provider.data.quoted) for signatures, and not \(gate)"
        }
        return nil
    }

    private func value(_ key: PublicKey?) -> String { "\(key?.description ?? "EOS...")=KEOSD:\(gateURL)" }

    private func checkTimeout() {
        let name = "keosd-provider-timeout"
        // In milliseconds. Below `least`, signatures are late if the peers are far apart, because prodha may hold one
        // back until an earlier block is committed. A negative value means no limit.
        let least = 100
        let wanted = 300
        let entry = config.last(name)
        guard let timeout = number(name, default: 5), (0..<wanted).contains(timeout) else { return }
        require(
            name, "\(wanted)", near: [Self.option, "plugin"], as: timeout < least ? .error : .warning,
            "nodeos waits \(timeout) ms for a signature\(entry == nil ? " by default" : ""), and misses the slot"
                + (timeout < least ? "" : " when prodha needs longer"))
    }

    // MARK: - Production

    func checkProduction() {
        checkProducers()
        checkStandstill()
        if !flag("pause-on-startup") {
            require(
                "pause-on-startup", "true", near: Self.near, as: .warning,
                "nodeos produces from its start, and takes no blocks of the group until prodha has paused it")
        }
        switch peer?.nodeos.producers {
        case .all? where !flag("enable-stale-production"):
            require(
                "enable-stale-production", "true", near: Self.near,
                "nodeos does not continue with a chain that stands still, and this group makes all its blocks")
        case .only? where flag("enable-stale-production"):
            require(
                "enable-stale-production", "false", near: Self.near, as: .warning,
                "nodeos produces on a head of any age, which is right only if this group makes all blocks, but prodha's file "
                    + "has nodeos.producers")
        default: break
        }
    }

    /// Without a quorum the chain may stand still, and these limits then keep every nodeos from going on.
    private func checkStandstill() {
        if let entry = config.last("max-irreversible-block-age"), let seconds = Int(entry.value), seconds >= 0 {
            report(
                entry, as: .warning,
                "nodeos does not produce once the last irreversible block is \(seconds) s old, so a chain that has stopped for "
                    + "that long does not start again", write: "-1")
        }
        let usual = 3600
        if let entry = config.last("max-reversible-blocks"), let blocks = Int(entry.value), (1..<usual).contains(blocks)
        {
            report(
                entry, as: .warning,
                "nodeos stops after only \(blocks) blocks without finality, and the chain may then not start again",
                write: "\(usual)")
        }
    }

    private func checkProducers() {
        let name = "producer-name"
        let entries = config[name]
        if case .only(let guarded)? = peer?.nodeos.producers {
            for entry in entries where !guarded.contains(entry.value) {
                report(
                    entry,
                    "\(entry.value.quoted) is not in nodeos.producers of prodha's file: its blocks pass uncommitted",
                    "add it there, or remove this line")
            }
            if entries.isEmpty { add(name, guarded.first ?? "", near: Self.near, "nodeos produces for nobody") }
        } else if entries.isEmpty {
            add(name, "the account of the block producer", near: [Self.option, "plugin"], "nodeos produces for nobody")
        }
    }

    // MARK: - Finality

    /// - Parameter keys: the finalizer keys of other machines, with their `file:line`. This file's keys are added.
    func checkFinalizers(_ keys: inout [String: String]) {
        let otherMachines = keys
        var own: Set<String> = []
        for entry in config[Self.option] {
            guard let provider = NodeosSignatureProvider(entry.value), provider.isFinalizer else { continue }
            if provider.type != "KEY" {
                report(
                    entry, "nodeos takes a finalizer key only with its private key, and does not start",
                    write: "PUB_BLS_...=KEY:PVT_BLS_...")
            }
            var key = provider.publicKey
            while key.last == "=" { key.removeLast() }
            own.insert(key)
            _ = keys.add("\(findings.file):\(entry.position.line)", for: key)
            if let other = otherMachines[key] {
                report(
                    entry,
                    "the finalizer key \(key.shortened(to: 20)) is also in \(other): two nodeos with "
                        + "one key can vote for two branches",
                    "make a key for each nodeos: spring-util bls create key --to-console")
            }
        }
        checkActivatedKey(among: own)
        if !own.isEmpty { checkFinalizersFolder() }
    }

    /// A leader that activates the key of another nodeos takes the producer's vote away from its own.
    private func checkActivatedKey(among own: Set<String>) {
        guard let key = peer?.nodeos.finalizer?.finalizerKey, !own.contains(key) else { return }
        findings.error(
            config.last(Self.option)?.position ?? .start, Self.option,
            "prodha would activate the finalizer key \(key.shortened(to: 20)), which this nodeos does not have",
            own.isEmpty
                ? "give this nodeos a finalizer key of its own, and write it as nodeos.finalizer.finalizer_key"
                : "write this nodeos's key as nodeos.finalizer.finalizer_key in prodha's file")
    }

    private func checkFinalizersFolder() {
        let name = "finalizers-dir"
        let folder = config.last(name)?.value ?? "finalizers"
        guard !folder.hasPrefix("/"), !folder.hasPrefix("../") else { return }
        // The port tells the chains of one machine apart, which must not share a record.
        let server = config.httpServer?.endpoint ?? config.httpCategories.lazy.compactMap(\.endpoint).first
        let new = "/var/lib/nodeos-finalizers-\((server ?? NodeosHTTPServer.usual).port)"
        findings.warn(
            ([name] + Self.near).lazy.compactMap { config.last($0)?.position }.first ?? .start, name,
            "the finalizer's record of votes, safety.dat, is in the data directory, and is lost if you delete that",
            "stop nodeos, move the folder \(folder.quoted) from its data directory to \(new), and write: \(name) = \(new)"
        )
    }
}
