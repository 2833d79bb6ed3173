// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import SwitchEngine
import Vocabulary

// A switch without the old region, which cannot be reached.

extension FailoverRunner {
    /// The usual timeout of a command. An operator who gives a longer one expects slow answers.
    private static let usualTimeoutMS: Int64 = 2000
    /// How long the command repeats its question about arriving blocks to peers that give no answer, or an unsettled one.
    private static let chainAnswerMS: Int64 = 3000

    /// A lost region drops packets, and the chain stands still while the command waits for its answer. So the command waits only
    /// as long as the steps of a switch do, if the new region's peers, which ask once a second, have not heard it for
    /// `Thresholds.regionReport` either.
    /// - Returns: nil if the peers must be asked with the whole timeout.
    func viewOfDisaster(for request: FailoverRequest) -> ClusterView? {
        guard request.purpose == .forced, limits.statusMS < client.timeoutMS,
            client.timeoutMS <= Self.usualTimeoutMS
        else { return nil }
        let view = ClusterClient(client, timeoutMS: limits.statusMS).clusterView()
        guard let new = view.region(named: request.region), let name = new.name,
            Preflight(view.regions, to: name, kind: .forced).passes
        else { return nil }
        let areOthersLost = view.regions.allSatisfy { region in
            region.name == name || region.up == region.total || new.lastHeard(of: region)?.isRecent == false
        }
        return areOthersLost ? view : nil
    }

    /// Waits until the new region's nodeos show whether the old region's blocks still arrive. Without their answers it refuses
    /// the switch.
    /// - Parameter isDryRun: it does not wait for earlier blocks that still arrive.
    func askChain(_ preflight: inout Preflight, isDryRun: Bool) {
        guard preflight.passes, preflight.asksChain, let new = preflight.to else { return }
        // Only one of them may have a link that brings the blocks.
        let all: [StatusDocument.Arrivals] = new.answers.compactMap(\.status.nodeos?.arrivals)
        let watchers: Int = all.count { $0.verdict != nil }
        guard !all.isEmpty else { return }
        guard watchers > 0 else {
            return preflight.add(
                .fewAnswer, new, "the peers of \(new.label) run a version that does not judge a force",
                "give the command on one of their machines")
        }
        let isComplete: @Sendable (RegionStatus) -> Bool = { current in
            current.statuses.count { $0.nodeos?.arrivals?.verdict != nil } >= watchers
        }
        var deadline: Int64 = timing.now() + Self.chainAnswerMS
        var hasTold: Bool = false
        while !Invocation.current.isStopped, timing.now() < deadline {
            let current = group(new).requestStatus(until: isComplete)()
            let isSettled = preflight.checkChainAgain(current.statuses)
            if !preflight.passes || isSettled && isComplete(current) { return }
            if case .lagging(let block) = preflight.arrival {
                if isDryRun { return }
                if !exchange(&hasTold, with: true) {
                    progress("The lost region's last blocks still arrive, so the switch waits; nodeos is at \(block).")
                }
                deadline = timing.now() + Self.chainAnswerMS
            }
            timing.pause(SwitchLimits.pauseMS)
        }
        guard preflight.arrival != .unsettled else {
            return preflight.add(
                .blocksArrive, nil, "the producer's blocks still arrive in \(new.label)",
                "stop the nodeos that signs them")
        }
        preflight.add(
            .fewAnswer, new, "not all nodeos of \(new.label) have shown whether the old region's blocks still arrive",
            "repeat the command; it then asks only the peers that answer")
    }

    /// Runs a forced switch. An open switch to `new` continues as a forced one, and one from `new` is closed first.
    func force(_ job: SwitchJob, to new: RegionView, after preflight: Preflight) -> FailoverReport {
        if let request = preflight.soleRequest(above: job.highestEpoch, timeOfDay: timing.timeOfDay()) {
            return activate(new, by: request, job)
        }
        var job = job
        (job.fromIsLost, job.hasSeenStop) = (true, preflight.hasSeenStop)
        job.base = forcedBase(new, of: job.regions.first { $0.name == job.record.from })
        guard let open = new.openSwitch?.record else { return carryOut(job) }
        guard open.to == job.record.to else { return close(open, in: new) ?? carryOut(job) }
        var resumed = job
        resumed.record = open
        resumed.isSeen = true
        let ended = carryOut(resumed)
        // A rollback may have sealed the region against that switch. Then it is closed now, and a new one can begin.
        let view = client.clusterView()
        guard ended.kind == .rolledBack || ended.kind == .halfway, let now = view.region(named: job.record.to),
            now.leaderStatus != nil, now.isActive == false, now.openSwitch == nil
        else { return ended }
        job.regions = view.regions
        job.record.toExpects = now.epoch ?? job.record.toExpects
        return carryOut(job)
    }

    /// No switch is opened, because the one entry records everything. The peers close one that is open.
    private func activate(_ region: RegionView, by request: RegionRequest, _ job: SwitchJob) -> FailoverReport {
        let ended = retry(
            on: Endpoints.activate, as: "\(job.record.id)/activate", in: region,
            within: Step.activate.limitMS(fromIsLost: true),
            isDone: { $0.state == .active && $0.activatedEpoch > job.highestEpoch },
            change: { production in
                var request = request
                request.expects = production.epoch
                return request
            })
        switch ended {
        case .done(let production) where request.ownBranch == true:
            let other = job.record.from
            return FailoverReport(
                .done,
                "\(region.label) is active, and continues its own branch (epoch \(production.activatedEpoch)). When "
                    + "\(other) hears of that, it is standby, and prodha history --loss lists what it has lost",
                region: region.label)
        case .done(let production):
            return FailoverReport(
                .done,
                "\(region.label) is right from now on (active since epoch \(production.activatedEpoch)); the other "
                    + "region stops when it hears of it: see prodha status", region: region.label)
        case .denied(let why): return .tokenRefused(why)
        case .timedOut(let last, let hasSent):
            return FailoverReport(
                hasSent ? .unknown : .failed, cause: .notActivated,
                "\(region.label) does not say that it was activated again (\(last)); see prodha status and prodha "
                    + "history", region: region.label)
        }
    }

    /// Closes an open switch. Returns nil on success, and otherwise the outcome to report.
    private func close(_ record: SwitchRecord, in region: RegionView) -> FailoverReport? {
        let text = "given up for a forced switch to \(region.label)"
        let ended = retry(
            on: Endpoints.endSwitch, as: "\(record.id)/given up", in: region,
            within: Step.closeBack.limitMS(fromIsLost: true),
            isDone: { $0.switch?.id != record.id },
            change: { _ in SwitchEndRequest(id: record.id, result: .rolledBack, words: text) })
        switch ended {
        case .done: return nil
        case .denied(let why): return .tokenRefused(why)
        case .timedOut(let last, _):
            return FailoverReport(
                .failed, cause: .peerError(.switchRunning),
                "\(region.label) is as it was: the switch that is open there could not be closed (\(last)); try again",
                region: region.label)
        }
    }

    private enum RetryResult {
        case done(StatusDocument.Production)
        /// A peer rejected the token before anything was changed.
        case denied(String)
        /// The time ran out. The values are the last reply, and whether any request was sent.
        case timedOut(String, hasSent: Bool)
    }

    /// Repeats a request, regardless of the replies, until the leader's status shows its effect.
    private func retry<Change>(
        on endpoint: OperatorEndpoint<Change, RegionDocument>, as operation: String, in region: RegionView,
        within limitMS: Int64,
        isDone: (StatusDocument.Production) -> Bool, change: (StatusDocument.Production) -> Change
    ) -> RetryResult {
        let group = group(region)
        let deadline = timing.now() + limitMS
        var hasSent = false
        var last = "nobody leads"
        repeat {
            let current = group.status()
            if let (target, status) = current.leaseHolder {
                if isDone(status.production) { return .done(status.production) }
                let call = OperatorCall(endpoint, change(status.production))
                let (reply, why) = group.send(call, metadata(operation), to: target)
                if reply.kind == .denied, !hasSent { return .denied(why) }
                if ![.denied, .notSent].contains(reply.kind) { hasSent = true }
                last = why
            } else {
                last = current.trouble
            }
            timing.pause(SwitchLimits.pauseMS)
        } while timing.now() < deadline
        return .timedOut(last, hasSent: hasSent)
    }

    /// The highest obtainable block of the lost region, if it is above the new region's head. With nodeos it is nil,
    /// because the daemon then finds the base itself.
    private func forcedBase(_ new: RegionView, of old: RegionView?) -> LoggedBlock? {
        let producers = new.peers.filter { $0.isWitness != true }.compactMap(\.status)
        guard !producers.isEmpty, producers.allSatisfy({ $0.nodeos == nil }), let old else { return nil }
        let own = new.head?.blockNum ?? 0
        // If the old region still supplies its last block, nothing is lost.
        if let head = old.head, head.blockNum > own, let found = group(old).block(head) { return found }
        for (head, peer) in new.held(of: old.label).prefix(ClusterView.maxReported) where head.blockNum > own {
            guard let target = new.target(of: peer) else { continue }
            if let found = group(new).block(head, from: [target]) { return found }
            progress("\(target.name) of \(new.label) no longer gives block \(head.blockNum)")
        }
        return nil
    }
}
