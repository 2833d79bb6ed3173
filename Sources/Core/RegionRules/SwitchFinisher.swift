// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import ReplicatedState
import SwitchEngine
import Vocabulary

/// Lets a region's leader finish a switch whose command has gone.
///
/// Each of the two leaders runs the command's engine on its own state and the other one's report, and carries out only the
/// requests for its own region. So it needs no token, and it is as safe as a second command. A planned switch is completed if
/// the old region has handed over, and is rolled back before that.
///
/// A leader activates nothing unless it hears all other regions. Say east has stopped after block 50 and loses its power, and an
/// operator forces west. East returns, and cannot reach west. A rollback would confirm it, and it would sign a second block 51.
package struct SwitchFinisher {
    /// How often `next` is needed while `isWatching`.
    package static let interval = Duration.milliseconds(100)
    /// If the new region cannot start within this time, there is still enough for a rollback.
    private static let forwardTime = Duration.seconds(2)
    /// A switch that has not ended by then needs an operator, and no frequent reports.
    private static let hurryTime = Duration.seconds(10)

    private struct Watched {
        let id: String
        let term: Term
        /// When its command was last heard, or this leader first saw it.
        var drivenAt: Instant
        var takenOverAt: Instant?
        var engine: RegionSwitch?
    }

    private var watched: Watched?
    /// The latest report of each other region's leader.
    private var leaders: [String: (report: RegionReportDocument, askedAt: Instant)] = [:]

    package init() {}

    package var isWatching: Bool { watched != nil }

    /// Each step waits for the other region's next report, so it should be asked at every `interval`.
    package func needsReports(at now: Instant) -> Bool {
        watched?.takenOverAt.map { now - $0 < Self.hurryTime } ?? false
    }

    /// Only a leader with its lease counts, because an older state could show an open switch as ended.
    package mutating func hear(_ report: RegionReportDocument, askedAt: Instant) {
        guard report.current, report.leaderID == report.peer, leaders[report.region]?.askedAt ?? askedAt <= askedAt
        else { return }
        leaders[report.region] = (report, askedAt)
    }

    /// An operator's call has arrived.
    package mutating func saw(_ call: RegionCall, at now: Instant) {
        guard let known = watched, known.id == call.switchID else { return }
        watched = Watched(id: known.id, term: known.term, drivenAt: now)
    }

    /// Returns the call that this peer is to give to `rules` now. A call without effect is repeated.
    /// - Parameter fetched: returns a packed block that this peer has from another region's log.
    package mutating func next(_ rules: RegionRules, wallClock: Int64, fetched: (BlockID) -> [UInt8]?)
        -> (call: RegionCall, act: OperatorAct)?
    {
        guard let open = abandonedSwitch(rules), let request = nextRequest(of: open, rules),
            request.region == rules.name
        else { return nil }
        let base = request.base.flatMap { BlockID(hex: $0.blockID) }.flatMap(fetched)
        guard request.base == nil || base != nil else { return nil }
        let act = OperatorAct(
            operation: request.operation, who: "peer \(rules.replica.raft.id)", from: "region \(rules.name)",
            reason: "the switch's command has gone", at: wallClock)
        return (request.call(packedBase: base, givenUp: nil), act)
    }

    private func report(of region: String, at now: Instant) -> RegionReportDocument? {
        leaders[region].flatMap { now.passed(since: $0.askedAt) <= RegionWatch.reportAge ? $0.report : nil }
    }

    private func openSwitch(_ rules: RegionRules) -> OpenSwitch? {
        guard var open = rules.region.openSwitch else {
            // The command may have ended between the two logs. The rollback then has to fence this region, too. Or a forced
            // switch has closed it here after the hand-over, and has failed.
            return rules.replica.regions.others.compactMap { report(of: $0, at: rules.now)?.switch }
                .first { $0.to == rules.name || $0.from == rules.name && rules.region.activity == .activating }
        }
        // The log still calls it planned, and a planned switch would wait for the lost region.
        if open.kind == .planned, open.to == rules.name, open.record.wasForcedOn(to: rules.region.activatedEpoch) {
            open.record.kind = .forced
        }
        return open
    }

    private mutating func abandonedSwitch(_ rules: RegionRules) -> OpenSwitch? {
        let (raft, now) = (rules.replica.raft, rules.now)
        guard raft.role == .leader, let open = openSwitch(rules), SwitchKind.known.contains(open.kind)
        else {
            watched = nil
            return nil
        }
        guard let watched, watched.id == open.id, watched.term == raft.term else {
            watched = Watched(id: open.id, term: raft.term, drivenAt: now)
            return nil
        }
        return now - watched.drivenAt >= .milliseconds(SwitchLimits.abandonedMS) ? open : nil
    }

    private mutating func nextRequest(of open: OpenSwitch, _ rules: RegionRules) -> SwitchRequest? {
        let now = rules.now
        guard let (from, to) = readings(of: open.record, rules) else {
            watched?.engine = nil
            watched?.takenOverAt = nil
            return nil
        }
        let since = watched?.takenOverAt ?? now
        var engine = watched?.engine ?? Self.engine(for: open, rules)
        if !Self.mayGoForward(open.record, rules, since: since) { engine.rollBack(because: RegionSwitch.abandonment) }
        let directive = engine.next(from: from, to: to, at: now.nanoseconds / 1_000_000)
        watched?.takenOverAt = since
        watched?.engine = if case .ended = directive { nil } else { engine }
        return if case .send(let request) = directive { request } else { nil }
    }

    /// Nil unless this peer knows enough to act.
    private func readings(of record: SwitchRecord, _ rules: RegionRules) -> (from: Reading, to: Reading)? {
        let (replica, now) = (rules.replica, rules.now)
        guard replica.isCurrent(at: now), let report = RegionReportDocument(of: replica, named: rules.name, at: now)
        else { return nil }
        var own = RegionFacts(report)
        own.isSuperseded = rules.region.superseded != nil
        // A forced switch that has activated or fenced its region only has to be closed.
        let isDecided = record.kind == .forced && own.epoch > record.toExpects
        guard isDecided || replica.knowsAllRegions(at: now) else { return nil }
        if record.kind == .forced { return record.to == own.name ? (.silent("it is not asked"), .facts(own)) : nil }
        let isOld = record.from == own.name
        guard let other = self.report(of: isOld ? record.to : record.from, at: now).map(RegionFacts.init) else {
            return nil
        }
        var from = isOld ? own : other
        from.isSuperseded = from.isSuperseded || replica.region(thatOvertook: record).map { $0 != record.to } == true
        return (.facts(from), .facts(isOld ? other : own))
    }

    private static func engine(for open: OpenSwitch, _ rules: RegionRules) -> RegionSwitch {
        let regions = rules.replica.regions
        var base: BlockReference?
        if rules.chain.nodeos == nil, case .block(let id) = regions.continuation(of: rules.replica.state) {
            base = BlockReference(id)
        }
        return RegionSwitch(
            abandoned: open, known: regions.heard.values.map(\.report.epoch).max() ?? .unset, forcedBase: base)
    }

    private static func mayGoForward(_ record: SwitchRecord, _ rules: RegionRules, since: Instant) -> Bool {
        // The old region never stops by itself: it does not know whether the new one's nodeos are ready.
        guard record.kind == .forced else { return record.to == rules.name && rules.now - since < forwardTime }
        // The operator has accepted a loss only for the situation in which the switch began.
        return rules.replica.regions.heard.values.allSatisfy {
            $0.report.activity != .active && $0.report.activatedEpoch <= record.fromExpects
        }
    }
}

extension RegionFacts {
    fileprivate init(_ report: RegionReportDocument) {
        self.init(
            name: report.region, epoch: report.epoch, activity: report.state, isPaused: report.paused,
            activatedEpoch: report.activatedEpoch, head: report.head, openSwitch: report.switch)
        isHeadFinal = report.current
    }
}
