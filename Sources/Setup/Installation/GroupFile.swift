// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Operations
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

    /// Takes the members and regions from `new`. With a first other region, the API must also be open to that.
    mutating func takeMembers(from new: GroupFile) {
        let gainsRegions = self["regions"] == nil && new["regions"] != nil
        for key in Self.sharedKeys { if let section = new[key] { self[key] = section } }
        guard gainsRegions, let wanted = new["api"] else { return }
        guard let api = self["api"] else {
            self["api"] = wanted
            return
        }
        var own = GroupFile(api.dropFirst().map { String($0.trimmingPrefix("  ")) }.joinedLines)
        let given = GroupFile(wanted.dropFirst().map { String($0.trimmingPrefix("  ")) }.joinedLines)
        for key in ["listen", "tls"] where own[key] == nil { own[key] = given[key] }
        self["api"] = [api[0]] + own.lines.map { "  \($0)" }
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
        text.takeMembers(from: archived)
        let old = try load(data)
        let hostsBefore = Set(old.peers.map(\.address.host))
        let hostsAfter = Set(try load(Array(text.text.utf8)).peers.map(\.address.host))
        text.takeGates(
            from: archived, leaving: hostsBefore.subtracting(hostsAfter), joining: hostsAfter.subtracting(hostsBefore))
        let new = try load(Array(text.text.utf8))
        guard old.regionName == archive.machine.region, old.selfID == archive.machine.id else {
            throw .usage("\(path) is for \(archive.machine.name), and this machine is \(old.regionName)-\(old.selfID)")
        }
        guard old != new else {
            return SetupReport(isChanged: false, directory: file.parentFolder, summary: ["\(file) is up to date"])
        }
        try NewFile.edit([InputFile(name: file, text: text.text)])
        let verb = old.regions == new.regions ? "reload" : "restart"
        let instance = archive.groupName ?? String(new.selfID)
        return SetupReport(
            isChanged: true, directory: file.parentFolder, summary: ["updated \(file)"],
            steps: [SetupStep(["Now run:"], on: archive.machine, ["systemctl \(verb) prodha@\(instance)"])])
    }
}
