// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Checks
import HTTP

// The parts of `activate` and `deactivate`.

extension Act {
    var isActivation: Bool { if case .activate = self { true } else { false } }
}

extension ActRunner {
    /// How long the leader searches for the block at which the region starts.
    static let searchMS: Int64 = 8000

    /// Ends the act if the region has the state already, or if a switch is under way.
    func settledActivity(_ region: RegionView, _ run: Run) -> ActOutcome? {
        guard run.act.isActivation || run.act == .deactivate, let production = region.leaderStatus?.production,
            production.epoch > 0
        else { return nil }
        if region.openSwitch != nil {
            return run.outcome(
                .refused, reason: ErrorKind.switchRunning.name,
                "nothing was done: a switch has begun and not ended; finish it with prodha failover --resume or --rollback"
            )
        }
        guard region.standing == (run.act.isActivation ? .active : .standby) else { return nil }
        let state = production.regionActive ? "active" : "standby"
        let pause = production.regionActive && production.paused ? ", and paused until prodha resume" : ""
        return run.outcome(
            .unchanged, "\(region.label) is \(state) already (epoch \(production.epoch))\(pause); nothing was done",
            ["epoch": production.epoch, "region_active": production.regionActive, "paused": production.paused])
    }

    /// What the checks before an act have found; nil if nothing, or if the operator has consented.
    func check(_ region: RegionView, in view: ClusterView, _ run: Run) -> String? {
        guard !skipsChecks, region.leaderStatus != nil else { return nil }
        let findings: [String]
        if case .activate(let old) = run.act {
            findings = region.faultsBeforeActivation(takingOver: old)
        } else {
            findings = GroupOutlook(region, regionNames: view.regions.compactMap(\.name))?.risks(of: run.act) ?? []
        }
        return findings.isEmpty ? nil : "\(findings.joined(separator: "; ")). To go on all the same, give --force"
    }

    /// The leader has answered `busy` only after its whole search.
    func failedSearch(_ answer: HTTPAnswer, took: Duration, _ run: Run) -> ActOutcome? {
        guard run.act.isActivation, took >= .milliseconds(Self.searchMS),
            (try? ErrorDocument(json: answer.body.readableBytesView))?.error.name == ErrorKind.busy.name
        else { return nil }
        return run.outcome(
            .refused, reason: "no_start_block",
            """
            nothing was done: the leader found no block to start at. Either another nodeos still makes blocks (stop it, or \
            give --take-over), or no quorum of the group's nodeos has the latest block (see prodha status)
            """)
    }

    /// Returns nil once the former producer has ended.
    func awaitEnd(of old: HostPort, _ run: inout Run) -> ActOutcome? {
        guard !run.hasProducerEnded else { return nil }
        let watch = ListenerWatch(old)
        if let problem = watch.problem {
            return run.outcome(
                .refused, reason: "no_producer",
                "nothing was done: \(old) \(problem). If that nodeos has ended already, leave out --take-over")
        }
        Invocation.current.sink.writeError("Ready. Now restart the nodeos at \(old) with its new configuration.\n")
        guard watch.waitUntilClosed() else { return run.stopped() }
        run.hasProducerEnded = true
        run.deadline = clock.now + .milliseconds(patienceMS)
        return nil
    }
}

extension RegionView {
    /// - Parameter old: its machine joins the group later, so it may be missing.
    func faultsBeforeActivation(takingOver old: HostPort?) -> [String] {
        let aboutMissingPeer = old == nil ? [] : ["spare_quorum", "p2p_links"]
        return obstaclesToActivation.filter { !aboutMissingPeer.contains($0.check.name) }
            .map { "\($0.sentence) (\($0.remedy))" }
    }
}
