// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX

/// Where a peer keeps its data if nobody says so. That depends on the place of its file, and not on the working directory
/// or the user: a peer that is started in another way must not look like a new one.
struct DefaultDataDirectory {
    /// A file below these folders, or in `/dev` like a pipe, has no durable place beside it. Its data is where the
    /// systemd unit has it.
    private static let systemFolders: [String] = ["/etc/", "/usr/local/etc/", "/usr/share/", "/run/", "/proc/"]
    private static let ofSystem: String = "/var/lib/prodha"

    /// Where a new peer's data goes.
    let usual: String
    /// The different folders that exist already. Version 0.6.0 used `./data`.
    let existing: [String]

    /// - Parameter name: of the peer's own folder, such as `east-1`.
    init(named name: String, file: String, workingDirectory: String = ".") {
        let current: String = Self.resolved(workingDirectory) ?? workingDirectory
        let written: String = file.opened(in: current).parentFolder
        let folder: String = Self.resolved(written) ?? written
        func data(in parent: String) -> String { "\(parent == "/" ? "" : parent)/data/\(name)" }
        let isOfSystem: Bool = folder == "/dev" || Self.systemFolders.contains { (folder + "/").hasPrefix($0) }
        usual = isOfSystem ? "\(Self.ofSystem)/\(name)" : data(in: folder)
        var seen: Set<String> = []
        existing = [data(in: current), data(in: folder), usual].filter { candidate in
            Self.resolved(candidate).map { seen.insert($0).inserted } ?? false
        }
    }

    /// `usual` is a link whose target is gone, as when a disk is not mounted.
    var isLinkBroken: Bool {
        var status: stat = stat()
        return lstat(usual, &status) == 0 && FileAccess.isMissing(usual)
    }

    private static func resolved(_ path: String) -> String? {
        guard let whole = realpath(path, nil) else { return nil }
        defer { free(whole) }
        return String(cString: whole)
    }
}

extension ConfigurationRules {
    /// In order of precedence: `--data-dir`, `data_dir`, a folder in `$STATE_DIRECTORY`, `DefaultDataDirectory`.
    mutating func findDataDirectory() {
        if let folder = overrides.dataDirectory, !folder.isEmpty {
            configuration.dataDirectory = folder
            return
        }
        guard !findings.has("data_dir") else { return }
        let name: String = "\(configuration.regionName)-\(configuration.selfID)"
        // systemd separates several state directories with ':'.
        if let state = environment["STATE_DIRECTORY"]?.split(separator: ":").first {
            configuration.dataDirectory = "\(state)/\(name)"
            return
        }
        let folders: DefaultDataDirectory = DefaultDataDirectory(named: name, file: configuration.file)
        configuration.dataDirectory = folders.existing.first ?? folders.usual
        if configuration.dataDirectory != folders.usual { configuration.linkToDataDirectory = folders.usual }
        guard findings.checksFiles, selfPeer != nil else { return }
        if folders.existing.count > 1 {
            findings.error(
                "data_dir", "this peer's data may be in \(folders.existing.map(\.quoted).joined(separator: " or in "))",
                "write the folder that it has used last as data_dir, or move the other one away")
        } else if folders.isLinkBroken {
            findings.error(
                "data_dir", "\(folders.usual.quoted) is a link to this peer's data, which is not there",
                "write the data's present folder as data_dir; to start without data, remove the link")
        }
    }
}
