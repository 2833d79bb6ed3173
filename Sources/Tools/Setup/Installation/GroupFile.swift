// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// A `group.yaml` as text, so that single keys can be replaced while all other lines stay as they are.
public struct GroupFile {
    private var lines: [String]

    init(_ text: String) {
        lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(String.init)
        if lines.last == "" { lines.removeLast() }
    }

    var text: String { lines.joinedLines }

    private func range(of key: String) -> Range<Int>? {
        guard let first = lines.firstIndex(where: { $0.hasPrefix("\(key):") }) else { return nil }
        let body = lines[(first + 1)...].prefix { $0.first.map { " -#]".contains($0) } ?? true }
        let last = body.lastIndex { !$0.hasPrefix("#") && !$0.allSatisfy(\.isWhitespace) } ?? first
        return first..<last + 1
    }

    /// The lines of a key at the top level, with its own.
    subscript(key: String) -> [String]? {
        get { range(of: key).map { Array(lines[$0]) } }
        set { lines.replaceSubrange(range(of: key) ?? lines.count..<lines.count, with: newValue ?? []) }
    }

    /// The keys inside a section, as a file of their own.
    private subscript(inside key: String) -> GroupFile {
        get { GroupFile((self[key] ?? []).dropFirst().map { String($0.trimmingPrefix("  ")) }.joinedLines) }
        set { self[key] = [self[key]?.first ?? "\(key):"] + newValue.lines.map { "  \($0)" } }
    }

    /// Adds and removes members and regions as `new` has them, and takes a first queue. With a first other region or a first token for
    /// readers, the API must also be open to them.
    mutating func takeSharedKeys(from new: GroupFile) {
        let gainsRegions = self["regions"] == nil && new["regions"] != nil
        for key in ["peers", "regions"] {
            guard let given = new[key] else { continue }
            self[key] = self[key].map { ListEntries($0).following(ListEntries(given)) } ?? given
        }
        // The operator may have moved the broker or changed its password since the archive was made.
        if self["amqp"] == nil, let queue = new["amqp"] { self["amqp"] = queue }
        let given = new[inside: "api"]
        var own = self[inside: "api"]
        if own["remote_clients"] == nil, let key = given["remote_clients"] {
            own["remote_clients"] = key
            self[inside: "api"] = own
        }
        guard gainsRegions || own["read_token_file"] == nil && given["read_token_file"] != nil else { return }
        // An operator who has opened the API with the peer's certificate needs its authority to ask other regions.
        if own["tls"] != nil, own[inside: "tls"]["ca_file"] == nil,
            own[inside: "tls"]["cert_file"] == given[inside: "tls"]["cert_file"]
        {
            own[inside: "tls"]["ca_file"] = given[inside: "tls"]["ca_file"]
        }
        for key in ["listen", "tls", "read_token_file"] where own[key] == nil { own[key] = given[key] }
        if self["api"] == nil { own = given }
        self[inside: "api"] = own
    }

    /// Makes the quorum and the allowed names follow a change of this region's members. Other names stay.
    private mutating func takeQuorumAndNames(from archive: MachineArchive, over old: Configuration) {
        let new = archive.configuration
        if Set(old.peers.map(\.id)) != Set(new.peers.map(\.id)) {
            self["leader_election_quorum_size"] = ["leader_election_quorum_size: \(new.quorumSize)"]
        }
        guard let own = old.tls?.allowedSubjectNames else { return }
        let leaving = Self.names(of: old).subtracting(Self.names(of: new))
        let names = (own.filter { !leaving.contains($0) } + (new.tls?.allowedSubjectNames ?? [])).uniqued()
        guard names != own else { return }
        self["allowed_ssl_subject_names"] = [
            "allowed_ssl_subject_names: [\(names.map { quoted($0) }.joined(separator: ", "))]"
        ]
    }

    /// Those of the machines of all regions, like `east-2`.
    private static func names(of file: Configuration) -> Set<String> {
        Set(
            file.peers.map { "\(file.regionName)-\($0.id)" }
                + file.regions.flatMap { region in region.peers.map { "\(region.name)-\($0.id)" } })
    }

    /// Makes `nodeos.p2p.peers` follow a change of members, if it has one entry on each line.
    mutating func changeGates(adding: [P2PEndpoint], leaving: Set<String>) {
        guard var section = self["nodeos"],
            let list = section.firstIndex(where: { $0.wholeMatch(of: /\s+peers:\s*(?:\[\s*\]\s*)?(?:#.*)?/) != nil })
        else { return }
        func entry(_ line: String) -> P2PEndpoint? {
            line.wholeMatch(of: /\s*-\s+["']?([^"'\s]+)["']?\s*(?:#.*)?/).flatMap {
                try? P2PEndpoint(parsing: String($0.1))
            }
        }
        let body = section[(list + 1)...].prefix { $0.trimmed.first.map("-#".contains) ?? true }
        let key = String(section[list].prefix { $0 == " " })
        let start = body.first { entry($0) != nil }.map { String($0.prefix { $0 == " " }) } ?? key + "  "
        let kept = body.filter { line in entry(line).map { !leaving.contains($0.address.host) } ?? true }
        guard !adding.isEmpty || kept.count < body.count else { return }
        let entries = adding.map { "\(start)- \(quoted("\($0)"))" } + kept
        let isEmpty = entries.allSatisfy { !$0.trimmed.hasPrefix("-") }
        let heading = section[list].replacing(
            /peers:(?:\s*\[\s*\])?/, with: isEmpty ? "peers: []" : "peers:", maxReplacements: 1)
        section.replaceSubrange(list..<body.endIndex, with: [heading] + entries)
        self["nodeos"] = section
    }

    /// Updates this machine's file from its archive, and returns what to do next.
    /// - Parameter root: the folder in which the archive was unpacked.
    /// - Parameter statuses: asks the peers of a file.
    public static func update(
        from path: String, in root: String = UsualFile.folder,
        statuses: (Configuration) -> [StatusDocument] = { _ in [] }
    ) throws(CommandError) -> SetupReport {
        let archive = try MachineArchive(reading: path)
        let file = "\(archive.folder(in: root))/\(MachineArchive.groupFile)"
        guard let data = contents(ofFile: file) else {
            throw .cannotWrite(
                DeniedRead.text(for: file, otherwise: "cannot read \(file); on a new machine, give --install instead"))
        }
        func load(_ bytes: [UInt8]) throws(CommandError) -> Configuration {
            let result = ConfigurationLoader.load(bytes: bytes, file: file, environment: [:], purpose: .tool)
            if let configuration = result.configuration { return configuration }
            throw .badConfiguration("\(file) would not be valid, and stays as it is", findings: result.diagnostics)
        }
        var text = GroupFile(String(decoding: data, as: UTF8.self))
        let archived = GroupFile(archive.text(of: MachineArchive.groupFile) ?? "")
        let old = try load(data)
        guard old.regionName == archive.machine.region, old.selfID == archive.machine.id else {
            throw .usage("\(path) is for \(archive.machine.name), and this machine is \(old.regionName)-\(old.selfID)")
        }
        let update = MemberUpdate(old: old, given: archive.configuration)
        text.takeSharedKeys(from: archived)
        text.takeQuorumAndNames(from: archive, over: old)
        text.changeGates(adding: update.newGates, leaving: update.leavingHosts)
        let result = ConfigurationLoader.load(
            bytes: Array(text.text.utf8), file: file, environment: [:], purpose: .tool)
        guard let new = result.configuration, names(of: new) == names(of: archive.configuration) else {
            throw .badConfiguration(
                "\(file) stays as it is, because setup cannot follow how it is written or how its peers or regions were edited. "
                    + "Write leader_election_quorum_size, peers and regions as this shows them, and repeat the command: "
                    + shell("tar -xOf \(path) --wildcards '*group.yaml'"))
        }
        let missing = update.unapplied(in: new)
        guard missing.isEmpty else {
            throw .badConfiguration(
                "\(file) stays as it is, because setup cannot edit its layout. Do this yourself, and repeat the command: "
                    + missing.joined(separator: "; "))
        }
        let leaving = old.regions.map(\.name).filter { !new.regions.map(\.name).contains($0) }
        if !leaving.isEmpty { try ActiveRegion(statuses(old)).requireOther(than: leaving) }
        let shared = sharedFiles(of: archive, in: file.parentFolder, for: new)
        let files = shared.filter { access($0.name, F_OK) != 0 }
        let kept = keptSettings(of: new, against: archive, shared: shared)
        guard old != new || !files.isEmpty else {
            return SetupReport(
                isChanged: false, directory: file.parentFolder, summary: ["\(file) is up to date"] + kept)
        }
        for entry in files {
            try ArchiveInstallation.put(entry)
        }
        try NewFile.edit([InputFile(name: file, text: text.text)])
        let isReloaded =
            old.regions == new.regions && old.apiListen == new.apiListen && old.amqp == new.amqp && files.isEmpty
        let verb = isReloaded ? "reload" : "restart"
        let instance = archive.groupName ?? String(new.selfID)
        return SetupReport(
            isChanged: true, directory: file.parentFolder,
            summary: ["updated \(file)", changes(from: old, to: new)].filter { !$0.isEmpty }
                + files.map { "wrote \($0.name)" } + kept,
            steps: [SetupStep(["Now run:"], on: archive.machine, ["systemctl \(verb) prodha@\(instance)"])])
    }

    /// The operator may have made the opposite change here, so none is left unnamed.
    private static func changes(from old: Configuration, to new: Configuration) -> String {
        let (before, after) = (names(of: old), names(of: new))
        let keys = SettingDifference.all(among: [old.shown, new.shown]).map(\.key)
        let parts = [
            ("added", after.subtracting(before).sorted()), ("removed", before.subtracting(after).sorted()),
            ("changed", keys),
        ]
        return parts.filter { !$1.isEmpty }.map { "\($0) \(enumeration($1))" }.joined(separator: "; ")
    }

    /// A line for each setting of this machine that stays, although the archive has another.
    private static func keptSettings(of file: Configuration, against archive: MachineArchive, shared: [Tar.Entry])
        -> [String]
    {
        let isQueueKept = archive.configuration.amqp.map {
            $0.addresses != file.amqp?.addresses || $0.queue != file.amqp?.queue
        }
        let differing = shared.filter {
            access($0.name, F_OK) == 0 && $0.name.lastPathPart != PrometheusFiles.peersToken
                && !NewFile.holds($0.name, $0.bytes)
        }
        let given = archive.configuration
        let peers = file.peers.compactMap { own -> String? in
            guard let other = given.peers.first(where: { $0.id == own.id }),
                (own.address, own.site, own.isWitness) != (other.address, other.site, other.isWitness)
            else { return nil }
            return "kept the entry of peer \(own.id) in peers, although the archive has another"
        }
        let regions = file.regions.filter { own in
            given.regions.contains { $0.name == own.name && Set($0.peers) != Set(own.peers) }
        }
        .map { "kept the addresses of \($0.name) in regions, although the archive has others" }
        return peers + regions
            + ((isQueueKept == true ? ["the section amqp"] : []) + differing.map(\.name)).map {
                "kept \($0), although the archive has another; to take that, remove it here and repeat this"
            }
    }

    /// The archive's files for readers and for the broker that this file names, with their paths on the machine.
    private static func sharedFiles(of archive: MachineArchive, in folder: String, for file: Configuration) -> [Tar
        .Entry]
    {
        let used = [file.readTokenFile, file.amqp?.passwordFile, file.amqp?.tls?.rootFile].compactMap {
            $0?.lastPathPart
        }
        return archive.entries.filter { used.contains($0.name) }.map {
            Tar.Entry(name: "\(folder)/\($0.name)", bytes: $0.bytes, access: $0.access)
        }
    }
}
