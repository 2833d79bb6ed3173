// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import POSIX
import Vocabulary

/// `watch-REGION-ID.json` beside the peer's file: what the automatic restore has last seen of nodeos. Its next run continues
/// from it, and the peer reports `outage`. The file is written only when it changes, and each run renews its time.
public struct NodeosWatchRecord: Document {
    /// In seconds. The timer runs every 15 s, and a refused plan can take a minute. An older file is that of a stopped timer.
    private static let lifetime: Int = 120
    private static let longestFile: Int = 4 << 10

    /// The kernel's id of the boot in which it was written.
    public var boot: String
    /// In that boot, nodeos has answered or has had a usable state.
    public var hadUsableState: Bool = false
    /// nodeos was stopped in good order, and has not answered since. This outlasts a boot.
    public var isStopped: Bool = false
    /// Absent while nodeos answers.
    public var outage: NodeosOutage?

    public init(boot: String) { self.boot = boot }

    public static func path(beside configurationFile: String, region: String, peer: Int) -> String {
        "\(configurationFile.parentFolder)/watch-\(region)-\(peer).json"
    }

    public static func read(_ path: String) -> Self? {
        try? Self(json: OpenFile(reading: path).bytes(at: 0, count: longestFile))
    }

    /// Nil unless a timer that still runs has seen an outage. The boots are not compared, because in a container the peer's
    /// sandbox shows the id of the host's.
    public static func currentOutage(at path: String) -> NodeosOutage? {
        var status: stat = stat()
        guard stat(path, &status) == 0, abs(time(nil) - status.st_mtim.tv_sec) <= lifetime else { return nil }
        return read(path)?.outage
    }
}

extension NodeosOutage.State {
    public init(_ database: StateDatabase) {
        self =
            switch database {
            case .missing: .missing
            case .clean: .stopped
            case .dirty: .dirty
            case .unusable: .unusable
            case .inUse: .running
            }
    }
}
