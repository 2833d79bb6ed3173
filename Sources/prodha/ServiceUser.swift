// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Configuration
import Glibc

/// The user that a peer runs as. root can read every file, so `prodha validate` repeats its checks as this user.
struct ServiceUser {
    /// `User=` of the systemd unit.
    static let usualName = "prodha"

    let name: String
    private let user: uid_t
    private let group: gid_t

    /// Nil if there is no such user.
    init?(named name: String) {
        guard let entry = getpwnam(name)?.pointee else { return nil }
        self.name = name
        user = entry.pw_uid
        group = entry.pw_gid
    }

    var isThisProcess: Bool { geteuid() == user }

    /// The errors that `check` finds in a configuration file when this user runs it. Nil if this process cannot act as
    /// the user.
    /// - Parameter isCertain: whether this user is known to run the file. If not, the findings are warnings, and a file
    ///   that the user cannot even read is taken to be somebody else's.
    func findings(in file: String, isCertain: Bool, check: () -> [Diagnostic]) -> [Diagnostic]? {
        let errors = acting { isCertain || access(file, R_OK) == 0 ? check().filter { $0.severity == .error } : [] }
        // An error that root does not get comes from a missing permission.
        let errorsOfRoot = errors?.isEmpty == false ? check() : []
        return errors?.map { error in
            var finding = error
            finding.severity = isCertain ? .error : .warning
            finding.message = "as the user \(name), which the service runs as: \(error.message)"
            if !errorsOfRoot.contains(error) {
                finding.suggestion =
                    "run `\(shell("chown \(name):"))` on that file, and let \(name) enter the folders above it"
            }
            return finding
        }
    }

    /// Runs `body` with the user's real and effective ids and groups. The saved id stays root's, for the way back.
    private func acting<Value>(_ body: () -> Value) -> Value? {
        guard getuid() == 0, geteuid() == 0 else { return nil }
        var groups = [gid_t](repeating: 0, count: Int(max(getgroups(0, nil), 0)))
        guard getgroups(Int32(groups.count), &groups) >= 0, initgroups(name, group) == 0 else { return nil }
        let (realGroup, effectiveGroup) = (getgid(), getegid())
        defer {
            let isBack =
                seteuid(0) == 0 && setreuid(0, 0) == 0 && setregid(realGroup, effectiveGroup) == 0
                && setgroups(groups.count, groups) == 0
            precondition(isBack, "cannot act as root again")
        }
        guard setregid(group, group) == 0, setreuid(user, 0) == 0, seteuid(user) == 0 else { return nil }
        return body()
    }
}
