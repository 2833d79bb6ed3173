// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Keys
import Vocabulary

extension FolderChange {

    /// `prodha setup --savanna`. A repetition makes no key, and prints the same steps.
    public mutating func adoptSavanna(permission wanted: String?) throws(CommandError) {
        guard let first = archives.first(where: \.hasNodeos) else {
            throw .usage("no machine of \(folder.path) has a nodeos")
        }
        if let obstacle = FinalizerKeys.obstacle(producers: first.producers, permission: wanted) {
            throw .usage(obstacle)
        }
        // Where a peer is silent, `--install --savanna` compares the archive's key with the machine's.
        if let stale = archives.first(where: { hasCurrentFinalizerKey($0) == false }) {
            throw .badConfiguration(
                "the nodeos of \(stale.machine.name) votes with a finalizer key that its archive does not have; follow \"Rotate the finalizer keys\" in security.md instead"
            )
        }
        let permission: String =
            first.configuration.nodeos.finalizer?.permission ?? wanted ?? FinalizerKeys.usualPermission
        guard wanted ?? permission == permission else {
            throw .usage("the archives have the permission \(permission) already; leave out --finalizer-permission")
        }
        try finalizers.adopt(in: &archives, permission: permission)
        named = plan.guarded
        summary = ["each nodeos has a finalizer key in \(folder.path)"]
        let installations: [SetupStep] = named.map {
            SetupStep(["On \($0.address.host):"], on: $0, ["prodha setup --install \($0.name).tar --savanna"])
        }
        let restart: SetupStep = SetupStep(
            ["On any one machine:"], on: named[0], ["prodha restart --all\(plan.configOption)"])
        steps = [copyStep(for: named)] + installations + finalizers.registration + [restart] + policySteps
    }

    var policySteps: [SetupStep] { finalizers.policy?.steps(in: folder.path) ?? [] }

    /// After a change of regions. Only for a group that makes all blocks, and has a finalizer key for each nodeos.
    mutating func proposePolicy() {
        let guarded: [MachineArchive] = archives.filter(\.hasNodeos)
        guard !guarded.isEmpty, guarded.allSatisfy({ $0.finalizer != nil && $0.producers == nil }) else { return }
        if let unproven = guarded.first(where: { !named.contains($0.machine) && hasCurrentFinalizerKey($0) != true }) {
            return summary.append(
                "no finalizer policy is proposed, because \(unproven.machine.name) has not shown that it votes with its archive's key; for one, run prodha setup --savanna afterwards"
            )
        }
        try? finalizers.proposePolicy(for: guarded)
    }

    /// An operator replaces a finalizer key in the machine's `config.ini`, and the archive keeps the retired one. False if the
    /// running nodeos's last vote was only with other keys than the archive's. Nil if its peer does not answer, or has seen no vote.
    /// A key that cannot vote yet is judged by the chain's policy instead.
    private func hasCurrentFinalizerKey(_ archive: MachineArchive) -> Bool? {
        let status: StatusDocument? = running.statuses.first {
            ($0.peer.region, $0.peer.id) == (archive.machine.region, archive.machine.id)
        }
        if let policy = status.flatMap(PolicyReport.init), isAwaitingItsFirstVote(archive, under: policy) {
            return true
        }
        let votes: [StatusDocument.Finalizer] = status?.nodeos?.finalizers ?? []
        guard let latest: UInt32 = votes.map(\.lastVoteBlockNum).max() else { return nil }
        return votes.contains {
            $0.lastVoteBlockNum == latest && FinalizerKey(text: $0.publicKey) == archive.finalizerKey
        }
    }

    /// A key outside the policy cannot vote, so votes say nothing about it. Say the policy has only east's keys, east is lost,
    /// and west-1 votes with east's keys until there is a policy for west. An operator retires a key only after its successor
    /// is in the policy, so none is retired while all keys of the policy are the folder's.
    private func isAwaitingItsFirstVote(_ archive: MachineArchive, under policy: PolicyReport) -> Bool {
        guard let own: String = archive.finalizer?.publicKey, policy.isCurrent else { return false }
        let third: [NodeosSignatureProvider] =
            NodeosConfigFile.options(in: finalizers.formerThirdPlace ?? "").finalizerProviders
        let known: [String] = ((archives + removed).compactMap(\.finalizer) + third).map(\.publicKey)
        let hasOnlyKnownKeys: Bool = policy.keys.allSatisfy { start in known.contains { $0.hasPrefix(start) } }
        return hasOnlyKnownKeys && !policy.keys.contains { own.hasPrefix($0) }
    }
}
