// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Glibc
import Keys
import POSIX
import Vocabulary

/// Makes a setup folder follow a rotation of the signing key: its archives, and its files from before prodha.
public struct FolderKeys {
    /// The folder may have had the last copy of a key that also controls an account.
    private static let retiredFile = "retired.keys"

    private let folder: SetupFolder
    private let all: FolderChange
    private let archives: [MachineArchive]
    private let isDryRun: Bool
    /// Takes the names of the producers. Nil without `--nodeos-url`.
    var askChain: (([String]) throws(CommandError) -> RunningNodeos)?

    public init(_ folder: SetupFolder, nodeosURL: String? = nil, isDryRun: Bool = false) throws(CommandError) {
        (self.folder, self.isDryRun, all) = (folder, isDryRun, try FolderChange(folder))
        archives = all.archives.filter(\.hasNodeos)
        guard !archives.isEmpty else {
            throw .usage(
                "\(folder.path) was made without --nodeos-config, and has no signing key; use prodha key alone")
        }
        if let nodeosURL {
            askChain = { names throws(CommandError) in try RunningNodeos.ask(at: nodeosURL, about: names) }
        }
    }

    private var producers: [String] { archives.flatMap { ProviderLines($0.nodeosText ?? "").producers }.uniqued() }

    /// - Parameter argument: as for `AddedKey`. A file that does not exist gets a new key.
    public func add(_ argument: String) throws(CommandError) -> SetupReport {
        let isNew = try AddedKey.publicKey(in: argument) == nil && access(argument, F_OK) != 0
        let key = isNew ? AddedKey(NewKey()) : try AddedKey(argument)
        let draft = try draft(.add(key), couldProduce: try producerTest(beside: key.publicKey))
        if isNew, !isDryRun, let content = key.fileContent { try NewFile.write(argument, content) }
        var report = try write(draft)
        // The key of a dry run is not kept, so nobody must register it.
        guard !(isNew && isDryRun) else {
            report.summary = ["made \(argument), and added its key to \(folder.path)"]
            return report
        }
        report.summary = isNew ? ["made \(argument)"] : []
        report.summary.append(
            report.isChanged
                ? "added \(key.publicKey) to \(folder.path)" : "\(folder.path) has \(key.publicKey) already")
        report.steps = steps(for: key, file: argument.lastPathPart)
        return report
    }

    /// - Parameter isUnchecked: the operator agrees that the chain is not asked.
    public func keep(_ texts: [String], isUnchecked: Bool = false) throws(CommandError) -> SetupReport {
        let kept = try KeyChange.publicKeys(texts)
        let draft = try draft(.keep(kept)) { _ in false }
        let present = archives.flatMap(\.signingKeys).map(\.publicKey).uniqued()
        let removed = present.filter { !kept.contains($0) }
        if let askChain {
            try KeyRetirement(producers: producers, kept: present.filter(kept.contains), removed: removed)
                .wait(atMost: MachineKeys.usualWait, ask: askChain)
        } else if !removed.isEmpty, !isUnchecked {
            throw .refused(
                .keyNeeded,
                "the chain may still need \(removed.listed); give --nodeos-url, or --accept unchecked-keys if prodha key prune "
                    + "has succeeded on the machines")
        }
        let secrets = archives.flatMap { archive in
            archive.signingKeys.filter { removed.contains($0.publicKey) }.compactMap { key in
                key.file.flatMap { archive.text(of: $0.lastPathPart) }.map { "\(key.publicKey)=KEY:\($0.trimmed)" }
            }
        }
        let retired = folder.authority.file(Self.retiredFile)
        if !secrets.isEmpty, !isDryRun {
            let earlier = access(retired, F_OK) == 0 ? try InputFile(reading: retired).text : ""
            try NewFile.update(
                retired, Array((earlier.split(separator: "\n").map(String.init) + secrets).uniqued().joinedLines.utf8))
        }
        var report = try write(draft)
        report.summary = [
            removed.isEmpty ? "\(folder.path) has no other key" : "removed \(removed.listed) from \(folder.path)"
        ]
        if !secrets.isEmpty { report.summary.append("\(retired) keeps a copy, which prodha does not need") }
        return report
    }

    /// Where the files from before prodha have different keys, only the chain knows which is the producer's.
    private func producerTest(beside new: PublicKey) throws(CommandError) -> ([PublicKey]) -> Bool {
        let held = try folder.originals().map { ProviderLines($0.text).keys }.filter { !$0.isEmpty }
        guard Set(held.map { Set($0).subtracting([new]) }).count > 1 else { return { !$0.isEmpty } }
        guard let askChain else {
            throw .usage(
                "the files from before prodha have different keys; give --nodeos-url, so that the producer's gets the new one"
            )
        }
        let (chain, producers) = (try askChain(producers), producers)
        return { chain.accepts($0, forAnyOf: producers) }
    }

    /// The files that change.
    private typealias Draft = (archives: [MachineArchive], originals: [InputFile])

    private func draft(_ change: KeyChange, couldProduce: ([PublicKey]) -> Bool) throws(CommandError) -> Draft {
        var draft: Draft = ([], [])
        let changed = try all.archives.map { old throws(CommandError) in try old.applying(change) }
        try GroupValidation.require(changed, replacing: all.archives)
        draft.archives = zip(changed, all.archives).filter { !$0.hasSameFiles(as: $1) }.map(\.0)
        for old in try folder.originals() {
            let text = change.applied(toPlain: old.text, couldProduce: couldProduce)
            if text != old.text { draft.originals.append(InputFile(name: old.name, text: text)) }
        }
        return draft
    }

    private func write(_ draft: Draft) throws(CommandError) -> SetupReport {
        if !isDryRun {
            for file in draft.originals { try NewFile.replace(file.name, Array(file.text.utf8)) }
            for archive in draft.archives { try folder.pack(archive.entries, "\(archive.machine.name).tar") }
        }
        return SetupReport(
            isChanged: !draft.archives.isEmpty || !draft.originals.isEmpty, isDryRun: isDryRun, directory: folder.path,
            machines: all.plan.machines)
    }

    private func steps(for key: AddedKey, file: String) -> [SetupStep] {
        let (option, isFile) = (all.plan.configOption, key.privateText != nil)
        var additions = archives.map(\.machine).map { machine in
            SetupStep(
                ["On \(machine.address.host):"],
                on: machine,
                ["prodha key add \(file)\(option)"] + (isFile ? ["rm \(file)"] : []))
        }
        let removals = archives.map(\.machine).map {
            SetupStep(["Then, on \($0.address.host):"], on: $0, ["prodha key prune --keep \(key.publicKey)\(option)"])
        }
        let registration = SetupStep([
            "When every peer has the key, register it for \(enumeration(producers)), as with regproducer."
        ])
        let last = SetupStep(
            ["Last, here, with the address of any nodeos of the chain in NODEOS_URL:"],
            [#"prodha setup --keep-key \#(key.publicKey) --directory \#(folder.path) --nodeos-url "${NODEOS_URL:?}""#])
        let copy = isFile ? "First copy \(file) to each of these machines that does not have it. " : ""
        if !additions.isEmpty { additions[0].text.insert(copy + "Do one machine after the other.", at: 0) }
        return additions + [registration] + removals + [last]
    }
}
