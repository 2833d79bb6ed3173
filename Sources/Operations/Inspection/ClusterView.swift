// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Checks

/// The state of all regions, derived from one round of status requests. Every output format and the exit code come from
/// this one value, so they cannot contradict each other.
public struct ClusterView: Hashable, Sendable {
    public static let maxLag = Margin.entries
    /// A region counts as producing if it committed a block within this time.
    public static let recentHead = Milliseconds(10_000)
    /// A peer counts as running if another peer heard it within this time, even if its API does not answer.
    public static let recentContact = Milliseconds(2_000)

    /// The maximum number of peers or regions that are taken from another peer's status.
    public static let maxReported = 64

    public enum Verdict: String, Hashable, Sendable {
        /// Every peer answered, and none has a problem.
        case well
        case degraded
        /// No peer returned a status.
        case unreachable
    }

    public var regions: [RegionView]

    public init(_ inspection: Inspection) {
        let names = inspection.reports.map(\.target.region).uniqued()
        regions = names.map { name in
            RegionView(
                name: name, reports: inspection.reports.filter { $0.target.region == name },
                quorumInFile: name.flatMap { inspection.quorumInFile[$0] }, hasOtherRegions: names.count > 1,
                localPeer: name == inspection.localPeer?.region ? inspection.localPeer : nil)
        }
        // Whether a region is ready follows from its findings, and is one of them.
        for index in regions.indices where regions.count > 1 {
            regions[index].readiness = SwitchReadiness(of: regions[index], among: regions)
            if regions[index].readiness?.isReady == false { regions[index].assess() }
        }
    }

    /// Safety violations across regions.
    public var alarms: [String] {
        var alarms: [String] = []
        let producing = regions.filter { !$0.producers.isEmpty }
        if producing.count > 1 {
            let who = producing.flatMap { region in region.producers.map { "peer \($0) of \(region.label)" } }
            alarms.append("peers of \(producing.count) regions say that they may produce: \(enumeration(who))")
        }
        let active = regions.filter { $0.isActive == true }
        if active.count > 1 {
            let which = active.map { region in
                let since = region.activatedEpoch.map { ", active since \($0)" } ?? ""
                return region.label + (region.epoch.map { " (epoch \($0)\(since))" } ?? "")
            }
            alarms.append("\(active.count) regions are active: \(enumeration(which))\(Self.resolution(active))")
        }
        return alarms
    }

    var isAllStandby: Bool { regions.count > 1 && regions.allSatisfy { $0.isActive == false } }

    /// Problems across regions.
    public var concerns: [String] {
        regions.compactMap(\.openSwitch?.unended).uniqued()
            + (isAllStandby ? ["no region is active, so nothing produces"] : [])
    }

    /// Says which of several active regions wins: the one that was activated at the highest epoch.
    private static func resolution(_ active: [RegionView]) -> String {
        let epochs = active.compactMap(\.activatedEpoch)
        guard epochs.count == active.count, let highest = epochs.max() else { return "" }
        let right = active.filter { $0.activatedEpoch == highest }.map(\.label)
        let others = active.filter { $0.activatedEpoch != highest }.map(\.label)
        if right.count == 1 {
            return "; \(right[0]) is right, \(enumeration(others)) must stop and does so on hearing of it"
        }
        return "; none of \(enumeration(right)) is newer, so they stop: prodha failover --region NAME --accept-loss "
            + "says which one goes on"
    }

    public var verdict: Verdict {
        if regions.allSatisfy({ $0.verdict == .unreachable }) { return .unreachable }
        return alarms.isEmpty && concerns.isEmpty && regions.allSatisfy { $0.verdict == .well } ? .well : .degraded
    }

    /// No peer returned a status, and at least one rejected the token.
    public var isDenied: Bool { verdict == .unreachable && regions.contains(where: \.isDenied) }

    /// 0 well, 2 degraded, 69 nothing reachable, 77 the token is refused.
    public var exitCode: Int32 {
        switch verdict {
        case .well: 0
        case .degraded: 2
        case .unreachable: isDenied ? 77 : 69
        }
    }

    /// Finds a region, ignoring case. Nil selects the region of the configuration file or of the given peer.
    public func region(named name: String?) -> RegionView? {
        guard let name else { return regions.first }
        return regions.first { $0.name == name } ?? regions.first { $0.name?.lowercased() == name.lowercased() }
    }

    /// The named region, or all regions for nil.
    public func regions(named name: String?) throws(CommandError) -> [RegionView] {
        guard let name else { return regions }
        guard let region = region(named: name) else { throw unknown(name) }
        return [region]
    }

    func unknown(_ name: String) -> CommandError { .unknownRegion(name, known: regions.compactMap(\.name)) }
}
