// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// Unpacks a machine's archive. It replaces no file, so the files of two groups or machines never mix, and it can be
/// repeated, also after an interruption.
public enum ArchiveInstallation {
    /// What the operator says about the machine's nodeos, beyond the archive.
    public struct Choices {
        public var hints: NodeosHints
        /// Its finalizer key has never voted, whether or not the chain counts it.
        public var hasUnusedKey: Bool
        var policyReports: (Configuration, NodeosService) -> [PolicyReport] = VoteRecord.policyReports

        public init(_ hints: NodeosHints = NodeosHints(), hasUnusedKey: Bool = false) {
            (self.hints, self.hasUnusedKey) = (hints, hasUnusedKey)
        }
    }

    /// The machine's copy of these counts, and the archive's changes with the group. So the two may differ.
    private static let changingFiles: [String] = [
        MachineArchive.groupFile, MachineArchive.generatedFile, MachineArchive.tokenFile, PrometheusFiles.peersToken,
        JoinRecord.file,
    ]

    /// - Parameter precedesCopy: `nodeos.ini` may be copied over nodeos's `config.ini` next.
    public static func run(
        _ path: String, _ choices: Choices = Choices(), in root: String = UsualFile.folder, isDryRun: Bool = false,
        precedesCopy: Bool = true
    ) throws(CommandError) -> SetupReport {
        let archive = try MachineArchive(reading: path)
        let folder = archive.folder(in: root)
        try requireWritable(root)
        if let own = OwnMachine(archive.configuration, named: nil).peer(insteadOf: archive.machine.id) {
            throw .usage(
                "\(path) is for \(archive.machine.name), and this machine, \(Invocation.hostName), has the address of "
                    + "\(archive.machine.region)-\(own); install that archive here")
        }
        var entries =
            (archive.groupName == nil ? [] : [Tar.Entry(name: "", bytes: [], access: .folder)])
            + archive.entries.filter { $0.name != ServiceRecord.file }
        // A stored archive may lack this entry.
        if let first = entries.firstIndex(where: { $0.name.hasPrefix("tls/") }), entries[first].name != "tls/" {
            entries.insert(Tar.Entry(name: "tls/", bytes: [], access: .folder), at: first)
        }
        for index in entries.indices { entries[index].name = "\(folder)/\(entries[index].name)" }
        let differing: [Tar.Entry] = entries.filter {
            !$0.name.hasSuffix("/") && access($0.name, F_OK) == 0 && !NewFile.holds($0.name, $0.bytes)
        }
        // The private key shows that an earlier form of this archive was installed here.
        let isInstalled: Bool = entries.contains {
            $0.name.hasSuffix("/tls/peer.key") && NewFile.holds($0.name, $0.bytes)
        }
        let kept: [String] = differing.map(\.name).filter { isInstalled && changingFiles.contains($0.lastPathPart) }
        let others: [Tar.Entry] = differing.filter { !kept.contains($0.name) }
        entries.removeAll { kept.contains($0.name) }
        guard others.isEmpty else {
            throw .refused(
                .files,
                "\(path) differs from \(enumeration(others.map(\.name))); take a change of "
                    + "keys with prodha key, or remove the files if no group uses them",
                as: .cannotWrite)
        }
        let start: NodeosStart = try start(of: archive, choices.hints, in: folder)
        let service: NodeosService = start.service
        if precedesCopy, let file = service.configFile, let text = try? InputFile(reading: file).text,
            archive.guards(text), !archive.installedTexts.contains(text)
        {
            throw .refused(
                .files,
                "\(file) was edited after its installation from this archive, and is the copy that "
                    + "counts; do not copy nodeos.ini over it, or remove it if you want the archive's", as: .cannotWrite
            )
        }
        if precedesCopy { try requireVisibleFolders(of: archive, start) }
        let due = entries.filter { !isInPlace($0) }
        if precedesCopy, !choices.hasUnusedKey,
            let record = VoteRecord(of: archive, service, below: system(of: root) ?? root),
            record.isMissing
        {
            // The other peers answer only to the machine's certificate, which the next archive has, too.
            for entry in due where !isDryRun && (entry.name == "\(folder)/" || entry.name.hasPrefix("\(folder)/tls/")) {
                try put(entry)
            }
            if let obstacle = record.obstacle(given: choices.policyReports(archive.configuration, service)) {
                throw .badConfiguration("\(path) was not installed: \(text(of: obstacle, on: archive.machine))")
            }
        }
        for entry in due where !isDryRun { try put(entry) }
        let name = archive.machine.name
        var report = SetupReport(
            isChanged: !due.isEmpty, isDryRun: isDryRun, directory: folder,
            summary: [
                due.isEmpty
                    ? "\(folder) has the files of \(name) already" : "installed the files of \(name) in \(folder)"
            ])
        if !kept.isEmpty { report.summary.append("kept \(enumeration(kept)), although the archive differs") }
        if !isDryRun, archive.hasNodeos, let file = service.configFile {
            var entry: Tar.Entry = ServiceRecord(nodeos: service, turn: archive.record?.turn).entry
            entry.name = "\(folder)/\(entry.name)"
            try NewFile.update(entry.name, entry.bytes)
            try put(entry)
            if start.isRunning { try StartRecord.update(in: folder, configFile: file) }
        }
        if !isDryRun, root == UsualFile.folder, geteuid() == 0 {
            if archive.hasNodeos { try showDisks(of: archive, service, in: folder) }
            // This also links prodha.service to the peer's unit. While an image is built, no systemd runs.
            _ = MachineShell.output(of: "systemctl daemon-reload 2> /dev/null")
        }
        guard archive.hasNodeos else { return report }
        // None of this counts as a change, after which an operator's automation restarts nodeos.
        if !isDryRun, let file = service.configFile { ConfigBackups.restrict(of: file) }
        if !isDryRun, let system = system(of: root) {
            try NodeosFolders.make(
                for: archive, service, below: system, keepsOwner: choices.hints.user == nil && !start.isRunning)
        }
        if service.account == nil, let socket = archive.configuration.nodeos.http?.unixSocket {
            let text: String =
                "the user of nodeos is not known, so it may not be able to make \(socket); repeat this with --nodeos-user"
            report.notes.append(SetupNote(.warning, at: SourcePlace(file: path), text))
        }
        if !isDryRun, let entry = exemption(of: service, in: "\(root.parentFolder)/needrestart/conf.d") {
            try put(entry)
        }
        // Otherwise the operator would learn this at the first crash.
        if service.isInContainer {
            let text: String =
                "after a crash, prodha reinit and its timer need --nodeos-command with a nodeos of the same build outside the container"
            report.notes.append(SetupNote(.warning, at: SourcePlace(file: path), text))
        }
        return report
    }

    static func text(of obstacle: VoteRecord.Obstacle, on machine: GroupPlan.Machine) -> String {
        let consent: String = "if the key has never voted, give --accept \(SetupConsent.unusedKey.rawValue)"
        switch obstacle {
        case .counted(let key):
            return
                "the chain counts its finalizer key, \(key.prefix(24))..., and this machine lacks that key's record of "
                + "votes, safety.dat, so it could vote for two branches. Make a new archive with "
                + shell("prodha setup --new-finalizer-key \(machine.name)") + "; or, \(consent)"
        case .policyUnknown:
            return
                "this machine lacks its finalizer key's record of votes, safety.dat, and no nodeos with a current head says "
                + "whether the chain counts that key. Start nodeos without the key, wait until it follows the chain, and "
                + "repeat this command; or, \(consent)"
        }
    }

    /// How this machine's nodeos runs. An earlier installation knows more than the archive.
    static func start(of archive: MachineArchive, _ hints: NodeosHints = NodeosHints(), in folder: String)
        throws(CommandError) -> NodeosStart
    {
        guard archive.hasNodeos else { return try NodeosStart(NodeosHints()) }
        let known: NodeosService = try (ServiceRecord.read(in: folder))?.nodeos ?? archive.service
        let start: NodeosStart = try NodeosStart(
            onThisMachine: hints, known: known, isOnlyChain: folder == UsualFile.folder)
        if let user = hints.user, start.service.account == nil {
            throw .usage("there is no user \(user); give --nodeos-user the user of nodeos")
        }
        return start
    }

    /// Setup may not have known that nodeos runs in a container or a closed unit. That would keep the socket to itself, and
    /// would lose the record of votes.
    private static func requireVisibleFolders(of archive: MachineArchive, _ start: NodeosStart) throws(CommandError) {
        let hidden: String? = NodeosFolders.needed(by: archive).first { !start.sees($0) }
        guard start.isRunning, let hidden else { return }
        throw .refused(
            .files,
            "nodeos runs in a container or in a user's closed unit, and could not use \(hidden); "
                + "mount \(hidden.parentFolder) at the same path, restart nodeos, and repeat this",
            as: .badConfiguration)
    }

    /// What precedes the machine's other paths. Nil unless `root` is its usual folder, and this user may write beside it.
    static func system(of root: String) -> String? {
        guard root.hasSuffix(UsualFile.folder), access(root.parentFolder, W_OK) == 0 else { return nil }
        return String(root.dropLast(UsualFile.folder.count))
    }

    static func requireWritable(_ root: String) throws(CommandError) {
        guard access(root, W_OK | X_OK) == 0 else {
            throw .cannotWrite("cannot write \(root): \(errorText()); install the package, and run this as root (sudo)")
        }
    }

    /// Gives the peer's unit a drop-in if it needs one to measure the disks of nodeos.
    private static func showDisks(of archive: MachineArchive, _ service: NodeosService, in folder: String)
        throws(CommandError)
    {
        let unit = UsualFile.service(of: "\(folder)/\(MachineArchive.groupFile)", peer: archive.machine.id)
        guard let sandbox = ServiceSandbox.installed(as: unit),
            let hidden = sandbox.hiddenDisks(
                of: (archive.configuration.nodeos.dataDirectories + [service.dataFolder].compactMap(\.self)).uniqued())
        else { return }
        let lines =
            ["# Written by prodha setup: the peer measures the disks of these folders.", "[Service]"] + hidden.lines
        try put(Tar.Entry(name: "\(sandbox.dropIns)/", bytes: [], access: .folder))
        try put(
            Tar.Entry(
                name: "\(sandbox.dropIns)/nodeos-disks.conf", bytes: Array(lines.joinedLines.utf8), access: .everybody))
    }

    /// Keeps needrestart from restarting nodeos's unit. The package's own file knows a unit only by a nodeos among its
    /// processes, which a unit that starts a container lacks. needrestart restarts no user's unit.
    private static func exemption(of service: NodeosService, in folder: String) -> Tar.Entry? {
        guard let name = service.systemUnit, access(folder, W_OK) == 0,
            name.allSatisfy({ $0.isLetter || $0.isNumber || ":-_.@".contains($0) })
        else { return nil }
        let lines = [
            "# Written by prodha setup: only the operator restarts a member's nodeos.",
            "$nrconf{override_rc}{'^' . quotemeta('\(name).service') . '$'} = 0;",
        ]
        return Tar.Entry(
            name: "\(folder)/prodha-\(name).conf", bytes: Array(lines.joinedLines.utf8), access: .everybody)
    }

    /// root lends the readers' token to the daemon's group, whose members can then inspect all regions. The archive does not
    /// say so, because tar would then leave the file too open on a machine without that group.
    private static func rights(of entry: Tar.Entry) -> (user: uid_t, group: gid_t, mode: mode_t) {
        let (user, group) = owner(of: entry.access)
        if entry.name.lastPathPart == PrometheusFiles.peersToken, user != geteuid() { return (0, group, 0o640) }
        return (user, group, (mode_t(entry.access.mode, radix: 8) ?? 0o600) & 0o755)
    }

    /// As with tar, the files stay with the caller unless that is root and the user exists.
    static func owner(of access: Tar.Access) -> (user: uid_t, group: gid_t) {
        guard geteuid() == 0, let user = getpwnam(access.owner)?.pointee else { return (geteuid(), getegid()) }
        return (user.pw_uid, user.pw_gid)
    }

    private static func isInPlace(_ entry: Tar.Entry) -> Bool {
        var status = stat()
        let (user, _, mode) = rights(of: entry)
        return stat(entry.name, &status) == 0 && status.st_mode & 0o777 == mode && status.st_uid == user
    }

    /// Leaves the content of a file that exists.
    static func put(_ entry: Tar.Entry) throws(CommandError) {
        if entry.name.hasSuffix("/") {
            guard mkdir(entry.name, 0o700) == 0 || errno == EEXIST else {
                throw .cannotWrite(entry.name, number: errno)
            }
        } else if access(entry.name, F_OK) != 0 {
            try NewFile.write(entry.name, entry.bytes)
        }
        let (user, group, mode) = rights(of: entry)
        guard chown(entry.name, user, group) == 0, chmod(entry.name, mode) == 0 else {
            throw .cannotWrite(entry.name, number: errno)
        }
    }
}

extension NewFile {
    static func holds(_ path: String, _ bytes: [UInt8]) -> Bool {
        contents(ofFile: path) == bytes
    }

    /// Gives existing files a new text. Each keeps its owner, its mode and the symbolic links to it.
    /// - Parameter isSecret: only the owner may read them afterwards.
    static func edit(_ files: [InputFile], isSecret: Bool = false) throws(CommandError) {
        for file in files {
            var status = stat()
            guard stat(file.name, &status) == 0, let target = realpath(file.name, nil) else {
                throw .cannotWrite(file.name, number: errno)
            }
            defer { free(target) }
            if isSecret { status.st_mode &= 0o600 }
            try replace(String(cString: target), Array(file.text.utf8), like: status)
        }
    }

    /// Like `replace`, but leaves a file alone that has this content.
    package static func update(_ path: String, _ bytes: [UInt8]) throws(CommandError) {
        if !holds(path, bytes) { try replace(path, bytes) }
    }
}
