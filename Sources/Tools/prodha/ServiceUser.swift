// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Glibc
import Setup
import Vocabulary

/// The user that a peer runs as. root can read every file, so `prodha validate` repeats its checks as this user.
struct ServiceUser {
    /// `User=` of the systemd unit.
    static let usualName = "prodha"

    let name: String
    private let account: Account

    /// Nil if there is no such user.
    init?(named name: String) {
        guard let account = Account(named: name) else { return nil }
        (self.name, self.account) = (name, account)
    }

    var isThisProcess: Bool { geteuid() == account.user }

    /// The errors that `check` finds in a configuration file when this user runs it. Nil if this process cannot act as
    /// the user.
    /// - Parameter isCertain: whether this user is known to run the file. If not, the findings are warnings, and a file
    ///   that the user cannot even read is taken to be somebody else's.
    func findings(in file: String, isCertain: Bool, check: () -> [Diagnostic]) -> [Diagnostic]? {
        let errors = account.acting {
            isCertain || access(file, R_OK) == 0 ? check().filter { $0.severity == .error } : []
        }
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
}
