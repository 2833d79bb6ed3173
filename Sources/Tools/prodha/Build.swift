// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import PeerDaemon

/// The version of this program and the commit that it was built from. Sources without git have no commit, unless
/// `git archive` made them.
enum Build {
    /// What `--version` prints: "prodha 0.6.0 (commit 1a2b3c4)".
    static let title = "prodha \(Version.current) (commit \(builtFromCommit ?? "unknown"))"
    /// What peers report. The commit is build metadata in the sense of semantic versioning: "0.6.0+1a2b3c4".
    static let version = Version.current + (builtFromCommit.map { "+\($0)" } ?? "")

    static var versions: Versions {
        var versions = Versions.current
        versions.software = version
        return versions
    }
}
