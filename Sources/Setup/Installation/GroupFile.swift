// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Operations
import POSIX
import Vocabulary

/// A `group.yaml` as text, so that single keys can be replaced while all other lines stay as they are.
public struct GroupFile {
    /// The keys that describe the members and regions.
    private static let sharedKeys = ["leader_election_quorum_size", "peers", "regions", "allowed_ssl_subject_names"]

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

    /// Takes the members, the regions and a first queue from `new`. With a first other region or a first token for readers, the API
    /// must also be open to them.
    mutating func takeSharedKeys(from new: GroupFile) {
        let gainsRegions = self["regions"] == nil && new["regions"] != nil
        for key in Self.sharedKeys { if let section = new[key] { self[key] = section } }
        // The operator may have moved the broker or changed its password since the archive was made.
        if self["amqp"] == nil, let queue = new["amqp"] { self["amqp"] = queue }
        let given = new[inside: "api"]
        var own = self[inside: "api"]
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

    /// Makes `nodeos.p2p.peers` follow a change of members, if it has one entry on each line, as `setup` writes it.
    mutating func takeGates(from new: GroupFile, leaving: Set<String>, joining: Set<String>) {
        func isGate(_ line: String, on hosts: Set<String>) -> Bool {
            hosts.contains { line.hasPrefix("      - \"\($0):") || line.hasPrefix("      - \"[\($0)]:") }
        }
        guard var section = self["nodeos"], let list = section.firstIndex(of: "    peers:"),
            section[(list + 1)...].first?.hasPrefix("      - ") == true
        else { return }
        let added = new["nodeos"]?.filter { isGate($0, on: joining) && !section.contains($0) } ?? []
        section.insert(contentsOf: added, at: list + 1)
        section.removeAll { isGate($0, on: leaving) }
        if section[(list + 1)...].first?.hasPrefix("      - ") != true { section[list] = "    peers: []" }
        self["nodeos"] = section
    }

    /// Updates this machine's file from its archive, and returns what to do next.
    /// - Parameter root: the folder in which the archive was unpacked.
    public static func update(from path: String, in root: String = UsualFile.folder) throws(CommandError) -> SetupReport
    {
        let archive = try MachineArchive(reading: path)
        let file = "\(root)/\(archive.groupName.map { "\($0)/" } ?? "")\(MachineArchive.groupFile)"
        guard let data = contents(ofFile: file) else {
            throw .cannotWrite("cannot read \(file); on a new machine, give --install instead")
        }
        func load(_ bytes: [UInt8]) throws(CommandError) -> Configuration {
            let result = ConfigurationLoader.load(bytes: bytes, file: file, environment: [:], purpose: .tool)
            if let configuration = result.configuration { return configuration }
            throw .badConfiguration("\(file) would not be valid, and stays as it is", findings: result.diagnostics)
        }
        var text = GroupFile(String(decoding: data, as: UTF8.self))
        let archived = GroupFile(archive.text(of: MachineArchive.groupFile) ?? "")
        text.takeSharedKeys(from: archived)
        let old = try load(data)
        func hosts(_ file: Configuration) -> Set<String> {
            Set(file.peers.map(\.address.host) + file.regions.flatMap(\.peers).map(\.api.host))
        }
        let (hostsBefore, hostsAfter) = (hosts(old), hosts(try load(Array(text.text.utf8))))
        text.takeGates(
            from: archived, leaving: hostsBefore.subtracting(hostsAfter), joining: hostsAfter.subtracting(hostsBefore))
        let new = try load(Array(text.text.utf8))
        guard old.regionName == archive.machine.region, old.selfID == archive.machine.id else {
            throw .usage("\(path) is for \(archive.machine.name), and this machine is \(old.regionName)-\(old.selfID)")
        }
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
            summary: ["updated \(file)"] + files.map { "wrote \($0.name)" } + kept,
            steps: [SetupStep(["Now run:"], on: archive.machine, ["systemctl \(verb) prodha@\(instance)"])])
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
        return ((isQueueKept == true ? ["the section amqp"] : []) + differing.map(\.name)).map {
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
