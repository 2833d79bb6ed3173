// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit
import Configuration
import Crypto
import FoundationEssentials
import POSIX
import Vocabulary

/// Everything that the operator gives `prodha setup` for a new group.
public struct SetupRequest {
    let plan: GroupPlan
    /// None, one for all machines, or one for each machine that is not a witness.
    let files: [InputFile]
    let choices: GroupSetup.Choices

    public init(_ plan: GroupPlan, files: [InputFile], choices: GroupSetup.Choices = .init()) {
        (self.plan, self.files, self.choices) = (plan, files, choices)
    }

    /// How the nodeos of a machine runs. Only a nodeos that reads one of the files here can be asked. With one script for all
    /// machines, the first speaks for the others, until `--install` asks each.
    func start(ofMachine index: Int) throws(CommandError) -> NodeosStart {
        if let told = choices.starts.element(forMachine: index) { return told }
        let hints: NodeosHints = NodeosHints(
            script: choices.scripts.element(forMachine: index), arguments: choices.arguments.element(forMachine: index))
        var start: NodeosStart = try NodeosStart(hints)
        // The other machines' files are copies, so only the first path can be a real one.
        let path: String = files[0].name
        if start.service.configFile == nil, path.hasPrefix("/"), path.hasSuffix(".ini") {
            start.service.configFile = path
        }
        let own: [InputFile?] = [files.element(forMachine: index), choices.scripts.count == 1 ? files[0] : nil]
        let process: NodeosProcess? = own.compactMap { $0.flatMap { try? NodeosProcess.all(reading: $0.name).first } }
            .first
        if let process { try start.learn(from: process) }
        // Each machine shows its own user: by its process, or by the owner of its data.
        start.service.user = nil
        return start
    }

    /// What decides the content of the archives, by the name of its argument. Digests stand for texts, which may hold keys.
    /// The chain is left out, so that a repetition needs no nodeos.
    var digests: [String: [String]] {
        var texts: [String: [String]] = [
            "the machines": plan.machines.map { "\($0.name) \($0.address) \($0.site ?? "") \($0.isWitness)" },
            "--name": [plan.name ?? ""], "--remote-prometheus": ["\(plan.hasReaderToken)"],
            Self.filesName: files.map(\.text),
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

    /// The arguments that are not those of the record. What the installation itself changes in the files is no difference.
    func differences(from record: SetupRecord, archives: [MachineArchive]) -> [String] {
        let hasOtherScript: Bool = plan.guarded.enumerated().contains { index, machine in
            let paths: [String?] = [
                choices.scripts.element(forMachine: index), record.services[machine.name]?.script?.path,
            ]
            return Set(paths.compactMap { $0?.lastPathPart }).count > 1
        }
        return digests.filter { name, new in
            guard let old = record.request[name], old.count == new.count else { return true }
            return new.indices.contains { index in
                // The operator may have edited a file since its installation.
                new[index] != old[index]
                    && !(name == Self.filesName && archives.contains { $0.guards(files[index].text) })
            }
        }.keys.sorted() + (hasOtherScript ? ["--nodeos-script"] : [])
    }
}

extension Array {
    /// Of a list with one element for all machines, or one for each.
    func element(forMachine index: Int) -> Element? { count == 1 ? first : dropFirst(index).first }
}
