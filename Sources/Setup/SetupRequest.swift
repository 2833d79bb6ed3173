// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Crypto
import FoundationEssentials
import Operations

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
        let texts: [String: [String]] = [
            "the machines": plan.machines.map { "\($0.name) \($0.address) \($0.site ?? "") \($0.isWitness)" },
            "--name": [plan.name ?? ""], "--remote-prometheus": ["\(plan.hasReaderToken)"],
            Self.filesName: files.map(\.text), Self.scriptsName: choices.scripts.map(\.text),
            "--nodeos-arguments": choices.arguments, "--sole-producer": ["\(choices.isSoleProducer)"],
            "--nodeos-version": [choices.version?.name ?? ""],
            "--finalizer-permission": [choices.finalizerPermission ?? ""],
            "--accept open-api": ["\(choices.accepted.contains(.openAPI))"],
        ]
        return texts.mapValues { $0.map { Data(SHA256.hash(data: Array($0.utf8))).base64EncodedString() } }
    }

    private static let filesName = "--nodeos-config"
    private static let scriptsName = "--nodeos-script"

    /// The arguments that are not those of the record. What the installation itself changes in the files is no difference.
    /// - Parameter installed: the `nodeos.ini` of each archive.
    func differences(from record: SetupRecord, installed: [String]) -> [String] {
        digests.filter { name, new in
            guard let old = record.request[name], old.count == new.count else { return true }
            return new.indices.contains { index in
                switch name {
                case _ where new[index] == old[index]: false
                case Self.filesName: !installed.contains(files[index].text)
                case Self.scriptsName: !hasOnlyLostItsOptions(index, since: record)
                default: true
                }
            }
        }.keys.sorted()
    }

    private func hasOnlyLostItsOptions(_ index: Int, since record: SetupRecord) -> Bool {
        guard var old = record.services[plan.guarded[index].name] else { return false }
        old.movedOptions = nil
        return (try? NodeosStart(script: choices.scripts[index], configFile: files.first?.name ?? ""))?.service == old
    }
}

extension Array {
    /// Of a list with one element for all machines, or one for each.
    func element(forMachine index: Int) -> Element? { count == 1 ? first : dropFirst(index).first }
}
