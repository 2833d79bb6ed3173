// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc

/// A user of this machine. root writes in another user's folder only as that user, so that a symbolic link there cannot
/// lead it to a file that the user could not change.
public struct Account: Hashable, Sendable, Codable {
    public let user: uid_t
    package let group: gid_t

    /// Nil if there is no such user.
    /// - Parameter name: or a number.
    public init?(named name: String) {
        guard let entry = (getpwnam(name) ?? uid_t(name).flatMap(getpwuid))?.pointee else { return nil }
        (user, group) = (entry.pw_uid, entry.pw_gid)
    }

    /// Nil if the file does not exist.
    package init?(owning path: String) {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        (user, group) = (status.st_uid, status.st_gid)
    }

    init(user: uid_t, group: gid_t) { (self.user, self.group) = (user, group) }
    package init(user: uid_t) { (self.user, group) = (user, getpwuid(user)?.pointee.pw_gid ?? user) }

    package var name: String { getpwuid(user).map { String(cString: $0.pointee.pw_name) } ?? "\(user)" }
    package var home: String? { getpwuid(user).map { String(cString: $0.pointee.pw_dir) } }

    /// Runs `body` with the user's real and effective ids and groups. The saved id stays root's, for the way back. A
    /// process that `body` starts has only the user's ids. Nil unless this process is root's.
    public func acting<Value, Failure>(_ body: () throws(Failure) -> Value) throws(Failure) -> Value? {
        guard getuid() == 0, geteuid() == 0 else { return nil }
        var groups = [gid_t](repeating: 0, count: Int(max(getgroups(0, nil), 0)))
        guard getgroups(Int32(groups.count), &groups) >= 0 else { return nil }
        let name = getpwuid(user).map { String(cString: $0.pointee.pw_name) }
        guard name.map({ initgroups($0, group) }) ?? setgroups(1, [group]) == 0 else { return nil }
        let (realGroup, effectiveGroup) = (getgid(), getegid())
        defer {
            let isBack =
                seteuid(0) == 0 && setreuid(0, 0) == 0 && setregid(realGroup, effectiveGroup) == 0
                && setgroups(groups.count, groups) == 0
            precondition(isBack, "cannot act as root again")
        }
        guard setregid(group, group) == 0, setreuid(user, 0) == 0, seteuid(user) == 0 else { return nil }
        return try body()
    }

    /// Like `acting`, for a command that this user may run, too. Any other error than a command's is one of writing.
    package func perform<Value>(_ body: () throws -> Value) throws(CommandError) -> Value {
        do {
            if geteuid() == user { return try body() }
            if let value = try acting(body) { return value }
        } catch {
            throw error as? CommandError ?? .cannotWrite("\(error)")
        }
        throw .cannotWrite("cannot act as user \(user); run this as root (sudo)")
    }
}
