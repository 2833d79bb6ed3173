// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// The second half of a drill: the new region makes blocks, and production returns.

extension FailoverRunner {
    /// How long a drill waits for the old region to become ready for the switch back.
    static let readyMS: Int64 = 60_000
    /// How long it also waits for the nodeos of that region's leader. That one can miss the block that arrives while it
    /// pauses, and fetches it only when another one follows.
    static let followMS: Int64 = 10_000
    /// How long after the beginning of its turn the new region must have made a block: the turn, and a margin.
    static let turnMS: Int64 = 8_000

    func switchBack(_ there: FailoverReport, isNow: Bool) -> FailoverReport {
        guard let old = there.plan?.from, let new = there.region else { return there }
        let turn = there.isWitnessed ? .made : isNow ? .notSeen : firstTurn(of: new)
        let hasFailed = turn == .missed
        var there = there
        there.isWitnessed = turn == .made
        there.message =
            there.proof?.text
            ?? (turn == .made ? "\(new) made blocks" : "\(new) was active, and no block of it was seen")
        let (deadline, followDeadline) = (timing.now() + Self.readyMS, timing.now() + Self.followMS)
        progress("the way back: waiting until \(old) is ready")
        while true {
            let view = client.clusterView()
            if interruptions() > 0 {
                return incompleteDrill(there, to: old, view, .notBack, "interrupted before the way back began")
            }
            // The region has just produced with whatever faults it has.
            let preflight = Preflight(view.regions, to: old, kind: hasFailed ? .planned : .drill, acceptsFaults: true)
            let height = view.region(named: old)?.leaderStatus?.nodeos?.head?.blockNum ?? .max
            let follows = height >= there.proof?.first.blockNum ?? 0 || timing.now() >= followDeadline
            if preflight.passes, follows {
                let back = carryOut(
                    SwitchJob(record: preflight.record(id: newID()), regions: view.regions, isNow: isNow))
                var result = drillOutcome(there, back, to: old)
                guard hasFailed, result.kind == .done else { return result }
                (result.kind, result.cause) = (.failed, .noBlock)
                result.message =
                    "\(new) made no block when one was due: see "
                    + shell("prodha history --region \(new)") + " and prodha doctor. Back: \(back.message)"
                return result
            }
            guard timing.now() < deadline else {
                let why =
                    "\(old) was not ready within \(span(Double(Self.readyMS))): "
                    + preflight.refusals.map(\.text).joined(separator: "; ")
                return incompleteDrill(there, to: old, view, .notReady, why)
            }
            timing.pause(500)
        }
    }

    private enum FirstTurn {
        case made, missed
        /// None is due, or the operator does not wait.
        case notSeen
    }

    /// Waits for the region's first block, since a drill without one would prove little. Among other producers that can take
    /// a whole round.
    private func firstTurn(of name: String) -> FirstTurn {
        guard let region = client.clusterView().region(named: name), region.hasNodeos,
            region.leaderStatus?.nodeos?.scheduled != false,
            let leader = group(region).status().leaseHolder?.target,
            let base = try? client.document(Endpoints.region, of: leader).base
        else { return .notSeen }
        let wait = region.nextTurnIn?.value ?? 0
        progress("waiting \(span(wait)) for the first turn of \(name) (--now does not wait)")
        let (group, deadline) = (group(region), timing.now() + Int64(wait) + Self.turnMS)
        while interruptions() == 0 {
            if group.status().statuses.contains(where: { $0.production.head?.blockNum ?? 0 > base.blockNum }) {
                progress("\(name) makes blocks")
                return .made
            }
            guard timing.now() < deadline else { return .missed }
            timing.pause(500)
        }
        return .notSeen
    }

    /// Combines both outcomes. A refused switch back must not read as "nothing was done", since the first switch was.
    private func drillOutcome(_ there: FailoverReport, _ back: FailoverReport, to old: String) -> FailoverReport {
        var result = there
        result.steps += back.steps
        result.proofOfReturn = back.proof
        result.operation = back.operation
        switch back.kind {
        case .refused, .denied, .rolledBack:
            return incompleteDrill(result, to: old, client.clusterView(), .notBack, back.message)
        default:
            result.kind = back.kind
            result.cause = back.cause
            result.message = "there: \(there.message). Back: \(back.message)"
            return result
        }
    }

    private func incompleteDrill(
        _ there: FailoverReport, to old: String, _ view: ClusterView, _ cause: FailureCause, _ why: String
    ) -> FailoverReport {
        var result = there
        let active = view.regions.filter { $0.isActive == true }.map(\.label)
        let now =
            active.isEmpty
            ? "no region says that it is active: see prodha status" : "active now: \(enumeration(active))"
        result.kind = .failed
        result.cause = cause
        let remedy: String = shell("prodha failover --region \(old)") + " brings it back"
        result.message = paragraph(["there: \(there.message)", "Not back: \(why)", "\(now); \(remedy)"])
        return result
    }
}

extension FailoverReport {
    /// The verdict comes first, unless the drill was not tried. Only a block of the new region lets it pass.
    var withVerdictOfDrill: FailoverReport {
        guard plan != nil else { return self }
        var outcome = self
        let verdict = result.kind != .done ? "failed" : isWitnessed ? "passed" : "inconclusive"
        outcome.message = "drill \(verdict); \(result.message)"
        return outcome
    }
}
