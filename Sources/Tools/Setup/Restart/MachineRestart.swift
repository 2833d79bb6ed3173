// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Glibc
import Operations
import POSIX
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
        public var origin: MachineWork.Origin = .local

        public init() {}
    }

    /// Returns the findings of `prodha validate` for a peer's id and nodeos's file.
    public typealias Validation = (_ peer: Int, _ nodeosFile: String?) throws(CommandError) -> [Diagnostic]

    let plan: RestartPlan
    let peer: any OwnPeer
    let options: Options
    let validate: () throws(CommandError) -> [Diagnostic]
    var recorder: WorkRecorder?

    private var name: String { "peer \(plan.id)" }

    /// - Parameter confirm: gets the lines of the plan, and throws unless it may be carried out. Nil for a dry run.
    public func run(confirm: (([String]) throws(CommandError) -> Void)?) throws(CommandError) -> RestartReport {
        let lock = try PeerFiles.lock(plan.folder)
        defer { close(lock) }
        guard let recorder else { return try planAndRun(confirm: confirm) }
        return try recorder.run(summary: \.lines) { () throws(CommandError) in try planAndRun(confirm: confirm) }
    }

    private func planAndRun(confirm: (([String]) throws(CommandError) -> Void)?) throws(CommandError) -> RestartReport {
        let warnings = try validated()
        let before: ClusterMember = try firstRound()
        let formerNodeID: String? = peer.nodeID(of: before)
        // A nodeos that has ended makes no blocks, and may be the one that the group is waiting for.
        let hasEnded = plan.nodeos != nil && !peer.nodeos.runs
        // The command of --run may make room.
        if hasEnded, before.status.hasFullDiskOfNodeos, !options.isForced, plan.whileStopped == nil {
            throw .refused(
                .noRoom,
                "the nodeos of \(name) would not start, because its disk has no room; free some space, as prodha status "
                    + "says. If nodeos has no limit, give --force on its machine")
        }
        let isHarmless = plan.restartPeer == nil && hasEnded
        let sequence = RestartSequence(
            peer: peer, timeout: options.wait, isForced: options.isForced || isHarmless, hasNodeosEnded: hasEnded)
        let risk = isHarmless ? nil : sequence.risk(before)
        let lines =
            plan.lines(before, isWritingSnapshot: peer.isWritingSnapshot, risk: risk, isForced: options.isForced)
            + warnings.map { "! \($0)" }
        guard let confirm else {
            if !sequence.isForced, !before.expectsTest, let risk { throw RestartSequence.refusal(.halfway(risk)) }
            return RestartReport(outcome: .wouldBegin, plan: plan, lines: lines, warnings: warnings)
        }
        do throws(CommandError) {
            if !before.expectsTest { try sequence.requireSpare() }
            try confirm(lines)
            recorder?.begin()
            try peer.run(plan.nodeos?.precondition ?? [])
            try sequence.begin(.restart, stopsNodeos: plan.nodeos != nil)
        } catch {
            guard before.maintenancePurpose == .restart else { throw error }
            let start = plan.restartPeer != nil && !peer.nodeos.runs ? "; prodha restart nodeos starts its nodeos" : ""
            throw error.followed(by: "An earlier restart has left \(name) in maintenance\(start)")
        }
        do throws(CommandError) {
            try restart(sequence, formerNodeID: formerNodeID)
            let isReady = try sequence.end(.restart)
            return RestartReport(
                outcome: .done, plan: plan, lines: plan.result(staysInMaintenance: !isReady), warnings: warnings,
                isReady: isReady)
        } catch {
            throw unfinished(error)
        }
    }

    /// The peer comes first: that takes seconds, so the check of the quorum still holds.
    private func restart(_ sequence: RestartSequence, formerNodeID: String?) throws(CommandError) {
        if let command = plan.restartPeer {
            let start = ContinuousClock.now
            do throws(CommandError) {
                try peer.run([command])
                try sequence.wait(options.wait) {
                    Duration.milliseconds($0.status.peer.uptimeMS.value) <= .now - start
                        ? nil : "the former peer still runs"
                }
            } catch {
                if Invocation.current.isStopped { throw error }
                throw .halfway(
                    "\(error). See journalctl -u \(plan.unit), and start the peer: systemctl start \(plan.unit)")
            }
        }
        guard let commands = plan.nodeos else { return }
        if let command = plan.whileStopped {
            try peer.stopNodeos(with: commands)
            try peer.run([command])
            _ = try validated()
        }
        try sequence.startNodeos(
            with: commands, isStopped: plan.whileStopped != nil, former: formerNodeID, isTrusted: formerNodeID == nil)
    }

    /// Returns the warnings.
    private func validated() throws(CommandError) -> [Diagnostic] {
        let findings = try validate()
        guard let error = findings.first(where: { $0.severity == .error }) else { return findings }
        throw .badConfiguration("\(error.file) has an error", findings: findings)
    }

    private func firstRound() throws(CommandError) -> ClusterMember {
        do { return try peer.member() } catch {
            guard error.kind == .unreachable else { throw error }
            throw .unreachable(
                "\(name) does not answer. If it does not run, or if you have changed the address of its API, first run: "
                    + "systemctl restart \(plan.unit)")
        }
    }

    private func unfinished(_ error: CommandError) -> CommandError {
        let down = plan.nodeos != nil && !peer.nodeos.runs ? "nodeos is stopped, and " : ""
        let state = "Until then, \(down)\(name) may stay in maintenance. "
        var result = CommandError.halfway(
            "\(error). \(RestartSequence.adviceToRepeat). \(state)Restart no other machine")
        result.findings = error.findings
        return result
    }
}

extension MachineRestart {
    /// - Parameter who: the operator, for the group's history.
    public init(file: String, options: Options, client: ClusterClient, who: String, validate: @escaping Validation)
        throws(CommandError)
    {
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
        let commands = restartsNodeos ? try files?.commands(stop: options.stop, restart: options.restart) : nil
        let plan = RestartPlan(
            host: Invocation.hostName, region: configuration.regionName, id: id, folder: folder,
            unit: UsualFile.service(of: "\(folder)/\(file.lastPathPart)", peer: id), nodeos: commands, options)
        let peer = RunningOwnPeer(configuration, files, client, who: who)
        try commands?.requireSafety(keepsState: !options.isForced)
        self.init(
            plan: plan, peer: peer, options: options,
            validate: { () throws(CommandError) in try validate(id, files?.nodeos.name) },
            recorder: WorkRecorder(.restart, of: plan.parts, configuration, origin: options.origin, who: who))
    }
}
