// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// What another user may do with files, judged by their owners and modes.
struct UserRights {
    private static let maxGroups: Int = 256

    let user: uid_t
    let groups: [gid_t]

    /// The path without links, if the user may read that file and cannot put another one in its place. So the answer still
    /// holds when the file is opened.
    func fixedPath(ofReadable path: String) -> String? {
        guard path.hasPrefix("/"), let resolved = realpath(path, nil) else { return nil }
        defer { free(resolved) }
        var (walked, status): (String, stat) = ("", stat())
        guard lstat("/", &status) == 0 else { return nil }
        for name in String(cString: resolved).split(separator: "/") {
            let folder: stat = status
            walked += "/\(name)"
            guard folder.st_mode & S_IFMT == S_IFDIR, permits(S_IXOTH, folder), lstat(walked, &status) == 0,
                !mayReplace(status, in: folder)
            else { return nil }
        }
        // The files in /proc have no size, and show each reader something else.
        return status.st_mode & S_IFMT == S_IFREG && status.st_size > 0 && permits(S_IROTH, status) ? walked : nil
    }

    private func mayReplace(_ entry: stat, in folder: stat) -> Bool {
        let isProtected: Bool = folder.st_mode & S_ISVTX != 0 && entry.st_uid != user
        return folder.st_uid == user || permits(S_IWOTH, folder) && !isProtected
    }

    /// - Parameter bit: the permission, as the bit for others.
    private func permits(_ bit: mode_t, _ status: stat) -> Bool {
        let shift: mode_t = status.st_uid == user ? 6 : groups.contains(status.st_gid) ? 3 : 0
        return status.st_mode & (bit << shift) != 0
    }
}

extension UserRights {
    init(of user: uid_t) {
        var groups: [gid_t] = [gid_t](repeating: 0, count: Self.maxGroups)
        var count: Int32 = Int32(Self.maxGroups)
        guard let entry = getpwuid(user)?.pointee,
            getgrouplist(String(cString: entry.pw_name), entry.pw_gid, &groups, &count) >= 0
        else {
            self.init(user: user, groups: [])
            return
        }
        self.init(user: user, groups: Array(groups.prefix(Int(count))))
    }
}
