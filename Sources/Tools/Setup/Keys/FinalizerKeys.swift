// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Keys
import Vocabulary

/// Gives each nodeos on a chain with Savanna a finalizer key of its own, and has the commands that tell the chain. A new group
/// and one that exists use the same procedure.
struct FinalizerKeys {
    static let usualPermission: String = "finkeys"
    static let permissionKeyFile: String = "finalizer-permission.key"

    var tool: SpringUtil = SpringUtil()
    /// The text of the folder's `PolicyProposal.thirdPlaceFile`, whose key a new policy keeps.
    var formerThirdPlace: String?
    /// Before the group produces, because its checks want the keys registered.
    private(set) var registration: [SetupStep] = []
    /// When all machines run, because the keys of a new policy must vote.
    private(set) var policy: PolicyProposal?

    /// - Parameter producers: nil if the group makes all blocks.
    static func obstacle(producers: [String]?, permission: String?) -> String? {
        guard let producers else {
            return permission == nil
                ? nil : "a group that makes all blocks activates no key; leave out --finalizer-permission"
        }
        return producers.count == 1
            ? nil : "setup makes finalizer keys for one producer only; give each nodeos its own for each producer"
    }

    /// Makes the keys that are missing, and then a policy or the registrations. After an error, nothing has changed.
    /// - Parameters:
    ///   - permission: with it, the leader activates its own key.
    ///   - registered: the keys that the chain has already.
    mutating func adopt(in archives: inout [MachineArchive], permission: String?, registered: Set<FinalizerKey> = [])
        throws(CommandError)
    {
        var all: [MachineArchive] = archives
        for index in all.indices where all[index].hasNodeos && all[index].finalizer == nil {
            try replaceKey(in: &all[index])
        }
        if let account = all.first(where: \.hasNodeos)?.producers?.first {
            var steps: [SetupStep] = []
            for archive in all where archive.finalizerKey.map(registered.contains) == false {
                steps.append(try registration(of: archive, for: account))
            }
            if let permission {
                steps.append(try Self.addActivation(to: &all, account: account, permission: permission))
            }
            registration = steps
        } else {
            try proposePolicy(for: all)
        }
        archives = all
    }

    func replaceKey(in archive: inout MachineArchive) throws(CommandError) {
        archive.replaceFinalizerKeys(with: try key(of: archive, isNew: true))
    }

    func key(of archive: MachineArchive, isNew: Bool = false) throws(CommandError) -> FinalizerKeyPair {
        do { return try tool.key(for: isNew ? nil : archive.finalizer?.data) } catch {
            throw .badConfiguration(
                "\(archive.machine.name) needs a finalizer key: \(error); run setup where Spring is installed")
        }
    }

    func registration(of archive: MachineArchive, for account: String) throws(CommandError) -> SetupStep {
        let key: FinalizerKeyPair = try key(of: archive)
        let data: String = [account, key.publicKey, key.proof].document.json(.oneLine)
        return SetupStep(
            [
                "With the wallet of \(account), register the finalizer key of \(archive.machine.address.host), unless the chain has it:"
            ],
            ["cleos push action eosio regfinkey \(data) -p \(account)"])
    }

    mutating func proposePolicy(for archives: [MachineArchive]) throws(CommandError) {
        let guarded: [MachineArchive] = archives.filter(\.hasNodeos)
        let keys: [FinalizerKeyPair] = try guarded.map { archive throws(CommandError) in try key(of: archive) }
        do {
            policy = try PolicyProposal(
                Array(zip(guarded.map(\.machine), keys)), gates: guarded.compactMap(\.publicGate),
                earlierFile: formerThirdPlace, tool: tool)
        } catch { throw .badConfiguration("the third place needs a finalizer key: \(error)") }
    }

    /// Returns the step for the wallet. A repetition keeps the permission's key.
    private static func addActivation(to archives: inout [MachineArchive], account: String, permission: String)
        throws(CommandError) -> SetupStep
    {
        let secret: String =
            archives.lazy.compactMap { $0.text(of: permissionKeyFile)?.trimmed }.first ?? NewKey().privateText
        guard let publicKey = try? PrivateKey(text: secret).publicKey else {
            throw .badConfiguration("the archives' \(permissionKeyFile) is damaged; copy them back")
        }
        for index in archives.indices where archives[index].configuration.nodeos.finalizer == nil {
            archives[index].addActivation(account: account, permission: permission, privateKey: secret)
        }
        return SetupStep(
            ["With the wallet of \(account), make a permission that can only activate these keys:"],
            [
                "cleos set account permission \(account) \(permission) \(publicKey) active -p \(account)",
                "cleos set action permission \(account) eosio actfinkey \(permission) -p \(account)",
            ])
    }
}

extension NodeosConfigFile {
    /// With their private keys.
    var finalizerProviders: [NodeosSignatureProvider] {
        self["signature-provider"].compactMap { NodeosSignatureProvider($0.verbatim) }.filter(\.isFinalizer)
    }
}
