// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Failover
import Vocabulary

// A switch without the old region, which cannot be reached.

extension FailoverRunner {
    /// An open switch to this region goes on as a forced one; an open one from it is closed first.
    func force(_ job: SwitchJob, to new: RegionView) -> FailoverOutcome {
        if new.isActive == true { return claim(job, new) }
        var job = job
        job.fromIsLost = true
        job.base = forcedBase(new, of: job.regions.first { $0.name == job.record.from })
        guard let open = new.openSwitch?.record else { return carryOut(job) }
        guard open.to == job.record.to else { return close(open, in: new) ?? carryOut(job) }
        var resumed = job
        resumed.record = open
        resumed.isSeen = true
        let ended = carryOut(resumed)
        // A rollback may have sealed the region against that switch. Then it is closed now, and a new one can begin.
        let view = ClusterView(inspector.inspectAndWait())
        guard ended.kind == .rolledBack || ended.kind == .halfway, let now = view.region(named: job.record.to),
            now.leaderStatus != nil, now.isActive == false, now.openSwitch == nil
        else { return ended }
        job.regions = view.regions
        job.record.toExpects = now.epoch ?? job.record.toExpects
        return carryOut(job)
    }

    /// Of two regions that are active since the same epoch: this one is right from now on, and the other one stops when it
    /// hears of it. The entry itself is the record.
    private func claim(_ job: SwitchJob, _ region: RegionView) -> FailoverOutcome {
        let epoch = Limits.forcedEpoch(above: job.highestEpoch)
        let ended = insist(
            on: "activate", as: "\(job.record.id)/activate", in: region, within: Step.activate.limitMS,
            isDone: { $0.state == .active && $0.activatedEpoch ?? 0 > job.highestEpoch },
            change: { RegionRequest(expects: $0.epoch, epoch: epoch, renew: true, force: true, givenUp: job.givenUp) })
        switch ended {
        case .done(let production):
            return FailoverOutcome(
                .done,
                "\(region.label) is right from now on (active since epoch \(production.activatedEpoch ?? 0)); the other "
                    + "region stops when it hears of it: see prodha status", region: region.label)
        case .denied(let why): return .tokenRefused(why)
        case .late(let last, let hasSent):
            return FailoverOutcome(
                hasSent ? .unknown : .failed, reason: "not_activated",
                "\(region.label) does not say that it was activated anew (\(last)); prodha status tells, and prodha "
                    + "history", region: region.label)
        }
    }

    /// Nil: it is closed.
    private func close(_ record: SwitchRecord, in region: RegionView) -> FailoverOutcome? {
        let words = "given up for a forced switch to \(region.label)"
        let ended = insist(
            on: "switch/end", as: "\(record.id)/given up", in: region, within: Step.closeBack.limitMS,
            isDone: { $0.switch?.id != record.id },
            change: { _ in SwitchEndRequest(id: record.id, result: .rolledBack, words: words) })
        switch ended {
        case .done: return nil
        case .denied(let why): return .tokenRefused(why)
        case .late(let last, _):
            return FailoverOutcome(
                .failed, reason: "switch_running",
                "\(region.label) is as it was: the switch that is open there could not be closed (\(last)); try again",
                region: region.label)
        }
    }

    private enum Insistence {
        case done(StatusDocument.Production)
        /// A peer does not take the token, and nothing was done before.
        case denied(String)
        /// What was heard last, and whether anything was sent.
        case late(String, hasSent: Bool)
    }

    /// Sends a request until its leader shows that it is carried out, whatever is answered.
    private func insist(
        on route: String, as operation: String, in region: RegionView, within limitMS: Int64,
        isDone: (StatusDocument.Production) -> Bool, change: (StatusDocument.Production) -> some DocumentPart
    ) -> Insistence {
        let group = group(region)
        let deadline = timing.now() + limitMS
        var hasSent = false
        var last = "nobody leads"
        repeat {
            let look = group.look()
            if let (target, status) = look.leader {
                if isDone(status.production) { return .done(status.production) }
                let body = metadata(operation).body(requesting: change(status.production))
                let reply = group.send(route, body, to: target)
                switch reply {
                case .denied(let why) where !hasSent: return .denied(why)
                case .done, .refused, .unknown: hasSent = true
                case .denied, .notSent: break
                }
                last = reply.words
            } else {
                last = look.trouble
            }
            timing.pause(Limits.pauseMS)
        } while timing.now() < deadline
        return .late(last, hasSent: hasSent)
    }

    /// The highest block of the lost region that a peer of the new one can give, when that is above the new region's own.
    /// With nodeos there is none: the daemon finds where they stand.
    private func forcedBase(_ new: RegionView, of old: RegionView?) -> CommittedBlock? {
        guard new.peers.allSatisfy({ $0.status?.nodeos == nil }), let old else { return nil }
        let own = new.head?.blockNum ?? 0
        // A region that answers gives its last block itself, and nothing is lost.
        if let head = old.head, head.blockNum > own, let found = group(old).block(head) { return found }
        for (head, peer) in new.held(of: old.label).prefix(ClusterView.maxHearsay) where head.blockNum > own {
            guard let target = new.target(of: peer) else { continue }
            if let found = group(new).block(head, from: [target]) { return found }
            tell("\(target.name) of \(new.label) no longer gives block \(head.blockNum)")
        }
        return nil
    }
}
