// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Keys
import Vocabulary

extension FolderChange {
    private static let usualPermission: String = "finkeys"

    /// `prodha setup --savanna`: gives each nodeos that lacks one a finalizer key. Among other producers, each peer also gets
    /// the key of a permission with which it activates that. A repetition makes no key, and prints the same steps.
    public mutating func adoptSavanna(permission: String?) throws(CommandError) {
        let guarded: [Int] = archives.indices.filter { archives[$0].hasNodeos }
        guard let first = guarded.first else { throw .usage("no machine of \(folder.path) has a nodeos") }
        let producers: [String]? =
            if case .only(let names) = archives[first].configuration.nodeos.producers { names } else { nil }
        if let obstacle = FinalizerKeys.obstacle(producers: producers, permission: permission) {
            throw .usage(obstacle)
        }
        if let doubt = archives.lazy.compactMap(doubtAboutFinalizerKey).first {
            throw .badConfiguration("\(doubt); follow \"Rotate the finalizer keys\" in security.md instead")
        }
        for index in guarded where archives[index].finalizer == nil {
            let machine: GroupPlan.Machine = archives[index].machine
            archives[index].replaceFinalizerKeys(with: try finalizerKey(for: machine.name), service(of: machine))
        }
        named = guarded.map { archives[$0].machine }
        summary = ["each nodeos has a finalizer key in \(folder.path)"]
        let installations: [SetupStep] = named.map {
            SetupStep(["On \($0.address.host):"], on: $0, ["prodha setup --install \($0.name).tar --savanna"])
        }
        let restart: SetupStep = SetupStep(
            ["On any one machine:"], on: named[0], ["prodha restart --all\(plan.configOption)"])
        // A peer's checks want its key registered when it starts, but a policy may only get keys that vote already.
        if let account = producers?.first {
            let registration: [SetupStep] = try addActivations(for: account, permission: permission, on: guarded)
            steps = [copyStep(for: named)] + installations + registration + [restart]
        } else {
            proposePolicy()
            guard let policy else {
                throw .badConfiguration("the policy needs spring-util; run setup where Spring is installed")
            }
            steps = [copyStep(for: named)] + installations + [restart] + policy.steps(in: folder.path)
        }
    }

    /// Returns the steps for the wallet.
    private mutating func addActivations(for account: String, permission wanted: String?, on guarded: [Int])
        throws(CommandError) -> [SetupStep]
    {
        let model: MachineArchive? = archives.first { $0.configuration.nodeos.finalizer != nil }
        let permission: String =
            model?.configuration.nodeos.finalizer?.permission ?? wanted ?? Self.usualPermission
        guard wanted ?? permission == permission else {
            throw .usage("the archives have the permission \(permission) already; leave out --finalizer-permission")
        }
        let secret: String = model?.text(of: FinalizerKeys.Activation.keyFile)?.trimmed ?? NewKey().privateText
        guard let publicKey = try? PrivateKey(text: secret).publicKey else {
            throw .badConfiguration("the archives' \(FinalizerKeys.Activation.keyFile) is damaged; copy them back")
        }
        var steps: [SetupStep] = []
        for index in guarded {
            if archives[index].configuration.nodeos.finalizer == nil {
                archives[index].addActivation(account: account, permission: permission, privateKey: secret)
            }
            let key: FinalizerKeyPair = try finalizerKey(
                for: archives[index].machine.name, existing: archives[index].finalizer?.data)
            steps.append(
                FinalizerKeys.registration(of: key, on: archives[index].machine, account: account, isNew: false))
        }
        return steps + [FinalizerKeys.Activation.step(account: account, permission: permission, publicKey: publicKey)]
    }

    /// An operator replaces a finalizer key in the machine's `config.ini`, and the archive keeps the retired one. Nil unless
    /// the running nodeos's last vote was only with other keys than the archive's.
    func doubtAboutFinalizerKey(of archive: MachineArchive) -> String? {
        let machine: GroupPlan.Machine = archive.machine
        let status: StatusDocument? = running.statuses.first {
            $0.peer.region == machine.region && $0.peer.id == machine.id
        }
        let votes: [StatusDocument.Finalizer] = status?.nodeos?.finalizers ?? []
        let latest: UInt32? = votes.map(\.lastVoteBlockNum).max()
        let voting: [FinalizerKey] = votes.filter { $0.lastVoteBlockNum == latest }.compactMap {
            FinalizerKey(text: $0.publicKey)
        }
        let own: FinalizerKey? = archive.finalizer.flatMap { FinalizerKey(text: $0.publicKey) }
        return voting.isEmpty || own.map(voting.contains) == true
            ? nil : "the nodeos of \(machine.name) votes with a finalizer key that its archive does not have"
    }
}
