// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// An installed machine that takes some settings from a newer form of its archive. They go into the generated file, so
/// whatever the operator has written into `group.yaml` wins.
struct ArchiveUpdate {
    let archive: MachineArchive
    /// That of the peer's file.
    let folder: String
    let old: Configuration
    /// With the settings that were taken.
    private(set) var new: Configuration
    private let bytes: [UInt8]
    private var generated: GeneratedFile

    /// Holds the machine's lock while `body` runs.
    /// - Parameter root: the folder in which the machine's first archive was unpacked.
    static func with(
        _ path: String, in root: String, _ body: (inout ArchiveUpdate) throws(CommandError) -> SetupReport
    ) throws(CommandError) -> SetupReport {
        let archive: MachineArchive = try MachineArchive(reading: path)
        let folder: String = archive.folder(in: root)
        let file: String = "\(folder)/\(MachineArchive.groupFile)"
        guard let bytes = contents(ofFile: file) else {
            throw .cannotWrite(
                DeniedRead.text(
                    for: file, otherwise: "cannot read \(file); on a new machine, leave out --services and --savanna"))
        }
        let lock: Int32 = try PeerFiles.lock(folder)
        defer { close(lock) }
        let generated: GeneratedFile = try GeneratedFile(beside: file)
        let old: Configuration = try load(bytes, of: file, with: generated)
        guard old.regionName == archive.machine.region, old.selfID == archive.machine.id else {
            throw .usage("\(path) is for \(archive.machine.name), and this machine is \(old.regionName)-\(old.selfID)")
        }
        var update: ArchiveUpdate = ArchiveUpdate(
            archive: archive, folder: folder, old: old, new: old, bytes: bytes, generated: generated)
        return try body(&update)
    }

    private static func load(_ bytes: [UInt8], of file: String, with generated: GeneratedFile) throws(CommandError)
        -> Configuration
    {
        let result: LoadResult = ConfigurationLoader.load(
            bytes: bytes, file: file, generated: generated, environment: [:], purpose: .tool)
        if let configuration = result.configuration { return configuration }
        throw .badConfiguration("\(file) would not be valid, so nothing was changed", findings: result.diagnostics)
    }

    var file: String { "\(folder)/\(MachineArchive.groupFile)" }

    /// Changes no file yet.
    mutating func take(_ keys: [String]) throws(CommandError) {
        generated.takeDefaults(for: keys, fromYAML: Array((archive.text(of: MachineArchive.groupFile) ?? "").utf8))
        new = try Self.load(bytes, of: file, with: generated)
    }

    /// The archive's files that have the names of these, with their paths on the machine.
    func entries(for paths: [String?]) -> [Tar.Entry] {
        let names: [String] = paths.compactMap { $0?.lastPathPart }
        return archive.entries.filter { names.contains($0.name) }.map {
            Tar.Entry(name: "\(folder)/\($0.name)", bytes: $0.bytes, access: $0.access)
        }
    }

    /// Writes those of the entries that the machine lacks, and then the settings that name them.
    /// - Returns: the paths that were written, or would be.
    func write(_ entries: [Tar.Entry], isDryRun: Bool) throws(CommandError) -> [String] {
        let missing: [Tar.Entry] = entries.filter { access($0.name, F_OK) != 0 }
        guard old != new || !missing.isEmpty else { return [] }
        let edit: InputFile = InputFile(name: GeneratedFile.path(beside: file), text: generated.text)
        if !isDryRun {
            for entry in missing { try ArchiveInstallation.put(entry) }
            try GeneratedFile.prepare(beside: file)
            try NewFile.edit([edit])
        }
        return missing.map(\.name) + [edit.name]
    }

    func report(written: [String], remarks: [String] = [], isDryRun: Bool) -> SetupReport {
        SetupReport(
            isChanged: !written.isEmpty, isDryRun: isDryRun, directory: folder,
            summary: (written.isEmpty ? ["\(folder) is up to date"] : written.map { "wrote \($0)" }) + remarks)
    }
}
