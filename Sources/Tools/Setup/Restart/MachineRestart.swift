// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc
import Operations
import Vocabulary

/// `prodha restart`: restarts this machine's peer, its nodeos or both, while the rest of the group produces.
///
/// Its only state is the maintenance in the group's log, whose operation id names this command. A repetition takes all
/// steps again, so it also applies what the operator has corrected meanwhile, and then ends that maintenance.
public struct MachineRestart {
    public enum Subject: String, CaseIterable, Sendable { case nodeos, peer, both }

    public struct Options: Sendable {
        public var subject = Subject.both
        public var selfID: Int?
        public var nodeosConfig: String?
        /// A shell command that runs while nodeos is stopped.
        public var whileStopped: String?
        /// Shell commands, in place of the recorded or usual ones.
        public var stop: String?
        public var restart: String?
        public var restartPeer: String?
        /// For a spare to prove itself, and for nodeos to make progress.
        public var wait = MachineKeys.usualWait
        public var isForced = false

        public init() {}
    }

    /// Returns the findings of `prodha validate` for a peer's id and nodeos's file.
    public typealias Validation = (_ peer: Int, _ nodeosFile: String?) throws(CommandError) -> [Diagnostic]

    let plan: RestartPlan
    let peer: any OwnPeer
    let options: Options
    let validate: () throws(CommandError) -> [Diagnostic]
    /// Receives what is waited for, and an empty text before other output.
    var progress: (String) -> Void = { _ in }

    private var name: String { "peer \(plan.id)" }

    /// - Parameter confirm: gets the lines of the plan, and throws unless it may be carried out. Nil for a dry run.
    public func run(confirm: (([String]) throws(CommandError) -> Void)?) throws(CommandError) -> RestartReport {
        let lock = try PeerFiles.lock(plan.folder)
        defer { close(lock) }
        let warnings = try validated()
        let before = try firstFacts()
        // A nodeos that has ended makes no blocks, and may be the one that the group is waiting for.
        let isHarmless = plan.restartPeer == nil && !peer.nodeosRuns
        let handOver = HandOver(
            peer: peer, patience: options.wait, isForced: options.isForced || isHarmless, progress: progress,
            risk: Self.risk)
        let risk = isHarmless ? nil : Self.risk(before)
        let lines = plan.lines(before, risk: risk, isForced: options.isForced) + warnings.map { "! \($0)" }
        guard let confirm else {
            if !handOver.isForced, !before.expectsTest, let risk {
                throw HandOver.refusal(.halfway(risk))
            }
            return RestartReport(outcome: .wouldBegin, plan: plan, lines: lines, warnings: warnings)
        }
        let isRepeated = before.maintenancePurpose == .restart
        do throws(CommandError) {
            if !before.expectsTest { try handOver.requireSpare() }
            progress("")
            try confirm(lines)
            try peer.run(plan.precondition)
            try handOver.requireSpare()
            if !plan.isWitness {
                try handOver.begin { () throws(CommandError) in
                    do {
                        if try !before.isInMaintenance && isInOwnMaintenance() { try peer.setMaintenance(false) }
                    } catch {
                        throw unfinished(.halfway("nothing was restarted, and the maintenance could not be ended"))
                    }
                }
            }
        } catch {
            guard isRepeated else { throw error }
            var error = error
            let start = plan.restartPeer != nil && !peer.nodeosRuns ? "; prodha restart nodeos starts its nodeos" : ""
            error.description += ". An earlier restart has left \(name) in maintenance\(start)"
            throw error
        }
        do throws(CommandError) {
            try restart(before, handOver)
            let endsMaintenance = try isInOwnMaintenance()
            if endsMaintenance { try peer.setMaintenance(false) }
            let stays = before.isInMaintenance && !endsMaintenance
            if !stays {
                try handOver.wait(options.wait) {
                    $0.isInMaintenance ? "the maintenance has not ended" : $0.fault ?? $0.failedTest
                }
            }
            return RestartReport(
                outcome: .done, plan: plan, lines: [plan.result(staysInMaintenance: stays)], warnings: warnings,
                isReady: !stays)
        } catch {
            throw unfinished(error)
        }
    }

    /// A peer in maintenance may stop at any moment. Without this rule, a loop that ignores the failure of peer 1's upgrade
    /// would install the same nodeos on peer 2, and two commands at once would each count on the other's peer.
    static func risk(_ facts: OwnPeerFacts) -> String? {
        guard let other = facts.othersInMaintenance.first else { return facts.indispensability }
        return "peer \(other) is in maintenance, so finish the work on that machine first"
    }

    /// The peer comes first: that takes seconds, so the check of the quorum still holds.
    private func restart(_ before: OwnPeerFacts, _ handOver: HandOver) throws(CommandError) {
        if let command = plan.restartPeer {
            let start = ContinuousClock.now
            do throws(CommandError) {
                try peer.run([command])
                try handOver.wait(options.wait) { $0.uptime <= .now - start ? nil : "the former peer still runs" }
            } catch {
                if Invocation.current.isStopped { throw error }
                throw .halfway(
                    "\(error). See journalctl -u \(plan.unit), and start the peer: systemctl start \(plan.unit)")
            }
        }
        guard let nodeos = plan.nodeos else { return try handOver.waitForNodeos(\.fault) }
        if let stop = nodeos.stop { try peer.stopNodeos(with: stop) }
        if let command = nodeos.whileStopped {
            try peer.run([command])
            _ = try validated()
        }
        try peer.restartNodeos(with: nodeos.start)
        try handOver.waitForNodeos { facts in
            // The peer's status may still describe the former nodeos.
            before.nodeID != nil && [nil, before.nodeID].contains(facts.nodeID)
                ? "the restarted nodeos has not linked to \(name)" : facts.fault
        }
    }

    /// Returns the warnings.
    private func validated() throws(CommandError) -> [Diagnostic] {
        let findings = try validate()
        guard let error = findings.first(where: { $0.severity == .error }) else { return findings }
        throw .badConfiguration("\(error.file) has an error", findings: findings)
    }

    private func firstFacts() throws(CommandError) -> OwnPeerFacts {
        do { return try peer.facts() } catch {
            guard error.exitCode == OutcomeKind.unreachable.exitCode else { throw error }
            throw .unreachable(
                "\(name) does not answer. If it does not run, or if you have changed the address of its API, first run: "
                    + "systemctl restart \(plan.unit)")
        }
    }

    private func isInOwnMaintenance() throws(CommandError) -> Bool { try peer.facts().maintenancePurpose == .restart }

    private func unfinished(_ error: CommandError) -> CommandError {
        let down = plan.nodeos != nil && !peer.nodeosRuns ? "nodeos is stopped, and " : ""
        let state = plan.isWitness ? "" : "Until then, \(down)\(name) may stay in maintenance. "
        let next = Invocation.current.isStopped ? "To finish, repeat" : "When that is corrected, repeat"
        var result = CommandError.halfway("\(error). \(next) this command. \(state)Restart no other machine")
        result.findings = error.findings
        return result
    }
}

extension MachineRestart {
    /// - Parameter who: the operator, for the group's history.
    public init(
        file: String, options: Options, inspector: Inspector, who: String, validate: @escaping Validation,
        progress: @escaping @Sendable (String) -> Void
    ) throws(CommandError) {
        let (configuration, folder) = try PeerFiles.load(file, selfID: options.selfID)
        let hasNodeos = configuration.nodeos.http != nil
        let restartsNodeos = hasNodeos && options.subject != .peer
        guard restartsNodeos || options.subject != .nodeos && options.whileStopped == nil else {
            throw .usage("\(file) has no nodeos.http, so only the peer can be restarted here, and without --run")
        }
        // The peer's file is compared with nodeos's wherever that is known.
        let isKnown = try ServiceRecord.read(in: folder) != nil || options.nodeosConfig != nil
        let files: PeerFiles? =
            if restartsNodeos || hasNodeos && isKnown {
                try PeerFiles(group: file, selfID: options.selfID, nodeos: options.nodeosConfig)
            } else { nil }
        let id = configuration.selfID
        let plan = RestartPlan(
            host: Invocation.hostName, region: configuration.regionName, id: id, folder: folder,
            unit: UsualFile.service(of: "\(folder)/\(file.lastPathPart)", peer: id),
            isWitness: configuration.peers.contains { $0.id == id && $0.isWitness },
            nodeos: restartsNodeos ? try RestartPlan.Nodeos(files?.service, options) : nil, options)
        if restartsNodeos, options.restart == nil, let service = files?.service, service.isAssumed {
            do { _ = try service.definition() } catch {
                throw .usage("\(error); give --restart the command that starts nodeos")
            }
        }
        let peer = RunningOwnPeer(
            id: id, settings: configuration.nodeos, nodeosFile: files?.nodeos.name,
            inspector: inspector, who: who, purpose: .restart, progress: progress)
        // The command of --run may install the program.
        if restartsNodeos, options.restart == nil, options.whileStopped == nil || peer.nodeosRuns {
            try files?.service?.requireProgram()
        }
        if restartsNodeos, options.stop == nil, options.restart == nil, !options.isForced {
            try files?.service?.requireTimeToStop()
        }
        self.init(
            plan: plan, peer: peer, options: options,
            validate: { () throws(CommandError) in try validate(id, files?.nodeos.name) }, progress: progress)
    }
}
