// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Operations
import Vocabulary

/// What `prodha restart` runs, and where.
struct RestartPlan {
    struct Nodeos: Equatable {
        /// Nil if `start` stops it, too.
        var stop: [ShellCommand]?
        var whileStopped: ShellCommand?
        var start: [ShellCommand]
        var precondition: [ShellCommand] = []

        /// - Parameter service: nil if the operator has named a nodeos that setup does not know.
        init(_ service: NodeosService?, _ options: MachineRestart.Options) throws(CommandError) {
            whileStopped = options.whileStopped.map(ShellCommand.init(stringLiteral:))
            stop = options.stop.map { [ShellCommand(stringLiteral: $0)] }
            if let restart = options.restart {
                start = [ShellCommand(stringLiteral: restart)]
                if stop == nil, whileStopped != nil { stop = service.flatMap { $0.isAssumed ? nil : $0.halt } ?? [] }
            } else if let service {
                (start, stop, precondition) = (service.laterRestart, stop ?? service.halt, service.precondition)
            } else {
                throw .usage("give --restart the command that starts the nodeos of --nodeos-config")
            }
        }
    }

    let host: String
    let region: String
    let id: Int
    /// That of the peer's file.
    let folder: String
    let unit: String
    let isWitness: Bool
    /// Each is nil if it is left running.
    let nodeos: Nodeos?
    let restartPeer: ShellCommand?

    init(
        host: String, region: String, id: Int, folder: String, unit: String, isWitness: Bool, nodeos: Nodeos?,
        _ options: MachineRestart.Options
    ) {
        (self.host, self.region, self.id, self.folder) = (host, region, id, folder)
        (self.unit, self.isWitness, self.nodeos) = (unit, isWitness, nodeos)
        let command = options.restartPeer.map(ShellCommand.init(stringLiteral:)) ?? "systemctl restart \(unit)"
        restartPeer = options.subject == .nodeos ? nil : command
    }

    var precondition: [ShellCommand] { nodeos?.precondition ?? [] }
    var parts: [String] { (restartPeer == nil ? [] : ["peer"]) + (nodeos == nil ? [] : ["nodeos"]) }

    private var subject: String {
        let peer = "peer \(id) of \(region)"
        return (nodeos == nil ? peer : restartPeer == nil ? "the nodeos of \(peer)" : "\(peer) and its nodeos")
            + ", on \(host)"
    }

    /// - Parameter risk: why the group cannot do without the machine now.
    func lines(_ facts: OwnPeerFacts, risk: String?, isForced: Bool) -> [String] {
        let begins = !isWitness && !facts.isInMaintenance
        let ends = begins || facts.maintenancePurpose == .restart
        let handOver = facts.isRelieved ? "" : ", and hand over outside the turn"
        let steps: [String?] = [
            isForced ? nil : risk.map { "Wait until the group can do without this machine. Now, \($0)." },
            begins ? "Put the peer in maintenance\(handOver)." : nil,
            restartPeer.map { "Restart the peer: \($0)" },
            nodeos?.stop.map { "Stop nodeos" + ($0.first.map { ": \($0)" } ?? ".") },
            nodeos?.whileStopped.map { "Run: \($0)" },
            nodeos?.start.last.map { "\(nodeos?.stop == nil ? "Restart" : "Start") nodeos: \($0)" },
            "Wait until the peer is ready\(ends ? ", and end the maintenance" : "").",
        ]
        return ["Plan: restart \(subject)."] + steps.compactMap(\.self).enumerated().map { "  \($0 + 1). \($1)" }
            + ["After an interruption, repeat the command."]
            + (risk.map { isForced ? ["! This may cost blocks or votes: \($0)"] : [] } ?? [])
    }

    func result(staysInMaintenance: Bool) -> String {
        "restarted \(subject); "
            + (staysInMaintenance
                ? "its maintenance stays until: " + shell("prodha maintenance off \(id)") : "the peer is ready")
    }
}

/// The plan or the result of `prodha restart`.
public struct RestartReport {
    var outcome: OutcomeKind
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
