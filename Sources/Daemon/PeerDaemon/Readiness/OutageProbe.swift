// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Configuration

/// Finds out why nodeos does not answer. It blocks, so it runs on the thread of `Readiness`.
///
/// The peer can often read the flag of nodeos's state itself, which needs no timer and is never late. Only root sees nodeos's
/// process, its unit and its real folders, so the rest comes from the files that root's commands write.
enum OutageProbe {
    /// - Parameter stateFile: nil if the peer sees none.
    static func run(_ configuration: Configuration, stateFile: String?) -> NodeosOutage? {
        let (file, region, peer): (String, String, Int) = (
            configuration.file, configuration.regionName, configuration.selfID
        )
        return outage(
            work: MachineWorkFile(beside: file, region: region, peer: peer).read().last,
            watched: NodeosWatchRecord.currentOutage(
                at: NodeosWatchRecord.path(beside: file, region: region, peer: peer)),
            database: stateFile.map(StateDatabase.init(at:)))
    }

    /// - Parameters:
    ///   - work: the machine's last restart or restore.
    ///   - watched: what the automatic restore has seen, up to 15 s ago.
    ///   - database: what the peer sees now.
    static func outage(work: MachineWork?, watched: NodeosOutage?, database: StateDatabase?) -> NodeosOutage? {
        if let work, work.state == .running {
            return NodeosOutage(work.kind == .restore ? .restoring : .restarting, progress: work.progress)
        }
        // A file that the peer may not read seems to be missing.
        guard let database, database != .missing else { return watched }
        let state: NodeosOutage.State = NodeosOutage.State(database)
        let agrees: Bool = watched?.state == state || watched?.state == .unusable && state == .stopped
        return agrees ? watched : NodeosOutage(state)
    }
}
