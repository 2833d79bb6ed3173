// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Where the peer's unit shows it a folder of nodeos that it could not reach by its own path, such as one in a home folder.
/// Each folder is mounted by itself and read-only, so the rest of that home stays hidden.
public enum FolderView {
    public static let root = "/run/prodha-disks"

    public static func path(of folder: String) -> String {
        "\(root)/" + folder.split(separator: "/").map { $0.replacing("_", with: "__") }.joined(separator: "_")
    }

    /// Whether this user may not enter it.
    public static func isClosed(_ folder: String) -> Bool { access(folder, X_OK) != 0 && errno == EACCES }

    /// Its view if this process has one, and otherwise the folder itself.
    public static func reachable(_ folder: String) -> String {
        folder != "/" && access(path(of: folder), F_OK) == 0 ? path(of: folder) : folder
    }
}
