// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit
import Configuration
import Operations
import Vocabulary

/// What `prodha restart` runs, and where.
struct RestartPlan {
    let host: String
    let region: String
    let id: Int
    /// That of the peer's file.
    let folder: String
    let unit: String
    /// Each is nil if it is left running.
    let nodeos: NodeosCommands?
    let restartPeer: ShellCommand?
    let whileStopped: ShellCommand?

    init(
        host: String, region: String, id: Int, folder: String, unit: String, nodeos: NodeosCommands?,
        _ options: MachineRestart.Options
    ) {
        (self.host, self.region, self.id, self.folder) = (host, region, id, folder)
        (self.unit, self.nodeos) = (unit, nodeos)
        whileStopped = options.whileStopped.map(ShellCommand.init(stringLiteral:))
        let command = options.restartPeer.map(ShellCommand.init(stringLiteral:)) ?? "systemctl restart \(unit)"
        restartPeer = options.subject == .nodeos ? nil : command
    }

    var parts: [String] { (restartPeer == nil ? [] : ["peer"]) + (nodeos == nil ? [] : ["nodeos"]) }

    private var subject: String {
        let peer = "peer \(id) of \(region)"
        return (nodeos == nil ? peer : restartPeer == nil ? "the nodeos of \(peer)" : "\(peer) and its nodeos")
            + ", on \(host)"
    }

    /// - Parameter risk: why the group cannot do without the machine now.
    func lines(_ own: ClusterMember, isWritingSnapshot: Bool, risk: String?, isForced: Bool) -> [String] {
        let begins = !own.isInMaintenance
        let ends = begins || own.maintenancePurpose == .restart
        let handOver = own.isRelieved ? "" : ", and hand over outside the turn"
        let stops = whileStopped != nil || nodeos?.startAlsoStops == false
        let steps: [String?] = [
            nodeos != nil && (isWritingSnapshot || own.hasUnfinishedSnapshot)
                ? "Wait until nodeos has finished its snapshot." : nil,
            isForced ? nil : risk.map { "Wait until the group can do without this machine. Now, \($0)." },
            begins ? "Put the peer in maintenance\(handOver)." : nil,
            restartPeer.map { "Restart the peer: \($0)" },
            stops ? "Stop nodeos" + (nodeos?.stop.first.map { ": \($0)" } ?? ".") : nil,
            whileStopped.map { "Run: \($0)" },
            nodeos?.start.last.map { "\(stops ? "Start" : "Restart") nodeos: \($0)" },
            "Wait until the peer is ready\(ends ? ", and end the maintenance" : "").",
        ]
        let danger = risk.flatMap { isForced ? "! This may cost blocks or votes: \($0)" : nil }
        return ["Plan: restart \(subject)."] + steps.compactMap(\.self).enumerated().map { "  \($0 + 1). \($1)" }
            + ["After an interruption, repeat the command."] + [danger].compactMap(\.self)
    }

    func result(staysInMaintenance: Bool) -> [String] {
        let state =
            staysInMaintenance
            ? "its maintenance stays until: " + shell("prodha maintenance off \(id)") : "the peer is ready"
        return ["restarted \(subject); \(state)"]
    }

}

/// The plan or the result of `prodha restart`.
public struct RestartReport {
    package var outcome: OutcomeKind
    var plan: RestartPlan
    public var lines: [String]
    var warnings: [Diagnostic]
    var isReady = false

    public var document: Tree {
        [
            "schema_version": 1, "outcome": outcome.rawValue, "changed": outcome == .done, "ready": isReady,
            "host": plan.host, "region": plan.region, "peer": plan.id, "parts": plan.parts, "warnings": warnings,
            "text": lines,
        ]
    }
}
