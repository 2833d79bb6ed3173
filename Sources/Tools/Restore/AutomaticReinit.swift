// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Checks
import CommandKit
import Glibc
import Operations
import Setup
import Vocabulary

/// `prodha reinit --if-dirty`, which a systemd timer runs as root. The daemon takes no part but to publish the result.
enum AutomaticReinit {
    /// What has been done about the present unusable state. It is forgotten when nodeos answers again.
    enum Mark: String {
        /// The plan was refused. That has changed nothing, and other machines may still be booting, so it is made again.
        case refused
        case tried
    }

    static func isDue(state: StateDatabase, isInMaintenance: Bool, mark: Mark?) -> Bool {
        // After a power failure, a state on a tmpfs is missing.
        state != .clean && state != .inUse && !isInMaintenance && mark != .tried
    }
}

extension Reinit {
    private var markFile: String { "\(files.folder)/reinit.automatic" }

    /// Nil if there is nothing to do.
    public func runIfDirty(show: @escaping ([String]) -> Void) throws(CommandError) -> ReinitReport? {
        let mark = contents(ofFile: markFile).flatMap {
            AutomaticReinit.Mark(rawValue: String(decoding: $0, as: UTF8.self))
        }
        if answers { unlink(markFile) }
        // A nodeos that runs without an answer may be replaying its blocks for the operator.
        guard !answers, processes.isEmpty else { return nil }
        let own: ClusterMember = try member()
        func note(_ new: AutomaticReinit.Mark) throws(CommandError) {
            try NewFile.update(markFile, Array(new.rawValue.utf8))
        }
        func publish(restored: Bool, _ message: String) throws(CommandError) {
            _ = try client.call(
                Endpoints.reportReinit, ReinitResult(restored: restored, message: message), at: own.target,
                who: who)
        }
        var hasBegun = false
        let report: ReinitReport
        do throws(CommandError) {
            guard AutomaticReinit.isDue(state: try Site(self).state, isInMaintenance: own.isInMaintenance, mark: mark)
            else {
                return nil
            }
            report = try run { lines throws(CommandError) in
                try note(.tried)
                hasBegun = true
                show(lines)
            }
        } catch {
            guard hasBegun || mark == nil else { throw error }
            try publish(restored: false, "the automatic restore of nodeos has failed: \(error)")
            if !hasBegun { try note(.refused) }
            throw error
        }
        unlink(markFile)
        try publish(restored: true, "nodeos could not start with its state. " + report.lines.joined(separator: " "))
        return report
    }
}
