// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// The folders that setup gives a nodeos. One has the socket of the APIs that only prodha may call. The other has a
/// finalizer's record of votes, `safety.dat`, which then survives the deletion of the data directory.
enum NodeosFolders {
    /// `Config/prodha.tmpfiles` admits the peer's user to each folder in it.
    static let sockets: String = "/run/prodha-nodeos"
    static let votesOption: String = "finalizers-dir"
    private static let records: String = "/var/lib/nodeos-finalizers"

    /// The group's name tells the chains of one machine apart.
    private static func name(of machine: GroupPlan.Machine, group: String?) -> String {
        (group.map { "\($0)-" } ?? "") + machine.name
    }

    static func socket(of machine: GroupPlan.Machine, group: String?) -> String {
        // Long names would not fit into the address of a socket. The end has the id.
        let room: Int = UnixSocket.longestPath - "\(sockets)//api.sock".utf8.count
        return "\(sockets)/\(name(of: machine, group: group).suffix(room))/api.sock"
    }

    static func votes(of machine: GroupPlan.Machine, group: String?) -> String {
        "\(records)/\(name(of: machine, group: group))"
    }

    /// A new key has no record yet, so nothing has to move. Nil if the operator has chosen a folder, or nodeos could not use
    /// this one.
    static func votes(
        forNewKeyOf machine: GroupPlan.Machine, group: String?, file text: String, _ service: NodeosService?
    )
        -> String?
    {
        let named: String? = NodeosConfigFile.options(in: text).last(votesOption)?.value
        let isChosen: Bool = named.map { $0.parentFolder != records } ?? false
        return !isChosen && service?.seesNewFolders ?? true ? votes(of: machine, group: group) : nil
    }

    /// The text of a `config.ini`, with this folder for the votes.
    static func naming(_ folder: String, in text: String) -> String {
        var ini: EditedINI = EditedINI(text, file: "")
        ini.set(votesOption, folder)
        return ini.text
    }

    /// Those that the archive's file names.
    static func needed(by archive: MachineArchive) -> [String] {
        let socket: String? = archive.configuration.nodeos.http?.unixSocket?.parentFolder
        let votes: String? = NodeosConfigFile.options(in: archive.nodeosText ?? "").last(votesOption)?.value
        return [socket, votes].compactMap(\.self).filter { [sockets, records].contains($0.parentFolder) }
    }

    /// Makes the folders that the archive's nodeos needs, also for later boots. Only nodeos's user may enter them.
    /// - Parameters:
    ///   - system: precedes each path; empty for this machine.
    ///   - keepsOwner: an earlier installation may have known the user better.
    static func make(for archive: MachineArchive, _ service: NodeosService, below system: String, keepsOwner: Bool)
        throws(CommandError)
    {
        let folders: [String] = needed(by: archive)
        let (socket, votes): (String?, String?) = (
            folders.first { $0.isWithin(sockets) }, folders.first { $0.isWithin(records) }
        )
        let owner: Account? = keepsOwner ? socket.flatMap { Account(owning: system + $0) } : nil
        guard let account = owner ?? service.account else { return }
        if let votes { try make(system + votes, mode: 0o700, for: account) }
        if let socket {
            // With an ACL, the group's bits limit what the peer's user may do. The group itself is root's.
            try make(system + socket, mode: 0o710, for: account)
            try write(
                ["# Written by prodha setup: the folder of nodeos's socket.", "d \(socket) 0710 \(account.user) 0"],
                to: "\(system)/etc/tmpfiles.d/prodha-nodeos-\(socket.lastPathPart).conf")
        }
        guard system.isEmpty, service.seesNewFolders, let name = service.systemUnit,
            (try? SystemdUnit.installed(name))?.isConfined == true
        else { return }
        try write(
            [
                "# Written by prodha setup: nodeos makes its socket and records its votes in these folders.",
                "[Service]",
                "BindPaths=-\(sockets) -\(records)",
            ], to: "/etc/systemd/system/\(name).service.d/prodha-folders.conf")
        // While an image is built, no systemd runs.
        _ = MachineShell.output(of: "systemctl daemon-reload 2> /dev/null")
    }

    static func make(_ folder: String, mode: mode_t, for account: Account) throws(CommandError) {
        try makeParent(of: folder)
        guard mkdir(folder, mode) == 0 || errno == EEXIST, chown(folder, account.user, getegid()) == 0,
            chmod(folder, mode) == 0
        else { throw .cannotWrite(folder, number: errno) }
    }

    private static func write(_ lines: [String], to file: String) throws(CommandError) {
        try makeParent(of: file)
        try NewFile.update(file, Array(lines.joinedLines.utf8))
        guard chmod(file, 0o644) == 0 else { throw .cannotWrite(file, number: errno) }
    }

    /// Everybody may enter it, whatever root's umask is.
    private static func makeParent(of path: String) throws(CommandError) {
        guard access(path.parentFolder, F_OK) != 0 else { return }
        try makeParent(of: path.parentFolder)
        try ArchiveInstallation.put(Tar.Entry(name: "\(path.parentFolder)/", bytes: [], access: .folder))
    }
}
