// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Checks
import CommandKit
import Configuration
import Glibc
import Operations
import Setup
import Vocabulary

/// `prodha reinit --if-dirty`, which a systemd timer runs as root. The daemon takes no part but to publish the result.
enum AutomaticReinit {
    /// What has been done about the present unusable state. It is forgotten when nodeos answers again, and at a boot.
    enum Mark: String {
        /// The plan was refused. That has changed nothing, and other machines may still be booting, so it is made again.
        case refused
        case tried
    }

    /// What is known about a nodeos that does not answer.
    struct Facts {
        /// `inUse` whenever a process exists, which may be replaying its blocks for the operator.
        var state: StateDatabase
        var unit: UnitActivity = .unknown
        /// See `NodeosWatchRecord` for these two.
        var hadUsableState: Bool = false
        var wasStopped: Bool = false
        var mark: Mark?
        /// An operator has interrupted a restore while it was replacing nodeos's files.
        var hasInterruptedRestore: Bool = false
        var isInMaintenance: Bool = false
        /// Without a leader, the peer may not know of a maintenance, or which blocks are committed.
        var hasLeader: Bool = true

        /// Whether nodeos is down because somebody wants that. A unit that has failed since the boot was meant to run.
        var isStopped: Bool {
            state == .clean || unit == .stopped || wasStopped && (hadUsableState || unit != .failed)
        }
    }

    enum Decision: Equatable {
        case notNeeded, leaveToOperator, awaitLeader, hasFailed, restore

        var report: NodeosOutage.AutomaticRestore? {
            switch self {
            case .notNeeded: nil
            case .leaveToOperator: .leftToOperator
            case .awaitLeader, .restore: .due
            case .hasFailed: .failed
            }
        }
    }

    static func decide(_ facts: Facts) -> Decision {
        guard facts.state != .clean, facts.state != .inUse else { return .notNeeded }
        guard facts.mark != .tried else { return .hasFailed }
        // The operator stops nodeos, and moves its state away to load a snapshot by hand. A restore would start nodeos in the
        // middle of that. Only a boot empties a tmpfs, so a state that has vanished since the boot is an operator's work, also
        // if no run has seen the stop.
        let isChangedByHand: Bool = facts.hadUsableState && facts.state != .dirty
        guard !facts.isStopped, !isChangedByHand, !facts.isInMaintenance, !facts.hasInterruptedRestore else {
            return .leaveToOperator
        }
        return facts.hasLeader ? .restore : .awaitLeader
    }

    static func report(ofRefusal cause: FailureCause?) -> NodeosOutage.AutomaticRestore {
        switch cause {
        case .noRoom?: .noRoom
        case .noSnapshot?: .noSnapshot
        case .onlyLeader?: .onlyLeader
        case .onlyBlockLog?: .onlyBlockLog
        default: .refused
        }
    }
}

extension Reinit {
    /// For the timer's run to make its plan. It watches the other nodeos for 10 s, and starts a trial.
    private static let planningTimeout: Duration = .seconds(60)

    private var markFile: String { "\(files.folder)/reinit.automatic" }
    private var mark: AutomaticReinit.Mark? {
        contents(ofFile: markFile).flatMap { AutomaticReinit.Mark(rawValue: String(decoding: $0, as: UTF8.self)) }
    }

    private var watchFile: String {
        let peer: Configuration = files.configuration
        return NodeosWatchRecord.path(beside: peer.file, region: peer.regionName, peer: peer.selfID)
    }

    private var lastWork: MachineWork? {
        let peer: Configuration = files.configuration
        return MachineWorkFile(beside: peer.file, region: peer.regionName, peer: peer.selfID).read().last
    }

    /// Nil if there is nothing to do.
    public func runIfDirty(show: @escaping ([String]) -> Void) throws(CommandError) -> ReinitReport? {
        var watch: NodeosWatchRecord = watchOfThisBoot()
        guard !answers else {
            try noteAnswer(in: &watch)
            try files.recordStart()
            return nil
        }
        let work: MachineWork? = lastWork
        guard work?.state != .running else { return nil }
        let state: StateDatabase = processes.isEmpty ? try Site(self).state : .inUse
        let own: ClusterMember? = try? member()
        let facts: AutomaticReinit.Facts = AutomaticReinit.Facts(
            state: state, unit: files.unitActivity, hadUsableState: watch.hadUsableState, wasStopped: watch.isStopped,
            mark: mark, hasInterruptedRestore: pending?.isLoaded == false && work?.origin != .automatic,
            isInMaintenance: own?.isInMaintenance == true, hasLeader: own?.status.evidence.inQuorum == true)
        let decision: AutomaticReinit.Decision = AutomaticReinit.decide(facts)
        // A failed try has stopped the unit itself.
        if facts.mark != .tried { watch.isStopped = facts.isStopped }
        watch.hadUsableState = watch.hadUsableState || state == .clean
        // The last refusal stands while the plan is made again.
        let refusal: NodeosOutage.AutomaticRestore? =
            decision == .restore && facts.mark == .refused ? watch.outage?.automaticRestore : nil
        watch.outage = NodeosOutage(.init(state), automaticRestore: refusal ?? decision.report)
        try store(watch)
        guard decision == .restore, let own else { return nil }
        return try restore(own, &watch, show: show)
    }

    private func restore(_ own: ClusterMember, _ watch: inout NodeosWatchRecord, show: @escaping ([String]) -> Void)
        throws(CommandError) -> ReinitReport?
    {
        func note(_ new: AutomaticReinit.Mark) throws(CommandError) {
            try NewFile.update(markFile, Array(new.rawValue.utf8))
        }
        func publish(restored: Bool, _ message: String) throws(CommandError) {
            _ = try client.call(
                Endpoints.reportReinit, ReinitResult(restored: restored, message: message), at: own.target, who: who)
        }
        let isFirstPlan: Bool = mark == nil
        var hasBegun: Bool = false
        let report: ReinitReport
        do throws(CommandError) {
            report = try run { lines throws(CommandError) in
                try note(.tried)
                hasBegun = true
                show(lines)
            }
        } catch {
            // An operator has come first, and nothing has changed. That does not use up the try.
            guard error.cause != .otherWork else {
                if hasBegun { unlink(markFile) }
                return nil
            }
            watch.outage?.automaticRestore = hasBegun ? .failed : AutomaticReinit.report(ofRefusal: error.cause)
            // The restore's own error matters more, and the next run writes the record again.
            try? store(watch)
            guard hasBegun || isFirstPlan else { throw error }
            try publish(
                restored: false, "the automatic restore of nodeos \(hasBegun ? "has failed" : "cannot begin"): \(error)"
            )
            if !hasBegun { try note(.refused) }
            throw error
        }
        try publish(restored: true, "nodeos could not start with its state. " + report.lines.joined(separator: " "))
        try noteAnswer(in: &watch)
        return report
    }

    /// The power may fail again during a restore, so each boot has one try.
    private func watchOfThisBoot() -> NodeosWatchRecord {
        var fresh: NodeosWatchRecord = NodeosWatchRecord(boot: currentBootID() ?? "")
        guard let stored = NodeosWatchRecord.read(watchFile) else { return fresh }
        guard stored.boot != fresh.boot else { return stored }
        unlink(markFile)
        fresh.isStopped = stored.isStopped
        return fresh
    }

    private func noteAnswer(in watch: inout NodeosWatchRecord) throws(CommandError) {
        unlink(markFile)
        (watch.hadUsableState, watch.isStopped, watch.outage) = (true, false, nil)
        try store(watch)
    }

    /// A run that cannot write its record restores nothing, because an earlier one may have lost an operator's stop that way.
    private func store(_ watch: NodeosWatchRecord) throws(CommandError) {
        try NewFile.update(watchFile, watch.json())
        // The peer must read it. Its folder keeps other users out.
        chmod(watchFile, 0o644)
        if watch.outage != nil { utimes(watchFile, nil) }
    }

    /// The lock of the machine's commands. The operator who comes to help after a crash cannot know whether the timer has
    /// come first, and so waits for its run. The plan that follows leaves a restored nodeos alone.
    func lock() throws(CommandError) -> Int32 {
        let outcome: Poll.Outcome<Int32> = try Poll(timeout: Self.planningTimeout).run {
            () throws(CommandError) -> Poll.Step<Int32> in
            // Asked first, because the run may end just after it has kept this command from the lock.
            let step: Poll.Step<Int32>? = isAutomatic ? nil : waitForTimer()
            do throws(CommandError) {
                return .done(try PeerFiles.lock(files.folder))
            } catch {
                guard error.cause == .otherWork, let step else { throw error }
                return step
            }
        }
        if let descriptor = outcome.value { return descriptor }
        return try PeerFiles.lock(files.folder)
    }

    /// Nil if the timer is not at work.
    private func waitForTimer() -> Poll.Step<Int32>? {
        if let work = lastWork, work.state == .running {
            return work.origin == .automatic ? .advancing("the automatic restore is running") : nil
        }
        let isDue: Bool = mark == .refused || NodeosWatchRecord.read(watchFile)?.outage?.automaticRestore == .due
        return isDue ? .waiting("the automatic restore is planning") : nil
    }
}
