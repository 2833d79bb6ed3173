// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import Configuration
import Crypto
import FoundationEssentials
import POSIX
import Vocabulary

/// Everything that the operator gives `prodha setup` for a new group.
public struct SetupRequest: Sendable {
    let plan: GroupPlan
    /// None, one for all machines, or one for each machine that is not a witness.
    let files: [InputFile]
    let choices: GroupSetup.Choices

    public init(_ plan: GroupPlan, files: [InputFile], choices: GroupSetup.Choices = .init()) {
        (self.plan, self.files, self.choices) = (plan, files, choices)
    }

    /// What decides the content of the archives, by the name of its argument. Digests stand for texts, which may hold keys.
    /// The chain is left out, so that a repetition needs no nodeos.
    var digests: [String: [String]] {
        var texts: [String: [String]] = [
            "the machines": plan.machines.map { "\($0.name) \($0.address) \($0.site ?? "") \($0.isWitness)" },
            "--name": [plan.name ?? ""], "--remote-prometheus": ["\(plan.hasReaderToken)"],
            Self.filesName: files.map(\.text), Self.scriptsName: choices.scripts.map(\.text),
            "--nodeos-arguments": choices.arguments, "--sole-producer": ["\(choices.isSoleProducer)"],
            "--nodeos-version": [choices.version?.name ?? ""],
            "--finalizer-permission": [choices.finalizerPermission ?? ""],
            "--accept open-api": ["\(choices.accepted.contains(.openAPI))"],
            "--accept all-keys": ["\(choices.accepted.contains(.allKeys))"],
        ]
        // A stored record may lack these.
        texts["--remote-clients"] = plan.servesRemoteClients && plan.regions.count > 1 ? ["true"] : nil
        texts["--queue"] = plan.queue?.identity
        texts["--p2p-peer"] = choices.outsideNodes.isEmpty ? nil : choices.outsideNodes.map(\.description)
        return texts.mapValues { $0.map { Data(SHA256.hash(data: Array($0.utf8))).base64EncodedString() } }
    }

    private static let filesName = "--nodeos-config"
    private static let scriptsName = "--nodeos-script"

    /// The arguments that are not those of the record. What the installation itself changes in the files is no difference.
    func differences(from record: SetupRecord, archives: [MachineArchive]) -> [String] {
        digests.filter { name, new in
            guard let old = record.request[name], old.count == new.count else { return true }
            return new.indices.contains { index in
                switch name {
                case _ where new[index] == old[index]: false
                case Self.filesName: !Self.isInstalled(files[index], from: archives)
                case Self.scriptsName: !hasOnlyLostItsOptions(index, since: record)
                default: true
                }
            }
        }.keys.sorted()
    }

    /// The same for a folder without a record, as far as its files tell. Members may have changed since.
    func differences(from archives: [MachineArchive], originals: [InputFile]) -> [String] {
        let founders = archives.map(\.machine).filter { !$0.joins && plan.regions.map(\.name).contains($0.region) }
        let hasMachines = plan.machines.allSatisfy { new in
            founders.contains {
                ($0.name, $0.address.host, $0.site, $0.isWitness) == (
                    new.name, new.address.host, new.site, new.isWitness
                )
                    && (!new.isPortGiven || $0.address == new.address)
            }
        }
        let hasFiles = zip(files, plan.guarded).allSatisfy { file, machine in
            let original = originals.first { files.count == 1 || $0.name.lastPathPart.hasPrefix("\(machine.name)-") }
            return file.text == original?.text ?? "" || Self.isInstalled(file, from: archives)
        }
        let nodeos = archives.first(where: \.hasNodeos)?.configuration.nodeos
        let isSole = if case .only? = nodeos?.producers { false } else { nodeos != nil }
        let isSame = [
            "the machines": hasMachines && founders.count == plan.machines.count,
            "--name": archives[0].groupName == plan.name,
            Self.filesName: hasFiles && files.isEmpty == (nodeos == nil),
            "--remote-prometheus": !plan.hasReaderToken || archives[0].configuration.readTokenFile != nil,
            "--sole-producer": choices.isSoleProducer == isSole || isSole && choices.nodeosURL != nil,
            "--finalizer-permission": choices.finalizerPermission == nil, "--queue": plan.queue == nil,
            "--p2p-peer": choices.outsideNodes.isEmpty,
            "--accept all-keys": !choices.accepted.contains(.allKeys),
        ]
        return isSame.filter { !$0.value }.keys.sorted()
    }

    /// Whether it is the `nodeos.ini` of an archive. During a rotation, their signing keys differ.
    private static func isInstalled(_ file: InputFile, from archives: [MachineArchive]) -> Bool {
        archives.contains { archive in
            guard let gate = archive.configuration.nodeos.signer?.listen else { return false }
            return archive.installedTexts.contains { text in
                Set([text, file.text].map { ProviderLines($0).text(after: .keep([]), gate: gate) }).count == 1
            }
        }
    }

    private func hasOnlyLostItsOptions(_ index: Int, since record: SetupRecord) -> Bool {
        guard var old = record.services[plan.guarded[index].name] else { return false }
        old.movedOptions = nil
        var new = (try? NodeosStart(script: choices.scripts[index], configFile: files.first?.name ?? ""))?.service
        // A stored record may lack these.
        if old.mounts == nil { new?.mounts = nil }
        if old.isConfined == nil { new?.isConfined = nil }
        return new == old
    }
}

extension Array {
    /// Of a list with one element for all machines, or one for each.
    func element(forMachine index: Int) -> Element? { count == 1 ? first : dropFirst(index).first }
}
