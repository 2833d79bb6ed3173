// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit
import Configuration
import Keys
import Vocabulary

/// Gives each nodeos on a chain with Savanna a finalizer key of its own, and has the commands that tell the chain.
struct FinalizerKeys: Sendable {
    /// How the leader makes its key the one that the chain counts.
    struct Activation: Sendable {
        static let keyFile = "finalizer-permission.key"

        var account: String
        var permission: String
        let key = NewKey()

        /// - Parameter publicKey: that of the permission.
        static func step(account: String, permission: String, publicKey: PublicKey) -> SetupStep {
            SetupStep(
                ["With the wallet of \(account), make a permission that can only activate these keys:"],
                [
                    "cleos set account permission \(account) \(permission) \(publicKey) active -p \(account)",
                    "cleos set action permission \(account) eosio actfinkey \(permission) -p \(account)",
                ])
        }

        func block(finalizerKey: String, in folder: String) -> [String] {
            [
                "  finalizer:", "    finalizer_key: \(finalizerKey)", "    account: \(quoted(account))",
                "    permission: \(quoted(permission))", "    key_file: \(folder)/\(Self.keyFile)",
            ]
        }
    }

    private(set) var notes: [SetupNote] = []
    /// Before the group produces, because its checks want the keys registered.
    private(set) var registration: [SetupStep] = []
    /// When all machines run, because the keys of a new policy must vote.
    private(set) var policy: PolicyProposal?

    init() {}

    init(for all: inout [GuardedNodeos], group: String?, _ choices: GroupSetup.Choices) {
        let old = all.map { $0.ini.options.finalizerProviders.first }
        let permission = choices.finalizerPermission
        guard old.contains(where: { $0 != nil }) || choices.running?.hasSavanna == true || permission != nil else {
            return
        }
        let (place, producers) = (all[0].ini.place(of: nil), all[0].producers)
        // What the operator has asked for must not be left out.
        let severity: SetupNote.Severity = permission == nil ? .warning : .error
        if let obstacle = Self.obstacle(producers: producers, choices) {
            notes = [SetupNote(severity, at: place, obstacle)]
            return
        }
        notes = all.compactMap { Self.doubtAboutFirstKey(in: $0.ini, chain: choices.running) }
        guard notes.isEmpty else { return }
        if producers != nil, permission == nil {
            let text =
                "the chain counts one of your finalizer keys, so your votes stop with the machine that has it; with "
                + "--finalizer-permission finkeys, the leader activates its own"
            notes.append(SetupNote(.warning, at: place, text))
        }
        // Keys that all exist may be in a policy that fits one region, but none of them alone lets two regions survive.
        let needsPolicy = producers == nil && Set(all.map(\.addresses.machine.region)).count > 1
        guard old.contains(where: { $0 == nil }) || permission != nil || needsPolicy else { return }
        // A new policy needs the proofs of all keys, and a registration only of those that the chain lacks.
        let known = producers == nil ? [] : choices.running?.finalizerKeys ?? []
        let due = all.indices.filter {
            old[$0].flatMap { FinalizerKey(text: $0.publicKey) }.map(known.contains) != true
        }
        var keys: [FinalizerKeyPair] = []
        do throws(PlainError) {
            for index in due { keys.append(try choices.springUtil.key(for: old[index]?.data)) }
            if producers == nil {
                policy = try PolicyProposal(
                    zip(all, keys).map { ($0.addresses.machine, $1) },
                    gates: all.filter { $0.links.groupListen == nil }.map(\.links.address), tool: choices.springUtil)
            }
        } catch {
            let text =
                (old.contains { $0 == nil }
                    ? "setup has made no finalizer keys, although each nodeos needs its own"
                    : "setup proposes no finalizer policy that survives the loss of a region")
                + ": \(error); run setup where Spring is installed"
            notes.append(SetupNote(severity, at: place, text))
            return
        }
        let machines = all.map(\.addresses.machine)
        for (index, key) in zip(due, keys) where old[index] == nil {
            let (text, service) = (all[index].text, all[index].service)
            if let folder = NodeosFolders.votes(forNewKeyOf: machines[index], group: group, file: text, service) {
                all[index].ini.set(NodeosFolders.votesOption, folder)
            }
            all[index].ini.add("signature-provider", key.provider)
            all[index].ini.note(at: nil, "\(machines[index].address.host) gets a new finalizer key")
        }
        guard let account = producers?.first else { return }
        registration = zip(due, keys).map {
            Self.registration(of: $1, on: machines[$0], account: account, isNew: old[$0] == nil)
        }
        guard let permission else { return }
        let activation = Activation(account: account, permission: permission)
        for index in all.indices {
            all[index].activation = all[index].ini.options.finalizerProviders.first.map { ($0.publicKey, activation) }
        }
        registration.append(
            Activation.step(account: account, permission: permission, publicKey: activation.key.publicKey))
    }

    /// Setup registers, proposes and activates a file's first key. An operator who has lost `safety.dat` activates another
    /// key, and may leave the old line. So the first of several keys must be one that the chain counts.
    private static func doubtAboutFirstKey(in ini: EditedINI, chain: RunningNodeos?) -> SetupNote? {
        let keys: [FinalizerKey?] = ini.options.finalizerProviders.map { FinalizerKey(text: $0.publicKey) }
        guard keys.count > 1, keys[0].map({ chain?.countedFinalizerKeys.contains($0) }) != true else { return nil }
        let doubt: String =
            chain == nil
            ? "one may be retired; remove those that must not vote again, or give --nodeos-url"
            : "the chain does not count the first; remove those that must not vote again, or put the active one first"
        return SetupNote(.error, at: ini.place(of: nil), "the file has \(keys.count) finalizer keys, and \(doubt)")
    }

    private static func obstacle(producers: [String]?, _ choices: GroupSetup.Choices) -> String? {
        if let version = choices.knownVersion, version.family == .leap {
            return "\(version.name) has no finalizer keys"
        }
        return obstacle(producers: producers, permission: choices.finalizerPermission)
    }

    /// - Parameter producers: nil if the group makes all blocks.
    static func obstacle(producers: [String]?, permission: String?) -> String? {
        guard let producers else {
            return permission == nil
                ? nil : "a group that makes all blocks activates no key; leave out --finalizer-permission"
        }
        return producers.count == 1
            ? nil : "setup makes finalizer keys for one producer only; give each nodeos its own for each producer"
    }

    static func registration(of key: FinalizerKeyPair, on machine: GroupPlan.Machine, account: String, isNew: Bool)
        -> SetupStep
    {
        let data = [account, key.publicKey, key.proof].document.json(.oneLine)
        return SetupStep(
            [
                "With the wallet of \(account), register the finalizer key of \(machine.address.host)\(isNew ? "" : ", unless the chain has it"):"
            ],
            ["cleos push action eosio regfinkey \(data) -p \(account)"])
    }
}

extension NodeosConfigFile {
    /// With their private keys.
    var finalizerProviders: [NodeosSignatureProvider] {
        self["signature-provider"].compactMap { NodeosSignatureProvider($0.verbatim) }.filter(\.isFinalizer)
    }
}
