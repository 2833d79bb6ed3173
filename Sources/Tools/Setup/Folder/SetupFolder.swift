// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import POSIX
import Vocabulary

/// The folder that `prodha setup` creates. It holds the group's certificate authority, and for each machine an archive
/// to unpack in `/etc/prodha`.
public struct SetupFolder: Sendable {
    public static let usualPath = "prodha-setup"

    /// Has the group's name, if there is one.
    private static let nameFile = "name"
    private static let originalSuffix = "config.ini.before-prodha"

    let authority: CertificateAuthority
    public var path: String { authority.folder }
    var groupName: String? {
        (try? authority.read(Self.nameFile)).map { String(decoding: $0, as: UTF8.self) }
            .flatMap { UsualFile.isGroupName($0) ? $0 : nil }
    }

    public init(_ path: String) { authority = CertificateAuthority(folder: path.literalPath) }

    /// The result of an earlier run with the same request. Nil if there was no run, and an error if it had another request.
    public func repetition(of request: SetupRequest, isDryRun: Bool = false) throws(CommandError) -> SetupReport? {
        guard let record = try SetupRecord.read(in: path) else { return nil }
        let archives = try FolderChange(self).archives
        let differences = request.differences(from: record, archives: archives)
        guard differences.isEmpty else {
            // A dry run may show what another request would give.
            if isDryRun { return nil }
            throw cannotMake("it exists, and was made with other values of \(enumeration(differences)); \(Self.remedy)")
        }
        let summary = "\(path) was made from the same arguments and files, and stays as it is."
        return SetupReport(
            isChanged: false, isDryRun: isDryRun, directory: path, machines: archives.map(\.machine),
            summary: [summary], steps: record.steps)
    }

    /// The copies of each `config.ini` from before prodha.
    func originals() throws(CommandError) -> [InputFile] {
        let names = fileNames(in: path)
        return try names.filter { $0.hasSuffix(Self.originalSuffix) }.sorted().map(authority.file).map(
            InputFile.init(reading:))
    }

    private static let remedy =
        "extend it with --add-peer, --add-region, --queue or --remote-clients, or choose another one with --directory"

    private func cannotMake(_ why: String) -> CommandError { .cannotWrite("cannot make the folder \(path): \(why)") }

    /// Creates the folder, completely or not at all. It must be missing or empty.
    public func create(_ setup: GroupSetup) throws(CommandError) {
        let name = String(path.reversed().drop { $0 == "/" }.reversed())
        let draft = SetupFolder("\(name).part-\(String(UInt32.random(in: 0 ... .max), radix: 36))")
        guard mkdir(draft.path, 0o700) == 0 else { throw cannotMake(errorText()) }
        defer { try? FileManager.default.removeItem(atPath: draft.path) }
        try draft.fill(setup)
        try SetupRecord(request: setup.request.digests, services: setup.services, steps: setup.steps(in: path)).write(
            in: draft.path)
        do {
            try AtomicFile(path, temporary: draft.path).publish()
        } catch {
            let exists = [EEXIST, ENOTEMPTY].contains(error.cause.number)
            throw cannotMake(exists ? "it already exists; \(Self.remedy)" : "\(error.cause)")
        }
    }

    private func fill(_ setup: GroupSetup) throws(CommandError) {
        try authority.create()
        if let name = setup.plan.name { try NewFile.write(authority.file(Self.nameFile), Array(name.utf8)) }
        for (index, original) in setup.request.files.enumerated() where !original.text.isEmpty {
            let prefix = setup.request.files.count == 1 ? "" : "\(setup.plan.guarded[index].name)-"
            try NewFile.write(authority.file(prefix + Self.originalSuffix), Array(original.text.utf8))
        }
        var shared: [Tar.Entry] = [
            try authority.certificateEntry(), Self.newTokenEntry(MachineArchive.tokenFile, for: "operator"),
        ]
        if setup.plan.hasReaderToken { shared.append(try readerToken(isDryRun: false)) }
        var archives: [MachineArchive] = setup.archives
        for index in archives.indices { for entry in shared { archives[index].put(entry) } }
        try store(archives, new: setup.plan.machines, of: setup.plan, setup.finalizers.policy)
    }

    /// Writes these archives, and the files that follow from the plan. The new machines get their certificates.
    func store(_ archives: [MachineArchive], new: [GroupPlan.Machine], of plan: GroupPlan, _ policy: PolicyProposal?)
        throws(CommandError)
    {
        try PrometheusFiles(plan: plan).write(to: authority)
        if let text = policy?.thirdPlaceText {
            try NewFile.update(authority.file(PolicyProposal.thirdPlaceFile), Array(text.utf8))
        }
        for var archive in archives.reversed() {
            if new.contains(archive.machine) {
                try authority.enroll(archive.machine)
                let days: Int = CertificateAuthority.defaultPeerDays
                for entry in try authority.issue(archive.machine.name, days: days) { archive.put(entry) }
            }
            try pack(archive.entries, "\(archive.machine.name).tar")
        }
    }

    static func newTokenEntry(_ name: String, for owner: String) -> Tar.Entry {
        Tar.Entry(name: name, bytes: Array("\(owner) \(newToken())\n".utf8), access: .daemon)
    }

    private static func newToken() -> String {
        var random = SystemRandomNumberGenerator()
        return Data((0..<24).map { _ in random.next() as UInt8 }).base64EncodedString()
    }

    /// The peers' file with the token that allows reading only. The first call makes that token.
    func readerToken(isDryRun: Bool) throws(CommandError) -> Tar.Entry {
        let known = try? authority.read(PrometheusFiles.token)
        let line = known ?? Array("\(Self.newToken())\n".utf8)
        if known == nil, !isDryRun { try NewFile.write(authority.file(PrometheusFiles.token), line) }
        return Tar.Entry(name: PrometheusFiles.peersToken, bytes: Array("prometheus ".utf8) + line, access: .daemon)
    }

    /// The names of all peers, such as `east-2`.
    public func peerNames() throws(CommandError) -> [String] { try authority.enrolledPeers() }

    public func renewAuthority() throws(CommandError) {
        _ = try peerNames()
        try authority.renew()
        try PrometheusFiles.renewAuthority(in: authority)
    }

    /// Creates a new key and certificate for a peer, and returns the path of an archive with them and the authority's
    /// certificate. The peer's whole archive gets them, too.
    public func renew(_ name: String, days: Int) throws(CommandError) -> String {
        let pair = try authority.issue(name, days: days) + [authority.certificateEntry()]
        if access(authority.file("\(name).tar"), F_OK) == 0 {
            var whole = try MachineArchive(reading: authority.file("\(name).tar"))
            for entry in pair { whole.put(entry) }
            try pack(whole.entries, "\(name).tar")
        }
        let end = Date(timeIntervalSinceNow: Double(days) * 86_400).formatted(.iso8601.year().month().day())
        let archive = "\(name)-until-\(end).tar"
        try pack(pair, archive)
        return "\(path)/\(archive)"
    }

    public func renewalSteps(_ peer: String, _ archive: String) -> String {
        let name = archive.lastPathPart
        let commands = ShellCommand.lines([
            "tar -xf \(name) -C \(UsualFile.folder)", "systemctl reload \(GroupPlan.unit(ofGroup: groupName))",
        ])
        return (["made \(archive)", "Copy it to the machine of \(peer), and run there as root:"] + commands)
            .printedLines
    }

    func pack(_ entries: [Tar.Entry], _ name: String) throws(CommandError) {
        var entries = entries
        if let groupName {
            entries = [Tar.Entry(name: "", bytes: [], access: .folder)] + entries
            for index in entries.indices { entries[index].name = "\(groupName)/\(entries[index].name)" }
        }
        try NewFile.replace("\(path)/\(name)", Tar.archive(entries, modified: Int64(Date().timeIntervalSince1970)))
    }
}
